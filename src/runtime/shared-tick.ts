import type { Clock } from "../ports/clock.ts";

const tickMs = 1_000;
const ticks = new WeakMap<AbortSignal, { clock: Clock; next: Promise<void> }>();

/**
 * Waits a second at most, or until the signal aborts; never rejects. Loops that share clock and signal share one timer:
 * waking an idle process costs more CPU time than what most of them do then.
 */
export function sharedTick(clock: Clock, signal: AbortSignal): Promise<void> {
  const known = ticks.get(signal);
  if (known?.clock === clock) return known.next;
  const end = (): void => void ticks.delete(signal);
  const next = clock.sleep(tickMs, signal).then(end, end);
  ticks.set(signal, { clock, next });
  return next;
}
