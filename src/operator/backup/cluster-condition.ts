import type { Cluster } from "../../api/generated/cluster.ts";
import { patchStatus } from "../../kube/patch-status.ts";
import { resources } from "../../kube/resources.ts";
import { backupStarted, backupSucceeded, lastBackupFailed } from "../../plan/backup/conditions.ts";
import { type ClusterStatus, withCondition } from "../../plan/cluster/conditions.ts";
import { formatSeconds } from "../../plan/cluster/timestamps.ts";
import type { Clock } from "../../ports/clock.ts";
import type { KubeApi } from "../../ports/kube-api.ts";
import type { OperatorStores } from "../cache/stores.ts";

interface Deps {
  api: KubeApi;
  stores: Pick<OperatorStores, "clusters">;
  clock: Clock;
}

/** Notes in the Cluster that a backup begins. */
export function noteBackupStarted(deps: Deps, cluster: Cluster, signal: AbortSignal): Promise<void> {
  return noteInStatus(deps, cluster, (status, now) => withCondition(status, backupStarted, now), signal);
}

/** Notes in the Cluster that a backup is complete. */
export function noteBackupSucceeded(deps: Deps, cluster: Cluster, signal: AbortSignal): Promise<void> {
  return noteInStatus(deps, cluster, (status, now) => withCondition(status, backupSucceeded, now), signal);
}

/** Notes in the Cluster that a backup failed. */
export function noteBackupFailed(deps: Deps, cluster: Cluster, message: string, signal: AbortSignal): Promise<void> {
  return noteInStatus(
    deps,
    cluster,
    (status, now) => ({
      ...withCondition(status, lastBackupFailed(message), now),
      lastFailedBackup: formatSeconds(now),
    }),
    signal,
  );
}

/** Changes the status of the Cluster as it is now. */
export async function noteInStatus(
  { api, stores, clock }: Deps,
  { metadata: { namespace = "", name = "" } }: Cluster,
  change: (status: ClusterStatus, now: Date) => ClusterStatus,
  signal: AbortSignal,
): Promise<void> {
  const written = await patchStatus(
    api,
    resources.clusters,
    { namespace, name },
    (current) => ({ ...current, status: change(current.status ?? {}, new Date(clock.now())) }),
    { signal },
  );
  stores.clusters.observeWrite(written);
}
