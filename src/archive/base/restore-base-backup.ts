// A base backup out of the archive into folders: found, its archives checked for completeness, extracted side by side, links to
// tablespaces made, all of it synced. The control file comes last, so that a folder with one holds a complete restore; what
// a failed restore had written is removed.

import type { BackupInfo, BackupTablespace } from "../../barman/backup-info.ts";
import type { CatalogBackup } from "../../barman/catalog.ts";
import { controlFilePath } from "../../barman/copy-rules.ts";
import { serverKeys } from "../../barman/object-keys.ts";
import { decompress } from "../../codec/codecs.ts";
import { Lanes } from "../lanes.ts";
import { readAhead } from "../read-ahead.ts";
import { type BackupArchive, findFullLastArchives, listArchives } from "./backup-archives.ts";
import { tablespaceFolder } from "./backup-items.ts";
import { BaseError } from "./base-error.ts";
import { Extractor, type HeldFile } from "./extract-tar.ts";
import { findBaseBackup } from "./find-base-backup.ts";
import { patientStore } from "./patient-store.ts";
import { ProgressMeter } from "./progress.ts";
import { defaultConnections, downloadInRanges, mostConnections } from "./ranged-download.ts";
import { TarChecksum } from "./tar-checksum.ts";
import { claimFolder, emptyFolder, syncTree } from "./target-folders.ts";
import type { BaseRestoreDeps, BaseRestoreRequest, BaseRestoreResult } from "./types.ts";

/** Pieces of 256 KiB that wait for the codec. */
const downloadedAhead = 4;
/** Chunks that wait to be written; those of a codec have a megabyte at most. */
const decompressedAhead = 2;
/** The inflater of Barman's gzip is the bottleneck, and idles for a turn of the event loop after each input. */
const serialBytes = 1024 * 1024;

/** Restores a base backup into empty folders. After a failure they are empty again; every failure is a `BaseError`. */
export async function restoreBaseBackup(
  deps: BaseRestoreDeps,
  request: BaseRestoreRequest,
): Promise<BaseRestoreResult> {
  const signal = request.signal ?? new AbortController().signal;
  const store = patientStore(deps.store, { ...deps, patienceMs: request.storePatienceMs, signal });
  try {
    return await new BaseRestore({ ...deps, store }, request, signal).run();
  } catch (error) {
    throw BaseError.from(`cannot restore base backup ${request.backupId} of ${request.serverName}`, error, signal);
  }
}

class BaseRestore {
  readonly #deps: BaseRestoreDeps;
  readonly #request: BaseRestoreRequest;
  readonly #signal: AbortSignal;
  /** Archives that are being downloaded, which share the connections. */
  #downloads = 0;

  constructor(deps: BaseRestoreDeps, request: BaseRestoreRequest, signal: AbortSignal) {
    this.#deps = deps;
    this.#request = request;
    this.#signal = signal;
  }

