import type { CatalogBackup } from "../../barman/catalog.ts";
import { type CompressionName, compressions, splitCompressionSuffix } from "../../barman/compression.ts";
import { parseTarName, type ServerKeys } from "../../barman/object-keys.ts";
import { readTarManifest, type TarRecord } from "../../barman/tar-manifest.ts";
import { defaultArchiveBytes } from "../../barman/upload-sizes.ts";
import { listAll, type ObjectInfo, type ObjectStore } from "../../ports/object-store.ts";
import { BaseError } from "./base-error.ts";

/** One archive of a backup. */
export interface BackupArchive {
  key: string;
  size: number;
  compression: CompressionName | undefined;
  part: number;
  /** Absent when the backup did not record it. */
  crc32: number | undefined;
  /** In base64, where the store lists one. */
  md5: string | undefined;
}

/** The archives of a backup by folder: `data` and each tablespace's OID, in the order they are extracted. Fails unless all are there. */
export async function listArchives(
  store: ObjectStore,
  keys: ServerKeys,
  backup: CatalogBackup,
  signal: AbortSignal,
): Promise<Map<string, BackupArchive[]>> {
  const folder = keys.backupFolder(backup.id);
  const { objects } = await listAll(store, folder, { signal });
  const records = checkManifest(backup, store.location, folder, objects);
  const names = ["data", ...(backup.info.tablespaces ?? []).map(({ oid }) => String(oid))];
  const found = new Map<string, BackupArchive[]>(names.map((name) => [name, []]));
  for (const { key, size, md5 } of objects) {
    const tar = parseTarName(key.slice(folder.length));
    const archive = tar && readSuffix(key, tar.suffix);
    const crc32 = records?.get(key)?.crc32;
    if (tar && archive)
      found.get(tar.name)?.push({ key, size, compression: archive.compression, part: tar.part, crc32, md5 });
  }
  for (const [name, archives] of found) {
    archives.sort((a, b) => a.part - b.part);
    const shown = (part: number) => `${store.location}/${keys.tar(backup.id, name, part, archives[0]?.compression)}`;
    checkSequence(archives, shown);
    if (records && archives.at(-1)?.crc32 === undefined) {
      throw new BaseError("damaged", `${shown(archives.length - 1)} was not written by this backup; move it away`);
    }
  }
  return found;
}

/**
 * For a backup without a list of its tars: the last tars of tablespaces that are full, so that another may have followed.
 * That is no proof, since the tablespace's last file may have filled the tar.
 */
export function findFullLastArchives(archives: ReadonlyMap<string, readonly BackupArchive[]>): BackupArchive[] {
  const full = [...archives.values()].flatMap((list) => list.slice(0, -1));
  const limit = full.length === 0 ? defaultArchiveBytes : full.map(({ size }) => size).reduce((a, b) => Math.min(a, b));
  const last = [...archives].flatMap(([name, list]) => (name === "data" ? [] : list.slice(-1)));
  // Full tars overshoot the configured size by varying amounts.
  return last.filter(({ size, crc32 }) => crc32 === undefined && size >= 0.9 * limit);
}

/** Compares the listing with what the backup recorded; returns the records by key. */
function checkManifest(
  { info }: CatalogBackup,
  location: string,
  folder: string,
  objects: readonly ObjectInfo[],
): Map<string, TarRecord> | undefined {
  const manifest = readTarManifest(info);
  if (manifest === undefined) return undefined;
  if (manifest === "unreadable") {
    throw new BaseError("damaged", `the list of tars in ${location}/${folder}backup.info is unreadable`);
  }
  const sizes = new Map(objects.map(({ key, size }) => [key, size]));
  const records = new Map(manifest.map((record) => [`${folder}${record.fileName}`, record]));
  for (const [key, { size }] of records) {
    if (!sizes.has(key)) throw incomplete(`${location}/${key} is missing`);
    if (sizes.get(key) === size) continue;
    throw new BaseError("damaged", `${location}/${key} has ${sizes.get(key)} bytes, but the backup wrote ${size}`);
  }
  return records;
}

function readSuffix(key: string, suffix: string): { compression: CompressionName | undefined } | undefined {
  if (suffix === "") return { compression: undefined };
  const { compression } = splitCompressionSuffix(key);
  return compression !== undefined && compressions[compression].suffix === suffix ? { compression } : undefined;
}

function checkSequence(archives: readonly BackupArchive[], shown: (part: number) => string): void {
  if (archives.length === 0) throw incomplete(`${shown(0)} is missing`);
  for (const [index, { part }] of archives.entries()) {
    if (part > index) throw incomplete(`${shown(index)} is missing`);
    if (part < index) throw incomplete(`${shown(part)} exists in two compressions`);
  }
}

function incomplete(reason: string): BaseError {
  return new BaseError("notFound", `the backup is not complete: ${reason}`);
}
