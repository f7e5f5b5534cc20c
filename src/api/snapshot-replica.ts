import type { Cluster } from "./generated/cluster.ts";
import type { PersistentVolumeClaim } from "./generated/kubernetes.ts";
import { parseObject } from "./json-object.ts";
import { annotations } from "./labels.ts";

/** On the data PVC of a replica that was made from volume snapshots, until it has caught up. */
export interface SnapshotReplicaNote {
  /** Name of the Backup. */
  backup: string;
  /** A copy of the PVC that another Cluster adopts is not a new replica. */
  clusterUID: string;
  /** The primary's timeline and LSN when the PVC was created. */
  timeline: number;
  targetLSN: string;
  /** How far the replica has come, and since when (RFC 3339). */
  reachedLSN?: string;
  since: string;
  /** Why it is being replaced by a clone. */
  failure?: string;
}

/** `undefined` for every volume that is not a new replica's, also when its note is unreadable. */
export function parseSnapshotReplicaNote(
  cluster: Cluster,
  volume: PersistentVolumeClaim | undefined,
): SnapshotReplicaNote | undefined {
  const text = volume?.metadata.annotations?.[annotations.snapshotReplica];
  if (!text || volume.spec?.dataSource?.kind !== "VolumeSnapshot") return undefined;
  const note = parseObject(text) as SnapshotReplicaNote | undefined;
  const isWhole = [note?.backup, note?.targetLSN, note?.since].every((it) => typeof it === "string");
  return isWhole && note?.clusterUID === cluster.metadata.uid ? note : undefined;
}

/** Whether new replicas may start from volume snapshots. */
export function usesSnapshotReplicas(cluster: Cluster): boolean {
  return cluster.metadata.annotations?.[annotations.snapshotReplicas] !== "disabled";
}

/** Reads a timeout; `undefined` unless it is a positive whole number. */
export function parseTimeoutSeconds(text: string | undefined): number | undefined {
  return /^[1-9]\d{0,6}$/.test(text ?? "") ? Number(text) : undefined;
}

/** How long a replica from snapshots may make no progress, in seconds. */
export function snapshotReplicaTimeoutSeconds(cluster: Cluster): number {
  return parseTimeoutSeconds(cluster.metadata.annotations?.[annotations.snapshotReplicaTimeoutSeconds]) ?? 900;
}
