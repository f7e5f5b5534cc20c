import { Readable, type Transform } from "node:stream";
import { constants, createGunzip, createZstdCompress, createZstdDecompress, type Zlib } from "node:zlib";
import { type CompressionName, compressions } from "../barman/compression.ts";
import { release } from "../runtime/chunk-memory.ts";
import { gatherParts } from "../runtime/gather-parts.ts";
import { CodecUnavailableError, decoderError } from "./codec-error.ts";
import { gzipAtOnce } from "./compress-at-once.ts";
import { chooseStrategy } from "./deflate-strategy.ts";
import type { Effort } from "./effort.ts";
import { gunzipPieces } from "./gzip-pieces.ts";
import { gzipStream } from "./gzip-stream.ts";
import { CodecMemory } from "./zlib-memory.ts";

/** Few, large outputs: each one is a turn of the event loop. */
const outputBytes = 1 << 20;
/** Two encoders run beside a live heap, and what they hold counts towards its limit. */
const encoderBytes = 512 * 1024;
/** What native decoders and files are given at once: each time is a turn through the thread pool, and sockets give a quarter. */
const inputBytes = 256 * 1024;
/** Add-ons and pipes deliver 64 KiB at a time, too little for one write to a file. */
const gatheredBytes = 512 * 1024;
/** Pieces decompressed at once, where a stream is made of pieces: one thread of the pool is left to the files. */
const gunzipParallel = 3;

export { CorruptStreamError } from "./codec-error.ts";

