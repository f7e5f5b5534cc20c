import { createHash } from "node:crypto";
import { constants, deflateRawSync, gunzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { compressArchive, compressWal } from "../../../src/codec/codecs.ts";
import { chooseStrategy } from "../../../src/codec/deflate-strategy.ts";
import { PieceEfforts } from "../../../src/codec/piece-efforts.ts";

/** Bytes that nobody can foresee, the same in each run. */
function noise(bytes: number): Buffer {
  const blocks = Array.from({ length: Math.ceil(bytes / 32) }, (_, at) => {
    return createHash("sha256").update(`block ${at}`).digest();
  });
  return Buffer.concat(blocks).subarray(0, bytes);
}

const piece = 512 * 1024;
const digits = Buffer.from(noise(piece / 2).toString("hex"));
const rows = Buffer.from(
  Array.from({ length: 20_000 }, (_, at) => `${at},${(at * 7919) % 1000},branch ${at % 17},ok\n`).join(""),
).subarray(0, piece);
const repeated = Buffer.concat(Array.from({ length: 40 }, () => digits.subarray(0, 12_000)));

describe("repetitions", () => {
  test.each([
    ["random digits", digits, constants.Z_RLE],
    ["random bytes", noise(piece), constants.Z_RLE],
    ["rows of a table", rows, constants.Z_DEFAULT_STRATEGY],
    ["zeros", Buffer.alloc(piece), constants.Z_DEFAULT_STRATEGY],
    ["random digits that come again", repeated, constants.Z_DEFAULT_STRATEGY],
    ["one byte", Buffer.from("x"), constants.Z_RLE],
  ])("in %s", async (_name, bytes, strategy) => {
    expect(await chooseStrategy(bytes, 6)).toBe(strategy);
  });
});

describe("gzip of random digits", () => {
  const searched = deflateRawSync(digits, { level: 6 }).length;

  test.each([
    ["a base archive", compressArchive],
    ["a WAL file", compressWal],
  ])("in %s takes less room than a search for repetitions gives, and is the same bytes", async (_name, compress) => {
    const packed: Uint8Array[] = [];
    for await (const chunk of compress(one(digits), "gzip")) packed.push(chunk);
    const bytes = Buffer.concat(packed);
    expect(bytes.length).toBeLessThan(searched);
    expect(gunzipSync(bytes).equals(digits)).toBe(true);
  });
});

describe("the effort for the pieces of a tar", () => {
  test("follows a change of data at once", async () => {
    const efforts = new PieceEfforts(undefined);
    const chosen = await Promise.all([digits, digits, rows, digits].map((bytes) => efforts.choose(bytes)));
    const [runs, search] = [constants.Z_RLE, constants.Z_DEFAULT_STRATEGY];
    expect(chosen.map(({ strategy }) => strategy)).toEqual([runs, runs, search, runs]);
  });

  test("follows a change that looks alike within 16 pieces", async () => {
    const efforts = new PieceEfforts(undefined);
    await efforts.choose(digits);
    const chosen = await Promise.all(Array.from({ length: 16 }, () => efforts.choose(repeated)));
    expect(chosen.at(-1)?.strategy).toBe(constants.Z_DEFAULT_STRATEGY);
  });

  test("keeps a level that was asked for", async () => {
    expect(await new PieceEfforts(9).choose(rows)).toMatchObject({ level: 9 });
  });

  test("stores rows in about the bytes of level 6", async () => {
    const { level } = await new PieceEfforts(undefined).choose(rows);
    expect(deflateRawSync(rows, { level }).length).toBeLessThan(1.05 * deflateRawSync(rows, { level: 6 }).length);
  });
});

async function* one(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
