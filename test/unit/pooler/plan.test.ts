import { describe, expect, test } from "vitest";
import { defaultBuildContext } from "../../../src/build/context.ts";
import { planPooler } from "../../../src/plan/pooler/plan-pooler.ts";
import { aCluster, aPooler, observed } from "./fixtures.ts";

const objectOf = (kind, pooler, seen = {}) =>
  planPooler(pooler, observed(seen)).actions.find((it) => it.object.kind === kind)?.object;
const podOf = (pooler, seen?) => objectOf("Deployment", pooler, seen).spec.template;
const steps = (pooler, seen) => planPooler(pooler, observed(seen)).actions.map((it) => `${it.kind} ${it.object.kind}`);
const withTemplate = (spec, pgbouncer = {}) => aPooler(pgbouncer, { template: { spec: { containers: [], ...spec } } });
const own = { name: "own" };
const gone = { name: "gone" };
const imageCatalogRef = { kind: "ImageCatalog", name: "images", key: "b" };
const catalog = { spec: { componentImages: [{ key: "b", image: "catalog:1" }] } };
const withoutRo = (additional = []) =>
  aCluster({ managed: { services: { disabledDefaultServices: ["ro"], additional } } });

/** The objects as they are once a Pooler's plan has been carried out. */
function existing(pooler) {
  const kinds = {
    deployment: "Deployment",
    service: "Service",
    serviceAccount: "ServiceAccount",
    role: "Role",
    roleBinding: "RoleBinding",
    podMonitor: "PodMonitor",
  };
  return Object.fromEntries(Object.entries(kinds).map(([field, kind]) => [field, objectOf(kind, pooler)]));
}

describe("what keeps a Pooler from running", () => {
  const foreign = { kind: "Service", metadata: { name: "p" } };
  test.each([
    [aPooler(), { cluster: undefined }, 'inactive ClusterNotFound Cluster "c" not found'],
    [aPooler(), { hasNamesake: true }, "failed NameClash Name clash"],
    [aPooler({}, {}, { name: "c-rw" }), {}, 'failed ServiceConflict Cluster "c" has a Service "c-rw"'],
    [
      aPooler({}, { type: "ro" }),
      { cluster: withoutRo() },
      'failed ServiceConflict Cluster "c" has no Service of type ro',
    ],
    [aPooler(), { service: foreign }, 'failed InvalidOwnership Service "p" exists'],
    [aPooler({ parameters: { listen_port: "1" } }), {}, "failed InvalidPooler spec.pgbouncer.parameters"],
    [aPooler({}, { serviceAccountName: "sa" }), {}, 'inactive ServiceAccountNotFound ServiceAccount "sa" not found'],
    [aPooler(), { secretVersions: new Map() }, 'inactive - AuthUserSecret "c-pooler" not found'],
    [
      aPooler(),
      { cluster: aCluster({ certificates: { clientCASecret: "ca" } }), secretVersions: new Map() },
      'only if Secret "ca" has ca.key',
    ],
    [aPooler({ serverTLSSecret: gone }), {}, 'inactive - ServerTLSSecret "gone" not found'],
    [aPooler({ clientTLSSecret: gone }), {}, 'inactive - ClientTLSSecret "gone" not found'],
    [aPooler({ clientCASecret: gone }), {}, 'inactive - ClientCASecret "gone" not found'],
    [aPooler({ serverCASecret: gone }), {}, 'inactive - ServerCASecret "gone" not found'],
  ])("case %# writes nothing", (pooler, seen, expected) => {
    const { actions, status, warning = "-" } = planPooler(pooler, observed(seen));
    expect(`${status.phase} ${warning} ${status.phaseReason}`).toContain(expected);
    expect(actions).toEqual([]);
  });

  test("a missing catalog leaves the Deployment, and keeps the Secrets' versions current", () => {
    const plan = planPooler(aPooler({ imageCatalogRef }), observed(existing(aPooler())));
    expect(plan).toMatchObject({
      actions: [],
      warning: "ImageCatalogError",
      status: { secrets: { clientCA: { version: "1" } } },
    });
    expect(plan.status.phaseReason).toBe('ImageCatalog "images" not found');
  });
});

