import type { Lease } from "../../api/generated/kubernetes.ts";
import { formatMicroTime } from "../../api/micro-time.ts";
import { type LeaseDecision, type LeaseRecord, leaseRequestLimits, planLease } from "../../plan/instance/lease.ts";
import { isKubeError } from "../../ports/kube-api.ts";
import { withTimeLimit } from "../../runtime/time-limit.ts";
import type { Alarm } from "./alarm.ts";
import { type Candidacy, primariesOf } from "./candidacy.ts";
import { giveBack } from "./give-back.ts";
import type { LeaseCopy } from "./lease-copy.ts";
import { readRecord, renewedLease } from "./lease-object.ts";
import type { PrimaryLeaseOptions } from "./options.ts";
import type { OwnRight } from "./own-right.ts";
import type { Tenure } from "./tenure.ts";
import type { Voter } from "./voter.ts";

/** Pause between looks while a promotion waits for the lease. */
const eagerPollMs = 100;
/** Pause between looks of a standby, so that it knows how long the holder has been silent when it is asked to take over. */
const idlePollMs = 500;
/** Pause after a failed request. */
const failurePauseMs = 1_000;

interface LeaseParts {
  tenure: Tenure;
  copy: LeaseCopy;
  right: OwnRight;
  voter: Voter;
  candidacy: Candidacy;
  alarm: Alarm;
}

/** Reads and writes the Lease: follows it as a standby, claims it when it is wanted, and renews it while it is held. */
export class LeaseLoop {
  readonly #options: PrimaryLeaseOptions;
  readonly #tenure: Tenure;
  readonly #copy: LeaseCopy;
  readonly #right: OwnRight;
  readonly #voter: Voter;
  readonly #candidacy: Candidacy;
  readonly #alarm: Alarm;
  readonly #lostHandlers = new Set<(holder: string) => void>();
  #idleLook = new AbortController();

  constructor(options: PrimaryLeaseOptions, parts: LeaseParts) {
    this.#options = options;
    this.#tenure = parts.tenure;
    this.#copy = parts.copy;
    this.#right = parts.right;
    this.#voter = parts.voter;
    this.#candidacy = parts.candidacy;
    this.#alarm = parts.alarm;
  }

