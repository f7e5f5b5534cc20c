// One reconcile of a RestoreDrill. A run's Job is created before the status names it, and deleted after the status has its result.
import type { Job, Pod } from "../../api/generated/kubernetes.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { annotations } from "../../api/labels.ts";
import type { DrillStatus, FinishedRun, StartedRun } from "../../api/restore-drill.ts";
import { controllerOf } from "../../build/metadata.ts";
import { formatFieldIssue } from "../../schema/admission/field-issue.ts";
import { validateRestoreDrill } from "../../schema/admission/restore-drill.ts";
import type { BackupEvent } from "../backup/plan-backup.ts";
import { withCondition } from "../cluster/conditions.ts";
import { formatSeconds } from "../cluster/timestamps.ts";
import {
  blocked,
  chooseDrillSource,
  type DrillObstacle,
  type DrillSource,
  type ObservedBackups,
} from "./drill-source.ts";
import { parseRunRecord, type RunRecord, recordRun } from "./plan-run.ts";
import { judgeRun, type RunState } from "./run-outcome.ts";
import { countRuns, dueMs } from "./timetable.ts";

export interface ObservedDrill extends ObservedBackups {
  /** Jobs and pods with the drill's label, whoever owns them. */
  jobs: readonly Job[];
  pods: readonly Pod[];
  /** IANA name of the zone in which the schedule is meant. */
  timeZone: string;
}

export interface DrillPlan {
  status: DrillStatus;
  /** Recorded once the status is written. */
  events?: readonly BackupEvent[];
  /** Jobs of this drill whose result is recorded. */
  remove?: readonly Job[];
  start?: { source: DrillSource; record: RunRecord };
  requeueAfterMs?: number;
}

const historyLength = 10;
/** Also bounds the effect of a change of the wall clock. */
const longestPauseMs = 3_600_000;
const retryMs = 30_000;

/** By UID: a name or a label proves nothing. */
export function isControlledBy(object: Job | Pod, owner: RestoreDrill | Job): boolean {
  return owner.metadata.uid !== undefined && controllerOf(object)?.uid === owner.metadata.uid;
}

export function planDrill(drill: RestoreDrill, observed: ObservedDrill, now: Date): DrillPlan {
  const { reason: _reason, message: _message, ...before } = drill.status ?? {};
  const status: DrillStatus = { ...before, observedGeneration: drill.metadata.generation ?? 0 };
  const jobs = observed.jobs.filter((it) => isControlledBy(it, drill));
  const run = status.currentRun;
  if (run) {
    const job = jobs.find((it) => it.metadata.name === run.job);
    const pod = job && observed.pods.find((it) => isControlledBy(it, job));
    const state = judgeRun(run, job, pod, now);
    if (state.kind === "ended") return finish(status, run, state, now);
    const requeueAfterMs = Math.min(state.giveUpAtMs - now.getTime(), longestPauseMs);
    return { status: { ...status, ...state.problem }, requeueAfterMs };
  }
  const isListed = ({ job, startedAt }: StartedRun): boolean =>
    (status.history ?? []).some((it) => it.job === job && it.startedAt === startedAt);
  const unlisted = jobs.map(parseRunRecord).find((it) => it && !isListed(it.run));
  return unlisted ? begin(status, unlisted) : planIdle(drill, status, { ...observed, jobs }, now);
}

function begin({ nextScheduleTime: _, ...status }: DrillStatus, { run, request }: RunRecord): DrillPlan {
  const message = `Restoring ${run.backup ? `Backup ${run.backup}` : "the latest backup"} in Job ${run.job}`;
  return {
    status: { ...status, phase: "Running", currentRun: run, ...(request && { lastRunRequest: request }) },
    events: [{ type: "Normal", reason: "DrillStarted", message }],
    requeueAfterMs: 0,
  };
}

