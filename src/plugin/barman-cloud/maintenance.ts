// The worker that keeps an archive in order: it removes what the retention policy no longer needs, and Backup objects whose
// data is gone, and tells in the ObjectStore's status what can be restored.

import type { Cluster } from "../../api/generated/cluster.ts";
import {
  type ArchiveMaintenanceDeps,
  type MaintenanceJob,
  runMaintenance,
  warn,
} from "../../archive/archive-maintenance.ts";
import type { ArchiveMonitors } from "../../archive/archive-monitor.ts";
import { CheckSchedule } from "../../archive/check-schedule.ts";
import type { OpenArchive } from "../../archive/wal-index.ts";
import { unknownParameters } from "../../barman/cluster-stores.ts";
import { serverKeys } from "../../barman/object-keys.ts";
import { patchStatus } from "../../kube/patch-status.ts";
import { resources } from "../../kube/resources.ts";
import { reportedGaps } from "../../plan/backup/archive-condition.ts";
import type { ObjectKey, ResourceType } from "../../ports/kube-api.ts";
import { findObjectStoreError, type ObjectStore } from "../../ports/object-store.ts";
import type { Runnable } from "../../runtime/runnable.ts";
import type { CachedReader } from "./cached-reader.ts";
import { isArchiver, planMaintenance, staleBackups } from "./maintenance-plan.ts";
import { possiblyGone, writeWindow } from "./recovery-window.ts";
import type { StoreAccess, StoreFacts } from "./store-access.ts";
import type { WalBound } from "./wal-bound.ts";
import { emptyCheckMarker } from "./wal-service.ts";

export interface MaintenanceDeps extends ArchiveMaintenanceDeps {
  monitors: ArchiveMonitors;
  reader: CachedReader;
  access: StoreAccess;
  bound: WalBound;
  namespace: string;
  clusterName: string;
  podName: string;
  /** The kinds of the operator in use: forks have a group of their own. */
  clusters: ResourceType<Cluster>;
}

/** After an error, or when there is nothing to do for now. */
const shortPauseMs = 300_000;
const defaultIntervalSeconds = 1800;
/** One pass, whatever the store does. */
const passLimitMs = 1_800_000;
/** Looking for servers that are gone takes a listing for each cluster that shares the ObjectStore. */
const forgetEveryMs = 86_400_000;

interface WorkerState {
  schedule: CheckSchedule;
  forgetDueMs: number;
}

interface Pause {
  pauseMs: number;
  because?: "disabled" | "role";
  unsettled?: boolean;
}

/** The worker, which is also told of the Clusters that pass by so that a new primary need not wait for the interval. */
export interface MaintenanceWorker extends Runnable {
  seen(cluster: Cluster): void;
  archived: CheckSchedule["archived"];
}

/** Creates the worker of one instance. */
export function createMaintenanceWorker(deps: MaintenanceDeps): MaintenanceWorker {
  let waitsForRole = false;
  let lastBackup: string | undefined;
  const schedule = new CheckSchedule(deps.clock);
  const state = { schedule, forgetDueMs: 0 };
  return {
    name: "retention worker",
    seen({ status }) {
      if (status?.currentPrimary !== deps.podName) return;
      const mayBridgeGap = status.lastSuccessfulBackup !== lastBackup && reportedGaps(status)?.needsBackup;
      lastBackup = status.lastSuccessfulBackup;
      if (waitsForRole || mayBridgeGap) schedule.wake();
    },
    archived: (walName, archive) => schedule.archived(walName, archive),
    async run(stop) {
      deps.logger.info("Starting retention policy runnable");
      while (!stop.aborted) {
        waitsForRole = false;
        const { pauseMs, because, unsettled = false } = await passOrPause(deps, state, stop);
        waitsForRole = because === "role";
        await schedule.wait(pauseMs, unsettled, stop);
      }
    },
  };
}

async function passOrPause(deps: MaintenanceDeps, state: WorkerState, stop: AbortSignal): Promise<Pause> {
  const limit = new AbortController();
  const bounded = AbortSignal.any([stop, limit.signal]);
  const timer = new AbortController();
  deps.clock.sleep(passLimitMs, timer.signal).then(
    () => limit.abort(new Error("the pass over the archive took too long")),
    () => undefined,
  );
  try {
    return await maintain(deps, state, bounded);
  } catch (error) {
    if (!stop.aborted) deps.logger.error("Maintenance of the archive failed", { error });
    return { pauseMs: shortPauseMs, unsettled: true };
  } finally {
    timer.abort();
  }
}

