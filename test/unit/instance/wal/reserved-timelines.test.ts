import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { releaseTimelines, reserveTimelines } from "../../../../src/instance/wal/reserved-timelines.ts";
import { listByStatus, type WalFolder } from "../../../../src/instance/wal/wal-folder.ts";
import { createFiles } from "../../../../src/process/files.ts";
import { anArchivedCluster } from "../../../support/barman-cloud-objects.ts";

test.each([
  ["released after an interrupted promotion", false, [2]],
  ["kept after a promotion", true, [2, 3, 4, 5]],
])("reserved timeline IDs are %s", async (_name, promoted, left) => {
  const pgWal = mkdtempSync(join(tmpdir(), "timelines-"));
  onTestFinished(() => rmSync(pgWal, { recursive: true }));
  mkdirSync(join(pgWal, "archive_status"));
  const folder = { files: createFiles(), paths: { pgWal } } as WalFolder;
  writeFileSync(join(pgWal, "00000002.history"), "1\t0/300000\t\n");
  await reserveTimelines(folder, anArchivedCluster({}, { timelineID: 4 }));
  expect(await listByStatus(folder, "ready")).toEqual(["00000003.history", "00000004.history"]);
  if (promoted) writeFileSync(join(pgWal, "00000005.history"), "1\t0/300000\t\n2\t0/400000\t\n");
  await releaseTimelines(folder);
  expect(await folder.files.list(pgWal)).toEqual([...left.map((id) => `0000000${id}.history`), "archive_status"]);
});

test("the first promotion after a major upgrade goes beyond the old version's timelines", async () => {
  const pgData = mkdtempSync(join(tmpdir(), "timelines-"));
  onTestFinished(() => rmSync(pgData, { recursive: true }));
  const folder = { files: createFiles(), paths: { pgData, pgWal: pgData } } as WalFolder;
  mkdirSync(join(pgData, "archive_status"));
  writeFileSync(join(pgData, "cnpg-ts.upgraded.json"), '{"systemId":"1","timeline":3}');
  await reserveTimelines(folder, anArchivedCluster({}, { timelineID: 1 }));
  expect(await listByStatus(folder, "ready")).toEqual(["00000002.history", "00000003.history"]);
});
