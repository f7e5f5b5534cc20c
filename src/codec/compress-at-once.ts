// Node's codecs for bytes that are at hand, called so that they leave no large buffer to the collector.
import { promisify } from "node:util";
import { constants, deflateRaw, gzip, type ZlibOptions, zstdCompress } from "node:zlib";
import { releasable, release } from "../runtime/chunk-memory.ts";

type DeflateOptions = Pick<ZlibOptions, "level" | "strategy" | "memLevel" | "finishFlush">;

/** More bytes than any of the formats makes of so many. */
export function compressedBound(size: number): number {
  return size + Math.ceil(size / 64) + 64 * 1024;
}

/** A whole gzip member, releasable. */
export async function gzipAtOnce(bytes: Uint8Array, options: DeflateOptions): Promise<Buffer> {
  return releasable(await promisify(gzip)(bytes, inOneBuffer(bytes, options)));
}

/** Deflate's blocks without a header, releasable. */
export async function deflateAtOnce(bytes: Uint8Array, options: DeflateOptions): Promise<Buffer> {
  return releasable(await promisify(deflateRaw)(bytes, inOneBuffer(bytes, options)));
}

/** A whole zstd frame, releasable. */
export async function zstdAtOnce(bytes: Uint8Array, level: number): Promise<Buffer> {
  return releasable(await promisify(zstdCompress)(bytes, { params: { [constants.ZSTD_c_compressionLevel]: level } }));
}

/** A cheap measure of how well bytes compress: their size in zstd's first level. */
export async function probeSize(bytes: Uint8Array): Promise<number> {
  const params = { [constants.ZSTD_c_compressionLevel]: 1 };
  const options = { params, chunkSize: compressedBound(bytes.length), flush: constants.ZSTD_e_end };
  return sizeOf(promisify(zstdCompress)(bytes, options).then(releasable));
}

/** Bytes of a compressed sample, of which nothing else is wanted. */
export async function sizeOf(compressing: Promise<Uint8Array>): Promise<number> {
  const compressed = await compressing;
  const { length } = compressed;
  release(compressed);
  return length;
}

/** With too little room, or with the flush as a step of its own, Node joins several outputs into a copy. */
function inOneBuffer(bytes: Uint8Array, options: DeflateOptions): ZlibOptions {
  return { ...options, chunkSize: compressedBound(bytes.length), flush: options.finishFlush ?? constants.Z_FINISH };
}
