import { setTimeout as sleep } from "node:timers/promises";
import { test } from "vitest";
import { driverName, expandableStorageClass } from "../../local/csi/names.ts";
import { annotations } from "../../src/api/labels.ts";
import { phases } from "../../src/api/phases.ts";
import { createCluster, type TestCluster } from "./support/cluster.ts";
import { apply, kubectl } from "./support/kubectl.ts";
import { claim, eventMessages, sameAnswer, scale } from "./support/volumes.ts";
import { waitFor } from "./support/wait.ts";

const storage = { size: "400Mi", storageClass: expandableStorageClass };
const postgresql = { parameters: { wal_keep_size: "32MB", min_wal_size: "32MB", max_wal_size: "64MB" } };

const capacities = ({ namespace }: TestCluster, ...names: string[]) =>
  Promise.all(names.map(async (name) => (await claim(namespace, name)).status?.capacity?.["storage"]));

const problem = async (cluster: TestCluster, name: string) =>
  (await cluster.get()).status?.conditions?.find((it) => it.type === `cnpg-ts.dev/${name}`)?.message;

const annotate = ({ namespace, name }: TestCluster, growth: object) =>
  kubectl([
    "annotate",
    "--overwrite",
    "cluster",
    name,
    "-n",
    namespace,
    `${annotations.volumeGrowth}=${JSON.stringify(growth)}`,
  ]);

test.concurrent("data, WAL and tablespace volumes grow under writes, and no write fails", async ({ expect }) => {
  const growth = {
    storage: { threshold: 40, step: "200Mi", max: "600Mi" },
    walStorage: { threshold: 40, step: "200%", max: "1200Mi" },
    tablespaces: { far: { threshold: 30, step: "50%", max: "600Mi" } },
  };
  const cluster = await createCluster(
    "grow",
    { instances: 1, storage, walStorage: storage, tablespaces: [{ name: "far", storage }], postgresql },
    { annotations: { [annotations.volumeGrowth]: JSON.stringify(growth) } },
  );
  const { namespace } = cluster;
  const before = await cluster.healthy(1, 300_000);
  const sql = (statement: string) => cluster.sql("grow-1", statement);
  const tables = "create table near (id serial, text text); create table far (id serial, text text) tablespace far";
  await waitFor("the tablespace", 60_000, () => sql(tables));
  await sql("select pg_create_physical_replication_slot('forgotten', true)");
  const started = await sql("select pg_postmaster_start_time()");

  // Any failed statement fails the test. It ends with more WAL than the volume could hold at first.
  const rows = "(text) select repeat(md5(random()::text), 31) from generate_series(1, 2000)";
  let batches = 0;
  for (let isOver = false; !isOver; batches += 1) {
    await sql(`insert into near ${rows}; insert into far ${rows}`);
    isOver = (await sql("select sum(size) > 400 * 1024 * 1024 from pg_ls_waldir()")) === "t";
    await sleep(800);
  }
  const grown = ["600Mi", "1200Mi", "600Mi"];
  const own = (instance: string) => capacities(cluster, instance, `${instance}-wal`, `${instance}-tbs-far`);
  await waitFor("all three to grow", 120_000, async () => String(await own("grow-1")) === String(grown));
  expect(await sql("select pg_postmaster_start_time()")).toBe(started);
  const after = await cluster.get();
  expect([after.metadata.generation, after.spec]).toEqual([before.metadata.generation, before.spec]);
  expect((await eventMessages(namespace, "GrowingVolume")).sort()).toEqual([
    expect.stringMatching(/^Growing PVC grow-1 from 400Mi to 600Mi: it is \d+% full$/),
    expect.stringMatching(/^Growing PVC grow-1-tbs-far from 400Mi to 600Mi: it is \d+% full$/),
    expect.stringMatching(/^Growing PVC grow-1-wal from 400Mi to 1200Mi: .* Replication slot "forgotten" retains WAL/),
  ]);
  const atMaximum = await waitFor("the maximum", 60_000, () => problem(cluster, "VolumeAtMaximum"));
  expect(atMaximum).toContain("has reached the maximum of 600Mi");

  await sql("select pg_drop_replication_slot('forgotten')");
  await scale(cluster, 2);
  await cluster.healthy(2, 300_000);
  expect(await own("grow-2")).toEqual(grown);
  for (const table of ["near", "far"]) {
    const answer = await sameAnswer(cluster, "grow-2", `select count(*), sum(hashtext(text)) from ${table}`);
    expect(answer.split("|")[0]).toBe(String(batches * 2000));
  }
  await cluster.remove();
}, 900_000);

test.concurrent("a full volume under a stopped PostgreSQL grows once its class allows it", async ({ expect }) => {
  const name = `fixed-${Date.now().toString(36)}`;
  const fixed = {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: driverName,
    volumeBindingMode: "WaitForFirstConsumer",
  };
  await apply(fixed);
  const cluster = await createCluster("full", {
    instances: 1,
    storage: { ...storage, storageClass: name },
    postgresql,
  });
  const { namespace } = cluster;
  await cluster.healthy(1, 300_000);
  await expect(annotate(cluster, { storage: { max: "1GB" } })).rejects.toThrow(
    /"full" is invalid.*storage\.max: must be a size/,
  );

  const sql = (statement: string) => cluster.sql("full-1", statement);
  await sql("create table numbered (id serial); select pg_create_physical_replication_slot('forgotten', true)");
  let acknowledged = 0;
  await waitFor("the phase of a full disk", 300_000, async () => {
    if ((await cluster.get()).status?.phase === phases.notEnoughDisk) return true;
    await sql("insert into numbered default values");
    acknowledged += 1;
    await sql("select pg_switch_wal()");
  });

  await annotate(cluster, { storage: { step: "400Mi", max: "4Gi" } });
  const blocked = await waitFor("the refusal", 60_000, () => problem(cluster, "VolumeGrowthBlocked"));
  expect(blocked).toContain(`StorageClass ${name} needs allowVolumeExpansion: true`);
  await apply({ ...fixed, allowVolumeExpansion: true });
  // The kubelet waits longer before each start of a container that keeps ending.
  await cluster.healthy(1, 500_000);
  expect(await capacities(cluster, "full-1")).toEqual(["800Mi"]);
  expect(await eventMessages(namespace, "GrowingVolume")).toEqual([
    expect.stringMatching(/from 400Mi to 800Mi: .* Replication slot "forgotten" retains WAL/),
  ]);
  expect(await problem(cluster, "VolumeGrowthBlocked")).toBeUndefined();
  expect(Number(await sql("select count(*) from numbered"))).toBeGreaterThanOrEqual(acknowledged);
  await cluster.remove();
  await kubectl(["delete", "storageclass", name]);
}, 900_000);
