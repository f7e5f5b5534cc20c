import { describe, expect, it } from "vitest";
import type { BackupModeData } from "../../../../src/api/backup-mode.ts";
import type { Backup } from "../../../../src/api/generated/backup.ts";
import type { Cluster } from "../../../../src/api/generated/cluster.ts";
import type { Pod } from "../../../../src/api/generated/kubernetes.ts";
import type { VolumeSnapshot } from "../../../../src/api/volume-snapshot.ts";
import { judgeRetry } from "../../../../src/plan/backup/snapshot/deadline.ts";
import { planUnfence } from "../../../../src/plan/backup/snapshot/fence.ts";
import { planSnapshots } from "../../../../src/plan/backup/snapshot/plan-snapshots.ts";
import type { SnapshotView } from "../../../../src/plan/backup/snapshot/steps.ts";

type Notes = Record<string, string>;
type Case = [string, Partial<SnapshotView>, object];

const began = "2026-05-01T10:00:00Z";
const now = new Date("2026-05-01T10:01:00Z");
const redo = "000000020000000000000003";
const control = (state: string, more = "") => ({
  kind: "read" as const,
  text: `Database cluster state: ${state}\nLatest checkpoint's REDO WAL file: ${redo}\nLatest checkpoint's TimeLineID: 2\n${more}`,
});
const [fenceKey, holderKey] = ["cnpg.io/fencedInstances", "cnpg-ts.dev/fencedForBackup"] as const;
const ourFence = { [fenceKey]: '["c-1"]', [holderKey]: "c-1 b uid-b" };

const aBackup = (status: Backup["status"], annotations: Notes = {}, spec = {}): Backup => ({
  apiVersion: "postgresql.cnpg.io/v1",
  kind: "Backup",
  metadata: { namespace: "ns", name: "b", uid: "uid-b", annotations },
  spec: { cluster: { name: "c" }, method: "volumeSnapshot", ...spec },
  status: { phase: "started", instanceID: { podName: "c-1" }, reconciliationStartedAt: began, ...status },
});
const aCluster = (annotations: Notes = {}, volumeSnapshot = {}): Cluster => ({
  apiVersion: "postgresql.cnpg.io/v1",
  kind: "Cluster",
  metadata: { namespace: "ns", name: "c", uid: "uid-c", annotations },
  spec: {
    instances: 1,
    imageName: "postgresql:17",
    walStorage: {},
    tablespaces: ["t_1", "not_mounted"].map((name) => ({ name, storage: {} })),
    backup: { volumeSnapshot },
  },
  status: { currentPrimary: "c-1", targetPrimary: "c-1" },
});
const volumes = ["c-1", "c-1-wal", "c-1-tbs-t-1"].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
const pod: Pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "c-1" }, spec: { containers: [], volumes } };

const readyPod: Pod = {
  ...pod,
  status: { phase: "Running", conditions: ["Ready", "ContainersReady"].map((type) => ({ type, status: "True" })) },
};
const ledBy = (currentPrimary: string, targetPrimary: string) => ({
  ...aCluster(ourFence),
  status: { currentPrimary, targetPrimary },
});

const all = ["b", "b-wal", "b-tbs-t-1"];
const cut = { boundVolumeSnapshotContentName: "content", creationTime: began };
const ours = { "cnpg-ts.dev/backupUID": "uid-b", "cnpg.io/pgControldata": control("shut down").text };
const made = (names: string[], status: VolumeSnapshot["status"], annotations: Notes = ours): VolumeSnapshot[] =>
  names.map((name) => ({
    metadata: { name, labels: { "cnpg.io/backupName": "b" }, annotations },
    ...(status && { status }),
  }));

const plan = (view: Partial<SnapshotView>) =>
  planSnapshots({
    backup: aBackup({ online: false }),
    cluster: aCluster(ourFence),
    pod,
    primaryPod: readyPod,
    claims: [],
    snapshots: [],
    control: control("shut down"),
    mode: { kind: "unknown", reason: "silence" },
    now,
    ...view,
  });
const fails = (words: string) => ({ kind: "fail", message: expect.stringContaining(words) });
const creates = (...names: string[]) => ({ kind: "create", snapshots: names.map((name) => ({ metadata: { name } })) });
const [waits, retries] = [{ kind: "wait" }, { kind: "retry" }];
const finalizes = { kind: "advance", status: { phase: "finalizing" } };

