import { execFile } from "node:child_process";
import { chmod, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { ObjectStore } from "../../src/ports/object-store.ts";
import { type PostgresServer, startPostgres } from "../../test/support/postgres-server.ts";
import { startWalSpool, type WalSpool } from "../../test/support/wal-spool.ts";
import { cachedDataDirectory, psql } from "./data-directory.ts";

const run = promisify(execFile);

/** A server with a database of a size, whose WAL goes into the archive. */
export interface BaseSource {
  server: PostgresServer;
  place: { path: string; serverName: string };
  /** Runs some work while another `archive_command` is in force. */
  archivingBy<T>(command: string, work: () => Promise<T>): Promise<T>;
  stop(): Promise<void>;
}

/** Starts a server on a copy of the cached data directory. */
export async function startBaseSource(store: ObjectStore, sizeMb: number): Promise<BaseSource> {
  const cached = await cachedDataDirectory(sizeMb);
  const folder = await mkdtemp(join(tmpdir(), "bench-base-"));
  await chmod(folder, 0o755);
  const place = { path: "bench", serverName: `base-${sizeMb}` };
  let spool: WalSpool | undefined;
  const server = await startPostgres({
    settings: { archive_mode: "on", max_wal_size: "4GB", shared_buffers: "256MB", autovacuum: "off" },
    async prepare(dataDir, owner) {
      await copyDataDirectory(cached, dataDir, owner);
      spool = await startWalSpool({ store, ...place, folder: join(folder, "wal"), owner });
      await writeFile(join(dataDir, "postgresql.auto.conf"), `${spool.archiveSetting}\n`);
    },
  });
  return {
    server,
    place,
    async archivingBy(command, work) {
      await setArchiveCommand(server, command);
      try {
        return await work();
      } finally {
        await setArchiveCommand(server, spool?.archiveCommand ?? "");
      }
    },
    async stop() {
      await server.stop();
      await spool?.stop();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Replaces a new server's data, and keeps its configuration. */
export async function copyDataDirectory(from: string, dataDir: string, owner: PostgresServer["user"]): Promise<void> {
  for (const name of await readdir(from)) {
    if (name.endsWith(".conf")) continue;
    await rm(join(dataDir, name), { recursive: true, force: true });
    await run("cp", ["-a", "--reflink=auto", join(from, name), dataDir]);
  }
  await run("chown", ["-R", `${owner.uid}:${owner.gid}`, dataDir]);
}

async function setArchiveCommand(server: PostgresServer, command: string): Promise<void> {
  await psql(
    server,
    `ALTER SYSTEM SET archive_command = '${command.replaceAll("'", "''")}'`,
    "SELECT pg_reload_conf()",
  );
  while ((await psql(server, "SHOW archive_command")) !== command) await sleep(20);
}
