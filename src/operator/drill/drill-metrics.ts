// Read from the drills' status at each scrape, so that they survive a restart of the operator.
import { Counter, Gauge, type Registry } from "prom-client";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { resultDeadline } from "../../plan/drill/timetable.ts";

const seconds = (time: string | undefined): number | undefined => (time ? Date.parse(time) / 1000 : undefined);

const gauges: readonly { name: string; help: string; value(drill: RestoreDrill): number | undefined }[] = [
  {
    name: "cnpg_ts_restore_drill_running",
    help: "1 while a run is in progress",
    value: ({ status }) => (status?.currentRun ? 1 : 0),
  },
  {
    name: "cnpg_ts_restore_drill_last_run_failed",
    help: "1 when the last run failed",
    value: ({ status }) => (status?.history?.[0]?.result === "Failed" ? 1 : 0),
  },
  {
    name: "cnpg_ts_restore_drill_last_run_duration_seconds",
    help: "Duration of the last run",
    value: ({ status }) => status?.history?.[0]?.durationSeconds,
  },
  {
    name: "cnpg_ts_restore_drill_last_success_timestamp_seconds",
    help: "When the last run that passed ended",
    value: ({ status }) => seconds(status?.lastSuccessTime),
  },
  {
    name: "cnpg_ts_restore_drill_recovered_timestamp_seconds",
    help: "Time of the last transaction that the last run replayed",
    value: ({ status }) => seconds(status?.history?.[0]?.recoveredTime),
  },
  {
    name: "cnpg_ts_restore_drill_deadline_timestamp_seconds",
    help: "When the next result is due at the latest",
    value: (drill) => seconds(resultDeadline(drill)),
  },
];

export function registerDrillMetrics(registry: Registry, drills: () => readonly RestoreDrill[]): void {
  // Prometheus takes `namespace` for that of the operator's pod.
  const labelNames = ["drill_namespace", "drill", "cnpg_cluster"];
  const labelsOf = ({ metadata, spec }: RestoreDrill): Record<string, string> => ({
    drill_namespace: metadata.namespace ?? "",
    drill: metadata.name ?? "",
    cnpg_cluster: spec.cluster.name,
  });
  for (const { name, help, value } of gauges) {
    new Gauge({
      name,
      help,
      labelNames,
      registers: [registry],
      collect() {
        this.reset();
        for (const drill of drills()) {
          const found = value(drill);
          if (found !== undefined) this.set(labelsOf(drill), found);
        }
      },
    });
  }
  new Counter({
    name: "cnpg_ts_restore_drill_runs_total",
    help: "Finished runs by result",
    labelNames: [...labelNames, "result"],
    registers: [registry],
    collect() {
      this.reset();
      for (const drill of drills()) {
        this.inc({ ...labelsOf(drill), result: "passed" }, drill.status?.passedRuns ?? 0);
        this.inc({ ...labelsOf(drill), result: "failed" }, drill.status?.failedRuns ?? 0);
      }
    },
  });
}
