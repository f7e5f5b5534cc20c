import { afterAll, beforeAll, test } from "vitest";
import type { Cluster } from "../../src/api/generated/cluster.ts";
import type { PersistentVolumeClaim } from "../../src/api/generated/kubernetes.ts";
import { annotations } from "../../src/api/labels.ts";
import { dropColumnVersions } from "../support/column-versions.ts";
import { archivedBy, createObjectStore, recoveredFrom, storeConfiguration, takeBackup } from "./support/archive.ts";
import { createClusterIn, createNamespace, isHealthy, type TestCluster } from "./support/cluster.ts";
import { getObject, kubectl } from "./support/kubectl.ts";
import { waitFor } from "./support/wait.ts";

const imageName = "localhost/postgresql:18";
const limitMs = 1_200_000;
let namespace: string;

beforeAll(async () => {
  namespace = await createNamespace("major");
  await createObjectStore(namespace);
});
afterAll(() => kubectl(["delete", "namespace", namespace, "--wait=false", "--ignore-not-found"]));

const patch = ({ name }: TestCluster, body: object) =>
  kubectl(["patch", "cluster", name, "-n", namespace, "--type=merge", "-p", JSON.stringify(body)]);
const condition = ({ status }: Cluster, type: string) => status?.conditions?.find((it) => it.type === type);
const failure = (cluster: Cluster) => condition(cluster, "cnpg-ts.dev/MajorUpgradeFailed")?.message;
const run = async (cluster: TestCluster, statement: string) => cluster.sql(await cluster.primary(), statement);
const digest = "select count(*), md5(string_agg(id || note, '' order by id)) from notes";
const insert = (from: number) =>
  `insert into notes select i, md5(i::text) from generate_series(${from}, ${from + 999}) i`;

function until(cluster: TestCluster, what: string, check: (cluster: Cluster) => unknown): Promise<Cluster> {
  const probe = async () => {
    const found = await cluster.get();
    return Boolean(check(found)) && found;
  };
  return waitFor(what, 300_000, probe, async () => JSON.stringify((await cluster.get()).status));
}

async function upgraded(cluster: TestCluster, instances: number): Promise<Cluster> {
  const isDone = (it: Cluster) => it.status?.pgDataImageInfo?.majorVersion === 18 && isHealthy(it, instances);
  const found = await until(cluster, "the upgrade", (it) => isDone(it) || failure(it));
  if (!isDone(found)) throw new Error(failure(found));
  return found;
}

async function prepareColumns(cluster: TestCluster): Promise<void> {
  const primary = await cluster.primary();
  for (const database of ["app", "postgres", "template1"]) await cluster.sql(primary, dropColumnVersions, database);
}

async function archiveAll(cluster: TestCluster): Promise<void> {
  const last = await run(cluster, "select pg_walfile_name(pg_switch_wal())");
  const isArchived = `select count(*) from pg_ls_archive_statusdir() where name = '${last}.done'`;
  await until(cluster, "archiving", (it) => condition(it, "ContinuousArchiving")?.status === "True");
  await waitFor(`${last} to be archived`, 120_000, async () => (await run(cluster, isArchived)) === "1");
}

async function restoredRows(name: string, spec: Partial<Cluster["spec"]>): Promise<string> {
  const restored = await createClusterIn(namespace, name, { instances: 1, ...spec });
  await restored.healthy(1, 300_000);
  const rows = await run(restored, digest);
  await kubectl(["delete", "cluster", name, "-n", namespace, "--wait=false"]);
  return rows;
}

