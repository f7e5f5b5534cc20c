import { clusterName, clusterNamespace, secretNames } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { Lease, ServiceAccount } from "../../api/generated/kubernetes.ts";
import { labels } from "../../api/labels.ts";
import { defaultMonitoringName } from "../../api/names.ts";
import { wantsVolumeGrowth } from "../../api/volume-growth.ts";
import { ownsObject } from "../../build/metadata.ts";
import { wantsPodMonitor } from "../../build/monitoring.ts";
import type { LazyStore } from "../../kube/lazy-store.ts";
import { resources } from "../../kube/resources.ts";
import { secretText } from "../../pki/inspect.ts";
import type {
  ManagerUpload,
  ObservedCluster,
  OperatorFacts,
  PolledInstance,
  RolloutSlot,
} from "../../plan/cluster/observed.ts";
import { isActivePod, isReadyPod } from "../../plan/cluster/pods.ts";
import { planStatusLimit } from "../../plan/cluster/status-call.ts";
import { isKubeError, type KubeApi, type KubeObject } from "../../ports/kube-api.ts";
import { formatSelector } from "../cache/label-selector.ts";
import { byName, relatedTo, withEntries } from "../cache/lookups.ts";
import type { OperatorStores } from "../cache/stores.ts";
import type { StatusClient } from "../instances/status-client.ts";
import { readVolumeUsage } from "../instances/volume-readings.ts";
import { lacksImageVolumes } from "./image-volumes.ts";
import type { LeaseSilence } from "./lease-silence.ts";
import { observeCertificates } from "./observe-certificates.ts";
import { observeReplicaSnapshots } from "./replica-snapshots.ts";

export interface ObserverOptions {
  api: KubeApi;
  stores: OperatorStores;
  statusClient: StatusClient;
  facts: OperatorFacts;
  rolloutSlot(): RolloutSlot | undefined;
  /** What became of the managers that instances were sent, by UID of the pod. @default - none was */
  managerUploads?: () => ReadonlyMap<string, ManagerUpload>;
  /** Whether the API server knows PodMonitors by now. */
  podMonitors(signal: AbortSignal): Promise<boolean>;
  /** How long the primary Leases have been the same. */
  leaseSilence?: LeaseSilence;
}

/** Turns the world, as far as one cluster is concerned, into one value. */
export interface ClusterObserver {
  /** Everything but the instances' own words; no instance is asked. */
  observe(cluster: Cluster, now: number, signal: AbortSignal): Promise<ObservedCluster>;
  /** Asks every active instance, side by side and each within its own limit, so that none waits for one that hangs. */
  poll(cluster: Cluster, signal: AbortSignal): Promise<PolledInstance[]>;
}

