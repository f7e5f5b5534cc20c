import { drillFailures, drillPhases, ownGroup } from "../../src/api/restore-drill.ts";
import { resourceRequirements } from "./core/generated/kubernetes.ts";
import { boolean, dateTime, enumOf, integer, listOf, object, required, string, use } from "./parts/builders.ts";
import { ageColumn, column, defineKind } from "./parts/definition.ts";
import { rule } from "./parts/rules.ts";
import { conditions } from "./shared/conditions.ts";
import { ownCluster } from "./shared/references.ts";

const check = object("One SQL check.", {
  name: required(string("Name of the check in results.", { minLength: 1, maxLength: 63 })),
  database: string("Database to run it in; by default the application database.", { minLength: 1, maxLength: 63 }),
  query: required(
    string("One statement, which must succeed; a Boolean result must be true.", { minLength: 1, maxLength: 8192 }),
  ),
  expect: string("The single value that the query must return, as text.", { maxLength: 1024 }),
  timeoutSeconds: integer("Statement timeout.", { bits: 32, minimum: 1, maximum: 604_800, default: 60 }),
});

const started = {
  number: required(integer("Position among the runs of this drill, from 1.")),
  trigger: required(enumOf("What started the run.", ["Schedule", "Request"])),
  job: required(string("Name of its Job.")),
  backup: string("Name of the Backup that it restores."),
  backupId: string("ID of that backup in the archive."),
  startedAt: required(dateTime("When it started.")),
  deadline: required(dateTime("When it times out.")),
};

const finished = object("One finished run.", {
  ...started,
  result: required(enumOf("Whether the backup was restored and passed every check.", ["Passed", "Failed"])),
  reason: enumOf("Kind of failure.", drillFailures),
  message: required(string("What was verified, or the cause of the failure.")),
  finishedAt: required(dateTime("When it ended.")),
  durationSeconds: required(integer("Time from start to end.")),
  recoveredLSN: string("WAL position that the recovery reached."),
  recoveredTime: dateTime("Time of the last transaction that was replayed."),
});

/** CustomResourceDefinition of RestoreDrill. */
export const restoreDrill = defineKind({
  group: ownGroup,
  kind: "RestoreDrill",
  description: "Restores the latest backup of a cluster into a throwaway instance on a schedule, and checks it.",
  columns: [
    ageColumn,
    column("Cluster", ".spec.cluster.name"),
    column("Phase", ".status.phase"),
    column("Result", ".status.history[0].result"),
    column("Reason", ".status.history[0].reason"),
    column("Last Success", ".status.lastSuccessTime", "date"),
    column("Next Run", ".status.nextScheduleTime"),
  ],
  spec: object("When to restore which cluster, and what to check.", {
    cluster: required(ownCluster),
    schedule: required(
      string("Six fields of cron, seconds first, or a word such as @weekly.", {
        maxLength: 256,
        rules: [
          rule(
            'schedule needs six fields, seconds first, like "0 0 3 * * 0", or a word like "@weekly"',
            "self.matches('^ *(@.+|([^ ]+ +){5}[^ ]+ *)$')",
          ),
        ],
      }),
    ),
    immediate: boolean("Run as soon as there is a backup, before the schedule asks for it."),
    suspend: boolean("Start no scheduled runs."),
    method: enumOf("Restore only backups of this method.", ["barmanObjectStore", "volumeSnapshot", "plugin"]),
    amcheck: enumOf(
      "How pg_amcheck runs: Thorough adds --heapallindexed and --parent-check.",
      ["Standard", "Thorough", "Skip"],
      { default: "Standard" },
    ),
    checks: listOf("SQL checks, which run read-only after pg_amcheck.", check, { maxItems: 20, keys: ["name"] }),
    timeoutSeconds: integer("Time limit of a run.", { bits: 32, minimum: 10, maximum: 604_800, default: 14_400 }),
    resources: use("CPU and memory of the throwaway instance; by default at most 1 CPU and 1Gi.", resourceRequirements),
    storageClass: string("StorageClass of the throwaway volumes; by default the cluster's.", { minLength: 1 }),
    keepFailed: boolean("Keep the Job of a failed run, with its log and volumes, for an hour or until the next run."),
  }),
  status: object("Results, and what happens next.", {
    observedGeneration: integer("Generation of the spec that this status is about.", { bits: 64 }),
    phase: enumOf("What the drill is doing.", drillPhases),
    reason: string("One word for what it waits for."),
    message: string("What it waits for, and the remedy."),
    currentRun: object("The run in progress.", started),
    history: listOf("The last ten runs, newest first.", finished),
    passedRuns: integer("Number of runs that passed."),
    failedRuns: integer("Number of runs that failed."),
    lastSuccessTime: dateTime("When the last run that passed ended."),
    lastCheckTime: dateTime("Scheduled times up to this one have been run or skipped."),
    nextScheduleTime: dateTime("When the next run is due; in the past while it cannot start."),
    lastRunRequest: string("Value of the annotation cnpg-ts.dev/runRequest that last started a run."),
    conditions,
  }),
});
