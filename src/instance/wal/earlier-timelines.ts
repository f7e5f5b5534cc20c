// After a major upgrade the cluster is on timeline 1 again, while its archive may hold the old system's history files. PostgreSQL
// would take the last of them for the latest timeline, and refuse to start.

import type { Files } from "../../ports/files.ts";
import { parseUpgradeOrigin, upgradeOriginFile } from "../../postgres/upgrade-origin.ts";
import { parseWalFileName } from "../../postgres/wal-name.ts";

/** The last timeline of the system before the upgrade; 0 when there was none. */
export async function lastEarlierTimeline(files: Files, pgData: string): Promise<number> {
  return parseUpgradeOrigin(await files.read(`${pgData}/${upgradeOriginFile}`))?.timeline ?? 0;
}

/** For a history file that may be the old system's: the timeline that this system's first promotion takes. */
export async function firstOwnTimeline(files: Files, pgData: string, name: string): Promise<number | undefined> {
  const file = parseWalFileName(name);
  if (file?.kind !== "history" || file.timeline < 2) return undefined;
  const last = await lastEarlierTimeline(files, pgData);
  return file.timeline <= last ? last + 1 : undefined;
}
