// The controller of RestoreDrills with its own caches, so that nothing else in the operator depends on their CRD.
import { backupPhases } from "../../api/backup-phases.ts";
import { enabledPlugins } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { Job } from "../../api/generated/kubernetes.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { annotations } from "../../api/labels.ts";
import { drillLabel } from "../../api/restore-drill.ts";
import { combineStores } from "../../kube/combined-store.ts";
import type { KubeClient } from "../../kube/kube-client.ts";
import { resources } from "../../kube/resources.ts";
import { createStore } from "../../kube/store.ts";
import { scheduleLabel } from "../../plan/backup/backup-names.ts";
import type { KubeObject, ResourceType, Store } from "../../ports/kube-api.ts";
import type { Logger } from "../../ports/logger.ts";
import { createController } from "../../runtime/controller.ts";
import type { Metrics } from "../../runtime/metrics.ts";
import type { Runnable } from "../../runtime/runnable.ts";
import { createWorkQueue } from "../../runtime/work-queue.ts";
import { keyOf } from "../cache/references.ts";
import type { PluginDirectory } from "../plugins/plugin-directory.ts";
import { createDrillReconciler, type DrillControllerOptions } from "./drill-controller.ts";
import { registerDrillMetrics } from "./drill-metrics.ts";

export interface DrillProgramOptions extends Omit<DrillControllerOptions, "own" | "hook"> {
  api: KubeClient;
  logger: Logger;
  metrics: Metrics;
  plugins: Pick<PluginDirectory, "load">;
  /** Empty = all. */
  watchNamespaces: readonly string[];
}

const name = "restore-drill";
const askAgainMs = 60_000;
/** Starting a run waits for the cluster's instances, which must not hold up other drills. */
const concurrency = 4;

/** For the leader only. */
export function createDrillProgram(options: DrillProgramOptions): Runnable {
  return {
    name,
    async run(stop) {
      await untilListable(options, stop);
      if (stop.aborted) return;
      const running: Promise<void>[] = [];
      const own = {
        drills: watch(options, resources.restoreDrills, {}, (it) => running.push(it.run(stop))),
        jobs: watch(options, resources.jobs, { labelSelector: drillLabel }, (it) => running.push(it.run(stop))),
        pods: watch(options, resources.pods, { labelSelector: drillLabel }, (it) => running.push(it.run(stop))),
      };
      // Rejects only when the operator stops.
      await Promise.all(Object.values(own).map((it) => it.synced(stop))).catch(() => undefined);
      if (!stop.aborted) await control(options, own, stop);
      await Promise.all(running);
    },
  };
}

async function untilListable({ api, clock, logger, watchNamespaces }: DrillProgramOptions, stop: AbortSignal) {
  const [namespace] = watchNamespaces;
  for (let attempt = 1; !stop.aborted; attempt++) {
    try {
      await api.listPage(resources.restoreDrills, { ...(namespace && { namespace }), limit: 1, signal: stop });
      return;
    } catch (error) {
      if (attempt === 1 && !stop.aborted)
        logger.warning("Restore drills are off until their CRD and RBAC are installed", { error });
      await clock.sleep(askAgainMs, stop).catch(() => undefined);
    }
  }
}

function watch<T extends KubeObject>(
  { api, clock, logger, watchNamespaces }: DrillProgramOptions,
  type: ResourceType<T>,
  selection: { labelSelector?: string },
  run: (store: Runnable) => void,
): Store<T> {
  const open = (scope: { namespace?: string }): Store<T> => {
    const store = createStore(api, type, { clock, logger, ...selection, ...scope });
    run(store);
    return store;
  };
  if (watchNamespaces.length === 0) return open({});
  return combineStores(new Map([...new Set(watchNamespaces)].map((namespace) => [namespace, open({ namespace })])));
}

async function control(options: DrillProgramOptions, own: DrillControllerOptions["own"], stop: AbortSignal) {
  const { stores, clock, logger, metrics } = options;
  const queue = createWorkQueue({ name, clock, metrics: metrics.forQueue(name) });
  registerDrillMetrics(metrics.registry, () => own.drills.list());
  const wake = (namespace: string | undefined, concerns: (drill: RestoreDrill) => boolean): void => {
    for (const drill of own.drills.list(namespace)) if (concerns(drill)) queue.add(keyOf(drill));
  };
  const wakeOwner = ({ object: { metadata } }: { object: KubeObject }): void =>
    wake(metadata.namespace, (it) => scheduleLabel(it.metadata.name ?? "") === metadata.labels?.[drillLabel]);
  const stops = [
    own.drills.subscribe((event) => {
      // The status is ours, and one with an ever-changing error message would wake us in a loop.
      const before = event.type === "updated" ? event.previous : undefined;
      if (!before || askedOf(before) !== askedOf(event.object)) queue.add(keyOf(event.object));
    }),
    own.jobs.subscribe(wakeOwner),
    own.pods.subscribe(wakeOwner),
    stores.clusters.subscribe(({ type, object: { metadata } }) => {
      if (type !== "updated") wake(metadata.namespace, (it) => it.spec.cluster.name === metadata.name);
    }),
    stores.backups.subscribe(({ object: { metadata, spec, status } }) => {
      if (status?.phase === backupPhases.completed)
        wake(metadata.namespace, (it) => it.spec.cluster.name === spec.cluster.name);
    }),
  ];
  wake(undefined, () => true);
  const reconcile = createDrillReconciler({ ...options, own, hook: (...call) => runHooks(options, ...call) });
  const observed = metrics.forController(name, concurrency);
  await createController({ name, queue, reconcile, logger, clock, concurrency, metrics: observed }).run(stop);
  for (const each of stops) each();
}

function askedOf({ metadata }: RestoreDrill): string {
  return [metadata.uid, metadata.generation, metadata.annotations?.[annotations.runRequest]].join(" ");
}

async function runHooks({ plugins }: DrillProgramOptions, cluster: Cluster, job: Job, signal: AbortSignal) {
  const names = enabledPlugins(cluster);
  if (names.length === 0) return job;
  const { runLifecycleHooks } = await import("../../rpc/calls/lifecycle.ts");
  const session = await plugins.load(names, { signal });
  try {
    return await runLifecycleHooks(session.plugins, { operation: "create", cluster, object: job }, { signal });
  } finally {
    session.release();
  }
}