/** One pass; tells after what time the next one is due. */
async function maintain(deps: MaintenanceDeps, state: WorkerState, signal: AbortSignal): Promise<Pause> {
  const { namespace, clusterName: name, podName, logger } = deps;
  const cluster = await deps.api.get(deps.clusters, { namespace, name }, { signal });
  const decision = planMaintenance(cluster, podName);
  if (decision.kind === "refuse") throw new Error(decision.reason);
  if (decision.kind === "skip") {
    logger.info("Skipping retention policy enforcement", { reason: decision.reason, podName });
    if (decision.because === "disabled") return { pauseMs: shortPauseMs, because: "disabled" };
  }
  const reference = decision.kind === "maintain" ? decision.store : undefined;
  if (!reference) return { pauseMs: defaultIntervalSeconds * 1000, because: "role" };
  for (const message of unknownParameters(cluster)) warn(deps, cluster, "UnknownPluginParameter", message);
  const facts = await deps.access.describe(reference);
  const store = await deps.access.open(facts, "data");
  try {
    const job = await buildJob(deps, cluster, facts, { store, keys: facts.keys, signal });
    const timeline = state.schedule.timeline(cluster.status?.timelineID);
    const { window, unsettled } = await runMaintenance(deps, { ...job, timeline });
    const key = { namespace, name: reference.objectStore };
    if (window) await writeWindow(key, reference.serverName, { kind: "catalog", ...window }, { ...deps, signal });
    if (deps.clock.monotonicMs() >= state.forgetDueMs) {
      state.forgetDueMs = deps.clock.monotonicMs() + forgetEveryMs;
      await forgetGoneServers(key, facts, store, deps, signal);
    }
    const seconds = facts.object.spec.instanceSidecarConfiguration?.retentionPolicyIntervalSeconds;
    return { pauseMs: (seconds ?? defaultIntervalSeconds) * 1000 || shortPauseMs, unsettled };
  } finally {
    store.close();
  }
}

async function buildJob(
  deps: MaintenanceDeps,
  cluster: Cluster,
  facts: StoreFacts,
  archive: OpenArchive,
): Promise<Omit<MaintenanceJob, "timeline">> {
  const job: Omit<MaintenanceJob, "timeline"> = { cluster, archive, monitor: deps.monitors.of(facts) };
  // The archive has not accepted any WAL of this cluster yet, and may turn out to be another's.
  if (await deps.files.exists(`${deps.pgData}/${emptyCheckMarker}`)) return job;
  job.cleanup = {
    policy: facts.object.spec.retentionPolicy,
    keepFrom: await deps.bound.get(),
    stale: (backups, catalog) => staleBackups(cluster, backups, catalog),
  };
  if (!isArchiver(cluster)) return job;
  const key = { namespace: deps.namespace, name: deps.clusterName };
  const options = { signal: archive.signal };
  job.updateStatus = (change) =>
    patchStatus(deps.api, deps.clusters, key, (it) => ({ ...it, status: change(it.status ?? {}) }), options);
  return job;
}

/** Takes servers out of the status of which the archive holds nothing any more; nobody else would, once their cluster is gone. */
async function forgetGoneServers(
  key: ObjectKey,
  { connection, serverName: own }: StoreFacts,
  store: ObjectStore,
  deps: MaintenanceDeps,
  signal: AbortSignal,
): Promise<void> {
  const { status } = await deps.api.get(resources.objectStores, key, { signal });
  for (const [serverName, known] of possiblyGone(status?.serverRecoveryWindow ?? {}, own, deps.clock.now())) {
    const { prefix } = serverKeys(connection.destination.path, serverName);
    if (!(await isEmpty(store, prefix, signal))) continue;
    await writeWindow(key, serverName, { kind: "gone", known }, { ...deps, signal });
    deps.logger.info("Forgot a server of which the archive holds nothing any more", { serverName });
  }
}

async function isEmpty(store: ObjectStore, prefix: string, signal: AbortSignal): Promise<boolean> {
  try {
    for await (const { objects } of store.list(prefix, { signal })) if (objects.length > 0) return false;
    return true;
  } catch (error) {
    // Credentials may be limited to the cluster's own prefix.
    if (findObjectStoreError(error, "denied")) return false;
    throw error;
  }
}
