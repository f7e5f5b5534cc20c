import { clusterName, clusterNamespace } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { Pod } from "../../api/generated/kubernetes.ts";
import { bootstrapContainer } from "../../build/containers.ts";
import type { BuildContext } from "../../build/context.ts";
import { resources } from "../../kube/resources.ts";
import { isKubeError, type KubeApi } from "../../ports/kube-api.ts";

/**
 * Whether a cluster asks for its first extension image where the API server has no image volumes. A rollout would delete a
 * pod whose replacement cannot work, so a dry run asks beforehand.
 */
export async function lacksImageVolumes(
  api: KubeApi,
  cluster: Cluster,
  context: BuildContext,
  signal: AbortSignal,
): Promise<boolean> {
  if (!cluster.spec.postgresql?.extensions?.length || cluster.status?.pgDataImageInfo?.extensions?.length) return false;
  const volumeMounts = [{ name: "extension", mountPath: "/extension" }];
  const probe: Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace: clusterNamespace(cluster), name: `${clusterName(cluster)}-image-volume-check` },
    spec: {
      volumes: [{ name: "extension", image: { reference: context.operatorImageName } }],
      containers: [{ ...bootstrapContainer(cluster, context), volumeMounts }],
    },
  };
  try {
    // Before Kubernetes 1.31 the field is unknown, and the volume becomes an emptyDir.
    const stored = await api.create(resources.pods, probe, { dryRun: true, signal });
    return !stored.spec?.volumes?.some((it) => it.image);
  } catch (error) {
    signal.throwIfAborted();
    // With the feature gate off the field is dropped. A policy's refusal of this pod says nothing, and must not hold up a failover.
    return isKubeError(error, "invalid") && error.message.includes("must specify a volume type");
  }
}
