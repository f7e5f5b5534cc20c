// Making the snapshots and waiting for them: what hot and cold backups have in common.
import { backupPhases } from "../../../api/backup-phases.ts";
import type { Backup } from "../../../api/generated/backup.ts";
import { isCut, snapshotAnnotations, type VolumeSnapshot } from "../../../api/volume-snapshot.ts";
import { buildVolumeSnapshot, type ExpectedSnapshot } from "../../../build/volume-snapshots.ts";
import { formatSeconds } from "../../cluster/timestamps.ts";
import { isOnline, type SnapshotStep, type SnapshotView } from "./steps.ts";

/** The next step towards all these snapshots being cut; `null` when they are. */
export function planCut(
  view: SnapshotView,
  expected: readonly ExpectedSnapshot[],
  controlText: string,
): SnapshotStep | null {
  const { backup, cluster, now } = view;
  const found = ({ name }: ExpectedSnapshot) => view.snapshots.find((it) => it.metadata.name === name);
  const snapshots = expected
    .filter((it) => !found(it))
    .map((it) => {
      const claim = view.claims.find(({ metadata }) => metadata.name === it.volume.name);
      return buildVolumeSnapshot(backup, cluster, it, { claim, controlText, online: isOnline(backup, cluster), now });
    });
  if (snapshots.length > 0) return { kind: "create", snapshots };
  return waitForSnapshots(
    expected.flatMap((it) => found(it) ?? []).filter((it) => !isCut(it)),
    "cut",
  );
}

/** Waits for snapshots that are behind; `null` when there are none. Drivers word errors as they like, so each one may pass. */
export function waitForSnapshots(behind: readonly VolumeSnapshot[], state: "cut" | "ready"): SnapshotStep | null {
  for (const { metadata, status } of behind) {
    if (!status?.error) continue;
    return {
      kind: "retry",
      because: `VolumeSnapshot ${metadata.name}: ${status.error.message || "failed without a message"}`,
    };
  }
  const unseen = behind.find((it) => !it.status);
  if (unseen)
    return { kind: "retry", because: `no snapshot controller has taken up VolumeSnapshot ${unseen.metadata.name}` };
  if (behind.length === 0) return null;
  return { kind: "wait", because: `not ${state} yet: ${behind.map((it) => it.metadata.name).join(", ")}` };
}

/** From here on the instance is not needed: the status holds all that a restore has to know. */
export function finalize(
  view: SnapshotView,
  expected: readonly ExpectedSnapshot[],
  wal: Backup["status"],
): SnapshotStep {
  const elements = expected.map(({ name, volume }) => ({
    name,
    type: volume.role,
    ...(volume.role === "PG_TABLESPACE" ? { tablespaceName: volume.tablespace } : {}),
  }));
  const notes = view.snapshots.map(({ metadata: { name = "" }, status }) => ({
    name,
    annotations: {
      [snapshotAnnotations.snapshotStartTime]: status?.creationTime ?? "",
      [snapshotAnnotations.snapshotEndTime]: formatSeconds(view.now),
    },
  }));
  const online = isOnline(view.backup, view.cluster);
  return {
    kind: "advance",
    notes,
    status: { ...wal, phase: backupPhases.finalizing, online, snapshotBackupStatus: { elements } },
  };
}
