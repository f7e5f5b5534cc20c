// One large object over several connections, delivered in order. A connection to a cloud store carries less than 100 MB/s.
import { type ObjectBody, type ObjectStore, ObjectStoreError } from "../../ports/object-store.ts";
import { gatherParts } from "../../runtime/gather-parts.ts";
import { bytesIn, requireSameObject } from "./resumable-body.ts";

export const defaultConnections = 8;
/** The S3 client's limit of sockets. */
export const mostConnections = 32;
/** The size of our upload parts and a quarter of Barman's: stores serve aligned ranges best. */
const defaultRangeBytes = 5 * 1024 * 1024;
/** A socket's small chunks are gathered at once, so that later stages handle few. */
const pieceBytes = 256 * 1024;

export interface RangedDownload {
  key: string;
  /** As listed. */
  size: number;
  /** Ranges that are requested or wait in memory; asked again for each range. With 1, the object comes in one request. */
  connections(): number;
  /** @default 5 MiB */
  rangeBytes?: number;
  signal: AbortSignal;
}

/** A range's bytes, or `whole` when the store answered with the whole object. */
type Fetched = Uint8Array[] | "whole";

/**
 * Yields an object's bytes, all of one version. Give it a patient store: each range then waits and resumes by itself. Abort the
 * signal when the rest is not wanted.
 */
export async function* downloadInRanges(store: ObjectStore, download: RangedDownload): AsyncGenerator<Uint8Array> {
  const { key, size, rangeBytes = defaultRangeBytes, signal } = download;
  const isSplit = size > rangeBytes && download.connections() > 1;
  const first = await store.get(key, isSplit ? { length: rangeBytes, signal } : { signal });
  try {
    if (first.objectSize === undefined) return yield* gatherParts(first.chunks, pieceBytes);
    const from = yield* inRanges(store, first, first.objectSize, download);
    if (from < first.objectSize) yield* inOneRequest(store, first, { from, length: first.objectSize - from }, signal);
  } finally {
    first.cancel();
  }
}

/** Returns the bytes delivered, which are fewer than `size` if the store stopped honouring ranges. */
async function* inRanges(
  store: ObjectStore,
  first: ObjectBody,
  size: number,
  { key, connections, rangeBytes = defaultRangeBytes, signal: outer }: RangedDownload,
): AsyncGenerator<Uint8Array, number> {
  const stop = new AbortController();
  const signal = AbortSignal.any([outer, stop.signal]);
  const queue: Promise<Fetched>[] = [];
  let requested = 0;

  async function fetchRange(from: number): Promise<Fetched> {
    const length = Math.min(rangeBytes, size - from);
    const body = from === 0 ? first : await store.get(key, { from, length, signal });
    try {
      requireSameObject(store, first, body);
      if (body.objectSize === undefined) return "whole";
      const pieces: Uint8Array[] = [];
      for await (const piece of gatherParts(body.chunks, pieceBytes)) pieces.push(piece);
      const received = pieces.reduce((sum, piece) => sum + piece.length, 0);
      if (received === length) return pieces;
      const message = `GET ${store.location}/${key}: received ${received} of ${length} bytes from byte ${from}`;
      throw new ObjectStoreError(message, { kind: "unavailable", operation: "GET", key });
    } finally {
      body.cancel();
    }
  }

  function requestMore(): void {
    for (; requested < size && queue.length < Math.max(1, connections()); requested += rangeBytes) {
      const fetching = fetchRange(requested);
      // Awaited below, in order; until then a failure must not count as unhandled.
      fetching.catch(() => undefined);
      queue.push(fetching);
    }
  }

  try {
    for (let from = 0; from < size; from += rangeBytes) {
      requestMore();
      const pieces = await (queue.shift() as Promise<Fetched>);
      if (pieces === "whole") return from;
      requestMore();
      yield* pieces;
    }
    return size;
  } finally {
    if (queue.length > 0) stop.abort(new Error("the download has ended"));
  }
}

async function* inOneRequest(
  store: ObjectStore,
  first: ObjectBody,
  range: { from: number; length: number },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const body = await store.get(first.info.key, { ...range, signal });
  try {
    requireSameObject(store, first, body);
    yield* gatherParts(bytesIn(body, range), pieceBytes);
  } finally {
    body.cancel();
  }
}
