import { backupPhases, isBackupExecuting } from "../api/backup-phases.ts";
import { clusterName, clusterNamespace } from "../api/cluster-facts.ts";
import { barmanPluginName, cnpgApiVersion } from "../api/constants.ts";
import type { Backup } from "../api/generated/backup.ts";
import type { Cluster } from "../api/generated/cluster.ts";
import { labels } from "../api/labels.ts";
import { progressReasons } from "../api/progress-events.ts";
import { resources } from "../kube/resources.ts";
import { findObstacle } from "../plan/backup/prerequisites.ts";
import { findPredecessor } from "../plan/backup/queue.ts";
import { getCluster, orIfDenied, pollUntil, type Session } from "./cluster/session.ts";
import { formatDuration, type Terminal } from "./terminal.ts";

type Method = NonNullable<Backup["spec"]["method"]>;

export interface BackupFlags {
  name?: string;
  method?: Method;
  plugin?: string;
  target?: NonNullable<Backup["spec"]["target"]>;
  wait: boolean;
  /** In milliseconds; 0 = none. */
  timeout: number;
}

/** The Backup to create. Throws when the cluster cannot take it. */
export function buildBackup(cluster: Cluster, flags: Omit<BackupFlags, "wait" | "timeout">, now: Date): Backup {
  const plugin = flags.plugin ?? backupPlugin(cluster);
  const method = flags.method ?? (flags.plugin ? "plugin" : defaultMethod(cluster, plugin));
  if (flags.plugin && method !== "plugin") throw new Error(`--plugin has no effect with --method ${method}`);
  if (method === "plugin" && !plugin)
    throw new Error("no plugin of the cluster is known to take backups: use --plugin");
  const name = clusterName(cluster);
  const backup: Backup = {
    apiVersion: cnpgApiVersion,
    kind: "Backup",
    metadata: {
      name: flags.name ?? `${name}-${now.toISOString().replace(/\D/g, "").slice(0, 14)}`,
      namespace: clusterNamespace(cluster),
      labels: { [labels.cluster]: name },
    },
    spec: {
      cluster: { name },
      method,
      ...(method === "plugin" && plugin ? { pluginConfiguration: { name: plugin } } : {}),
      ...(flags.target ? { target: flags.target } : {}),
    },
  };
  const obstacle = findObstacle(backup, cluster, { volumeSnapshots: true });
  if (obstacle) throw new Error(obstacle.message);
  return backup;
}

function backupPlugin({ spec, status }: Cluster): string | undefined {
  const enabled = (spec.plugins ?? []).filter((it) => it.enabled !== false);
  const backsUp = (name: string) =>
    name === barmanPluginName || status?.pluginStatus?.some((it) => it.name === name && it.backupCapabilities?.length);
  return (enabled.find((it) => it.isWALArchiver) ?? enabled.find((it) => backsUp(it.name)))?.name;
}

/** A backup goes where the WAL goes, so that the two can be restored together. */
function defaultMethod(cluster: Cluster, plugin: string | undefined): Method {
  const { backup } = cluster.spec;
  if (backup?.barmanObjectStore) return "barmanObjectStore";
  if (plugin) return "plugin";
  if (!backup?.volumeSnapshot) {
    const remedy = "Add an ObjectStore to spec.plugins, or set spec.backup.volumeSnapshot";
    throw new Error(`cluster ${clusterName(cluster)} has no backup configuration. ${remedy}`);
  }
  if (backup.volumeSnapshot.online !== false) return "volumeSnapshot";
  throw new Error("the cluster's snapshots are cold and stop an instance. Confirm with --method volumeSnapshot");
}

const heartbeatMs = 30_000;

export async function runBackup(session: Session, terminal: Terminal, cluster: string, flags: BackupFlags) {
  const { api, clock, namespace } = session;
  const wanted = buildBackup(await getCluster(session, cluster), flags, new Date(clock.now()));
  await api.create(resources.backups, wanted);
  const name = wanted.metadata.name ?? "";
  terminal.out(`Backup ${name} created, method ${wanted.spec.method}`);
  if (!flags.wait) return 0;
  const startedMs = clock.monotonicMs();
  const elapsed = () => formatDuration(clock.monotonicMs() - startedMs);
  let shown = { text: "", atMs: startedMs };
  const result = await pollUntil(clock, flags.timeout, async () => {
    const backup = await api.get(resources.backups, { namespace, name });
    const { phase, error } = backup.status ?? {};
    if (phase === backupPhases.completed) return backup.status;
    if (phase === backupPhases.failed || phase === backupPhases.invalid) {
      throw new Error(`Backup ${name} failed: ${error ?? "no reason given"}`);
    }
    const text = await describeProgress(session, backup);
    if (text !== shown.text || clock.monotonicMs() - shown.atMs >= heartbeatMs) {
      terminal.err(`${elapsed().padStart(7)}  ${text}`);
      shown = { text, atMs: clock.monotonicMs() };
    }
    return undefined;
  });
  if (!result) throw new Error(`timed out, but the backup continues: kubectl -n ${namespace} get backup ${name}`);
  const details = [
    ...(result.backupId ? [`ID ${result.backupId}`] : []),
    ...(result.beginWal && result.endWal ? [`WAL ${result.beginWal} to ${result.endWal}`] : []),
  ];
  terminal.out([`Backup ${name} completed in ${elapsed()}`, ...details].join(", "));
  return 0;
}

async function describeProgress({ api, namespace }: Session, backup: Backup): Promise<string> {
  const { metadata, status = {} } = backup;
  const { phase = backupPhases.pending, instanceID, error } = status;
  const text = instanceID?.podName ? `${phase} on ${instanceID.podName}` : phase;
  const isPending = phase === backupPhases.pending;
  if (error && !isPending) return `${text}: ${error}`;
  const others = isPending ? await orIfDenied(api.list(resources.backups, { namespace }), []) : [];
  const ahead = findPredecessor(backup, others);
  if (ahead && isBackupExecuting(ahead.status?.phase))
    return `${text}: waiting for Backup ${ahead.metadata.name} to finish`;
  // Only an event says what else a pending backup waits for, and how far a running one is.
  const wanted = isPending ? "type=Warning" : `reason=${progressReasons.Backup}`;
  const fieldSelector = `involvedObject.uid=${metadata.uid},${wanted}`;
  const events = await orIfDenied(api.list(resources.events, { namespace, fieldSelector }), []);
  const news = events.at(-1)?.message;
  return news ? `${text}: ${news}` : text;
}
