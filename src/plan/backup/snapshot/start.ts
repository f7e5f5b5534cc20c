import type { Backup } from "../../../api/generated/backup.ts";
import type { Cluster } from "../../../api/generated/cluster.ts";
import { parseFencing } from "../../../api/markers.ts";
import type { AnsweredInstance } from "../../cluster/observed.ts";
import { labelLimit } from "../backup-names.ts";
import { backupTarget } from "../choose-pod.ts";
import { fencedAlready } from "./fence.ts";
import { isOnline } from "./steps.ts";

/** How long a cold backup waits for a standby before it stops the primary instead, in milliseconds. */
const standbyPatienceMs = 300_000;

/** Why snapshots cannot be taken, known before any instance is touched; `null` when they can. */
export function refuseSnapshots(backup: Backup, cluster: Cluster): string | null {
  if ((backup.metadata.name ?? "").length > labelLimit) {
    return `metadata.name becomes a label of the snapshots, which holds ${labelLimit} characters: shorten it, or that of the ScheduledBackup`;
  }
  return !isOnline(backup, cluster) && parseFencing(cluster).kind !== "none" ? fencedAlready : null;
}

/** Why the chosen instance is not to be stopped just now; `null` when it may be. `backups` are all of the namespace. */
export function postponeCold(
  backup: Backup,
  cluster: Cluster,
  chosen: AnsweredInstance,
  backups: readonly Backup[],
  now: Date,
): string | null {
  const { currentPrimary, targetPrimary } = cluster.status ?? {};
  if (currentPrimary !== targetPrimary) return "the primary is changing";
  if (chosen.status.mightBeUnavailable) return `${chosen.name} is not running`;
  if (chosen.name !== currentPrimary || cluster.spec.instances === 1 || backupTarget(backup, cluster) === "primary")
    return null;
  // The standby may just be coming back from the backup before this one.
  const ends = backups
    .filter((it) => it.spec.cluster.name === cluster.metadata.name)
    .map((it) => it.status?.reconciliationTerminatedAt);
  const isRecent = (time = "") => now.getTime() - Date.parse(time) < standbyPatienceMs;
  return [backup.metadata.creationTimestamp, ...ends].some(isRecent)
    ? "no standby streams; the primary is stopped instead after five minutes"
    : null;
}
