import { planSuspension } from "../../plan/instance/suspension.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Logger } from "../../ports/logger.ts";
import type { FenceState, Supervisor } from "../../ports/postmaster-host.ts";
import type { InstanceState } from "../instance-state.ts";
import type { PrimaryLease } from "./primary-lease.ts";

/** Pause between the signs of life that keep the launcher from killing a suspended PostgreSQL, in milliseconds. */
const holdPauseMs = 1_000;
/** While nothing is suspended they only fetch the launcher's clock; after the first few, this often is enough. */
const clockPauseMs = 30_000;
const firstHolds = 15;

export interface SuspensionOptions {
  supervisor: Pick<Supervisor, "suspendAt" | "hold" | "resume" | "onFence">;
  lease: Pick<PrimaryLease, "right" | "rightState" | "rightTimings">;
  state: Pick<InstanceState, "suspendedSinceMs" | "suspensions">;
  clock: Clock;
  logger: Logger;
  /** Whether a stop of PostgreSQL is under way. */
  isStopping: () => boolean;
}

/** Has the launcher suspend PostgreSQL when the right to write ends, and resume it when the Lease is renewed. */
export class Suspension {
  readonly #options: SuspensionOptions;
  /** The launcher's clock minus ours. Reports arrive late, never early, so the largest is the best and errs on the safe side. */
  #offsetMs = Number.NEGATIVE_INFINITY;
  #tenure = -1;
  #heldAt = Number.NEGATIVE_INFINITY;
  #holds = 0;
  #successorSeen = false;
  #doomed = false;

  constructor(options: SuspensionOptions, first: FenceState) {
    this.#options = options;
    this.#take(first);
    options.supervisor.onFence((fence) => this.#take(fence));
  }

  get isSuspended(): boolean {
    return this.#options.state.suspendedSinceMs !== undefined;
  }

  /** Arms the deadline for `ms` after `now`; a pause between reading the clock and the launcher's receipt does not extend it. */
  arm(now: number, ms: number): void {
    const { supervisor, lease } = this.#options;
    supervisor.suspendAt({ ms, atMs: now + ms + this.#offsetMs, graceMs: lease.rightTimings.rightMs });
  }

  noteSuccessor(): void {
    if (this.isSuspended) this.#successorSeen = true;
  }

  /** Resumes PostgreSQL or keeps it suspended; true when it has to be killed instead. */
  settle(): boolean {
    const { supervisor, lease, state, clock, logger, isStopping } = this.#options;
    const { right, rightState } = lease;
    if (state.suspendedSinceMs === undefined || this.#tenure < 0) this.#tenure = right?.transitions ?? -1;
    const now = clock.monotonicMs();
    // Also while nothing is suspended: the answer carries the launcher's clock.
    const isCalm = !this.isSuspended && rightState.kind === "good" && this.#holds >= firstHolds;
    if (now - this.#heldAt >= (isCalm ? clockPauseMs : holdPauseMs)) {
      this.#holds += 1;
      this.#heldAt = now;
      supervisor.hold(lease.rightTimings.rightMs);
    }
    if (state.suspendedSinceMs === undefined) return false;
    if (this.#doomed) return true;
    const decision = planSuspension({
      right,
      rightState,
      tenure: this.#tenure,
      suspendedMs: now - state.suspendedSinceMs,
      stopping: isStopping(),
      successorSeen: this.#successorSeen,
    });
    if (decision.kind === "resume") supervisor.resume();
    if (decision.kind !== "kill") return false;
    logger.error("Killing the suspended PostgreSQL", { reason: decision.reason });
    this.#doomed = true;
    return true;
  }

  #take({ nowMs, suspendedMs }: FenceState): void {
    const { state, clock, logger } = this.#options;
    const now = clock.monotonicMs();
    this.#offsetMs = Math.max(this.#offsetMs, nowMs - now);
    if (suspendedMs === undefined) {
      state.suspendedSinceMs = undefined;
      this.#doomed = false;
      this.#successorSeen = false;
    } else if (!this.isSuspended) {
      state.suspendedSinceMs = now - suspendedMs;
      state.suspensions += 1;
      logger.warning("The right to write has ended: PostgreSQL is suspended until the primary lease is renewed");
    }
  }
}
