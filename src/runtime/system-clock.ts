import { openSync, readSync } from "node:fs";
import type { Clock } from "../ports/clock.ts";

/** Node clamps longer timers to 1 ms, so a long sleep is cut into pieces. */
const longestTimerMs = 2_000_000_000;

/** Not by `timers/promises`, which builds an error with a stack for each sleep that is cut short, as most time limits are. */
function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const abort = () => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const ring = () => {
      signal?.removeEventListener("abort", abort);
      resolve(ms > longestTimerMs ? sleep(ms - longestTimerMs, signal) : undefined);
    };
    const timer = setTimeout(ring, Math.min(Math.max(ms, 0), longestTimerMs));
    signal?.addEventListener("abort", abort, { once: true });
  });
}

/** The machine's clock. Its monotonic time does not advance while the machine is suspended. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonicMs: () => performance.now(),
  sleep,
};

/**
 * As `systemClock`, but monotonic time counts from boot and includes suspension (10 ms resolution), which is what
 * leases and promises between machines must be measured with.
 */
export const bootClock: Clock = {
  now: () => Date.now(),
  monotonicMs: readUptimeMs,
  sleep,
};

/** Stays open: the kernel writes it anew for each read from its start. */
let uptime: { file: number; bytes: Buffer } | undefined;

function readUptimeMs(): number {
  uptime ??= { file: openSync("/proc/uptime", "r"), bytes: Buffer.alloc(64) };
  const { file, bytes } = uptime;
  const length = readSync(file, bytes, 0, bytes.length, 0);
  return Math.round(Number.parseFloat(bytes.toString("latin1", 0, length)) * 1000);
}
