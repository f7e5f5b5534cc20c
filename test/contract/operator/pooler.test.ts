// The Pooler controller, with only the permissions that the installation gives the operator.
import { afterAll, beforeAll, expect, it } from "vitest";
import { resources } from "../../../src/kube/resources.ts";
import { until } from "../instance/until.ts";
import { type Installation, installOperator } from "./least-privilege.ts";
import { installPodMonitors } from "./pod-monitor-crd.ts";
import { actAs } from "./service-account.ts";
import {
  closeStage,
  openScene,
  type RunningOperator,
  type Scene,
  startOperator,
  startWorld,
  type World,
} from "./world.ts";

let world: World;
let scene: Scene;
let operator: RunningOperator;
let installation: Installation;
let namespace: string;

const apiVersion = "postgresql.cnpg.io/v1";
const newPooler = (name, spec = {}) =>
  world.api.create(resources.poolers, {
    apiVersion,
    kind: "Pooler",
    metadata: { namespace, name },
    spec: { cluster: { name: "c" }, pgbouncer: {}, ...spec },
  });
const patch = (type, name, body, options = {}) =>
  world.api.patch(type, { namespace, name }, { type: "merge", body }, options);
const change = (name, spec) => patch(resources.poolers, name, { spec });
const found = (type, name, check = (_it) => true) =>
  until(`${type.kind} ${name}: ${check}`, async () => {
    const object = await scene.find(type, name);
    return object && check(object) && object;
  });
const status = async (name, check) =>
  (await found(resources.poolers, name, (it) => it.status && check(it.status))).status;
const event = (name, reason) =>
  until(reason, async () =>
    (await scene.events()).find((it) => it.involvedObject.name === name && it.reason === reason),
  );
const imageOf = (deployment) => deployment.spec.template.spec.containers[0].image;

beforeAll(async () => {
  world = await startWorld();
  await installPodMonitors(world);
  installation = await installOperator(world);
  scene = await openScene(world);
  ({ namespace } = scene);
  const limited = { ...world, controlPlane: { ...world.controlPlane, kubeconfig: installation.kubeconfig } };
  operator = startOperator(limited, namespace, undefined, { PGBOUNCER_IMAGE_NAME: "example.org/pgbouncer:1" });
});

afterAll(async () => {
  await closeStage({ world, scene, operator });
  installation?.remove();
});

it("a Pooler says that its cluster is missing, and gets its objects once that exists", async () => {
  await newPooler("p", { monitoring: { enablePodMonitor: true } });
  expect(await status("p", () => true)).toMatchObject({ phase: "inactive", phaseReason: 'Cluster "c" not found' });
  await event("p", "ClusterNotFound");
  expect(await scene.find(resources.deployments, "p")).toBeUndefined();
  await scene.create("c", { instances: 1 });
  const active = await status("p", (it) => it.phase === "active");
  expect(active.phaseReason).toBeUndefined();
  expect(active.secrets.pgBouncerSecrets.authQuery.name).toBe("c-pooler");
  expect(imageOf(await found(resources.deployments, "p"))).toBe("example.org/pgbouncer:1");
  expect((await found(resources.services, "p")).spec.ports).toMatchObject([{ port: 5432, targetPort: "pgbouncer" }]);
  expect((await found(resources.podMonitors, "p")).spec.podMetricsEndpoints).toEqual([{ port: "metrics" }]);
});

it("its pods may read their Pooler and their Secrets, and no others", async () => {
  await scene.waitHealthy("c", 1);
  const pod = await actAs(world, namespace, "p");
  try {
    expect(await pod.api.list(resources.poolers, { namespace, fieldSelector: "metadata.name=p" })).toHaveLength(1);
    for (const name of ["c-pooler", "c-ca", "c-server"]) await pod.api.get(resources.secrets, { namespace, name });
    await expect(pod.api.get(resources.secrets, { namespace, name: "c-app" })).rejects.toThrow("forbidden");
  } finally {
    await pod.close();
  }
});

it("a changed Secret, a parameter and a pause leave the Deployment and the Service as they are", async () => {
  const versions = async () =>
    Promise.all(
      [resources.deployments, resources.services].map(async (it) => (await found(it, "p")).metadata.resourceVersion),
    );
  const before = await versions();
  const secret = await patch(resources.secrets, "c-pooler", { metadata: { labels: { touched: "yes" } } });
  await status("p", (it) => it.secrets.pgBouncerSecrets.authQuery.version === secret.metadata.resourceVersion);
  await change("p", { pgbouncer: { paused: true, parameters: { max_client_conn: "9" } } });
  await status("p", (it) => it.phase === "paused");
  expect(await versions()).toEqual(before);
  await change("p", { pgbouncer: { paused: false } });
});

