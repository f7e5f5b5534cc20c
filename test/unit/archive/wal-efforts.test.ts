import { randomBytes } from "node:crypto";
import { constants } from "node:zlib";
import { expect, test, vi } from "vitest";
import { WalEfforts } from "../../../src/archive/wal-efforts.ts";
import { RecentEffort } from "../../../src/codec/recent-effort.ts";

const size = 1024 * 1024;
const hex = () => Buffer.from(randomBytes(size / 2).toString("hex"));
const rows = Buffer.from(
  Array.from({ length: 60_000 }, (_, at) => `${at},${(at * 7919) % 1000},branch ${at % 17},ok\n`).join(""),
).subarray(0, size);

function source(bytes) {
  return {
    state: { size: bytes.length, inode: "1", mtimeNs: "1" },
    read: vi.fn(async (position, length) => bytes.subarray(position, position + length)),
    close: async () => {},
  };
}

test("segments that look alike share one trial, and other data gets its own", async () => {
  const efforts = new WalEfforts("gzip", undefined);
  const first = await efforts.choose(source(hex()));
  expect(first).toEqual({ level: 6, strategy: constants.Z_RLE });
  expect(await efforts.choose(source(hex()))).toBe(first);
  expect((await efforts.choose(source(rows))).strategy).toBeUndefined();
});

test.each([
  ["a configured level", "zstd", 9, rows],
  ["a format with no choice", "lz4", undefined, rows],
  ["no compression", undefined, undefined, rows],
  ["a history file", "zstd", undefined, Buffer.from("1\t0/3000000\tno recovery target specified\n")],
] as const)("%s needs no sample", async (_what, compression, level, bytes) => {
  const file = source(bytes);
  expect(await new WalEfforts(compression, level).choose(file)).toEqual({ level });
  expect(file.read).not.toHaveBeenCalled();
});

test("a choice serves sixteen times at most", async () => {
  const recent = new RecentEffort();
  const trial = vi.fn(async () => ({ level: 1 }));
  for (let at = 0; at < 33; at++) await recent.choose(1000, trial);
  expect(trial).toHaveBeenCalledTimes(3);
});

test("a failed trial is not reused", async () => {
  const recent = new RecentEffort();
  await expect(recent.choose(1000, () => Promise.reject(new Error("no memory")))).rejects.toThrow("no memory");
  expect(await recent.choose(1000, async () => ({ level: 2 }))).toEqual({ level: 2 });
});
