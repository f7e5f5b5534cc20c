// The program of a drill's pod, with the input that the operator gives it, on a real archive.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { serverKeys } from "../../../src/barman/object-keys.ts";
import { defaultBuildContext } from "../../../src/build/context.ts";
import { chooseDrillSource } from "../../../src/plan/drill/drill-source.ts";
import { planRunJob, recordRun } from "../../../src/plan/drill/plan-run.ts";
import { ArchiveLab } from "./archive-lab.ts";
import { type ArchivedSource, startArchivedSource } from "./archived-source.ts";
import type { LabInstance } from "./lab.ts";

const archive = new ArchiveLab("in-tree");
const keys = serverKeys("pg", "origin");
const methods = new Set();
let subscribers = 0;
const publisher = createServer((socket) => {
  subscribers++;
  socket.destroy();
});
let source: ArchivedSource;
let backupId: string;
/** Where the source stood with three rows. */
let atThreeRows: object;
let instance: LabInstance;

const position = async () => {
  const [row] = await source.sql(
    "SELECT pg_current_wal_lsn()::text AS lsn, pg_walfile_name(pg_current_wal_lsn()) AS wal",
  );
  await source.flush();
  return { untilLsn: row.lsn, lastArchived: row.wal };
};

beforeAll(async () => {
  await archive.start(1, () => ({}));
  archive.network.fault = (request) => {
    methods.add(request.method);
    return "pass";
  };
  await new Promise((resolve) => publisher.listen(0, "127.0.0.1", resolve));
  source = await startArchivedSource({
    s3: archive.s3,
    bucket: "archive",
    path: "pg",
    initdbFlags: ["--wal-segsize=1"],
  });
  // The source itself must not subscribe; its copy would, by the file that it restores.
  await source.sql(
    "ALTER SYSTEM SET max_logical_replication_workers = 0",
    "ALTER SYSTEM SET max_prepared_transactions = 2",
  );
  await source.server.restart();
  await source.sql(
    "ALTER SYSTEM SET max_logical_replication_workers = 4",
    "ALTER SYSTEM SET max_worker_processes = 20",
    "ALTER SYSTEM SET shared_buffers = '900GB'",
    `CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=${publisher.address().port}' PUBLICATION p WITH (connect = false)`,
    "ALTER SUBSCRIPTION s ENABLE",
    "CREATE EXTENSION pg_stat_statements SCHEMA public",
    "CREATE TABLE public.n (id int PRIMARY KEY)",
    "ALTER TABLE n ENABLE ROW LEVEL SECURITY",
    "GRANT INSERT ON n TO PUBLIC",
    `CREATE DATABASE "o'dd ""db" ALLOW_CONNECTIONS false`,
    `ALTER DATABASE "o'dd ""db" SET default_transaction_read_only = on`,
    `REVOKE CONNECT ON DATABASE "o'dd ""db" FROM PUBLIC`,
    "INSERT INTO n VALUES (1)",
  );
  backupId = await source.backup();
  // More than PostgreSQL reads ahead, so that it is consistent before it asks for what follows the bound.
  await source.sql("CREATE TABLE public.filler AS SELECT generate_series(1, 20000)");
  await source.sql("CREATE TABLE public.held (id int)", "BEGIN", "LOCK held", "PREPARE TRANSACTION 'it''s held'");
  // A tablespace that is younger than the backup. The source drops it again, because it shares this machine's paths.
  instance = await archive.lab.instance("drill");
  const location = join(instance.tablespaces, "late", "data");
  mkdirSync(location, { recursive: true });
  archive.lab.giveAway(location);
  await source.sql(`CREATE TABLESPACE late LOCATION '${location}'`, "DROP TABLESPACE late");
  await source.sql("INSERT INTO n VALUES (2), (3)");
  atThreeRows = await position();
  for (const id of [4, 5]) {
    await source.sql(`INSERT INTO n VALUES (${id})`);
    await source.flush();
  }
}, 300_000);

afterAll(async () => {
  await source?.stop();
  await archive.stop();
  publisher.close();
});

async function drill(spec, bounds, tablespaces = [{ name: "late", storage: { size: "1Gi" } }]) {
  const metadata = { name: "origin", namespace: "default", creationTimestamp: "2020-01-01T00:00:00Z" };
  const cluster = {
    metadata: { ...metadata, annotations: { "cnpg-ts.dev/walGapWaitSeconds": "0" } },
    spec: {
      ...archive.archiving,
      storage: { size: "1Gi" },
      tablespaces,
      postgresql: { shared_preload_libraries: ["pg_prewarm", "pg_stat_statements"] },
    },
    status: { pgDataImageInfo: { image: "postgresql:15", majorVersion: 15 } },
  };
  const backup = { metadata, spec: { cluster: { name: "origin" } }, status: { phase: "completed", backupId } };
  const object = { metadata, spec: { cluster: { name: "origin" }, ...spec } };
  const chosen = chooseDrillSource(object, { cluster, backups: [backup], snapshots: new Map() });
  const record = recordRun(object, chosen, { number: 1, trigger: "Request" }, new Date());
  const { request } = planRunJob(object, chosen, record, { bounds, claims: [], context: defaultBuildContext });
  const [input, outcome] = ["input", "outcome"].map((name) => join(instance.scratch, name));
  const used = [instance.pgData, instance.tablespaces, outcome, join(instance.scratch, "wal-restore-spool")];
  for (const path of used) rmSync(path, { recursive: true, force: true });
  writeFileSync(input, JSON.stringify(request));
  const code = await instance.job("drill", [`--input=${input}`, `--outcome=${outcome}`]).exit;
  expect(existsSync(outcome), instance.output.slice(-3000)).toBe(true);
  const result = JSON.parse(readFileSync(outcome, "utf8"));
  expect(code).toBe(result.reason ? 1 : 0);
  return result;
}

