import type { Pooler } from "../../api/generated/pooler.ts";
import { poolerName, poolerSecretNames } from "../../api/pooler.ts";
import type { BuildContext } from "../../build/context.ts";
import { poolerPullSecretName } from "../../build/pooler/access.ts";
import { resources } from "../../kube/resources.ts";
import type { ObservedPooler } from "../../plan/pooler/observed.ts";
import type { KubeApi, KubeObject, Store } from "../../ports/kube-api.ts";
import type { OperatorStores } from "../cache/stores.ts";
import { getOrUndefined } from "../cluster/observe.ts";

export interface PoolerObserverOptions {
  api: KubeApi;
  stores: OperatorStores;
  context: BuildContext;
  /** Whether the API server knows PodMonitors by now. */
  podMonitors(signal: AbortSignal): Promise<boolean>;
}

export async function observePooler(
  { api, stores, context, podMonitors }: PoolerObserverOptions,
  pooler: Pooler,
  signal: AbortSignal,
): Promise<ObservedPooler> {
  const namespace = pooler.metadata.namespace ?? "";
  const key = { namespace, name: poolerName(pooler) };
  // The stores hold labelled objects only. CloudNativePG leaves a pooler's RBAC objects without labels.
  const find = async <T extends KubeObject>(store: Store<T>, name = key.name): Promise<T | undefined> =>
    store.get({ namespace, name }) ?? getOrUndefined(api.get(store.type, { namespace, name }, { signal }));
  const cluster = stores.clusters.get({ namespace, name: pooler.spec.cluster.name });
  const secretVersions = new Map<string, string>();
  for (const name of Object.values(poolerSecretNames(pooler, cluster))) {
    const version = stores.secrets.get({ namespace, name })?.metadata.resourceVersion;
    if (version) secretVersions.set(name, version);
  }
  const { kind, name = "" } = pooler.spec.pgbouncer.imageCatalogRef ?? {};
  const servesPodMonitors = await podMonitors(signal);
  const source = { namespace: context.operatorNamespace, name: context.pullSecretName };
  return {
    cluster,
    hasNamesake: stores.clusters.get(key) !== undefined,
    catalog:
      kind === "ImageCatalog"
        ? stores.imageCatalogs.get({ namespace, name })
        : stores.clusterImageCatalogs.get({ name }),
    secretVersions,
    deployment: await find(stores.poolerDeployments),
    service: stores.services.get(key),
    serviceAccount: await find(stores.serviceAccounts, pooler.spec.serviceAccountName || key.name),
    role: await find(stores.roles),
    roleBinding: await find(stores.roleBindings),
    operatorPullSecret: await stores.secrets.read(source, signal),
    pullSecret: await stores.secrets.read({ namespace, name: poolerPullSecretName(pooler) }, signal),
    servesPodMonitors,
    podMonitor: servesPodMonitors ? await getOrUndefined(api.get(resources.podMonitors, key, { signal })) : undefined,
    context,
  };
}
