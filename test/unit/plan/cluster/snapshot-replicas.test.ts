import { describe, expect, it } from "vitest";
import { annotations } from "../../../../src/api/labels.ts";
import { defaultBuildContext } from "../../../../src/build/context.ts";
import { buildSnapshotReplicaJob } from "../../../../src/build/jobs.ts";
import { buildVolumeSnapshot, expectedSnapshots } from "../../../../src/build/volume-snapshots.ts";
import {
  aCluster,
  annotated,
  answered,
  aPod,
  aSettledObservation,
  aStatus,
  crashLooping,
  healthyStatus,
  later,
  now,
  plan,
  primaryStatus,
  silent,
  stepsOf,
  volumesOf,
} from "./fixtures.ts";

const storage = { size: "1Gi", storageClass: "fast" };
const archive = { barmanObjectStore: { destinationPath: "s3://a" } };
const label = btoa("BACKUP FROM: primary");
const control = (systemId = "7000000000000000001") =>
  `Database system identifier: ${systemId}\nLatest checkpoint location: 0/3000060\nLatest checkpoint's TimeLineID: 1\n`;
const condition = (type, status, message = "") => ({
  type,
  status,
  message,
  reason: "R",
  lastTransitionTime: "2026-01-01T00:00:00Z",
});

function addBackup(world, name, creationTimestamp) {
  const backup = {
    metadata: { name, uid: `uid-${name}`, creationTimestamp },
    spec: { cluster: { name: "c" }, method: "volumeSnapshot" },
    status: {
      phase: "completed",
      online: true,
      majorVersion: 17,
      instanceID: { podName: "c-1" },
      beginWal: "000000010000000000000003",
      endWal: "000000010000000000000003",
      endLSN: "0/3000200",
      backupLabelFile: label,
    },
  };
  const expected = expectedSnapshots(backup, world.cluster, aPod(world.cluster, 1));
  const elements = expected.map(({ name, volume }) => ({ name, type: volume.role, tablespaceName: volume.tablespace }));
  backup.status.snapshotBackupStatus = { elements };
  world.observed.backups.set(name, backup);
  for (const it of expected) {
    const snapshot = buildVolumeSnapshot(backup, world.cluster, it, { controlText: control(), online: true, now });
    snapshot.metadata.creationTimestamp = creationTimestamp;
    world.observed.replicaSnapshots.set(it.name, { ...snapshot, status: { readyToUse: true, restoreSize: "1Gi" } });
  }
  return backup;
}

/** A primary with three volumes and a snapshot Backup `b`, in a cluster that wants a second instance. */
function aWorld(spec = {}) {
  const volumes = { storage, walStorage: storage, tablespaces: [{ name: "far", storage }] };
  const status = { ...healthyStatus(1), conditions: [condition("ContinuousArchiving", "True")] };
  const metadata = { creationTimestamp: "2025-01-01T00:00:00Z", annotations: {} };
  const cluster = structuredClone(aCluster({ instances: 2, ...volumes, ...spec }, status, metadata));
  const pod = aPod(cluster, 1);
  const primary = primaryStatus({ cnpgTs: { oldestWalLsn: "0/2000000" } });
  const fields = { pods: [pod], volumes: volumesOf(cluster, 1), instances: [answered(pod, primary)] };
  const observed = aSettledObservation(cluster, { ...fields, replicaSnapshots: new Map() });
  const world = { cluster, observed, primary, snapshot: (name) => observed.replicaSnapshots.get(name) };
  return Object.assign(world, { backup: addBackup(world, "b", "2026-01-01T12:00:00Z") });
}

const actionsOf = ({ cluster, observed }, at = now) => plan(cluster, observed, at).actions;
const created = (actions, kind) =>
  actions.flatMap((it) => (it.kind === "create" && it.object.kind === kind ? [it.object] : []));
