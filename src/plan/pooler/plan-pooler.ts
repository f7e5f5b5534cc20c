import { secretNames } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import {
  findPoolerConflict,
  type PoolerSecrets,
  type PoolerStatus,
  poolerName,
  poolerSecretNames,
} from "../../api/pooler.ts";
import { buildPoolerDeployment } from "../../build/pooler/deployment.ts";
import { isOwnedByPooler } from "../../build/pooler/metadata.ts";
import { present } from "../../build/present.ts";
import { formatFieldIssue } from "../../schema/admission/field-issue.ts";
import { validatePooler } from "../../schema/admission/pooler.ts";
import {
  type PoolerAction,
  planPoolerAccess,
  planPoolerDeployment,
  planPoolerPodMonitor,
  planPoolerService,
} from "./children.ts";
import { resolvePoolerImage } from "./image.ts";
import type { ObservedPooler } from "./observed.ts";

export interface PoolerPlan {
  actions: PoolerAction[];
  status: PoolerStatus;
  /** Reason of the Warning event that goes with `status.phaseReason`. */
  warning?: string;
  requeueAfterMs?: number;
}

/** For what no watch reports: a user's ServiceAccount, an object in the way, the PodMonitor CRD. */
export const poolerRetryMs = 30_000;

/** The Secrets in the order and by the words of CloudNativePG's messages. */
const secretTitles: readonly (readonly [keyof PoolerSecrets<string>, string])[] = [
  ["authQuery", "AuthUserSecret"],
  ["serverTLS", "ServerTLSSecret"],
  ["clientTLS", "ClientTLSSecret"],
  ["clientCA", "ClientCASecret"],
  ["serverCA", "ServerCASecret"],
];

/** Decides one reconcile of a Pooler. Whatever is wrong, pods that run are left running. */
export function planPooler(pooler: Pooler, observed: ObservedPooler): PoolerPlan {
  const { phaseReason: _reason, error: _error, ...kept } = pooler.status ?? {};
  const { cluster, deployment } = observed;
  const known = { ...kept, instances: deployment?.status?.replicas ?? 0 };
  const halt = (phase: "inactive" | "failed", phaseReason: string, warning?: string): PoolerPlan => ({
    actions: [],
    status: { ...known, phase, phaseReason },
    requeueAfterMs: poolerRetryMs,
    ...(warning ? { warning } : {}),
  });
  if (observed.hasNamesake) {
    const reason = "Name clash between Pooler and Cluster detected, resource reconciliation skipped";
    return halt("failed", `${reason}. Rename the Pooler`, "NameClash");
  }
  const error = validatePooler(pooler).map(formatFieldIssue).join("; ");
  if (error) return refused(halt("failed", error), error);
  if (!cluster) return halt("inactive", `Cluster "${pooler.spec.cluster.name}" not found`, "ClusterNotFound");
  const conflict = findPoolerConflict(pooler, cluster);
  if (conflict) return halt("failed", conflict.message, "ServiceConflict");
  const foreign = findForeignObject(pooler, observed);
  if (foreign) return halt("failed", foreign, "InvalidOwnership");
  const names = poolerSecretNames(pooler, cluster);
  for (const [key, title] of secretTitles) {
    const name = names[key];
    // No event: every new cluster passes through this.
    if (name && !observed.secretVersions.has(name)) {
      return halt("inactive", `${title} "${name}" not found${signingAdvice(cluster, name)}`);
    }
  }
  const account = pooler.spec.serviceAccountName;
  if (account && !observed.serviceAccount) {
    return halt("inactive", `ServiceAccount "${account}" not found`, "ServiceAccountNotFound");
  }
  const access = planPoolerAccess(pooler, observed, names);
  const status = { ...known, secrets: describeSecrets(names, observed.secretVersions) };
  const resolved = resolvePoolerImage(pooler, observed);
  if (resolved.kind === "failed") {
    // Running pods still get renewed certificates.
    const failed = { ...status, phase: "failed", phaseReason: resolved.reason } as const;
    return { actions: access, status: failed, warning: "ImageCatalogError" };
  }
  const { image } = resolved;
  const lacksCrd = pooler.spec.monitoring?.enablePodMonitor && !observed.servesPodMonitors;
  return {
    actions: [
      ...access,
      ...planPoolerDeployment(pooler, deployment, buildPoolerDeployment(pooler, cluster, image, observed.context)),
      ...planPoolerService(pooler, observed.service),
      ...planPoolerPodMonitor(pooler, observed, names.clientCA),
    ],
    status: pooler.spec.pgbouncer.paused
      ? { ...status, image, phase: "paused", phaseReason: "pgbouncer is paused" }
      : { ...status, image, phase: "active" },
    ...(lacksCrd ? { requeueAfterMs: poolerRetryMs } : {}),
  };
}

/** A client CA of the user's, such as cert-manager's, often comes without its key. */
function signingAdvice(cluster: Cluster, missing: string): string {
  const authority = cluster.spec.certificates?.clientCASecret;
  if (!authority || missing !== secretNames(cluster).pooler) return "";
  return `. The operator can issue it only if Secret "${authority}" has ca.key; otherwise set spec.pgbouncer.serverTLSSecret`;
}

/** The outcome of a spec that admission, or the API server in one of the Pooler's objects, does not accept. */
export function refused({ status }: PoolerPlan, error: string): PoolerPlan {
  return {
    actions: [],
    status: { ...status, phase: "failed", phaseReason: error, error },
    warning: "InvalidPooler",
    requeueAfterMs: poolerRetryMs,
  };
}

function findForeignObject(pooler: Pooler, observed: ObservedPooler): string | undefined {
  const account = pooler.spec.serviceAccountName ? undefined : observed.serviceAccount;
  const objects = [observed.deployment, observed.service, observed.role, observed.roleBinding, account];
  const foreign = objects.find((it) => it && !isOwnedByPooler(pooler, it));
  return (
    foreign &&
    `${foreign.kind} "${poolerName(pooler)}" exists and does not belong to the Pooler. Delete it, or rename the Pooler`
  );
}

/** Built anew each time, so that a Secret which the spec no longer names leaves the status. */
function describeSecrets(
  names: PoolerSecrets<string>,
  versions: ReadonlyMap<string, string>,
): NonNullable<PoolerStatus["secrets"]> {
  const entry = (name: string) => ({ name, version: versions.get(name) ?? "" });
  return present<NonNullable<PoolerStatus["secrets"]>>({
    clientTLS: entry(names.clientTLS),
    clientCA: entry(names.clientCA),
    serverCA: entry(names.serverCA),
    serverTLS: names.serverTLS ? entry(names.serverTLS) : undefined,
    pgBouncerSecrets: names.authQuery ? { authQuery: entry(names.authQuery) } : undefined,
  });
}
