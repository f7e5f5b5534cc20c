import type { Clock } from "../../ports/clock.ts";
import type { PingResult } from "../../sql/ping.ts";

/** A postmaster that answers no connection attempt for this long counts as hung, in milliseconds. */
export const hangLimitMs = 60_000;

/** Tells a hung postmaster from a busy one: after a ping has timed out, a second one waits much longer. */
export class HangDetector {
  readonly #clock: Clock;
  readonly #ping: (timeoutMs: number) => Promise<PingResult>;
  #silentSinceMs: number | undefined;
  #isWaiting = false;
  #isHung = false;

  constructor(clock: Clock, ping: (timeoutMs: number) => Promise<PingResult>) {
    this.#clock = clock;
    this.#ping = ping;
  }

  get isHung(): boolean {
    return this.#isHung;
  }

  reset(): void {
    this.#silentSinceMs = undefined;
    this.#isHung = false;
  }

  /** Takes the result of an ordinary ping. Any answer, even a refusal, proves that the postmaster works. */
  async observe(result: PingResult): Promise<void> {
    if (result !== "noResponse") return this.reset();
    this.#silentSinceMs ??= this.#clock.monotonicMs();
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    // A little longer than the limit, because timers may fire early by this clock.
    const late = await this.#ping(hangLimitMs + 100);
    this.#isWaiting = false;
    if (late !== "noResponse") return this.reset();
    const now = this.#clock.monotonicMs();
    this.#isHung = now - (this.#silentSinceMs ?? now) >= hangLimitMs;
  }
}