test.each([
  [aPooler(), defaultBuildContext.defaultPgbouncerImage],
  [aPooler({ imageCatalogRef }), "catalog:1"],
  [aPooler({ image: "field:1" }), "field:1"],
  [withTemplate({ containers: [{ name: "pgbouncer", image: "template:1" }] }, { image: "field:1" }), "template:1"],
  [withTemplate({ containers: [{ name: "sidecar", image: "sidecar:1" }] }, { image: "field:1" }), "field:1"],
])("image %# is chosen", (pooler, image) => {
  expect(podOf(pooler, { catalog }).spec.containers.find((it) => it.name === "pgbouncer").image).toBe(image);
  expect(planPooler(pooler, observed({ catalog })).status.image).toBe(image);
});

describe("Secrets", () => {
  test.each([
    [{}, ["c-ca", "c-pooler", "c-server"]],
    [{ clientTLSSecret: own }, ["c-ca", "c-pooler", "own"]],
    [{ clientCASecret: own, serverCASecret: own }, ["c-pooler", "c-server", "own"]],
    [{ serverTLSSecret: own }, ["c-ca", "c-server", "own"]],
    [{ authQuerySecret: own, authQuery: "SELECT" }, ["c-ca", "c-server", "own"]],
  ])("%j lets the pods read %j", (pgbouncer, names) => {
    expect(objectOf("Role", aPooler(pgbouncer)).rules[1].resourceNames).toEqual(names);
  });

  test("those that the spec no longer names leave the status", () => {
    const { status } = planPooler(aPooler({ serverTLSSecret: own, clientTLSSecret: own }), observed());
    expect(status.secrets).toMatchObject({ serverTLS: own, clientTLS: own });
    const { secrets } = planPooler({ ...aPooler(), status }, observed()).status;
    expect([secrets.serverTLS, secrets.clientTLS.name]).toEqual([undefined, "c-server"]);
  });

  test("the operator's pull secret is copied, unless the ServiceAccount is the user's", () => {
    const seen = { operatorPullSecret: { type: "kubernetes.io/dockerconfigjson", data: { a: "Yg==" } } };
    expect(objectOf("Secret", aPooler(), seen)).toMatchObject({ metadata: { name: "p-pull" }, data: { a: "Yg==" } });
    expect(objectOf("ServiceAccount", aPooler(), seen).imagePullSecrets).toEqual([{ name: "p-pull" }]);
    const [pooler, theirs] = [aPooler({}, { serviceAccountName: "sa" }), { ...seen, serviceAccount: { metadata: {} } }];
    expect(steps(pooler, theirs)).toEqual(["create Role", "create RoleBinding", "create Deployment", "create Service"]);
    expect(objectOf("RoleBinding", pooler, theirs).subjects[0].name).toBe("sa");
    expect(podOf(pooler, theirs).spec.serviceAccountName).toBe("sa");
  });
});

