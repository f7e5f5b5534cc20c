// WAL archiving as users run it: PostgreSQL's own archiver works off a backlog through `archive_command`.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chown, link, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { listAll } from "../../src/ports/object-store.ts";
import { parseWalSegment } from "../../src/postgres/wal-name.ts";
import { listProcesses } from "../../test/contract/instance/processes.ts";
import { startPostgres } from "../../test/support/postgres-server.ts";
import { fillDatabase, psql, runClient, type ServerAddress } from "../base/data-directory.ts";
import { seconds } from "../base/passes.ts";
import { copyDataDirectory } from "../base/source.ts";
import { machineCpuSeconds } from "../machine-cpu.ts";
import { setUpPgBackRest } from "../pgbackrest.ts";
import { cpuSeconds } from "../process-usage.ts";
import { type Bench, median, report } from "../report.ts";
import { type TlsStore, withTlsStore } from "../tls-store.ts";
import { startArchivingPod } from "./archiving-pod.ts";

const run = promisify(execFile);
const settings = { wal_keep_size: "100GB", max_wal_size: "100GB", autovacuum: "off", archive_timeout: "0" };
const passLimitMs = 2 * 60_000;

/** A server, and where its `archive_command` puts the segments. */
interface Side {
  server: ServerAddress & { dataDir: string };
  prefix: string;
}

export const commandBench: Bench = {
  about: "a backlog of WAL (--size-mb) through archive_command in zstd, beside pgBackRest's asynchronous push",
  run: (runs, { sizeMb }) =>
    withTlsStore(async (s3) => {
      const pod = await startArchivingPod(s3, settings);
      try {
        await compare(s3, pod, await writeWal(pod.server, sizeMb), runs);
      } finally {
        await pod.stop();
      }
    }),
};

/** Returns the names of segments that the server has archived once and keeps in `pg_wal`. */
async function writeWal(server: Side["server"], sizeMb: number): Promise<string[]> {
  const first = await finishSegment(server);
  await fillDatabase(server, sizeMb);
  await psql(server, "DROP TABLE noise, pgbench_accounts", "CHECKPOINT");
  const last = await finishSegment(server);
  const names = await readdir(join(server.dataDir, "pg_wal"));
  return names.filter((name) => parseWalSegment(name) && name > first && name <= last).sort();
}

async function compare(s3: TlsStore, ours: Side, segments: readonly string[], runs: number): Promise<void> {
  // pgBackRest checks each segment's system identifier, so its server is a clone.
  const clone = join(s3.folder, "clone");
  const { dataDir } = ours.server;
  await runClient(ours.server, "pg_basebackup", ["-D", clone, "-c", "fast", "--no-sync"]);
  await finishSegment(ours.server);
  const server = await startPostgres({
    settings: { ...settings, archive_mode: "on" },
    prepare: (target, owner) => copyDataDirectory(clone, target, owner),
  });
  try {
    for (const name of segments) await link(join(dataDir, "pg_wal", name), join(server.dataDir, "pg_wal", name));
    const tool = await setUpPgBackRest(s3, server);
    await psql(server, `ALTER SYSTEM SET archive_command = '${tool.archiveCommand}'`, "SELECT pg_reload_conf()");
    const sides = { ours, peer: { server, prefix: tool.prefixes.archive } };
    const passes: Record<keyof typeof sides, Pass[]> = { ours: [], peer: [] };
    for (let at = 0; at < runs; at++) {
      for (const side of ["ours", "peer"] as const) passes[side].push(await archiveAll(s3, sides[side], segments));
    }
    const each = (list: readonly Pass[]): number[] => list.map((pass) => Number(pass.seconds.toFixed(2)));
    const context = {
      segments: segments.length,
      runs,
      ourRuns: each(passes.ours),
      peerRuns: each(passes.peer),
      peer: tool.version,
    };
    const medians = (kind: keyof Pass) => ({
      ours: median(passes.ours.map((pass) => pass[kind])),
      peer: median(passes.peer.map((pass) => pass[kind])),
    });
    const figure = { bench: "archiving", context };
    report({ ...figure, metric: "backlog archived", ...medians("seconds"), unit: "s", goal: { mostRatio: 0.6 } });
    report({ ...figure, metric: "stored", ...medians("bytes"), unit: "bytes" });
    report({ ...figure, metric: "CPU of the store", ...medians("storeCpu"), unit: "s" });
    report({ ...figure, metric: "CPU of the rest of the machine", ...medians("otherCpu"), unit: "s" });
  } finally {
    await server.stop();
  }
}

interface Pass {
  seconds: number;
  bytes: number;
  storeCpu: number;
  otherCpu: number;
}

/** Removes the segments from the archive, marks them as ready, and times the server's archiver. */
async function archiveAll(s3: TlsStore, { server, prefix }: Side, segments: readonly string[]): Promise<Pass> {
  const { store } = s3;
  const stored = async () =>
    (await listAll(store, prefix)).objects.filter(({ key }) => segments.some((name) => key.includes(`/${name}`)));
  // Both archivers remember the segments that they sent last, until they are asked for another.
  await finishSegment(server);
  await finishSegment(server);
  await store.remove((await stored()).map(({ key }) => key));
  await run("sync", ["--file-system", server.dataDir]);
  const archiver = archiverOf(server);
  for (const name of segments) {
    await rm(statusFile(server, name, "done"), { force: true });
    await writeFile(statusFile(server, name, "ready"), "");
    await chown(statusFile(server, name, "ready"), server.user.uid, server.user.gid);
  }
  const before = { store: cpuSeconds(s3.server.pid), machine: machineCpuSeconds() };
  const [took] = await seconds(async () => {
    process.kill(archiver, "SIGUSR1");
    await untilArchived(server, segments.at(-1) ?? "");
  });
  const storeCpu = cpuSeconds(s3.server.pid) - before.store;
  const otherCpu = machineCpuSeconds() - before.machine - storeCpu;
  const objects = await stored();
  if (objects.length !== segments.length)
    throw new Error(`${objects.length} of ${segments.length} segments in ${prefix}`);
  return { seconds: took, bytes: objects.reduce((sum, { size }) => sum + size, 0), storeCpu, otherCpu };
}

function statusFile(server: Side["server"], segment: string, state: "ready" | "done"): string {
  return join(server.dataDir, "pg_wal", "archive_status", `${segment}.${state}`);
}

/** Closes the current segment and returns its name once it is archived. */
async function finishSegment(server: Side["server"]): Promise<string> {
  await psql(server, "SELECT pg_logical_emit_message(true, 'bench', '')");
  const name = await psql(server, "SELECT pg_walfile_name(pg_switch_wal())");
  await untilArchived(server, name);
  return name;
}

async function untilArchived(server: Side["server"], segment: string): Promise<void> {
  const end = performance.now() + passLimitMs;
  while (!existsSync(statusFile(server, segment, "done"))) {
    if (performance.now() > end) throw new Error(`${segment} of ${server.dataDir} was not archived`);
    await sleep(10);
  }
}

function archiverOf({ dataDir }: Side["server"]): number {
  const found = listProcesses().find(
    ({ folder, command }) => folder === dataDir && /^postgres: .*archiver/.test(command),
  );
  if (!found) throw new Error(`the server of ${dataDir} has no archiver`);
  return found.pid;
}
