// The outage of a major upgrade: stop the instances, run the Job, then commit to the new version or return to the old one.
// `status.targetPgDataImageInfo` above `status.pgDataImageInfo` marks this time, as with CloudNativePG.

import { clusterName, clusterNamespace } from "../../../api/cluster-facts.ts";
import type { Job } from "../../../api/generated/kubernetes.ts";
import { annotations } from "../../../api/labels.ts";
import { phases } from "../../../api/phases.ts";
import { buildMajorUpgradeJob } from "../../../build/major-upgrade-job.ts";
import { imageMajor } from "../../../postgres/image-version.ts";
import { specMajor } from "../../../schema/admission/default-parameters.ts";
import { archivesWal } from "../../instance/inherited-wal.ts";
import { withCondition } from "../conditions.ts";
import { planTargetRepair } from "../failover.ts";
import { planMissingVolumes, planPodDeletion } from "../healing.ts";
import { reportHealth } from "../health.ts";
import { type ImageInfo, resolveImage } from "../image.ts";
import { planJobDeletion } from "../instance-jobs.ts";
import { isJobComplete, isJobFailed } from "../jobs.ts";
import { draftCluster, flushStatus, type Pass, recordEvent, setPhase, type Wait } from "../pass.ts";
import type { ClassifiedVolumes } from "../volumes.ts";
import { attemptId, failureOf, hasFailedBefore, hasStarted, imageOfJob, isUpgradeObject, reportOf } from "./attempt.ts";

/** Comes before failover and healing, because no instance may start while the Job can touch the primary's volumes. */
export function planConversion(pass: Pass, volumes: ClassifiedVolumes): Wait | null {
  const current = pass.status.pgDataImageInfo;
  if (!current) return null;
  const job = pass.observed.jobs.find(isUpgradeObject);
  if (!job && !pass.status.targetPgDataImageInfo) return null;
  const resolved = resolveImage(pass.cluster, pass.observed);
  const wanted = resolved.kind === "resolved" ? resolved.info : undefined;
  const target = pass.status.targetPgDataImageInfo ?? (job && targetOfJob(job, wanted));
  if (!target || target.majorVersion <= current.majorVersion) return null;
  pass.status = { ...pass.status, image: current.image, targetPgDataImageInfo: target };
  setPhase(pass, phases.majorUpgrade, `Upgrading cluster to major version ${target.majorVersion}`);
  const wantedMajor = wanted?.majorVersion ?? specMajor(pass.cluster) ?? target.majorVersion;
  const isReverted = wantedMajor <= current.majorVersion;
  const next = isReverted ? target : (wanted ?? target);
  if (job?.metadata.deletionTimestamp) return waitFor(`Job ${job.metadata.name} is being deleted`);
  if (job) return followJob(pass, job, { current, target, next, isReverted });
  const straggler = pass.observed.jobPods.find((it) => isUpgradeObject(it) && !hasEnded(it.status?.phase));
  if (straggler) return waitFor(`pod ${straggler.metadata.name} still runs`);
  if (isReverted || hasFailedBefore(pass.cluster, next)) return returnToOld(pass, current);
  pass.status = { ...pass.status, targetPgDataImageInfo: next };
  return stopInstances(pass) ?? createJob(pass, volumes, next);
}

const waitFor = (because: string): Wait => ({ requeueAfterMs: 2_000, because });
const hasEnded = (phase: string | undefined): boolean => phase === "Succeeded" || phase === "Failed";

/** Older versions of CloudNativePG do not write the target down. */
function targetOfJob(job: Job, wanted: ImageInfo | undefined): ImageInfo | undefined {
  const image = imageOfJob(job);
  const majorVersion = imageMajor(image);
  if (image === wanted?.image) return wanted;
  return majorVersion === undefined ? undefined : { image, majorVersion };
}

/** The primary goes first, so that each standby gets all of its WAL and is a complete copy of the old version. */
function stopInstances(pass: Pass): Wait | null {
  const { pods, jobs } = pass.observed;
  if (pods.length === 0 && jobs.length === 0) return null;
  const because = "the instances stop for a major upgrade";
  flushStatus(pass, because);
  const primary = pods.filter((it) => it.metadata.name === pass.status.currentPrimary);
  for (const pod of primary.length > 0 ? primary : pods)
    if (!pod.metadata.deletionTimestamp) planPodDeletion(pass, pod, because);
  for (const job of jobs) if (!job.metadata.deletionTimestamp) planJobDeletion(pass, job, because, false);
  return waitFor(`${[...pods, ...jobs].map((it) => it.metadata.name).join(", ")} must be gone before the upgrade`);
}