function finish(
  { currentRun: _, ...status }: DrillStatus,
  run: StartedRun,
  { outcome, at }: RunState & { kind: "ended" },
  now: Date,
): DrillPlan {
  const startMs = Date.parse(run.startedAt);
  // A node's clock may be behind ours, and the scheduled time of this run must not come due again.
  const endMs = Math.max(startMs, at ? Date.parse(at) : now.getTime());
  const finishedAt = formatSeconds(new Date(endMs));
  const durationSeconds = Math.floor((endMs - startMs) / 1000);
  const { reason, message, recoveredLSN, recoveredTime } = outcome;
  const result: FinishedRun = { ...run, ...outcome, result: reason ? "Failed" : "Passed", finishedAt, durationSeconds };
  const condition = { type: "Passed", status: reason ? "False" : "True", reason: reason ?? "Passed", message } as const;
  const point = recoveredLSN ? `, recovered to ${[recoveredLSN, recoveredTime].filter(Boolean).join(" at ")}` : "";
  const summary = `Backup ${run.backup ?? result.backupId ?? "unknown"}, ${durationSeconds} s${point}`;
  return {
    status: {
      ...status,
      ...withCondition({ conditions: status.conditions ?? [] }, condition, now),
      ...(reason
        ? { failedRuns: (status.failedRuns ?? 0) + 1 }
        : { passedRuns: (status.passedRuns ?? 0) + 1, lastSuccessTime: finishedAt }),
      phase: "Scheduled",
      history: [result, ...(status.history ?? [])].slice(0, historyLength),
      // Times that passed during the run are skipped.
      lastCheckTime: finishedAt,
    },
    events: [
      reason
        ? { type: "Warning", reason: "DrillFailed", message: `${reason}: ${message} (${summary})` }
        : { type: "Normal", reason: "DrillPassed", message: `${message} (${summary})` },
    ],
    requeueAfterMs: 0,
  };
}

function planIdle(drill: RestoreDrill, before: DrillStatus, observed: ObservedDrill, now: Date): DrillPlan {
  const { spec } = drill;
  const { nextScheduleTime: _, ...status } = before;
  // Times that passed during a suspension are skipped.
  if (status.phase === "Suspended" && !spec.suspend) status.lastCheckTime = formatSeconds(now);
  const due = spec.suspend ? null : dueMs(drill, status, observed.timeZone);
  if (due !== null) Object.assign(status, { nextScheduleTime: formatSeconds(new Date(due)) });
  const request = drill.metadata.annotations?.[annotations.runRequest];
  const isRequested = Boolean(request) && request !== status.lastRunRequest;
  const isWanted = isRequested || (due !== null && due <= now.getTime());
  const source = findSpecProblem(drill, due) ?? chooseDrillSource(drill, observed);
  const starts = isWanted && source.kind === "source";
  const last = status.history?.[0];
  const kept = spec.keepFailed && last?.result === "Failed" && !starts ? last.job : undefined;
  const isKept = (job: Job): boolean => job.metadata.name === kept && !isAtWork(job, observed.pods);
  const remove = observed.jobs.filter((it) => !it.metadata.deletionTimestamp && !isKept(it));
  if (spec.suspend && !isRequested) return { status: { ...status, phase: "Suspended" }, remove };
  if (source.kind === "blocked") return { ...waitFor(drill, status, source), remove };
  const scheduled: DrillStatus = { ...status, phase: spec.suspend ? "Suspended" : "Scheduled" };
  if (!starts)
    return { status: scheduled, remove, requeueAfterMs: Math.min((due ?? 0) - now.getTime(), longestPauseMs) };
  const [previous] = observed.jobs;
  if (previous) {
    const message = `Job ${previous.metadata.name} of the previous run is being deleted`;
    return { ...waitFor(drill, status, blocked("CleaningUp", message)), events: [], remove };
  }
  const number = countRuns(status) + 1;
  const record = recordRun(drill, source, { number, trigger: isRequested ? "Request" : "Schedule" }, now);
  return { status: scheduled, start: { source, record } };
}

/** A run that was given up is never kept: its pod could still start. */
function isAtWork(job: Job, pods: readonly Pod[]): boolean {
  const pod = pods.find((it) => isControlledBy(it, job));
  return !pod?.status?.containerStatuses?.some((it) => it.state?.terminated);
}

function findSpecProblem(drill: RestoreDrill, due: number | null): DrillObstacle | undefined {
  const issues = validateRestoreDrill(drill).map(formatFieldIssue);
  if (issues.length > 0) return blocked("InvalidSpec", issues.join("; "));
  if (due !== null || drill.spec.suspend) return undefined;
  return blocked("InvalidSpec", `spec.schedule "${drill.spec.schedule}" has no time within five years`);
}

/** The run stays due, and starts once the obstacle is gone. */
export function waitFor(drill: RestoreDrill, status: DrillStatus, { reason, message }: DrillObstacle): DrillPlan {
  // A new cluster has no backup yet, and that is no fault.
  const type = reason === "NoBackup" ? "Normal" : "Warning";
  return {
    status: { ...status, phase: "Waiting", reason, message },
    events: drill.status?.reason === reason ? [] : [{ type, reason: "DrillWaiting", message }],
    requeueAfterMs: retryMs,
  };
}
