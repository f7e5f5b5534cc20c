import { disturbances } from "./calm.ts";
import { healthyWithinMs } from "./scenario.ts";
import type { Finding, Sweep } from "./sweep.ts";

/** How many clusters a sweep checks for needless stops and failovers. */
export const calmSeeds = (seeds: number) => Math.ceil(seeds / 10);

/** The figures of a sweep, as the program prints them. */
export function describeSweep({ from, seeds, acknowledged, longestMs }: Sweep): string {
  return `${seeds} seeds from ${from}: ${acknowledged} writes acknowledged, no violation; healthy again at most ${longestMs / 1_000} s after the last fault`;
}

export interface SimulationReport {
  /** One that broke no promise. */
  swept: Sweep;
  /** By what lies outside of the assumptions. */
  beyond: Readonly<Record<string, Finding | undefined>>;
  /** By the guard that was taken away. */
  caught: Readonly<Record<string, Finding | undefined>>;
}

/** The report as Markdown. */
export function renderSimulation({ swept, beyond, caught }: SimulationReport): string {
  const { from, seeds } = swept;
  return `# Simulated clusters

Written by \`npm run simulate -- --from ${from} --seeds ${seeds} --report\`. Each seed is a cluster of one to three instances whose instance managers and operator run the product's decision functions, over a model of PostgreSQL's replication, the API server and the network,
under random faults. The simulation checks that no two servers acknowledge writes at once, that no acknowledged write is missing where replication is \`required\`, and that the cluster is healthy within
${healthyWithinMs / 1_000} s after the last fault. \`npm run simulate -- --trace SEED\` shows a seed step by step.

${describeSweep(swept)}.

## No needless stop or failover
In ${calmSeeds(seeds)} further clusters one of these happened, and the primary kept its postmaster and its role:

${Object.keys(disturbances)
  .map((name) => `- ${name}`)
  .join("\n")}

## Injected faults

${table(
  ["fault", "clusters"],
  [...swept.clusters].map(([fault, count]) => [fault, String(count)]),
)}

## Outside the assumptions
These faults break a guarantee, which shows that the [assumptions](../guide/safety.md#assumptions) are needed. Every sweep includes them, and then checks only the guarantees of \`required\` replication.

${findings("violated assumption", beyond)}

## With one guard removed
Each guard is removed in turn, to show that the simulation detects its absence. \`npm run simulate -- --without "GUARD" --trace SEED\` shows the violation.

${findings("removed guard", caught)}
`;
}

function findings(head: string, list: Readonly<Record<string, Finding | undefined>>): string {
  const lines = Object.entries(list).map(([name, found]) => [
    name,
    found ? String(found.seed) : "**none**",
    found?.violation ?? "",
  ]);
  return table([head, "first seed", "what happens"], lines);
}

function table(head: readonly string[], lines: readonly (readonly string[])[]): string {
  return [head, head.map(() => "---"), ...lines].map((line) => `| ${line.join(" | ")} |`).join("\n");
}
