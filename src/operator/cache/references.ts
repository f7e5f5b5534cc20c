import { clusterName, clusterNamespace } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";

/** Key of a cluster in the work queue. */
export function keyOf(object: { metadata: { namespace?: string; name?: string } }): string {
  return `${object.metadata.namespace ?? ""}/${object.metadata.name ?? ""}`;
}

/** What an event about the cluster refers to. */
export function targetOf(cluster: Cluster) {
  const { resourceVersion } = cluster.metadata;
  return {
    apiVersion: cluster.apiVersion,
    kind: cluster.kind,
    namespace: clusterNamespace(cluster),
    name: clusterName(cluster),
    uid: cluster.metadata.uid ?? "",
    ...(resourceVersion ? { resourceVersion } : {}),
  };
}
