import { readFileSync } from "node:fs";
import { ticksPerSecond } from "./children-cpu.ts";

/** Seconds that all cores together have been busy. It counts short-lived and detached processes too. */
export function machineCpuSeconds(): number {
  const [, ...fields] = (readFileSync("/proc/stat", "latin1").split("\n")[0] ?? "").split(/ +/);
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = fields.map(Number);
  return (user + nice + system + irq + softIrq) / ticksPerSecond;
}
