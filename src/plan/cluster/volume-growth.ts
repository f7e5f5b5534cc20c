// Grows volumes that fill up, one step at a time, without touching the Cluster's spec.

import type { PersistentVolumeClaim, Pod } from "../../api/generated/kubernetes.ts";
import { healthConditionType } from "../../api/health-conditions.ts";
import { annotations } from "../../api/labels.ts";
import { formatQuantity, parseBytes } from "../../api/quantity.ts";
import {
  type GrowthPolicy,
  parseResizeNote,
  parseVolumeGrowth,
  type ResizeNote,
  volumeKey,
} from "../../api/volume-growth.ts";
import { type ExpectedPvc, expectedPvcs, requestedSize } from "../../build/pvcs.ts";
import { refTo } from "./actions.ts";
import { findCondition } from "./conditions.ts";
import { grownSize } from "./grown-sizes.ts";
import { reportHealth } from "./health.ts";
import { lookAgain, type Pass } from "./pass.ts";
import { isStoppedByFullDisk } from "./pods.ts";
import { findResizeTrouble, planKubeletPrompt, slowResizeMs } from "./resize-progress.ts";
import { formatSeconds } from "./timestamps.ts";
import { describeCauses, isCurrent, needsRoom, type Reading, readingOf, usedPercent } from "./volume-readings.ts";
import { isTerminating } from "./volumes.ts";

/** How often the volumes of a cluster that has opted in are measured, and a refused request is repeated; in milliseconds. */
const measureMs = 5_000;
const refusalPauseMs = 60_000;
const [mebibyte, gibibyte] = [2 ** 20, 2 ** 30];

interface Subject {
  instance: string;
  volume: PersistentVolumeClaim;
  expected: ExpectedPvc;
  policy: GrowthPolicy;
  pod: Pod | undefined;
}

/** What keeps a volume from growing; `unknown` when this reconcile cannot tell. */
type Finding = { problem: "VolumeGrowthBlocked" | "VolumeAtMaximum"; message: string } | "unknown" | undefined;

/** Never ends the reconcile, and runs before every stage that may: a full volume is often why they wait. */
export function planVolumeGrowth(pass: Pass): void {
  const { policies, errors } = parseVolumeGrowth(pass.cluster);
  const invalid = errors.map((it) => `Annotation ${annotations.volumeGrowth}: ${it}`);
  reportHealth(pass, "VolumeGrowthInvalid", invalid);
  const findings: Finding[] = [];
  for (const instance of policies.size > 0 ? (pass.status.instanceNames ?? []) : []) {
    const pod = pass.observed.pods.find((it) => it.metadata.name === instance);
    for (const expected of expectedPvcs(pass.cluster, instance)) {
      const policy = policies.get(volumeKey(expected));
      const volume = pass.observed.volumes.find((it) => it.metadata.name === expected.name);
      if (policy && volume?.status?.phase === "Bound" && !isTerminating(volume))
        findings.push(planVolume(pass, { instance, volume, expected, policy, pod }));
    }
    if (!pod) continue;
    findings.push(findMissingSupport(pass, pod));
    planKubeletPrompt(pass, pod);
    lookAgain(pass, measureMs);
  }
  for (const problem of ["VolumeGrowthBlocked", "VolumeAtMaximum"] as const) {
    const messages = findings.flatMap((it) => (typeof it === "object" && it.problem === problem ? [it.message] : []));
    // A missed reading does not end a problem, or its event would come again with the next one.
    const isKept = findings.includes("unknown") && findCondition(pass.status, healthConditionType(problem));
    if (messages.length > 0 || !isKept) reportHealth(pass, problem, messages);
  }
}

function blocked(message: string): Finding {
  return { problem: "VolumeGrowthBlocked", message };
}

function findMissingSupport(pass: Pass, pod: Pod): Finding {
  const { name } = pod.metadata;
  const usage = pass.observed.instances.find((it) => it.name === name)?.usage;
  const hasLeftNothing = isStoppedByFullDisk(pod) && !pod.status?.containerStatuses?.some((it) => it.state?.running);
  if (usage !== "unsupported" && !(hasLeftNothing && !readingOf(pass, pod, "storage"))) return undefined;
  return blocked(`The instance manager of ${name} reports no volume usage: upgrade it, or raise the size in the spec`);
}

