// How full a volume is, whether that is still true, and what fills it.
import { exitCodeDiskFull } from "../../api/constants.ts";
import type { Pod } from "../../api/generated/kubernetes.ts";
import type { GrowthPolicy, ResizeNote, VolumeKey } from "../../api/volume-growth.ts";
import { type FilesystemUsage, parseVolumeUsage, type RetainedWal } from "../../api/volume-usage.ts";
import { archiveSlotName } from "../../postgres/slots.ts";
import { findCondition } from "./conditions.ts";
import type { Pass } from "./pass.ts";
import { postgresContainer } from "./pods.ts";

const mebibyte = 2 ** 20;
/** Two of the largest WAL segments: with more free space than this, something else has stopped PostgreSQL. */
const startBytes = 2_048 * mebibyte;

export interface Reading extends FilesystemUsage {
  /** False when it is the last word of a container that has ended. */
  isLive: boolean;
  /** PostgreSQL found no room on it for its next WAL segments. */
  hasStopped: boolean;
  /** Only for the volume that holds `pg_wal`. */
  wal: RetainedWal | undefined;
}

/** What the instance reports now, or else what its container left when it failed. */
export function readingOf(pass: Pass, pod: Pod, key: VolumeKey): Reading | undefined {
  const asked = pass.observed.instances.find((it) => it.name === pod.metadata.name)?.usage;
  const status = pod.status?.containerStatuses?.find((it) => it.name === postgresContainer);
  const end = status?.state?.running ? undefined : (status?.state?.terminated ?? status?.lastState?.terminated);
  const isLive = typeof asked === "object";
  const usage = isLive ? asked : parseVolumeUsage(end?.message);
  const volume = usage?.volumes[key];
  if (!usage || !volume) return undefined;
  const holdsWal = key === (usage.volumes.walStorage ? "walStorage" : "storage");
  const isExplained = !holdsWal || (key !== "storage" && (usage.volumes.storage?.available ?? mebibyte) < mebibyte);
  const hasStopped = !isLive && !isExplained && end?.exitCode === exitCodeDiskFull && volume.available < startBytes;
  return { ...volume, isLive, hasStopped, wal: holdsWal ? usage.wal : undefined };
}

/** As `df` counts. */
export function usedPercent({ used, available }: FilesystemUsage): number {
  return (100 * used) / (used + available || 1);
}

export function needsRoom(reading: Reading, policy: GrowthPolicy): boolean {
  return reading.hasStopped || usedPercent(reading) >= policy.thresholdPercent;
}

/** Whether the file system shows the volume's last resize. A part of the difference will do: metadata takes some. */
export function isCurrent(reading: Reading, note: ResizeNote, capacityBytes: number): boolean {
  const added = capacityBytes - (note.capacityBytes ?? capacityBytes);
  return added <= 0 || reading.total > (note.filesystemBytes ?? 0) + added / 4;
}

/** Sentences about WAL that PostgreSQL may not recycle. They hold no figures, so that a condition stays the same. */
export function describeCauses(pass: Pass, instance: string, { wal, used }: Reading): string {
  if (!wal) return "";
  const notable = Math.max(32 * mebibyte, Math.min(used / 10, 1_024 * mebibyte));
  const slots = wal.slots.filter((it) => it.bytes >= notable).map((it) => it.name);
  const causes = slots
    .filter((name) => name !== archiveSlotName)
    .sort()
    .map((name) => `Replication slot "${name}" retains WAL: restart its consumer or drop the slot`);
  const isPrimary = instance === pass.status.currentPrimary;
  if (isPrimary ? wal.unarchivedBytes >= notable : slots.includes(archiveSlotName)) {
    const state = findCondition(pass.status, "ContinuousArchiving")?.status === "False" ? "failing" : "behind";
    causes.unshift(`WAL archiving is ${state}, so WAL accumulates: see the condition ContinuousArchiving`);
  }
  return causes.map((it) => `. ${it}`).join("");
}
