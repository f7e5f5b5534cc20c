// Follows a replica that was made from volume snapshots until it has caught up, and replaces it by a clone if it cannot.

import type { PersistentVolumeClaim } from "../../api/generated/kubernetes.ts";
import { annotations } from "../../api/labels.ts";
import { isFenced, parseFencing, parsePvcStatus } from "../../api/markers.ts";
import { phases } from "../../api/phases.ts";
import {
  parseSnapshotReplicaNote,
  type SnapshotReplicaNote,
  snapshotReplicaTimeoutSeconds,
} from "../../api/snapshot-replica.ts";
import { expectedPvcs } from "../../build/pvcs.ts";
import { formatLsn, type Lsn, parseLsn } from "../../postgres/lsn.ts";
import { archivesWal } from "../instance/inherited-wal.ts";
import { refTo } from "./actions.ts";
import { furthest } from "./election.ts";
import { planPodDeletion, planVolumeDeletion } from "./healing.ts";
import { confirmedProblem } from "./health.ts";
import { isPrimaryWell, lastFailures, planJobDeletion } from "./instance-jobs.ts";
import { instanceOfJob, isJobFailed } from "./jobs.ts";
import type { AnsweredInstance } from "./observed.ts";
import { lookAgain, type Pass, recordEvent, setPhase, type Wait } from "./pass.ts";
import { crashingContainer, isReadyPod, postgresContainer } from "./pods.ts";
import { sourceBackup } from "./replica-volumes.ts";
import { snapshotBackups } from "./snapshot-backups.ts";
import { answeringPrimary, isBehindRetainedWal } from "./stale-standbys.ts";
import { formatSeconds } from "./timestamps.ts";

/** A standby that has asked the archive and the primary in vain for this long lacks WAL for good, in seconds. */
const missingWalSeconds = 60;
/** Progress is written down at most this often, in milliseconds. */
const progressMs = 10_000;

interface Replica {
  name: string;
  data: PersistentVolumeClaim;
  note: SnapshotReplicaNote;
  answer: AnsweredInstance | undefined;
}

type Verdict =
  | { kind: "waiting" }
  | { kind: "advanced"; position: Lsn }
  /** From here on it is a standby like any other, whose volumes this file never deletes. */
  | { kind: "released"; caughtUp: boolean }
  | { kind: "failed"; because: string };

/** Records progress and success. It runs before anything can end the reconcile, so that no success goes unnoticed. */
export function followSnapshotReplicas(pass: Pass): void {
  for (const replica of snapshotReplicas(pass)) {
    const { name, note } = replica;
    const verdict = judge(pass, replica);
    lookAgain(pass, 5_000);
    if (verdict.kind === "released") {
      planNote(pass, replica, undefined, `${name} is no longer a new replica`);
      if (verdict.caughtUp)
        recordEvent(pass, "Normal", "SnapshotReplicaReady", `${name} has caught up from Backup ${note.backup}`);
    } else if (verdict.kind === "advanced" && idleMs(pass, replica) >= progressMs) {
      const reached = { reachedLSN: formatLsn(verdict.position), since: formatSeconds(pass.now) };
      planNote(pass, replica, { ...note, ...reached }, `${name} has reached ${reached.reachedLSN}`);
    }
  }
}

/** Gives up a replica that cannot work. The verdict is stored first, so that a restarted operator finishes the removal. */
export function planSnapshotFallback(pass: Pass): Wait | null {
  if (confirmedProblem(pass, "DataDamaged")) planSkip(pass, "existing snapshots may contain the damage");
  if (!isPrimaryWell(pass)) return null;
  for (const replica of snapshotReplicas(pass)) {
    const verdict = judge(pass, replica);
    if (verdict.kind !== "failed") continue;
    const { name, note } = replica;
    const because = `Cloning ${name} from the primary instead of Backup ${note.backup}: ${verdict.because}`;
    planSkip(pass, because);
    setPhase(pass, phases.creatingReplica, because);
    if (note.failure === undefined) {
      planNote(pass, replica, { ...note, failure: verdict.because }, because);
      recordEvent(pass, "Warning", "SnapshotReplicaFailed", because);
    } else planRemoval(pass, replica, because);
    return { requeueAfterMs: 1_000, because };
  }
  return null;
}

function snapshotReplicas(pass: Pass): Replica[] {
  return pass.observed.volumes.flatMap((data) => {
    const note = parseSnapshotReplicaNote(pass.cluster, data);
    if (!note || data.metadata.deletionTimestamp) return [];
    const name = data.metadata.name ?? "";
    const polled = pass.observed.instances.find((it) => it.name === name);
    return [{ name, data, note, answer: polled?.kind === "answered" ? polled : undefined }];
  });
}

function judge(pass: Pass, replica: Replica): Verdict {
  const { name, data, note, answer } = replica;
  const { currentPrimary, targetPrimary, timelineID = note.timeline } = pass.status;
  if (name === currentPrimary || name === targetPrimary) return { kind: "released", caughtUp: false };
  if (isFenced(parseFencing(pass.cluster), name)) return { kind: "released", caughtUp: false };
  const pod = pass.observed.pods.find((it) => it.metadata.name === name && !it.metadata.deletionTimestamp);
  const position = answer ? furthest(answer.status) : (streamedLsn(pass, name) ?? -1n);
  const isBehind = position < (parseLsn(note.targetLSN) ?? 0n);
  // The instance manager keeps the pod unready until it streams.
  if ((pod && isReadyPod(pod)) || (answer?.status.isWalReceiverActive && !isBehind))
    return { kind: "released", caughtUp: true };
  if (note.failure !== undefined) return { kind: "failed", because: note.failure };
  if (position > (parseLsn(note.reachedLSN ?? "") ?? -1n)) return { kind: "advanced", position };
  const because = findFailure(pass, replica);
  if (because === undefined) return { kind: "waiting" };
  // Unseen, it may have received commits from a former primary that the present one lacks.
  const mayBeAhead = parsePvcStatus(data) !== "initializing" && timelineID !== note.timeline;
  if (mayBeAhead && !(position >= 0n && isBehind)) return { kind: "released", caughtUp: false };
  return { kind: "failed", because };
}

