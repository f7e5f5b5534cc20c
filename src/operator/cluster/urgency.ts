import { isReadyPod, roleOf } from "../../plan/cluster/pods.ts";
import type { OperatorStores } from "../cache/stores.ts";
import type { LeaseSilence } from "./lease-silence.ts";

/** Workers that only clusters without a working primary get: enough for the primaries of a lost node, whose calls all hang. */
export const urgentWorkers = 30;

/**
 * Whether the caches show that a cluster's primary may be lost or is being replaced. This only decides who is reconciled first,
 * never what a reconcile does.
 */
export function mayNeedPrimary(
  stores: Pick<OperatorStores, "clusters" | "pods" | "leases">,
  leaseSilence: Pick<LeaseSilence, "isSilent">,
  key: string,
): boolean {
  const [namespace = "", name = ""] = key.split("/");
  const { currentPrimary, targetPrimary, instancesStatus } = stores.clusters.get({ namespace, name })?.status ?? {};
  if (!currentPrimary) return false;
  if (targetPrimary !== currentPrimary) return true;
  const pod = stores.pods.get({ namespace, name: currentPrimary });
  // A cluster that was last seen without any pod is hibernated, or has nobody to take over.
  if (!pod) return instancesStatus === undefined || Object.keys(instancesStatus).length > 0;
  // Until a new primary has its label, the read-write Service leads nowhere.
  if (pod.metadata.deletionTimestamp || !isReadyPod(pod) || roleOf(pod) !== "primary") return true;
  const lease = stores.leases.get({ namespace, name });
  return lease !== undefined && leaseSilence.isSilent(lease);
}
