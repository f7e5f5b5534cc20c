import type { SqlRawResult } from "../../ports/sql-session.ts";
import { readRuntimeFacts } from "../../runtime/runtime-facts.ts";
import { addRuntimeMetrics } from "../metrics/runtime-metrics.ts";
import { type Labels, type MetricType, SampleSet } from "../metrics/sample-set.ts";
import { type PoolerContext, withConsole } from "./context.ts";

const shows = ["lists", "pools", "stats"] as const;
type Show = (typeof shows)[number];

const scrapeLimitMs = 5_000;
const labelColumns: readonly string[] = ["database", "user"];
/** CloudNativePG's names for columns. */
const renamed: Readonly<Record<string, string>> = { sv_being_canceled: "sv_wait_cancels" };
/** Series that CloudNativePG exports as 0 when PgBouncer's version lacks the column. */
const poolDefaults: Readonly<Record<string, string>> = { cl_cancel_req: "0", load_balance_hosts: "0" };
const poolModes: readonly string[] = ["session", "transaction", "statement"];

/** Takes the answer to `SHOW LISTS`, `POOLS` or `STATS` by its column names, whatever PgBouncer's version. */
export function addShowSamples(samples: SampleSet, show: Show, { columns, rows }: SqlRawResult): void {
  const add = (name: string, labels: Labels, value: number) => {
    const help = `${name} of PgBouncer's SHOW ${show.toUpperCase()}`;
    const family = { name: `cnpg_pgbouncer_${show}_${renamed[name] ?? name}`, help, type: "gauge" } as const;
    if (!Number.isNaN(value)) samples.add(family, labels, value);
  };
  for (const row of rows) {
    if (show === "lists") {
      add(row[0] ?? "", {}, Number(row[1]));
      continue;
    }
    const cells = columns.map(({ name }, at) => [name, row[at] ?? ""] as const);
    const labels = Object.fromEntries(cells.filter(([name]) => labelColumns.includes(name)));
    const values = { ...(show === "pools" ? poolDefaults : {}), ...Object.fromEntries(cells) };
    for (const [name, text] of Object.entries(values).filter(([it]) => !labelColumns.includes(it))) {
      add(name, labels, name === "pool_mode" ? poolModes.indexOf(text) + 1 || -1 : Number(text));
    }
  }
}

/** Makes the function that answers one scrape. */
export function createPoolerCollector(context: PoolerContext): () => Promise<string> {
  const { clock, logger } = context;
  let collections = 0;
  let errors = 0;
  return async () => {
    const samples = new SampleSet();
    const beganMs = clock.monotonicMs();
    let isUp = true;
    collections += 1;
    try {
      await withConsole(context, AbortSignal.timeout(scrapeLimitMs), async (session) => {
        for (const show of shows) addShowSamples(samples, show, await session.queryRaw(`SHOW ${show}`));
      });
    } catch (error) {
      logger.warning("Could not collect PgBouncer's metrics", { error });
      isUp = false;
      errors += 1;
    }
    const add = (name: string, type: MetricType, help: string, value: number, labels: Labels = {}) =>
      samples.add({ name: `cnpg_pgbouncer_${name}`, help, type }, labels, value);
    const collector = { collector: "Collect.up" };
    const seconds = (clock.monotonicMs() - beganMs) / 1_000;
    add("up", "gauge", "1 when PgBouncer answers", Number(isUp));
    add("last_collection_error", "gauge", "1 when this scrape failed", Number(!isUp));
    add("collections_total", "counter", "Scrapes of PgBouncer", collections);
    add("collection_errors_total", "counter", "Scrapes that failed", errors, collector);
    add("collection_duration_seconds", "gauge", "Duration of this scrape", seconds, collector);
    addRuntimeMetrics(samples, await readRuntimeFacts());
    return samples.render();
  };
}
