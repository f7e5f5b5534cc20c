// Which backup a drill restores, from where, and how far it replays.
import { backupPhases } from "../../api/backup-phases.ts";
import { clusterName, isArchivingOff } from "../../api/cluster-facts.ts";
import { barmanPluginName } from "../../api/constants.ts";
import type { Backup } from "../../api/generated/backup.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { readPluginConfiguration } from "../../api/plugin-configuration.ts";
import type { ReplayBounds } from "../../api/restore-drill.ts";
import type { DrillRecovery } from "../../build/drill/drill-cluster.ts";
import { present } from "../../build/present.ts";
import { imageMajor } from "../../postgres/image-version.ts";
import { parseWalSegment } from "../../postgres/wal-name.ts";
import { backupMethod } from "../backup/prerequisites.ts";
import { type BootstrapSource, chooseBootstrapSource, snapshotsOf } from "../cluster/bootstrap-source.ts";
import { findCondition } from "../cluster/conditions.ts";
import type { ByName, ObservedSnapshot, PolledInstance } from "../cluster/observed.ts";
import { chooseArchiver } from "../instance/wal-sources.ts";

type ExternalCluster = NonNullable<Cluster["spec"]["externalClusters"]>[number];

/** Why a run cannot start. */
export interface DrillObstacle {
  kind: "blocked";
  reason: string;
  message: string;
}

export interface DrillSource {
  kind: "source";
  cluster: Cluster;
  /** Absent when the Backup object has been deleted; the recovery then chooses from the archive. */
  backup: Backup | undefined;
  recovery: DrillRecovery;
  data: Extract<BootstrapSource, { kind: "archive" | "snapshots" }>;
}

export interface ObservedBackups {
  cluster: Cluster | undefined;
  /** Those of the namespace. */
  backups: readonly Backup[];
  snapshots: ByName<ObservedSnapshot>;
}

export function blocked(reason: string, message: string): DrillObstacle {
  return { kind: "blocked", reason, message };
}

export function chooseDrillSource(drill: RestoreDrill, observed: ObservedBackups): DrillSource | DrillObstacle {
  const { cluster } = observed;
  const { method, cluster: reference } = drill.spec;
  const subject = `Cluster "${reference.name}"`;
  if (!cluster || cluster.metadata.deletionTimestamp) {
    return blocked("ClusterNotFound", `${subject} does not exist in this namespace; create it, or delete the drill`);
  }
  const takeOne = `take one: cnpg-ts backup ${reference.name} -n ${drill.metadata.namespace}`;
  const backup = latestBackup(cluster, observed.backups, method);
  const image = cluster.status?.pgDataImageInfo;
  if (!image || !(backup || hasUnlistedBackup(cluster, method))) {
    return blocked("NoBackup", `${subject} has no completed ${method ? `${method} ` : ""}backup; ${takeOne}`);
  }
  const major = backup?.status?.majorVersion;
  // A Backup takes its version from the image's tag, which a catalog's image need not follow.
  if (major !== undefined && major !== image.majorVersion && major !== imageMajor(image.image)) {
    const why = `the latest backup is of PostgreSQL ${major} and cannot restore ${subject}, which runs ${image.majorVersion}`;
    return blocked("NoBackup", `${why}; ${takeOne}`);
  }
  const recovery = recoveryOf(cluster, backup);
  if (!recovery) return blocked("NoArchive", `${subject} no longer names the archive of its backup; ${takeOne}`);
  const data = chooseBootstrapSource(
    { ...cluster, spec: { instances: 1, ...recovery } },
    { backups: new Map(), recoverySnapshots: observed.snapshots },
  );
  if (data.kind === "archive" || data.kind === "snapshots") return { kind: "source", cluster, backup, recovery, data };
  const why = data.kind === "blocked" ? data.because : data.kind;
  return blocked("UnusableBackup", `Backup "${backup?.metadata.name}" cannot be restored: ${why}`);
}

/** Backups outlive their Cluster, so those from before its creation belong to an earlier one of that name. */
function latestBackup(cluster: Cluster, backups: readonly Backup[], method: string | undefined): Backup | undefined {
  const endMs = (it: Backup): number => Date.parse(it.status?.stoppedAt ?? it.metadata.creationTimestamp ?? "");
  return backups
    .filter((it) => it.spec.cluster.name === clusterName(cluster) && it.status?.phase === backupPhases.completed)
    .filter((it) => !it.metadata.deletionTimestamp && (method === undefined || backupMethod(it) === method))
    .filter((it) => endMs(it) >= Date.parse(cluster.metadata.creationTimestamp ?? ""))
    .sort((a, b) => endMs(a) - endMs(b))
    .at(-1);
}

function hasUnlistedBackup({ status = {} }: Cluster, method: string | undefined): boolean {
  const times = status.lastSuccessfulBackupByMethod ?? {};
  if (method !== undefined) return method !== "volumeSnapshot" && times[method] !== undefined;
  const succeeded = findCondition(status, "LastBackupSucceeded")?.status === "True";
  return Object.keys(times).some((it) => it !== "volumeSnapshot") || (succeeded && !times["volumeSnapshot"]);
}

/** The backup is named, so that one that has vanished from the archive fails instead of an older one passing. */
function recoveryOf(cluster: Cluster, backup: Backup | undefined): DrillRecovery | undefined {
  const archive = archiveOf(cluster, backup);
  const volumeSnapshots = backup && snapshotsOf(backup);
  if (volumeSnapshots && (!archive || isArchivingOff(cluster))) return { bootstrap: { recovery: { volumeSnapshots } } };
  if (!archive) return undefined;
  const backupID = backup?.status?.backupId;
  const which = volumeSnapshots ? { volumeSnapshots } : backupID ? { recoveryTarget: { backupID } } : {};
  return { bootstrap: { recovery: { source: archive.name, ...which } }, externalClusters: [archive] };
}

function archiveOf(cluster: Cluster, backup: Backup | undefined): ExternalCluster | undefined {
  const name = clusterName(cluster);
  const archiver = chooseArchiver(cluster);
  const barmanObjectStore = cluster.spec.backup?.barmanObjectStore;
  if (archiver.kind === "objectStore" && barmanObjectStore) return { name, barmanObjectStore };
  const likely = [backup?.spec.pluginConfiguration?.name, barmanPluginName];
  const guess = archiver.kind === "perhaps" ? archiver.plugins.find((it) => likely.includes(it)) : undefined;
  const plugin = archiver.kind === "plugin" ? archiver.plugin : guess;
  if (!plugin) return undefined;
  return { name, plugin: { name: plugin, parameters: readPluginConfiguration(cluster, plugin).parameters } };
}

/** Without an answer from the primary there are no bounds, and replay goes to the end of the archive. */
export function replayBounds(cluster: Cluster, instances: readonly PolledInstance[]): ReplayBounds {
  const primary = instances.find((it) => it.name === cluster.status?.currentPrimary);
  if (primary?.kind !== "answered") return {};
  const { currentLsn, replayLsn, lastArchivedWAL = "", timeLineID } = primary.status;
  // A segment of another timeline may be on an abandoned branch.
  const isOwn = timeLineID !== undefined && parseWalSegment(lastArchivedWAL)?.timeline === timeLineID;
  return present<ReplayBounds>({
    untilLsn: currentLsn || replayLsn || undefined,
    lastArchived: isOwn ? lastArchivedWAL : undefined,
  });
}