const sources = (actions) => created(actions, "PersistentVolumeClaim").map((it) => it.spec.dataSource?.name);
const event = (actions, reason) => actions.find((it) => it.kind === "event" && it.event === reason)?.message;
const deletions = (actions) => stepsOf(actions).filter((it) => it.startsWith("delete"));
const recycled = (world) => Object.assign(world.primary.cnpgTs, { oldestWalLsn: "0/4000000" });
const promoted = (world, switchPoints) =>
  Object.assign(world.primary, { timeLineID: 2, cnpgTs: { ...world.primary.cnpgTs, switchPoints } });

describe("a new replica", () => {
  it("starts from the newest snapshots, with their backup label", () => {
    const world = aWorld();
    addBackup(world, "older", "2026-01-01T06:00:00Z");
    const actions = actionsOf(world);
    expect(sources(actions)).toEqual(["b", "b-wal", "b-tbs-far"]);
    const [job] = created(actions, "Job");
    expect(job.metadata.name).toBe("c-2-snapshot-recovery");
    expect(job.spec.template.spec.containers[0].command).toEqual(
      expect.arrayContaining(["--immediate", `--backuplabel=${label}`]),
    );
    expect(created(actions, "PersistentVolumeClaim")[0].metadata.annotations[annotations.staleUntil]).toBe("0/5000000");
  });

  it("takes older ones when the newest are of no use", () => {
    const world = aWorld();
    addBackup(world, "older", "2026-01-01T06:00:00Z");
    world.observed.replicaSnapshots.delete("b-wal");
    expect(sources(actionsOf(world))).toEqual(["older", "older-wal", "older-tbs-far"]);
  });

  it.each([
    ["of an ancestor timeline", {}, (it) => promoted(it, { 1: "0/3000200" })],
    ["whose WAL only the archive has", { backup: archive }, recycled],
    [
      "that are as large as the volumes have grown",
      {},
      (it) => {
        it.snapshot("b").status.restoreSize = "2Gi";
        it.observed.volumes[0].metadata.annotations[annotations.grownTo] = "2Gi";
        it.observed.volumes[0].spec.resources.requests.storage = "2Gi";
      },
    ],
    [
      "that are cold",
      {},
      (it) => Object.assign(it.backup.status, { online: false, backupLabelFile: undefined, endLSN: undefined }),
    ],
  ])("uses snapshots %s", (_, spec, change) => {
    const world = aWorld(spec);
    change(world);
    expect(sources(actionsOf(world))[0]).toBe("b");
  });

  it.each([
    ["VolumeSnapshot b does not exist", (it) => it.observed.replicaSnapshots.delete("b")],
    ["b-tbs-far does not exist", (it) => Object.assign(it.snapshot("b-tbs-far").metadata, { deletionTimestamp: "x" })],
    ["b-wal is not ready", (it) => Object.assign(it.snapshot("b-wal").status, { readyToUse: false })],
    ["belongs to another Backup", (it) => Object.assign(it.backup.metadata, { uid: "another" })],
    ["no snapshot of tablespace far", (it) => it.backup.status.snapshotBackupStatus.elements.pop()],
    ["no snapshot of the WAL volume", (it) => it.backup.status.snapshotBackupStatus.elements.splice(1, 1)],
    ["from PostgreSQL 16", (it) => Object.assign(it.backup.status, { majorVersion: 16 })],
    [
      "system identifier 7,",
      (it) => Object.assign(it.snapshot("b").metadata.annotations, { "cnpg.io/pgControldata": control("7") }),
    ],
    [
      "an earlier Cluster",
      (it) =>
        Object.assign(it.snapshot("b").metadata.annotations, {
          "cnpg.io/clusterManifest": '{"metadata":{},"spec":{}}',
        }),
    ],
    ["beyond 0/30001FF", (it) => promoted(it, { 1: "0/30001FF" })],
    ["timeline 1 is not in the history", (it) => promoted(it, undefined)],
    ["there is no WAL archive", recycled],
    ["set up or moved after", (it) => recycled(it) && Object.assign(it.cluster.spec, { backup: archive })],
    ["needs 2Gi", (it) => Object.assign(it.snapshot("b-wal").status, { restoreSize: "2Gi" })],
    ["of StorageClass slow", (it) => Object.assign(it.observed.volumes[0].spec, { storageClassName: "slow" })],
    ["without a backup label", (it) => Object.assign(it.backup.status, { backupLabelFile: undefined })],
    ["without a backup label", (it) => Object.assign(it.backup.status, { backupLabelFile: "not base64!" })],
    [
      "online snapshots of a standby",
      (it) => Object.assign(it.backup.status, { backupLabelFile: btoa("BACKUP FROM: standby") }),
    ],
  ])("is cloned: %s", (reason, change) => {
    const world = aWorld();
    change(world);
    const actions = actionsOf(world);
    expect(event(actions, "SnapshotNotUsed")).toContain(reason);
    expect(sources(actions)).toEqual([undefined, undefined, undefined]);
    expect(stepsOf(actions)).toContain("createJob c-2-join");
  });

  it.each([
    ["does not work", [condition("ContinuousArchiving", "False")]],
    [
      "has a gap",
      [
        condition("ContinuousArchiving", "True"),
        condition(
          "WALArchiveComplete",
          "False",
          "missing 1 file: x. Backups that begin before 000000010000000000000004",
        ),
      ],
    ],
  ])("is cloned when it needs an archive that %s", (reason, conditions) => {
    const world = aWorld({ backup: archive });
    recycled(world);
    world.cluster.status.conditions = conditions;
    expect(event(actionsOf(world), "SnapshotNotUsed")).toContain(reason);
  });

  it.each([
    [
      "the user says so",
      (it) => Object.assign(it.cluster.metadata.annotations, { [annotations.snapshotReplicas]: "disabled" }),
    ],
    ["the Backup is unfinished", (it) => Object.assign(it.backup.status, { phase: "finalizing" })],
    ["the Backup is another cluster's", (it) => Object.assign(it.backup.spec.cluster, { name: "d" })],
    [
      "the Backup is older than the Cluster",
      (it) => Object.assign(it.backup.metadata, { creationTimestamp: "2024-01-01T00:00:00Z" }),
    ],
  ])("is cloned without a word when %s", (_, change) => {
    const world = aWorld();
    change(world);
    const steps = stepsOf(actionsOf(world));
    expect(steps).toContain("createJob c-2-join");
    expect(steps).not.toContain("event SnapshotNotUsed");
  });
});

