import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expandableStorageClass, snapshotClass } from "../../local/csi/names.ts";
import { archivedBy, createObjectStore, recoveredFrom, takeBackup } from "./support/archive.ts";
import { createClusterIn, createNamespace, type TestCluster } from "./support/cluster.ts";
import { kubectl } from "./support/kubectl.ts";
import { waitFor } from "./support/wait.ts";

const storage = { size: "400Mi", storageClass: expandableStorageClass };
const volumes = { storage, walStorage: storage, tablespaces: [{ name: "far_away", storage }] };
const snapshot = (name: string) => ({ apiGroup: "snapshot.storage.k8s.io", kind: "VolumeSnapshot", name });

describe("a cluster with three volumes that is backed up by snapshots", () => {
  let namespace: string;
  let source: TestCluster;
  let written = 0;
  /** Rows that were there when each backup began. */
  const before = { hot: 0, cold: 0 };
  let target: { time: string; rows: number };

  beforeAll(async () => {
    namespace = await createNamespace("snapshots");
    await createObjectStore(namespace);
    const onlineConfiguration = { immediateCheckpoint: true, waitForArchive: true };
    const backup = { volumeSnapshot: { className: snapshotClass, onlineConfiguration } };
    source = await createClusterIn(namespace, "source", { instances: 2, ...volumes, backup, plugins: archivedBy() });
    await source.healthy(2);
    await source.sql("source-1", "create table numbered (id int primary key using index tablespace far_away)");
  });
  afterAll(async () => {
    await kubectl(["delete", "namespace", namespace, "--wait=false", "--ignore-not-found"]);
  });

  async function write(): Promise<void> {
    await source.sql("source-1", `insert into numbered select generate_series(${written + 1}, ${written + 500})`);
    written += 500;
  }

  /** How many rows a restored cluster has, none missing between them and all in the index, which is on another volume. */
  async function soundRows(restored: TestCluster): Promise<number> {
    await restored.healthy(1, 300_000);
    const primary = await restored.primary();
    await restored.sql(primary, "create extension amcheck; select bt_index_parent_check('numbered_pkey', true)");
    const count = Number(await restored.sql(primary, "select count(*) from numbered"));
    expect(Number(await restored.sql(primary, "select max(id) from numbered"))).toBe(count);
    return count;
  }

  const restore = (name: string, backup: string) =>
    createClusterIn(namespace, name, {
      instances: 1,
      ...volumes,
      bootstrap: { recovery: { backup: { name: backup } } },
    });

  test("takes hot ones of a standby, while rows are written and pages reach the disks", async () => {
    await write();
    before.hot = written;
    await waitFor(
      "the rows on the standby",
      60_000,
      async () => (await source.sql("source-2", "select count(*) from numbered")) === "500",
    );
    let isTaking = true;
    const writeOn = async () => {
      while (isTaking) {
        await write();
        for (const instance of ["source-1", "source-2"]) await source.sql(instance, "checkpoint");
      }
    };
    const taking = takeBackup(source, "hot", { method: "volumeSnapshot" }).finally(() => {
      isTaking = false;
    });
    const [{ status }] = await Promise.all([taking, writeOn()]);
    expect(status).toMatchObject({ online: true, instanceID: { podName: "source-2" } });
    expect(atob(status?.backupLabelFile ?? "")).toContain(`(file ${status?.beginWal})`);
    expect(status?.snapshotBackupStatus?.elements?.map((it) => it.name)).toEqual([
      "hot",
      "hot-wal",
      "hot-tbs-far-away",
    ]);
    await write();
    target = { time: await source.sql("source-1", "select clock_timestamp()"), rows: written };
    await write();
    await source.sql("source-1", "select pg_switch_wal()");
  });

  test("takes cold ones of the primary, which stays the primary", async () => {
    before.cold = written;
    const { status } = await takeBackup(source, "cold", { method: "volumeSnapshot", online: false, target: "primary" });
    expect(status).toMatchObject({ online: false, instanceID: { podName: "source-1" } });
    await waitFor("the primary takes writes", 120_000, () =>
      write().then(
        () => true,
        () => false,
      ),
    );
    expect((await source.healthy(2)).status).toMatchObject({
      targetPrimary: "source-1",
      timelineID: 1,
      lastSuccessfulBackupByMethod: { volumeSnapshot: status?.stoppedAt },
    });
  });

  test("is restored from either alone, and with the archive to a point in time", async () => {
    const archive = recoveredFrom("source", { targetTime: target.time });
    const volumeSnapshots = {
      storage: snapshot("hot"),
      walStorage: snapshot("hot-wal"),
      tablespaceStorage: { far_away: snapshot("hot-tbs-far-away") },
    };
    const bootstrap = { recovery: { ...archive.bootstrap?.recovery, volumeSnapshots } };
    const restored = await Promise.all([
      restore("from-hot", "hot"),
      restore("from-cold", "cold"),
      createClusterIn(namespace, "then", { instances: 1, ...volumes, ...archive, bootstrap }),
    ]);
    const [hot, cold, then] = await Promise.all(restored.map(soundRows));
    expect(hot).toBeGreaterThanOrEqual(before.hot);
    expect(cold).toBe(before.cold);
    expect(then).toBe(target.rows);
    // Its own owner's password, not that which the snapshot holds.
    expect(await restored[1].sqlThroughService("from-cold-1", "select 1")).toBe("1");
  });
});
