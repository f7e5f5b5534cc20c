// Everything that goes into the Job of a new run.
import { createHash } from "node:crypto";
import { applicationDatabase } from "../../api/cluster-facts.ts";
import type { Job, PersistentVolumeClaim } from "../../api/generated/kubernetes.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { annotations } from "../../api/labels.ts";
import { parseBytes } from "../../api/quantity.ts";
import { drillLabel, drillTimeoutSeconds, type ReplayBounds, type StartedRun } from "../../api/restore-drill.ts";
import type { BuildContext } from "../../build/context.ts";
import { buildDrillCluster } from "../../build/drill/drill-cluster.ts";
import type { DrillJobInput } from "../../build/drill/drill-job.ts";
import { present } from "../../build/present.ts";
import { scheduleLabel, shorten } from "../backup/backup-names.ts";
import { formatSeconds } from "../cluster/timestamps.ts";
import type { DrillSource } from "./drill-source.ts";

/** What a Job records of itself, so that the status can follow it after a crash. */
export interface RunRecord {
  run: StartedRun;
  /** The value of the run request that it answers. */
  request?: string | undefined;
}

export function parseRunRecord(job: Job): RunRecord | undefined {
  try {
    const record = JSON.parse(job.metadata.annotations?.[annotations.drillRun] ?? "") as RunRecord;
    return record.run.job === job.metadata.name ? record : undefined;
  } catch {
    return undefined;
  }
}

/** The name is the same at each attempt, so that a run cannot start twice. */
export function recordRun(
  drill: RestoreDrill,
  { backup }: DrillSource,
  start: Pick<StartedRun, "number" | "trigger">,
  now: Date,
): RunRecord {
  const { name = "", uid = "" } = drill.metadata;
  const hash = createHash("sha256").update(uid).digest("hex").slice(0, 5);
  const run = present<StartedRun>({
    ...start,
    job: `${shorten(name.replaceAll(".", "-"), 44)}-${hash}-${start.number}`,
    backup: backup?.metadata.name,
    backupId: backup?.status?.backupId,
    startedAt: formatSeconds(now),
    deadline: formatSeconds(new Date(now.getTime() + drillTimeoutSeconds(drill) * 1000)),
  });
  return { run, request: drill.metadata.annotations?.[annotations.runRequest] };
}

export function planRunJob(
  drill: RestoreDrill,
  source: DrillSource,
  record: RunRecord,
  facts: { bounds: ReplayBounds; claims: readonly PersistentVolumeClaim[]; context: BuildContext },
): DrillJobInput {
  const { data, recovery } = source;
  const cluster = buildDrillCluster(drill, source.cluster, { ...facts, recovery });
  const database = applicationDatabase(source.cluster)?.database ?? "postgres";
  const snapshots = data.kind === "snapshots" ? data : undefined;
  return {
    drill,
    name: record.run.job,
    labels: { [drillLabel]: scheduleLabel(drill.metadata.name ?? "") },
    annotations: { [annotations.drillRun]: JSON.stringify(record) },
    request: {
      ...facts.bounds,
      cluster,
      ...(snapshots && { snapshot: { backupLabel: snapshots.backupLabel, tablespaceMap: snapshots.tablespaceMap } }),
      amcheck: drill.spec.amcheck ?? "Standard",
      checks: (drill.spec.checks ?? []).map((check) => ({ database, ...check })),
      deadline: record.run.deadline,
      memoryBytes: parseBytes(cluster.spec.resources?.limits?.["memory"]) ?? 0,
    },
    sources: snapshots?.sources,
    endpointCa: data.endpointCa,
    context: facts.context,
  };
}
