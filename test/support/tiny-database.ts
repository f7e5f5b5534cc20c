import { randomBytes, randomUUID } from "node:crypto";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { restoreBaseBackup } from "../../src/archive/base/restore-base-backup.ts";
import { takeBaseBackup } from "../../src/archive/base/take-base-backup.ts";
import type {
  ArchivePlace,
  BaseBackupRequest,
  BaseBackupResult,
  BaseRestoreDeps,
  BaseRestoreRequest,
} from "../../src/archive/base/types.ts";
import { WalArchiver } from "../../src/archive/wal-archiver.ts";
import { createTreeFiles } from "../../src/files/tree-files.ts";
import type { Clock } from "../../src/ports/clock.ts";
import type { ObjectStore } from "../../src/ports/object-store.ts";
import type { SqlRow, SqlSession } from "../../src/ports/sql-session.ts";
import { archivePorts } from "./archive-ports.ts";
import { captureLogs } from "./log-capture.ts";
import { makeSegment, testSystemId } from "./wal-segment.ts";

/** One server's archive in a store. */
export interface TestArchive extends ArchivePlace {
  store: ObjectStore;
}

/** Name of a segment on the first timeline. */
export function segmentName(number: number): string {
  return `00000001${number.toString(16).toUpperCase().padStart(16, "0")}`;
}

/** A clock on which a pause takes no real time. */
export function skippingClock(): Clock {
  const start = Date.now();
  let elapsed = 0;
  return {
    now: () => start + elapsed,
    monotonicMs: () => elapsed,
    sleep: async (ms, signal) => {
      signal?.throwIfAborted();
      elapsed += ms;
    },
  };
}

/** A data directory and a tablespace of a few files with a scripted SQL session, for tests that take hundreds of backups. */
export class TinyDatabase {
  readonly clock: Clock = skippingClock();
  readonly logs: ReturnType<typeof captureLogs> = captureLogs();
  readonly folder: string;
  readonly #files = new Map<string, Buffer>();

  /** Takes the sizes of the relation files. By default the data tar needs two parts and the tablespace's one. */
  static async create(data: readonly number[] = [5_300_000], space: readonly number[] = [9000]): Promise<TinyDatabase> {
    const database = new TinyDatabase(await mkdtemp(join(tmpdir(), "tiny-")));
    await database.#add("data/global/pg_control", 8192);
    for (const [at, size] of data.entries()) await database.#add(`data/base/5/${20_000 + at}`, size);
    for (const [at, size] of space.entries()) await database.#add(`space/PG_17_202406281/5/${30_000 + at}`, size);
    return database;
  }

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Archives segments as a new cluster does, with the check for an empty archive before segment 1. */
  async archiveWal({ store, ...place }: TestArchive, ...numbers: number[]): Promise<void> {
    const walFolder = await mkdtemp(join(this.folder, "wal-"));
    await mkdir(join(walFolder, "archive_status"));
    const options = { ...place, destination: store.location, walFolder, recordFolder: `${walFolder}-records` };
    const archiver = new WalArchiver(options, archivePorts(store));
    try {
      for (const number of numbers) {
        const path = join(walFolder, segmentName(number));
        await writeFile(path, makeSegment(segmentName(number)));
        await archiver.archive({ path, checkEmpty: number === 1 });
      }
    } finally {
      await archiver.close();
    }
  }

  /** Takes a backup that needs one segment, which must be archived already. */
  async backup(
    { store, ...place }: TestArchive,
    request: Partial<BaseBackupRequest> = {},
    segment = 1,
  ): Promise<BaseBackupResult> {
    await this.clock.sleep(1000);
    const deps = { ...this.#ports(store), connect: async () => this.#session(segment) };
    return takeBaseBackup(deps, { ...place, backupName: randomUUID(), jobs: 1, keepaliveMs: 0, ...request });
  }

  /** Restores a backup and returns the files whose content differs from the source. */
  async restore(
    { store, ...place }: TestArchive,
    backupId = "latest",
    request: Partial<BaseRestoreRequest> = {},
  ): Promise<string[]> {
    const target = await mkdtemp(join(this.folder, "restored-"));
    const folders = { dataFolder: join(target, "data"), tablespaces: { space: join(target, "space") } };
    await restoreBaseBackup(this.#ports(store), { ...place, ...folders, backupId, jobs: 1, sync: false, ...request });
    const different: string[] = [];
    for (const [name, bytes] of this.#files) {
      const restored = await readFile(join(target, name)).catch(() => undefined);
      if (!restored?.equals(bytes)) different.push(name);
    }
    await rm(target, { recursive: true });
    return different;
  }

  remove(): Promise<void> {
    return rm(this.folder, { recursive: true, force: true });
  }

  async #add(name: string, size: number): Promise<void> {
    const [path, bytes] = [join(this.folder, name), randomBytes(size)];
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, bytes);
    this.#files.set(name, bytes);
  }

  #ports(store: ObjectStore): BaseRestoreDeps {
    return { store, tree: createTreeFiles(), clock: this.clock, logger: this.logs.logger };
  }

  #session(segment: number): SqlSession {
    const time = new Date(this.clock.now()).toISOString().replace("T", " ").replace("Z", "+00");
    const lsn = (offset: number) => `0/${((segment << 20) + offset).toString(16).toUpperCase()}`;
    const server = { system_id: testSystemId, version: 170_000, segment_bytes: 1 << 20, cluster_bytes: 1 << 20 };
    const rows: [string, SqlRow][] = [
      ["pg_control_system", { ...server, data_folder: join(this.folder, "data") }],
      ["pg_tablespace_location", { name: "space", oid: 16_384, location: join(this.folder, "space") }],
      ["pg_backup_start", { time, lsn: lsn(40) }],
      ["pg_backup_stop", { time, lsn: lsn(400), timeline: 1, label: "LABEL: tiny\n" }],
      ["pg_control_checkpoint", { timeline: 1 }],
    ];
    return {
      query: async <R>(text: string) => rows.filter(([word]) => text.includes(word)).map(([, row]) => row as R),
      close: async () => undefined,
    };
  }
}
