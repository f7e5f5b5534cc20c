// What the operator and a restore drill's pod tell each other.
import type { Cluster } from "./generated/cluster.ts";
import type { RestoreDrill } from "./generated/restoredrill.ts";

/** API group of the kinds that CloudNativePG does not have. */
export const ownGroup = "cnpg-ts.dev";
export const ownApiVersion = "cnpg-ts.dev/v1";

/** Label of a drill's Jobs, pods and volumes; its value is the drill's name. */
export const drillLabel = "cnpg-ts.dev/restoreDrill";

export const drillPhases = ["Scheduled", "Waiting", "Running", "Suspended"] as const;

export const drillFailures = [
  "RestoreFailed",
  "ReplayFailed",
  "CorruptionFound",
  "AmcheckFailed",
  "CheckFailed",
  "TimedOut",
  "OutOfMemory",
  "Interrupted",
] as const;

export type DrillFailure = (typeof drillFailures)[number];
export type DrillStatus = NonNullable<RestoreDrill["status"]>;
export type StartedRun = NonNullable<DrillStatus["currentRun"]>;
export type FinishedRun = NonNullable<DrillStatus["history"]>[number];
export type DrillCheck = NonNullable<RestoreDrill["spec"]["checks"]>[number] & { database: string };

/** Where the source's WAL stood when a run started. */
export interface ReplayBounds {
  /** Replay ends with the segment that holds this position. */
  untilLsn?: string;
  /** The primary had archived this segment, so replay has to get through it. */
  lastArchived?: string;
}

/** The input of a run's pod. */
export interface DrillRequest extends ReplayBounds {
  /** A Cluster that recovers from the backup and archives nowhere. It is never stored. */
  cluster: Cluster;
  /** Present when the volumes come from snapshots. Base64, as their annotations carry them. */
  snapshot?: { backupLabel?: string | undefined; tablespaceMap?: string | undefined };
  amcheck: NonNullable<RestoreDrill["spec"]["amcheck"]>;
  checks: DrillCheck[];
  deadline: string;
  memoryBytes: number;
}

/** The termination message of a run's pod. Without a reason, the run passed. */
export type DrillOutcome = Pick<FinishedRun, "reason" | "message" | "backupId" | "recoveredLSN" | "recoveredTime">;

export function drillTimeoutSeconds({ spec }: RestoreDrill): number {
  return spec.timeoutSeconds ?? 14_400;
}
