import { defaultConnections } from "../../src/archive/base/ranged-download.ts";
import { setUpPgBackRest } from "../pgbackrest.ts";
import type { Bench, Goal } from "../report.ts";
import { stockBarmanBackup } from "./barman-backup.ts";
import { backupByUs, dropBackup, type Lab, restoreByUs, withLab } from "./lab.ts";
import { type Cost, reportCosts, restoreByBarman } from "./passes.ts";
import { backupByPgBackRest, restoreByPgBackRest } from "./pgbackrest-passes.ts";
import { type LinkProfile, startSlowLink } from "./slow-link.ts";

const profile: LinkProfile = { roundTripMs: 50, bytesPerSecond: 20_000_000 };

export const remoteBench: Bench = {
  about: "gzip backup and restore (--size-mb) at 50 ms and 20 MB/s per connection, beside Barman and pgBackRest",
  run: (runs, { sizeMb }) =>
    withLab(sizeMb, async (lab) => {
      const link = await startSlowLink(lab.s3.port, profile);
      try {
        await measure(lab, link.port, runs);
      } finally {
        link.stop();
      }
    }),
};

async function measure(lab: Lab, port: number, runs: number): Promise<void> {
  const tool = await setUpPgBackRest(lab.s3, lab.source.server);
  const flags = [`--repo1-storage-port=${port}`, `--process-max=${defaultConnections}`];
  const [barman, barmansId] = [await lab.barman(port), await stockBarmanBackup(lab)];
  const ours: Record<"backup" | "restore" | "restoreOfBarmans", Cost[]> = {
    backup: [],
    restore: [],
    restoreOfBarmans: [],
  };
  const pgBackRest: Record<"backup" | "restore", Cost[]> = { backup: [], restore: [] };
  const byBarman: Cost[] = [];
  for (let run = 0; run < runs; run++) {
    const { backupId, cost } = await backupByUs(lab, "gzip", { port, jobs: defaultConnections });
    ours.backup.push(cost);
    pgBackRest.backup.push((await backupByPgBackRest(lab, tool, flags)).cost);
    ours.restore.push((await restoreByUs(lab, backupId, { port })).cost);
    pgBackRest.restore.push(await restoreByPgBackRest(tool, flags));
    ours.restoreOfBarmans.push((await restoreByUs(lab, barmansId, { port })).cost);
    byBarman.push(await restoreByBarman(barman, lab.destination, barmansId));
    await dropBackup(lab, backupId);
  }
  const tell = (metric: string, peer: string, own: readonly Cost[], theirs: readonly Cost[], goal?: Goal): void => {
    const context = { ...profile, connections: defaultConnections, sizeMb: lab.sizeMb, runs, peer };
    reportCosts({ bench: "remote", metric, context }, own, theirs, goal);
  };
  const barmanItself = "Barman 3.19.1 restoring its own backup, without a sync";
  tell("base backup", tool.version, ours.backup, pgBackRest.backup);
  tell("restore", tool.version, ours.restore, pgBackRest.restore, { mostRatio: 1 });
  tell("restore", barmanItself, ours.restore, byBarman, { mostRatio: 0.333 });
  tell("restore of Barman's backup", barmanItself, ours.restoreOfBarmans, byBarman, { mostRatio: 0.333 });
}
