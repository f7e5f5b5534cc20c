import { type CompressionName, parseCompression } from "../../src/barman/compression.ts";
import { type Bench, type BenchOptions, type Figure, median, report } from "../report.ts";
import { backupByUs, dropBackup, type Lab, restoreByUs, withLab } from "./lab.ts";
import { backupByBarman, type Cost, loadFloor, readFloor, reportCosts, restoreByBarman, storeFloor } from "./passes.ts";

/** Without bzip2, which takes both sides minutes: it has to be asked for. */
const usual: readonly string[] = ["gzip", "snappy", "lz4", "none"];

/** Base backups, beside Barman's tool in the same run on the same database. */
export const backupBench: Bench = {
  about:
    "base backup of a database (--size-mb, 2048): seconds, stored bytes and memory, beside barman-cloud-backup 3.19.1",
  run: (runs, options) => forEachCompression(options, (lab, compression) => measureBackups(lab, compression, runs)),
};

/** Base restores, beside Barman's tool in the same run on the same backups. */
export const restoreBench: Bench = {
  about: "base restore of a database (--size-mb, 2048): seconds and memory, beside barman-cloud-restore 3.19.1",
  run: (runs, options) => forEachCompression(options, (lab, compression) => measureRestores(lab, compression, runs)),
};

function forEachCompression(
  { sizeMb, compressions }: BenchOptions,
  work: (lab: Lab, compression: CompressionName | undefined) => Promise<void>,
): Promise<void> {
  return withLab(sizeMb, async (lab) => {
    for (const name of compressions.length > 0 ? compressions : usual) await work(lab, parseCompression(name));
  });
}

async function idOf(lab: Lab, name: string): Promise<string> {
  const shown = await (await lab.barman()).run("backup-show", ["--format", "json", ...lab.destination, name]);
  return (JSON.parse(shown.stdout) as { cloud: { backup_id: string } }).cloud.backup_id;
}

async function measureBackups(lab: Lab, compression: CompressionName | undefined, runs: number): Promise<void> {
  const label = compression ?? "none";
  const ours: Cost[] = [];
  const peer: Cost[] = [];
  const peaks: number[] = [];
  let [ourBytes, peerBytes] = [0, 0];
  for (let run = 0; run < runs; run++) {
    const taken = await backupByUs(lab, compression);
    ours.push(taken.cost);
    peaks.push(taken.peakMb);
    ourBytes = await dropBackup(lab, taken.backupId);
    const name = `peer-${label}-${run}`;
    peer.push(await backupByBarman(await lab.barman(), lab.source, lab.destination, name, compression));
    peerBytes = await dropBackup(lab, await idOf(lab, name));
  }
  const floor = {
    storeFloorSeconds: await storeFloor(lab.store, ourBytes),
    readFloorSeconds: await readFloor(lab.source.server.dataDir),
  };
  const figure = { bench: "backup", context: { ...facts(lab, label, runs), ...rounded(floor) } };
  // Without compression the store is the bound, which `storeFloorSeconds` tells.
  reportCosts({ ...figure, metric: "base backup" }, ours, peer, compression ? { mostRatio: 0.5 } : undefined);
  report({ ...figure, metric: "stored", ours: ourBytes, peer: peerBytes, unit: "bytes", goal: { mostRatio: 1.05 } });
  tellPeak(figure, peaks);
}

async function measureRestores(lab: Lab, compression: CompressionName | undefined, runs: number): Promise<void> {
  const label = compression ?? "none";
  const { backupId } = await backupByUs(lab, compression);
  const ours: Cost[] = [];
  const peer: Cost[] = [];
  const durable: Cost[] = [];
  const peaks: number[] = [];
  const restore = async (sync: boolean) => {
    const { cost, peakMb } = await restoreByUs(lab, backupId, { sync });
    peaks.push(peakMb);
    return cost;
  };
  for (let run = 0; run < runs; run++) {
    ours.push(await restore(false));
    peer.push(await restoreByBarman(await lab.barman(), lab.destination, backupId));
    durable.push(await restore(true));
  }
  const floor = { loadFloorSeconds: await loadFloor(lab.store, lab.source.place, backupId) };
  await dropBackup(lab, backupId);
  const figure = { bench: "restore", context: { ...facts(lab, label, runs), ...rounded(floor) } };
  // Barman's tool leaves it to the server to make the files durable.
  reportCosts({ ...figure, metric: "base restore" }, ours, peer, compression ? { mostRatio: 0.333 } : undefined);
  reportCosts({ ...figure, metric: "base restore, ours made durable" }, durable, peer);
  tellPeak(figure, peaks);
}

function tellPeak({ bench, context }: Pick<Figure, "bench" | "context">, peaks: readonly number[]): void {
  const metric = "peak resident memory";
  const figure = { bench, metric, ours: median(peaks), peer: memoryGoalMb, unit: "MB", goal: { most: memoryGoalMb } };
  report({ ...figure, context: { ...context, peer: "goal" } });
}

const memoryGoalMb = 160;

function facts(lab: Lab, compression: string, runs: number): Record<string, unknown> {
  return { compression, sizeMb: lab.sizeMb, runs, peer: "Barman 3.19.1, same run" };
}

function rounded(values: Record<string, number>): Record<string, number> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Math.round(value * 100) / 100]));
}
