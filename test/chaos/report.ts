import type { ChaosRecord } from "./chaos-record.ts";
import type { Fault } from "./fault.ts";

type KnownFault = Pick<Fault, "about" | "stopsLauncher">;

/** What is known of each fault by its name, under the headings of the report. */
export type FaultCatalogue = Readonly<Record<string, Readonly<Record<string, KnownFault>>>>;

const columns = [
  "fault",
  "synchronous",
  "runs",
  "primary",
  "gap",
  "wait",
  "session",
  "overlap",
  "rows acknowledged",
  "lost",
  "healthy again within",
  "load",
];

/** Whether a run broke what is promised in every case, or what `required` replication promises beyond. */
export function brokePromise(
  { overlapSeconds, lost, durability, broken }: ChaosRecord,
  fault: Pick<Fault, "stopsLauncher"> | undefined,
): boolean {
  if (broken !== undefined) return true;
  if (durability === "required") return overlapSeconds > 0 || lost !== 0;
  return overlapSeconds > 0 && fault?.stopsLauncher !== true;
}

/** The report as Markdown: a table for each kind of fault, with a line for each fault and kind of replication. */
export function renderReport(records: readonly ChaosRecord[], catalogue: FaultCatalogue): string {
  const tables = Object.entries(catalogue).flatMap(([kind, faults]) => {
    const lines = Object.entries(faults).flatMap(([name, { about }]) => renderFault(about, ofFault(records, name)));
    return lines.length > 0 ? [`## ${kind}\n\n${renderTable([columns, columns.map(() => "---"), ...lines])}`] : [];
  });
  const known = new Map(Object.values(catalogue).flatMap((faults) => Object.entries(faults)));
  const others = records.filter(({ fault }) => !known.has(fault));
  const notRun = [...known.keys()].filter((name) => ofFault(records, name).length === 0);
  const bad = records.filter((record) => brokePromise(record, known.get(record.fault)));
  return `# Faults on the local Kubernetes

\`npm run chaos\` writes this page from [runs.jsonl](runs.jsonl), which holds every run of the current fencing design, including failed ones. Each run has three instances on three nodes, with default settings unless its row says otherwise. Two clients write: one opens a connection to the \`-rw\` Service for each row, and one keeps a session that was open on the primary before the fault. Times are in seconds, the worst of a row's runs.

| Column | Meaning |
| --- | --- |
| primary | *survived*: the same postmaster and the same session. *kept*: the same instance is the primary in the end. *replaced*: another one is |
| gap | Longest time without an acknowledged write through the Service. It includes a fault that blocks all writes, such as a full disk. The connect timeout is 1 s, so under saturation it also includes slow connections |
| wait | Longest commit latency of the open session, for faults that it must survive |
| session | How long after the fault began the open session still had commits acknowledged |
| overlap | How long it still had commits acknowledged after another server had acknowledged one: split brain. It must be 0, except with asynchronous replication when a container is [frozen past its Lease](../guide/safety.md#limits) |
| lost | Acknowledged rows that are missing in the end. It must be 0 with \`required\` replication |
| load | One-minute load average of the machine that runs all nodes and the control plane. Far above the number of cores, times are longer than on real nodes |

${records.length} runs, ${bad.length} of which violated a guarantee${bad.length > 0 ? " (last section)" : ""}.${others.length > 0 ? ` ${others.length} are of faults that are no longer injected.` : ""}${notRun.length > 0 ? ` Not run with this design: ${notRun.map((name) => `\`${name}\``).join(", ")}.` : ""}

${[...tables, ...(bad.length > 0 ? [renderBroken(bad)] : [])].join("\n\n")}
`;
}

function ofFault(records: readonly ChaosRecord[], name: string): ChaosRecord[] {
  return records.filter(({ fault }) => fault === name);
}

function renderFault(about: string, records: readonly ChaosRecord[]): string[][] {
  return (["none", "required"] as const).flatMap((durability) => {
    const runs = records.filter((record) => record.durability === durability);
    if (runs.length === 0) return [];
    const waits = runs.flatMap(({ waitSeconds }) => waitSeconds ?? []);
    const most = (pick: (run: ChaosRecord) => number) => number(Math.max(...runs.map(pick)));
    return [
      [
        about,
        durability,
        String(runs.length),
        [...new Set(runs.map(renderPrimary))].join(", "),
        most(({ gapSeconds }) => gapSeconds),
        number(waits.length > 0 ? Math.max(...waits) : undefined),
        most(({ sessionSeconds }) => sessionSeconds),
        most(({ overlapSeconds }) => overlapSeconds),
        String(runs.reduce((sum, { acknowledged }) => sum + acknowledged, 0)),
        renderLost(runs),
        most(({ healthySeconds }) => healthySeconds),
        most(({ load }) => load),
      ],
    ];
  });
}

function renderPrimary({ moved, waitSeconds, broken }: ChaosRecord): string {
  if (moved) return "replaced";
  return waitSeconds !== undefined && broken === undefined ? "survived" : "kept";
}

/** A run after which nobody could tell is not one that lost nothing. */
function renderLost(runs: readonly ChaosRecord[]): string {
  const sum = runs.reduce((total, { lost }) => total + (lost ?? 0), 0);
  const unknown = runs.filter(({ lost }) => lost === null).length;
  return unknown > 0 ? `${sum}, unknown in ${unknown}` : String(sum);
}

function renderBroken(records: readonly ChaosRecord[]): string {
  const rows = records.map(({ fault, durability, date, commit, overlapSeconds, lost, broken }) => [
    fault,
    durability,
    date,
    commit,
    number(overlapSeconds),
    lost === null ? "unknown" : String(lost),
    (broken ?? "").replaceAll("|", "\\|").replaceAll("\n", " "),
  ]);
  const head = ["fault", "synchronous", "date", "commit", "overlap", "lost", "other failure"];
  return `## Runs that violated a guarantee\n\n${renderTable([head, head.map(() => "---"), ...rows])}`;
}

const number = (value: number | undefined) => (value === undefined ? "–" : value.toFixed(1));

const renderTable = (rows: readonly (readonly string[])[]) =>
  rows.map((cells) => `| ${cells.join(" | ")} |`).join("\n");
