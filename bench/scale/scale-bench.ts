import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { waitFor } from "../../local/process/wait.ts";
import { defaultMonitoringName, instanceName } from "../../src/api/names.ts";
import { phases } from "../../src/api/phases.ts";
import { resources } from "../../src/kube/resources.ts";
import type { World } from "../../test/contract/operator/world.ts";
import { cpuSeconds, residentMb } from "../process-usage.ts";
import { type Bench, median, report } from "../report.ts";
import { type Fleet, startFleet } from "./fleet.ts";
import { serials } from "./seed.ts";
import { startSeededWorld } from "./seeded-world.ts";
import { type ShippedOperator, startShippedOperator } from "./shipped-operator.ts";
import { renewalMs, type SimulatedCluster } from "./simulated-cluster.ts";

/** A healthy cluster is reconciled once a minute, so this holds one reconcile of each. */
const restMs = 60_000;
/** The goals are for this many clusters. */
const goalCount = 1_000;
const ofClusters = 'controller="cluster"';

interface Run {
  count: number;
  runs: number;
  world: World;
  fleet: Fleet;
  operator: ShippedOperator;
  /** Clusters that have not failed over yet; the last ones are the last in the operator's queue. */
  victims: SimulatedCluster[];
}

/**
 * The operator with fleets of simulated clusters. `SCALE_CLUSTERS` lists other sizes, `SCALE_KEEP` names a folder that keeps the
 * seeded data and the log between runs, and `BENCH_NODE_ARGS` adds options of node, such as `--cpu-prof`.
 */
export const scaleBench: Bench = {
  about: "operator memory, CPU, API requests and failover decisions with 100 and 1,000 simulated clusters",
  async run(runs) {
    const counts = (process.env["SCALE_CLUSTERS"] ?? `100,${goalCount}`).split(",").map(Number);
    if (!counts.every((it) => Number.isInteger(it) && it >= 3 * runs)) {
      throw new Error(`SCALE_CLUSTERS must list whole numbers of at least ${3 * runs}, three times --runs`);
    }
    for (const count of counts) await measureFleet(count, runs);
  },
};

async function measureFleet(count: number, runs: number): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "cnpg-ts-scale-"));
  const started: { stop(): Promise<void> }[] = [];
  try {
    progress(`seeding ${count} clusters`);
    const world = await startSeededWorld(count, folder, process.env["SCALE_KEEP"]);
    started.unshift(world);
    progress("starting the instances");
    const fleet = await startFleet(world, folder);
    started.unshift(fleet);
    progress("starting the operator");
    const operator = await startShippedOperator(
      world,
      fleet.relay,
      folder,
      process.env["BENCH_NODE_ARGS"]?.split(" ") ?? [],
    );
    started.unshift(operator);
    const run = { count, runs, world, fleet, operator, victims: [...fleet.members] };
    await measureStart(run);
    await measureRest(run);
    await measureBusyFailovers(run);
    print(run, "operator resident, peak", residentMb(operator.pid).peak, "MB", { most: 400 });
  } finally {
    for (const part of started) await part.stop();
  }
  if (process.env["SCALE_KEEP"]) cpSync(join(folder, "operator.log"), join(process.env["SCALE_KEEP"], "operator.log"));
  // After a failure the logs stay.
  rmSync(folder, { recursive: true, force: true });
}

/** A new operator reads every certificate and writes every Cluster's status. */
async function measureStart(run: Run): Promise<void> {
  const startedAt = performance.now();
  const seconds = (): number => (performance.now() - startedAt) / 1_000;
  const hasBegun = async (): Promise<boolean> => run.fleet.clusters.list().some((it) => it.status?.readyInstances);
  await until(run, "the first reconcile", hasBegun);
  const firstSeconds = seconds();
  await measureFailovers(run, "failover decision after an operator start, worst");
  await settle(run);
  print(run, "operator start until all are reconciled", seconds(), "s", { context: { firstSeconds } });
}

