import { checkOptions, forObject, type KeysOf, PropError } from "../base/prop-error.ts";
import { type DurationLike, isDuration, millisecondsOf } from "../base/values.ts";

const alertNames = [
  "CnpgArchiveFailing",
  "CnpgArchiveBacklog",
  "CnpgArchiveGap",
  "CnpgBackupTooOld",
  "CnpgRestoreDrillFailed",
  "CnpgRestoreDrillOverdue",
  "CnpgReplicationLag",
  "CnpgStandbyNotStreaming",
  "CnpgDiskLow",
  "CnpgDiskAlmostFull",
  "CnpgPrimarySuspended",
  "CnpgInstanceDown",
  "CnpgMetricsAbsent",
] as const;

export type AlertName = (typeof alertNames)[number];

export interface AlertOptions {
  /** Age of the newest backup above which CnpgBackupTooOld fires. @default 26 hours, for a daily schedule */
  readonly maxBackupAge?: DurationLike;
  /** Replay delay of a standby above which CnpgReplicationLag fires. @default 5 minutes */
  readonly maxLag?: DurationLike;
  /** Free space of a volume, in percent, below which CnpgDiskLow fires; CnpgDiskAlmostFull fires at half of it. @default 20 */
  readonly minFreeDiskPercent?: number;
  /** Makes CnpgRestoreDrillOverdue fire when no drill reports metrics. @default - whether the Cluster construct has `restoreDrill` */
  readonly expectRestoreDrill?: boolean;
  /** Alerts to leave out, such as CnpgBackupTooOld for a cluster without backups. */
  readonly disable?: readonly AlertName[];
  /** Added to every alert, for routing in Alertmanager. */
  readonly alertLabels?: Readonly<Record<string, string>>;
}

export const alertKeys: KeysOf<AlertOptions> = {
  maxBackupAge: true,
  maxLag: true,
  minFreeDiskPercent: true,
  expectRestoreDrill: true,
  disable: true,
  alertLabels: true,
};

/** A Prometheus alerting rule. */
export interface AlertRule {
  readonly alert: AlertName;
  readonly expr: string;
  readonly for?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: { readonly summary: string; readonly description: string };
}

/** A group of a Prometheus rule file, or of a PrometheusRule. */
export interface AlertRuleGroup {
  readonly name: string;
  readonly rules: readonly AlertRule[];
}

/** Without a namespace, the rules cover the clusters of that name in all namespaces. */
export interface AlertTarget {
  readonly name: string;
  readonly namespace?: string | undefined;
}

/** The alerts of one cluster. They select series by the `namespace` and `pod` labels that a PodMonitor adds. */
export function alertRules(cluster: AlertTarget, options: AlertOptions = {}): AlertRuleGroup {
  return forObject("Alerts of Cluster", cluster.name, () => {
    checkOptions("options", options, { keys: alertKeys, example: "{ maxLag: Duration.minutes(1) }" });
    return buildRules(cluster, options);
  });
}

export function buildRules(cluster: AlertTarget, options: AlertOptions): AlertRuleGroup {
  checkValues(cluster, options);
  const all = definitions(cluster, options);
  const rules = alertNames
    .filter((alert) => !options.disable?.includes(alert))
    .map((alert): AlertRule => {
      const { severity, summary, description, ...rule } = all[alert];
      // Not `cluster`, which commonly names the Kubernetes cluster.
      const labels = { severity, cnpg_cluster: cluster.name, ...options.alertLabels };
      return { alert, ...rule, labels, annotations: { summary, description } };
    });
  return { name: ["cnpg-ts", cluster.namespace, cluster.name].filter(Boolean).join("/"), rules };
}

function checkValues({ name, namespace }: AlertTarget, options: AlertOptions): void {
  // Flux and envsubst fill in a placeholder later.
  const wrong = [name, namespace].find((it) => it !== undefined && !/^([a-z0-9-]|\$\{\w+\})+$/.test(it));
  if (wrong !== undefined) throw new PropError("cluster", `"${wrong}" is not a valid name. Use a-z, 0-9 and "-"`);
  for (const prop of ["maxBackupAge", "maxLag"] as const) {
    if (options[prop] !== undefined && !isDuration(options[prop]))
      throw new PropError(prop, "write it like Duration.hours(2)");
  }
  const percent = options.minFreeDiskPercent ?? 20;
  if (!(percent >= 1 && percent < 100)) throw new PropError("minFreeDiskPercent", "use a percentage from 1 to 99");
  const alert = options.disable?.find((it) => !alertNames.includes(it));
  if (alert) throw new PropError("disable", `there is no alert "${alert}". Choose from ${alertNames.join(", ")}`);
  const label = Object.keys(options.alertLabels ?? {}).find((it) => !/^[a-zA-Z_]\w*$/.test(it));
  if (label) throw new PropError("alertLabels", `"${label}" is not a Prometheus label. Use letters, digits and "_"`);
}

interface Definition {
  expr: string;
  for?: string;
  severity: "critical" | "warning";
  summary: string;
  description: string;
}