/** The world after `c-2` got its volumes from `b`. */
function withReplica(stage, spec = {}) {
  const world = aWorld(spec);
  const { cluster, observed } = world;
  const volumes = created(actionsOf(world), "PersistentVolumeClaim");
  for (const { metadata } of volumes)
    Object.assign(metadata, { uid: metadata.name, creationTimestamp: "2026-01-02T03:04:05Z" });
  for (const volume of volumes) volume.status = { phase: stage === "pending" ? "Pending" : "Bound" };
  observed.volumes.push(...volumes);
  const job = buildSnapshotReplicaJob(cluster, 2, defaultBuildContext, world.backup);
  const marks = volumes[0].metadata.annotations;
  if (typeof stage === "function") {
    marks[annotations.pvcStatus] = "ready";
    const instance = stage(cluster);
    observed.pods.push(instance.pod);
    observed.instances.push(instance);
  } else {
    observed.jobs.push({
      ...job,
      status: stage === "failed" ? { conditions: [{ type: "Failed", status: "True" }] } : {},
    });
  }
  const note = (fields) => {
    marks[annotations.snapshotReplica] = JSON.stringify({
      ...JSON.parse(marks[annotations.snapshotReplica]),
      ...fields,
    });
  };
  return Object.assign(world, { volumes, note });
}

