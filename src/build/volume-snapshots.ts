import { clusterName, clusterNamespace } from "../api/cluster-facts.ts";
import type { Backup } from "../api/generated/backup.ts";
import type { Cluster } from "../api/generated/cluster.ts";
import type { OwnerReference, PersistentVolumeClaim, Pod } from "../api/generated/kubernetes.ts";
import { labels } from "../api/labels.ts";
import { snapshotAnnotations, snapshotLabels, type VolumeSnapshot } from "../api/volume-snapshot.ts";
import { parseControlData } from "../postgres/control-data.ts";
import { appLabels, ownerReference, postgresMajor } from "./metadata.ts";
import { present } from "./present.ts";
import { type ExpectedPvc, expectedPvcs, pvcLabels } from "./pvcs.ts";

/** One snapshot of a backup: its name, and what it is taken of. */
export interface ExpectedSnapshot {
  name: string;
  volume: ExpectedPvc;
}

/** One for each volume that the pod has mounted; one that was added to the spec since holds no data yet. */
export function expectedSnapshots(backup: Backup, cluster: Cluster, pod: Pod): ExpectedSnapshot[] {
  const instance = pod.metadata.name ?? "";
  return expectedPvcs(cluster, instance)
    .filter(
      ({ role, name }) =>
        role === "PG_DATA" || pod.spec?.volumes?.some((it) => it.persistentVolumeClaim?.claimName === name),
    )
    .map((volume) => ({ name: `${backup.metadata.name}${volume.name.slice(instance.length)}`, volume }));
}

/** Labels of a claim that become annotations: whoever selects an instance's objects by them does not mean its backups. */
const movedKeys: readonly string[] = [labels.instanceName, labels.instanceRole, labels.legacyRole, labels.pvcRole];

/** Annotations in which Kubernetes and the operator keep the state of a claim; it is not that of its snapshot. */
const claimState = /^([^/]+\.)?(kubernetes\.io|cnpg\.io|cnpg-ts\.dev)\//;

/** The VolumeSnapshot of one volume (reference: backups §5.5); `controlText` is what `pg_controldata` prints in the pod. */
export function buildVolumeSnapshot(
  backup: Backup,
  cluster: Cluster,
  { name, volume }: ExpectedSnapshot,
  facts: { claim: PersistentVolumeClaim | undefined; controlText: string; online: boolean; now: Date },
): VolumeSnapshot {
  const settings = cluster.spec.backup?.volumeSnapshot;
  const { timeline, redoWalFile } = parseControlData(facts.controlText);
  const instance = backup.status?.instanceID?.podName ?? "";
  const ofClaim = Object.entries({ ...facts.claim?.metadata.labels, ...pvcLabels(volume, instance) });
  const notes = Object.entries(facts.claim?.metadata.annotations ?? {}).filter(([key]) => !claimState.test(key));
  const day = facts.now.toISOString().slice(0, 10).replaceAll("-", "");
  const className = snapshotClass(cluster, volume);
  return {
    apiVersion: "snapshot.storage.k8s.io/v1",
    kind: "VolumeSnapshot",
    metadata: {
      name,
      namespace: clusterNamespace(cluster),
      labels: present<Record<string, string>>({
        ...appLabels(cluster),
        ...Object.fromEntries(ofClaim.filter(([key]) => !movedKeys.includes(key))),
        ...settings?.labels,
        [labels.cluster]: clusterName(cluster),
        [labels.backupName]: backup.metadata.name,
        [snapshotLabels.majorVersion]: postgresMajor(cluster)?.toString(),
        [snapshotLabels.timeline]: timeline?.toString(),
        [snapshotLabels.date]: day,
        [snapshotLabels.month]: day.slice(0, 6),
        [snapshotLabels.year]: day.slice(0, 4),
      }),
      annotations: present<Record<string, string>>({
        ...Object.fromEntries(notes),
        ...cluster.spec.inheritedMetadata?.annotations,
        ...settings?.annotations,
        ...Object.fromEntries(ofClaim.filter(([key]) => movedKeys.includes(key))),
        [snapshotAnnotations.backupUid]: backup.metadata.uid,
        [snapshotAnnotations.controlData]: facts.controlText,
        [snapshotAnnotations.clusterManifest]: JSON.stringify(cluster),
        [snapshotAnnotations.online]: String(facts.online),
        [snapshotAnnotations.startWal]: redoWalFile,
        [snapshotAnnotations.endWal]: redoWalFile,
      }),
      ownerReferences: owners(backup, cluster),
    },
    spec: {
      source: { persistentVolumeClaimName: volume.name },
      ...(className ? { volumeSnapshotClassName: className } : {}),
    },
  };
}

/** The classes that the Cluster names for an instance's volumes. */
export function snapshotClasses(cluster: Cluster, instance: string): Set<string> {
  return new Set(expectedPvcs(cluster, instance).flatMap((volume) => snapshotClass(cluster, volume) || []));
}

function snapshotClass(cluster: Cluster, volume: ExpectedPvc): string | undefined {
  const { className, walClassName, tablespaceClassName } = cluster.spec.backup?.volumeSnapshot ?? {};
  if (volume.role === "PG_TABLESPACE") return tablespaceClassName?.[volume.tablespace] || className;
  return (volume.role === "PG_WAL" && walClassName) || className;
}

function owners({ metadata: { name = "", uid = "" } }: Backup, cluster: Cluster): OwnerReference[] {
  const owner = cluster.spec.backup?.volumeSnapshot?.snapshotOwnerReference;
  if (owner === "backup") return [{ ...ownerReference(cluster), kind: "Backup", name, uid }];
  return owner === "cluster" ? [ownerReference(cluster)] : [];
}
