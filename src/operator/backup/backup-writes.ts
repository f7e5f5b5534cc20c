import { backupPhases } from "../../api/backup-phases.ts";
import type { Backup } from "../../api/generated/backup.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import { resources } from "../../kube/resources.ts";
import type { BackupEvent, BackupStatus } from "../../plan/backup/plan-backup.ts";
import type { Clock } from "../../ports/clock.ts";
import type { EventSink } from "../../ports/event-sink.ts";
import type { KubeApi } from "../../ports/kube-api.ts";
import type { OperatorStores } from "../cache/stores.ts";
import { noteBackupFailed } from "./cluster-condition.ts";

export interface BackupWriteOptions {
  api: KubeApi;
  stores: OperatorStores;
  events: EventSink;
  clock: Clock;
}

/** Notes something on the Backup; `decided`: only on the very version that was decided on. */
export async function annotate(
  { api, stores }: BackupWriteOptions,
  backup: Backup,
  notes: Record<string, string>,
  signal: AbortSignal,
  version: "decided" | "any" = "any",
): Promise<Backup> {
  const { namespace = "", name = "", uid, resourceVersion } = backup.metadata;
  const body = { metadata: { uid, annotations: notes, ...(version === "decided" ? { resourceVersion } : {}) } };
  const written = await api.patch(resources.backups, { namespace, name }, { type: "merge", body }, { signal });
  stores.backups.observeWrite(written);
  return written;
}

/** Ends the Backup as failed, and says so in its Cluster. */
export async function fail(
  options: BackupWriteOptions,
  backup: Backup,
  cluster: Cluster | undefined,
  message: string,
  signal: AbortSignal,
): Promise<void> {
  const reconciliationTerminatedAt = new Date(options.clock.now()).toISOString().replace(/\.\d+Z$/, "Z");
  const status = { phase: backupPhases.failed, error: message, reconciliationTerminatedAt };
  // The Cluster first: once the Backup has ended no pass comes back to it.
  if (cluster) await noteBackupFailed(options, cluster, message, signal);
  await writeStatus(options, backup, status, signal);
  record(options, backup, { type: "Warning", reason: "Failed", message });
}

/** Writes only what differs, on the version that was decided on; `undefined` takes a field away. */
export async function writeStatus(
  { api, stores }: BackupWriteOptions,
  backup: Backup,
  change: { [K in keyof BackupStatus]?: BackupStatus[K] | undefined },
  signal: AbortSignal,
): Promise<Backup> {
  const before = (backup.status ?? {}) as Record<string, unknown>;
  const patch = Object.fromEntries(
    Object.entries(change)
      .filter(([field, value]) => JSON.stringify(before[field]) !== JSON.stringify(value))
      .map(([field, value]) => [field, value ?? null]),
  );
  if (Object.keys(patch).length === 0) return backup;
  const { namespace = "", name = "", resourceVersion } = backup.metadata;
  const body = { metadata: { resourceVersion }, status: patch };
  const written = await api.patch(
    resources.backups,
    { namespace, name },
    { type: "merge", body },
    { subresource: "status", signal },
  );
  stores.backups.observeWrite(written);
  return written;
}

/** Tells of the Backup by an event. */
export function record({ events }: BackupWriteOptions, backup: Pick<Backup, "metadata">, event: BackupEvent): void {
  const { namespace = "", name = "", uid = "" } = backup.metadata;
  const target = { apiVersion: "postgresql.cnpg.io/v1", kind: "Backup", namespace, name, uid };
  events.record(target, event);
}
