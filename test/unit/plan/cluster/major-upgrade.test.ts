import { describe, expect, it } from "vitest";
import { annotations } from "../../../../src/api/labels.ts";
import { formatUpgradeReport } from "../../../../src/api/major-upgrade.ts";
import { phases } from "../../../../src/api/phases.ts";
import { applyMergePatch } from "../../../../src/build/merge-patch.ts";
import { actionName } from "../../../../src/plan/cluster/actions.ts";
import { findCondition } from "../../../../src/plan/cluster/conditions.ts";
import {
  aHealthyCluster,
  aJob,
  answered,
  aStatus,
  crashLooping,
  image,
  later,
  now,
  plan,
  primaryStatus,
  stepsOf,
} from "./fixtures.ts";

const newImage = "example.org/postgresql:18.1";
const majorOf = (name: string) => Number(/:(\d+)/.exec(name)[1]);
const isUpgrade = (it) => it.metadata.name.endsWith("major-upgrade");
const oldVolumes = ["c-1", "c-1-wal", "c-2", "c-2-wal", "c-3", "c-3-wal"];

/** Applies plans to objects in memory and plays the rest of Kubernetes. `writes` is how long an operator lives. */
class World {
  cluster;
  observed;
  steps: string[] = [];
  at = now;
  /** What the upgrade Job does next. */
  outcome: "succeeds" | "fails" | "runs" | "cannotPull" = "succeeds";
  report = formatUpgradeReport({ isReversible: true, notes: "Do this." });
  newPrimaryStarts = true;
  #uids = 0;

  constructor(
    spec = {},
    readonly writes = Number.POSITIVE_INFINITY,
  ) {
    Object.assign(this, aHealthyCluster({ walStorage: { size: "1Gi" }, ...spec }));
    this.cluster.status.timelineID = 4;
    this.edit({ spec: { imageName: newImage } });
  }

  edit(patch): this {
    this.cluster = applyMergePatch(this.cluster, patch);
    return this;
  }

  get status() {
    return this.cluster.status;
  }

  get keptVolumes(): string[] {
    return this.observed.volumes.filter((it) => it.metadata.uid.startsWith("uid-")).map((it) => it.metadata.name);
  }

  get job() {
    return this.observed.jobs.find(isUpgrade);
  }

  problem(name: string): string | undefined {
    return findCondition(this.status, `cnpg-ts.dev/${name}`)?.message;
  }

  run(isDone = () => false): this {
    for (let pass = 0; pass < 150 && !isDone(); pass++) {
      let left = this.writes;
      for (const action of plan(this.cluster, this.observed, this.at).actions) {
        // Services and the like are not kept here, so their writes would be planned for ever.
        if (/Status|Cluster$|Pod$|Job|Claim/.test(actionName(action)) && left-- <= 0) break;
        this.steps.push(...stepsOf([action]));
        this.#apply(action);
      }
      if (!isDone()) this.#playKubernetes();
    }
    return this;
  }

