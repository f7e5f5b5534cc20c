import { describe, expect, it } from "vitest";
import { readClusterStores } from "../../../../src/barman/cluster-stores.ts";
import { defaultBuildContext } from "../../../../src/build/context.ts";
import { buildDrillRecoveryJob, isolateDrillJob } from "../../../../src/build/drill/drill-job.ts";
import { chooseDrillSource, replayBounds } from "../../../../src/plan/drill/drill-source.ts";
import { judgeCheck, parseFatal } from "../../../../src/plan/drill/inspection.ts";
import { planRunJob, recordRun } from "../../../../src/plan/drill/plan-run.ts";
import { injectSidecar } from "../../../../src/plugin/barman-cloud/inject-sidecar.ts";
import { aBackup, sourceCluster } from "../../operator/drill-world.ts";

const plugins = [
  { name: "barman-cloud.cloudnative-pg.io", isWALArchiver: true, parameters: { barmanObjectName: "s" } },
];
const aDrill = (spec = {}, name = "d") => ({
  metadata: { namespace: "ns", name, uid: "u" },
  spec: { cluster: { name: "db" }, ...spec },
});
const aCluster = (spec = {}, status = {}) => ({
  ...sourceCluster,
  spec: { ...sourceCluster.spec, ...spec },
  status: { ...sourceCluster.status, ...status },
});
const choose = (backups, cluster = aCluster(), drill = aDrill(), snapshots = new Map()) =>
  chooseDrillSource(drill, { cluster, backups, snapshots });

function jobOf(cluster, { drill = aDrill(), claims = [], source = choose([aBackup("b")], cluster) } = {}) {
  const record = recordRun(drill, source, { number: 1234, trigger: "Request" }, new Date(0));
  const input = planRunJob(drill, source, record, { bounds: {}, claims, context: defaultBuildContext });
  const objects = new Map([["s", { metadata: { name: "s" }, spec: { configuration: {} } }]]);
  const { cluster: derived } = input.request;
  const hooked = injectSidecar(buildDrillRecoveryJob(input), {
    cluster: derived,
    stores: readClusterStores(derived),
    objects,
    image: "sidecar",
  });
  const job = isolateDrillJob(hooked, input);
  const { metadata, spec: pod } = job.spec.template;
  const volumes = Object.fromEntries(
    pod.volumes.flatMap((it) => (it.ephemeral ? [[it.name, it.ephemeral.volumeClaimTemplate.spec]] : [])),
  );
  return {
    job,
    pod,
    labels: metadata.labels,
    volumes,
    request: JSON.parse(metadata.annotations["cnpg-ts.dev/drillInput"]),
  };
}

describe("the backup", () => {
  const later = { stoppedAt: "2025-07-01T00:00:00Z" };

  it("is the cluster's latest completed one", () => {
    const others = [
      aBackup("failed", { ...later, phase: "failed" }),
      aBackup("foreign", later, { cluster: { name: "db2" } }),
      aBackup("older", { stoppedAt: "2025-05-01T00:00:00Z" }),
    ];
    expect(choose([aBackup("b"), ...others]).recovery.bootstrap).toEqual({
      recovery: { source: "db", recoveryTarget: { backupID: "id-b" } },
    });
  });

  it("is not one of an earlier Cluster of that name, or of another major version", () => {
    expect(choose([aBackup("b", { stoppedAt: "2024-01-01T00:00:00Z" })]).reason).toBe("NoBackup");
    expect(choose([aBackup("b", { majorVersion: 16 })]).message).toContain("is of PostgreSQL 16");
  });

  it("is left to the recovery when its object has been deleted", () => {
    const cluster = aCluster({}, { conditions: [{ type: "LastBackupSucceeded", status: "True" }] });
    expect(choose([], cluster).recovery.bootstrap).toEqual({ recovery: { source: "db" } });
  });

  it("needs its archive", () => {
    expect(choose([aBackup("b")], aCluster({ backup: undefined })).reason).toBe("NoArchive");
  });

  it("can be snapshots, which have to exist, unless the drill names another method", () => {
    const snapshotBackupStatus = { elements: [{ name: "snap", type: "PG_DATA" }] };
    const backups = [aBackup("b"), aBackup("s", { ...later, snapshotBackupStatus }, { method: "volumeSnapshot" })];
    expect(choose(backups).message).toContain("VolumeSnapshot snap does not exist");
    expect(choose(backups, aCluster(), aDrill({ method: "barmanObjectStore" })).backup.metadata.name).toBe("b");
    const snapshots = new Map([["snap", { metadata: { annotations: { "cnpg.io/backupLabelFile": "bA==" } } }]]);
    const { volumes, request } = jobOf(aCluster(), { source: choose(backups, aCluster(), aDrill(), snapshots) });
    expect([volumes.pgdata.dataSource.name, request.snapshot]).toEqual(["snap", { backupLabel: "bA==" }]);
  });
});