function planVolume(pass: Pass, subject: Subject): Finding {
  const { instance, volume, expected, policy, pod } = subject;
  const { name } = volume.metadata;
  const request = parseBytes(volume.spec?.resources?.requests?.["storage"]);
  const capacity = parseBytes(volume.status?.capacity?.["storage"]);
  if (request === undefined || capacity === undefined) return "unknown";
  const taken = pod && readingOf(pass, pod, volumeKey(expected));
  const causes = taken ? describeCauses(pass, instance, taken) : "";
  if (request > capacity) {
    const trouble = findResizeTrouble(volume, pod !== undefined, pass.now);
    return trouble === undefined ? undefined : blocked(`${trouble}${causes}`);
  }
  // The spec's own resize comes first.
  if ((parseBytes(requestedSize(expected.storage)) ?? 0) > request) return undefined;

  const before = parseResizeNote(volume);
  const reading = taken && isCurrent(taken, before, capacity) ? taken : undefined;
  const note = reading ? { ...before, capacityBytes: capacity, filesystemBytes: reading.total } : before;
  const isShared = reading !== undefined && reading.total > capacity * 1.25;
  const isFull = reading !== undefined && needsRoom(reading, policy);
  // The others follow a size that one volume has reached, so that any of them can take over.
  const level = Math.min(parseBytes(grownSize(pass.observed.volumes, expected, "capacity")) ?? 0, policy.maxBytes);
  const target = level > capacity ? level : isFull && !isShared ? nextSize(capacity, policy) : capacity;
  if (target > capacity) {
    const why = isFull ? describeFullness(reading) : undefined;
    return planStep(pass, volume, { note, from: capacity, to: target, why, causes });
  }
  if (note.capacityBytes !== before.capacityBytes || (reading && note.refusal !== undefined)) {
    const { refusal: _, requestedAt: __, ...settled } = note;
    const patch = { metadata: { annotations: { [annotations.resize]: JSON.stringify(settled) } } };
    pass.actions.push({
      kind: "patch",
      target: refTo(volume),
      patch,
      bestEffort: true,
      reason: `${name} was measured`,
    });
  }
  if (!reading) {
    const isLate = taken?.isLive && !(sinceRequestMs(pass, note) < slowResizeMs);
    if (!isLate || !needsRoom(taken, policy)) return pod && "unknown";
    return blocked(`PVC ${name} has grown, but its file system has not: restart ${instance}${causes}`);
  }
  if (!isFull) return undefined;
  if (isShared)
    return blocked(`PVC ${name} shares a larger file system, which is filling up: free space on that${causes}`);
  const message = `PVC ${name} is filling up and has reached the maximum of ${formatQuantity(policy.maxBytes)}: raise ${volumeKey(expected)}.max in ${annotations.volumeGrowth}, or free space${causes}`;
  return { problem: "VolumeAtMaximum", message };
}

function describeFullness(reading: Reading): string {
  return `it is ${Math.floor(usedPercent(reading))}% full${reading.isLive ? "" : " and PostgreSQL is down"}`;
}

/** A percentage of a large volume is rounded up to whole GiB, the unit of cloud disks. */
function nextSize(capacity: number, { step, maxBytes }: GrowthPolicy): number {
  const added = "bytes" in step ? step.bytes : (capacity * step.percent) / 100;
  const unit = "percent" in step && capacity >= 4 * gibibyte ? gibibyte : mebibyte;
  return Math.min(Math.ceil((capacity + added) / unit) * unit, maxBytes);
}

function sinceRequestMs(pass: Pass, note: ResizeNote): number {
  return pass.now.getTime() - Date.parse(note.requestedAt ?? "");
}

function planStep(
  pass: Pass,
  volume: PersistentVolumeClaim,
  step: { note: ResizeNote; from: number; to: number; why: string | undefined; causes: string },
): Finding {
  const { name } = volume.metadata;
  const { refusal, ...note } = step.note;
  const size = formatQuantity(step.to);
  if (refusal === undefined || !(sinceRequestMs(pass, note) < refusalPauseMs)) {
    const why = step.why ?? "another instance's volume has that size";
    pass.actions.push({
      kind: "growVolume",
      // On this very version: a request that somebody has raised meanwhile must not be lowered.
      target: refTo(volume, { content: true }),
      size,
      note: { ...note, requestedAt: formatSeconds(pass.now) },
      event: step.why === undefined ? undefined : step.causes ? "Warning" : "Normal",
      reason: `Growing PVC ${name} from ${formatQuantity(step.from)} to ${size}: ${why}${step.causes}`,
    });
  }
  if (refusal === undefined) return undefined;
  const remedy = /support.* resize/i.test(refusal)
    ? `StorageClass ${volume.spec?.storageClassName} needs allowVolumeExpansion: true`
    : "It is tried again every minute";
  return blocked(`Kubernetes refuses to grow PVC ${name} to ${size} (${refusal}). ${remedy}${step.causes}`);
}