const stuck = (cluster, lsn = "0/3800000") =>
  answered(aPod(cluster, 2, "unready"), aStatus({ receivedLsn: lsn, replayLsn: lsn, isWalReceiverActive: false }));
const starting = (cluster) => silent(aPod(cluster, 2, "unready"));
const notePatch = (actions) =>
  actions.find((it) => it.kind === "patch" && annotations.snapshotReplica in (it.patch.metadata?.annotations ?? {}))
    ?.patch.metadata.annotations[annotations.snapshotReplica];

describe("a replica from snapshots", () => {
  it("gets the rest of its volumes and its Job after an operator crash", () => {
    const world = withReplica("pending");
    world.observed.volumes.splice(-2);
    world.observed.jobs.pop();
    const actions = actionsOf(world);
    expect(sources(actions)).toEqual(["b-wal", "b-tbs-far"]);
    expect(stepsOf(actions)).toContain("createJob c-2-snapshot-recovery");
  });

  it.each([
    ["job c-2-snapshot-recovery failed", "failed", 1, () => {}],
    ["VolumeSnapshot b-wal was deleted", "pending", 1, (it) => it.observed.replicaSnapshots.delete("b-wal")],
    ["the Backup was deleted", "pending", 1, (it) => it.observed.jobs.pop() && it.observed.backups.clear()],
    ["PVC c-2 was not provisioned for 900 s", "pending", 900, () => {}],
    ["no progress for 900 s", starting, 900, () => {}],
    [
      "no progress for 30 s",
      starting,
      30,
      (it) => Object.assign(it.cluster.metadata.annotations, { [annotations.snapshotReplicaTimeoutSeconds]: "30" }),
    ],
    ["keeps crashing", (cluster) => crashLooping(cluster, 2), 1, () => {}],
    ["provides the WAL at 0/3800000", stuck, 60, (it) => recycled(it) && it.note({ reachedLSN: "0/3800000" })],
    ["provides the WAL at 0/3000200", starting, 60, recycled],
  ])("is given up, and then loses only its own volumes: %s", (reason, stage, seconds, change) => {
    const world = withReplica(stage);
    change(world);
    const first = actionsOf(world, later(seconds));
    expect(event(first, "SnapshotReplicaFailed")).toContain(reason);
    expect(deletions(first)).toEqual([]);
    world.note(JSON.parse(notePatch(first)));
    const second = deletions(actionsOf(world, later(seconds)));
    expect(second.slice(-3)).toEqual(
      ["c-2-wal", "c-2-tbs-far", "c-2"].map((it) => `deletePersistentVolumeClaim ${it}`),
    );
    expect(second.filter((it) => !it.includes(" c-2"))).toEqual([]);
  });

  it("is followed by a clone, not by older snapshots, until there is a newer Backup", () => {
    const failed = withReplica("failed");
    const { patch } = actionsOf(failed).find((it) => it.kind === "patchCluster");
    const world = aWorld();
    addBackup(world, "older", "2026-01-01T06:00:00Z");
    world.cluster.metadata.annotations = patch.metadata.annotations;
    const [job] = failed.observed.jobs;
    world.observed.jobs.push({ ...job, metadata: { ...job.metadata, deletionTimestamp: "2026-01-02T03:04:05Z" } });
    expect(stepsOf(actionsOf(world))).toContain("createJob c-2-join");
    addBackup(world, "newer", "2026-01-02T00:00:00Z");
    expect(sources(actionsOf(world))[0]).toBe("newer");
  });

  const failure = { failure: "it failed" };
  it.each([
    ["its time is not over", "pending", 899, () => {}],
    ["its snapshot is deleted after the restore", "running", 1, (it) => it.observed.replicaSnapshots.clear()],
    ["the snapshots were not observed", "pending", 1, (it) => delete it.observed.replicaSnapshots],
    ["it replays from the archive", stuck, 5_000, (it) => recycled(it) && it.note({ reachedLSN: "0/3700000" })],
    [
      "it streams and is not consistent yet",
      starting,
      5_000,
      (it) => Object.assign(it.primary, { replicationInfo: [{ applicationName: "c-2", flushLsn: "0/3000100" }] }),
    ],
    [
      "the archive may have its WAL",
      starting,
      60,
      (it) => recycled(it) && Object.assign(it.cluster.spec, { backup: archive }),
    ],
    ["it has become ready after all", (cluster) => answered(aPod(cluster, 2)), 5_000, (it) => it.note(failure)],
    [
      "the primary does not answer",
      stuck,
      5_000,
      (it) => it.observed.instances.splice(0, 1, silent(it.observed.pods[0])) && it.note(failure),
    ],
    [
      "it is to be the primary",
      stuck,
      5_000,
      (it) => Object.assign(it.cluster.status, { targetPrimary: "c-2" }) && it.note(failure),
    ],
    [
      "it is fenced",
      stuck,
      5_000,
      (it) =>
        Object.assign(it.cluster.metadata.annotations, { [annotations.fencedInstances]: '["c-2"]' }) &&
        it.note(failure),
    ],
    ["it may hold commits of a former primary", starting, 5_000, (it) => promoted(it, {})],
    ["its volume comes from another Cluster", stuck, 5_000, (it) => it.note({ ...failure, clusterUID: "other" })],
    ["its volume is no snapshot's", stuck, 5_000, (it) => delete it.volumes[0].spec.dataSource && it.note(failure)],
    [
      "it once caught up",
      (cluster) => crashLooping(cluster, 2),
      5_000,
      (it) => delete it.volumes[0].metadata.annotations[annotations.snapshotReplica],
    ],
  ])("is kept when %s", (_, stage, seconds, change) => {
    const world = withReplica(stage);
    change(world);
    const actions = actionsOf(world, later(seconds));
    expect(deletions(actions)).toEqual([]);
    expect(event(actions, "SnapshotReplicaFailed")).toBeUndefined();
  });

  it("keeps a volume of its name that is older than itself", () => {
    const world = withReplica("failed");
    world.note(failure);
    world.volumes[1].metadata.creationTimestamp = "2025-06-01T00:00:00Z";
    expect(deletions(actionsOf(world))).toEqual([
      "deleteJob c-2-snapshot-recovery",
      "deletePersistentVolumeClaim c-2-tbs-far",
      "deletePersistentVolumeClaim c-2",
    ]);
  });

  it("becomes an ordinary standby once it is ready", () => {
    const actions = actionsOf(withReplica((cluster) => answered(aPod(cluster, 2))));
    expect(notePatch(actions)).toBeNull();
    expect(event(actions, "SnapshotReplicaReady")).toBe("c-2 has caught up from Backup b");
  });

  it("is not promoted while it lacks what the primary had when it was created", () => {
    const world = withReplica(stuck);
    world.observed.pods.shift();
    world.observed.instances.shift();
    world.observed.pods[0].metadata.creationTimestamp = "2026-01-02T03:04:05Z";
    const target = () => plan(world.cluster, world.observed, later(100)).status.targetPrimary;
    expect(target()).toBe("c-1");
    Object.assign(world.observed.instances[0].status, { receivedLsn: "0/5000000" });
    expect(target()).toBe("c-2");
  });
});

it("damaged data rules out the snapshots that may contain it, before the instance is replaced", () => {
  const { cluster, observed } = aWorld();
  const damaged = crashLooping(cluster, 2, 5);
  observed.volumes.push(...volumesOf(cluster, 2));
  observed.pods.push(damaged.pod);
  observed.instances.push(damaged);
  const steps = stepsOf(plan(annotated(cluster, annotations.recloneStandbys, "enabled"), observed).actions);
  expect(steps.filter((it) => /^(patchCluster|deletePod)/.test(it))).toEqual(["patchCluster", "deletePod c-2"]);
});