it("follows the scale subresource, the Service template and the PodMonitor's fields", async () => {
  await patch(resources.poolers, "p", { spec: { replicas: 3 } }, { subresource: "scale" });
  await found(resources.deployments, "p", (it) => it.spec.replicas === 3);
  await patch(resources.deployments, "p", { status: { replicas: 3 } }, { subresource: "status" });
  await status("p", (it) => it.instances === 3);
  const monitoring = { podMonitorRelabelings: [{ targetLabel: "team", replacement: "a" }] };
  await change("p", {
    monitoring,
    serviceTemplate: { spec: { type: "NodePort" } },
    deploymentStrategy: { type: "Recreate" },
  });
  await found(resources.deployments, "p", (it) => it.spec.strategy.type === "Recreate");
  await found(resources.services, "p", (it) => it.spec.ports[0].nodePort > 0);
  await found(resources.podMonitors, "p", (it) => it.spec.podMetricsEndpoints[0].relabelings?.length === 1);
  await change("p", { monitoring: null, serviceTemplate: null });
  await found(resources.services, "p", (it) => it.spec.type === "ClusterIP");
  await until("no PodMonitor", async () => !(await scene.find(resources.podMonitors, "p")));
});

it("a catalog without the image fails the Pooler and leaves its pods, until the image is added", async () => {
  const spec = { images: [{ major: 17, image: "example.org/postgresql:17" }] };
  await world.api.create(resources.imageCatalogs, {
    apiVersion,
    kind: "ImageCatalog",
    metadata: { namespace, name: "images" },
    spec,
  });
  const imageCatalogRef = { apiGroup: "postgresql.cnpg.io", kind: "ImageCatalog", name: "images", key: "bouncer" };
  await change("p", { pgbouncer: { imageCatalogRef } });
  await status(
    "p",
    (it) => it.phase === "failed" && it.phaseReason === 'key "bouncer" not found in ImageCatalog "images"',
  );
  await event("p", "ImageCatalogError");
  expect(imageOf(await found(resources.deployments, "p"))).toBe("example.org/pgbouncer:1");
  await patch(resources.imageCatalogs, "images", {
    spec: { componentImages: [{ key: "bouncer", image: "example.org/b:2" }] },
  });
  await status("p", (it) => it.phase === "active" && it.image === "example.org/b:2");
  expect(imageOf(await found(resources.deployments, "p"))).toBe("example.org/b:2");
});

it("a template that the API server refuses is reported on the Pooler", async () => {
  const containers = [{ name: "pgbouncer", volumeMounts: [{ name: "nowhere", mountPath: "/x" }] }];
  await change("p", { template: { spec: { containers } } });
  expect((await status("p", (it) => it.phase === "failed")).error).toContain('Not found: "nowhere"');
  await change("p", { template: null });
  expect((await status("p", (it) => it.phase === "active")).error).toBeUndefined();
});

it("takes over the objects that CloudNativePG made for a Pooler, without recreating any", async () => {
  const pooler = await newPooler("old", { cluster: { name: "later" } });
  const ownerReferences = [{ apiVersion, kind: "Pooler", name: "old", uid: pooler.metadata.uid, controller: true }];
  const metadata = { namespace, name: "old", ownerReferences };
  const labels = { "cnpg.io/poolerName": "old" };
  const rbac = "rbac.authorization.k8s.io";
  const template = { metadata: { labels }, spec: { containers: [{ name: "pgbouncer", image: "example.org/old:1" }] } };
  const theirs = [
    [resources.serviceAccounts, { apiVersion: "v1", metadata }],
    [resources.roles, { apiVersion: `${rbac}/v1`, metadata, rules: [] }],
    [
      resources.roleBindings,
      { apiVersion: `${rbac}/v1`, metadata, roleRef: { apiGroup: rbac, kind: "Role", name: "old" } },
    ],
    [
      resources.services,
      { apiVersion: "v1", metadata, spec: { selector: labels, ports: [{ name: "pgbouncer", port: 5432 }] } },
    ],
    [
      resources.deployments,
      {
        apiVersion: "apps/v1",
        metadata: { ...metadata, labels, annotations: { "cnpg.io/poolerSpecHash": "5d9f8c7b6" } },
        spec: { selector: { matchLabels: labels }, template },
      },
    ],
  ];
  const made = await Promise.all(
    theirs.map(([type, object]) => world.api.create(type, { ...object, kind: type.kind })),
  );
  await scene.create("later", { instances: 1 });
  await status("old", (it) => it.phase === "active");
  const now = await Promise.all(theirs.map(([type]) => found(type, "old")));
  expect(now.map((it) => it.metadata.uid)).toEqual(made.map((it) => it.metadata.uid));
  expect(now[1].rules).toHaveLength(3);
  expect(now[3].spec.clusterIP).toBe(made[3].spec.clusterIP);
  expect(imageOf(now[4])).toBe("example.org/pgbouncer:1");
});

it("leaves an object of somebody else alone", async () => {
  const metadata = { namespace, name: "taken" };
  const account = await world.api.create(resources.serviceAccounts, {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata,
  });
  await newPooler("taken");
  await event("taken", "InvalidOwnership");
  expect(await scene.find(resources.serviceAccounts, "taken")).toEqual(account);
  expect(await scene.find(resources.deployments, "taken")).toBeUndefined();
});
