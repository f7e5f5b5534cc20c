// One attempt at a major upgrade: its Job, and how it ended.
import { createHash } from "node:crypto";
import type { Cluster } from "../../../api/generated/cluster.ts";
import type { Job, Pod } from "../../../api/generated/kubernetes.ts";
import { annotations, labels } from "../../../api/labels.ts";
import { parseUpgradeReport, type UpgradeReport } from "../../../api/major-upgrade.ts";
import type { ImageInfo } from "../image.ts";
import { isJobFailed } from "../jobs.ts";
import type { Pass } from "../pass.ts";
import { containerStatuses, startProblem, stuckMs } from "../pods.ts";

const role = "major-upgrade";

export function isUpgradeObject({ metadata }: Job | Pod): boolean {
  return metadata.labels?.[labels.jobRole] === role;
}

export function imageOfJob(job: Job): string {
  return job.spec?.template.spec?.containers.find(({ name }) => name === role)?.image ?? "";
}

/** Changes with whatever in the spec could make a failed upgrade succeed, so that other edits cause no second outage. */
export function attemptId({ spec }: Cluster, target: ImageInfo): string {
  const { parameters = {}, shared_preload_libraries: libraries = [] } = spec.postgresql ?? {};
  const inputs = [
    target.image,
    target.majorVersion,
    target.extensions ?? [],
    parameters,
    libraries,
    spec.resources ?? {},
  ];
  const text = JSON.stringify(inputs, (_, value) =>
    value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort()) : value,
  );
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}

export function hasFailedBefore(cluster: Cluster, target: ImageInfo): boolean {
  return cluster.metadata.annotations?.[annotations.failedMajorUpgrade] === attemptId(cluster, target);
}

/** Newest first. */
function podsOf(pass: Pass, job: Job): Pod[] {
  return pass.observed.jobPods
    .filter((pod) => pod.metadata.ownerReferences?.some(({ uid }) => uid === job.metadata.uid))
    .sort((a, b) => Date.parse(b.metadata.creationTimestamp ?? "") - Date.parse(a.metadata.creationTimestamp ?? ""));
}

export function hasStarted(pass: Pass, job: Job): boolean {
  return podsOf(pass, job).some((pod) => pod.status?.phase === "Running" || pod.status?.phase === "Succeeded");
}

/** `undefined` when no pod of the Job is seen to have succeeded. */
export function reportOf(pass: Pass, job: Job): UpgradeReport | undefined {
  const ends = podsOf(pass, job).flatMap(containerStatuses);
  const end = ends.find((it) => it.name === role && it.state?.terminated?.exitCode === 0)?.state?.terminated;
  return end && parseUpgradeReport(end.message ?? "");
}

/** Why the Job has failed or will not start; `undefined` while it may succeed. */
export function failureOf(pass: Pass, job: Job): string | undefined {
  const [pod] = podsOf(pass, job);
  if (isJobFailed(job)) {
    const failed = pod && containerStatuses(pod).find((it) => it.state?.terminated?.exitCode);
    const end = failed?.state?.terminated;
    const exit = end && `container ${failed.name} ended with ${end.reason ?? "Error"}, exit code ${end.exitCode}`;
    const condition = job.status?.conditions?.find(({ type }) => type === "Failed");
    return pod?.status?.message || end?.message || exit || condition?.message || `Job ${job.metadata.name} failed`;
  }
  const ageMs = pass.now.getTime() - Date.parse((pod ?? job).metadata.creationTimestamp ?? "");
  if (!(ageMs >= stuckMs)) return undefined;
  if (pod) return startProblem(pod)?.message;
  const hasHadPod = Boolean(job.status?.active || job.status?.failed || job.status?.succeeded);
  return hasHadPod ? undefined : `Job ${job.metadata.name} got no pod. Check quotas and admission policies`;
}