  #apply(action): void {
    if (action.kind === "patchStatus") this.edit({ status: action.patch });
    if (action.kind === "patchCluster") this.edit(action.patch);
    const subject = action.object ?? action.target;
    if (subject?.kind === "Role") this.observed.roles = new Map([["c", action.object]]);
    const list = { Pod: "pods", Job: "jobs", PersistentVolumeClaim: "volumes" }[subject?.kind];
    if (!list) return;
    const patch = action.kind === "delete" ? { metadata: { deletionTimestamp: now.toISOString() } } : action.patch;
    const edited = this.observed[list].map((it) => (it.metadata.uid === subject.uid ? applyMergePatch(it, patch) : it));
    const metadata = { uid: `new-${this.#uids++}`, creationTimestamp: this.at.toISOString() };
    this.observed[list] = action.kind === "create" ? [...edited, applyMergePatch(subject, { metadata })] : edited;
    if (this.job) expect(this.status.pgDataImageInfo.majorVersion === 18 || this.observed.pods.length === 0).toBe(true);
    if (action.kind !== "create" || list !== "pods") return;
    // No pod runs on data of another version. Only the primary's is converted.
    const isOldData = this.keptVolumes.includes(subject.metadata.name) && subject.metadata.name !== "c-1";
    expect(majorOf(subject.spec.containers[0].image)).toBe(isOldData ? 17 : this.status.pgDataImageInfo.majorVersion);
  }

  #playKubernetes(): void {
    const { observed } = this;
    for (const list of ["pods", "jobs", "volumes"])
      observed[list] = observed[list].filter((it) => !it.metadata.deletionTimestamp);
    for (const pod of observed.pods) {
      const starts = this.newPrimaryStarts || pod.spec.containers[0].image === image;
      pod.status = { phase: "Running", conditions: [{ type: "Ready", status: starts ? "True" : "False" }] };
    }
    const timeLineID = this.status.timelineID;
    observed.instances = observed.pods.map((pod) =>
      answered(pod, (pod.metadata.name === "c-1" ? primaryStatus : aStatus)({ timeLineID })),
    );
    for (const job of observed.jobs) if (!isUpgrade(job) || this.outcome === "succeeds") job.status = { succeeded: 1 };
    if (this.job && this.outcome === "fails") this.job.status = { conditions: [{ type: "Failed", status: "True" }] };
    observed.jobPods = this.job ? [this.#jobPod()] : [];
  }

  #jobPod() {
    const [phase, state] = {
      succeeds: ["Succeeded", { terminated: { exitCode: 0, message: this.report } }],
      fails: ["Failed", { terminated: { exitCode: 1, message: "pg_upgrade --check failed: drop the column." } }],
      runs: ["Running", { running: {} }],
      cannotPull: ["Pending", { waiting: { reason: "ImagePullBackOff" } }],
    }[this.outcome];
    const { uid, labels, creationTimestamp } = this.job.metadata;
    return {
      metadata: { name: "c-1-major-upgrade-x", labels, creationTimestamp, ownerReferences: [{ uid }] },
      status: { phase, containerStatuses: [{ name: "major-upgrade", state }] },
    };
  }
}

function expectOld(world: World, phase: string = phases.healthy): void {
  expect(world.status).toMatchObject({ phase, image, readyInstances: 3, currentPrimary: "c-1", timelineID: 4 });
  expect(world.status.targetPgDataImageInfo).toBeUndefined();
  expect(world.keptVolumes).toEqual(oldVolumes);
  expect(world.observed.jobs).toEqual([]);
}

function expectUpgraded(world: World): void {
  expect(world.status).toMatchObject({ phase: phases.healthy, image: newImage, readyInstances: 3, timelineID: 1 });
  expect(world.status.targetPgDataImageInfo).toBeUndefined();
  expect(world.keptVolumes).toEqual(["c-1", "c-1-wal"]);
  expect(world.observed.jobs).toEqual([]);
  expect(world.problem("MajorUpgradeFailed")).toBeUndefined();
}

const revert = { spec: { imageName: image } };
const retry = { metadata: { annotations: { [annotations.failedMajorUpgrade]: null } } };
const attempts = (world: World) => world.steps.filter((it) => it === "createJob c-1-major-upgrade").length;
const running = (writes?: number) =>
  Object.assign(new World({}, writes), { outcome: "runs" as World["outcome"] }).run();

