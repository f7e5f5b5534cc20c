// A cluster's restore drills in `status`.
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import type { FinishedRun } from "../../api/restore-drill.ts";
import { resultDeadline } from "../../plan/drill/timetable.ts";
import { formatDuration } from "../terminal.ts";

export interface DrillReport {
  name: string;
  phase: string | null;
  /** What it waits for. */
  message: string | null;
  lastRun: FinishedRun | null;
  lastSuccessAt: string | null;
  nextRunAt: string | null;
  /** When the next result is due at the latest. */
  deadline: string | null;
}

export function reportDrills(drills: readonly RestoreDrill[], cluster: string): DrillReport[] {
  return drills
    .filter(({ spec }) => spec.cluster.name === cluster)
    .map((drill) => ({
      name: drill.metadata.name ?? "",
      phase: drill.status?.phase ?? null,
      message: drill.status?.message ?? null,
      lastRun: drill.status?.history?.[0] ?? null,
      lastSuccessAt: drill.status?.lastSuccessTime ?? null,
      nextRunAt: drill.status?.nextScheduleTime ?? null,
      deadline: resultDeadline(drill) ?? null,
    }));
}

export function drillRows(drills: readonly DrillReport[], ago: (time: string) => string): string[][] {
  return drills.flatMap(({ name, phase, lastRun: run, nextRunAt }) => {
    const took = run && `${ago(run.finishedAt)} in ${formatDuration(run.durationSeconds * 1000)}`;
    const last = run ? `${run.result.toLowerCase()} ${took}` : "no result yet";
    const next = phase === "Scheduled" ? `next ${nextRunAt}` : phase?.toLowerCase();
    const rows = [["Restore drill", [`${name}: ${last}`, next].filter(Boolean).join("; ")]];
    if (!run?.recoveredLSN) return rows;
    const point = [run.recoveredLSN, run.recoveredTime].filter(Boolean).join(", ");
    return [...rows, ["", `recovered backup ${run.backup ?? run.backupId} to ${point}`]];
  });
}
