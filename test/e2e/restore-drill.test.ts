import { afterAll, beforeAll, test } from "vitest";
import { expandableStorageClass, snapshotClass } from "../../local/csi/names.ts";
import type { RestoreDrill } from "../../src/api/generated/restoredrill.ts";
import { listAll, type ObjectStore } from "../../src/ports/object-store.ts";
import { compareLsn } from "../../src/postgres/lsn.ts";
import { createS3Store } from "../../src/store/s3/s3-store.ts";
import {
  archivedBy,
  createObjectStore,
  createStoreKeys,
  localStore,
  storeConfiguration,
  takeBackup,
} from "./support/archive.ts";
import { createClusterIn, createNamespace } from "./support/cluster.ts";
import { apply, getObject, kubectl } from "./support/kubectl.ts";
import { forwardPort } from "./support/port-forward.ts";
import { waitFor } from "./support/wait.ts";

const label = "cnpg-ts.dev/restoreDrill";
const limitMs = 240_000;
const testMs = 900_000;
const threeRows = { name: "rows", query: "SELECT count(*) FROM n", expect: "3" };
const namespaces: string[] = [];
let store: ObjectStore;
let folder: string;

beforeAll(async () => {
  const s3 = await localStore();
  const { hostname: bucket, pathname } = new URL(s3.destinationPath);
  folder = pathname.slice(1);
  const credentials = { accessKeyId: s3.accessKey, secretAccessKey: s3.secretKey };
  store = await createS3Store({ bucket, endpoint: s3.endpoint, region: "us-east-1", credentials });
});
afterAll(async () => {
  store?.close();
  await kubectl(["delete", "namespace", ...namespaces, "--wait=false"]);
});

/** A namespace for the Cluster `db` and its drills. */
async function openSite(name: string) {
  const namespace = await createNamespace(`drill-${name}`);
  namespaces.push(namespace);
  await createObjectStore(namespace);
  const run = (...args: string[]) => kubectl([...args, "-n", namespace]);
  const status = async (drill: string) =>
    (await getObject<RestoreDrill>(namespace, "restoredrills.cnpg-ts.dev", drill))?.status ?? {};
  const describe = (drill: string) => async () => {
    const logs = run("logs", "-l", `${label}=${drill}`, "--all-containers", "--tail=25").catch(String);
    const events = run("get", "events", "--sort-by=.lastTimestamp").then((text) => text.slice(-3000));
    return [JSON.stringify(await status(drill)), await run("get", "pods,jobs,pvc"), await events, await logs].join(
      "\n",
    );
  };
  const until = <T>(drill: string, what: string, probe: (it: Awaited<ReturnType<typeof status>>) => T | Promise<T>) =>
    waitFor(`${what} of ${drill}`, limitMs, async () => probe(await status(drill)), describe(drill));
  const stored = async () => (await listAll(store, `${folder}${namespace}/`)).objects;
  const site = {
    namespace,
    run,
    status,
    until,
    stored,
    define: (drill: string, spec: object = {}) =>
      apply({
        apiVersion: "cnpg-ts.dev/v1",
        kind: "RestoreDrill",
        metadata: { namespace, name: drill },
        spec: {
          cluster: { name: "db" },
          schedule: "@yearly",
          resources: { requests: { cpu: "1m", memory: "64Mi" } },
          ...spec,
        },
      }),
    result: (drill: string, number: number) =>
      until(drill, `result ${number}`, ({ history }) => history?.find((it) => it.number === number)),
    async request(drill: string, number: number) {
      await run("annotate", "--overwrite", "restoredrill", drill, `cnpg-ts.dev/runRequest=${number}`);
      return site.result(drill, number);
    },
    cleanedUp: (drill: string) =>
      until(
        drill,
        "the clean-up",
        async () => (await run("get", "jobs,pods,pvc", "-l", `${label}=${drill}`, "-o", "name")) === "",
      ),
    async startCluster(spec: object) {
      const common = {
        instances: 1,
        bootstrap: { initdb: { walSegmentSize: 1 } },
        env: [{ name: "AWS_EC2_METADATA_DISABLED", value: "true" }],
        postgresql: { parameters: { archive_timeout: "0", autovacuum: "off" } },
      };
      const annotations = { "cnpg-ts.dev/walGapWaitSeconds": "0" };
      const db = await createClusterIn(namespace, "db", { ...common, ...spec }, { annotations });
      await db.healthy(1, limitMs);
      /** Commits in a segment of its own, and gives its name once it is archived. */
      const commit = async (statement: string) => {
        await db.sql("db-1", statement);
        const segment = await db.sql("db-1", "SELECT pg_walfile_name(pg_switch_wal())");
        const find = async () => (await stored()).find(({ key }) => new RegExp(`/${segment}(\\.gz)?$`).test(key));
        return { segment, key: (await waitFor(`${segment} in the archive`, limitMs, find)).key };
      };
      await db.sql("db-1", "CREATE TABLE n (id int PRIMARY KEY); INSERT INTO n VALUES (1)");
      return { db, commit };
    },
  };
  return site;
}

