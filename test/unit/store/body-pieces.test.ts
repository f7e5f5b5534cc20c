import { randomBytes } from "node:crypto";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setImmediate as turn } from "node:timers/promises";
import { expect, test } from "vitest";
import { bodyPieces } from "../../../src/store/body-pieces.ts";

const bytes = randomBytes(3_000_000);

function* chunksOf(size: number, given = { bytes: 0 }) {
  for (; given.bytes < bytes.length; given.bytes += size)
    yield Buffer.from(bytes.subarray(given.bytes, given.bytes + size));
}

test.each([16_384, 100_001, 262_144, 3_000_000])("chunks of %i bytes come out unchanged", async (size) => {
  expect((await buffer(bodyPieces(Readable.from(chunksOf(size), { objectMode: false })))).equals(bytes)).toBe(true);
});

test("a reader that stalls stops the body", async () => {
  const given = { bytes: 0 };
  await bodyPieces(Readable.from(chunksOf(16_384, given), { objectMode: false })).next();
  await turn();
  expect(given.bytes).toBeLessThan(1 << 20);
});

test.each([new Error("reset"), undefined])(
  "a body destroyed with %s delivers what it had, and fails",
  async (error) => {
    const body = new PassThrough();
    const pieces = bodyPieces(body);
    const first = pieces.next();
    body.write("some");
    await turn();
    body.destroy(error);
    expect(String((await first).value)).toBe("some");
    await expect(pieces.next()).rejects.toThrow(error?.message ?? "Premature close");
  },
);
