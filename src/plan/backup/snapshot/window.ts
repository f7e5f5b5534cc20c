import { labels } from "../../../api/labels.ts";
import { snapshotAnnotations, type VolumeSnapshot } from "../../../api/volume-snapshot.ts";
import type { MethodWindow } from "../recovery-window.ts";

/** What a cluster's snapshots let be restored: by the ends of the complete backups whose data volume is still there. */
export function snapshotWindow(cluster: string, snapshots: readonly VolumeSnapshot[]): MethodWindow {
  const ends = snapshots
    .map((it) => it.metadata)
    .filter(
      (it) =>
        it.labels?.[labels.cluster] === cluster &&
        it.annotations?.[labels.pvcRole] === "PG_DATA" &&
        !it.deletionTimestamp,
    )
    .map((it) => Date.parse(it.annotations?.[snapshotAnnotations.backupEndTime] ?? ""))
    .filter((ms) => !Number.isNaN(ms))
    .sort((a, b) => a - b);
  return { method: "volumeSnapshot", firstRecoverabilityPointMs: ends[0], lastSuccessfulBackupMs: ends.at(-1) };
}
