// What `status` knows of a cluster. `-o json` prints this structure, so fields are only ever added.
import { backupPhases } from "../../api/backup-phases.ts";
import { clusterName, clusterNamespace, isReplicaCluster } from "../../api/cluster-facts.ts";
import type { Backup } from "../../api/generated/backup.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { ObjectStore } from "../../api/generated/objectstore.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { isFenced, parseFencing } from "../../api/markers.ts";
import type { PostgresStatus } from "../../api/pg-status.ts";
import { readClusterStores } from "../../barman/cluster-stores.ts";
import { reportedGaps } from "../../plan/backup/archive-condition.ts";
import { archiveRefusal } from "../../plan/backup/archive-use.ts";
import { backupMethod } from "../../plan/backup/prerequisites.ts";
import { findCondition } from "../../plan/cluster/conditions.ts";
import type { PolledInstance } from "../../plan/cluster/observed.ts";
import { formatSeconds } from "../../plan/cluster/timestamps.ts";
import { lsnDistance } from "../../postgres/lsn.ts";
import { archiveLocation } from "../cluster/archive-location.ts";
import { type DrillReport, reportDrills } from "./drills.ts";

export interface StatusFacts {
  cluster: Cluster;
  instances: readonly PolledInstance[];
  /** Backups and ObjectStores of the namespace. */
  backups: readonly Backup[];
  stores: readonly ObjectStore[];
  drills?: readonly RestoreDrill[];
  now: Date;
}

export interface InstanceReport {
  name: string;
  role: "primary" | "designated primary" | "standby";
  ready: boolean;
  fenced: boolean;
  node: string | null;
  /** Written on a primary, replayed on a standby. */
  lsn: string | null;
  /** `state` and `sync_state` of pg_stat_replication. */
  replication: string | null;
  syncState: string | null;
  lagBytes: number | null;
  /** Why the instance did not report. */
  error: string | null;
}

export interface ArchiveReport {
  state: "working" | "failing" | "starting" | "off";
  location: string | null;
  lastArchivedWal: string | null;
  lastArchivedAt: string | null;
  waitingFiles: number | null;
  missingFiles: number | null;
}

export interface RecoveryReport {
  /** The window for point-in-time recovery. `to` is null when it is unknown, or when a gap ends it. */
  from: string | null;
  to: string | null;
  lastBackupAt: string | null;
  /** Backup objects, oldest first. */
  backups: { name: string; method: string; phase: string; at: string | null; error: string | null }[];
}

export interface ClusterReport {
  name: string;
  namespace: string;
  observedAt: string;
  phase: string;
  image: string | null;
  primary: string | null;
  timeline: number | null;
  replicaOf: string | null;
  desiredInstances: number;
  instances: InstanceReport[];
  archive: ArchiveReport;
  recovery: RecoveryReport;
  drills: DrillReport[];
}

export function buildReport(facts: StatusFacts): ClusterReport {
  const { cluster, instances } = facts;
  const { status = {} } = cluster;
  const current = instances.find((it) => it.name === status.currentPrimary);
  const primary = current?.kind === "answered" ? current.status : undefined;
  const archive = reportArchive(facts, primary);
  return {
    name: clusterName(cluster),
    namespace: clusterNamespace(cluster),
    observedAt: formatSeconds(facts.now),
    phase: status.phase ?? "No status yet",
    image: status.image ?? null,
    primary: status.currentPrimary ?? null,
    timeline: primary?.timeLineID ?? status.timelineID ?? null,
    replicaOf: isReplicaCluster(cluster) ? (cluster.spec.replica?.source ?? null) : null,
    desiredInstances: cluster.spec.instances,
    instances: instances.map((it) => reportInstance(cluster, it, primary)),
    archive,
    recovery: reportRecovery(facts, archive),
    drills: reportDrills(facts.drills ?? [], clusterName(cluster)),
  };
}

