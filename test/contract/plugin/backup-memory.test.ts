// Memory of a sidecar, as it is shipped, that takes one base backup after another while it archives in eight lanes, under the
// limit of a small container. The sizes of field case C100, by hand: BACKUP_MEMORY_MB=3072 BACKUP_MEMORY_SEGMENTS=2000.
import { chmod, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../local/process/run.ts";
import { waitFor } from "../../../local/process/wait.ts";
import { listAll } from "../../../src/ports/object-store.ts";
import { limitMemory, type MemoryLimit } from "../../support/memory-limit.ts";
import { type PostgresServer, startPostgres } from "../../support/postgres-server.ts";
import { serverSessions } from "../../support/server-session.ts";
import { type CommandBridge, openBridge } from "./command-bridge.ts";
import { backupObject, openSidecarLab, type SidecarLab, sidecarEnvironment } from "./sidecar-lab.ts";
import { buildPluginProgram, type PluginProgram, type SidecarProcess, spawnSidecar } from "./sidecar-process.ts";

const byHand = process.env["BACKUP_MEMORY_MB"];
const backups = 10;
const segmentsPerBackup = Number(process.env["BACKUP_MEMORY_SEGMENTS"] || 100) / backups;
const containerMb = 256;
const mostGrowth = 1.2;
const { runSql } = serverSessions("backup-memory");

let lab: SidecarLab;
let program: PluginProgram;
let bridge: CommandBridge;
let server: PostgresServer;
let sidecar: SidecarProcess;
let limit: MemoryLimit | undefined;
let folder: string;

beforeAll(async () => {
  [lab, program] = await Promise.all([openSidecarLab(), buildPluginProgram()]);
  await lab.useStore({
    wal: { compression: "gzip", maxParallel: 8 },
    data: { compression: "gzip", immediateCheckpoint: true },
  });
  folder = await mkdtemp(join(tmpdir(), "backup-memory-"));
  await chmod(folder, 0o777);
  bridge = await openBridge(folder, async (_name, path) => {
    await sidecar.plugin.wal.archive({ cluster: lab.cluster(), sourceFileName: join(server.dataDir, path) });
    return true;
  });
  server = await startPostgres({ settings: { archive_mode: "on", archive_command: bridge.command } });
  const beside = { PGDATA: server.dataDir, PGHOST: server.socketDir, PGPORT: String(server.port) };
  const environment = { ...sidecarEnvironment(folder), ...beside };
  sidecar = await spawnSidecar(program, lab.account.kubeconfig, environment, join(folder, "plugins"));
}, 240_000);
afterAll(async () => {
  await server?.stop();
  await bridge?.stop();
  await sidecar?.kill();
  limit?.remove();
  await lab?.stop();
  program?.remove();
  await rm(folder, { recursive: true, force: true });
});

const digits = "encode(sha512(random()::text::bytea) || sha512(random()::text::bytea), 'hex')";

/** Fills segments with random digits faster than they can be archived, so that every lane has work. */
async function writeSegments(count: number): Promise<void> {
  const megabyte = `(SELECT string_agg(${digits}, '') FROM generate_series(1, 4096))`;
  await runSql(
    server,
    `SELECT pg_logical_emit_message(true, 'noise', ${megabyte}) FROM generate_series(1, ${count * 16})`,
  );
}

async function waitForArchive(): Promise<void> {
  const isArchived = async () =>
    (await readdir(join(server.dataDir, "pg_wal/archive_status"))).every((name) => !name.endsWith(".ready"));
  const failure = () => (limit?.kills() ? "the sidecar was killed for its memory" : undefined);
  await waitFor("every segment is archived", isArchived, { timeoutMs: 600_000, failure });
}

/** The page cache is charged to whoever reads a page in: for a database that is larger than memory, to the sidecar. */
async function forgetCachedPages(): Promise<void> {
  const forget = ["dd", "if={}", "iflag=nocache", "count=0", "status=none"];
  await run("find", [join(server.dataDir, "base"), "-type", "f", "-size", "+2M", "-exec", ...forget, ";"]);
}

test("does not grow with the number of base backups and segments", async () => {
  const idle = sidecar.memoryMb("VmRSS");
  limit = limitMemory(sidecar.pid, (containerMb - idle) * 2 ** 20);
  const rows = Number(byHand || 32) * 3500;
  await runSql(server, `CREATE TABLE public.kept AS SELECT ${digits} FROM generate_series(1, ${rows})`);
  await runSql(server, "CHECKPOINT");
  const rounds: { peak: number; resident: number; charged: number; workingSet: number }[] = [];
  for (let at = 0; at < backups; at++) {
    await forgetCachedPages();
    const request = { cluster: lab.cluster(), backup: backupObject(`number-${at}`) };
    await Promise.all([sidecar.plugin.backup.backup(request), writeSegments(segmentsPerBackup)]);
    await waitForArchive();
    const { charged, workingSet } = limit.usageMb();
    const own = { peak: sidecar.memoryMb("VmHWM"), resident: sidecar.memoryMb("VmRSS") };
    rounds.push({ ...own, charged: idle + charged, workingSet: idle + workingSet });
    if (byHand) process.stdout.write(`MB after backup ${at + 1}: ${JSON.stringify(rounds.at(-1))}\n`);
    // The disk need not hold them all.
    await lab.store.remove((await listAll(lab.store, "clusters/orders/")).objects.map(({ key }) => key));
  }
  const shown = `MB at rest: ${idle}; after each backup: ${JSON.stringify(rounds)}`;
  expect(limit.kills(), shown).toBe(0);
  for (const figure of ["peak", "charged", "workingSet"] as const) {
    const early = Math.max(...rounds.slice(0, 4).map((it) => it[figure]));
    expect(rounds.at(-1)?.[figure], `${figure}; ${shown}`).toBeLessThan(early * mostGrowth);
  }
}, 3_600_000);
