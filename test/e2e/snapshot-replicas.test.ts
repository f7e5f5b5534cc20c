import { test } from "vitest";
import { expandableStorageClass, snapshotClass } from "../../local/csi/names.ts";
import { archivedBy, createObjectStore, takeBackup } from "./support/archive.ts";
import { createCluster, createClusterIn, createNamespace, type TestCluster } from "./support/cluster.ts";
import { apply, kubectl } from "./support/kubectl.ts";
import { claim, eventMessages, sameAnswer, scale } from "./support/volumes.ts";
import { waitFor } from "./support/wait.ts";

const storage = { size: "400Mi", storageClass: expandableStorageClass };
const common = {
  instances: 1,
  storage,
  backup: { volumeSnapshot: { className: snapshotClass, onlineConfiguration: { immediateCheckpoint: true } } },
  postgresql: { parameters: { wal_keep_size: "32MB", min_wal_size: "32MB", max_wal_size: "96MB" } },
};
const method = "volumeSnapshot";
const insert = "insert into numbered (text) select md5(random()::text) from generate_series(1, 500)";
const digest = "select count(*), md5(string_agg(text, '' order by id)) from numbered";

const sources = (cluster: TestCluster, ...names: string[]) =>
  Promise.all(names.map(async (name) => (await claim(cluster.namespace, name)).spec?.dataSource?.name));

/** Writes until the primary has recycled its present segment and the next. */
async function outrun(cluster: TestCluster): Promise<void> {
  const primary = await cluster.primary();
  const next = await cluster.sql(primary, "select pg_walfile_name(pg_current_wal_lsn() + 16 * 1024 * 1024)");
  await waitFor("the primary to recycle its WAL", 120_000, async () => {
    for (const statement of [insert, "select pg_switch_wal()", "checkpoint"]) await cluster.sql(primary, statement);
    return (await cluster.sql(primary, "select min(name) from pg_ls_waldir() where length(name) = 24")) > next;
  });
}

test.concurrent("replicas start from hot and cold snapshots, and catch up through the archive", async ({ expect }) => {
  const namespace = await createNamespace("snapshot-replicas");
  await createObjectStore(namespace);
  const volumes = { walStorage: storage, tablespaces: [{ name: "far", storage }] };
  const cluster = await createClusterIn(namespace, "db", { ...common, ...volumes, plugins: archivedBy() });
  await cluster.healthy(1, 300_000);
  const table = "create table if not exists numbered (id serial primary key using index tablespace far, text text)";
  await waitFor("the tablespace", 60_000, () => cluster.sql("db-1", table));

  let isTaking = true;
  const taking = takeBackup(cluster, "hot", { method }).finally(() => {
    isTaking = false;
  });
  const writeOn = async () => {
    while (isTaking) for (const statement of [insert, "checkpoint"]) await cluster.sql("db-1", statement);
  };
  await Promise.all([taking, writeOn()]);
  await outrun(cluster);
  await scale(cluster, 2);
  await cluster.healthy(2, 300_000);
  expect(await sources(cluster, "db-2", "db-2-wal", "db-2-tbs-far")).toEqual(["hot", "hot-wal", "hot-tbs-far"]);
  await sameAnswer(cluster, "db-2", digest);

  // The cold ones are of the timeline that the switchover then leaves.
  await takeBackup(cluster, "cold", { method, online: false });
  await waitFor("the standby to stream again", 120_000, async () => {
    return (await cluster.sql("db-1", "select state from pg_stat_replication")) === "streaming";
  });
  await cluster.healthy(2);
  await cluster.sql("db-1", insert);
  await cluster.switchOver("db-2");
  await cluster.healthy(2);
  await cluster.sql("db-2", "create extension amcheck; select bt_index_parent_check('numbered_pkey', true)");
  await cluster.sql("db-2", insert);
  await scale(cluster, 3);
  await cluster.healthy(3, 300_000);
  expect(await sources(cluster, "db-3", "db-3-wal", "db-3-tbs-far")).toEqual(["cold", "cold-wal", "cold-tbs-far"]);
  await sameAnswer(cluster, "db-3", digest);
  expect(await eventMessages(namespace, "SnapshotReplicaFailed")).toEqual([]);
  await cluster.remove();
}, 900_000);

test.concurrent("a replica is cloned when its WAL or its snapshot disappears", async ({ expect }) => {
  const cluster = await createCluster("fallback", common);
  const { namespace } = cluster;
  await cluster.healthy(1, 300_000);
  await cluster.sql("fallback-1", `create table numbered (id serial primary key, text text); ${insert}`);
  const uid = async (name: string) => (await claim(namespace, name)).metadata.uid;
  const primaryVolume = await uid("fallback-1");

  /** A quota holds the new replica's Job back while the mishap happens. */
  async function scaleDespite(instances: number, backup: string, mishap: () => Promise<unknown>): Promise<void> {
    await takeBackup(cluster, backup, { method, target: "primary" });
    const metadata = { namespace, name: "hold" };
    await apply({ apiVersion: "v1", kind: "ResourceQuota", metadata, spec: { hard: { pods: "0" } } });
    await kubectl(["wait", "-n", namespace, "quota/hold", "--for=jsonpath={.status.hard.pods}=0", "--timeout=60s"]);
    await scale(cluster, instances);
    const name = `fallback-${instances}`;
    expect(await waitFor("the claim", 60_000, () => sources(cluster, name))).toEqual([backup]);
    await mishap();
    await kubectl(["delete", "quota", "hold", "-n", namespace]);
    await cluster.healthy(instances, 400_000);
    expect(await sources(cluster, name)).toEqual([undefined]);
    await sameAnswer(cluster, name, digest);
  }

  await scaleDespite(2, "outrun", () => outrun(cluster));
  const standbyVolume = await uid("fallback-2");
  await scaleDespite(3, "deleted", () =>
    kubectl(["delete", "volumesnapshot", "deleted", "-n", namespace, "--wait=false"]),
  );
  expect((await eventMessages(namespace, "SnapshotReplicaFailed")).sort()).toEqual([
    expect.stringMatching(/^Cloning fallback-2 .* Backup outrun: neither the primary nor the archive provides the WAL/),
    expect.stringMatching(/^Cloning fallback-3 .* Backup deleted: VolumeSnapshot deleted was deleted/),
  ]);
  expect([await uid("fallback-1"), await uid("fallback-2")]).toEqual([primaryVolume, standbyVolume]);
  await cluster.remove();
}, 900_000);