async function operatorMetrics() {
  const selector = ["-n", "cnpg-system", "-l", "app.kubernetes.io/name=cloudnative-pg"];
  const pod = await kubectl(["get", "pods", ...selector, "-o", "jsonpath={.items[0].metadata.name}"]);
  const forward = await forwardPort("cnpg-system", pod, 8080);
  try {
    return await (await fetch(`http://127.0.0.1:${forward.port}/metrics`)).text();
  } finally {
    forward.close();
  }
}

test.concurrent("through the plugin: passes, and fails on a check, a missing segment and wrong credentials", {
  timeout: testMs,
}, async ({ expect }) => {
  const site = await openSite("plugin");
  await site.define("good", { checks: [threeRows] });
  await site.until("good", "a missing Cluster", ({ reason }) => reason === "ClusterNotFound");
  const { db, commit } = await site.startCluster({ plugins: archivedBy() });
  await site.until("good", "a missing backup", ({ reason }) => reason === "NoBackup");
  const backup = await takeBackup(db, "first");
  const second = await commit("INSERT INTO n VALUES (2)");
  const lsn = await db.sql("db-1", "SELECT pg_current_wal_lsn()");
  await commit("INSERT INTO n VALUES (3)");
  const facts = async () => {
    const { currentPrimary, instanceNames, timelineID, conditions } = (await db.get()).status ?? {};
    const lease = await site.run(
      "get",
      "lease",
      "db",
      "-o",
      "jsonpath={.spec.holderIdentity} {.spec.leaseTransitions}",
    );
    const types = conditions?.map(({ type }) => type).filter((type) => /Recovery/.test(type));
    return { objects: await site.stored(), currentPrimary, instanceNames, timelineID, types, lease };
  };
  const before = await facts();

  await site.define("strict", { immediate: true, keepFailed: true, checks: [{ ...threeRows, expect: "4" }] });
  const [passed, failed] = await Promise.all([site.request("good", 1), site.result("strict", 1)]);
  expect(passed, passed.message).toMatchObject({
    result: "Passed",
    trigger: "Request",
    backup: "first",
    backupId: backup.status?.backupId,
    message: "pg_amcheck passed in 3 databases; 1 of 1 SQL checks passed",
    recoveredTime: expect.any(String),
  });
  expect(compareLsn(passed.recoveredLSN ?? "", lsn)).toBe(1);
  expect(failed).toMatchObject({
    trigger: "Schedule",
    reason: "CheckFailed",
    message: 'check "rows" in database "app": expected "4", got "3"',
  });
  expect(await facts()).toEqual(before);
  await site.cleanedUp("good");

  // The kept pod of the failed run is there, and is no part of the cluster.
  expect(await site.run("logs", `job/${failed.job}`, "-c", "full-recovery")).toContain("The restore drill failed");
  expect(await site.run("get", "pods", "-l", "cnpg.io/cluster=db", "-o", "name")).toBe("pod/db-1\n");
  // Kubernetes alone removes it with its volume when its time is up.
  await site.run("patch", "job", failed.job, "-p", '{"spec":{"ttlSecondsAfterFinished":0}}');
  await site.cleanedUp("strict");
  const series = `{drill_namespace="${site.namespace}",drill="strict",cnpg_cluster="db"}`;
  expect(await operatorMetrics()).toContain(`cnpg_ts_restore_drill_last_run_failed${series} 1`);
  expect(await operatorMetrics()).toContain(`cnpg_ts_restore_drill_deadline_timestamp_seconds${series} `);
  expect(await site.run("get", "events", "--field-selector=reason=DrillFailed")).toContain("CheckFailed");
  expect(await site.run("get", "restoredrill", "strict")).toMatch(/strict .* db +Scheduled +Failed +CheckFailed/);

  await store.remove([second.key]);
  expect(await site.request("good", 2)).toMatchObject({
    reason: "ReplayFailed",
    message: expect.stringContaining(`${second.segment} is missing from the archive`),
  });

  await createStoreKeys(site.namespace, { accessKey: "unknown", secretKey: "wrong" });
  expect(await site.request("good", 3)).toMatchObject({
    reason: "RestoreFailed",
    message: expect.stringMatching(/InvalidAccessKeyId|403/),
  });
  expect(await site.status("good")).toMatchObject({ passedRuns: 1, failedRuns: 2, lastSuccessTime: passed.finishedAt });
});

