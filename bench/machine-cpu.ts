import { readFileSync } from "node:fs";

/** Ticks of the kernel's accounting in a second, on every machine that Linux runs on. */
const ticksPerSecond = 100;

/** Seconds that all cores together have been busy. It counts short-lived and detached processes too. */
export function machineCpuSeconds(): number {
  const [, ...fields] = (readFileSync("/proc/stat", "latin1").split("\n")[0] ?? "").split(/ +/);
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = fields.map(Number);
  return (user + nice + system + irq + softIrq) / ticksPerSecond;
}
