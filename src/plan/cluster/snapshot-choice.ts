// Chooses the volume snapshots for a new replica. Whatever is unknown rules a Backup out: a clone always works.

import { clusterName } from "../../api/cluster-facts.ts";
import type { Backup } from "../../api/generated/backup.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import { parseObject } from "../../api/json-object.ts";
import { labels } from "../../api/labels.ts";
import { compareQuantities } from "../../api/quantity.ts";
import { snapshotAnnotations, snapshotLabels, type VolumeSnapshot } from "../../api/volume-snapshot.ts";
import { positionOf } from "../../barman/wal-survey.ts";
import { postgresMajor } from "../../build/metadata.ts";
import { type ExpectedPvc, expectedPvcs, requestedSize } from "../../build/pvcs.ts";
import { sameJson } from "../../build/same-json.ts";
import { type ControlData, parseControlData } from "../../postgres/control-data.ts";
import { controlPoint, findDivergence, type WalPoint } from "../../postgres/copy-lineage.ts";
import { parseLsn } from "../../postgres/lsn.ts";
import { parseWalSegment, walSegmentStart } from "../../postgres/wal-name.ts";
import { reportedGaps } from "../backup/archive-condition.ts";
import { archivesWal } from "../instance/inherited-wal.ts";
import { chooseArchiver, ownArchive } from "../instance/wal-sources.ts";
import { findCondition } from "./conditions.ts";
import { furthest } from "./election.ts";
import type { AnsweredInstance, ByName, ObservedCluster } from "./observed.ts";
import { candidateBackups, snapshotOf } from "./snapshot-backups.ts";

export type ReplicaSource =
  | { kind: "snapshots"; backup: Backup; primary: WalPoint }
  /** `because` is absent when the cluster has no snapshots to consider. */
  | { kind: "clone"; because?: string };

interface View {
  /** With the sizes that new volumes get. */
  cluster: Cluster;
  volumes: ObservedCluster["volumes"];
  snapshots: ByName<VolumeSnapshot>;
  primary: AnsweredInstance;
}

/** The newest Backup that a new replica can start from, or why the newest one is of no use. */
export function chooseReplicaSource(cluster: Cluster, observed: ObservedCluster): ReplicaSource {
  const { replicaSnapshots: snapshots, volumes } = observed;
  const primary = observed.instances.find((it) => it.name === cluster.status?.currentPrimary);
  if (!snapshots || primary?.kind !== "answered") return { kind: "clone" };
  const reasons: string[] = [];
  for (const backup of candidateBackups(cluster, observed.backups.values(), snapshots)) {
    const obstacle = findObstacle({ cluster, volumes, snapshots, primary }, backup);
    if (obstacle === undefined) return { kind: "snapshots", backup, primary: pointOf(primary) };
    reasons.push(`Backup ${backup.metadata.name} cannot be used: ${obstacle}`);
  }
  return reasons[0] ? { kind: "clone", because: reasons[0] } : { kind: "clone" };
}

function pointOf({ status }: AnsweredInstance): WalPoint {
  const position = parseLsn(status.currentLsn ?? "") ?? furthest(status);
  return { systemId: status.systemID, timeline: status.timeLineID ?? 0, position };
}

function findObstacle(view: View, backup: Backup): string | undefined {
  const name = snapshotOf(backup, { role: "PG_DATA" }) ?? backup.metadata.name ?? "";
  const data = view.snapshots.get(name);
  if (!data) return `VolumeSnapshot ${name} does not exist`;
  const marks = data.metadata.annotations ?? {};
  const then = parseManifest(marks[snapshotAnnotations.clusterManifest]);
  if (!then) return `VolumeSnapshot ${name} does not say which Cluster it is from`;
  if (then.metadata.uid !== view.cluster.metadata.uid) return "it is from an earlier Cluster of this name";
  const major = backup.status?.majorVersion ?? Number(data.metadata.labels?.[snapshotLabels.majorVersion]);
  if (major && major !== postgresMajor(view.cluster))
    return `it is from PostgreSQL ${major}, and the cluster runs ${postgresMajor(view.cluster)}`;
  const control = parseControlData(marks[snapshotAnnotations.controlData] ?? "");
  const ofVolumes = expectedPvcs(view.cluster, view.primary.name).map((it) => checkVolume(view, backup, it, then));
  return (
    ofVolumes.find((it) => it !== undefined) ??
    checkLabel(view, backup, data) ??
    checkLineage(view, backup, control) ??
    checkWal(view, backup, control, then)
  );
}

function parseManifest(text: string | undefined): Cluster | undefined {
  const cluster = parseObject(text) as Cluster | undefined;
  return cluster?.metadata && cluster.spec ? cluster : undefined;
}

