import type { ServerKeys } from "../barman/object-keys.ts";
import { parseArchivedWal } from "../barman/wal-names.ts";
import { positionOf, type SurveyQuery, type WalSurvey } from "../barman/wal-survey.ts";
import { listAll, type ObjectStore, ObjectStoreError } from "../ports/object-store.ts";
import { switchPointOf } from "../postgres/timeline-history.ts";
import { listWalObjects, readHistories } from "./archive-reader.ts";
import { readTimelineLimit, readWalFormat } from "./own-timelines.ts";

const timelineOf = (name: string) => Number.parseInt(name.slice(0, 8), 16);

/** Finds what an archive holds beyond the end of a replay. Lists only folders at or after that point. */
export async function surveyWal(store: ObjectStore, keys: ServerKeys, query: SurveyQuery): Promise<WalSurvey> {
  const { objects, prefixes } = await listAll(store, keys.walsPrefix, { delimiter: "/" });
  const below = (key: string) => key.slice(keys.walsPrefix.length);
  const folders = prefixes.map(below).filter((name) => /^[0-9A-F]{16}\/$/.test(name));
  if (query.hasWal && folders.length === 0)
    throw new Error(`${store.location}/${keys.walsPrefix} lists no WAL, although it has delivered some`);

  /** Segments of a timeline, partial ones included, from the position of `from` on. */
  async function* segments(timeline: number, from: string): AsyncGenerator<string, undefined> {
    for (const folder of folders.toSorted()) {
      if (timelineOf(folder) !== timeline || folder.slice(8, 16) < from.slice(8, 16)) continue;
      for await (const { wal } of listWalObjects(store, keys, { prefix: keys.walsPrefix + folder })) {
        if (wal.kind !== "backupLabel" && positionOf(wal.name) >= positionOf(from)) yield wal.name;
      }
    }
  }

  const survey: WalSurvey = { present: false };
  for await (const name of segments(timelineOf(query.segment), query.segment)) {
    survey.present ||= name === query.segment;
    if (name.startsWith(query.segment)) continue;
    // The old version's WAL ends before that of the upgrade begins.
    const later = await readWalFormat(store, keys, name);
    const own = later === undefined ? undefined : await readWalFormat(store, keys, query.start);
    if ((later ?? 0) <= (own ?? Number.POSITIVE_INFINITY)) survey.later = name;
    break;
  }
  const limit = await readTimelineLimit(store, keys, query.start);
  if (limit !== undefined) survey.timelineLimit = limit;
  const firsts: string[] = [];
  for (const timeline of new Set(folders.map(timelineOf))) {
    if (timeline > (limit ?? timeline)) continue;
    const first = timeline > query.timeline ? (await segments(timeline, query.start).next()).value : undefined;
    if (first) firsts.push(first);
  }
  const [segment] = firsts.sort((a, b) => (positionOf(a) < positionOf(b) ? -1 : 1));
  if (segment === undefined) return survey;
  const timeline = Math.max(...firsts.map(timelineOf));
  const announced = objects.some(({ key }) => parseArchivedWal(below(key))?.timeline === query.timeline + 1);
  const histories = await readHistories(store, keys).catch((error: unknown) => {
    // A damaged history file leads nowhere.
    if (error instanceof ObjectStoreError) throw error;
  });
  const reachable = switchPointOf(histories?.get(timeline) ?? [], timelineOf(query.start)) !== undefined;
  return { ...survey, newer: { timeline, segment, reachable, announced } };
}