function definitions({ name, namespace }: AlertTarget, options: AlertOptions): Record<AlertName, Definition> {
  const scope = namespace ? `namespace="${namespace}",` : "";
  const instance = `${name}-[1-9][0-9]*`;
  const of = (metric: string, more = "") => `${metric}{${more}${scope}pod=~"${instance}"}`;
  const volumes = `{${scope}persistentvolumeclaim=~"${instance}(-wal|-tbs-.+)?"}`;
  const freePercent = `100 * kubelet_volume_stats_available_bytes${volumes} / kubelet_volume_stats_capacity_bytes${volumes}`;
  const minFree = options.minFreeDiskPercent ?? 20;
  const seconds = (it: DurationLike | undefined, fallback: number) => (it ? millisecondsOf(it) / 1000 : fallback);
  const lastBackup = of(
    "",
    '__name__=~"(cnpg_collector|barman_cloud_cloudnative_pg_io)_last_available_backup_timestamp",',
  );
  // These come from the operator, so their `namespace` is the operator's.
  const ofDrills = (metric: string) =>
    `cnpg_ts_restore_drill_${metric}{${scope && `drill_${scope}`}cnpg_cluster="${name}"}`;
  const inDrillNamespace = (expr: string) =>
    `max by (namespace, drill) (label_replace(${expr}, "namespace", "$1", "drill_namespace", "(.+)"))`;
  const noDrill = options.expectRestoreDrill ? ` or absent(${ofDrills("running")})` : "";
  const pod = "{{ $labels.pod }}";
  const status = `Run: cnpg-ts status ${name} -n {{ $labels.namespace }}`;
  const disk = {
    summary: 'Volume {{ $labels.persistentvolumeclaim }} has {{ $value | printf "%.0f" }}% free',
    description: "PostgreSQL stops when it is full. Raise its size, and check archiving and replication slots.",
  };
  return {
    CnpgArchiveFailing: {
      expr: `${of("cnpg_pg_stat_archiver_last_failed_time")} > ${of("cnpg_pg_stat_archiver_last_archived_time")}`,
      for: "5m",
      severity: "critical",
      summary: `WAL archiving fails on ${pod}`,
      description: `New transactions cannot be restored, and WAL fills the disk. ${status}`,
    },
    CnpgArchiveBacklog: {
      expr: `${of("cnpg_collector_pg_wal_archive_status", 'value="ready",')} > 32 and on (namespace, pod) ${of("cnpg_pg_stat_archiver_archived_count")}`,
      for: "15m",
      severity: "warning",
      summary: `{{ $value }} WAL files wait to be archived on ${pod}`,
      description: "The store is slower than the writes. Check it, or raise wal.maxParallel.",
    },
    CnpgArchiveGap: {
      expr: `max by (namespace) (${of("cnpg_ts_archive_gap_after_last_backup")}) == 1`,
      severity: "critical",
      summary: `The WAL archive of ${name} has a gap after the last backup`,
      description: `No backup can recover past the gap. Run: cnpg-ts backup ${name} -n {{ $labels.namespace }}`,
    },
    CnpgBackupTooOld: {
      // Without any backup the timestamp is 0. A new cluster has the hour of `for` to take its first.
      expr: `time() - max by (namespace) (${lastBackup}) > ${seconds(options.maxBackupAge, 26 * 3600)}`,
      for: "1h",
      severity: "critical",
      summary: `${name} has no recent backup`,
      description: `Check the ScheduledBackup and its last Backup. ${status}`,
    },
    CnpgRestoreDrillFailed: {
      expr: `${inDrillNamespace(ofDrills("last_run_failed"))} == 1`,
      severity: "critical",
      summary: `The last restore drill of ${name} failed`,
      description: `Its latest backup may not be restorable. ${status}`,
    },
    CnpgRestoreDrillOverdue: {
      expr: inDrillNamespace(`time() - ${ofDrills("deadline_timestamp_seconds")} > 0${noDrill}`),
      for: "30m",
      severity: "warning",
      summary: `A restore drill of ${name} is overdue`,
      description: `It cannot start, or the operator is down or not scraped. ${status}`,
    },
    CnpgReplicationLag: {
      expr: `${of("cnpg_pg_replication_lag")} > ${seconds(options.maxLag, 300)}`,
      for: "5m",
      severity: "warning",
      summary: `${pod} is {{ $value | humanizeDuration }} behind`,
      description: `It serves old data and would fail over slowly. ${status}`,
    },
    CnpgStandbyNotStreaming: {
      // A standby that receives nothing reports no lag. A replica cluster may follow an archive instead of a stream.
      expr: `${of("cnpg_pg_replication_in_recovery")} > ${of("cnpg_pg_replication_is_wal_receiver_up")} unless on (namespace, pod) ${of("cnpg_collector_replica_mode")} == 1`,
      for: "5m",
      severity: "warning",
      summary: `Standby ${pod} is not streaming`,
      description: `A failover to it would lose transactions. ${status}`,
    },
    CnpgDiskLow: { expr: `${freePercent} < ${minFree}`, for: "10m", severity: "warning", ...disk },
    CnpgDiskAlmostFull: { expr: `${freePercent} < ${minFree / 2}`, for: "1m", severity: "critical", ...disk },
    CnpgPrimarySuspended: {
      // The counter catches a suspension that falls between two scrapes.
      expr: `${of("cnpg_ts_primary_suspended")} == 1 or increase(${of("cnpg_ts_primary_suspensions_total")}[5m]) > 0`,
      severity: "critical",
      summary: `Primary ${pod} was suspended in the last 5 minutes`,
      description: `It could not renew its Lease, so writes stopped. Check the API server and the node. ${status}`,
    },
    CnpgInstanceDown: {
      expr: `${of("cnpg_collector_up")} == 0 or ${of("up")} == 0`,
      for: "2m",
      severity: "critical",
      summary: `PostgreSQL on ${pod} does not answer`,
      description: status,
    },
    CnpgMetricsAbsent: {
      expr: `absent(${of("cnpg_pg_replication_in_recovery")})`,
      for: "10m",
      severity: "critical",
      summary: `No instance of ${name} reports metrics`,
      description: "The cluster is down, is not scraped or has the default queries off, so other alerts cannot fire.",
    },
  };
}
