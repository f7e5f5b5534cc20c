// How a run ended, from its Job and pod.
import type { Job, Pod } from "../../api/generated/kubernetes.ts";
import { type DrillOutcome, drillFailures, type StartedRun } from "../../api/restore-drill.ts";
import { drillGraceSeconds } from "../../build/drill/drill-job.ts";
import { isJobComplete, isJobFailed } from "../cluster/jobs.ts";
import { containerStatuses, startProblem } from "../cluster/pods.ts";

export type RunState =
  | { kind: "ended"; outcome: DrillOutcome; at?: string | undefined }
  | { kind: "running"; problem: { reason: string; message: string } | undefined; giveUpAtMs: number };

const ended = (outcome: DrillOutcome, at?: string): RunState => ({ kind: "ended", outcome, at });

/** A run passes only on its program's own word. `pod` has to be read after `job`. */
export function judgeRun(run: StartedRun, job: Job | undefined, pod: Pod | undefined, now: Date): RunState {
  const main = pod?.status?.containerStatuses?.find(({ name }) => /^(full|snapshot)-recovery$/.test(name));
  const end = main?.state?.terminated;
  const reported = parseOutcome(end?.message);
  const killed =
    pod &&
    containerStatuses(pod).find((it) => (it.state?.terminated ?? it.lastState?.terminated)?.reason === "OOMKilled");
  if (reported && !reported.reason) return ended(reported, end?.finishedAt);
  if (killed && (end || pod?.status?.phase === "Failed")) {
    const message = `container ${killed.name} ran out of memory; raise its limit in spec.resources or the ObjectStore`;
    return ended({ ...reported, reason: "OutOfMemory", message }, end?.finishedAt);
  }
  if (reported) return ended(reported, end?.finishedAt);
  if (!job) {
    const message = `Job ${run.job} was deleted before its result was read, by someone or because the operator was down`;
    return ended({ reason: "Interrupted", message });
  }
  const problem = pod ? startProblem(pod) : undefined;
  // A program that runs reports its own timeout, which says how far it got.
  const giveUpAtMs = Date.parse(run.deadline) + (main?.state?.running ? drillGraceSeconds * 1000 : 0);
  const failure = job.status?.conditions?.find((it) => it.type === "Failed");
  const isOver = end !== undefined || pod?.status?.phase === "Failed" || isJobFailed(job) || isJobComplete(job);
  if (failure?.reason === "DeadlineExceeded" || (!isOver && now.getTime() >= giveUpAtMs)) {
    const why = problem?.message ?? (pod ? `pod ${pod.metadata.name} was ${pod.status?.phase}` : "the Job had no pod");
    return ended(
      { reason: "TimedOut", message: `no result within spec.timeoutSeconds: ${why}` },
      failure?.lastTransitionTime,
    );
  }
  if (isOver) return ended({ reason: "Interrupted", message: describeEnd(pod) }, end?.finishedAt);
  return { kind: "running", problem, giveUpAtMs };
}

function describeEnd(pod: Pod | undefined): string {
  if (!pod) return "the pod was deleted before it had a result";
  const failed = containerStatuses(pod).find((it) => it.state?.terminated?.exitCode);
  const { exitCode, message } = failed?.state?.terminated ?? {};
  const exit = failed && `container ${failed.name} exited with code ${exitCode}`;
  const details = [pod.status?.message, exit, message?.slice(0, 800)].filter(Boolean);
  return [`pod ${pod.metadata.name} ended without a result`, ...details].join(": ");
}

function parseOutcome(text: string | undefined): DrillOutcome | undefined {
  try {
    const outcome = JSON.parse(text ?? "") as DrillOutcome;
    const isKnown = outcome.reason === undefined || drillFailures.includes(outcome.reason);
    return typeof outcome.message === "string" && isKnown ? outcome : undefined;
  } catch {
    return undefined;
  }
}
