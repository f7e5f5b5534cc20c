// The claims of instances that join an existing cluster: their sizes, and the snapshots that fill them.
import type { Backup } from "../../api/generated/backup.ts";
import type { PersistentVolumeClaim, TypedLocalObjectReference } from "../../api/generated/kubernetes.ts";
import { annotations } from "../../api/labels.ts";
import { parseSnapshotReplicaNote, type SnapshotReplicaNote } from "../../api/snapshot-replica.ts";
import { buildPvc, type ExpectedPvc } from "../../build/pvcs.ts";
import { formatLsn } from "../../postgres/lsn.ts";
import { grownSize, withSize } from "./grown-sizes.ts";
import { draftCluster, type Pass } from "./pass.ts";
import { snapshotOf } from "./snapshot-backups.ts";
import type { ReplicaSource } from "./snapshot-choice.ts";
import { formatSeconds } from "./timestamps.ts";

/** A claim with the size that volumes of its kind have grown to. */
export function buildGrownPvc(
  pass: Pass,
  serial: number,
  expected: ExpectedPvc,
  source?: TypedLocalObjectReference,
): PersistentVolumeClaim {
  const grown = grownSize(pass.observed.volumes, expected);
  const sized = { ...expected, storage: withSize(expected.storage, grown) };
  const volume = buildPvc(draftCluster(pass), serial, sized, pass.observed.operator.context, source ? { source } : {});
  return grown === undefined ? volume : annotate(volume, { [annotations.grownTo]: grown });
}

/** A claim of a new replica. */
export function buildReplicaPvc(
  pass: Pass,
  serial: number,
  expected: ExpectedPvc,
  source: ReplicaSource,
): PersistentVolumeClaim {
  if (source.kind === "clone") return buildGrownPvc(pass, serial, expected);
  const volume = buildGrownPvc(pass, serial, expected, snapshotSource(source.backup, expected));
  if (expected.role !== "PG_DATA") return volume;
  const note: SnapshotReplicaNote = {
    backup: source.backup.metadata.name ?? "",
    clusterUID: pass.cluster.metadata.uid ?? "",
    timeline: source.primary.timeline,
    targetLSN: formatLsn(source.primary.position),
    since: formatSeconds(pass.now),
  };
  // It starts as old as its snapshot, and must not win a failover like that.
  return annotate(volume, {
    [annotations.snapshotReplica]: JSON.stringify(note),
    [annotations.staleUntil]: note.targetLSN,
  });
}

export function snapshotSource(backup: Backup, volume: ExpectedPvc): TypedLocalObjectReference | undefined {
  const name = snapshotOf(backup, volume);
  return name ? { apiGroup: "snapshot.storage.k8s.io", kind: "VolumeSnapshot", name } : undefined;
}

/** The note of a replica from snapshots that has not caught up yet. */
export function snapshotNote(pass: Pass, instance: string): SnapshotReplicaNote | undefined {
  const volume = pass.observed.volumes.find((it) => it.metadata.name === instance);
  return parseSnapshotReplicaNote(pass.cluster, volume);
}

/** The Backup that such a replica starts from, unless it was deleted or replaced by a namesake. */
export function sourceBackup(pass: Pass, instance: string): Backup | undefined {
  const backup = pass.observed.backups.get(snapshotNote(pass, instance)?.backup ?? "");
  const volume = pass.observed.volumes.find((it) => it.metadata.name === instance);
  const isNewer = (backup?.metadata.creationTimestamp ?? "") > (volume?.metadata.creationTimestamp ?? "");
  return isNewer ? undefined : backup;
}

function annotate(volume: PersistentVolumeClaim, added: Record<string, string>): PersistentVolumeClaim {
  return { ...volume, metadata: { ...volume.metadata, annotations: { ...volume.metadata.annotations, ...added } } };
}
