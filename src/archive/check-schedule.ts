import { followsInFolder, timelineOf } from "../barman/wal-names.ts";
import type { Clock } from "../ports/clock.ts";
import { parseWalFileName } from "../postgres/wal-name.ts";
import { type Place, placeKey } from "./place.ts";

/** Lets a burst of uploads, such as that after a promotion, cause one check. */
const gatherMs = 5_000;
const firstRetryMs = 15_000;

/** Decides when the primary checks its archive ahead of the regular interval. */
export class CheckSchedule {
  readonly #clock: Clock;
  #early = new AbortController();
  #retryMs = firstRetryMs;
  #previous: { name: string; place: string } | undefined;
  #timeline = 0;
  #hasArchived = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Notes an archived file. A new timeline, another archive or a segment out of sequence may have opened or closed a gap. */
  archived(name: string, archive: Place): void {
    const kind = parseWalFileName(name)?.kind;
    if (kind !== "segment" && kind !== "history") return;
    this.#hasArchived = true;
    this.#timeline = Math.max(this.#timeline, timelineOf(name));
    const place = placeKey(archive);
    const follows = this.#previous?.place === place && followsInFolder(this.#previous.name, name);
    if (kind === "history" || !follows) this.wake();
    this.#previous = { name, place };
  }

  /** The cluster's timeline: its status can lag behind what this instance has archived. */
  timeline(reported: number | undefined): number | undefined {
    return Math.max(this.#timeline, reported ?? 0) || undefined;
  }

  /** Asks for a check soon. A call during a check causes another one. */
  wake(): void {
    this.#early.abort();
  }

  /**
   * Waits until the next check is due, or until `stop` aborts. While the last one left something `unsettled`, the pauses start
   * short and double. Returns false when the interval passed without any archiving.
   */
  async wait(intervalMs: number, unsettled: boolean, stop: AbortSignal): Promise<boolean> {
    const pauseMs = unsettled ? Math.min(intervalMs, this.#retryMs) : intervalMs;
    await this.#clock.sleep(pauseMs, AbortSignal.any([stop, this.#early.signal])).catch(() => undefined);
    const woken = this.#early.signal.aborted;
    if (woken) await this.#clock.sleep(Math.min(intervalMs, gatherMs), stop).catch(() => undefined);
    this.#early = new AbortController();
    this.#retryMs = unsettled && !woken ? pauseMs * 2 : firstRetryMs;
    const isDue = woken || unsettled || this.#hasArchived;
    this.#hasArchived = false;
    return isDue;
  }
}
