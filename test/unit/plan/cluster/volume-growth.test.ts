import { describe, expect, it } from "vitest";
import { annotations } from "../../../../src/api/labels.ts";
import { aHealthyCluster, aPod, crashLooping, later, now, plan, silent, stepsOf } from "./fixtures.ts";

const [Mi, Gi] = [2 ** 20, 2 ** 30];
const storage = { size: "1Gi" };
const filesystem = (percent, total = 950 * Mi) => ({
  total,
  used: (total * percent) / 100,
  available: (total * (100 - percent)) / 100,
});

function aWorld(growth = { storage: { max: "10Gi" } }, spec = {}) {
  const { cluster, observed } = structuredClone(aHealthyCluster({ instances: 2, ...spec }));
  cluster.metadata.annotations = growth ? { [annotations.volumeGrowth]: JSON.stringify(growth) } : {};
  for (const it of observed.volumes) it.status.capacity = { storage: "1Gi" };
  const volume = (name = "c-1") => observed.volumes.find((it) => it.metadata.name === name);
  return {
    cluster,
    observed,
    volume,
    report: (volumes, wal, at = 0) => Object.assign(observed.instances[at], { usage: { volumes, wal } }),
    /** As an accepted request leaves the claim. */
    grow(request, capacity, name = "c-1") {
      const note = { capacityBytes: Gi, filesystemBytes: 950 * Mi, requestedAt: now.toISOString() };
      Object.assign(volume(name).metadata.annotations, {
        [annotations.grownTo]: request,
        [annotations.resize]: JSON.stringify(note),
      });
      volume(name).spec.resources.requests.storage = request;
      volume(name).status.capacity.storage = capacity;
    },
    crash(exitCode, usage) {
      const instance = crashLooping(cluster, 1, exitCode);
      instance.pod.status.containerStatuses[0].lastState.terminated.message = usage && JSON.stringify(usage);
      observed.pods[0] = instance.pod;
      observed.instances[0] = { ...instance, usage: "unknown" };
    },
    plan: (at = now) => plan(cluster, observed, at),
  };
}

const steps = ({ actions }) => actions.filter((it) => it.kind === "growVolume");
const sizes = (result) => steps(result).map((it) => `${it.target.name} ${it.size}`);
const problem = ({ status }, name) => status.conditions.find((it) => it.type === `cnpg-ts.dev/${name}`)?.message;
const requests = ({ actions }) =>
  actions
    .filter((it) => it.kind === "create" && it.object.kind === "PersistentVolumeClaim")
    .map(({ object }) => `${object.metadata.name} ${object.spec.resources.requests.storage}`);