describe("the pods", () => {
  test("run as the user of CloudNativePG's images, except on OpenShift", () => {
    expect(podOf(aPooler()).spec.securityContext).toMatchObject({ runAsUser: 998, runAsGroup: 996, fsGroup: 996 });
    const context = { ...defaultBuildContext, securityContextConstraints: true };
    expect(podOf(aPooler(), { context }).spec.securityContext).toBeUndefined();
  });

  test("keep what the template says, except what the manager depends on", () => {
    const resources = { requests: { cpu: "1" } };
    const env = [
      { name: "POOLER_NAME", valueFrom: {} },
      { name: "PGUSER", value: "me" },
    ];
    const { spec } = podOf(
      withTemplate({
        nodeSelector: { disk: "ssd" },
        securityContext: { runAsUser: 1000 },
        resources,
        containers: [{ name: "pgbouncer", env, resources, securityContext: { readOnlyRootFilesystem: false } }],
      }),
    );
    expect(spec).toMatchObject({
      nodeSelector: { disk: "ssd" },
      securityContext: { runAsUser: 1000, runAsNonRoot: true },
    });
    expect(spec.initContainers).toMatchObject([{ name: "bootstrap-controller", resources }]);
    expect(spec.containers).toMatchObject([
      { resources, securityContext: { readOnlyRootFilesystem: false, privileged: false } },
    ]);
    expect(spec.containers[0].env.slice(0, 2)).toEqual([
      { name: "POOLER_NAME", value: "p" },
      { name: "PGUSER", value: "me" },
    ]);
  });

  test("use an additional Service when the default one is disabled", () => {
    const cluster = withoutRo([{ selectorType: "ro", serviceTemplate: { metadata: { name: "readers" } } }]);
    const { env } = podOf(aPooler({}, { type: "ro" }), { cluster }).spec.containers[0];
    expect(env).toContainEqual({ name: "CNPG_TS_SERVICE_RO", value: "readers" });
  });

  test.each([
    [aPooler(), []],
    [aPooler({ poolMode: "transaction", paused: true, parameters: { max_client_conn: "1" } }, { type: "r" }), []],
    [aPooler({ parameters: { pkt_buf: "8192" } }), ["update Deployment"]],
    [aPooler({}, { monitoring: { tls: { enabled: true } } }), ["update Deployment"]],
  ])("change %# replaces them only if a reload will not do", (pooler, expected) => {
    expect(steps(pooler, existing(aPooler()))).toEqual(expected);
  });

  test("are not replaced by scaling after a rollout restart, nor while the pod spec is frozen", () => {
    const seen = existing(aPooler());
    seen.deployment.spec.template.metadata.annotations = { "kubectl.kubernetes.io/restartedAt": "then" };
    const frozen = aPooler(
      { image: "new:1" },
      { instances: 2 },
      { annotations: { "cnpg.io/reconcilePodSpec": "disabled" } },
    );
    for (const pooler of [aPooler({}, { instances: 2 }), frozen]) {
      expect(objectOf("Deployment", pooler, seen).spec).toEqual({ ...seen.deployment.spec, replicas: 2 });
    }
  });
});

test.each([
  [undefined, [[5432, "pgbouncer"]]],
  [[{ name: "pgbouncer", port: 6432 }], [[6432, "pgbouncer"]]],
  [[{ name: "pg", port: 5432, targetPort: 7 }], [[5432, 7]]],
  [
    [{ name: "metrics", port: 9127 }],
    [
      [9127, undefined],
      [5432, "pgbouncer"],
    ],
  ],
])("the Service's ports for %j", (ports, expected) => {
  const serviceTemplate = {
    metadata: { annotations: { a: "b" } },
    spec: { type: "LoadBalancer", ports, selector: { x: "y" } },
  };
  const { metadata, spec } = objectOf("Service", aPooler({}, { serviceTemplate }));
  expect(spec.ports.map((it) => [it.port, it.targetPort])).toEqual(expected);
  expect([metadata.annotations.a, spec.type, spec.selector]).toEqual([
    "b",
    "LoadBalancer",
    { "cnpg.io/poolerName": "p" },
  ]);
});

test("only the Pooler's own PodMonitor is deleted", () => {
  const monitored = aPooler(
    { clientTLSSecret: own },
    { monitoring: { enablePodMonitor: true, tls: { enabled: true } } },
  );
  const { podMonitor } = existing(monitored);
  expect(podMonitor.spec.podMetricsEndpoints).toMatchObject([{ scheme: "https", tlsConfig: { serverName: "p" } }]);
  expect(steps(aPooler(), { ...existing(aPooler()), podMonitor })).toEqual(["delete PodMonitor"]);
  expect(steps(aPooler(), { ...existing(aPooler()), podMonitor: { metadata: { name: "p" } } })).toEqual([]);
});
