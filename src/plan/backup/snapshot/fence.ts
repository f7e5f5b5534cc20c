// The fence of a cold backup. The Cluster itself says whose it is, so it is lifted even when the Backup is gone.
import { isBackupExecuting } from "../../../api/backup-phases.ts";
import type { Backup } from "../../../api/generated/backup.ts";
import type { Cluster } from "../../../api/generated/cluster.ts";
import { annotations } from "../../../api/labels.ts";
import { parseFencing } from "../../../api/markers.ts";

/** Annotations of the Cluster that stop the instance of a Backup. */
export function fenceFor({ metadata, status }: Backup): Record<string, string> {
  const instance = status?.instanceID?.podName;
  return {
    [annotations.fencedInstances]: JSON.stringify([instance]),
    [annotations.fencedForBackup]: [instance, metadata.name, metadata.uid].join(" "),
  };
}

/** The instance that is fenced for a Backup, with name and UID of that; `undefined` when none is. */
export function fenceHolder(cluster: Cluster): { instance: string; name: string; uid: string } | undefined {
  const note = cluster.metadata.annotations?.[annotations.fencedForBackup];
  if (note === undefined) return undefined;
  const [instance = "", name = "", uid = ""] = note.split(" ");
  return { instance, name, uid };
}

/** Why a cold backup is refused while a person has fenced something. */
export const fencedAlready =
  "cannot take a cold snapshot of a cluster that has fenced instances: " +
  `remove the annotation ${annotations.fencedInstances}, or set spec.online`;

/**
 * The change of the Cluster's annotations that lifts a fence which no Backup needs any more; `null` when there is none.
 * What a person has fenced meanwhile stays so.
 */
export function planUnfence(cluster: Cluster, backups: readonly Backup[]): Record<string, string | null> | null {
  const holder = fenceHolder(cluster);
  if (!holder) return null;
  const backup = backups.find((it) => it.metadata.uid === holder.uid);
  if (backup && isBackupExecuting(backup.status?.phase) && !backup.metadata.deletionTimestamp) return null;
  const fencing = parseFencing(cluster);
  if (fencing.kind !== "some") return { [annotations.fencedForBackup]: null };
  const others = fencing.names.filter((name) => name !== holder.instance);
  return {
    [annotations.fencedForBackup]: null,
    [annotations.fencedInstances]: others.length > 0 ? JSON.stringify(others) : null,
  };
}