function checkVolume(view: View, backup: Backup, volume: ExpectedPvc, then: Cluster): string | undefined {
  const name = snapshotOf(backup, volume);
  if (!name)
    return `it has no snapshot of ${volume.role === "PG_TABLESPACE" ? `tablespace ${volume.tablespace}` : "the WAL volume"}`;
  const snapshot = view.snapshots.get(name);
  if (!snapshot || snapshot.metadata.deletionTimestamp) return `VolumeSnapshot ${name} does not exist`;
  const uid = snapshot.metadata.annotations?.[snapshotAnnotations.backupUid] ?? backup.metadata.uid;
  if (uid !== backup.metadata.uid || snapshot.metadata.labels?.[labels.backupName] !== backup.metadata.name)
    return `VolumeSnapshot ${name} belongs to another Backup`;
  if (!snapshot.status?.readyToUse) return `VolumeSnapshot ${name} is not ready to use`;
  const { dataSource, dataSourceRef, volumeName, selector } = volume.storage.pvcTemplate ?? {};
  if (dataSource || dataSourceRef || volumeName || selector)
    return "the pvcTemplate names a source or volume of its own";
  const [needed, size] = [snapshot.status.restoreSize ?? 0, requestedSize(volume.storage) ?? 0];
  if (compareQuantities(needed, size) === 1)
    return `VolumeSnapshot ${name} needs ${needed}, and new volumes get ${size}`;
  const wanted = classOf(volume) ?? view.volumes.find((it) => it.metadata.name === volume.name)?.spec?.storageClassName;
  const source = sourceClass(view, backup, snapshot, then);
  if (wanted !== undefined && source !== undefined && wanted !== source)
    return `VolumeSnapshot ${name} is of StorageClass ${source}, and new volumes get ${wanted}`;
  return undefined;
}

function classOf({ storage }: ExpectedPvc): string | undefined {
  return storage.storageClass ?? storage.pvcTemplate?.storageClassName;
}

/** A PVC keeps its class when the spec changes, so the PVC itself is the better witness while it exists. */
function sourceClass(view: View, backup: Backup, snapshot: VolumeSnapshot, then: Cluster): string | undefined {
  const name = snapshot.spec?.source.persistentVolumeClaimName;
  const claim = view.volumes.find((it) => it.metadata.name === name);
  if (claim && (claim.metadata.creationTimestamp ?? "") <= (snapshot.metadata.creationTimestamp ?? ""))
    return claim.spec?.storageClassName;
  const instance = backup.status?.instanceID?.podName ?? clusterName(then);
  const declared = expectedPvcs(then, instance).find((it) => it.name === name);
  return declared && classOf(declared);
}

/** The label keeps a standby from accepting connections before it has replayed to the end of the backup (ADR 0018). */
function checkLabel({ cluster }: View, { status }: Backup, data: VolumeSnapshot): string | undefined {
  if (!(status?.online ?? data.metadata.annotations?.[snapshotAnnotations.online] !== "false")) return undefined;
  const label = decode(status?.backupLabelFile);
  if (label === "") return "it is an online backup without a backup label";
  const isUnsound = cluster.spec.tablespaces?.length && label.includes("BACKUP FROM: standby");
  return isUnsound ? "its tablespaces are online snapshots of a standby" : undefined;
}

function decode(base64 = ""): string {
  try {
    return atob(base64);
  } catch {
    return "";
  }
}

function checkLineage({ primary }: View, { status }: Backup, control: ControlData): string | undefined {
  const start = controlPoint(control);
  if (!start) return "its snapshot does not record the control file";
  const end = parseLsn(status?.endLSN ?? "") ?? 0n;
  const timeline = Math.max(start.timeline, parseWalSegment(status?.endWal ?? "")?.timeline ?? 0);
  const copy = { ...start, timeline, position: end > start.position ? end : start.position };
  return findDivergence(copy, pointOf(primary), parseLsn(primary.status.cnpgTs?.switchPoints?.[timeline] ?? ""));
}

function checkWal({ cluster, primary }: View, backup: Backup, control: ControlData, then: Cluster): string | undefined {
  const first = backup.status?.beginWal ?? control.redoWalFile ?? "";
  const segment = parseWalSegment(first);
  if (!segment) return "it does not name its first WAL segment";
  const oldest = parseLsn(primary.status.cnpgTs?.oldestWalLsn ?? "");
  if (oldest !== undefined && oldest <= walSegmentStart(segment, control.walSegmentBytes)) return undefined;
  const gone = `the primary no longer has WAL segment ${first}, and`;
  if (!archivesWal(cluster)) return `${gone} there is no WAL archive`;
  if (!archivesWal(then) || !sameJson(archiveOf(then), archiveOf(cluster)))
    return `${gone} the WAL archive was set up or moved after the backup`;
  const condition = (type: string) => findCondition(cluster.status ?? {}, type)?.status;
  if (condition("ContinuousArchiving") !== "True") return `${gone} WAL archiving does not work`;
  const resumes = reportedGaps(cluster.status)?.unbrokenFrom;
  return resumes && positionOf(first) < positionOf(resumes) ? `${gone} the WAL archive has a gap` : undefined;
}

function archiveOf(cluster: Cluster): unknown {
  if (chooseArchiver(cluster).kind !== "objectStore") {
    const plugins = cluster.spec.plugins ?? [];
    const marked = plugins.filter((it) => it.isWALArchiver);
    return (marked.length > 0 ? marked : plugins).map(({ name, parameters = {} }) => ({ name, parameters }));
  }
  const archive = ownArchive(cluster);
  return [archive?.configuration.endpointURL ?? "", archive?.configuration.destinationPath, archive?.serverName];
}
