// One life of a small cluster on each major version of PostgreSQL.
import { expect, test, vi } from "vitest";
import { parse } from "yaml";
import { defaultMonitoringQueries } from "../../src/api/default-monitoring.ts";
import { createStoreKeys, storeConfiguration, takeBackup, waitUntilArchived } from "./support/archive.ts";
import { createClusterIn, createNamespace, describeCluster, type TestCluster } from "./support/cluster.ts";
import { declare, patchSpec } from "./support/declared.ts";
import { kubectl } from "./support/kubectl.ts";
import { signalRuntime } from "./support/runtime-processes.ts";
import { loadPostgresImage } from "./support/test-images.ts";
import { waitFor } from "./support/wait.ts";

vi.setConfig({ maxConcurrency: 3 });

/** Quick to notice a start, and slow to take a busy machine for a failure. */
const timing = {
  probes: { startup: { periodSeconds: 2 }, readiness: { periodSeconds: 3, failureThreshold: 10 } },
  livenessProbeTimeout: 300,
  primaryLease: { leaseDurationSeconds: 25, renewDeadlineSeconds: 20 },
};

const instances = ["db-1", "db-2"];
const onPrimary = async (cluster: TestCluster, sql: string) => cluster.sql(await cluster.primary(), sql);
const shell = ({ namespace }: TestCluster, pod: string, script: string) =>
  kubectl(["exec", "-n", namespace, pod, "-c", "postgres", "--", "bash", "-c", script]);
const insert = (cluster: TestCluster, from: number, to: number) =>
  onPrimary(cluster, `insert into items select i, md5(random()::text) from generate_series(${from}, ${to}) i`);
const rows = (cluster: TestCluster, pod: string) =>
  cluster.sql(pod, "select count(*), md5(string_agg(id || ' ' || body, ',' order by id)) from items");
const hasRows = (cluster: TestCluster, pod: string, wanted: string) =>
  waitFor(
    `rows ${wanted} on ${pod}`,
    90_000,
    async () => (await rows(cluster, pod)) === wanted,
    () => rows(cluster, pod),
  );

// Most other tests run 15 or 17, so those come last.
test.concurrent.for([14, 16, 18, 15, 17])(
  "PostgreSQL %i bootstraps, is monitored, fails over, and is backed up and restored",
  { timeout: 1_500_000 },
  async (major, { expect }) => {
    const imageName = await loadPostgresImage(major);
    const namespace = await createNamespace(`pg${major}`);
    try {
      await createStoreKeys(namespace);
      // The plugin runs the same engine, at the price of another process in each pod.
      const barmanObjectStore = { ...(await storeConfiguration(namespace)), data: { immediateCheckpoint: true } };
      const cluster = await createClusterIn(namespace, "db", {
        ...timing,
        instances: 2,
        imageName,
        backup: { barmanObjectStore },
        enableSuperuserAccess: true,
      });
      await cluster.healthy(2, 400_000);
      expect(await onPrimary(cluster, "select current_setting('server_version_num')::int / 10000")).toBe(`${major}`);
      await onPrimary(cluster, "create table items (id int primary key, body text)");
      await insert(cluster, 1, 1000);

      await waitFor("complete metrics", 90_000, () => checkMetrics(cluster, major).then(() => true));
      await checkRejectedConfiguration(cluster);
      await checkInheritance(cluster);
      await failOver(cluster);

      await takeBackup(cluster, "base", { method: "barmanObjectStore" });
      await insert(cluster, 2001, 3000);
      await waitUntilArchived(cluster);
      const restored = await restore(cluster, imageName);
      const wanted = await rows(cluster, await cluster.primary());
      expect(wanted).toMatch(/^3000\|/);
      expect(await rows(restored, "restored-1")).toBe(wanted);

      await checkLogicalReplication(cluster, restored, major);
    } catch (error) {
      console.error(`PostgreSQL ${major}:`, error, await describeCluster(namespace, "db").catch(String));
      throw error;
    } finally {
      await kubectl(["delete", "namespace", namespace, "--wait=false"]);
    }
  },
);

async function checkMetrics(cluster: TestCluster, major: number) {
  const queries = Object.keys(parse(defaultMonitoringQueries)).filter(
    (name) => name !== "pg_stat_bgwriter_17" && (name !== "pg_stat_checkpointer" || major >= 17),
  );
  const collectors = ["pg_wal", "pg_wal_archive_status", "wal_records", "postgres_version"];
  const primary = await cluster.primary();
  for (const pod of instances) {
    const onlyPrimary = pod === primary ? [] : ["pg_stat_replication", "pg_stat_archiver", "pg_replication_slots"];
    const prefixes = [
      ...queries.filter((name) => !onlyPrimary.includes(name)).map((name) => `cnpg_${name}_`),
      ...collectors.map((name) => `cnpg_collector_${name}{`),
    ];
    const text = await kubectl([
      "get",
      "--raw",
      `/api/v1/namespaces/${cluster.namespace}/pods/${pod}:9187/proxy/metrics`,
    ]);
    const lines = text.split("\n");
    const seen = {
      missing: prefixes.filter((prefix) => !lines.some((line) => line.startsWith(prefix))),
      errors: lines.filter((line) => /^cnpg_\w*(error|errors_total)\b/.test(line) && !line.endsWith(" 0")),
    };
    expect(seen, `metrics of ${pod}`).toEqual({ missing: [], errors: [] });
    expect(lines).toEqual(expect.arrayContaining(["cnpg_last_error 0", 'cnpg_collector_up{cluster="db"} 1']));
  }
}

