import { expect, test } from "vitest";
import { parseControlData } from "../../../src/postgres/control-data.ts";
import { describePgUpgradeFailure, reportedFiles, upgradeInitdbFlags } from "../../../src/postgres/pg-upgrade.ts";

test.each([
  [0, 16, 17, ["--wal-segsize=16"]],
  [1, 64, 17, ["--wal-segsize=64", "--data-checksums"]],
  [0, 64, 18, ["--wal-segsize=64", "--no-data-checksums"]],
  [1, 16, 18, ["--wal-segsize=16", "--data-checksums"]],
])("checksum version %i and segments of %i MiB carry over to version %i", (checksums, size, major, expected) => {
  const control = parseControlData(
    `Bytes per WAL segment: ${size * 2 ** 20}\nData page checksum version: ${checksums}`,
  );
  expect(upgradeInitdbFlags(control, major).filter((flag) => /segsize|checksums/.test(flag))).toEqual(expected);
});

test("an unknown layout is not guessed", () => {
  expect(() => upgradeInitdbFlags(parseControlData(""), 18)).toThrow("WAL segment size");
});

test("a failed restore is described by its error, without the statement", () => {
  const log = "/data/pgdata-new/pg_upgrade_output.d/1/log/pg_upgrade_dump_5.log";
  const output = [
    "Performing Upgrade",
    "Restoring global objects    ok",
    "Restoring schemas",
    "*failure*",
    `Consult "${log}"`,
  ];
  expect(reportedFiles(output)).toEqual([log]);
  const text = "pg_restore: error: ERROR:  no such function\nCommand was: CREATE SERVER password=secret";
  expect(describePgUpgradeFailure(output, new Map([[log, text]]))).toBe(
    `pg_upgrade failed: Restoring schemas Consult "${log}" (pg_restore: error: ERROR:  no such function)`,
  );
});

test("an option from a later minor release has its remedy", () => {
  const logs = new Map([["dump.log", 'pg_restore: error: ERROR:  unrecognized parameter "pg_attver"']]);
  expect(describePgUpgradeFailure(["Performing Upgrade"], logs)).toMatch(/Use the latest minor release/);
});