  /** Also by a right that was adopted and not renewed since. */
  get #hasRight(): boolean {
    return this.#tenure.heldBefore && this.#right.isKnownTenure;
  }

  onLost(handler: (holder: string) => void): void {
    this.#lostHandlers.add(handler);
  }

  /** A look that is under way for curiosity's sake must not hold up the one that counts. */
  abortIdleLook(): void {
    this.#idleLook.abort();
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const pauseMs = await this.#step(signal);
      await this.#alarm.sleep(pauseMs, signal);
    }
  }

  giveBack(walEnd?: string): Promise<void> {
    return giveBack(
      { ...this.#options, candidacy: this.#candidacy },
      {
        lease: this.#copy.lease,
        record: this.#copy.record,
        attempted: this.#copy.attempted,
        releasedDurationSeconds: this.#tenure.timings.releasedDurationSeconds,
        walEnd,
        released: (record) => this.#notice(record),
      },
    );
  }

  /** One look, or one write; gives the pause before the next. */
  async #step(signal: AbortSignal): Promise<number> {
    const { clock, logger } = this.#options;
    const startedAt = clock.monotonicMs();
    this.#idleLook = new AbortController();
    await this.#tenure.reportEngaged();
    const look = this.#tenure.wanted ? signal : AbortSignal.any([signal, this.#idleLook.signal]);
    try {
      const record = this.#notice(readRecord(await this.#look(look)));
      if (!this.#tenure.isEngaged) return idlePollMs;
      return await this.#act(this.#decide(record), record, signal);
    } catch (error) {
      if (signal.aborted || this.#idleLook.signal.aborted) return 0;
      // Whatever happened, the copy may be outdated.
      this.#copy.forget();
      if (isKubeError(error, "conflict")) return 20;
      this.#tenure.renewing = false;
      if (!this.#tenure.heldBefore) {
        logger.debug("Could not read the primary lease", { error });
        return Math.max(failurePauseMs, this.#tenure.timings.retryPeriodMs);
      }
      const now = clock.monotonicMs();
      logger.warning("Could not renew the primary lease", {
        error,
        rightAgeMs: Math.round(now - (this.#right.right?.basis ?? now)),
      });
      // A request that timed out, or was caught in a pause, has used its period up.
      return Math.max(eagerPollMs, startedAt + this.#tenure.timings.retryPeriodMs - now);
    }
  }

  /** A claim rests on a live read; only an instance that wants nothing goes by the watch. */
  async #look(signal: AbortSignal): Promise<Lease> {
    const known = this.#tenure.held ? this.#copy.lease : undefined;
    return known ?? (this.#tenure.isEngaged ? undefined : this.#copy.watched()) ?? this.#copy.read(signal);
  }

  #notice(record: LeaseRecord): LeaseRecord {
    this.#copy.notice(record);
    if (this.#tenure.heldBefore && this.#candidacy.isOwn(record)) this.#tenure.ownTransitions = record.transitions;
    return record;
  }

  #decide(record: LeaseRecord): LeaseDecision {
    const { podName, podUid, state } = this.#options;
    return planLease({
      me: podName,
      myUid: podUid,
      record,
      heldBefore: this.#tenure.heldBefore,
      ownTransitions: this.#tenure.ownTransitions,
      unchangedMs: this.#copy.unchangedMs ?? 0,
      rightHeld: this.#hasRight,
      leaseDurationMs: this.#tenure.timings.leaseDurationMs,
      currentPrimary: state.cluster?.status?.currentPrimary ?? "",
      clusterOfOne: this.#candidacy.isClusterOfOne,
      promisedMs: this.#voter.promisedMs(record),
      toldReleased: this.#voter.isReleased(record),
      named: this.#candidacy.isNamed(record),
    });
  }

  async #act(decision: LeaseDecision, record: LeaseRecord, signal: AbortSignal): Promise<number> {
    switch (decision.kind) {
      case "renew":
      case "claim":
        // Whether a lease without history may be claimed is told by the Cluster, which an adopted primary may not know yet.
        if (decision.kind === "claim" && !(this.#options.state.cluster && (this.#tenure.wanted || this.#tenure.held)))
          return idlePollMs;
        if (decision.kind === "claim" && !(await this.#mayClaim(record, signal))) return failurePauseMs;
        await this.#write(decision, record, signal);
        return this.#untilNextRenewal();
      case "wait":
        this.#copy.forget();
        return Math.max(10, Math.min(eagerPollMs, decision.afterMs));
      case "refuse":
        // Also who holds it by its own account has to look again: somebody may have changed the record since.
        this.#copy.forget();
        this.#tenure.lastRefusal = decision.reason;
        this.#alarm.changed();
        return idlePollMs;
      case "lost":
        this.#tenure.held = false;
        this.#tenure.heldBefore = false;
        this.#tenure.wanted = false;
        this.#tenure.ownTransitions = undefined;
        this.#right.lose();
        this.#options.logger.error("Another instance took the primary lease", {
          holder: decision.holder || "released",
        });
        for (const handler of this.#lostHandlers) handler(decision.holder);
        this.#alarm.changed();
        return idlePollMs;
      default: {
        const never: never = decision;
        throw new Error(`unknown decision ${JSON.stringify(never)}`);
      }
    }
  }

  /** The period counts from the start of the last write, as the right does, so that a slow answer does not add to it. */
  #untilNextRenewal(): number {
    const now = this.#options.clock.monotonicMs();
    return Math.max(eagerPollMs, (this.#right.right?.basis ?? now) + this.#tenure.timings.retryPeriodMs - now);
  }

  /** Whose right has not ended was the last primary, whatever a Cluster says. */
  async #mayClaim(record: LeaseRecord, signal: AbortSignal): Promise<boolean> {
    if (this.#hasRight) return true;
    const wish = this.#tenure.wish ?? primariesOf(this.#options.state.cluster);
    const obstacle = (await this.#tenure.veto?.(record)) ?? (await this.#candidacy.obstacle(record, wish, signal));
    if (obstacle === undefined) return true;
    this.#copy.forget();
    this.#tenure.lastRefusal = obstacle;
    this.#alarm.changed();
    return false;
  }

  async #write(
    decision: { kind: "renew" } | { kind: "claim"; reason: string },
    record: LeaseRecord,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger, podName, podUid } = this.#options;
    const { leaseDurationMs: durationMs } = this.#tenure.timings;
    const startedAt = clock.monotonicMs();
    const epoch = this.#tenure.epoch;
    const isClaim = decision.kind === "claim";
    const voters = this.#candidacy.presentVoters(record, durationMs);
    const transitions = record.transitions + (isClaim ? 1 : 0);
    await this.#right.beginWrite({ startedAt, voters });
    // It was given up meanwhile, and told of without this write.
    if (epoch !== this.#tenure.epoch) return;
    const now = formatMicroTime(clock.now());
    const renewal = { holder: podName, holderUID: podUid, voters, transitions, durationMs, isClaim, now };
    const { writeMs } = leaseRequestLimits(this.#tenure.timings);
    const lease = renewedLease(this.#copy.lease as Lease, renewal);
    const written = await withTimeLimit(writeMs, signal, (bound) => this.#copy.write(lease, bound));
    if (isClaim && this.#tenure.relisting) {
      this.#tenure.relisting = false;
      this.#tenure.wanted = false;
    }
    if (epoch !== this.#tenure.epoch || (isClaim && !this.#tenure.wanted && !this.#tenure.held)) {
      // Nobody waits for it any more; kept, it would keep everyone else from being primary.
      if (isClaim) await this.giveBack();
      return;
    }
    this.#notice(written);
    this.#right.proved({ startedAt, voters, transitions });
    this.#tenure.heldBefore = true;
    this.#tenure.renewing = true;
    this.#tenure.ownTransitions = transitions;
    if (!this.#tenure.held) {
      this.#tenure.held = true;
      logger.info("Acquired the primary lease", {
        reason: isClaim ? decision.reason : "still held by this pod",
        voters,
      });
    }
    this.#alarm.changed();
  }
}
