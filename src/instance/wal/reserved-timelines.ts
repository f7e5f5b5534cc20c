// A promotion takes the first timeline ID that has no history file. With the archive unreachable, a standby that missed a
// timeline would reuse its ID, and could then never archive. Placeholder files reserve the IDs that the Cluster has seen.

import type { Cluster } from "../../api/generated/cluster.ts";
import { archivesWal } from "../../plan/instance/inherited-wal.ts";
import { formatHistoryName } from "../../postgres/wal-name.ts";
import { lastEarlierTimeline } from "./earlier-timelines.ts";
import { newestTimeline, statusPath, type WalFolder } from "./wal-folder.ts";

const placeholder = "# This timeline was used by another instance and abandoned.\n";

/** Call right before a promotion. PostgreSQL prefers the archive's history file when it can get it. */
export async function reserveTimelines(folder: WalFolder, cluster: Cluster): Promise<void> {
  const { files, paths } = folder;
  const seen = archivesWal(cluster) ? (cluster.status?.timelineID ?? 0) : 0;
  const last = Math.max(seen, await lastEarlierTimeline(files, paths.pgData));
  for (let id = (await newestTimeline(folder)).timeline + 1; id <= last; id++) {
    const name = formatHistoryName(id);
    await files.writeAtomic(`${paths.pgWal}/${name}`, placeholder, 0o600);
    // A recovery finds the latest timeline by counting up, so the archive needs a file for every ID.
    await files.writeAtomic(statusPath(folder, name, "ready"), "", 0o600);
  }
}

/** Removes the placeholders of an interrupted promotion: a standby does not start with one as its latest timeline. */
export async function releaseTimelines(folder: WalFolder): Promise<void> {
  const { files, paths } = folder;
  const histories = (await files.list(paths.pgWal)).filter((name) => name.endsWith(".history"));
  for (const name of histories.reverse()) {
    if ((await files.read(`${paths.pgWal}/${name}`)) !== placeholder) return;
    await files.remove(statusPath(folder, name, "ready"));
    await files.remove(`${paths.pgWal}/${name}`);
  }
}