  get #sync(): boolean {
    return this.#request.sync ?? true;
  }

  async run(): Promise<BaseRestoreResult> {
    const { store } = this.#deps;
    const backup = await findBaseBackup(store, this.#request, this.#request.backupId, this.#signal);
    const keys = serverKeys(this.#request.path, this.#request.serverName);
    const archives = await listArchives(store, keys, backup, this.#signal);
    for (const { key } of findFullLastArchives(archives)) {
      const text =
        "a tablespace's last tar is full and the backup does not list its tars, so a later one may be missing";
      this.#deps.logger.warning(`${text}; verify the restored database with pg_amcheck`, { key });
    }
    const tablespaces = this.#targets(backup.info);
    await this.#step("backupFound", backup.id);

    const folders = [this.#request.dataFolder, ...tablespaces.map(({ location }) => location)];
    // All are looked at before the first one is filled.
    const claimed: string[] = [];
    for (const folder of folders) claimed.push(await claimFolder(this.#deps.tree, folder));
    try {
      return await this.#fill(backup, archives, tablespaces);
    } catch (error) {
      this.#deps.logger.warning("removing what the failed restore has written", { backupId: backup.id });
      for (const folder of claimed) {
        await emptyFolder(this.#deps.tree, folder).catch((failure: unknown) => {
          this.#deps.logger.warning("cannot empty a folder of the failed restore", { folder, err: String(failure) });
        });
      }
      throw error;
    }
  }

  #targets(info: BackupInfo): BackupTablespace[] {
    const { dataFolder, tablespaces: moved = {} } = this.#request;
    const known = info.tablespaces ?? [];
    const unknown = Object.keys(moved).find((name) => !known.some((space) => space.name === name));
    if (unknown !== undefined) throw new BaseError("invalid", `the backup has no tablespace ${unknown}`);
    return known.map(({ name, oid, location }) => {
      return { name, oid, location: moved[name] ?? tablespaceFolder(dataFolder, location) };
    });
  }

  async #fill(
    backup: CatalogBackup,
    archives: ReadonlyMap<string, readonly BackupArchive[]>,
    tablespaces: readonly BackupTablespace[],
  ): Promise<BaseRestoreResult> {
    const { tree } = this.#deps;
    const { dataFolder } = this.#request;
    const common = { tree, syncEarly: this.#sync, signal: this.#signal };
    const data = new Extractor({ ...common, folder: dataFolder, holdBack: controlFilePath });
    const spaces = tablespaces.map(({ oid, location }) => {
      return { name: String(oid), extractor: new Extractor({ ...common, folder: location }) };
    });
    const totalBytes = [...archives.values()].flat().reduce((sum, { size }) => sum + size, 0);
    const progress = new ProgressMeter("restore", totalBytes, { ...this.#deps, onProgress: this.#request.onProgress });
    const lanes = new Lanes(Math.max(1, this.#request.jobs ?? 2));
    const all = [...spaces, { name: "data", extractor: data }].map(({ name, extractor }) =>
      lanes.run(async () => {
        for (const archive of archives.get(name) ?? []) await this.#extract(archive, extractor, progress);
        await this.#step(name === "data" ? "dataRestored" : "tablespaceRestored", backup.id);
      }),
    );
    // Every one is waited for: nothing may be written any more when the folders are emptied.
    const failed = (await Promise.allSettled(all)).find((outcome) => outcome.status === "rejected");
    if (failed) throw failed.reason;

    const control = await this.#requireLastFiles(backup, archives.get("data") ?? [], data.held);
    await this.#linkTablespaces(tablespaces);
    if (!(await tree.stat(`${dataFolder}/pg_wal`))) await tree.makeDirectory(`${dataFolder}/pg_wal`, 0o700);
    await this.#step("linksMade", backup.id);
    await this.#finish(backup, control, tablespaces);
    const extractors = [data, ...spaces.map(({ extractor }) => extractor)];
    const files = extractors.reduce((sum, extractor) => sum + extractor.files, 0);
    const bytes = extractors.reduce((sum, extractor) => sum + extractor.bytes, 0);
    this.#deps.logger.info("the base backup is restored", { backupId: backup.id, files, bytes });
    return { backupId: backup.id, info: backup.info, files, bytes, tablespaces };
  }

  async #extract(archive: BackupArchive, extractor: Extractor, progress: ProgressMeter): Promise<void> {
    const { store } = this.#deps;
    const shown = `${store.location}/${archive.key}`;
    // GCS sends no MD5 that a range could be checked against.
    const sum = new TarChecksum(archive.md5 !== undefined);
    const ended = new AbortController();
    const total = Math.min(this.#request.connections ?? defaultConnections, mostConnections);
    const chunks = downloadInRanges(store, {
      ...archive,
      connections: () => Math.ceil(total / Math.max(1, this.#downloads)),
      signal: AbortSignal.any([this.#signal, ended.signal]),
    });
    this.#downloads += 1;
    try {
      // The store sends, the codec works and the files are written at the same time.
      const compressed = readAhead(progress.count(sum.measure(chunks)), downloadedAhead);
      await extractor.extract(readAhead(decompress(compressed, archive.compression, serialBytes), decompressedAhead));
    } catch (error) {
      if (error instanceof BaseError) throw new BaseError(error.kind, `${shown}: ${error.message}`, error);
      throw BaseError.from(shown, error, this.#signal);
    } finally {
      this.#downloads -= 1;
      ended.abort(new Error("the archive is no longer read"));
    }
    if (sum.size !== archive.size) {
      throw new BaseError("damaged", `${shown} ended after ${sum.size} bytes, but is listed with ${archive.size}`);
    }
    if (archive.crc32 !== undefined && sum.crc32 !== archive.crc32) {
      throw new BaseError("damaged", `${shown} does not match the checksum that the backup recorded`);
    }
    if (sum.md5() !== archive.md5)
      throw new BaseError("damaged", `${shown} does not match the MD5 that the store lists`);
  }

  /** The control file and the label are the last entries of a backup, so they reveal a lost last tar. */
  async #requireLastFiles(
    { id }: CatalogBackup,
    archives: readonly BackupArchive[],
    control: HeldFile | undefined,
  ): Promise<HeldFile> {
    const { path, serverName, dataFolder } = this.#request;
    if (control && (await this.#deps.tree.stat(`${dataFolder}/backup_label`))) return control;
    const next = serverKeys(path, serverName).tar(id, "data", archives.length, archives[0]?.compression);
    const lacking = control ? "backup_label" : controlFilePath;
    const hint = `${this.#deps.store.location}/${next} is probably missing`;
    throw new BaseError("damaged", `the archives of ${id} hold no ${lacking}: ${hint}`);
  }

  async #linkTablespaces(tablespaces: readonly BackupTablespace[]): Promise<void> {
    const { tree } = this.#deps;
    const folder = `${this.#request.dataFolder}/pg_tblspc`;
    if (tablespaces.length > 0) await tree.makeDirectory(folder, 0o700);
    for (const { oid, location } of tablespaces) {
      const link = `${folder}/${oid}`;
      // A tablespace inside the data folder, as only tests have one, needs no link to itself.
      if (link === location) continue;
      await tree.remove(link);
      await tree.symlink(location, link);
    }
  }

  async #finish(backup: CatalogBackup, control: HeldFile, tablespaces: readonly BackupTablespace[]): Promise<void> {
    const { tree } = this.#deps;
    const { dataFolder } = this.#request;
    const sync = this.#sync;
    if (sync) {
      for (const { location } of tablespaces) await syncTree(tree, location, this.#signal);
      await syncTree(tree, dataFolder, this.#signal);
    }
    await this.#step("treeSynced", backup.id);
    const sink = await tree.create(`${dataFolder}/${controlFilePath}`, control.mode);
    try {
      await sink.write(control.bytes);
    } finally {
      await sink.close({ sync, mtimeNs: control.mtimeNs });
    }
    if (sync) await tree.sync(`${dataFolder}/global`);
  }

  async #step(step: Parameters<NonNullable<BaseRestoreDeps["failpoint"]>>[0], id: string): Promise<void> {
    await this.#deps.failpoint?.(step, id);
    this.#signal.throwIfAborted();
  }
}