describe.each([
  ["lives on", undefined],
  ["crashes after each write", 1],
  ["crashes after every second write", 2],
])("an operator that %s", (_name, writes) => {
  it("stops the primary first, and replaces the standbys last", () => {
    const world = new World({}, writes).run();
    expectUpgraded(world);
    const order = [
      "deletePod c-1",
      "deletePod c-2",
      "createJob c-1-major-upgrade",
      "createPod c-1",
      "deletePersistentVolumeClaim c-2",
      "createJob c-2-join",
    ];
    expect(world.steps.filter((it) => order.includes(it))).toEqual(order);
    expect(findCondition(world.status, "MajorUpgradeComplete").message).toBe(
      "Upgraded from PostgreSQL 17 to 18. Do this.",
    );
  });

  it("brings the old version back after a failure, and tries again only when asked", () => {
    const world = Object.assign(new World({}, writes), { outcome: "fails" as World["outcome"] }).run();
    expectOld(world, phases.upgradeDelayed);
    expect(world.status.phaseReason).toMatch(/stays on 17: pg_upgrade --check failed: drop the column\. To try again/);
    expect(attempts(world.edit({ spec: { failoverDelay: 3 } }).run())).toBe(1);
    expect(attempts(world.edit({ spec: { postgresql: { parameters: { work_mem: "8MB" } } } }).run())).toBe(2);
    world.outcome = "succeeds";
    expectUpgraded(world.edit(retry).run());
  });

  it("returns to the old version when the image is reverted at any moment before the commit", () => {
    for (let passes = 1; ; passes++) {
      const world = new World({}, writes);
      let calls = 0;
      if (world.run(() => calls++ >= passes).status.pgDataImageInfo.majorVersion === 18) {
        expect(passes).toBeGreaterThan(6);
        return;
      }
      // An old primary that was stopped before its standbys is replaced by a failover, which this world does not play.
      const pods = world.observed.pods.filter((it) => !it.metadata.deletionTimestamp);
      if (pods.length === 0 || pods.length === 3) expectOld(world.edit(revert).run());
      else expect(world.edit(revert).run().keptVolumes).toEqual(oldVolumes);
    }
  });
});

describe("the standbys' volumes stay", () => {
  it("while the Job runs", () => {
    const world = running();
    world.at = later(86_400);
    expect(world.run().keptVolumes).toEqual(oldVolumes);
    expect(world.status).toMatchObject({ phase: phases.majorUpgrade, image, readyInstances: 0 });
  });

  it("until the upgraded primary is ready", () => {
    const world = Object.assign(new World(), { newPrimaryStarts: false }).run();
    world.at = later(86_400);
    expect(world.run().keptVolumes).toEqual(oldVolumes);
    expect(world.observed.pods.map((it) => it.metadata.name)).toEqual(["c-1"]);
    world.newPrimaryStarts = true;
    expectUpgraded(world.run());
  });

  it("when the image is reverted after a Job that deleted the old data, and no old pod starts", () => {
    const world = Object.assign(new World(), { report: "" });
    world.run(() => Boolean(world.job?.status));
    world.edit(revert).run();
    expect(world.status.phaseReason).toBe("cannot downgrade the PostgreSQL major version from 18 to 17");
    expect([world.keptVolumes, world.observed.pods]).toEqual([oldVolumes, []]);
    expectUpgraded(world.edit({ spec: { imageName: newImage } }).run());
  });
});

it("the primary's volumes stay whatever their serial says", () => {
  const world = Object.assign(new World(), { newPrimaryStarts: false }).run();
  world.observed.volumes[1].metadata.annotations[annotations.nodeSerial] = "2";
  world.newPrimaryStarts = true;
  expect(world.run(() => !world.status.targetPgDataImageInfo).keptVolumes).toEqual(["c-1", "c-1-wal"]);
});

describe("a Job that cannot start", () => {
  const stuck = () => Object.assign(new World(), { outcome: "cannotPull" as World["outcome"] }).run();

  it("is given up after two minutes, and reverting clears the report", () => {
    const world = stuck();
    world.at = later(100);
    expect(world.run().job).toBeDefined();
    world.at = later(121);
    expectOld(world.run(), phases.upgradeDelayed);
    expect(world.problem("MajorUpgradeFailed")).toContain("ImagePullBackOff");
    expectOld(world.edit(revert).run());
    expect(world.cluster.metadata.annotations).toEqual({});
  });

  it("is replaced when the image is corrected, unlike one that runs", () => {
    const corrected = { spec: { imageName: "example.org/postgresql:18.2" } };
    expect(attempts(stuck().edit(corrected).run())).toBe(2);
    expect(attempts(running().edit(corrected).run())).toBe(1);
  });
});

