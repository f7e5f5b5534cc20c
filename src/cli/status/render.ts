import { backupPhases } from "../../api/backup-phases.ts";
import { formatBytes, formatDuration, formatTable, plural } from "../terminal.ts";
import { drillRows } from "./drills.ts";
import type { Problem } from "./problems.ts";
import type { ClusterReport, InstanceReport } from "./report.ts";

export function renderStatus(
  report: ClusterReport,
  problems: readonly Problem[],
  poolers: readonly string[] = [],
): string[] {
  const ready = report.instances.filter((it) => it.ready).length;
  const summary = [
    `${ready}/${report.desiredInstances} ready`,
    ...(report.timeline ? [`timeline ${report.timeline}`] : []),
    ...(report.image ? [report.image] : []),
    ...(report.replicaOf ? [`replica of ${report.replicaOf}`] : []),
  ];
  return [
    `${report.namespace}/${report.name}: ${report.phase}`,
    summary.join(", "),
    "",
    ...formatTable([["INSTANCE", "ROLE", "STATE", "REPLICATION", "LAG", "LSN", "NODE"], ...report.instances.map(row)]),
    "",
    ...poolers,
    ...formatTable([
      ...archiveRows(report),
      ...recoveryRows(report),
      ...drillRows(report.drills, (time) => ago(report, time)),
    ]),
    ...problems.flatMap(({ severity, cause, remedy }) => ["", `${severity.toUpperCase()}: ${cause}`, `  ${remedy}`]),
  ];
}

function row(it: InstanceReport): string[] {
  return [
    it.name,
    it.role,
    it.fenced ? "fenced" : it.ready ? "ready" : "not ready",
    it.replication ? `${it.replication}${it.syncState ? ` (${it.syncState})` : ""}` : "-",
    it.lagBytes === null ? "-" : formatBytes(it.lagBytes),
    it.lsn ?? "-",
    it.node ?? "-",
  ];
}

function ago({ observedAt }: ClusterReport, time: string): string {
  return `${formatDuration(Date.parse(observedAt) - Date.parse(time))} ago`;
}

function archiveRows(report: ClusterReport): string[][] {
  const { state, location, lastArchivedWal, lastArchivedAt, waitingFiles, missingFiles } = report.archive;
  const details = [
    ...(lastArchivedWal && lastArchivedAt ? [`last ${lastArchivedWal}, ${ago(report, lastArchivedAt)}`] : []),
    ...(waitingFiles === null ? [] : [`${plural(waitingFiles, "file")} waiting`]),
    ...(missingFiles ? [`${missingFiles} missing`] : []),
  ];
  return [
    ["Archive", location ? `${state}: ${location}` : state],
    ...(details.length ? [["", details.join("; ")]] : []),
  ];
}

function recoveryRows(report: ClusterReport): string[][] {
  const { from, to, lastBackupAt } = report.recovery;
  const last = ["Last backup", lastBackupAt ? `${lastBackupAt}, ${ago(report, lastBackupAt)}` : "none"];
  if (!from) return [last, ["Recovery window", "none"]];
  return [
    last,
    ["Recovery window", `${from} to ${to ?? "unknown"}`],
    ["", `${ago(report, from)} [${renderTimeline(report, from)}] now`],
    ["", "B backup, x failed backup, = recoverable, . not archived yet, ? unknown"],
  ];
}

const timelineWidth = 48;

function renderTimeline({ recovery, observedAt }: ClusterReport, from: string): string {
  const span = Math.max(1, Date.parse(observedAt) - Date.parse(from));
  const cell = (time: string) =>
    Math.min(timelineWidth - 1, Math.floor(((Date.parse(time) - Date.parse(from)) / span) * timelineWidth));
  const { to, lastBackupAt, backups } = recovery;
  const cells = Array.from({ length: timelineWidth }, (_, at): string => (!to ? "?" : at <= cell(to) ? "=" : "."));
  const times = (phase: string) => backups.filter((it) => it.phase === phase).map((it) => it.at);
  const mark = (symbol: string, all: readonly (string | null)[]) => {
    for (const time of all) if (time && time >= from) cells[cell(time)] = symbol;
  };
  mark("x", times(backupPhases.failed));
  mark("B", [from, lastBackupAt, ...times(backupPhases.completed)]);
  return cells.join("");
}
