import { describePause, type Pause } from "../../api/pause.ts";
import type { PostgresStatus } from "../../api/pg-status.ts";
import { describeVolumeFailure } from "../../api/volume-failure.ts";
import { within } from "../../runtime/within.ts";
import type { InstanceContext } from "../instance-context.ts";
import { reportsUnavailable } from "../instance-state.ts";
import type { StatusCollector } from "../status/status.ts";
import { type HttpAnswer, jsonAnswer } from "./http-answer.ts";

/** A primary says that it is slow before the operator gives the call up after 5 s. In milliseconds. */
const slowMs = 3_000;
/** A standby whose volume stalls for this long stops reporting its position, and so is not promoted. */
const standbyStallMs = 10_000;

export interface StatusAnswerDeps {
  context: Pick<InstanceContext, "clock" | "state">;
  status: Pick<StatusCollector, "collect">;
  /** Whether this instance holds the primary Lease, renewed in time or not. */
  isHolder: () => boolean;
  /** What is reported beside the state of PostgreSQL. */
  report: () => PostgresStatus["cnpgTs"];
}

/** Answers `GET /pg/status`, also when PostgreSQL or its disk cannot. */
export async function answerStatus(deps: StatusAnswerDeps): Promise<HttpAnswer> {
  const { state, clock } = deps.context;
  if (state.silentVolumes) {
    const silentMs = clock.monotonicMs() - state.silentVolumes.sinceMs;
    return jsonAnswer(503, describeVolumeFailure(state.silentVolumes.folders, silentMs));
  }
  const pause = findPause(deps);
  if (pause) return jsonAnswer(503, pause);
  const collecting = deps.status.collect();
  const isPrimary = deps.isHolder() && !reportsUnavailable(state);
  const collected = await (isPrimary ? within(clock, slowMs, collecting.catch(unlessTimeout), undefined) : collecting);
  if (!collected) {
    return jsonAnswer(
      503,
      describePause("slow", slowMs, "PostgreSQL is too busy to answer the status queries in time"),
    );
  }
  return jsonAnswer(200, { ...collected, cnpgTs: { ...collected.cnpgTs, ...deps.report() } });
}

function findPause({ context, isHolder }: StatusAnswerDeps): Pause | undefined {
  const { state, clock } = context;
  const now = clock.monotonicMs();
  if (state.suspendedSinceMs !== undefined) {
    const message = "PostgreSQL is suspended until the primary lease is renewed";
    return describePause("suspended", now - state.suspendedSinceMs, message);
  }
  if (!state.stalledVolumes || reportsUnavailable(state)) return undefined;
  const { folders, sinceMs } = state.stalledVolumes;
  if (!isHolder() && now - sinceMs < standbyStallMs) return undefined;
  return describePause("volume", now - sinceMs, `writes to ${folders.join(" and ")} do not complete`);
}

function unlessTimeout(error: unknown): undefined {
  const code = (error as { code?: unknown } | undefined)?.code;
  if (code !== "QUERY_TIMEOUT" && code !== "ETIMEDOUT") throw error;
  return undefined;
}
