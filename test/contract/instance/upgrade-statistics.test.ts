import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { InstanceContext } from "../../../src/instance/instance-context.ts";
import { closeLocalSessions, LocalSql } from "../../../src/instance/local-sql.ts";
import { requestStatistics, UpgradeStatistics } from "../../../src/instance/major-upgrade/statistics.ts";
import { createFiles } from "../../../src/process/files.ts";
import { createProcesses } from "../../../src/process/processes.ts";
import { systemClock } from "../../../src/runtime/system-clock.ts";
import { createSqlConnector } from "../../../src/sql/pg-connector.ts";
import { captureLogs } from "../../support/log-capture.ts";
import { startPostgres } from "../../support/postgres-server.ts";
import { until } from "./until.ts";

test("an upgraded primary closes its first segment and collects statistics, which a shutdown interrupts", async () => {
  const server = await startPostgres({ settings: { autovacuum: "off" } });
  onTestFinished(() => server.stop());
  const logs = captureLogs();
  const context = {
    settings: { postgresPort: server.port, environment: { PATH: server.binDir } },
    paths: { pgData: server.dataDir, socketDir: server.socketDir },
    data: { major: async () => 17 },
    files: createFiles(),
    processes: createProcesses(),
    sql: createSqlConnector(),
    localSessions: new Set(),
    clock: systemClock,
    logger: logs.logger,
  } as unknown as InstanceContext;
  const [sql, locker] = [new LocalSql(context), new LocalSql(context)];
  const value = async (query: string) => (await sql.one(`select (${query})::text as it`))["it"];
  const segment = "pg_walfile_name(pg_current_wal_insert_lsn())";
  await sql.query("create table public.t as select generate_series(1, 100) as a");
  const first = await value(segment);
  await requestStatistics(context);
  const marker = join(server.dataDir, "../.cnpg-ts.analyze");

  await locker.query("begin; lock table public.t");
  new UpgradeStatistics(context).follow();
  await until("ANALYZE to wait", async () => (await value("select count(*) from pg_locks where not granted")) === "1");
  expect(await value(segment)).not.toBe(first);
  context.localSessions.delete(locker);
  await closeLocalSessions(context);
  await until("vacuumdb to end", async () => logs.records.some(({ message }) => message.includes("tried again")));
  expect(existsSync(marker)).toBe(true);

  await locker.close();
  new UpgradeStatistics(context).follow();
  await until("the marker to go", async () => !existsSync(marker));
  expect(await value("select count(*) from pg_stats where tablename = 't'")).toBe("1");
  await sql.close();
});
