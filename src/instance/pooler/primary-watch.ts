import { pauseLimitMs } from "../../api/pooler-pause.ts";
import { mayResume, type PrimaryView } from "../../plan/pooler/pause.ts";
import type { SqlSession } from "../../ports/sql-session.ts";
import { Alarm } from "../lease/alarm.ts";
import type { Applied } from "./configuration.ts";
import type { PoolerContext } from "./context.ts";
import type { PauseSwitch } from "./pause-switch.ts";
import { connectToPrimary, register, viewPrimary } from "./primary-session.ts";

/** The session is replaced this often, so that it follows the Service and never holds up a smart shutdown for long. */
const renewMs = 10_000;
const retryMs = 1_000;
const probeMs = 100;
/** Any role can send notifications; this bounds the queries that they cause. */
const calmMs = 20;
const tooManyConnections = "53300";

/** The pooler's side of a pause: keeps a session on the primary, and pauses PgBouncer when that asks for it. */
export class PrimaryWatch {
  readonly #context: PoolerContext;
  readonly #switch: PauseSwitch;
  readonly #alarm: Alarm;
  #applied: Applied;
  #session: SqlSession | undefined;
  #renewAtMs = 0;
  #failures = 0;
  /** One request causes one pause, however long it stands. */
  #served: string | undefined;

  constructor(context: PoolerContext, pauseSwitch: PauseSwitch, applied: Applied) {
    this.#context = context;
    this.#switch = pauseSwitch;
    this.#applied = applied;
    this.#alarm = new Alarm(context.clock);
  }

  follow(applied: Applied): void {
    this.#applied = applied;
    this.#alarm.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    while (!signal.aborted) {
      if (pauseLimitMs(this.#applied.pooler) === 0) {
        this.#keep(undefined);
        await this.#alarm.sleep(renewMs, signal);
        continue;
      }
      const view = this.#session && (await viewPrimary(this.#session).catch(() => this.#keep(undefined)));
      if (view?.request && view.request !== this.#served) await this.#pause(view, signal);
      else if (clock.monotonicMs() >= this.#renewAtMs) await this.#renew(view?.isAnnounced ?? false, signal);
      else {
        await clock.sleep(calmMs, signal).catch(() => undefined);
        await this.#alarm.sleep(this.#renewAtMs - clock.monotonicMs(), signal);
      }
    }
  }

  /** Replaces the registered session. */
  #keep(session: SqlSession | undefined): undefined {
    if (this.#session && !session) this.#renewAtMs = 0;
    void this.#session?.close();
    this.#session = session;
    return undefined;
  }

  /** Opens a session, and registers it if `isWanted` agrees with what it shows. */
  async #connect(isWanted: (view: PrimaryView) => boolean, signal: AbortSignal): Promise<PrimaryView> {
    const session = await connectToPrimary(this.#context, this.#applied, () => this.#alarm.wake(), signal);
    try {
      const view = await viewPrimary(session);
      if (isWanted(view)) {
        await register(session);
        this.#keep(session);
        this.#renewAtMs = this.#context.clock.monotonicMs() + renewMs;
        this.#failures = 0;
      }
      return view;
    } finally {
      if (this.#session !== session) void session.close();
    }
  }

  async #renew(isAnnounced: boolean, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#context;
    try {
      // A server in recovery cannot notify. It is the designated primary of a replica cluster.
      const { isRecovering } = await this.#connect((view) => !view.isRecovering, signal);
      if (isRecovering) this.#renewAtMs = clock.monotonicMs() + renewMs;
    } catch (error) {
      this.#failures += 1;
      // One failure is no reason to leave: a switchover empties the Service a moment before its request.
      const isBusy = (error as { code?: string }).code === tooManyConnections;
      if (this.#failures > 1 && !isAnnounced && !isBusy) this.#keep(undefined);
      if (this.#failures === 5)
        logger.warning("Cannot reach the primary to learn of switchovers; still trying", { error });
      this.#renewAtMs = clock.monotonicMs() + (this.#failures < 60 ? retryMs : renewMs);
    }
  }

  async #pause(asker: PrimaryView, life: AbortSignal): Promise<void> {
    const { clock, logger, warn } = this.#context;
    const limitMs = pauseLimitMs(this.#applied.pooler);
    const beganMs = clock.monotonicMs();
    const asked = this.#session;
    const over = new AbortController();
    this.#session = undefined;
    this.#served = asker.request;
    this.#renewAtMs = 0;
    logger.info("Pausing for a planned stop of the primary");
    this.#switch.set("primary", true);
    void this.#switch.drained(over.signal).then(() => asked?.close());
    // On a timer of its own, so that no connection attempt can make the pause longer.
    const limit = clock.sleep(limitMs, AbortSignal.any([life, over.signal])).catch(() => undefined);
    await Promise.race([limit, this.#findPrimary(asker, over.signal, life)]);
    over.abort();
    if (life.aborted) return;
    this.#switch.set("primary", false);
    if (this.#session) logger.info("The pause is over", { tookMs: Math.round(clock.monotonicMs() - beganMs) });
    else warn("PauseExpired", `No primary came back within ${limitMs / 1_000} s, so the pause has ended`);
  }

  /** Resolves with a registered session, before PgBouncer resumes: the next switchover then finds this pod. */
  async #findPrimary(asker: PrimaryView, over: AbortSignal, life: AbortSignal): Promise<void> {
    let before: PrimaryView | undefined;
    while (!this.#session && !over.aborted) {
      await this.#context.clock.sleep(probeMs, over).catch(() => undefined);
      const isBack = (view: PrimaryView) => !over.aborted && mayResume(asker, before, view);
      before = await this.#connect(isBack, life).catch(() => undefined);
    }
  }
}
