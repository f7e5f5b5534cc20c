// How a primary has poolers hold their clients over a planned stop (docs/adr/0021-pausing-poolers.md).
import type { Cluster } from "./generated/cluster.ts";
import type { Pooler } from "./generated/pooler.ts";
import { annotations } from "./labels.ts";
import { poolerType } from "./pooler.ts";

/** `application_name` of the sessions that take part. Both sides read them from `pg_stat_activity`. */
export const pauseSessions = {
  /** A pooler pod that can pause. It closes this session once it has. */
  pooler: "cnpg-ts-pooler",
  /** A pooler pod that is looking for the primary. */
  probe: "cnpg-ts-pooler-probe",
  /** The instance manager, as a superuser: a pause will be requested later. */
  announced: "cnpg-ts-pause-announced",
  /** The instance manager, as a superuser: pause now. */
  requested: "cnpg-ts-pause-requested",
} as const;

/** A notification only makes poolers look at `pg_stat_activity`, because any role can send one. */
export const pauseChannel = "cnpg_ts_pause";

const limits = {
  [annotations.pauseSeconds]: { otherwise: 60, most: 600 },
  [annotations.poolerDrainSeconds]: { otherwise: 5, most: 30 },
} as const;

type Annotated = { metadata: { annotations?: Record<string, string> } };

function parseSeconds(text: string | undefined, most: number): number | undefined {
  return /^\d+$/.test(text ?? "") && Number(text) <= most ? Number(text) : undefined;
}

function limitMs({ metadata }: Annotated, name: keyof typeof limits): number {
  return (parseSeconds(metadata.annotations?.[name], limits[name].most) ?? limits[name].otherwise) * 1_000;
}

/** Warnings about limits that are unreadable. */
export function pauseLimitWarnings({ metadata }: Annotated): string[] {
  return Object.entries(limits).flatMap(([name, { otherwise, most }]) => {
    const text = metadata.annotations?.[name];
    if (text === undefined || parseSeconds(text, most) !== undefined) return [];
    return [`the annotation ${name} is "${text}", so ${otherwise} is used: write whole seconds from 0 to ${most}`];
  });
}

/** The longest pause of a pooler; 0 for one that never pauses by itself. */
export function pauseLimitMs(pooler: Pooler): number {
  const canPause = poolerType(pooler) === "rw" && pooler.spec.pgbouncer.poolMode === "transaction";
  return canPause ? limitMs(pooler, annotations.pauseSeconds) : 0;
}

/** How long a primary waits for poolers to finish their transactions; 0 for a cluster without poolers. */
export function drainLimitMs(cluster: Cluster): number {
  const hasPoolers = cluster.status?.poolerIntegrations?.pgBouncerIntegration?.secrets !== undefined;
  return hasPoolers ? limitMs(cluster, annotations.poolerDrainSeconds) : 0;
}
