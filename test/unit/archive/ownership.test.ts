import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, onTestFinished, test } from "vitest";
import { requireOwnArchive } from "../../../src/archive/archive-owner.ts";
import { WalArchiver } from "../../../src/archive/wal-archiver.ts";
import type { ObjectStore } from "../../../src/ports/object-store.ts";
import { upgradeOriginFile } from "../../../src/postgres/upgrade-origin.ts";
import { archivePorts } from "../../support/archive-ports.ts";
import { otherSystemId, StockedArchive, segmentHeader, segmentName } from "../../support/stocked-archive.ts";
import { testSystemId } from "../../support/wal-segment.ts";
import { storeFailure } from "../../support/watched-store.ts";

const other = { systemId: otherSystemId, daysAgo: 5 };
const refusal = /belongs to another PostgreSQL system.*7000000000000000002.*serverName/;

function archiverOf(archive: StockedArchive, overrides: Partial<ObjectStore> = {}, upgradedFrom?: string) {
  const folder = mkdtempSync(join(tmpdir(), "ownership-"));
  const walFolder = join(folder, "pg_wal");
  for (const name of ["pg_wal", "global"]) mkdirSync(join(folder, name));
  writeFileSync(join(folder, "global/pg_control"), BigUint64Array.of(BigInt(testSystemId)));
  if (upgradedFrom)
    writeFileSync(join(folder, upgradeOriginFile), JSON.stringify({ systemId: upgradedFrom, timeline: 1 }));
  const options = { ...archive.place, destination: "s3://test/p", walFolder, recordFolder: join(folder, "records") };
  const archiver = new WalArchiver(options, archivePorts({ ...archive.store, ...overrides }));
  onTestFinished(async () => {
    await archiver.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const file = (name: string, body: Buffer | string, skipsEmptyCheck = false) => {
    writeFileSync(join(walFolder, name), body);
    return archiver.archive({ path: join(walFolder, name), skipsEmptyCheck });
  };
  return { file, segment: (n: number, skips = false) => file(segmentName(1, n), segmentHeader(1, n), skips) };
}

describe("another system's archive", () => {
  test("takes no segment, history file or base backup until it is emptied", async () => {
    const archive = new StockedArchive();
    archive.write(archive.keys.wal(segmentName(1, 20), "gzip"), gzipSync(segmentHeader(1, 20, other)));
    const { file, segment } = archiverOf(archive);
    await expect(requireOwnArchive(archive, testSystemId)).rejects.toThrow(refusal);
    await expect(file("00000002.history", "1\t0/3000000\tx\n")).rejects.toThrow(refusal);
    archive.store.requests.length = 0;
    for (const n of [1, 30]) await expect(segment(n)).rejects.toThrow(refusal);
    expect(archive.store.requests).toEqual(["HEAD", "HEAD"]);
    archive.store.objects.clear();
    await segment(1);
  });

  test.each([
    ["with the empty-archive check turned off", 17, true],
    ["after a major upgrade", 16, false],
  ])("is continued %s, but only beyond its WAL", async (_name, major, skips) => {
    const archive = new StockedArchive();
    archive.wal(3, 10, 20, { ...other, major });
    const { segment } = archiverOf(archive);
    await expect(segment(1, skips)).rejects.toThrow(refusal);
    await segment(25, skips);
    await archiverOf(archive).segment(26);
    await requireOwnArchive(archive, testSystemId);
  });
});

test.each<[string, (archive: StockedArchive) => void]>([
  ["is empty", () => undefined],
  ["holds the WAL of the cluster that this one was restored from", (archive) => archive.wal(2, 1, 90)],
  ["ends in a damaged object", (archive) => archive.write(archive.keys.wal(segmentName(1, 9), "gzip"), "<html>")],
  [
    "holds a stranger's later WAL beside ours",
    (archive) => {
      archive.wal(1, 1, 29, { daysAgo: 6 });
      archive.wal(1, 70, 80, other);
    },
  ],
  [
    "is being overwritten by this system, as Barman allows",
    (archive) => {
      archive.wal(1, 1, 29, other);
      archive.wal(1, 1, 10);
    },
  ],
])("WAL and backups go to an archive that %s", async (_name, stock) => {
  const archive = new StockedArchive();
  stock(archive);
  await requireOwnArchive(archive, testSystemId);
  await archiverOf(archive).segment(30);
  expect(archive.has(1, 30)).toBe(true);
});

test("write-only credentials pass the check, and an outage does not", async () => {
  const archive = new StockedArchive();
  archive.wal(1, 1, 2);
  const failing = (kind: "denied" | "unavailable") =>
    archiverOf(archive, { get: () => Promise.reject(storeFailure(kind)) });
  await expect(failing("unavailable").segment(3)).rejects.toMatchObject({ kind: "unavailable" });
  await failing("denied").segment(3);
});

describe("archiving a segment", () => {
  test.each([
    [true, ["PUT"]],
    [false, ["LIST", "PUT"]],
  ])("where conditional writes are %s takes %j", async (conditionalCreate, expected) => {
    const archive = new StockedArchive();
    const { segment } = archiverOf(archive, { conditionalCreate });
    await segment(1);
    archive.store.requests.length = 0;
    await segment(2);
    expect(archive.store.requests).toEqual(expected);
  });

  test("still compares it with an object in another compression, or with one that came later", async () => {
    const archive = new StockedArchive();
    archive.write(archive.keys.wal(segmentName(1, 2), "gzip"), gzipSync("different"));
    const { segment } = archiverOf(archive);
    await segment(1);
    archive.write(archive.keys.wal(segmentName(1, 3)), "different");
    for (const n of [3, 2]) await expect(segment(n)).rejects.toThrow("holds other bytes");
    archive.store.objects.clear();
    await segment(2);
  });
});

test("far beyond the old version's WAL, only the cluster that was upgraded from it continues an archive", async () => {
  const archive = new StockedArchive();
  archive.wal(1, 10, 20, { ...other, major: 16 });
  await expect(archiverOf(archive, {}, "7000000000000000009").segment(900)).rejects.toThrow(refusal);
  await expect(archiverOf(archive, {}, otherSystemId).segment(15)).rejects.toThrow(refusal);
  await archiverOf(archive, {}, otherSystemId).segment(900);
  expect(archive.has(1, 900)).toBe(true);
});
