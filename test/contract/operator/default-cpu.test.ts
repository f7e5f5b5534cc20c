import { afterAll, beforeAll, expect, it } from "vitest";
import { annotations } from "../../../src/api/labels.ts";
import { resources } from "../../../src/kube/resources.ts";
import {
  closeStage,
  openScene,
  type RunningOperator,
  type Scene,
  startOperator,
  startWorld,
  type World,
} from "./world.ts";

const soon = { timeout: 30_000, interval: 50 };
const coreKind = (kind, plural) => ({ group: "", version: "v1", kind, plural, namespaced: true });

let world: World;
let scene: Scene;
let operator: RunningOperator;

beforeAll(async () => {
  world = await startWorld();
  scene = await openScene(world);
  operator = startOperator(world, scene.namespace);
});

afterAll(() => closeStage({ world, scene, operator }));

const podOf = (cluster) => scene.find(resources.pods, `${cluster}-1`);
const cpuOf = async (cluster) => (await podOf(cluster))?.spec.containers[0].resources.requests?.cpu;
const cpuWith = async (spec) => cpuOf(await scene.createHealthy("cpu", { instances: 1, ...spec }));

it("gives a default CPU request only to a Cluster that has neither request nor limit", async () => {
  const specs = [{}, { resources: { requests: { cpu: "0" } } }, { resources: { limits: { cpu: "2" } } }];
  expect(await Promise.all(specs.map(cpuWith))).toEqual(["50m", "0", "2"]);
});

it("recreates a pod that does not fit without the request, and tries again with its successor", async () => {
  scene.node.holdPods.add("full-1");
  await scene.create("full", { instances: 1 });
  await expect.poll(() => cpuOf("full"), soon).toBe("50m");
  const conditions = [
    { type: "PodScheduled", status: "False", reason: "Unschedulable", message: "1 Insufficient cpu." },
  ];
  await world.api.patch(
    resources.pods,
    { namespace: scene.namespace, name: "full-1" },
    { type: "merge", body: { status: { conditions } } },
    { subresource: "status" },
  );
  await expect.poll(async () => (await podOf("full"))?.status.qosClass, soon).toBe("BestEffort");
  const volume = () => scene.find(resources.persistentVolumeClaims, "full-1");
  await expect
    .poll(async () => (await volume()).metadata.annotations, soon)
    .not.toHaveProperty([annotations.noRoomForCpuRequest]);
  await expect.poll(async () => (await scene.events()).map((it) => it.reason), soon).toContain("NoRoomForCpuRequest");
  scene.node.holdPods.clear();
  await scene.node.killPod("full-1");
  await scene.waitHealthy("full", 1);
  await expect.poll(() => cpuOf("full"), soon).toBe("50m");
});

/** Admission reads from caches: waits until a dry run of a pod shows the policy. */
async function untilAdmission(requests, expected) {
  const containers = [{ name: "a", image: "a", resources: { requests } }];
  const pod = { metadata: { namespace: scene.namespace, name: "probe" }, spec: { containers } };
  const attempt = () =>
    world.api.create(resources.pods, pod, { dryRun: true }).then(
      (it) => it.spec.containers[0].resources.requests?.cpu,
      (error) => error.kind,
    );
  await expect.poll(attempt, soon).toBe(expected);
}

it("creates the pod without the request where a quota refuses it", async () => {
  const quotas = coreKind("ResourceQuota", "resourcequotas");
  const key = { namespace: scene.namespace, name: "best-effort-only" };
  await world.api.create(quotas, { metadata: key, spec: { hard: { pods: "0" }, scopes: ["NotBestEffort"] } });
  const status = { hard: { pods: "0" }, used: { pods: "0" } };
  await world.api.patch(quotas, key, { type: "merge", body: { status } }, { subresource: "status" });
  await untilAdmission({ cpu: "1" }, "forbidden");
  const name = await scene.createHealthy("quota", { instances: 1 });
  expect((await podOf(name)).status.qosClass).toBe("BestEffort");
  await world.api.delete(quotas, key);
  await untilAdmission({ cpu: "1" }, "1");
});

it("leaves the default of a LimitRange in effect", async () => {
  await world.api.create(coreKind("LimitRange", "limitranges"), {
    metadata: { namespace: scene.namespace, name: "defaults" },
    spec: { limits: [{ type: "Container", defaultRequest: { cpu: "300m" } }] },
  });
  await untilAdmission({}, "300m");
  expect(await cpuWith({})).toBe("300m");
});
