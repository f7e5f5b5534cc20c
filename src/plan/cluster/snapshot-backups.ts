// The Backups whose volume snapshots new replicas may start from.
import { clusterName } from "../../api/cluster-facts.ts";
import type { Backup } from "../../api/generated/backup.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import { annotations } from "../../api/labels.ts";
import { usesSnapshotReplicas } from "../../api/snapshot-replica.ts";
import type { ExpectedPvc } from "../../build/pvcs.ts";
import type { ByName } from "./observed.ts";

/** Older ones are not examined: each costs a request, and has more WAL to replay. */
const examined = 3;

/** The cluster's snapshot Backups in any phase that have not been ruled out, newest first. */
export function snapshotBackups(cluster: Cluster, backups: Iterable<Backup>): Backup[] {
  if (!usesSnapshotReplicas(cluster)) return [];
  const skippedUntil = Date.parse(cluster.metadata.annotations?.[annotations.skipSnapshotsUntil] ?? "") || 0;
  const createdAt = ({ metadata }: Backup | Cluster) => Date.parse(metadata.creationTimestamp ?? "") || 0;
  return [...backups]
    .filter((it) => it.spec.cluster.name === clusterName(cluster) && !it.metadata.deletionTimestamp)
    .filter((it) => (it.status?.method ?? it.spec.method) === "volumeSnapshot")
    .filter((it) => createdAt(it) >= createdAt(cluster) && createdAt(it) > skippedUntil)
    .sort((a, b) => createdAt(b) - createdAt(a));
}

/** The completed ones that are worth examining, newest first; those whose data snapshot is gone come last. */
export function candidateBackups(cluster: Cluster, backups: Iterable<Backup>, snapshots: ByName<unknown>): Backup[] {
  const isGone = (backup: Backup) => Number(!snapshots.has(snapshotOf(backup, { role: "PG_DATA" }) ?? ""));
  return snapshotBackups(cluster, backups)
    .filter((it) => it.status?.phase === "completed")
    .sort((a, b) => isGone(a) - isGone(b))
    .slice(0, examined);
}

/** Name of a Backup's snapshot of one volume. */
export function snapshotOf(
  backup: Backup,
  volume: { role: ExpectedPvc["role"]; tablespace?: string },
): string | undefined {
  return backup.status?.snapshotBackupStatus?.elements?.find(
    (it) => it.type === volume.role && (it.tablespaceName || undefined) === volume.tablespace,
  )?.name;
}
