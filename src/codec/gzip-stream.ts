// Gzip as one stream, made by several cores: pieces of one size are deflated on their own, and joined by flushes under one header
// and one checksum. Readers see an ordinary file of one member, which tools that stop after the first member need. The header's
// comment tells the size of the pieces, by which `gzip-pieces.ts` inflates several at once.
import { constants, crc32 } from "node:zlib";
import { release } from "../runtime/chunk-memory.ts";
import { gatherParts } from "../runtime/gather-parts.ts";
import { deflateAtOnce } from "./compress-at-once.ts";
import type { Effort } from "./effort.ts";
import { PieceEfforts } from "./piece-efforts.ts";

/** Bytes of a piece: so many that beginning anew costs less than a hundredth, so few that memory stays small. */
export const gzipPieceBytes = 512 * 1024;
/** What the header's comment begins with; the size of the pieces follows. */
export const gzipComment = "cnpg-ts pieces of ";

export interface GzipStreamOptions {
  /** 1 to 9. @default for each piece, the cheapest that stores about what level 6 does */
  level?: number | undefined;
  /** Pieces compressed at once. */
  parallel: number;
}

/** Compresses a stream into one gzip member. */
export async function* gzipStream(
  source: AsyncIterable<Uint8Array>,
  options: GzipStreamOptions,
): AsyncGenerator<Uint8Array> {
  const running: Promise<Uint8Array>[] = [];
  const efforts = new PieceEfforts(options.level);
  let crc = 0;
  let size = 0;
  yield header(options.level);
  try {
    for await (const piece of gatherParts(source, gzipPieceBytes)) {
      crc = crc32(piece, crc);
      size += piece.length;
      const deflated = deflate(piece, efforts.choose(piece));
      // Awaited below, in order; until then a failure must not count as unhandled.
      deflated.catch(() => undefined);
      running.push(deflated);
      if (running.length >= Math.max(1, options.parallel)) yield await (running.shift() as Promise<Uint8Array>);
    }
    for (const deflated of running.splice(0)) yield await deflated;
  } finally {
    await Promise.allSettled(running);
  }
  const end = Buffer.alloc(10);
  // An empty block that says it is the last one.
  end.writeUInt16LE(0x0003, 0);
  end.writeUInt32LE(crc, 2);
  end.writeUInt32LE(size % 0x1_0000_0000, 6);
  yield end;
}

function header(level = 0): Uint8Array {
  const hasComment = 16;
  const fixed = [0x1f, 0x8b, 8, hasComment, 0, 0, 0, 0, level >= 9 ? 2 : 0, 255];
  return Buffer.concat([Uint8Array.from(fixed), Buffer.from(`${gzipComment}${gzipPieceBytes}\0`)]);
}

async function deflate(piece: Uint8Array, effort: Promise<Effort>): Promise<Uint8Array> {
  const { level, strategy = constants.Z_DEFAULT_STRATEGY } = await effort;
  // The largest memLevel makes the fewest blocks, each with its own code table.
  const deflated = await deflateAtOnce(piece, { level, strategy, memLevel: 9, finishFlush: constants.Z_SYNC_FLUSH });
  release(piece);
  return deflated;
}
