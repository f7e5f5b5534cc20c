import { onTestFinished, vi } from "vitest";
import type { Backup } from "../../../src/api/generated/backup.ts";
import type { Cluster } from "../../../src/api/generated/cluster.ts";
import { ArchiveMonitors } from "../../../src/archive/archive-monitor.ts";
import { CheckSchedule } from "../../../src/archive/check-schedule.ts";
import { type GapWatchDeps, watchArchiveGaps } from "../../../src/instance/backup/gap-watch.ts";
import { InTreeMaintenance } from "../../../src/instance/backup/maintenance.ts";
import type { InstanceContext } from "../../../src/instance/instance-context.ts";
import type { ArchivePlaces } from "../../../src/instance/wal/archive-places.ts";
import { patchStatus } from "../../../src/kube/patch-status.ts";
import { resources } from "../../../src/kube/resources.ts";
import { type ClusterStatus, findCondition } from "../../../src/plan/cluster/conditions.ts";
import { CachedReader } from "../../../src/plugin/barman-cloud/cached-reader.ts";
import { createMaintenanceWorker } from "../../../src/plugin/barman-cloud/maintenance.ts";
import type { StoreAccess } from "../../../src/plugin/barman-cloud/store-access.ts";
import type { BulkFiles } from "../../../src/ports/bulk-files.ts";
import type { EventSink } from "../../../src/ports/event-sink.ts";
import type { Files } from "../../../src/ports/files.ts";
import { anArchivedCluster, anObjectStore, barmanPlugin } from "../../support/barman-cloud-objects.ts";
import { createFakeClock } from "../../support/fake-clock.ts";
import { createFakeKubeApi } from "../../support/fake-kube-api.ts";
import { captureLogs } from "../../support/log-capture.ts";
import { StockedArchive } from "../../support/stocked-archive.ts";
import { testSystemId } from "../../support/wal-segment.ts";

const key = { namespace: "shop", name: "orders" };
const settings = { namespace: "shop", clusterName: "orders", podName: "orders-1" };
const configuration = { destinationPath: "s3://test/p" };

/** The maintenance of instance `orders-1`, in the plugin or in the instance manager, on a fake clock. */
export function maintenanceWorld(method: "plugin" | "barmanObjectStore", retentionPolicy?: string) {
  const archive = new StockedArchive();
  const clock = createFakeClock();
  const api = createFakeKubeApi({ clock });
  const { logger } = captureLogs();
  const policy = retentionPolicy ? { retentionPolicy } : {};
  const spec = method === "plugin" ? {} : { plugins: [], backup: { barmanObjectStore: configuration, ...policy } };
  api.seed(resources.clusters, anArchivedCluster(spec, { currentPrimary: "orders-1", systemID: testSystemId }));
  const object = anObjectStore("own", policy, configuration);
  api.seed(resources.objectStores, object);
  const cluster = () => api.peek(resources.clusters, key) as Cluster;
  const warnings: string[] = [];
  const events: EventSink = { record: (_target, { reason, message }) => void warnings.push(`${reason}: ${message}`) };
  const disk = { ready: [] as string[], hasMarker: false };
  const files = {
    exists: async (path: string) => path.endsWith("archive_status") || disk.hasMarker,
    list: async () => disk.ready.map((name) => `${name}.ready`),
  } as unknown as Files;
  const bulk = { stat: async () => undefined } as unknown as BulkFiles;
  const facts = { object, configuration, serverName: "orders", keys: archive.keys, field: "spec.backup" };
  const access = { describe: async () => facts, open: async () => archive.store } as unknown as StoreAccess &
    ArchivePlaces;
  const worker = createMaintenanceWorker({
    ...{ ...settings, api, clock, logger, events, files, bulk, access, pgData: "/pgdata" },
    ...{ clusters: resources.clusters, backups: resources.backups },
    reader: new CachedReader(api, clock),
    monitors: new ArchiveMonitors(clock),
    bound: { get: async () => undefined, set: async () => undefined },
  });
  const state = {
    get cluster() {
      return cluster();
    },
  };
  const context = {
    kube: api,
    clock,
    logger,
    files,
    settings,
    state,
    paths: { pgData: "/pgdata" },
  } as unknown as InstanceContext;
  const update = async (change: (status: ClusterStatus) => ClusterStatus) => {
    await patchStatus(api, resources.clusters, key, (it) => ({ ...it, status: change(it.status ?? {}) }));
  };
  const engine = { places: access, bulk, schedule: new CheckSchedule(clock) };
  const deps: GapWatchDeps = { context, events, status: { update }, inTree: async () => engine };
  const stop = new AbortController();
  const start = async () => {
    const running = method === "plugin" ? worker.run(stop.signal) : watchArchiveGaps(deps, stop.signal);
    onTestFinished(() => {
      stop.abort();
      return running;
    });
    await clock.advance(5_000);
    await vi.dynamicImportSettled();
    await clock.advance(25_000);
  };
  return {
    ...{ archive, clock, api, cluster, warnings, disk, start },
    /** Runs retention once. */
    cleanUp: () =>
      method === "plugin"
        ? start()
        : new InTreeMaintenance({ ...deps, ...engine }).cleanUp(cluster(), facts, stop.signal),
    archived: (name: string, serverName = facts.serverName) =>
      (method === "plugin" ? worker : engine.schedule).archived(name, { ...facts, serverName }),
    async setStatus(fields: ClusterStatus) {
      await update((status) => ({ ...status, ...fields }));
      worker.seen(cluster());
    },
    condition: () => findCondition(cluster().status ?? {}, "WALArchiveComplete"),
    windowStart() {
      const windows = api.peek(resources.objectStores, { ...key, name: "own" })?.status?.serverRecoveryWindow;
      return (method === "plugin" ? windows?.["orders"] : cluster().status)?.firstRecoverabilityPoint;
    },
    addResource(name: string, status: Backup["status"], by: NonNullable<Backup["spec"]["method"]> = method) {
      const pluginMetadata = { clusterUID: cluster().metadata.uid ?? "", pluginName: barmanPlugin };
      api.seed(resources.backups, {
        apiVersion: "postgresql.cnpg.io/v1",
        kind: "Backup",
        metadata: { ...key, name },
        spec: { cluster: { name: "orders" }, method: by },
        status: { phase: "completed", method: by, ...configuration, serverName: "orders", pluginMetadata, ...status },
      });
    },
    resourceNames: async () =>
      (await api.list(resources.backups, { namespace: "shop" })).map((it) => it.metadata.name).sort(),
  };
}
