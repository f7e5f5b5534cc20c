import { execFile } from "node:child_process";
import { chown, mkdtemp, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { ensureAptPackages } from "../images/apt.ts";
import type { PostgresServer } from "../test/support/postgres-server.ts";
import type { TlsStore } from "./tls-store.ts";

const run = promisify(execFile);

/** Debian's pgBackRest with a new repository in the store, set up for one server. */
export interface PgBackRest {
  /** For example `pgBackRest 2.45`. */
  version: string;
  /** Key prefixes of the repository's base backups and WAL. */
  prefixes: { backup: string; archive: string };
  archiveCommand: string;
  /** Runs a command as PostgreSQL's user. */
  run(...args: string[]): Promise<void>;
}

/** Installs the package if needed, and creates the stanza. */
export async function setUpPgBackRest(s3: TlsStore, server: PostgresServer): Promise<PgBackRest> {
  await ensureAptPackages(["pgbackrest"], (line) => process.stderr.write(`${line}\n`));
  const { uid, gid } = server.user;
  const folder = await mkdtemp(join(s3.folder, "pgbackrest-"));
  await chown(folder, uid, gid);
  const repository = basename(folder);
  const settings = {
    "repo1-type": "s3",
    "repo1-path": `/${repository}`,
    "repo1-s3-bucket": s3.bucket,
    "repo1-s3-endpoint": "127.0.0.1",
    "repo1-storage-port": s3.port,
    "repo1-storage-ca-file": s3.caFile,
    "repo1-s3-uri-style": "path",
    "repo1-s3-region": "us-east-1",
    "repo1-s3-key": s3.server.accessKey,
    "repo1-s3-key-secret": s3.server.secretKey,
    "repo1-bundle": "y",
    "process-max": 2,
    "archive-async": "y",
    "compress-type": "zst",
    "start-fast": "y",
    "expire-auto": "n",
    "log-level-file": "off",
    "log-path": folder,
    "lock-path": join(folder, "lock"),
    "spool-path": join(folder, "spool"),
  };
  const stanza = {
    "pg1-path": server.dataDir,
    "pg1-port": server.port,
    "pg1-socket-path": server.socketDir,
    "pg1-user": "postgres",
  };
  const lines = (values: object): string[] => Object.entries(values).map(([name, value]) => `${name}=${value}`);
  const file = join(folder, "pgbackrest.conf");
  await writeFile(file, ["[global]", ...lines(settings), "[db]", ...lines(stanza), ""].join("\n"), { mode: 0o644 });
  const common = [`--config=${file}`, "--stanza=db"];
  const tool: PgBackRest = {
    version: (await run("pgbackrest", ["version"])).stdout.trim(),
    prefixes: { backup: `${repository}/backup/db/`, archive: `${repository}/archive/db/` },
    archiveCommand: `pgbackrest ${common.join(" ")} archive-push %p`,
    async run(...args) {
      const options = { uid, gid, cwd: folder, env: { PATH: process.env["PATH"] } };
      await run("pgbackrest", [...common, ...args], options).catch((error: Error & { stdout?: string }) => {
        throw new Error(`${error.message}${error.stdout ?? ""}`);
      });
    },
  };
  await tool.run("stanza-create");
  return tool;
}
