import { Alarm } from "../lease/alarm.ts";
import { type PoolerContext, withConsole } from "./context.ts";

/** `user` is `spec.pgbouncer.paused`. */
type Holder = "user" | "primary";

const retryMs = 50;
const idleMs = 60_000;

/** Keeps PgBouncer paused for as long as anyone holds the switch, so that nobody lifts another's pause. */
export class PauseSwitch {
  readonly #context: PoolerContext;
  readonly #alarm: Alarm;
  readonly #holders = new Set<Holder>();
  #state: "running" | "unknown" | "paused" = "running";
  /** False for a pause that somebody typed into the admin console. */
  #isOurs = false;
  /** Ends the wait for a PAUSE that nobody wants any more. */
  #unwanted = new AbortController();

  constructor(context: PoolerContext) {
    this.#context = context;
    this.#alarm = new Alarm(context.clock);
  }

  set(holder: Holder, isHeld: boolean): void {
    if (isHeld) this.#holders.add(holder);
    else if (this.#holders.delete(holder) && holder === "user") this.#isOurs = true;
    if (this.#holders.size === 0) this.#unwanted.abort();
    this.#alarm.wake();
  }

  /** Resolves when PgBouncer has closed its last server connection, or when the signal aborts. */
  async drained(signal: AbortSignal): Promise<void> {
    while (this.#state !== "paused" && !signal.aborted) await this.#alarm.nextChange(idleMs, signal);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#context;
    while (!signal.aborted) {
      const isWanted = this.#holders.size > 0;
      try {
        if (isWanted && this.#state !== "paused") await this.#pause(signal);
        else if (!isWanted && this.#state !== "running") await this.#resume(signal);
        else await this.#alarm.sleep(idleMs, signal);
      } catch (error) {
        logger.debug("The admin console did not carry out a command", { error });
        await clock.sleep(retryMs, signal).catch(() => undefined);
      }
    }
  }

  async #pause(signal: AbortSignal): Promise<void> {
    this.#unwanted = new AbortController();
    const wasOurs = this.#isOurs;
    this.#isOurs = true;
    this.#state = "unknown";
    try {
      await withConsole(this.#context, AbortSignal.any([signal, this.#unwanted.signal]), (it) => it.query("PAUSE"));
    } catch (error) {
      if (!String(error).includes("already suspended/paused")) throw error;
      this.#isOurs = wasOurs;
    }
    this.#state = "paused";
    this.#alarm.changed();
  }

  async #resume(signal: AbortSignal): Promise<void> {
    this.#state = "unknown";
    try {
      if (this.#isOurs) await withConsole(this.#context, signal, (it) => it.query("RESUME"));
    } catch (error) {
      if (!String(error).includes("not paused")) throw error;
    }
    this.#isOurs = false;
    this.#state = "running";
  }
}