describe("the Job", () => {
  it("mounts no claim, carries none of the cluster's selectors, and has nowhere to archive to", () => {
    const inheritedMetadata = { labels: { "azure.workload.identity/use": "true", role: "primary" } };
    const spec = {
      plugins,
      inheritedMetadata,
      walStorage: { size: "1Gi" },
      priorityClassName: "high",
      replica: { enabled: true },
    };
    const { job, pod, labels, request } = jobOf(aCluster(spec));
    expect(labels).toEqual({ "azure.workload.identity/use": "true", "cnpg-ts.dev/restoreDrill": "d" });
    expect(job.metadata).toMatchObject({ labels, ownerReferences: [{ kind: "RestoreDrill", uid: "u" }] });
    expect(pod.volumes.filter((it) => it.persistentVolumeClaim)).toEqual([]);
    expect(pod.readinessGates).toHaveLength(1);
    expect(pod).not.toHaveProperty("priorityClassName");
    for (const field of ["plugins", "backup", "replica"]) expect(request.cluster.spec).not.toHaveProperty(field);
    expect(readClusterStores(request.cluster)).toMatchObject({
      own: undefined,
      recovery: { objectStore: "s", serverName: "db" },
    });
  });

  it("is bounded in time, and every container in CPU and memory", () => {
    const drill = aDrill({ timeoutSeconds: 600, resources: { requests: { memory: "2Gi" } } });
    const { job, pod, request } = jobOf(aCluster({ plugins, resources: { limits: { memory: "64Gi" } } }), { drill });
    expect(job.spec).toMatchObject({ backoffLimit: 0, activeDeadlineSeconds: 660, ttlSecondsAfterFinished: 3600 });
    const limits = [...pod.initContainers, ...pod.containers].map(({ resources }) => resources.limits);
    expect(limits).toEqual(Array(3).fill({ cpu: "1", memory: "2Gi" }));
    expect(request.memoryBytes).toBe(2 ** 31);
  });

  it("has volumes as large as the cluster's own largest claims, and binds none that is meant for an instance", () => {
    const claim = (labels, size, capacity = size, uid = "db-uid") => ({
      metadata: {
        labels,
        ownerReferences: [{ apiVersion: sourceCluster.apiVersion, kind: "Cluster", name: "db", uid, controller: true }],
      },
      spec: { storageClassName: "ssd", resources: { requests: { storage: size } } },
      status: { capacity: { storage: capacity } },
    });
    const data = { "cnpg.io/pvcRole": "PG_DATA" };
    const space = { "cnpg.io/pvcRole": "PG_TABLESPACE", "cnpg.io/tablespaceName": "a" };
    const claims = [
      claim(data, "2Gi"),
      claim(data, "3000Mi", "2Gi"),
      claim(data, "9Gi", "9Gi", "other"),
      claim(space, "1Gi", "4Gi"),
    ];
    const pvcTemplate = { volumeName: "pv", selector: {}, dataSource: { name: "x" } };
    const tablespaces = ["a", "b"].map((name) => ({ name, storage: { size: "1Gi" } }));
    const cluster = aCluster({ storage: { size: "1Gi", pvcTemplate }, tablespaces });
    const sized = (storage, more) => ({
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage } },
      ...more,
    });
    expect(jobOf(cluster, { claims }).volumes).toEqual({
      pgdata: sized("3000Mi", { storageClassName: "ssd" }),
      "tbs-a": sized("4Gi", { storageClassName: "ssd" }),
      "tbs-b": sized("1Gi"),
    });
    expect(jobOf(cluster, { claims, drill: aDrill({ storageClass: "cheap" }) }).volumes.pgdata.storageClassName).toBe(
      "cheap",
    );
  });

  it("runs the image of the data with its extensions and the cluster's identity, during a major upgrade too", () => {
    const pgDataImageInfo = {
      image: "pg:17",
      majorVersion: 17,
      extensions: [{ name: "v", image: { reference: "v:17" } }],
    };
    const spec = {
      imageName: "pg:18",
      serviceAccountName: "irsa",
      postgresUID: 70,
      securityContext: { runAsUser: 70 },
    };
    const { pod } = jobOf(aCluster(spec, { image: "pg:18", pgDataImageInfo }));
    expect(pod).toMatchObject({
      serviceAccountName: "irsa",
      securityContext: { runAsUser: 70 },
      containers: [{ image: "pg:17", securityContext: { runAsUser: 70, readOnlyRootFilesystem: true } }],
      volumes: expect.arrayContaining([{ name: "ext-v", image: { reference: "v:17" } }]),
    });
  });

  it("has a valid name for the longest name of a drill", () => {
    const { job, labels } = jobOf(aCluster(), { drill: aDrill({}, "a.".repeat(126) + 1) });
    expect(job.metadata.name).toMatch(/^[a-z0-9-]{1,57}$/);
    expect(labels["cnpg-ts.dev/restoreDrill"].length).toBeLessThanOrEqual(63);
  });
});