it("no instance starts while the pod of a deleted Job still runs", () => {
  const world = running().edit(revert);
  const result = plan(world.cluster, { ...world.observed, jobs: [] });
  expect([stepsOf(result.actions), result.because]).toEqual([[], "pod c-1-major-upgrade-x still runs"]);
});

describe("an upgrade that CloudNativePG began", () => {
  function inherited(outcome: World["outcome"], status = {}): World {
    const world = running().edit({ status: { image: newImage, ...status } });
    delete world.job.metadata.annotations[annotations.upgradeAttempt];
    return Object.assign(world, { outcome, report: "" });
  }

  it.each([{}, { targetPgDataImageInfo: null }])("is finished, with status %j", (status) => {
    const world = inherited("succeeds", status).run();
    expectUpgraded(world);
    expect(attempts(world)).toBe(1);
  });

  it("is run again after its Job has failed", () => {
    const world = inherited("fails");
    world.run(() => attempts(world) === 2).outcome = "succeeds";
    expectUpgraded(world.run());
  });

  it("is taken back", () => {
    const world = inherited("runs").edit(revert).run();
    expectOld(world);
    expect(world.steps).toContain("event MajorUpgradeRollback");
  });
});

describe("an upgrade does not begin", () => {
  const backup = (cluster: string, phase: string) => ({
    metadata: { name: "b" },
    spec: { cluster: { name: cluster } },
    status: { phase },
  });
  const failing = { type: "ContinuousArchiving", status: "False", reason: "Failing", message: "" };
  const begins = ({ cluster, observed }) => plan(cluster, observed).status.targetPgDataImageInfo !== undefined;

  it.each([
    [
      "with a fenced standby",
      { metadata: { annotations: { [annotations.fencedInstances]: '["c-2"]' } } },
      "c-2 is fenced",
    ],
    [
      "while archiving fails",
      { spec: { backup: { barmanObjectStore: {} } }, status: { conditions: [failing] } },
      "archiving fails",
    ],
    [
      "with a removed parameter",
      { spec: { postgresql: { parameters: { old_snapshot_threshold: "1" } } } },
      "no parameter old_snapshot_threshold",
    ],
  ])("%s", (_name, patch, expected) => {
    const world = new World().edit(patch).run();
    expectOld(world, phases.upgradeDelayed);
    expect(world.problem("MajorUpgradeBlocked")).toContain(expected);
  });

  it("in a replica cluster", () => {
    const world = new World().edit({ spec: { replica: { enabled: true, source: "x" } } });
    const instances = world.observed.pods.map((pod) => answered(pod));
    expect(plan(world.cluster, { ...world.observed, instances }).status.phaseReason).toContain(
      "a replica cluster cannot",
    );
  });

  it("until its own backup has ended", () => {
    const { cluster, observed } = new World();
    const beside = (it) => begins({ cluster, observed: { ...observed, backups: new Map([["b", it]]) } });
    expect([backup("c", "running"), backup("c", "completed"), backup("d", "running")].map(beside)).toEqual([
      false,
      true,
      true,
    ]);
  });

  it("until a hibernated cluster wakes", () => {
    const world = new World().edit({ metadata: { annotations: { [annotations.hibernation]: "on" } } }).run();
    expect([attempts(world), world.observed.pods]).toEqual([0, []]);
    expectUpgraded(world.edit({ metadata: { annotations: null } }).run());
  });

  it("from a crashing primary, unless it is the only copy", () => {
    const withCrash = (instances: number) => {
      const { cluster, observed } = new World({ instances });
      const all = observed.pods.map((_, at) => crashLooping(cluster, at + 1));
      return begins({ cluster, observed: { ...observed, instances: all, pods: all.map((it) => it.pod) } });
    };
    expect([withCrash(3), withCrash(1)]).toEqual([false, true]);
  });
});

it("a clone that is under way is stopped too", () => {
  const world = new World();
  world.observed.jobs = [aJob(world.cluster, 4, "join", "running")];
  expectUpgraded(world.run());
  expect(world.steps.indexOf("deleteJob c-4-join")).toBeLessThan(world.steps.indexOf("createJob c-1-major-upgrade"));
});
