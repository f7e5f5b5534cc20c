import { type BackupTarget, chooseBackup } from "../../barman/backup-choice.ts";
import { type BackupCatalog, buildCatalog, type CatalogBackup, findBackup, isDone } from "../../barman/catalog.ts";
import { neededWalOf } from "../../barman/needed-wal.ts";
import { backupIdPattern, type ServerKeys, serverKeys } from "../../barman/object-keys.ts";
import { systemsOf } from "../../barman/systems.ts";
import type { ObjectStore } from "../../ports/object-store.ts";
import { readSegmentSystem } from "../archive-owner.ts";
import { readCatalog, readHistories, readText } from "../archive-reader.ts";
import { readTimelineLimit } from "../own-timelines.ts";
import { BaseError } from "./base-error.ts";
import { readMissingWal } from "./needed-wal.ts";
import type { ArchivePlace } from "./types.ts";

/** Finds a backup that can be restored, by its ID, its name, or a word like `latest`. */
export async function findBaseBackup(
  store: ObjectStore,
  place: ArchivePlace,
  wanted: string,
  signal?: AbortSignal,
): Promise<CatalogBackup> {
  return guarded(`cannot find base backup ${wanted} of ${place.serverName}`, signal, async () => {
    const catalog = await readCandidates(store, serverKeys(place.path, place.serverName), wanted, signal);
    const found = findBackup(catalog, wanted);
    if (found.kind !== "found") {
      if (found.kind === "ambiguous") throw new BaseError("invalid", found.message);
      const unreadable = catalog.unreadable.find(({ id }) => id === wanted);
      const why = unreadable ? `: its backup.info cannot be read: ${unreadable.reason}` : "";
      throw new BaseError(unreadable ? "damaged" : "notFound", `${found.message}${why} in ${store.location}`);
    }
    const newer = catalog.unreadable.find(({ id }) => id > found.backup.id);
    if (newer && (wanted === "latest" || wanted === "last")) {
      throw new BaseError("damaged", `the backup.info of ${newer.id} cannot be read: ${newer.reason}`);
    }
    if (isDone(found.backup)) return found.backup;
    const { id, info } = found.backup;
    throw new BaseError("notFound", `base backup ${id} cannot be restored: its status is ${info.status}`);
  });
}

/** Chooses the backup to restore for what a recovery aims at. */
export async function chooseBaseBackup(
  store: ObjectStore,
  place: ArchivePlace,
  target: BackupTarget,
  signal?: AbortSignal,
): Promise<CatalogBackup> {
  return guarded(`cannot choose a base backup of ${place.serverName}`, signal, async () => {
    const keys = serverKeys(place.path, place.serverName);
    const catalog = await readCandidates(store, keys, target.backupId, signal);
    const histories = target.backupId === undefined ? await readHistories(store, keys, signal) : new Map();
    const newest = chooseBackup(catalog, { ...target, timeline: "current" });
    const followsLatest = histories.size > 0 && (target.timeline ?? "latest") === "latest";
    const start = followsLatest && newest.kind === "chosen" ? newest.backup.info.beginWal : null;
    const limit = start === null ? undefined : await readTimelineLimit(store, keys, start, signal);
    const own = new Map([...histories].filter(([timeline]) => timeline <= (limit ?? timeline)));
    const choice = chooseBackup(catalog, target, own);
    if (choice.kind === "chosen") return choice.backup;
    throw new BaseError(choice.kind === "none" ? "notFound" : "damaged", `${choice.message} in ${store.location}`);
  });
}

/**
 * Checks that the archive holds all WAL that a backup needs to become consistent. What is missing fails with `walMissing`, which
 * may be tried again: a source that is alive may still archive the last segment.
 */
export async function checkWalOfBackup(
  store: ObjectStore,
  place: ArchivePlace,
  backup: CatalogBackup,
  signal?: AbortSignal,
): Promise<void> {
  await guarded(`cannot check the WAL of base backup ${backup.id}`, signal, async () => {
    const needed = neededWalOf(backup.info);
    if (!needed) throw new BaseError("damaged", `the backup.info of ${backup.id} does not tell which WAL it needs`);
    const keys = serverKeys(place.path, place.serverName);
    const { systemid, beginWal } = backup.info;
    const writer = await readSegmentSystem(store, keys, beginWal, signal);
    if (writer && systemid && writer !== systemid) {
      throw new BaseError(
        "damaged",
        `base backup ${backup.id} has system identifier ${systemid}, but the archived ${beginWal} has ${writer}; choose another backup`,
      );
    }
    const missing = await readMissingWal(store, keys, needed, signal);
    if (missing.length === 0) return;
    throw new BaseError(
      "walMissing",
      `base backup ${backup.id} of ${place.serverName} needs ${missing.length} WAL segments that are not in ${store.location} yet, the first being ${missing[0]}`,
    );
  });
}

/** The whole catalog, or only one backup when an ID is given. A restore does not depend on keep marks. */
async function readCandidates(
  store: ObjectStore,
  keys: ServerKeys,
  id: string | undefined,
  signal: AbortSignal | undefined,
): Promise<BackupCatalog> {
  if (id === undefined || !backupIdPattern.test(id)) {
    return withoutStrays(store, keys, await readCatalog(store, keys, signal, { keepMarks: false }), signal);
  }
  return buildCatalog([{ id, backupInfo: await readText(store, keys.backupInfo(id), signal) }]);
}

/** How many backups of a system are examined for its WAL; that of the newest may not have arrived. */
const sampledBackups = 3;

/** Leaves out systems that have put backups, but no WAL, into another system's archive. */
async function withoutStrays(
  store: ObjectStore,
  keys: ServerKeys,
  catalog: BackupCatalog,
  signal: AbortSignal | undefined,
): Promise<BackupCatalog> {
  const done = catalog.backups.filter(isDone);
  const systems = systemsOf(done);
  if (systems.length < 2) return catalog;
  const writers = new Set<string>();
  for (const system of systems) {
    for (const { info } of done.filter((it) => it.info.systemid === system).slice(-sampledBackups)) {
      const writer = await readSegmentSystem(store, keys, info.beginWal, signal);
      // An archived segment that cannot be read is no evidence against the backup.
      if (writer !== undefined) writers.add(writer ?? system);
    }
  }
  if (writers.size === 0) return catalog;
  return { ...catalog, backups: catalog.backups.filter(({ info }) => !info.systemid || writers.has(info.systemid)) };
}

async function guarded<T>(attempt: string, signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw BaseError.from(attempt, error, signal);
  }
}
