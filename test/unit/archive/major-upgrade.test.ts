// One archive with the WAL of version 17 and, beyond it and from timeline 1 on, that of version 18.

import { expect, test } from "vitest";
import { ArchiveMonitor } from "../../../src/archive/archive-monitor.ts";
import { readCatalog } from "../../../src/archive/archive-reader.ts";
import { chooseBaseBackup } from "../../../src/archive/base/find-base-backup.ts";
import { runRetention } from "../../../src/archive/retention-run.ts";
import { surveyWal } from "../../../src/archive/survey-wal.ts";
import { createFakeClock } from "../../support/fake-clock.ts";
import { dayMs, otherSystemId, StockedArchive, segmentName, todayMs } from "../../support/stocked-archive.ts";
import { testSystemId } from "../../support/wal-segment.ts";

const old = { systemId: otherSystemId, major: 17 };
const next = { major: 18 };

const survey = ({ store, keys }: StockedArchive, start: string, segment = start, timeline = 1) =>
  surveyWal(store, keys, { start, segment, timeline });
const choose = async ({ store, place }: StockedArchive, daysAgo = 0) =>
  (await chooseBaseBackup(store, place, { timeMicros: (todayMs - daysAgo * dayMs) * 1000 })).id;

test("each version's backups are restored along its own timelines", async () => {
  const archive = new StockedArchive();
  archive.wal(1, 1, 5, old);
  archive.history(2, [1, 6]);
  archive.wal(2, 6, 10, old);
  archive.wal(1, 20, 30, next);
  const [before, after] = [archive.backup(5, 2, 8, old), archive.backup(1, 1, 25, next)];
  expect([await choose(archive, 3), await choose(archive)]).toEqual([before, after]);
  expect(await survey(archive, segmentName(1, 25))).toMatchObject({ timelineLimit: 1 });
  expect((await survey(archive, segmentName(2, 8))).timelineLimit).toBeUndefined();

  archive.history(3, [1, 31]);
  archive.wal(3, 31, 35, next);
  expect([await choose(archive, 3), await choose(archive)]).toEqual([before, after]);
  expect((await survey(archive, segmentName(1, 25))).timelineLimit).toBeUndefined();
  expect(await survey(archive, segmentName(1, 3), segmentName(2, 11), 2)).toEqual({ present: false, timelineLimit: 2 });
});

test.each([
  ["the next version's WAL is no gap", next, undefined],
  ["the same version's WAL is one", old, segmentName(1, 20)],
])("at the end of a replay, %s", async (_name, writer, later) => {
  const archive = new StockedArchive();
  archive.wal(1, 1, 10, old);
  archive.wal(1, 20, 30, writer);
  expect((await survey(archive, segmentName(1, 3), segmentName(1, 11))).later).toBe(later);
});

test("the distance between the versions' WAL is not reported as a gap", async () => {
  const archive = new StockedArchive();
  archive.wal(1, 1, 10, { ...old, daysAgo: 2 });
  archive.wal(1, 20, 30, { ...next, daysAgo: 2 });
  archive.backup(5, 1, 3, old);
  const user = { systemId: testSystemId, timeline: 1, snapshots: [] };
  const gaps = async () => {
    const monitor = new ArchiveMonitor(createFakeClock());
    expect(await monitor.survey(archive, user)).toBeNull();
    return (await monitor.findGaps(archive, await monitor.catalog.read(archive), user, async () => []))?.gaps;
  };
  expect(await gaps()).toBeUndefined();
  archive.backup(1, 1, 25, next);
  expect(await gaps()).toEqual([]);
});

test("retention keeps an old backup's WAL on a higher timeline while the window needs it", async () => {
  const archive = new StockedArchive();
  const { store, keys } = archive;
  archive.wal(1, 1, 5, old);
  archive.history(2, [1, 6]);
  archive.wal(2, 6, 10, old);
  archive.wal(1, 20, 30, next);
  const [, needed, current] = [
    archive.backup(20, 1, 2, old),
    archive.backup(10, 2, 7, old),
    archive.backup(1, 1, 25, next),
  ];
  const options = { nowMs: todayMs, systemId: testSystemId, timeline: 1, walMagic: 0xd100 + 18 };
  await runRetention(store, keys, await readCatalog(store, keys), { kind: "recoveryWindow", ms: 5 * dayMs }, options);
  expect(archive.backupIds()).toEqual(expect.arrayContaining([needed, current]));
  expect([7, 8, 9, 10].map((n) => archive.has(2, n))).not.toContain(false);
  expect([25, 30].map((n) => archive.has(1, n))).not.toContain(false);
});