interface LazyCodec {
  compress(source: AsyncIterable<Uint8Array>, level?: number, threads?: number): AsyncIterable<Uint8Array>;
  decompress(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
}

/** The codecs that are not part of Node, loaded on first use. */
const lazyCodecs = {
  bzip2: () => import("./bzip2.ts"),
  lz4: () => import("./lz4.ts"),
  snappy: () => import("./snappy.ts"),
  xz: () => import("./xz.ts"),
} as const;

export interface CompressOptions extends Effort {
  /** Pieces compressed at once, where the format allows several streams in a row. @default 1 */
  parallel?: number | undefined;
  /** Total bytes to come, when known. */
  size?: number | undefined;
}

/** Compresses pieces of a WAL file. With gzip each piece becomes a member of its own, which readers of WAL files accept. */
export function compressWal(
  pieces: AsyncIterable<Uint8Array>,
  compression: CompressionName | undefined,
  options: CompressOptions = {},
): AsyncIterable<Uint8Array> {
  if (compression === undefined) return pieces;
  const level = options.level ?? compressions[compression].levels?.medium;
  switch (compression) {
    case "gzip":
      return gzipMembers(pieces, { ...options, level: level ?? constants.Z_DEFAULT_COMPRESSION });
    case "zstd":
      return through(pieces, zstdEncoder(level, options.size), encoderBytes);
    default:
      return withCodec(compression, (codec) => codec.compress(pieces, level, options.parallel));
  }
}

/** Compresses an archive into one stream, whatever the compression: some readers stop at the end of the first. */
export function compressArchive(
  pieces: AsyncIterable<Uint8Array>,
  compression: CompressionName | undefined,
  options: CompressOptions = {},
): AsyncIterable<Uint8Array> {
  // Barman uses the largest bzip2 blocks for base backups.
  if (compression === "bzip2") return compressWal(pieces, compression, { ...options, level: options.level ?? 9 });
  if (compression !== "gzip") return compressWal(pieces, compression, options);
  return gzipStream(pieces, { level: options.level, parallel: options.parallel ?? 1 });
}

/** Decompresses a stream of one compression; a stream that ends early or is damaged fails with `CorruptStreamError`. */
export function decompress(
  source: AsyncIterable<Uint8Array>,
  compression: CompressionName | undefined,
  /** What zlib is given at once of a gzip stream that only one thread can inflate. */
  serialBytes: number = inputBytes,
): AsyncIterable<Uint8Array> {
  switch (compression) {
    case undefined:
      return gatherParts(source, inputBytes);
    case "gzip":
      return guarded(source, (bytes) =>
        gunzipPieces(bytes, gunzipParallel, (whole) =>
          through(gatherParts(whole, serialBytes), createGunzip({ chunkSize: outputBytes })),
        ),
      );
    case "zstd":
      return through(gatherParts(source, inputBytes), createZstdDecompress({ chunkSize: outputBytes }));
    default:
      return withCodec(compression, (codec) => gatherParts(guarded(source, codec.decompress), gatheredBytes));
  }
}

async function* withCodec(
  name: keyof typeof lazyCodecs,
  run: (codec: LazyCodec) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const codec = await lazyCodecs[name]().catch((error: unknown) => {
    throw new CodecUnavailableError(`cannot load the ${name} codec: ${String(error)}`, { cause: error });
  });
  yield* run(codec);
}

async function* gzipMembers(
  pieces: AsyncIterable<Uint8Array>,
  { level, strategy, parallel = 1 }: CompressOptions & { level: number },
): AsyncGenerator<Uint8Array> {
  const running: Promise<Buffer>[] = [];
  let any = false;
  try {
    for await (const piece of pieces) {
      any = true;
      // Only now: the next piece was read, and hashed by its reader, while the others were being compressed.
      if (running.length >= Math.max(1, parallel)) yield (await running.shift()) as Buffer;
      const member = gzipMember(piece, level, strategy);
      // Awaited in order; until then a failure must not count as unhandled.
      member.catch(() => undefined);
      running.push(member);
    }
    if (!any) running.push(gzipAtOnce(new Uint8Array(), { level }));
    for (const member of running.splice(0)) yield await member;
  } finally {
    await Promise.allSettled(running);
  }
}

async function gzipMember(piece: Uint8Array, level: number, strategy: number | undefined): Promise<Buffer> {
  const chosen = strategy ?? (await chooseStrategy(piece, level));
  const member = await gzipAtOnce(piece, { level, strategy: chosen });
  release(piece);
  return member;
}

function zstdEncoder(level: number | undefined, size: number | undefined): Transform & Zlib {
  return createZstdCompress({
    chunkSize: encoderBytes,
    ...(size === undefined ? {} : { pledgedSrcSize: size }),
    params: {
      ...(level === undefined ? {} : { [constants.ZSTD_c_compressionLevel]: level }),
      [constants.ZSTD_c_checksumFlag]: 1,
    },
  });
}

/** Runs a decoder: an error of the source comes out as it is, one of the decoder as corruption. */
async function* guarded(
  source: AsyncIterable<Uint8Array>,
  decode: (source: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let sourceError: unknown;
  let bytes = 0;
  const watched = (async function* () {
    try {
      for await (const chunk of source) {
        bytes += chunk.length;
        yield chunk;
      }
    } catch (error) {
      sourceError = error;
      throw error;
    }
  })();
  try {
    yield* decode(watched);
    if (bytes === 0) throw new Error("the stream is empty");
  } catch (error) {
    if (sourceError !== undefined) throw sourceError;
    throw decoderError(error);
  }
}

/** Pipes a source through a transform; an error of the source comes out as it is, one of the transform as corruption. */
async function* through(
  source: AsyncIterable<Uint8Array>,
  transform: Transform & Zlib,
  highWaterMark: number = outputBytes,
): AsyncGenerator<Uint8Array> {
  const memory = new CodecMemory(transform);
  const input = Readable.from(memory.input(source), { objectMode: false, highWaterMark });
  let sourceError: unknown;
  input.once("error", (error) => {
    sourceError = error;
    transform.destroy(error);
  });
  input.pipe(transform);
  try {
    for await (const chunk of transform) yield memory.output(chunk as Uint8Array);
    memory.finish();
  } catch (error) {
    if (sourceError !== undefined) throw sourceError;
    throw decoderError(error);
  } finally {
    input.destroy();
    transform.destroy();
  }
}