test.concurrent("a cluster that keeps its archive survives a failed check, is upgraded, and restores both versions", {
  timeout: limitMs,
}, async ({ expect }) => {
  const postgresql = { parameters: { "pgaudit.log": "ddl", "pg_stat_statements.max": "1000" } };
  const tablespaces = [{ name: "far", storage: { size: "1Gi" } }];
  const db = await createClusterIn(namespace, "kept", {
    instances: 2,
    walStorage: { size: "1Gi" },
    tablespaces,
    plugins: archivedBy(),
    postgresql,
  });
  await db.healthy(2, 300_000);
  await waitFor("the tablespace", 60_000, () => run(db, "create table notes (id int, note text) tablespace far"));
  await run(db, `${insert(1)}; create index on notes (note); create table refused (p regproc)`);
  const before = await takeBackup(db, "kept-17");
  await db.switchOver("kept-2");
  const { status: old } = await until(db, "timeline 2", (it) => isHealthy(it, 2) && it.status?.timelineID === 2);
  const standbyVolume = async () => (await getObject<PersistentVolumeClaim>(namespace, "pvc", "kept-1"))?.metadata.uid;
  const oldVolume = await standbyVolume();

  await prepareColumns(db);
  await patch(db, { spec: { imageName } });
  const failed = await until(db, "the old version", (it) => failure(it) && it.status?.readyInstances === 2);
  expect(failure(failed)).toMatch(/pg_upgrade --check failed: .*public\.refused\.p/);
  expect(failed.status).toMatchObject({ currentPrimary: "kept-2", pgDataImageInfo: { majorVersion: 17 } });
  expect(await standbyVolume()).toBe(oldVolume);
  await run(db, `drop table refused; ${insert(1001)}`);
  const rows = await run(db, digest);
  await waitFor("the old standby to follow", 120_000, async () => (await db.sql("kept-1", digest)) === rows);

  await patch(db, { metadata: { annotations: { [annotations.failedMajorUpgrade]: null } } });
  await until(db, "the second attempt", (it) => !failure(it));
  const done = await upgraded(db, 2);
  expect(done.status).toMatchObject({ currentPrimary: "kept-2", timelineID: 1, image: imageName });
  expect(done.status?.systemID).not.toBe(old?.systemID);
  expect(
    done.status?.conditions?.filter((it) => it.type.startsWith("cnpg-ts.dev/") && it.reason !== "Suspected"),
  ).toEqual([]);
  expect(condition(done, "MajorUpgradeComplete")?.message).toContain("update_extensions.sql");
  expect(await standbyVolume()).not.toBe(oldVolume);
  for (const instance of ["kept-1", "kept-2"]) {
    expect(await db.sql(instance, "show server_version")).toMatch(/^18\./);
    expect(await db.sql(instance, digest)).toBe(rows);
  }
  const statistics = "select count(*) from pg_stats where tablename = 'notes'";
  await waitFor("statistics", 120_000, async () => (await run(db, statistics)) === "2");

  // The archive's latest timeline is the old version's at first, and the new one's after the switchover.
  await takeBackup(db, "kept-18");
  await run(db, insert(2001));
  await archiveAll(db);
  const later = await run(db, digest);
  expect(await restoredRows("new", { imageName, tablespaces, postgresql, ...recoveredFrom("kept") })).toBe(later);
  await db.switchOver("kept-1");
  await until(db, "timeline 3", (it) => isHealthy(it, 2) && it.status?.timelineID === 3);
  await run(db, insert(3001));
  await archiveAll(db);
  const backupID = before.status?.backupId ?? "";
  expect(await restoredRows("old", { tablespaces, postgresql, ...recoveredFrom("kept", { backupID }) })).toBe(rows);
  expect(await db.sql("kept-2", digest)).toBe(await run(db, digest));
  expect(condition(await db.get(), "WALArchiveComplete")?.status).not.toBe("False");
});

test.concurrent("an in-tree archive that moves with the upgrade keeps the last commits with the old backups", {
  timeout: limitMs,
}, async ({ expect }) => {
  const barmanObjectStore = await storeConfiguration(namespace);
  const db = await createClusterIn(namespace, "moved", { instances: 1, backup: { barmanObjectStore } });
  await db.healthy(1, 300_000);
  await run(db, "create table notes (id int, note text)");
  await prepareColumns(db);
  await takeBackup(db, "moved-17", {});
  await run(db, insert(1));
  const rows = await run(db, digest);

  await patch(db, { spec: { imageName, backup: { barmanObjectStore: { serverName: "moved-18" } } } });
  await upgraded(db, 1);
  expect(await run(db, digest)).toBe(rows);
  expect((await takeBackup(db, "moved-18", {})).status).toMatchObject({ serverName: "moved-18", majorVersion: 18 });
  expect(await restoredRows("former", { bootstrap: { recovery: { backup: { name: "moved-17" } } } })).toBe(rows);
  await expect(patch(db, { spec: { imageName: "localhost/postgresql:17" } })).rejects.toThrow("can't downgrade");
});
