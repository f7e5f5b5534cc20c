import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { cacheRoot } from "../../local/tools/cache.ts";
import { type PostgresServer, startPostgres } from "../../test/support/postgres-server.ts";

const run = promisify(execFile);
/** What pgbench makes of one scale, its index included. */
const mbOfScale = 15;

export type ServerAddress = Pick<PostgresServer, "binDir" | "socketDir" | "port"> & {
  user: { uid: number; gid: number };
};

/** Runs one of PostgreSQL's client programs as the server's own user; returns its output. */
export async function runClient(server: ServerAddress, program: string, args: readonly string[]): Promise<string> {
  const options = { uid: server.user.uid, gid: server.user.gid, cwd: "/", maxBuffer: 64 << 20 };
  return (await run(join(server.binDir, program), [...connection(server), ...args], options)).stdout.trim();
}

/** Runs statements one by one as the superuser; returns their output. */
export function psql(server: ServerAddress, ...statements: string[]): Promise<string> {
  return runClient(server, "psql", [
    "-v",
    "ON_ERROR_STOP=1",
    "-XAtq",
    ...statements.flatMap((text) => ["-c", text]),
    "postgres",
  ]);
}

/** A data directory of about that size, made once and kept in the cache. */
export async function cachedDataDirectory(sizeMb: number): Promise<string> {
  const folder = join(cacheRoot(), "bench-base", `data-${sizeMb}`);
  if (existsSync(folder)) return folder;
  const server = await startPostgres({ settings: { max_wal_size: "64MB", min_wal_size: "32MB", autovacuum: "off" } });
  try {
    await fillDatabase(server, sizeMb);
    const partial = `${folder}.partial`;
    await rm(partial, { recursive: true, force: true });
    await mkdir(dirname(folder), { recursive: true });
    await run(join(server.binDir, "pg_basebackup"), [...connection(server), "-D", partial, "-c", "fast", "--no-sync"]);
    await rename(partial, folder);
    return folder;
  } finally {
    await server.stop();
  }
}

function connection(server: ServerAddress): string[] {
  return ["-h", server.socketDir, "-p", String(server.port), "-U", "postgres"];
}

/** Half of the data compresses well (pgbench's accounts), half is random hexadecimal text. */
export async function fillDatabase(server: ServerAddress, sizeMb: number): Promise<void> {
  const scale = Math.max(1, Math.round(sizeMb / 2 / mbOfScale));
  await runClient(server, "pgbench", ["-i", "-q", "-s", String(scale), "postgres"]);
  const noise = `head -c ${Math.round(sizeMb / 4)}M /dev/urandom | basenc --base16 -w2000 | tr A-F a-f`;
  await psql(
    server,
    "CREATE TABLE noise (body text)",
    "ALTER TABLE noise ALTER body SET STORAGE plain",
    `COPY noise FROM PROGRAM '${noise}'`,
    "CHECKPOINT",
  );
}
