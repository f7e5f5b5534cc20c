import { type CompressionName, parseCompression } from "../../src/barman/compression.ts";
import { type PgBackRest, setUpPgBackRest } from "../pgbackrest.ts";
import { type Bench, median, report } from "../report.ts";
import { backupByUs, dropBackup, type Lab, type Measured, restoreByUs, withLab } from "./lab.ts";
import { type Cost, reportCosts } from "./passes.ts";
import { backupByPgBackRest, restoreByPgBackRest } from "./pgbackrest-passes.ts";

/** pgBackRest's `compress-type` for each of ours. Barman's format has no zstd for base backups, so gzip stands against it. */
const counterparts: Readonly<Record<string, string>> = { gzip: "zst", lz4: "lz4", bzip2: "bz2", none: "none" };
const goal = { mostRatio: 0.8 };

export const pgBackRestBench: Bench = {
  about: "base backup and durable restore (--size-mb) in gzip and lz4, beside pgBackRest with two processes",
  run: (runs, { sizeMb, compressions }) =>
    withLab(sizeMb, async (lab) => {
      const tool = await setUpPgBackRest(lab.s3, lab.source.server);
      for (const name of compressions.length > 0 ? compressions : ["gzip", "lz4"]) {
        await measure(lab, tool, parseCompression(name), runs);
      }
    }),
};

async function measure(lab: Lab, tool: PgBackRest, compression: CompressionName | undefined, runs: number) {
  const peerCompression = counterparts[compression ?? "none"];
  if (!peerCompression) throw new Error(`pgBackRest has no counterpart of ${compression}`);
  const ours: Record<"backups" | "restores", Measured[]> = { backups: [], restores: [] };
  const peer: Record<"backups" | "restores", Cost[]> = { backups: [], restores: [] };
  const stored = { ours: 0, peer: 0 };
  for (let run = 0; run < runs; run++) {
    const taken = await backupByUs(lab, compression);
    ours.backups.push(taken);
    const theirs = await backupByPgBackRest(lab, tool, [`--compress-type=${peerCompression}`]);
    peer.backups.push(theirs.cost);
    ours.restores.push(await restoreByUs(lab, taken.backupId));
    peer.restores.push(await restoreByPgBackRest(tool));
    stored.ours = await dropBackup(lab, taken.backupId);
    stored.peer = theirs.storedBytes;
  }
  const bench = "pgbackrest";
  const context = { compression: compression ?? "none", peerCompression, sizeMb: lab.sizeMb, runs, peer: tool.version };
  for (const [metric, kind] of [
    ["base backup", "backups"],
    ["restore", "restores"],
  ] as const) {
    const peakMb = Math.round(median(ours[kind].map((it) => it.peakMb)));
    const costs = ours[kind].map(({ cost }) => cost);
    reportCosts({ bench, metric, context: { ...context, peakMb } }, costs, peer[kind], goal);
  }
  report({ bench, metric: "stored", ...stored, unit: "bytes", context });
}