const named = (checks) => checks.map((check, at) => ({ name: String(at), ...check }));

test("passes up to where the source stood, with the libraries loaded, no worker started and nothing written", async () => {
  const { resourceVersion } = (await archive.lab.cluster()).metadata;
  const checks = named([
    { query: "SELECT count(*) FROM n;", expect: "3" },
    { query: "SELECT count(*) >= 0 FROM pg_stat_statements" },
    { query: "SELECT count(*) FROM held" },
    { query: "SELECT subenabled FROM pg_subscription" },
    {
      query:
        "SELECT string_agg(backend_type, ',' ORDER BY backend_type) FROM pg_stat_activity WHERE backend_type !~ '^(client|io) '",
      expect: "background writer,checkpointer,walwriter",
    },
    { query: "SHOW listen_addresses", expect: "" },
    { query: "SHOW archive_mode", expect: "off" },
    { query: `SELECT $$it's $(NAMESPACE) \\ é$$`, expect: "it's $(NAMESPACE) \\ é" },
    { database: `o'dd "db`, query: "SELECT count(*) = 1 FROM pg_extension WHERE extname = 'amcheck'", expect: "true" },
  ]);
  const outcome = await drill({ checks, amcheck: "Thorough" }, atThreeRows);
  expect(outcome).toEqual({
    message: "pg_amcheck passed in 3 databases; 9 of 9 SQL checks passed",
    backupId,
    recoveredLSN: expect.stringMatching(/^0\/[0-9A-F]+$/),
    recoveredTime: expect.stringMatching(/^20\d\d-.*Z$/),
  });
  expect(subscribers).toBe(0);
  expect([...methods].filter((method) => method !== "HEAD")).toEqual(["GET"]);
  expect((await archive.lab.cluster()).metadata.resourceVersion).toBe(resourceVersion);
});

test("names every check that fails, and lets none write or leave the database", async () => {
  const failing = [
    [{ query: "SELECT count(*) FROM n", expect: "3" }, 'expected "3", got "5"'],
    [{ query: "SELECT id < 5 FROM n" }, "expected true, got false"],
    [{ query: "INSERT INTO n VALUES (9)" }, "cannot execute INSERT in a read-only transaction"],
    [{ query: "COMMIT; SELECT 1" }, "cannot insert multiple commands"],
    [{ query: "SELECT pg_read_file('PG_VERSION')" }, "permission denied"],
    [{ query: "SELECT pg_sleep(600)", timeoutSeconds: 1 }, "canceling statement due to statement timeout"],
    [{ query: "SELECT 1", database: "gone" }, 'database "gone" does not exist'],
  ];
  const { reason, message } = await drill({ checks: named(failing.map(([check]) => check)), amcheck: "Skip" }, {});
  expect(reason).toBe("CheckFailed");
  expect(message.split("; ")).toEqual(failing.map(([, why]) => expect.stringContaining(why)));
});

test("replays past its bound while the backup is not consistent", async () => {
  const checks = named([{ query: "SELECT count(*) >= 1 FROM n" }]);
  expect(await drill({ checks, amcheck: "Skip" }, { untilLsn: "0/1" })).not.toHaveProperty("reason");
});

test("gives PostgreSQL's own reason when it stops", async () => {
  expect(await drill({}, atThreeRows, [])).toMatchObject({
    reason: "ReplayFailed",
    message: expect.stringMatching(/PostgreSQL: directory ".*late\/data" does not exist/),
  });
});

test("fails on a corrupt index", async () => {
  await source.sql("UPDATE pg_index SET indoption = '3' WHERE indexrelid = 'n_pkey'::regclass");
  expect(await drill({}, await position())).toMatchObject({
    reason: "CorruptionFound",
    message: expect.stringMatching(/postgres\.public\.n_pkey.*item order invariant violated/),
  });
});

test("fails when the archive has lost its last segment, which no gap reveals", async () => {
  await source.sql("CREATE TABLE public.late ()");
  const bounds = await position();
  await archive.store.remove([keys.wal(bounds.lastArchived, "gzip")]);
  expect(await drill({}, bounds)).toMatchObject({
    reason: "ReplayFailed",
    message: expect.stringContaining(`${bounds.lastArchived} is missing from the archive`),
  });
});

test("says what it was doing when its time ran out", async () => {
  archive.setStore("hanging");
  expect(await drill({ timeoutSeconds: 3 }, {})).toEqual({
    reason: "TimedOut",
    message: "spec.timeoutSeconds ran out while restoring the base backup",
  });
});
