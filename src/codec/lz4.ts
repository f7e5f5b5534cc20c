// The LZ4 frame around lz4-napi's blocks. The library's frame functions take a whole object in memory, and Barman
// needs each tar in a single frame (ADR 0019).
import { Xxh32, xxh32 } from "@node-rs/xxhash";
import { compressSync, uncompressSync } from "lz4-napi";
import { releasable, releasableExternal, release, releasing } from "../runtime/chunk-memory.ts";
import { ExactReader } from "./exact-reader.ts";

const magic = 0x184d2204;
const skippableMagic = 0x184d2a5;
const storedFlag = 0x8000_0000;
const blockSizes = [64 * 1024, 256 * 1024, 1024 * 1024, 4 * 1024 * 1024] as const;
const writtenBlockBytes = 512 * 1024;
/** How far a linked block may refer back into earlier ones. */
const historyBytes = 64 * 1024;

interface FrameHeader {
  maxBlockBytes: number;
  linked: boolean;
  blockChecksums: boolean;
  contentChecksum: boolean;
  contentBytes: number | undefined;
}

/** Compresses into one frame. */
export async function* compress(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  // Version 1, independent blocks, content checksum; blocks of at most 1 MiB.
  const descriptor = Uint8Array.of(0b0110_0100, 0b0110_0000);
  yield Buffer.concat([uint32(magic), descriptor, Uint8Array.of(headerChecksum(descriptor))]);
  const hash = new Xxh32();
  for await (const block of blocksOf(source)) {
    hash.update(block);
    // Not the asynchronous call: its results cannot be released and pile up to over 100 MB between collections.
    const packed = releasableExternal(compressSync(Buffer.from(block.buffer, block.byteOffset, block.length)));
    if (packed.length < block.length) {
      // The library prefixes the uncompressed size; the frame has the compressed size there.
      packed.writeUInt32LE(packed.length - 4);
      yield packed;
    } else {
      release(packed);
      yield releasable(Buffer.concat([uint32(storedFlag + block.length), block]));
    }
  }
  yield Buffer.concat([uint32(0), uint32(hash.digest())]);
}

async function* blocksOf(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of releasing(source)) {
    for (let at = 0; at < chunk.length; at += writtenBlockBytes) yield chunk.subarray(at, at + writtenBlockBytes);
  }
}

/** Decompresses all frames of a stream. */
export async function* decompress(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = new ExactReader(source);
  try {
    for (let head = await reader.take(4); head; head = await reader.take(4)) {
      const mark = Buffer.from(head).readUInt32LE();
      if (mark === magic) yield* readBlocks(reader, await readHeader(reader));
      else if (mark >>> 4 === skippableMagic) await reader.need(await readUint32(reader));
      else throw new Error("not an LZ4 frame");
    }
  } finally {
    await reader.close();
  }
}

async function readHeader(reader: ExactReader): Promise<FrameHeader> {
  const [flags = 0, sizes = 0] = await reader.need(2);
  const maxBlockBytes = blockSizes[((sizes >>> 4) & 7) - 4];
  if (flags >>> 6 !== 1 || maxBlockBytes === undefined) throw new Error("unknown LZ4 frame version");
  if (flags & 1) throw new Error("the LZ4 frame needs a dictionary");
  const size = Buffer.from(await reader.need(flags & 8 ? 8 : 0));
  const [checksum] = await reader.need(1);
  if (checksum !== headerChecksum(Uint8Array.of(flags, sizes, ...size))) throw new Error("wrong LZ4 header checksum");
  return {
    maxBlockBytes,
    linked: !(flags & 32),
    blockChecksums: Boolean(flags & 16),
    contentChecksum: Boolean(flags & 4),
    contentBytes: size.length > 0 ? Number(size.readBigUInt64LE()) : undefined,
  };
}

async function* readBlocks(reader: ExactReader, frame: FrameHeader): AsyncGenerator<Uint8Array> {
  const hash = frame.contentChecksum ? new Xxh32() : undefined;
  let history: Uint8Array | undefined;
  let total = 0;
  for (let size = await readUint32(reader); size !== 0; size = await readUint32(reader)) {
    const block = await readBlock(reader, size, frame, history);
    hash?.update(block);
    total += block.length;
    if (frame.linked) history = extendHistory(history, block);
    yield block;
  }
  if (hash && (await readUint32(reader)) !== hash.digest()) throw new Error("wrong LZ4 content checksum");
  if (frame.contentBytes && total !== frame.contentBytes) throw new Error("wrong LZ4 content size");
}

async function readBlock(
  reader: ExactReader,
  size: number,
  frame: FrameHeader,
  history: Uint8Array | undefined,
): Promise<Uint8Array> {
  const length = size % storedFlag;
  if (length > frame.maxBlockBytes) throw new Error("an LZ4 block is too large");
  const prefixBytes = size >= storedFlag ? 0 : 4;
  const data = await reader.need(length, prefixBytes);
  if (frame.blockChecksums && (await readUint32(reader)) !== xxh32(data.subarray(prefixBytes))) {
    throw new Error("wrong LZ4 block checksum");
  }
  if (prefixBytes === 0) return data;
  // The library takes the prefix as an upper bound of the output.
  data.writeUInt32LE(frame.maxBlockBytes);
  const block = uncompressSync(data, history);
  release(data);
  return releasable(block);
}

function extendHistory(history: Uint8Array | undefined, block: Uint8Array): Uint8Array {
  const older = history && block.length < historyBytes ? [history.subarray(block.length - historyBytes)] : [];
  const extended = releasable(Buffer.concat([...older, block.subarray(-historyBytes)]));
  if (history) release(history);
  return extended;
}

function headerChecksum(descriptor: Uint8Array): number {
  return (xxh32(descriptor) >>> 8) & 0xff;
}

async function readUint32(reader: ExactReader): Promise<number> {
  return Buffer.from(await reader.need(4)).readUInt32LE();
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}
