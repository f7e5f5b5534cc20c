import { backupPhases } from "../../../api/backup-phases.ts";
import type { Backup } from "../../../api/generated/backup.ts";
import { annotations, labels } from "../../../api/labels.ts";
import { snapshotAnnotations, type VolumeSnapshot } from "../../../api/volume-snapshot.ts";
import { present } from "../../../build/present.ts";
import { expectedSnapshots } from "../../../build/volume-snapshots.ts";
import { formatSeconds } from "../../cluster/timestamps.ts";
import { planCold } from "./cold.ts";
import { waitForSnapshots } from "./cut.ts";
import { fenceHolder } from "./fence.ts";
import { planHot } from "./hot.ts";
import { isOnline, type ObservedSnapshots, type SnapshotStep } from "./steps.ts";

/** Names of the VolumeSnapshots that a pass has to read; that of the data volume first. */
export function snapshotNames({
  backup,
  cluster,
  pod,
}: Pick<ObservedSnapshots, "backup" | "cluster" | "pod">): string[] {
  const named =
    backup.status?.snapshotBackupStatus?.elements ?? (cluster && pod ? expectedSnapshots(backup, cluster, pod) : []);
  return named.map((it) => it.name);
}

/** The next step of a backup by volume snapshots that has started (reference: backups §5.2). */
export function planSnapshots(view: ObservedSnapshots): SnapshotStep {
  const { backup, cluster, pod, control } = view;
  for (const snapshot of view.snapshots) {
    const { name, deletionTimestamp } = snapshot.metadata;
    if (!belongsTo(backup, snapshot)) {
      const message = `VolumeSnapshot ${name} already exists and is not of this Backup: give the Backup another name`;
      return { kind: "fail", message };
    }
    if (deletionTimestamp) return { kind: "fail", message: `VolumeSnapshot ${name} was deleted` };
  }
  if (backup.status?.phase === backupPhases.finalizing) return planCompletion(view);
  const instance = backup.status?.instanceID?.podName;
  if (!cluster || !pod) return { kind: "fail", message: `the backup was cut off: pod ${instance} is gone` };
  if (control.kind === "unknown") return { kind: "retry", because: `${instance} does not answer: ${control.reason}` };
  const plan = isOnline(backup, cluster) ? planHot : planCold;
  return plan({ ...view, cluster }, expectedSnapshots(backup, cluster, pod), control.text);
}

function belongsTo(backup: Backup, { metadata }: VolumeSnapshot): boolean {
  const uid = metadata.annotations?.[snapshotAnnotations.backupUid];
  if (uid !== undefined) return uid === backup.metadata.uid;
  const isOfEarlier =
    metadata.annotations?.[snapshotAnnotations.backupEndTime] !== undefined &&
    backup.status?.phase !== backupPhases.finalizing;
  return metadata.labels?.[labels.backupName] === backup.metadata.name && !isOfEarlier;
}

function planCompletion(view: ObservedSnapshots): SnapshotStep {
  const { backup, snapshots } = view;
  const names = snapshotNames(view);
  if (names.length === 0) return { kind: "fail", message: "the status names no volume snapshots" };
  const lost = names.find((name) => !snapshots.some((it) => it.metadata.name === name));
  if (lost) return { kind: "fail", message: `VolumeSnapshot ${lost} was deleted` };
  const waiting = waitForSnapshots(
    snapshots.filter((it) => !it.status?.readyToUse),
    "ready",
  );
  if (waiting) return waiting;
  if (view.cluster && fenceHolder(view.cluster)?.uid === backup.metadata.uid)
    return { kind: "wait", because: "the fence is being lifted" };
  const end = formatSeconds(view.now);
  const marks = present<Record<string, string>>({
    [snapshotAnnotations.backupStartTime]: backup.status?.startedAt,
    [snapshotAnnotations.backupEndTime]: end,
    [snapshotAnnotations.startWal]: backup.status?.beginWal,
    [snapshotAnnotations.endWal]: backup.status?.endWal,
    [annotations.backupLabelFile]: backup.status?.backupLabelFile,
    [annotations.backupTablespaceMapFile]: backup.status?.tablespaceMapFile,
  });
  // That of the data last: it speaks for the whole backup.
  const notes = names.toReversed().map((name) => ({ name, annotations: marks }));
  return {
    kind: "advance",
    notes,
    status: { phase: backupPhases.completed, stoppedAt: end, reconciliationTerminatedAt: end },
  };
}
