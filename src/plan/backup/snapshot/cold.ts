import { isFenced, parseFencing } from "../../../api/markers.ts";
import { snapshotAnnotations } from "../../../api/volume-snapshot.ts";
import type { ExpectedSnapshot } from "../../../build/volume-snapshots.ts";
import { parseControlData, shutDownStates } from "../../../postgres/control-data.ts";
import { isReadyPod } from "../../cluster/pods.ts";
import { finalize, planCut } from "./cut.ts";
import { fencedAlready, fenceFor, fenceHolder } from "./fence.ts";
import type { SnapshotStep, SnapshotView } from "./steps.ts";

/**
 * Snapshots of a stopped instance (reference: backups §5.4). The control file is the witness: a pod is not ready long before
 * PostgreSQL has written its last page, and a fence may have been lifted and set again between two looks.
 */
export function planCold(view: SnapshotView, expected: readonly ExpectedSnapshot[], controlText: string): SnapshotStep {
  const { backup, cluster, snapshots } = view;
  const instance = backup.status?.instanceID?.podName ?? "";
  const fencing = parseFencing(cluster);
  if (fenceHolder(cluster)?.uid !== backup.metadata.uid) {
    // CloudNativePG's operator, which may have begun this backup, fences without saying for whom, and sets `online` late.
    const isAnothers = backup.status?.online === undefined || snapshots.length > 0;
    const isInherited = isAnothers && fencing.kind === "some" && fencing.names.join() === instance;
    if (isInherited || (fencing.kind === "none" && snapshots.length === 0))
      return { kind: "fence", annotations: fenceFor(backup) };
    if (fencing.kind !== "none") return { kind: "fail", message: fencedAlready };
  }
  const marks = snapshots.map((it) => it.metadata.annotations ?? {});
  const ours = marks.filter((it) => it[snapshotAnnotations.backupUid] !== undefined);
  const cutting = planCut(view, expected, controlText);
  if (cutting && isNeeded(view, instance)) {
    return {
      kind: "fail",
      message: `the backup was given up: the primary is lost or changing, and ${instance} may be needed`,
    };
  }
  // That operator also lifts its fence before it says that all is cut.
  if (cutting || ours.length > 0) {
    if (!isFenced(fencing, instance) || ours.some((it) => it[snapshotAnnotations.controlData] !== controlText)) {
      return {
        kind: "fail",
        message: `${instance} did not stay fenced until all its volumes were cut: take a new backup`,
      };
    }
    if (!shutDownStates.includes(parseControlData(controlText).state ?? "")) {
      return { kind: "retry", because: `PostgreSQL of the fenced ${instance} has not shut down` };
    }
  }
  // An instance is down meanwhile, so even a storage that reports no error has its deadline.
  if (cutting?.kind === "wait") return { ...cutting, kind: "retry" };
  const wal = marks[0]?.[snapshotAnnotations.startWal];
  return cutting ?? finalize(view, expected, wal ? { beginWal: wal, endWal: wal } : {});
}

/** A fenced instance cannot be promoted. */
function isNeeded({ cluster: { status }, primaryPod }: SnapshotView, instance: string): boolean {
  if (status?.currentPrimary === instance) return false;
  return status?.targetPrimary !== status?.currentPrimary || !primaryPod || !isReadyPod(primaryPod);
}
