// What snapshots leave in a Cluster, and no Backup may be there to take care of: the fence, and the times that can be restored.
import { clusterName } from "../../../api/cluster-facts.ts";
import type { Cluster } from "../../../api/generated/cluster.ts";
import { labels } from "../../../api/labels.ts";
import { resources } from "../../../kube/resources.ts";
import { reportedGaps } from "../../../plan/backup/archive-condition.ts";
import { withRecoveryWindow } from "../../../plan/backup/recovery-window.ts";
import { fenceHolder, planUnfence } from "../../../plan/backup/snapshot/fence.ts";
import { snapshotWindow } from "../../../plan/backup/snapshot/window.ts";
import type { ReconcileResult } from "../../../runtime/controller.ts";
import { keyOf } from "../../cache/references.ts";
import type { OperatorStores } from "../../cache/stores.ts";
import { type BackupWriteOptions, record } from "../backup-writes.ts";
import { noteInStatus } from "../cluster-condition.ts";

/** One pass over one Cluster; `wakeBackup` is told of the Backup whose fence was lifted. */
export function createSnapshotUpkeep(options: BackupWriteOptions, wakeBackup: (key: string) => void) {
  return async (key: string, signal: AbortSignal): Promise<ReconcileResult> => {
    const [namespace = "", name = ""] = key.split("/");
    const cluster = options.stores.clusters.get({ namespace, name });
    if (!cluster) return {};
    const holder = fenceHolder(cluster);
    const change = planUnfence(cluster, options.stores.backups.list(namespace));
    if (holder && change) {
      await annotateCluster(options, cluster, change, signal);
      const backup = { metadata: { namespace, name: holder.name, uid: holder.uid } };
      record(options, backup, { type: "Normal", reason: "UnfencePod", message: `Unfencing Pod ${holder.instance}` });
      wakeBackup(keyOf(backup));
    }
    await noteSnapshotWindow(options, cluster, signal);
    return {};
  };
}

/** Tells which Backups and Clusters a change concerns; gives what ends that. */
export function subscribeSnapshots(
  stores: OperatorStores,
  wakeBackup: (key: string) => void,
  wakeCluster: (key: string) => void,
): (() => void)[] {
  return [
    stores.volumeSnapshots?.subscribe(({ object: { metadata } }) => {
      wakeBackup(`${metadata.namespace}/${metadata.labels?.[labels.backupName]}`);
      wakeCluster(`${metadata.namespace}/${metadata.labels?.[labels.cluster]}`);
    }),
    stores.backups.subscribe(({ object }) => wakeCluster(`${object.metadata.namespace}/${object.spec.cluster.name}`)),
    stores.clusters.subscribe(({ object }) => {
      if (fenceHolder(object) || object.status?.lastSuccessfulBackupByMethod?.["volumeSnapshot"])
        wakeCluster(keyOf(object));
    }),
  ].filter((it) => it !== undefined);
}

/** Changes annotations of the very version that was decided on, so that a person's fence is never written over. */
export async function annotateCluster(
  { api, stores }: BackupWriteOptions,
  { metadata: { namespace = "", name = "", resourceVersion } }: Cluster,
  annotations: Record<string, string | null>,
  signal: AbortSignal,
): Promise<void> {
  const body = { metadata: { resourceVersion, annotations } };
  stores.clusters.observeWrite(
    await api.patch(resources.clusters, { namespace, name }, { type: "merge", body }, { signal }),
  );
}

/** Brings the Cluster's record of what its snapshots let be restored up to date. */
export async function noteSnapshotWindow(
  options: BackupWriteOptions,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const { volumeSnapshots } = options.stores;
  if (!volumeSnapshots || !cluster.status) return;
  const unbrokenFrom = reportedGaps(cluster.status)?.unbrokenFrom;
  const window = () =>
    snapshotWindow(clusterName(cluster), volumeSnapshots.list(cluster.metadata.namespace), unbrokenFrom);
  const { method, lastSuccessfulBackupMs } = window();
  // The record of a cluster without snapshots is other writers' alone.
  if (lastSuccessfulBackupMs === undefined && !cluster.status.lastSuccessfulBackupByMethod?.[method]) return;
  if (withRecoveryWindow(cluster.status, window()) === cluster.status) return;
  await noteInStatus(options, cluster, (status) => withRecoveryWindow(status, window()), signal);
}