function reportInstance(cluster: Cluster, it: PolledInstance, primary: PostgresStatus | undefined): InstanceReport {
  const own = it.kind === "answered" ? it.status : undefined;
  const isCurrent = it.name === cluster.status?.currentPrimary;
  const sender = primary?.replicationInfo?.find((row) => row.applicationName === it.name);
  const lsn = own?.currentLsn || own?.replayLsn;
  // The primary's own view comes first: both positions are then from the same instant.
  const lag = lsnDistance(sender?.replayLsn ?? lsn ?? "", primary?.currentLsn || primary?.replayLsn || "");
  const fallback = !own || isCurrent ? null : own.isWalReceiverActive ? "streaming" : "not streaming";
  return {
    name: it.name,
    role: !isCurrent ? "standby" : isReplicaCluster(cluster) ? "designated primary" : "primary",
    ready: it.ready,
    fenced: isFenced(parseFencing(cluster), it.name),
    node: it.pod.spec?.nodeName ?? null,
    lsn: lsn || null,
    replication: sender?.state ?? fallback,
    syncState: sender?.syncState ?? null,
    lagBytes: isCurrent || lag === undefined ? null : Math.max(0, Number(lag)),
    error: it.kind === "silent" ? it.reason : null,
  };
}

function reportArchive({ cluster, stores }: StatusFacts, primary: PostgresStatus | undefined): ArchiveReport {
  const location = archiveLocation(cluster, stores) ?? null;
  const condition = findCondition(cluster.status ?? {}, "ContinuousArchiving")?.status;
  // Without an archive PostgreSQL still counts the files that it drops as archived.
  const archiver = location ? primary : undefined;
  return {
    state: !location ? "off" : condition === "True" ? "working" : condition === "False" ? "failing" : "starting",
    location,
    lastArchivedWal: archiver?.lastArchivedWAL ?? null,
    lastArchivedAt: toTime(archiver?.lastArchivedWALTime),
    waitingFiles: archiver ? (archiver.readyWalFiles ?? 0) : null,
    missingFiles: reportedGaps(cluster.status)?.files ?? null,
  };
}

function reportRecovery({ cluster, stores, backups }: StatusFacts, archive: ArchiveReport): RecoveryReport {
  const { own } = readClusterStores(cluster);
  // An archive that refuses this cluster holds the backups of another one.
  const isRefused = archiveRefusal(cluster) !== null;
  const store = isRefused ? undefined : stores.find((it) => it.metadata.name === own?.objectStore);
  const window = own && store?.status?.serverRecoveryWindow?.[own.serverName];
  const times = (...texts: (string | null | undefined)[]) => texts.flatMap((it) => toTime(it) ?? []).sort();
  const first = times(window?.firstRecoverabilityPoint, cluster.status?.firstRecoverabilityPoint)[0];
  const last = times(window?.lastSuccessfulBackupTime, cluster.status?.lastSuccessfulBackup).at(-1);
  const from = archive.state === "off" || isRefused ? null : (first ?? null);
  const isEndKnown = from && archive.lastArchivedAt && !reportedGaps(cluster.status)?.needsBackup;
  return {
    from,
    to: isEndKnown ? (times(archive.lastArchivedAt, from).at(-1) ?? null) : null,
    lastBackupAt: last ?? null,
    backups: backups
      .filter((it) => it.spec.cluster.name === clusterName(cluster))
      .map((it) => ({
        name: it.metadata.name ?? "",
        method: backupMethod(it),
        phase: it.status?.phase ?? backupPhases.pending,
        at: toTime(it.status?.stoppedAt ?? it.metadata.creationTimestamp),
        error: it.status?.error ?? null,
      }))
      .sort((a, b) => (a.at ?? "").localeCompare(b.at ?? "")),
  };
}

function toTime(text: string | null | undefined): string | null {
  const ms = Date.parse(text ?? "");
  return Number.isNaN(ms) ? null : formatSeconds(new Date(ms));
}
