import { promises as fs } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createFiles } from "../../../src/process/files.ts";

const files = createFiles();
let folder: string;
let path: string;

beforeEach(async () => {
  folder = await fs.mkdtemp(join(tmpdir(), "small-files-"));
  path = join(folder, "custom.conf");
  await files.writeAtomic(path, "a = 1", 0o600);
});

afterEach(async () => {
  vi.restoreAllMocks();
  await fs.rm(folder, { recursive: true });
});

/** Lets the file seem to have been written long ago, and has it remembered. */
async function remember() {
  const { ctimeMs } = await fs.stat(path);
  // The next change must get another time from the kernel's coarse clock.
  await expect.poll(() => Date.now()).toBeGreaterThan(ctimeMs + 20);
  vi.spyOn(Date, "now").mockReturnValue(ctimeMs + 60_000);
  await files.read(path);
}

test("a file that has just been written is always read, one that has long been the same is not", async () => {
  const { ctimeMs } = await fs.stat(path);
  const now = vi.spyOn(Date, "now").mockReturnValue(ctimeMs + 1_000);
  const read = vi.spyOn(fs, "readFile");
  for (let times = 0; times < 2; times++) await files.read(path);
  expect(read).toHaveBeenCalledTimes(2);
  now.mockReturnValue(ctimeMs + 60_000);
  for (let times = 0; times < 5; times++) expect(await files.read(path)).toBe("a = 1");
  expect(read).toHaveBeenCalledTimes(3);
});

test("an edit is repaired also when it keeps the size and the modification time", async () => {
  await fs.utimes(path, 1, 1);
  await remember();
  await fs.writeFile(path, "a = 2");
  await fs.utimes(path, 1, 1);
  expect(await files.writeAtomic(path, "a = 1", 0o600)).toBe(true);
  expect(await fs.readFile(path, "utf8")).toBe("a = 1");
});

test("another mode is repaired, and a removed file is missed", async () => {
  await remember();
  await fs.chmod(path, 0o644);
  expect(await files.writeAtomic(path, "a = 1", 0o600)).toBe(false);
  expect((await fs.stat(path)).mode & 0o777).toBe(0o600);
  await fs.rm(path);
  expect(await files.read(path)).toBeUndefined();
});