describe("cold snapshots", () => {
  it.each<Case>([
    ["begin with the fence", { cluster: aCluster() }, { kind: "fence", annotations: ourFence }],
    ["leave a person's fence alone", { cluster: aCluster({ [fenceKey]: '["*"]' }) }, fails("fenced instances")],
    ["wait for the last page", { control: control("shutting down") }, retries],
    ["do not take silence for a stop", { control: { kind: "unknown", reason: "refused" } }, retries],
    ["are made all at once", { control: control("shut down in recovery") }, creates(...all)],
    ["are made up after a crash", { snapshots: made(["b"], cut) }, creates("b-wal", "b-tbs-t-1")],
    [
      "give the storage until the deadline",
      { snapshots: made(all, { boundVolumeSnapshotContentName: "content" }) },
      retries,
    ],
    [
      "leave a person's fence of the same instance alone",
      { cluster: aCluster({ [fenceKey]: '["c-1"]' }) },
      fails("fenced instances"),
    ],
    ["of a standby go on beside a primary", { cluster: ledBy("c-2", "c-2") }, creates(...all)],
    ["give way when the primary is lost", { cluster: ledBy("c-2", "c-2"), primaryPod: pod }, fails("may be needed")],
    ["give way to a switchover", { cluster: ledBy("c-2", "c-1") }, fails("may be needed")],
    ["do not wait for ever where nobody takes them", { snapshots: made(all, undefined) }, retries],
    ["outlast an error without words", { snapshots: made(all, { error: {} }) }, retries],
    ["need no instance once they are cut", { snapshots: made(all, cut) }, finalizes],
    ["fail when the fence was lifted", { snapshots: made(all, cut), cluster: aCluster() }, fails("stay fenced")],
    [
      "fail when the server ran in between",
      { snapshots: made(all, cut), control: control("shut down", "later") },
      fails("stay fenced"),
    ],
    ["fail without their pod", { pod: undefined }, fails("is gone")],
    [
      "take over another operator's fence",
      { snapshots: made(all, {}, {}), cluster: aCluster({ [fenceKey]: '["c-1"]' }) },
      { annotations: ourFence },
    ],
    [
      "go on where that one has unfenced",
      { snapshots: made(all, cut, {}), cluster: aCluster(), control: control("in production") },
      finalizes,
    ],
    ["are not a stranger's", { snapshots: [{ metadata: { name: "b" } }] }, fails("not of this Backup")],
    ["are not a namesake's", { snapshots: made(all, cut, { "cnpg-ts.dev/backupUID": "old" }) }, fails("not of this")],
    [
      "are not another operator's old ones",
      { snapshots: made(all, cut, { "cnpg.io/backupEndTime": began }) },
      fails("not of this"),
    ],
  ])("%s", (_name, view, step) => expect(plan(view)).toMatchObject(step));

  it("say what they are of, in the class of each volume", () => {
    const settings = {
      className: "usual",
      tablespaceClassName: { t_1: "slow" },
      labels: { team: "a" },
      snapshotOwnerReference: "backup",
    };
    const step = plan({ cluster: aCluster(ourFence, settings) });
    const snapshots = step.kind === "create" ? step.snapshots : [];
    expect(snapshots.map((it) => it.spec?.volumeSnapshotClassName)).toEqual(["usual", "usual", "slow"]);
    expect(snapshots[2]?.metadata).toMatchObject({
      labels: {
        team: "a",
        "cnpg.io/tablespaceName": "t_1",
        "cnpg.io/majorVersion": "17",
        "cnpg.io/backupTimeline": "2",
        "cnpg.io/backupMonth": "202605",
      },
      annotations: {
        ...ours,
        "cnpg.io/pvcRole": "PG_TABLESPACE",
        "cnpg.io/onlineBackup": "false",
        "cnpg.io/backupStartWAL": redo,
      },
      ownerReferences: [{ kind: "Backup", name: "b", uid: "uid-b" }],
    });
    expect(snapshots[2]?.metadata.labels).not.toHaveProperty(["cnpg.io/instanceName"]);
  });
});

describe("hot snapshots", () => {
  const mode = (phase: BackupModeData["phase"], data = {}) => ({
    kind: "read" as const,
    data: { backupName: "b", phase, ...data },
  });
  const labelFile = btoa(`START WAL LOCATION: 0/3000028 (file ${redo})\n`);
  const ended = mode("completed", { beginLSN: "0/3000028", endLSN: "0/6000000", labelFile });
  const failing = {
    type: "ContinuousArchiving",
    status: "False",
    reason: "Failing",
    message: "403",
    lastTransitionTime: began,
  } as const;
  const hasty = aCluster({}, { onlineConfiguration: { immediateCheckpoint: true } });
  const snapshots = made(all, cut);
  it.each<Case>([
    [
      "start a mode of their own, whatever a namesake left",
      { backup: aBackup({}), mode: ended },
      { request: { immediateCheckpoint: true, waitForArchive: true } },
    ],
    [
      "take the Backup's settings whole",
      { backup: aBackup({}, {}, { onlineConfiguration: { waitForArchive: false } }) },
      { request: { immediateCheckpoint: false, waitForArchive: false } },
    ],
    ["wait for the checkpoint", { mode: mode("starting") }, waits],
    ["wait for a busy instance", { mode: { kind: "busy" } }, waits],
    ["outlast silence", { mode: { kind: "unknown", reason: "refused" } }, retries],
    ["cut the data first", {}, creates("b")],
    ["and nothing beside it", { snapshots: made(["b"], {}) }, waits],
    ["then tablespaces", { snapshots: made(["b"], cut) }, creates("b-tbs-t-1")],
    ["the WAL last", { snapshots: made(["b", "b-tbs-t-1"], cut) }, creates("b-wal")],
    ["and never the data after it", { snapshots: made(["b-wal"], cut) }, fails("b was deleted")],
    ["end the mode when all is cut", { snapshots }, { kind: "stopMode" }],
    ["wait for the archive", { snapshots, mode: mode("closing") }, waits],
    [
      "but not for ever for one that fails",
      { snapshots, mode: { kind: "busy" }, cluster: { ...hasty, status: { conditions: [failing] } } },
      retries,
    ],
    [
      "name the WAL that they need",
      { snapshots, mode: ended },
      { status: { online: true, beginWal: redo, endWal: "000000020000000000000005", backupLabelFile: labelFile } },
    ],
    ["fail when the mode was lost", { snapshots, mode: { kind: "read", data: {} } }, fails("was lost")],
    [
      "fail when it failed",
      { snapshots, mode: { ...ended, error: "the server crashed" } },
      fails("the server crashed"),
    ],
    ["fail when it ended early", { snapshots: made(["b"], cut), mode: ended }, fails("before all volumes")],
    ["fail without a label", { snapshots, mode: mode("completed") }, fails("without a backup label")],
  ])("%s", (_name, view, step) => {
    const backup = aBackup({}, { "cnpg-ts.dev/backupAccepted": began });
    expect(plan({ backup, cluster: hasty, mode: mode("started"), ...view })).toMatchObject(step);
  });
});