describe("a volume that may grow", () => {
  it.each([
    [{ max: "10Gi" }, 79, []],
    [{ max: "10Gi" }, 80, ["c-1 1280Mi"]],
    [{ threshold: 50, step: "1Gi", max: "10Gi" }, 50, ["c-1 2Gi"]],
    [{ step: "100%", max: "1500Mi" }, 99, ["c-1 1500Mi"]],
    [{ max: "512Mi" }, 99, []],
  ])("by %j at %i percent takes the steps %j", (policy, percent, expected) => {
    const world = aWorld({ storage: policy });
    world.report({ storage: filesystem(percent) });
    const result = world.plan();
    expect(sizes(result)).toEqual(expected);
    expect(stepsOf(result.actions)).not.toContain("patchCluster");
    expect(result.requeueAfterMs).toBe(5_000);
  });

  it("is left alone and not polled for without the annotation", () => {
    const world = aWorld(null);
    world.report({ storage: filesystem(99) });
    expect(stepsOf(world.plan().actions)).toEqual([]);
    expect(world.plan().requeueAfterMs).toBeGreaterThanOrEqual(60_000);
  });

  it("follows the settings of its own kind", () => {
    const spec = { walStorage: storage, tablespaces: ["a", "b"].map((name) => ({ name, storage })) };
    const world = aWorld(
      { walStorage: { step: "1Gi", max: "9Gi" }, tablespaces: { b: { step: "2Gi", max: "9Gi" } } },
      spec,
    );
    world.report(
      Object.fromEntries(["storage", "walStorage", "tablespaces.a", "tablespaces.b"].map((it) => [it, filesystem(90)])),
    );
    expect(sizes(world.plan())).toEqual(["c-1-wal 2Gi", "c-1-tbs-b 3Gi"]);
  });

  it("takes the next step only when the last one shows in the file system", () => {
    const world = aWorld();
    const own = () => sizes(world.plan()).filter((it) => it.startsWith("c-1 "));
    world.report({ storage: filesystem(95) });
    world.grow("4Gi", "1Gi");
    expect(sizes(world.plan())).toEqual([]);
    world.grow("4Gi", "4Gi");
    expect(own()).toEqual([]);
    expect(problem(world.plan(), "VolumeGrowthBlocked")).toBeUndefined();
    expect(problem(world.plan(later(300)), "VolumeGrowthBlocked")).toContain("its file system has not");
    world.report({ storage: filesystem(95, 4_000 * Mi) });
    expect(own()).toEqual(["c-1 5Gi"]);
  });

  it("is followed by the other instances' once it has grown, but not after a manual resize", () => {
    const world = aWorld();
    world.grow("2Gi", "2Gi");
    expect(sizes(world.plan())).toEqual(["c-2 2Gi"]);
    delete world.volume().metadata.annotations[annotations.grownTo];
    expect(sizes(world.plan())).toEqual([]);
  });

  it("is not shrunk by the spec, and yields to a larger size there", () => {
    const world = aWorld();
    const bySpec = () => world.plan().actions.flatMap((it) => it.patch?.spec?.resources.requests.storage ?? []);
    for (const name of ["c-1", "c-2"]) world.grow("2Gi", "2Gi", name);
    world.cluster.spec.storage.size = "1500Mi";
    expect(bySpec()).toEqual([]);
    expect(world.plan().status.phase).toBe("Cluster in healthy state");
    world.cluster.spec.storage.size = "20Gi";
    world.report({ storage: filesystem(95, 1_900 * Mi) });
    expect([bySpec(), sizes(world.plan())]).toEqual([["20Gi", "20Gi"], []]);
  });

  it("grows while PostgreSQL is too busy to answer", () => {
    const world = aWorld();
    world.observed.instances[0] = silent(world.observed.pods[0]);
    world.report({ storage: filesystem(90) });
    expect(sizes(world.plan())).toEqual(["c-1 1280Mi"]);
  });

  it("grows once by the last reading of a container that has ended", () => {
    const world = aWorld({ storage: { threshold: 99, max: "10Gi" } });
    world.crash(4, { volumes: { storage: filesystem(97) } });
    expect(steps(world.plan())[0].reason).toBe(
      "Growing PVC c-1 from 1Gi to 1280Mi: it is 97% full and PostgreSQL is down",
    );
    world.grow("1280Mi", "1280Mi");
    expect(sizes(world.plan(later(1_000)))).toEqual(["c-2 1280Mi"]);
  });

  it("does not grow for a crash that has another cause, or another volume", () => {
    const world = aWorld({ storage: { max: "9Gi" }, walStorage: { max: "9Gi" } }, { walStorage: storage });
    world.crash(1, { volumes: { storage: filesystem(50), walStorage: filesystem(50) } });
    expect(sizes(world.plan())).toEqual([]);
    world.crash(4, { volumes: { storage: filesystem(100), walStorage: filesystem(50) } });
    expect(sizes(world.plan())).toEqual(["c-1 1280Mi"]);
  });

  it("prompts the kubelet once when only the file system is left to grow", () => {
    const world = aWorld();
    world.grow("2Gi", "1Gi");
    world.volume().status.conditions = [{ type: "FileSystemResizePending", status: "True" }];
    const [prompt] = world.plan().actions.filter((it) => it.target?.kind === "Pod");
    Object.assign(world.observed.pods[0].metadata.annotations, prompt.patch.metadata.annotations);
    expect(stepsOf(world.plan().actions)).toEqual([]);
  });
});

describe("the event", () => {
  const failing = {
    type: "ContinuousArchiving",
    status: "False",
    reason: "R",
    message: "",
    lastTransitionTime: "2026-01-01T00:00:00Z",
  };
  const slot = (name, bytes) => ({ unarchivedBytes: 0, slots: [{ name, bytes }] });
  it.each([
    [0, { unarchivedBytes: 400 * Mi, slots: [] }, "Warning", /full\. WAL archiving is failing/],
    [0, slot("debezium", 400 * Mi), "Warning", /full\. Replication slot "debezium" retains WAL/],
    [1, slot("cnpg_ts_unarchived", 400 * Mi), "Warning", /full\. WAL archiving is failing[^.]*$/],
    [0, slot("busy", 16 * Mi), "Normal", /full$/],
    [1, { unarchivedBytes: 400 * Mi, slots: [] }, "Normal", /full$/],
  ])("of instance %i with %j names the cause", (at, wal, event, reason) => {
    const world = aWorld();
    world.cluster.status.conditions = [failing];
    world.report({ storage: filesystem(90) }, wal, at);
    expect(steps(world.plan())).toMatchObject([{ event, reason: expect.stringMatching(reason) }]);
  });
});