/** Each version words these errors in its own way, and 14 has no mode that only loads libraries. */
async function checkRejectedConfiguration(cluster: TestCluster) {
  const rejection = async () =>
    (await cluster.get()).status?.conditions?.find((it) => it.type === "cnpg-ts.dev/ConfigurationRejected")?.message;
  const parameters = { work_mem: "plenty", log_conections: "on", session_preload_libraries: "auto_explain" };
  await patchSpec(cluster, { postgresql: { parameters, shared_preload_libraries: ["pg_typo"] } });
  const message = await waitFor("the rejection", 90_000, rejection);
  expect(message).toContain("parameters.work_mem: ");
  expect(message).toContain("parameters.log_conections: ");
  expect(message.match(/no library "\w+"/g)).toEqual(['no library "pg_typo"']);
  const preloaded = () => onPrimary(cluster, "show session_preload_libraries");
  await waitFor("the library that exists", 60_000, async () => (await preloaded()) === "auto_explain");
  const corrected = { parameters: { work_mem: null, log_conections: null }, shared_preload_libraries: null };
  await patchSpec(cluster, { postgresql: corrected });
  await waitFor("no rejection", 90_000, async () => (await rejection()) === undefined);
  await cluster.healthy(2);
}

/** From 16 on, inheritance is stored with each membership. */
async function checkInheritance(cluster: TestCluster) {
  for (const [inherit, wanted] of [
    [true, "t|t"],
    [false, "f|f"],
  ] as const) {
    const role = { inherit, inRoles: ["pg_monitor"] };
    await patchSpec(cluster, { managed: { roles: [{ name: "inline", ...role }] } });
    await declare(cluster, "DatabaseRole", { name: "declared", ...role });
    const sql = "select pg_has_role('inline', 'pg_monitor', 'usage'), pg_has_role('declared', 'pg_monitor', 'usage')";
    await waitFor(`inherit: ${inherit}`, 90_000, async () => (await onPrimary(cluster, sql)) === wanted);
  }
}

/** The primary's instance manager is gone for good, so PostgreSQL gets no clean shutdown and has to be rewound. */
async function failOver(cluster: TestCluster) {
  const old = await cluster.primary();
  const before = await rows(cluster, old);
  for (const pod of instances) await hasRows(cluster, pod, before);
  await shell(cluster, old, `mv /controller/runtime/manager.cjs /controller/runtime/away; ${signalRuntime("KILL")}`);
  await waitFor("another primary", 120_000, async () => (await cluster.primary()) !== old);
  await kubectl(["delete", "pod", old, "-n", cluster.namespace, "--grace-period=1"]);
  const promoted = await cluster.primary();
  expect(await rows(cluster, promoted)).toBe(before);
  await waitFor("writes", 60_000, () => insert(cluster, 1001, 2000));
  await cluster.healthy(2, 300_000);
  await hasRows(cluster, old, await rows(cluster, promoted));
  expect(await shell(cluster, old, "cat $PGDATA/backup_label.old")).toContain("BACKUP METHOD: pg_rewind");
}

async function restore({ namespace }: TestCluster, imageName: string) {
  const archive = { name: "db", barmanObjectStore: await storeConfiguration(namespace) };
  const live = {
    name: "live",
    connectionParameters: { host: "db-rw", user: "postgres", dbname: "app" },
    password: { name: "db-superuser", key: "password" },
  };
  const spec = {
    ...timing,
    instances: 1,
    imageName,
    bootstrap: { recovery: { source: "db" } },
    externalClusters: [archive, live],
  };
  const restored = await createClusterIn(namespace, "restored", spec);
  await restored.healthy(1, 400_000);
  return restored;
}

/** A Subscription can be edited while it has options that PostgreSQL lets nobody set on an enabled one. */
async function checkLogicalReplication(publisher: TestCluster, subscriber: TestCluster, major: number) {
  const target = { objects: [{ table: { name: "items" } }] };
  await declare(publisher, "Publication", { name: "changes", dbname: "app", target });
  const parameters = {
    copy_data: "false",
    ...(major >= 15 && { two_phase: "true" }),
    ...(major >= 17 && { failover: "true" }),
  };
  const spec = { name: "feed", dbname: "app", publicationName: "changes", externalClusterName: "live" };
  await declare(subscriber, "Subscription", { ...spec, parameters });
  await insert(publisher, 3001, 3100);
  await hasRows(subscriber, "restored-1", await rows(publisher, await publisher.primary()));
  await declare(subscriber, "Subscription", { ...spec, parameters: { ...parameters, binary: "true" } });
  expect(await onPrimary(subscriber, "select subbinary from pg_subscription")).toBe("t");
}
