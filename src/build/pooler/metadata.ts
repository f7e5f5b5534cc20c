import type { ObjectMeta } from "../../api/generated/kubernetes.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { labels } from "../../api/labels.ts";
import { poolerIdentity, poolerName } from "../../api/pooler.ts";
import { controllerOf, managedByLabel } from "../metadata.ts";

/** Labels of a pooler's pods and of every object that it owns. */
export function poolerLabels(pooler: Pooler): Record<string, string> {
  return {
    [labels.poolerName]: poolerName(pooler),
    [labels.cluster]: pooler.spec.cluster.name,
    [labels.podRole]: "pooler",
    [labels.appName]: "postgresql",
    [labels.appInstance]: pooler.spec.cluster.name,
    [labels.appComponent]: "pooler",
    ...managedByLabel,
  };
}

/** Metadata of an object that a pooler owns. */
export function poolerChildMetadata(
  pooler: Pooler,
  extra: Pick<ObjectMeta, "labels" | "annotations"> = {},
): ObjectMeta {
  return {
    name: poolerName(pooler),
    namespace: pooler.metadata.namespace ?? "",
    labels: { ...extra.labels, ...poolerLabels(pooler) },
    annotations: { ...extra.annotations },
    ownerReferences: [{ ...poolerIdentity(pooler), controller: true, blockOwnerDeletion: true }],
  };
}

export function isOwnedByPooler(pooler: Pooler, object: { metadata: ObjectMeta }): boolean {
  const owner = controllerOf(object);
  return owner?.kind === "Pooler" && owner.uid === pooler.metadata.uid;
}
