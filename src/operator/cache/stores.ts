import { cnpgApiVersion } from "../../api/constants.ts";
import type { Node } from "../../api/generated/kubernetes.ts";
import { labels } from "../../api/labels.ts";
import { snapshotAnnotations, type VolumeSnapshot } from "../../api/volume-snapshot.ts";
import { controllerOf } from "../../build/metadata.ts";
import { combineStores } from "../../kube/combined-store.ts";
import type { ListWatch } from "../../kube/kube-client.ts";
import { type LazyStore, withContentOnDemand } from "../../kube/lazy-store.ts";
import { resources } from "../../kube/resources.ts";
import { createStore, dropManagedFields, type StoreOptions } from "../../kube/store.ts";
import type { Clock } from "../../ports/clock.ts";
import type { KubeApi, KubeObject, ResourceType, Store } from "../../ports/kube-api.ts";
import type { Logger } from "../../ports/logger.ts";
import type { Runnable } from "../../runtime/runnable.ts";

/** Local copies of everything that decisions rest on. */
export type OperatorStores = ReturnType<typeof createOperatorStores>["stores"];

export interface OperatorStoresOptions {
  source: ListWatch & Pick<KubeApi, "get">;
  clock: Clock;
  logger: Logger;
  /** Empty = all. */
  watchNamespaces: readonly string[];
  operatorNamespace: string;
  /** Whether the API server knows VolumeSnapshots; else there is no store of them. @default false */
  volumeSnapshots?: boolean;
}

/** A page is parsed whole before it is slimmed, and each object's annotations can hold 256 KiB. */
const metadataPageSize = 25;
/** Pods and Clusters come with some 15 KiB each. */
const largePageSize = 100;

/** Makes the stores and the parts of the program that fill them. */
export function createOperatorStores(options: OperatorStoresOptions) {
  const parts: Runnable[] = [];
  const namespaces =
    options.watchNamespaces.length === 0
      ? []
      : [...new Set([...options.watchNamespaces, options.operatorNamespace])].filter((it) => it !== "");

  function store<T extends KubeObject>(
    type: ResourceType<T>,
    extra: Pick<
      StoreOptions<T>,
      "labelSelector" | "fieldSelector" | "pageSize" | "transform" | "metadataOnly" | "gatherMs"
    > = {},
  ): Store<T> {
    const common = { logger: options.logger, clock: options.clock, sharesParts: true, ...extra };
    if (namespaces.length === 0 || !type.namespaced) {
      const single = createStore(options.source, type, common);
      parts.push(single);
      return single;
    }
    const byNamespace = namespaces.map((namespace) => {
      const part = createStore(options.source, type, { ...common, namespace });
      parts.push(part);
      return [namespace, part] as const;
    });
    return combineStores(new Map(byNamespace));
  }

  /** For kinds of which other applications have many and large objects. */
  function lazyStore<T extends KubeObject>(
    type: ResourceType<T>,
    extra: { fieldSelector?: string } = {},
  ): LazyStore<T> {
    const transform = (object: T) => identityOf(type, object);
    const metadata = store(type, { ...extra, metadataOnly: true, pageSize: metadataPageSize, transform });
    return withContentOnDemand(metadata, options.source);
  }

  const ofClusters = { labelSelector: labels.cluster };
  const stores = {
    clusters: store(resources.clusters, { pageSize: largePageSize }),
    pods: store(resources.pods, { ...ofClusters, pageSize: largePageSize }),
    persistentVolumeClaims: store(resources.persistentVolumeClaims, ofClusters),
    jobs: store(resources.jobs, ofClusters),
    services: store(resources.services),
    secrets: lazyStore(resources.secrets, { fieldSelector: "type!=helm.sh/release.v1" }),
    configMaps: lazyStore(resources.configMaps),
    serviceAccounts: store(resources.serviceAccounts, ofClusters),
    roles: store(resources.roles, ofClusters),
    roleBindings: store(resources.roleBindings, ofClusters),
    podDisruptionBudgets: store(resources.podDisruptionBudgets, ofClusters),
    // Every primary renews its Lease every two seconds.
    leases: store(resources.leases, { ...ofClusters, gatherMs: 50 }),
    nodes: store(resources.nodes, { transform: slimNode }),
    poolers: store(resources.poolers),
    poolerDeployments: store(resources.deployments, { labelSelector: labels.poolerName }),
    databaseRoles: store(resources.databaseRoles),
    imageCatalogs: store(resources.imageCatalogs),
    clusterImageCatalogs: store(resources.clusterImageCatalogs),
    failoverQuorums: store(resources.failoverQuorums),
    backups: store(resources.backups),
    scheduledBackups: store(resources.scheduledBackups),
    ...(options.volumeSnapshots
      ? { volumeSnapshots: store(resources.volumeSnapshots, { ...ofClusters, transform: slimSnapshot }) }
      : {}),
  };
  return { stores, parts };
}

/** Keeps name and version. The operator repairs the metadata of what our own kinds control, so theirs stays whole. */
function identityOf<T extends KubeObject>(type: ResourceType<T>, object: T): T {
  const { name, namespace, uid, resourceVersion } = object.metadata;
  const isOurs = controllerOf(object)?.apiVersion === cnpgApiVersion;
  const metadata = isOurs ? dropManagedFields(object).metadata : { name, namespace, uid, resourceVersion };
  return { apiVersion: type.version, kind: type.kind, metadata } as T;
}

function slimSnapshot(snapshot: VolumeSnapshot): VolumeSnapshot {
  dropManagedFields(snapshot);
  delete snapshot.metadata.annotations?.[snapshotAnnotations.clusterManifest];
  delete snapshot.metadata.annotations?.[snapshotAnnotations.controlData];
  return snapshot;
}

function slimNode(node: Node): Node {
  dropManagedFields(node);
  delete node.status;
  delete node.metadata.annotations;
  return node;
}