export function createClusterObserver(options: ObserverOptions): ClusterObserver {
  const { stores, facts } = options;

  async function observe(cluster: Cluster, now: number, signal: AbortSignal): Promise<ObservedCluster> {
    const namespace = clusterNamespace(cluster);
    const name = clusterName(cluster);
    const names = secretNames(cluster);
    const certificates = [names.serverCa, names.clientCa, names.serverTls, names.replicationTls, names.pooler];
    const [secrets, configMaps, operatorObjects, noImageVolumes] = await Promise.all([
      observeContents(stores.secrets, namespace, [...certificates, names.pull, defaultMonitoringName], signal),
      observeContents(stores.configMaps, namespace, [defaultMonitoringName], signal),
      observeOperatorObjects(options, signal),
      lacksImageVolumes(options.api, cluster, facts.context, signal),
    ]);
    const [lease, serviceAccounts, selectedPods, podMonitor, recoverySnapshots] = await Promise.all([
      observeLease(options, namespace, name, signal),
      observeServiceAccounts(options, cluster, signal),
      observeSelectedPods(options, cluster, signal),
      observePodMonitor(options, cluster, signal),
      observeRecoverySnapshots(options, cluster, signal),
    ]);
    const ownVolumes = () =>
      relatedTo(name, stores.persistentVolumeClaims.list(namespace)).filter((it) => ownsObject(cluster, it));
    const replicaSnapshots = await observeReplicaSnapshots(options, cluster, ownVolumes, signal);
    const ofCluster = relatedTo(name, stores.pods.list(namespace)).filter(
      (it) => it.metadata.labels?.[labels.cluster] === name,
    );
    const volumes = relatedTo(name, stores.persistentVolumeClaims.list(namespace));
    return {
      pods: ofCluster.filter((it) => ownsObject(cluster, it)),
      jobPods: ofCluster.filter((it) => it.metadata.labels?.[labels.jobRole] !== undefined),
      orphanPods: ofCluster.filter((it) => isOrphan(it) && it.metadata.labels?.[labels.podRole] === "instance"),
      orphanVolumes: volumes.filter((it) => isOrphan(it) && it.metadata.labels?.[labels.cluster] === name),
      volumes: volumes.filter((it) => ownsObject(cluster, it)),
      jobs: relatedTo(name, stores.jobs.list(namespace)).filter((it) => ownsObject(cluster, it)),
      nodes: byName(stores.nodes.list()),
      instances: [],
      secrets,
      certificates: observeCertificates(secrets, cluster, now),
      configMaps,
      services: byName(stores.services.list(namespace)),
      relatedServices: relatedTo(name, stores.services.list(namespace)),
      serviceAccounts,
      roles: byName(stores.roles.list(namespace)),
      roleBindings: byName(stores.roleBindings.list(namespace)),
      budgets: byName(stores.podDisruptionBudgets.list(namespace)),
      lease: lease.object,
      ...(lease.unchangedMs === undefined ? {} : { leaseUnchangedMs: lease.unchangedMs }),
      failoverQuorum: stores.failoverQuorums.get({ namespace, name }),
      poolers: stores.poolers.list(namespace).filter((it) => it.spec.cluster.name === name),
      databaseRoles: stores.databaseRoles.list(namespace).filter((it) => it.spec.cluster.name === name),
      imageCatalogs: byName(stores.imageCatalogs.list(namespace)),
      clusterImageCatalogs: byName(stores.clusterImageCatalogs.list()),
      backups: byName(stores.backups.list(namespace)),
      ...(recoverySnapshots ? { recoverySnapshots } : {}),
      ...(noImageVolumes ? { noImageVolumes } : {}),
      ...(replicaSnapshots ? { replicaSnapshots } : {}),
      operatorObjects,
      selectedPods,
      ...(podMonitor ? { podMonitor } : {}),
      rolloutSlot: options.rolloutSlot(),
      managerUploads: new Map(options.managerUploads?.() ?? []),
      operator: facts,
    };
  }

  async function poll(cluster: Cluster, signal: AbortSignal): Promise<PolledInstance[]> {
    const namespace = clusterNamespace(cluster);
    const lease = stores.leases.get({ namespace, name: clusterName(cluster) });
    const unchangedMs = lease && options.leaseSilence?.unchangedMs(lease);
    const secret = await stores.secrets.read({ namespace, name: secretNames(cluster).serverCa }, signal);
    const serverCa = secret ? secretText(secret, "ca.crt") : undefined;
    const pods = relatedTo(clusterName(cluster), stores.pods.list(namespace)).filter(
      (it) => ownsObject(cluster, it) && isActivePod(it),
    );
    return Promise.all(
      pods.map(async (pod) => {
        const limitMs = planStatusLimit(pod.metadata.name ?? "", lease, unchangedMs);
        const [polled, usage] = await Promise.all([
          options.statusClient.poll(pod, serverCa, signal, limitMs),
          wantsVolumeGrowth(cluster) && readVolumeUsage(options.statusClient, pod, serverCa, signal, limitMs),
        ]);
        return usage ? { ...polled, usage } : polled;
      }),
    );
  }

  return { observe, poll };
}

/** Pairs answers with the pods as they are by now; an answer of a pod that was replaced meanwhile is dropped. */
export function matchAnswers(polled: readonly PolledInstance[], observed: ObservedCluster): ObservedCluster {
  const instances = polled.flatMap((it): PolledInstance[] => {
    const pod = observed.pods.find((candidate) => candidate.metadata.uid === it.pod.metadata.uid);
    if (!pod || !isActivePod(pod)) return [];
    return [{ ...it, pod, ready: isReadyPod(pod) }];
  });
  return { ...observed, instances };
}

