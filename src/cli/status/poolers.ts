// The Poolers of a cluster in `status`.
import type { Deployment } from "../../api/generated/kubernetes.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { labels } from "../../api/labels.ts";
import { poolerName, poolerType } from "../../api/pooler.ts";
import { resources } from "../../kube/resources.ts";
import { orIfDenied, type Session } from "../cluster/session.ts";
import { formatTable } from "../terminal.ts";
import type { Problem } from "./problems.ts";

export interface PoolerReport {
  name: string;
  type: string;
  poolMode: string;
  phase: string | null;
  reason: string | null;
  desiredInstances: number;
  /** Null without a Deployment, or without the permission to read it. */
  readyInstances: number | null;
}

export async function readPoolers({ api, namespace }: Session, cluster: string): Promise<PoolerReport[]> {
  const all = await orIfDenied(api.list(resources.poolers, { namespace }), []);
  const poolers = all.filter((it) => it.spec.cluster.name === cluster);
  if (poolers.length === 0) return [];
  const selected = api.list(resources.deployments, { namespace, labelSelector: labels.poolerName });
  return reportPoolers(poolers, await orIfDenied(selected, []));
}

export function reportPoolers(poolers: readonly Pooler[], deployments: readonly Deployment[]): PoolerReport[] {
  return poolers.map((pooler) => {
    const deployment = deployments.find((it) => it.metadata.name === poolerName(pooler));
    return {
      name: poolerName(pooler),
      type: poolerType(pooler),
      poolMode: pooler.spec.pgbouncer.poolMode ?? "session",
      phase: pooler.status?.phase ?? null,
      reason: pooler.status?.phaseReason ?? null,
      desiredInstances: pooler.spec.instances ?? 1,
      readyInstances: deployment ? (deployment.status?.readyReplicas ?? 0) : null,
    };
  });
}

export function renderPoolers(poolers: readonly PoolerReport[]): string[] {
  const rows = poolers.map((it) => {
    return [it.name, it.type, it.poolMode, it.phase ?? "-", `${it.readyInstances ?? "?"}/${it.desiredInstances}`];
  });
  return rows.length > 0 ? [...formatTable([["POOLER", "TYPE", "MODE", "PHASE", "READY"], ...rows]), ""] : [];
}

/** All are warnings: the cluster itself is healthy without its poolers. */
export function poolerProblems(poolers: readonly PoolerReport[], namespace: string): Problem[] {
  return poolers.flatMap(({ name, phase, reason, readyInstances: ready, desiredInstances: desired }): Problem[] => {
    const kubectl = `kubectl -n ${namespace}`;
    const warn = (cause: string, remedy: string): Problem[] => [
      { severity: "warning", cause: `Pooler ${name} ${cause}`, remedy },
    ];
    if (phase === "paused") return warn("is paused, so its clients wait", "Set its spec.pgbouncer.paused to false");
    if (phase !== "active") {
      return warn(phase ? `is ${phase}: ${reason}` : "has no status yet", `${kubectl} describe pooler ${name}`);
    }
    if (ready === null || ready >= desired) return [];
    return warn(`has ${ready} of ${desired} pods ready`, `${kubectl} describe pooler,deployment ${name}`);
  });
}
