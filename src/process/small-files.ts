import { type BigIntStats, promises as fs } from "node:fs";

const largestBytes = 65_536;
const mostFiles = 64;
/** File times are coarse: a second change this soon after the first could leave them as they are. In milliseconds. */
const settledMs = 3_000;

const known = new Map<string, { stamp: string; bytes: Buffer }>();

function stampOf({ dev, ino, size, mtimeNs, ctimeNs }: BigIntStats): string {
  return [dev, ino, size, mtimeNs, ctimeNs].join();
}

/**
 * A file's content, which the caller must not change, and its mode. A small file that has not changed since the last time costs
 * one `stat` instead of five trips to the thread pool; an idle instance compares all of its configuration every few seconds.
 */
export async function readWithMode(path: string): Promise<{ bytes: Buffer; mode: number }> {
  const askedAtMs = Date.now();
  const stats = await fs.stat(path, { bigint: true });
  const mode = Number(stats.mode) & 0o7777;
  const stamp = stampOf(stats);
  const before = known.get(path);
  if (before?.stamp === stamp) return { bytes: before.bytes, mode };
  known.delete(path);
  const bytes = await fs.readFile(path);
  // The kernel's own files change without a trace, and do not tell their size.
  const isPlain = bytes.length > 0 && bytes.length === Number(stats.size);
  if (isPlain && bytes.length <= largestBytes && askedAtMs - Number(stats.ctimeMs) >= settledMs) {
    if (known.size >= mostFiles) known.clear();
    known.set(path, { stamp, bytes });
  }
  return { bytes, mode };
}
