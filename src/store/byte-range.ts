import type { ByteRange } from "../ports/object-store.ts";

/** The `Range` header of a download; `undefined` for a whole object. */
export function rangeHeader({ from = 0, length }: ByteRange): string | undefined {
  if (length !== undefined) return `bytes=${from}-${from + length - 1}`;
  return from > 0 ? `bytes=${from}-` : undefined;
}

/**
 * Compares a response's `Content-Range` with the request. Returns the sizes of the body and of the object, `undefined` for a
 * whole object where the caller expects that it may get one, and otherwise what is wrong.
 */
export function checkRange(
  asked: ByteRange,
  contentRange: string | undefined,
): { size: number; objectSize: number } | { error: string } | undefined {
  const { from = 0, length } = asked;
  if (rangeHeader(asked) === undefined || (contentRange === undefined && length !== undefined)) return undefined;
  const [first, last, objectSize] =
    /^bytes (\d+)-(\d+)\/(\d+)$/
      .exec(contentRange ?? "")
      ?.slice(1)
      .map(Number) ?? [];
  if (first !== from || last === undefined || objectSize === undefined) {
    return { error: `the response does not start at the requested byte ${from}` };
  }
  const end = Math.min(from + (length ?? objectSize), objectSize);
  if (last + 1 !== end) return { error: `the response ends at byte ${last + 1} instead of the requested ${end}` };
  return { size: end - from, objectSize };
}

/** An object's version from its HTTP headers. Proxies may weaken an ETag or change its quotes. */
export function versionOf(etag: string | undefined, modified: Date | undefined): string | undefined {
  return etag?.replace(/^W\/|"/g, "") || modified?.toISOString();
}
