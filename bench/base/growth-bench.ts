import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseCompression } from "../../src/barman/compression.ts";
import { type Bench, median, report } from "../report.ts";
import { backupByUs, dropBackup, type Measured, restoreByUs, withLab } from "./lab.ts";

const factor = 10;
const filesPerMb = 10;

type Runs = Record<"base backup" | "restore", Measured[]>;

export const growthBench: Bench = {
  about: "base backup and restore (--size-mb) beside our own at a tenth of the size and of the files: time and memory",
  async run(runs, { sizeMb, compressions: [compression = "gzip"] }) {
    const smallMb = Math.max(1, Math.round(sizeMb / factor));
    const small = await measure(smallMb, compression, runs);
    const large = await measure(sizeMb, compression, runs);
    const peer = `ours at ${smallMb} MB and ${smallMb * filesPerMb} added files`;
    const context = { compression, sizeMb, addedFiles: sizeMb * filesPerMb, runs, peer };
    for (const work of ["base backup", "restore"] as const) {
      const compare = (metric: string, unit: string, mostRatio: number, pick: (run: Measured) => number): void => {
        const values = { ours: median(large[work].map(pick)), peer: median(small[work].map(pick)) };
        report({ bench: "growth", metric: `${work}, ${metric}`, ...values, unit, goal: { mostRatio }, context });
      };
      compare("time", "s", factor * 1.1, ({ cost }) => cost.seconds);
      compare("peak resident memory", "MB", 1.15, ({ peakMb }) => peakMb);
    }
  },
};

function measure(sizeMb: number, compression: string, runs: number): Promise<Runs> {
  return withLab(sizeMb, async (lab) => {
    addSmallFiles(join(lab.source.server.dataDir, "base", "900000"), sizeMb * filesPerMb);
    const measured: Runs = { "base backup": [], restore: [] };
    for (let run = 0; run < runs; run++) {
      const taken = await backupByUs(lab, parseCompression(compression));
      measured["base backup"].push(taken);
      measured.restore.push(await restoreByUs(lab, taken.backupId));
      await dropBackup(lab, taken.backupId);
    }
    return measured;
  });
}

/** Files of one page each, like the tables and indexes of a large schema. */
function addSmallFiles(folder: string, count: number): void {
  mkdirSync(folder);
  for (let at = 0; at < count; at++)
    writeFileSync(join(folder, String(20_000 + at)), randomBytes(4096).toString("hex"));
}
