import type { Cluster } from "../../src/api/generated/cluster.ts";
import type { Lease } from "../../src/api/generated/kubernetes.ts";
import { annotations } from "../../src/api/labels.ts";
import { formatMicroTime } from "../../src/api/micro-time.ts";
import { instanceName } from "../../src/api/names.ts";
import { phases } from "../../src/api/phases.ts";
import { buildAuthoritySecret, buildLeafSecret, type KeyPair } from "../../src/build/certificate-secrets.ts";
import { planCertificates } from "../../src/build/certificates.ts";
import type { BuildContext } from "../../src/build/context.ts";
import { buildApplicationSecret } from "../../src/build/credentials.ts";
import { desiredDisruptionBudgets } from "../../src/build/disruption-budgets.ts";
import { buildInstancePod, recordPodSpec } from "../../src/build/instance-pod.ts";
import { buildLease } from "../../src/build/lease.ts";
import { roleLabels } from "../../src/build/metadata-repair.ts";
import { buildPvcs } from "../../src/build/pvcs.ts";
import { buildRole, buildRoleBinding } from "../../src/build/role.ts";
import { buildServiceAccount } from "../../src/build/service-account.ts";
import { desiredServices } from "../../src/build/services.ts";
import { renewedLease } from "../../src/instance/lease/lease-object.ts";
import { resources } from "../../src/kube/resources.ts";
import { resourceTypeOf } from "../../src/operator/cluster/resource-types.ts";
import { createAuthority, renewLeaf } from "../../src/pki/issue.ts";
import type { KubeApi, KubeObject } from "../../src/ports/kube-api.ts";
import { applyDefaults } from "../../src/schema/admission/defaults.ts";

/** All clusters share it, which is the worst case for whatever looks through a namespace. */
export const namespace = "fleet";
export const serials = [1, 2, 3] as const;
const podsPerNode = 30;
const image = "example.org/postgresql:17.2";
const seeders = 8;

export function clusterNameAt(index: number): string {
  return `db${String(index).padStart(4, "0")}`;
}

/** The instances of one cluster are on different nodes. */
export function nodeOf(cluster: string, serial: number): string {
  return `node-${Math.floor(Number(cluster.slice("db".length)) / podsPerNode)}-${serial}`;
}

/** Writes nodes, clusters and everything that the operator would have built for them, which saves their bootstrap. */
export async function seedFleet(api: KubeApi, count: number, context: BuildContext): Promise<void> {
  await api.create(resources.namespaces, { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  const names = Array.from({ length: count }, (_, index) => clusterNameAt(index));
  for (const name of new Set(names.flatMap((cluster) => serials.map((serial) => nodeOf(cluster, serial))))) {
    await api.create(resources.nodes, { apiVersion: "v1", kind: "Node", metadata: { name } });
  }
  const remaining = names.values();
  const work = async (): Promise<void> => {
    for (const name of remaining) await seedCluster(api, name, context);
  };
  await Promise.all(Array.from({ length: seeders }, work));
}

async function seedCluster(api: KubeApi, name: string, context: BuildContext): Promise<void> {
  const asked: Cluster = {
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "Cluster",
    metadata: { namespace, name },
    spec: { instances: serials.length, imageName: image, storage: { size: "1Gi" } },
  };
  const created = await api.create(resources.clusters, applyDefaults(asked, { mode: "enforce", settings: context }));
  const primary = instanceName(name, 1);
  const status = {
    phase: phases.healthy,
    currentPrimary: primary,
    targetPrimary: primary,
    latestGeneratedNode: serials.length,
    instanceNames: serials.map((serial) => instanceName(name, serial)),
    timelineID: 1,
    image,
    pgDataImageInfo: { image, majorVersion: 17 },
  };
  const cluster = await api.update(resources.clusters, { ...created, status }, { subresource: "status" });
  const objects: (KubeObject | null | undefined)[] = [
    ...(await certificatesOf(cluster, context)),
    buildApplicationSecret(cluster, "x".repeat(64), context),
    ...desiredServices(cluster, context).map((it) => it.service),
    ...desiredDisruptionBudgets(cluster, context).map((it) => it.budget),
    buildServiceAccount(cluster, context, { pullSecret: false }),
    buildRole(cluster, context),
    buildRoleBinding(cluster, context),
    ...serials.flatMap((serial) => instanceOf(cluster, serial, context)),
  ];
  for (const object of objects) {
    if (object) await api.create(resourceTypeOf({ apiVersion: "", kind: "", ...object }), object);
  }
  const lease = await api.create(resources.leases, buildLease(cluster, context));
  await api.update(resources.leases, heldLease(lease, primary, 1));
}

/** The Lease as its holder renews it now. */
export function heldLease(lease: Lease, holder: string, transitions: number): Lease {
  const voters = serials.map((serial) => instanceName(lease.metadata.name ?? "", serial));
  const isClaim = lease.spec?.holderIdentity !== holder;
  const times = { durationMs: 15_000, now: formatMicroTime(Date.now()) };
  return renewedLease(lease, { holder, holderUID: lease.metadata.uid ?? "", voters, transitions, isClaim, ...times });
}

/** Each cluster has a CA of its own, as in real life; its certificates reuse that key. */
async function certificatesOf(cluster: Cluster, context: BuildContext): Promise<KubeObject[]> {
  const validity = { now: Date.now(), durationDays: context.certificateDurationDays };
  const secrets: KubeObject[] = [];
  let authority: KeyPair | undefined;
  for (const action of planCertificates(cluster, new Map(), validity.now, context).actions) {
    if (action.kind === "createAuthority") {
      authority = await createAuthority(action, validity);
      secrets.push(buildAuthoritySecret(cluster, action.secret, authority, context));
    } else if (action.kind === "createLeaf" && authority) {
      const { privateKey } = authority;
      const certificate = await renewLeaf(authority, privateKey, action.leaf, validity);
      secrets.push(buildLeafSecret(cluster, action.secret, { certificate, privateKey }, context));
    }
  }
  return secrets;
}

function instanceOf(cluster: Cluster, serial: number, context: BuildContext): KubeObject[] {
  const pod = recordPodSpec(buildInstancePod(cluster, serial, context));
  const volumes = buildPvcs(cluster, serial, context);
  for (const { metadata } of [pod, ...volumes]) {
    metadata.labels = { ...metadata.labels, ...roleLabels(cluster, pod.metadata.name ?? "") };
  }
  for (const { metadata } of volumes)
    metadata.annotations = { ...metadata.annotations, [annotations.pvcStatus]: "ready" };
  if (pod.spec) pod.spec.nodeName = nodeOf(cluster.metadata.name ?? "", serial);
  return [...volumes, pod];
}