describe("what keeps a volume from growing is reported", () => {
  const resizing = (type, message, status) => (world) => {
    world.grow("2Gi", "1Gi");
    world.volume().status.conditions = type ? [{ type, status: "True", message }] : [];
    world.volume().status.allocatedResourceStatuses = { storage: status };
  };
  it.each([
    ["limits how often", 1, resizing("ControllerResizeError", "api error VolumeModificationRateExceeded")],
    ["cannot provide that size", 1, resizing("ControllerResizeError", "too large", "ControllerResizeInfeasible")],
    ["Kubernetes retries it (no space in pool)", 1, resizing("NodeResizeError", "no space in pool")],
    ["kubectl describe pvc c-1", 300, resizing()],
    ["only offline", 300, resizing("FileSystemResizePending")],
    ["shares a larger file system", 1, (it) => it.report({ storage: filesystem(90, 100 * Gi) })],
    ["c-1 reports no volume usage", 1, (it) => Object.assign(it.observed.instances[0], { usage: "unsupported" })],
    ["c-1 reports no volume usage", 1, (it) => it.crash(4)],
  ])("%s", (message, seconds, change) => {
    const world = aWorld();
    world.report({ storage: filesystem(90) });
    change(world);
    const result = world.plan(later(seconds));
    expect(problem(result, "VolumeGrowthBlocked")).toContain(message);
    expect(sizes(result)).toEqual([]);
  });

  it("a refusal, which is tried again after a pause", () => {
    const world = aWorld();
    world.report({ storage: filesystem(90) });
    const note = { ...steps(world.plan())[0].note, refusal: "exceeded quota" };
    world.volume().metadata.annotations[annotations.resize] = JSON.stringify(note);
    expect(problem(world.plan(), "VolumeGrowthBlocked")).toContain("exceeded quota");
    expect([sizes(world.plan(later(58))), sizes(world.plan(later(60)))]).toEqual([[], ["c-1 1280Mi"]]);
  });

  it("the maximum, once, and the cluster stays healthy", () => {
    const world = aWorld({ storage: { max: "1Gi" } });
    world.report({ storage: filesystem(10) }, undefined, 1);
    world.report({ storage: filesystem(90) });
    const first = world.plan();
    expect(stepsOf(first.actions)).toContain("event VolumeAtMaximum");
    expect(first.status.phase).toBe("Cluster in healthy state");
    world.cluster.status = first.status;
    world.report({ storage: filesystem(95) });
    expect(world.plan().actions.filter((it) => it.kind !== "patch")).toEqual([]);
    world.observed.instances[0].usage = "unknown";
    expect(problem(world.plan(), "VolumeAtMaximum")).toContain("raise storage.max");
    world.report({ storage: filesystem(50) });
    expect(problem(world.plan(), "VolumeAtMaximum")).toBeUndefined();
  });

  it("a bad section, while the others work and a failover goes on", () => {
    const world = aWorld({ storage: { max: "9Gi" }, walStorage: { max: "9Gi" } });
    world.report({ storage: filesystem(90) }, undefined, 1);
    world.observed.pods[0] = aPod(world.cluster, 1, "unready");
    world.observed.instances[0] = silent(world.observed.pods[0]);
    const result = world.plan();
    expect(problem(result, "VolumeGrowthInvalid")).toContain("walStorage: the Cluster has no such volume");
    expect(sizes(result)).toEqual(["c-2 1280Mi"]);
    expect(result.status.targetPrimary).not.toBe("c-1");
  });
});

describe("the grown size goes to", () => {
  it.each([
    ["1Gi", "3Gi"],
    ["5Gi", "5Gi"],
  ])("a new replica, also without the annotation: the spec's %s gives %s", (size, expected) => {
    const world = aWorld(null, { walStorage: storage });
    world.grow("3Gi", "3Gi", "c-2");
    Object.assign(world.cluster.spec, { instances: 3, storage: { size } });
    expect(requests(world.plan())).toEqual([`c-3 ${expected}`, "c-3-wal 1Gi"]);
  });

  it.each([true, false])("a replacement claim (pods are running: %s)", (isRunning) => {
    const world = aWorld({ walStorage: { max: "9Gi" } }, { walStorage: storage });
    world.grow("3Gi", "3Gi", "c-2-wal");
    world.observed.volumes.splice(1, 1);
    if (!isRunning) Object.assign(world.observed, { pods: [], instances: [] });
    expect(requests(world.plan())).toEqual(["c-1-wal 3Gi"]);
  });
});
