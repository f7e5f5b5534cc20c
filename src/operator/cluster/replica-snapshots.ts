import { clusterNamespace } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { PersistentVolumeClaim } from "../../api/generated/kubernetes.ts";
import { labels } from "../../api/labels.ts";
import { parseSnapshotReplicaNote } from "../../api/snapshot-replica.ts";
import type { VolumeSnapshot } from "../../api/volume-snapshot.ts";
import { resources } from "../../kube/resources.ts";
import { candidateBackups, snapshotOf } from "../../plan/cluster/snapshot-backups.ts";
import { isKubeError, type KubeApi } from "../../ports/kube-api.ts";
import type { OperatorStores } from "../cache/stores.ts";

/** An optimization must not hold up a reconcile, in milliseconds. */
const readLimitMs = 2_000;

/** The VolumeSnapshots of the namespace, while a replica is missing or starts from some; no request is made otherwise. */
export async function observeReplicaSnapshots(
  { api, stores }: { api: KubeApi; stores: OperatorStores },
  cluster: Cluster,
  volumes: () => readonly PersistentVolumeClaim[],
  signal: AbortSignal,
): Promise<Map<string, VolumeSnapshot> | undefined> {
  const { currentPrimary, targetPrimary } = cluster.status ?? {};
  if (!stores.volumeSnapshots || !currentPrimary || currentPrimary !== targetPrimary) return undefined;
  const data = volumes().filter((it) => it.metadata.labels?.[labels.pvcRole] === "PG_DATA");
  const isShort = data.filter((it) => !it.metadata.deletionTimestamp).length < cluster.spec.instances;
  if (!isShort && !data.some((it) => parseSnapshotReplicaNote(cluster, it))) return undefined;
  const namespace = clusterNamespace(cluster);
  const snapshots = new Map(stores.volumeSnapshots.list(namespace).map((it) => [it.metadata.name ?? "", it]));
  const names = (isShort ? candidateBackups(cluster, stores.backups.list(namespace), snapshots) : [])
    .map((backup) => snapshotOf(backup, { role: "PG_DATA" }) ?? "")
    .filter((name) => snapshots.has(name));
  // The cache drops the annotations with the control file and the Cluster. Without them a snapshot is not used.
  const readWhole = async (name: string) => {
    try {
      const options = { signal, timeoutMs: readLimitMs };
      snapshots.set(name, await api.get(resources.volumeSnapshots, { namespace, name }, options));
    } catch (error) {
      if (!isKubeError(error)) throw error;
    }
  };
  await Promise.all(names.map(readWhole));
  return snapshots;
}
