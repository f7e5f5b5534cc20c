import { cnpgApiVersion } from "../../api/constants.ts";
import type { ObjectMeta } from "../../api/generated/kubernetes.ts";
import { progressReasons } from "../../api/progress-events.ts";
import type { Clock } from "../../ports/clock.ts";
import type { EventSink } from "../../ports/event-sink.ts";
import type { Logger } from "../../ports/logger.ts";
import { formatBytes, formatDuration } from "../../runtime/format-units.ts";

const firstPauseMs = 10_000;
const pauseGrowth = 1.5;
/** Reports become events, of which an object gets 25 and then one in five minutes. The final event must not be crowded out. */
const longestPauseMs = 6 * 60_000;

export interface ProgressDeps {
  clock: Clock;
  logger: Logger;
  onProgress?: ((text: string) => void) | undefined;
}

/** An `onProgress` that records events. A restore drill's Cluster has no UID and gets none: it bears the real cluster's name. */
export function progressEvents(
  events: EventSink,
  kind: keyof typeof progressReasons,
  { namespace = "", name = "", uid }: ObjectMeta,
): (message: string) => void {
  return (message) => {
    if (!uid) return;
    events.record(
      { apiVersion: cnpgApiVersion, kind, namespace, name, uid },
      { type: "Normal", reason: progressReasons[kind], message },
    );
  };
}

/** Reports how far a copy is: after ten seconds, then at growing intervals. A short copy reports nothing. */
export class ProgressMeter {
  readonly #deps: ProgressDeps;
  readonly #work: string;
  readonly #totalBytes: number;
  readonly #startMs: number;
  #doneBytes = 0;
  #pauseMs = firstPauseMs;
  #dueMs = firstPauseMs;

  /** `totalBytes` may be an estimate. */
  constructor(work: "base backup" | "restore", totalBytes: number, deps: ProgressDeps) {
    this.#deps = deps;
    this.#work = work;
    this.#totalBytes = totalBytes;
    this.#startMs = deps.clock.monotonicMs();
  }

  /** Passes the chunks on and counts them. */
  async *count(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      this.#doneBytes += chunk.length;
      const elapsedMs = this.#deps.clock.monotonicMs() - this.#startMs;
      if (elapsedMs >= this.#dueMs && this.#doneBytes > 0) this.#report(elapsedMs);
      yield chunk;
    }
  }

  #report(elapsedMs: number): void {
    this.#pauseMs = Math.min(this.#pauseMs * pauseGrowth, longestPauseMs);
    this.#dueMs = elapsedMs + this.#pauseMs;
    const [doneBytes, totalBytes] = [this.#doneBytes, this.#totalBytes];
    const bytesPerSecond = Math.ceil((doneBytes * 1000) / elapsedMs);
    // A database that has grown beyond the estimate leaves nothing to predict from.
    const secondsLeft = doneBytes <= totalBytes ? Math.ceil((totalBytes - doneBytes) / bytesPerSecond) : undefined;
    this.#deps.logger.info(`${this.#work} in progress`, { doneBytes, totalBytes, bytesPerSecond, secondsLeft });
    const [done, total, rate] = [doneBytes, totalBytes, bytesPerSecond].map(formatBytes);
    const percent = Math.floor((doneBytes * 100) / totalBytes);
    this.#deps.onProgress?.(
      secondsLeft === undefined
        ? `${done} at ${rate}/s, more than the expected ${total}`
        : `${done} of ${total} (${percent}%) at ${rate}/s, about ${formatDuration(secondsLeft * 1000)} left`,
    );
  }
}
