import { exitCodeDataDamaged, exitCodeVolumeLost } from "../../api/constants.ts";
import { annotations } from "../../api/labels.ts";
import { isFenced, parseFencing } from "../../api/markers.ts";
import { hasLostDatabases } from "./election.ts";
import { confirmedProblem } from "./health.ts";
import { isPrimaryWell } from "./instance-jobs.ts";
import type { PolledInstance } from "./observed.ts";
import { type Pass, recordEvent, type Wait } from "./pass.ts";
import { hasExitedWith } from "./pods.ts";
import { planInstanceRemoval } from "./removal.ts";
import { snapshotNote } from "./replica-volumes.ts";
import { isBehindRetainedWal } from "./stale-standbys.ts";

/** Time for a stale standby to catch up from the archive, in milliseconds. */
const catchUpMs = 300_000;

/** Removes one standby that cannot recover by itself, so that it is cloned again; only while the primary is ready. */
export function planReclone(pass: Pass): Wait | null {
  const isPrimaryDamaged = pass.observed.instances.some(
    (it) => it.name === pass.status.currentPrimary && it.kind === "answered" && hasLostDatabases(it),
  );
  if (!isPrimaryWell(pass) || isPrimaryDamaged) return null;
  for (const instance of pass.observed.instances) {
    const { name } = instance;
    if (name === pass.status.currentPrimary || isFenced(parseFencing(pass.cluster), name)) continue;
    // Its own fallback also rules out the snapshots, which would otherwise be used again.
    if (snapshotNote(pass, name)) continue;
    const reason = recloneReason(pass, instance);
    if (reason === undefined) continue;
    const because = `Deleting ${name} and its volumes to clone it again: ${reason}`;
    planInstanceRemoval(pass, name, because);
    recordEvent(pass, "Warning", "RecloningInstance", because);
    return { requeueAfterMs: 1_000, because };
  }
  return null;
}

function recloneReason(pass: Pass, instance: PolledInstance): string | undefined {
  if (instance.kind === "silent" && hasExitedWith(instance.pod, exitCodeVolumeLost))
    return "it has lost its WAL or tablespace volume";
  if (pass.cluster.metadata.annotations?.[annotations.recloneStandbys] !== "enabled") return undefined;
  if (instance.kind === "silent") {
    return hasExitedWith(instance.pod, exitCodeDataDamaged) ? "its data directory is damaged" : undefined;
  }
  if (hasLostDatabases(instance)) return "it has lost the files of a database";
  const since = confirmedProblem(pass, "StandbyStale")?.lastTransitionTime;
  const isOverdue = since !== undefined && pass.now.getTime() - Date.parse(since) >= catchUpMs;
  const isStuck = !instance.status.isWalReceiverActive && isBehindRetainedWal(pass, instance);
  return isOverdue && isStuck ? "the primary has removed WAL that it needs" : undefined;
}