test.concurrent("in-tree: passes under writes, is deleted while it runs, and fails on a corrupt tar", {
  timeout: testMs,
}, async ({ expect }) => {
  const site = await openSite("in-tree");
  const barmanObjectStore = {
    ...(await storeConfiguration(site.namespace)),
    data: { compression: "gzip", immediateCheckpoint: true },
  };
  const { db, commit } = await site.startCluster({ backup: { barmanObjectStore } });
  await takeBackup(db, "first", { method: "barmanObjectStore" });
  // More than PostgreSQL reads ahead while the backup is not consistent yet.
  await commit("INSERT INTO n VALUES (2), (3); CREATE TABLE filler AS SELECT generate_series(1, 20000)");

  await site.define("good", { immediate: true, checks: [threeRows] });
  await site.until("good", "the start", ({ currentRun, history }) => Boolean(currentRun ?? history));
  // The segment that was open at the start is replayed; nothing after it is.
  await commit("CREATE TABLE other ()");
  await commit("INSERT INTO n VALUES (4)");
  const passed = await site.result("good", 1);
  expect(passed.result, passed.message).toBe("Passed");

  const before = await site.stored();
  await site.define("slow", {
    immediate: true,
    checks: [{ name: "slow", query: "SELECT pg_sleep(900)", timeoutSeconds: 900 }],
  });
  await site.until("slow", "the promotion", async () =>
    (await site.run("logs", "-l", `${label}=slow`, "-c", "full-recovery", "--tail=-1")).includes(
      "ready to accept connections",
    ),
  );
  expect(await site.run("get", "endpointslices", "-o", "jsonpath={..targetRef.name}")).not.toContain("slow");
  await apply({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { namespace: site.namespace, name: "slow", labels: { [label]: "slow" } },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } },
  });
  await site.run("delete", "restoredrill", "slow");
  const left = () => site.run("get", "jobs,pods,pvc", "-l", `${label}=slow`, "-o", "name");
  await site.until("slow", "the deletion", async () => (await left()) === "persistentvolumeclaim/slow\n");
  expect(await site.stored()).toEqual(before);
  expect(await db.sql("db-1", "SELECT count(*) FROM n")).toBe("4");

  const key = before.find((it) => it.key.endsWith("/data.tar.gz"))?.key ?? "";
  const chunks: Buffer[] = [];
  for await (const chunk of (await store.get(key)).chunks) chunks.push(Buffer.from(chunk));
  await store.put(key, [Buffer.concat(chunks).fill(7, 500_000, 500_100)]);
  expect(await site.request("good", 2)).toMatchObject({
    reason: "RestoreFailed",
    message: expect.stringContaining("data.tar.gz"),
  });
  await site.cleanedUp("good");
});

test.concurrent("with a WAL volume and a tablespace: passes from the archive, from snapshots, and from snapshots alone", {
  timeout: testMs,
}, async ({ expect }) => {
  const site = await openSite("snapshots");
  const storage = { size: "200Mi", storageClass: expandableStorageClass };
  const onlineConfiguration = { immediateCheckpoint: true, waitForArchive: true };
  const { db, commit } = await site.startCluster({
    storage,
    walStorage: storage,
    tablespaces: [{ name: "fast", storage }],
    plugins: archivedBy(),
    backup: { volumeSnapshot: { className: snapshotClass, onlineConfiguration } },
  });
  await waitFor("the tablespace", limitMs, () => db.sql("db-1", "ALTER TABLE n SET TABLESPACE fast"));
  await takeBackup(db, "archived");
  await takeBackup(db, "snapshots", { method: "volumeSnapshot" });
  await commit("INSERT INTO n VALUES (2), (3)");

  await site.define("latest", { immediate: true, checks: [threeRows] });
  await site.define("archive", { immediate: true, checks: [threeRows], method: "plugin" });
  const [latest, archive] = await Promise.all([site.result("latest", 1), site.result("archive", 1)]);
  expect(latest, latest.message).toMatchObject({ result: "Passed", backup: "snapshots" });
  expect(archive, archive.message).toMatchObject({ result: "Passed", backup: "archived" });

  await takeBackup(db, "cold", { method: "volumeSnapshot", online: false });
  await site.run("annotate", "cluster", "db", "cnpg.io/skipWalArchiving=enabled");
  const alone = await site.request("latest", 2);
  expect(alone, alone.message).toMatchObject({ result: "Passed", backup: "cold" });
  await site.cleanedUp("latest");
});
