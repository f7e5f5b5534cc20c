import { readdirSync, readFileSync } from "node:fs";

/** CPU time of a process's threads so far, in seconds. The scheduler's count is exact, that of `stat` only a sample. */
export function cpuSeconds(pid: number): number {
  const nanoseconds = readdirSync(`/proc/${pid}/task`).map((task) =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, "latin1"), 10),
  );
  return nanoseconds.reduce((sum, it) => sum + it, 0) / 1e9;
}

/** Resident set of a process, now and at its largest, in MB. */
export function residentMb(pid: number): { now: number; peak: number } {
  const status = readFileSync(`/proc/${pid}/status`, "latin1");
  const field = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(status)?.[1]) / 1024;
  return { now: field("VmRSS"), peak: field("VmHWM") };
}
