// When a drill is due.
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { type DrillStatus, drillTimeoutSeconds } from "../../api/restore-drill.ts";
import { nextSlot } from "../backup/schedule.ts";
import { formatSeconds } from "../cluster/timestamps.ts";

/** Number of runs that have a result. */
export function countRuns(status: DrillStatus): number {
  return (status.passedRuns ?? 0) + (status.failedRuns ?? 0);
}

/** The first scheduled time that has been neither run nor skipped, so that missed times add up to one run. */
export function dueMs(drill: RestoreDrill, status: DrillStatus, timeZone: string): number | null {
  const sinceMs = Date.parse(status.lastCheckTime ?? drill.metadata.creationTimestamp ?? "");
  const isFirst = drill.spec.immediate && countRuns(status) === 0;
  return isFirst ? sinceMs : nextSlot(drill.spec.schedule, sinceMs, timeZone);
}

/** The time by which the next result is expected; `undefined` for a suspended drill. */
export function resultDeadline(drill: RestoreDrill): string | undefined {
  const { currentRun, nextScheduleTime, lastCheckTime } = drill.status ?? {};
  if (currentRun) return currentRun.deadline;
  if (drill.spec.suspend) return undefined;
  const due = nextScheduleTime ?? lastCheckTime ?? drill.metadata.creationTimestamp;
  return due && formatSeconds(new Date(Date.parse(due) + drillTimeoutSeconds(drill) * 1000));
}