/** The store holds labelled Leases only; one without the label may still be in the way, so absence is asked for. */
async function observeLease(
  { api, stores, leaseSilence }: ObserverOptions,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<{ object: Lease | undefined; unchangedMs: number | undefined }> {
  const known = stores.leases.get({ namespace, name });
  const read = () => getOrUndefined(api.get(resources.leases, { namespace, name }, { signal }));
  if (!known) return { object: await read(), unchangedMs: undefined };
  if (!leaseSilence?.isSilent(known)) return { object: known, unchangedMs: leaseSilence?.unchangedMs(known) };
  // The store may be the one that hears nothing.
  const live = await leaseSilence.confirm(known, read);
  return { object: live, unchangedMs: live && leaseSilence.unchangedMs(live) };
}

async function observeServiceAccounts(
  { api, stores }: ObserverOptions,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, ServiceAccount>> {
  const namespace = clusterNamespace(cluster);
  const accounts = byName(stores.serviceAccounts.list(namespace));
  const given = cluster.spec.serviceAccountName;
  if (!given || accounts.has(given)) return accounts;
  const account = await getOrUndefined(api.get(resources.serviceAccounts, { namespace, name: given }, { signal }));
  return withEntries(accounts, new Map([[given, account]]));
}

async function observeSelectedPods(
  { api }: ObserverOptions,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<{ name: string; ips: string[] }[]> {
  return Promise.all(
    (cluster.spec.podSelectorRefs ?? []).map(async ({ name, selector }) => {
      const labelSelector = formatSelector(selector);
      if (labelSelector === undefined) return { name, ips: [] };
      const pods = await api.list(resources.pods, { namespace: clusterNamespace(cluster), labelSelector, signal });
      const ips = pods
        .filter((it) => !it.metadata.deletionTimestamp)
        .flatMap((it) => (it.status?.podIPs ?? []).map((entry) => entry.ip ?? ""));
      return { name, ips: [...new Set(ips.filter((ip) => ip !== ""))].sort() };
    }),
  );
}

/** Versions of Clusters that neither want a PodMonitor nor have one. Only a reconcile of another version would make one. */
const withoutPodMonitor = new WeakSet<Cluster>();

async function observePodMonitor(
  options: ObserverOptions,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<ObservedCluster["podMonitor"]> {
  if (!(await options.podMonitors(signal))) return undefined;
  if (withoutPodMonitor.has(cluster)) return {};
  const key = { namespace: clusterNamespace(cluster), name: clusterName(cluster) };
  const live = await getOrUndefined(options.api.get(resources.podMonitors, key, { signal }));
  if (!wantsPodMonitor(cluster) && !(live && ownsObject(cluster, live))) withoutPodMonitor.add(cluster);
  if (!live || !ownsObject(cluster, live)) return {};
  return { object: { metadata: live.metadata, ...(live.spec ? { spec: live.spec } : {}) } };
}

/** The snapshots that the first primary is made from; nothing of them is asked for once there is one. */
async function observeRecoverySnapshots(
  { api, stores }: ObserverOptions,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<ObservedCluster["recoverySnapshots"]> {
  const recovery = cluster.spec.bootstrap?.recovery;
  if (!recovery || cluster.status?.currentPrimary) return undefined;
  const namespace = clusterNamespace(cluster);
  const { storage, walStorage, tablespaceStorage = {} } = recovery.volumeSnapshots ?? {};
  const backup = recovery.backup && stores.backups.get({ namespace, name: recovery.backup.name });
  const named = [storage, walStorage, ...Object.values(tablespaceStorage)];
  const names = new Set([
    ...named.flatMap((it) => (it?.kind === "VolumeSnapshot" ? [it.name] : [])),
    ...(backup?.status?.snapshotBackupStatus?.elements ?? []).map((it) => it.name),
  ]);
  const found = await Promise.all(
    [...names].map((name) => getOrUndefined(api.get(resources.volumeSnapshots, { namespace, name }, { signal }))),
  );
  return byName(found.filter((it) => it !== undefined));
}

/** The objects of a namespace: the named ones whole, the others by their metadata. */
async function observeContents<T extends KubeObject>(
  store: LazyStore<T>,
  namespace: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, T>> {
  const read = async (name: string) => [name, await store.read({ namespace, name }, signal)] as const;
  const whole = await Promise.all([...new Set(names)].map(read));
  return withEntries(byName(store.list(namespace)), new Map(whole));
}

async function observeOperatorObjects(
  { stores, facts }: ObserverOptions,
  signal: AbortSignal,
): Promise<ObservedCluster["operatorObjects"]> {
  const {
    operatorNamespace: namespace,
    pullSecretName,
    monitoringQueriesConfigMap,
    monitoringQueriesSecret,
  } = facts.context;
  if (!namespace) return {};
  const [pullSecret, queriesConfigMap, queriesSecret] = await Promise.all([
    stores.secrets.read({ namespace, name: pullSecretName }, signal),
    stores.configMaps.read({ namespace, name: monitoringQueriesConfigMap }, signal),
    stores.secrets.read({ namespace, name: monitoringQueriesSecret }, signal),
  ]);
  return {
    ...(pullSecret ? { pullSecret } : {}),
    ...(queriesConfigMap ? { queriesConfigMap } : {}),
    ...(queriesSecret ? { queriesSecret } : {}),
  };
}

/** `undefined` only where the API server says that there is no such object. */
export async function getOrUndefined<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (isKubeError(error, "notFound")) return undefined;
    throw error;
  }
}

function isOrphan(object: KubeObject): boolean {
  return (object.metadata.ownerReferences ?? []).length === 0 && !object.metadata.deletionTimestamp;
}