async function measureRest(run: Run): Promise<void> {
  const { operator, fleet, count } = run;
  progress("at rest");
  const sample = async () => ({
    requests: await operator.metric("rest_client_requests_total"),
    reconciles: await operator.metric("controller_runtime_reconcile_total", ofClusters),
    renewals: fleet.members.reduce((sum, it) => sum + it.renewals, 0),
    cpu: cpuSeconds(operator.pid),
    atMs: performance.now(),
  });
  const before = await sample();
  await delay(restMs);
  const after = await sample();
  const seconds = (after.atMs - before.atMs) / 1_000;
  const each = (what: keyof typeof before): number => ((after[what] - before[what]) / count / seconds) * 60;
  const context = { seconds, reconcilesPerClusterAndMinute: each("reconciles") };
  print(run, "operator CPU at rest", (after.cpu - before.cpu) / seconds, "cores", { most: 0.2, context });
  print(run, "operator resident at rest", residentMb(operator.pid).now, "MB", { most: 400 });
  const unit = "per cluster and minute";
  print(run, "operator API requests at rest", each("requests"), unit, { context: { includes: "leader election" } });
  print(run, "Lease renewals", each("renewals"), unit, { context: { due: 60_000 / renewalMs } });
}

/** Every cluster is queued at once, and the standbys of some hold up the workers, as those on a lost node do. */
async function measureBusyFailovers(run: Run): Promise<void> {
  progress("reconciling all clusters");
  const stalled = run.fleet.members.slice(0, Math.min(30, Math.floor(run.count / 3)));
  for (const member of stalled) member.hanging.add(instanceName(member.name, serials.length));
  const body = { metadata: { annotations: { touched: "true" } } };
  const key = { namespace: "cnpg-system", name: defaultMonitoringName };
  await run.world.api.patch(resources.configMaps, key, { type: "merge", body });
  await measureFailovers(run, "failover decision while all reconcile and standbys hang, worst");
  for (const member of stalled) member.hanging.clear();
  await settle(run);
}

async function measureFailovers(run: Run, metric: string): Promise<void> {
  const seconds: number[] = [];
  const queued: number[] = [];
  for (const victim of run.victims.splice(-run.runs).reverse()) {
    queued.push(await run.operator.metric("workqueue_depth", ofClusters));
    seconds.push(await run.fleet.failOver(victim));
  }
  print(run, metric, Math.max(...seconds), "s", { most: 2, context: { median: median(seconds), seconds, queued } });
}

async function settle(run: Run): Promise<void> {
  const unwell = () =>
    run.fleet.clusters
      .list()
      .find(({ status }) => status?.phase !== phases.healthy || status.readyInstances !== serials.length);
  const isIdle = async (): Promise<boolean> =>
    !unwell() && (await run.operator.metric("workqueue_depth", ofClusters)) === 0;
  await until(run, "all clusters healthy and none queued", isIdle).catch((error: unknown) => {
    throw new Error(`not healthy: ${JSON.stringify(unwell())}`, { cause: error });
  });
}

function until({ fleet, operator, count }: Run, what: string, condition: () => Promise<boolean>): Promise<void> {
  const failure = (): string | undefined => fleet.failure() ?? operator.failure();
  return waitFor(what, condition, { timeoutMs: 30_000 + count * 150, everyMs: 200, failure });
}

function print(
  { count }: Run,
  metric: string,
  ours: number,
  unit: string,
  { most, context }: { most?: number; context?: object } = {},
): void {
  const goal = most !== undefined && count === goalCount ? { goal: { most } } : {};
  report({ bench: "scale", metric, ours, peer: Number.NaN, unit, ...goal, context: { clusters: count, ...context } });
}

function progress(text: string): void {
  process.stderr.write(`${Math.round(performance.now() / 1_000)} s: ${text}\n`);
}
