// A major upgrade under the same serverName leaves the WAL of two systems in one archive, under one row of timeline IDs.
import type { ServerKeys } from "../barman/object-keys.ts";
import { timelineOf } from "../barman/wal-names.ts";
import type { ObjectStore } from "../ports/object-store.ts";
import { readSegmentHeader } from "./archive-owner.ts";
import { findEdgeSegment, listWalFolders, listWalObjects } from "./archive-reader.ts";

/** The WAL format of an archived segment, which tells the major version; `undefined` when it is absent or unreadable. */
export async function readWalFormat(
  store: ObjectStore,
  keys: ServerKeys,
  name: string,
  signal?: AbortSignal,
): Promise<number | undefined> {
  for await (const { key, wal } of listWalObjects(store, keys, { prefix: keys.wal(name), ...(signal && { signal }) })) {
    if (wal.kind !== "backupLabel") return (await readSegmentHeader(store, key, signal))?.magic;
  }
  return undefined;
}

/** The last timeline that a recovery from a segment may follow, if the ones above it are another major version's. */
export async function readTimelineLimit(
  store: ObjectStore,
  keys: ServerKeys,
  start: string,
  signal?: AbortSignal,
): Promise<number | undefined> {
  const folders = await listWalFolders(store, keys, signal);
  const byTimeline = Map.groupBy(folders, (prefix) => timelineOf(prefix.slice(keys.walsPrefix.length)));
  const above = [...byTimeline].filter(([timeline]) => timeline > timelineOf(start)).reverse();
  const own = above.length === 0 ? undefined : await readWalFormat(store, keys, start, signal);
  if (own === undefined) return undefined;
  let isShared = false;
  for (const [timeline, prefixes] of above) {
    const first = await findEdgeSegment(store, keys, prefixes, "first", signal);
    const format = first && (await readSegmentHeader(store, first.key, signal))?.magic;
    if ((format ?? own) === own) return isShared ? timeline : undefined;
    isShared = true;
  }
  return timelineOf(start);
}