function createJob(pass: Pass, volumes: ClassifiedVolumes, target: ImageInfo): Wait {
  planTargetRepair(pass);
  const primary = pass.status.currentPrimary;
  const group = volumes.groups.find((it) => it.instance === primary && !it.missing.includes(it.instance));
  const id = attemptId(pass.cluster, target);
  if (!group) return reportFailure(pass, target, id, `the data volume of primary ${primary} is missing`);
  const reason = `the data of ${primary} is to be converted`;
  flushStatus(pass, reason);
  planMissingVolumes(pass, group);
  const job = buildMajorUpgradeJob(draftCluster(pass), group.serial, pass.observed.operator.context);
  const metadata = { ...job.metadata, annotations: { ...job.metadata.annotations, [annotations.upgradeAttempt]: id } };
  pass.actions.push({ kind: "create", object: { ...job, metadata }, mustOwn: true, reason });
  return waitFor(reason);
}

interface Versions {
  current: ImageInfo;
  /** What the Job converts to. */
  target: ImageInfo;
  /** What a new Job would convert to. */
  next: ImageInfo;
  isReverted: boolean;
}

/** After a Job that was deleted, the old primary takes back whatever it did, and a new Job goes on from there. */
function followJob(pass: Pass, job: Job, { current, target, next, isReverted }: Versions): Wait {
  const remove = (because: string): Wait => {
    flushStatus(pass, because);
    planJobDeletion(pass, job, because, false);
    return waitFor(because);
  };
  const id = job.metadata.annotations?.[annotations.upgradeAttempt];
  const report = reportOf(pass, job);
  if (isJobComplete(job)) {
    const awaitsReport =
      !report && pass.observed.jobPods.some((it) => isUpgradeObject(it) && !hasEnded(it.status?.phase));
    if (awaitsReport) return waitFor(`the result of Job ${job.metadata.name} is not seen yet`);
    if (!isReverted || !report?.isReversible) return commit(pass, current, target, report?.notes ?? "");
  }
  if (isReverted) {
    const message = `Cleaned up failed upgrade job, rolling back to major version ${current.majorVersion}`;
    const wait = remove(message);
    recordEvent(pass, "Normal", "MajorUpgradeRollback", message);
    return wait;
  }
  // It may have stopped at a point from which only the way forward is open.
  if (id === undefined && isJobFailed(job)) return remove("the Job of another operator has failed, and is run again");
  if (next.image !== imageOfJob(job) && !hasStarted(pass, job)) return remove("the Job is for another image");
  const failure = failureOf(pass, job);
  if (failure === undefined) return { requeueAfterMs: 5_000, because: `Job ${job.metadata.name} converts the data` };
  reportFailure(pass, target, id ?? attemptId(pass.cluster, target), failure);
  return remove(`Job ${job.metadata.name} has failed`);
}

/** The cause is written before the Job, which knows it, is deleted. */
function reportFailure(pass: Pass, target: ImageInfo, id: string, cause: string): Wait {
  const { cluster } = pass;
  const where = `-n ${clusterNamespace(cluster)} ${clusterName(cluster)}`;
  const message =
    `The upgrade to PostgreSQL ${target.majorVersion} failed, and the cluster stays on ${pass.status.pgDataImageInfo?.majorVersion}: ` +
    `${cause.trim().replace(/\.$/, "")}. To try again: kubectl annotate cluster ${where} ${annotations.failedMajorUpgrade}-`;
  reportHealth(pass, "MajorUpgradeFailed", [message]);
  flushStatus(pass, message);
  if (cluster.metadata.annotations?.[annotations.failedMajorUpgrade] !== id) {
    const patch = { metadata: { annotations: { [annotations.failedMajorUpgrade]: id } } };
    pass.actions.push({ kind: "patchCluster", patch, reason: "a failed upgrade is not repeated" });
  }
  return waitFor(message);
}

function returnToOld(pass: Pass, current: ImageInfo): Wait {
  const because = `Rolling back to major version ${current.majorVersion}`;
  const { targetPgDataImageInfo: _, ...rest } = pass.status;
  pass.status = rest;
  setPhase(pass, phases.waitingForInstances, because);
  return { requeueAfterMs: 100, because };
}

/** The point of no return. The write fails if the spec has changed since it was read. */
function commit(pass: Pass, current: ImageInfo, target: ImageInfo, notes: string): Wait {
  const { systemID: _, ...rest } = pass.status;
  const backup = archivesWal(pass.cluster) ? "Take a base backup: the earlier ones restore only the old version." : "";
  const message = [`Upgraded from PostgreSQL ${current.majorVersion} to ${target.majorVersion}.`, backup, notes]
    .filter(Boolean)
    .join(" ");
  pass.status = withCondition(
    { ...rest, image: target.image, pgDataImageInfo: target, timelineID: 1 },
    { type: "MajorUpgradeComplete", status: "True", reason: "MajorUpgradeCompleted", message },
    pass.now,
  );
  reportHealth(pass, "MajorUpgradeFailed", []);
  flushStatus(pass, message);
  recordEvent(pass, "Normal", "MajorUpgradeCompleted", message);
  return { requeueAfterMs: 100, because: message };
}