describe("snapshots that are cut", () => {
  const ready = made(all, { ...cut, readyToUse: true });
  const notes = all.toReversed().map((name) => ({ name, annotations: { "cnpg.io/backupLabelFile": "bGFiZWw=" } }));
  it.each<Case>([
    ["are waited for", { snapshots: made(all, cut) }, waits],
    ["wait for the fence to go", { snapshots: ready, cluster: aCluster(ourFence) }, waits],
    ["fail when one is gone", { snapshots: ready.slice(1) }, fails("b was deleted")],
    ["are complete when ready", { snapshots: ready }, { status: { phase: "completed" }, notes }],
  ])("%s", (_name, view, step) => {
    const snapshotBackupStatus = { elements: all.map((name) => ({ name, type: "" })) };
    const backup = aBackup({ phase: "finalizing", backupLabelFile: "bGFiZWw=", snapshotBackupStatus });
    expect(plan({ backup, cluster: aCluster(), pod: undefined, ...view })).toMatchObject(step);
  });
});

const lifted = { [holderKey]: null, [fenceKey]: null };
it.each<[string, Notes, Backup[], object | null]>([
  ["stays while it is needed", ourFence, [aBackup({})], null],
  ["goes when all is cut", ourFence, [aBackup({ phase: "finalizing" })], lifted],
  ["goes with a failure", ourFence, [aBackup({ phase: "failed" })], lifted],
  ["goes with its Backup", ourFence, [], lifted],
  ["of a person stays", { [fenceKey]: '["c-1"]' }, [], null],
  ["that a person added stays", { ...ourFence, [fenceKey]: '["c-1","c-2"]' }, [], { ...lifted, [fenceKey]: '["c-2"]' }],
  ["that a person put around all stays", { ...ourFence, [fenceKey]: '["*"]' }, [], { [holderKey]: null }],
])("a fence %s", (_name, notes, backups, change) => expect(planUnfence(aCluster(notes), backups)).toEqual(change));

it.each<[number, Notes, string]>([
  [600, {}, "again"],
  [601, {}, "fail"],
  [601, { "cnpg.io/volumeSnapshotDeadline": "11" }, "again"],
  [61, { "backup.cnpg.io/volumeSnapshotDeadline": "1" }, "fail"],
])("a failure of %i seconds under %j: %s", (seconds, notes, kind) => {
  const pluginMetadata = { cnpg_volumesnapshot: `{"volumeSnapshotFirstFailure":${now.getTime() / 1000 - seconds}}` };
  expect(judgeRetry(aBackup({ pluginMetadata }, notes), "asleep", now)).toMatchObject(
    kind === "fail" ? fails("asleep") : { pluginMetadata },
  );
});

it("a snapshot has the annotations that its claim inherits, and none of the claim's state", () => {
  const cluster = aCluster(ourFence, { annotations: { tier: "snapshot" } });
  cluster.spec.inheritedMetadata = { annotations: { "app.kubernetes.io/team": "db", tier: "cluster" } };
  const state = { "pv.kubernetes.io/bind-completed": "yes", "cnpg.io/pvcStatus": "ready", "cnpg-ts.dev/any": "x" };
  const annotations = { "argocd.argoproj.io/sync-options": "Prune=false", ...state };
  const step = plan({
    cluster,
    claims: [{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "c-1", annotations } }],
  });
  const notes = step.kind === "create" ? step.snapshots[0]?.metadata.annotations : undefined;
  expect(notes).toMatchObject({
    "argocd.argoproj.io/sync-options": "Prune=false",
    "app.kubernetes.io/team": "db",
    tier: "snapshot",
  });
  expect(Object.keys(notes ?? {}).filter((key) => key in state)).toEqual([]);
});
