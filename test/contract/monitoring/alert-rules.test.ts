import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Duration } from "cdk8s";
import { afterAll, beforeAll, expect, it } from "vitest";
import { alertRules } from "../../../constructs/index.ts";
import { runCommand } from "../../../images/command.ts";
import { prometheusProgram } from "../../support/prometheus.ts";

const folder = mkdtempSync(join(tmpdir(), "alerts-"));
const group = alertRules(
  { name: "db", namespace: "shop" },
  { maxBackupAge: Duration.minutes(30), expectRestoreDrill: true },
);
let promtool: (...args: string[]) => Promise<string>;

beforeAll(async () => {
  const program = await prometheusProgram("promtool");
  promtool = (...args) => runCommand(program, args, { cwd: folder });
  writeFileSync(join(folder, "rules.yaml"), JSON.stringify({ groups: [group] }));
});
afterAll(() => rmSync(folder, { recursive: true }));

const pod = (metric, name = "db-1", more = "") => `${metric}{namespace="shop",pod="${name}"${more}}`;
const volume = (what, name = "db-1-wal") =>
  `kubelet_volume_stats_${what}_bytes{namespace="shop",persistentvolumeclaim="${name}"}`;
const ready = (name) => pod("cnpg_collector_pg_wal_archive_status", name, ',value="ready"');
const lastBackup = pod("cnpg_collector_last_available_backup_timestamp");
const drill = (metric, cluster = "db", namespace = "shop") =>
  `cnpg_ts_restore_drill_${metric}{namespace="cnpg-system",drill_namespace="${namespace}",drill="d",cnpg_cluster="${cluster}"}`;
const deadline = drill("deadline_timestamp_seconds");
/** One sample a minute for two hours; the rules are judged at the end. */
const steady = (value) => `${value}+0x120`;
const clock = "0+60x120";

const healthy = {
  [pod("up")]: steady(1),
  [pod("cnpg_collector_up")]: steady(1),
  [pod("cnpg_ts_primary_suspended")]: steady(0),
  [pod("cnpg_pg_stat_archiver_last_failed_time")]: steady(-1),
  [pod("cnpg_pg_stat_archiver_last_archived_time")]: steady(100),
  [pod("cnpg_pg_stat_archiver_archived_count")]: steady(7),
  [ready("db-1")]: steady(1),
  [pod("cnpg_ts_archive_gap_after_last_backup")]: steady(0),
  [lastBackup]: clock,
  [pod("cnpg_collector_last_available_backup_timestamp", "db-2")]: steady(0),
  [pod("cnpg_pg_replication_in_recovery")]: steady(0),
  [pod("cnpg_pg_replication_is_wal_receiver_up")]: steady(0),
  [pod("cnpg_pg_replication_in_recovery", "db-2")]: steady(1),
  [pod("cnpg_pg_replication_is_wal_receiver_up", "db-2")]: steady(1),
  [pod("cnpg_pg_replication_lag", "db-2")]: steady(299),
  [pod("cnpg_collector_replica_mode", "db-2")]: steady(0),
  [drill("running")]: steady(0),
  [drill("last_run_failed")]: steady(0),
  [deadline]: steady(9000),
  [volume("available")]: steady(21),
  [volume("capacity")]: steady(100),
};
const noReceiver = { [pod("cnpg_pg_replication_is_wal_receiver_up", "db-2")]: steady(0) };

