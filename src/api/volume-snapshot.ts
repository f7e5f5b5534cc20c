import type { ObjectMeta } from "./generated/kubernetes.ts";

/** What we write and read of `snapshot.storage.k8s.io/v1`, kind VolumeSnapshot. */
export interface VolumeSnapshot {
  apiVersion?: string;
  kind?: string;
  metadata: ObjectMeta;
  spec?: { source: { persistentVolumeClaimName?: string }; volumeSnapshotClassName?: string };
  status?: {
    boundVolumeSnapshotContentName?: string;
    /** When the storage cut it, RFC 3339. */
    creationTime?: string;
    readyToUse?: boolean;
    /** The smallest volume that it can be restored to. */
    restoreSize?: string | number;
    /** The last failure of a controller that goes on trying. */
    error?: { message?: string };
  };
}

/** Whether its content is settled, so that the volume may change again. It may be ready for use only much later. */
export function isCut({ status }: VolumeSnapshot): boolean {
  return Boolean(status?.boundVolumeSnapshotContentName && status.creationTime);
}

/** Label keys that only snapshots have (reference: backups §5.5). */
export const snapshotLabels = {
  majorVersion: "cnpg.io/majorVersion",
  timeline: "cnpg.io/backupTimeline",
  date: "cnpg.io/backupDate",
  month: "cnpg.io/backupMonth",
  year: "cnpg.io/backupYear",
} as const;

/** Annotation keys of snapshots (reference: backups §5.5). */
export const snapshotAnnotations = {
  controlData: "cnpg.io/pgControldata",
  clusterManifest: "cnpg.io/clusterManifest",
  online: "cnpg.io/onlineBackup",
  startWal: "cnpg.io/backupStartWAL",
  endWal: "cnpg.io/backupEndWAL",
  snapshotStartTime: "cnpg.io/snapshotStartTime",
  snapshotEndTime: "cnpg.io/snapshotEndTime",
  backupStartTime: "cnpg.io/backupStartTime",
  /** Only on those of a backup that is complete. */
  backupEndTime: "cnpg.io/backupEndTime",
  /** Ours: snapshots outlive their Backup, whose name may be used again. */
  backupUid: "cnpg-ts.dev/backupUID",
} as const;

/** On a Backup: minutes for which failures of its snapshots are put up with. The first one that is there counts. */
export const deadlineAnnotations = ["cnpg.io/volumeSnapshotDeadline", "backup.cnpg.io/volumeSnapshotDeadline"] as const;
