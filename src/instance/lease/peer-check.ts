import { ports } from "../../api/constants.ts";
import { healthConditionType } from "../../api/health-conditions.ts";
import { knowsSuccessor, type PromiseRequest } from "../../plan/instance/promise.ts";
import { votersToAsk, type WriteRight } from "../../plan/instance/right-to-write.ts";
import { sharedTick } from "../../runtime/shared-tick.ts";
import type { InstanceContext } from "../instance-context.ts";
import type { ClusterStatusWriter } from "../reconcile/cluster-status.ts";

/** Times in milliseconds. */
const restPauseMs = 10_000;
const answerLimitMs = 5_000;
/** A peer that restarts misses fewer checks in a row than this. */
const failuresToReport = 3;

export interface PeerCheckOptions {
  context: Pick<InstanceContext, "clock" | "logger" | "settings" | "state">;
  podUid: string;
  /** `undefined` while this instance does not depend on its peers' promises. */
  right: () => WriteRight | undefined;
  ask: (question: PromiseRequest, signal: AbortSignal) => Promise<unknown>;
  status: Pick<ClusterStatusWriter, "reportProblem">;
  /** A peer has seen another instance take the Lease. */
  onSuccessor: () => void;
}

/**
 * Tries the path to each voter before it is needed, which also keeps the connection open, and reports what fails. While
 * PostgreSQL is suspended it looks for a successor, so that waiting clients are disconnected early.
 */
export class PeerCheck {
  readonly #options: PeerCheckOptions;
  #failures = new Map<string, { count: number; reason: string }>();

  constructor(options: PeerCheckOptions) {
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, state, logger } = this.#options.context;
    let checkedAt = clock.monotonicMs();
    while (!signal.aborted) {
      await sharedTick(clock, signal);
      const isSuspended = state.suspendedSinceMs !== undefined;
      if (signal.aborted || (!isSuspended && clock.monotonicMs() - checkedAt < restPauseMs)) continue;
      checkedAt = clock.monotonicMs();
      await this.#check(signal);
      if (isSuspended) continue;
      await this.#report(signal).catch((error) => logger.debug("Could not report unreachable peers", { error }));
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { context, ask, podUid, onSuccessor } = this.#options;
    const { namespace, clusterName, podName } = context.settings;
    const right = this.#options.right();
    const before = this.#failures;
    this.#failures = new Map();
    if (!right) return;
    // Every version refuses a promise of no duration, after it has authenticated the caller.
    const question = { cluster: `${namespace}/${clusterName}`, holder: podName, holderUID: podUid, durationMs: 0 };
    const limit = AbortSignal.any([signal, AbortSignal.timeout(answerLimitMs)]);
    await Promise.all(
      votersToAsk(right, podName).map(async (voter) => {
        try {
          const answer = await ask({ ...question, voter, transitions: right.transitions, nonce: "check" }, limit);
          if (knowsSuccessor(answer, podName, right.transitions)) onSuccessor();
        } catch (error) {
          const reason = limit.aborted ? "no answer" : error instanceof Error ? error.message : String(error);
          const earlier = before.get(voter);
          // Each new text would be a new event.
          this.#failures.set(voter, { count: (earlier?.count ?? 0) + 1, reason: earlier?.reason ?? reason });
        }
      }),
    );
  }

  async #report(signal: AbortSignal): Promise<void> {
    const { context, status } = this.#options;
    const { podName } = context.settings;
    const { currentPrimary, conditions } = context.state.cluster?.status ?? {};
    if (currentPrimary !== podName) return;
    const failing = [...this.#failures]
      .filter(([, { count }]) => count >= failuresToReport)
      .map(([name, { reason }]) => `${name} (${reason})`)
      .sort();
    const message =
      failing.length === 0
        ? undefined
        : `${podName} cannot reach the instance manager of ${failing.join(", ")}, so an API server outage would suspend ` +
          `PostgreSQL. Allow TCP port ${ports.status} between the instances in your NetworkPolicy`;
    const reported = conditions?.find((it) => it.type === healthConditionType("PeersUnreachable"))?.message;
    if (message === reported) return;
    await status.reportProblem(
      "PeersUnreachable",
      message,
      AbortSignal.any([signal, AbortSignal.timeout(answerLimitMs)]),
    );
  }
}