const cases = [
  ["a healthy cluster", {}, []],
  ["a failing archive", { [pod("cnpg_pg_stat_archiver_last_failed_time")]: clock }, ["CnpgArchiveFailing"]],
  ["an archive that failed and recovered", { [pod("cnpg_pg_stat_archiver_last_failed_time")]: steady(50) }, []],
  ["a backlog", { [ready("db-1")]: steady(40) }, ["CnpgArchiveBacklog"]],
  ["old files on a standby, which does not archive", { [ready("db-2")]: steady(40) }, []],
  ["a gap", { [pod("cnpg_ts_archive_gap_after_last_backup")]: steady(1) }, ["CnpgArchiveGap"]],
  ["an old backup", { [lastBackup]: steady(60) }, ["CnpgBackupTooOld"]],
  ["no backup", { [lastBackup]: steady(0) }, ["CnpgBackupTooOld"]],
  [
    "a backup that only the plugin reports",
    { [lastBackup]: steady(0), [pod("barman_cloud_cloudnative_pg_io_last_available_backup_timestamp")]: clock },
    [],
  ],
  ["a failed drill", { [drill("last_run_failed")]: steady(1) }, ["CnpgRestoreDrillFailed"]],
  ["a drill that passed again", { [drill("last_run_failed")]: "1+0x100 0+0x19" }, []],
  [
    "failed drills of others",
    { [drill("last_run_failed", "db2")]: steady(1), [drill("last_run_failed", "db", "other")]: steady(1) },
    [],
  ],
  ["an overdue drill", { [deadline]: steady(3600) }, ["CnpgRestoreDrillOverdue"]],
  ["a drill that is a little late", { [deadline]: steady(6600) }, []],
  ["a suspended drill", { [deadline]: "60 stale" }, []],
  [
    "an operator that is down",
    { [drill("running")]: "0 stale", [deadline]: "9000 stale" },
    ["CnpgRestoreDrillOverdue"],
  ],
  ["lag", { [pod("cnpg_pg_replication_lag", "db-2")]: steady(301) }, ["CnpgReplicationLag"]],
  ["a spike of lag", { [pod("cnpg_pg_replication_lag", "db-2")]: "0+0x117 900 900 900" }, []],
  ["lag in a cluster with a longer name", { [pod("cnpg_pg_replication_lag", "db-2-1")]: steady(900) }, []],
  ["a standby without a WAL receiver", noReceiver, ["CnpgStandbyNotStreaming"]],
  ["the same in a replica cluster", { ...noReceiver, [pod("cnpg_collector_replica_mode", "db-2")]: steady(1) }, []],
  ["a low disk", { [volume("available")]: steady(15) }, ["CnpgDiskLow"]],
  ["a full disk", { [volume("available")]: steady(5) }, ["CnpgDiskLow", "CnpgDiskAlmostFull"]],
  ["a suspension", { [pod("cnpg_ts_primary_suspended")]: steady(1) }, ["CnpgPrimarySuspended"]],
  ["one between scrapes", { [pod("cnpg_ts_primary_suspensions_total")]: "0+0x117 1 1 1" }, ["CnpgPrimarySuspended"]],
  ["one long ago", { [pod("cnpg_ts_primary_suspensions_total")]: "0 1+0x119" }, []],
  ["PostgreSQL down", { [pod("cnpg_collector_up")]: steady(0) }, ["CnpgInstanceDown"]],
  ["an exporter down", { [pod("up")]: steady(0) }, ["CnpgInstanceDown"]],
  [
    "no metrics",
    Object.fromEntries(Object.keys(healthy).map((series) => [series, "1 stale"])),
    ["CnpgMetricsAbsent", "CnpgRestoreDrillOverdue"],
  ],
];

it("passes promtool's check, and each rule has a case that fires it", async () => {
  expect(await promtool("check", "rules", "rules.yaml")).toContain(`SUCCESS: ${group.rules.length} rules found`);
  expect(new Set(cases.flatMap(([, , firing]) => firing))).toEqual(new Set(group.rules.map((it) => it.alert)));
});

it.each(cases)("fires exactly the right alerts for %s", async (_name, series, firing) => {
  const test = {
    interval: "1m",
    input_series: Object.entries({ ...healthy, ...series }).map(([series, values]) => ({ series, values })),
    promql_expr_test: [
      {
        expr: 'count by (alertname, namespace) (ALERTS{alertstate="firing",cnpg_cluster="db"})',
        eval_time: "120m",
        exp_samples: firing.map((alert) => ({ labels: `{alertname="${alert}",namespace="shop"}`, value: 1 })),
      },
    ],
  };
  writeFileSync(join(folder, "test.yaml"), JSON.stringify({ rule_files: ["rules.yaml"], tests: [test] }));
  expect(await promtool("test", "rules", "test.yaml")).toContain("SUCCESS");
});
