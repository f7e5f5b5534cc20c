import type { ClusterPlan } from "../../plan/cluster/plan-cluster.ts";

const longWaitMs = 120_000;
/** Events expire, so a wait that lasts is reported again after this time, in milliseconds. */
const repeatMs = 600_000;

/** Notices when the reconciles of a cluster keep ending in a wait, also one whose wording keeps changing. */
export class LongWaits {
  readonly #waits = new Map<string, { phase: string | undefined; sinceMs: number; reportAtMs: number }>();

  /** The message to record, if one is due; nothing for a wait that the phase's reason already explains. */
  observe(key: string, plan: ClusterPlan, nowMs: number): string | undefined {
    const { because, settled, requeueAfterMs, status } = plan;
    if (settled || requeueAfterMs === undefined || status.phaseReason?.includes(because)) {
      this.forget(key);
      return undefined;
    }
    const { phase } = status;
    const known = this.#waits.get(key);
    const wait = known && known.phase === phase ? known : { phase, sinceMs: nowMs, reportAtMs: nowMs + longWaitMs };
    this.#waits.set(key, wait);
    if (nowMs < wait.reportAtMs) return undefined;
    wait.reportAtMs = nowMs + repeatMs;
    return `Waiting for over ${Math.floor((nowMs - wait.sinceMs) / 60_000)} minutes: ${because}`;
  }

  forget(key: string): void {
    this.#waits.delete(key);
  }
}
