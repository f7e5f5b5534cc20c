import { clusterName } from "../../../api/cluster-facts.ts";
import { parseNodeSerial } from "../../../api/markers.ts";
import { parseInstanceSerial } from "../../../api/names.ts";
import { phases } from "../../../api/phases.ts";
import { planPrimaryReattach, planVolumeDeletion } from "../healing.ts";
import { isPrimaryWell, planJobDeletion } from "../instance-jobs.ts";
import { isJobComplete } from "../jobs.ts";
import { flushStatus, type Pass, type Wait } from "../pass.ts";
import { claimNames, startProblem } from "../pods.ts";
import { reportProblems } from "../problems.ts";
import type { ClassifiedVolumes } from "../volumes.ts";
import { isUpgradeObject } from "./attempt.ts";

/** Whether the data is converted and the standbys' volumes, which hold the old version, are still there. */
export function isFinishingUpgrade({ status }: Pass): boolean {
  const target = status.targetPgDataImageInfo;
  return target !== undefined && target.majorVersion === status.pgDataImageInfo?.majorVersion;
}

/** Starts the primary alone. The standbys are the last copies of the old version, and go only once the new one serves. */
export function planUpgradedPrimary(pass: Pass, volumes: ClassifiedVolumes): Wait | null {
  if (!isFinishingUpgrade(pass)) return null;
  const { pods, jobs } = pass.observed;
  const { currentPrimary, pgDataImageInfo } = pass.status;
  for (const job of jobs) {
    if (isUpgradeObject(job) && isJobComplete(job) && !job.metadata.deletionTimestamp)
      planJobDeletion(pass, job, `job ${job.metadata.name} is done`, false);
  }
  if (!isPrimaryWell(pass)) {
    planPrimaryReattach(pass, volumes);
    const because = `Starting ${currentPrimary} on major version ${pgDataImageInfo?.majorVersion}`;
    reportProblems(
      pass,
      phases.majorUpgrade,
      because,
      pods.flatMap((pod) => startProblem(pod) ?? []),
    );
    return { requeueAfterMs: 1_000, because };
  }
  // An instance with a pod was made after the upgrade, by an operator that did not clear the target.
  const running = new Set(
    pods.map(({ metadata }) => parseInstanceSerial(clusterName(pass.cluster), metadata.name ?? "")),
  );
  const mounted = new Set(pods.flatMap(({ spec }) => claimNames(spec)));
  const because = "the standbys hold data of the old major version";
  const outdated = pass.observed.volumes.filter((volume) => {
    const serial = parseNodeSerial(volume);
    const { name = "", deletionTimestamp } = volume.metadata;
    return serial !== undefined && !running.has(serial) && !mounted.has(name) && !deletionTimestamp;
  });
  for (const volume of outdated) planVolumeDeletion(pass, volume, because);
  if (outdated.length === 0) {
    const { targetPgDataImageInfo: _, ...rest } = pass.status;
    pass.status = rest;
  }
  flushStatus(pass, because);
  return { requeueAfterMs: 100, because };
}
