import { randomBytes } from "node:crypto";
import { constants, gzipSync, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { compressArchive, compressWal, decompress } from "../../../src/codec/codecs.ts";
import { compressedBound, deflateAtOnce, gzipAtOnce } from "../../../src/codec/compress-at-once.ts";
import { releasable, releasableIfWhole, release, releasing } from "../../../src/runtime/chunk-memory.ts";
import { gatherParts } from "../../../src/runtime/gather-parts.ts";
import { isReleased, releasableChunks } from "../../support/releasable-chunks.ts";

test.each([
  ["a releasable chunk", () => releasable(new Uint8Array(9)), true],
  ["one that fills only some of its memory", () => releasable(new Uint8Array(9).subarray(2)), true],
  ["a socket's chunk with memory of its own", () => releasableIfWhole(new Uint8Array(9)), true],
  ["a socket's chunk that has neighbours", () => releasableIfWhole(new Uint8Array(9).subarray(2)), false],
  ["a chunk of which nothing was said", () => new Uint8Array(9), false],
  ["a part of a releasable chunk", () => releasable(new Uint8Array(9)).subarray(0), false],
  ["a small buffer in Node's shared memory", () => releasable(Buffer.from("small")), false],
])("releasing %s, even twice", (_what, make, freed) => {
  const chunk = make();
  release(chunk);
  release(chunk);
  expect(isReleased(chunk)).toBe(freed);
});

test.each([3, 10, 15, 20, 37])("parts of 10 bytes outlive the chunks of %i that they were made of", async (size) => {
  const data = randomBytes(95);
  const parts: Uint8Array[] = [];
  for await (const part of gatherParts(releasableChunks(data, size).stream, 10)) parts.push(part);
  expect(Buffer.concat(parts)).toEqual(data);
});

const data = Buffer.concat([
  randomBytes(700_000),
  Buffer.alloc(1_300_000, "a row of a table "),
  Buffer.from(randomBytes(350_000).toString("hex")),
]);

async function readReleasing(stream: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const copies: Buffer[] = [];
  for await (const chunk of releasing(stream)) copies.push(Buffer.from(chunk));
  return Buffer.concat(copies);
}

test("zlib's own buffer is what is handed on, so that no other is left behind", async () => {
  const flushed = await deflateAtOnce(data, { finishFlush: constants.Z_SYNC_FLUSH });
  for (const { buffer } of [flushed, await gzipAtOnce(data, {})])
    expect(buffer.byteLength).toBe(compressedBound(data.length));
});

const cases = (["gzip", "lz4", "snappy", "zstd", undefined] as const).flatMap((name) =>
  [65_536, 524_288, 1_048_576].map((size) => [name, size] as const),
);

test.each(cases)("compression %s loses no byte when chunks of %i are released at once", async (name, size) => {
  for (const compress of [compressArchive, compressWal]) {
    const packed = await readReleasing(compress(releasableChunks(data, size).stream, name, { parallel: 3 }));
    const back = await readReleasing(decompress(releasableChunks(packed, size).stream, name));
    expect(back.equals(data)).toBe(true);
  }
});

test.each(["gzip", "zstd"] as const)(
  "a stream of %s that another tool made is read while its chunks are released",
  async (name) => {
    const long = Buffer.concat([data, Buffer.alloc(5_000_000), randomBytes(4_000_000)]);
    const { chunks, stream } = releasableChunks(name === "gzip" ? gzipSync(long) : zstdCompressSync(long), 262_144);
    expect((await readReleasing(decompress(stream, name))).equals(long)).toBe(true);
    expect(chunks.some(isReleased)).toBe(true);
  },
);

test("zstd leaves no piece of a WAL file to the collector, not even the last", async () => {
  const { chunks, stream } = releasableChunks(data, 524_288);
  const packed = await readReleasing(compressWal(stream, "zstd", { size: data.length }));
  expect(chunks.filter((chunk) => !isReleased(chunk))).toEqual([]);
  expect(zstdDecompressSync(packed).equals(data)).toBe(true);
});

test.each(["gzip", "lz4", "snappy", "xz"] as const)(
  "%s leaves no piece of an archive to the collector",
  async (name) => {
    const { chunks, stream } = releasableChunks(data, 524_288);
    await readReleasing(compressArchive(stream, name, { parallel: 3 }));
    expect(chunks.map(isReleased)).toEqual(Array(6).fill(true));
  },
);

test.each(["lz4", "snappy", "xz"] as const)("the output of the %s add-on can be released", async (name) => {
  const outputs: Uint8Array[] = [];
  const copies: Buffer[] = [];
  for await (const chunk of releasing(compressWal(releasableChunks(data, 65_536).stream, name, { level: 0 }))) {
    if (chunk.length > 50_000) outputs.push(chunk);
    copies.push(Buffer.from(chunk));
  }
  expect(new Set(outputs.map(isReleased))).toEqual(new Set([true]));
  const back = await readReleasing(decompress(releasableChunks(Buffer.concat(copies), 4096).stream, name));
  expect(back.equals(data)).toBe(true);
});

test.each(["lz4", "snappy", "xz"] as const)("%s releases the 1 MiB pieces of a WAL file", async (name) => {
  const { chunks, stream } = releasableChunks(data, 1_048_576);
  await readReleasing(compressWal(stream, name, { level: 0 }));
  expect(chunks.map(isReleased)).toEqual([true, true, true]);
});