function findFailure(pass: Pass, replica: Replica): string | undefined {
  const { name, data } = replica;
  const { jobs, pods, replicaSnapshots } = pass.observed;
  const own = jobs.filter((it) => instanceOfJob(it) === name && !it.metadata.deletionTimestamp);
  const failed = own.filter(isJobFailed);
  if (failed.length > 0) return lastFailures(pass, failed)[0]?.message ?? `job ${failed[0]?.metadata.name} failed`;
  if (parsePvcStatus(data) === "initializing" && own.length === 0 && !sourceBackup(pass, name))
    return "the Backup was deleted";
  const unbound = volumesOf(pass, replica).filter((it) => it.status?.phase !== "Bound");
  for (const source of unbound.flatMap((it) => it.spec?.dataSource?.name ?? [])) {
    const snapshot = replicaSnapshots?.get(source);
    if (replicaSnapshots && (!snapshot || snapshot.metadata.deletionTimestamp))
      return `VolumeSnapshot ${source} was deleted`;
  }
  const pod = pods.find((it) => it.metadata.name === name);
  if (pod && crashingContainer(pod) === postgresContainer) return "PostgreSQL keeps crashing on the restored data";
  const seconds = idleMs(pass, replica) / 1_000;
  const limit = snapshotReplicaTimeoutSeconds(pass.cluster);
  const missing = seconds >= Math.min(limit, missingWalSeconds) ? missingWal(pass, replica) : undefined;
  if (missing !== undefined) return `neither the primary nor the archive provides the WAL at ${formatLsn(missing)}`;
  if (seconds < limit) return undefined;
  const what = unbound[0] ? `PVC ${unbound[0].metadata.name} was not provisioned` : "it made no progress";
  return `${what} for ${limit} s (${annotations.snapshotReplicaTimeoutSeconds})`;
}

/** What the primary knows of a replica, which itself reports nothing before it has replayed to the end of its backup. */
function streamedLsn(pass: Pass, name: string): Lsn | undefined {
  const stream = answeringPrimary(pass)?.status.replicationInfo?.find((it) => it.applicationName === name);
  return parseLsn(stream?.flushLsn ?? "");
}

function missingWal(pass: Pass, { name, note, answer }: Replica): Lsn | undefined {
  if (answer) return isBehindRetainedWal(pass, answer) ? furthest(answer.status) : undefined;
  if (archivesWal(pass.cluster) || note.reachedLSN !== undefined) return undefined;
  const end = parseLsn(sourceBackup(pass, name)?.status?.endLSN ?? "");
  const oldest = parseLsn(answeringPrimary(pass)?.status.cnpgTs?.oldestWalLsn ?? "") ?? 0n;
  return end !== undefined && end < oldest ? end : undefined;
}

function idleMs(pass: Pass, { note }: Replica): number {
  return pass.now.getTime() - Date.parse(note.since) || 0;
}

/** Its volumes that were created with or after the data volume. */
function volumesOf(pass: Pass, { name, data }: Replica): PersistentVolumeClaim[] {
  const names = expectedPvcs(pass.cluster, name).map((it) => it.name);
  return pass.observed.volumes
    .filter(({ metadata }) => names.includes(metadata.name ?? "") && !metadata.deletionTimestamp)
    .filter(({ metadata }) => (metadata.creationTimestamp ?? "") >= (data.metadata.creationTimestamp ?? ""));
}

function planNote(pass: Pass, { data }: Replica, note: SnapshotReplicaNote | undefined, reason: string): void {
  const patch = { metadata: { annotations: { [annotations.snapshotReplica]: note ? JSON.stringify(note) : null } } };
  pass.actions.push({ kind: "patch", target: refTo(data), patch, bestEffort: note?.failure === undefined, reason });
}

/** Rules out every existing Backup, so that the next attempt is a clone and not the next older snapshot. */
function planSkip(pass: Pass, reason: string): void {
  const [newest] = snapshotBackups(pass.cluster, pass.observed.backups.values());
  if (!newest) return;
  const patch = { metadata: { annotations: { [annotations.skipSnapshotsUntil]: newest.metadata.creationTimestamp } } };
  pass.actions.push({ kind: "patchCluster", patch, reason });
}

/** The data volume goes last, because it carries the note. */
function planRemoval(pass: Pass, replica: Replica, reason: string): void {
  const { name, data } = replica;
  const { pods, jobs } = pass.observed;
  const pod = pods.find((it) => it.metadata.name === name && !it.metadata.deletionTimestamp);
  if (pod) planPodDeletion(pass, pod, reason);
  for (const job of jobs) {
    if (instanceOfJob(job) === name && !job.metadata.deletionTimestamp) planJobDeletion(pass, job, reason, false);
  }
  for (const volume of [...volumesOf(pass, replica).filter((it) => it !== data), data])
    planVolumeDeletion(pass, volume, reason);
}