it.each([
  [
    { currentLsn: "0/9", timeLineID: 2, lastArchivedWAL: "000000020000000000000003" },
    { untilLsn: "0/9", lastArchived: "000000020000000000000003" },
  ],
  [{ currentLsn: "0/9", timeLineID: 2, lastArchivedWAL: "000000010000000000000003" }, { untilLsn: "0/9" }],
  [{ replayLsn: "0/8", timeLineID: 2, lastArchivedWAL: "00000002.history" }, { untilLsn: "0/8" }],
])("bounds replay by a primary that reports %j", (status, bounds) => {
  expect(replayBounds(aCluster(), [{ kind: "answered", name: "db-1", status }])).toEqual(bounds);
  expect(replayBounds(aCluster(), [{ kind: "answered", name: "db-2", status }])).toEqual({});
});

it.each([
  [undefined, [], [], undefined],
  [undefined, [25], [["f"]], undefined],
  [undefined, [16], [], "expected true, got no rows"],
  [
    undefined,
    [25, 16],
    [
      ["a", "t"],
      ["b", null],
    ],
    "expected true, got NULL",
  ],
  ["false", [16], [["f"]], undefined],
  ["true", [25], [["t"]], 'expected "true", got "t"'],
  ["", [25], [[null]], 'expected "", got NULL'],
  ["1", [23], [["1"], ["1"]], "expected one value, got 2 rows of 1 columns"],
])("judges a check that expects %j of types %j with %j", (value, types, rows, why) => {
  expect(judgeCheck({ expect: value }, { columns: types.map((typeId) => ({ typeId })), rows })).toBe(why);
});

it.each([
  ['2026-01-01 UTC [7] FATAL:  could not access file "x"', 'could not access file "x"'],
  [
    JSON.stringify({ record: { error_severity: "PANIC", sql_state_code: "53100", message: 'no space in "a"' } }),
    'no space in "a"',
  ],
  [JSON.stringify({ record: { error_severity: "FATAL", message: "the database system is starting up" } }), undefined],
  ['FATAL:  could not restore file "00000002.history" from archive: command not executable', undefined],
  [JSON.stringify({ record: { error_severity: "LOG", message: "FATAL" } }), undefined],
])("finds PostgreSQL's reason to stop in %s", (line, message) => expect(parseFatal(line)).toBe(message));
