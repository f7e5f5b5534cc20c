import type { Cluster } from "../../api/generated/cluster.ts";
import type { Job, Pod } from "../../api/generated/kubernetes.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { drillLabel, ownApiVersion } from "../../api/restore-drill.ts";
import type { BuildContext } from "../../build/context.ts";
import { buildDrillRecoveryJob, isolateDrillJob } from "../../build/drill/drill-job.ts";
import { patchStatus } from "../../kube/patch-status.ts";
import { resources } from "../../kube/resources.ts";
import { scheduleLabel } from "../../plan/backup/backup-names.ts";
import { blocked, type DrillObstacle, replayBounds } from "../../plan/drill/drill-source.ts";
import { type DrillPlan, isControlledBy, type ObservedDrill, planDrill, waitFor } from "../../plan/drill/plan-drill.ts";
import { planRunJob } from "../../plan/drill/plan-run.ts";
import type { Clock } from "../../ports/clock.ts";
import type { EventSink } from "../../ports/event-sink.ts";
import { isKubeError, type KubeApi, type Store } from "../../ports/kube-api.ts";
import { findPluginError } from "../../ports/plugin.ts";
import type { ReconcileResult } from "../../runtime/controller.ts";
import type { OperatorStores } from "../cache/stores.ts";
import type { ClusterObserver } from "../cluster/observe.ts";

export interface DrillControllerOptions {
  api: KubeApi;
  stores: OperatorStores;
  own: { drills: Store<RestoreDrill>; jobs: Store<Job>; pods: Store<Pod> };
  events: EventSink;
  clock: Clock;
  context: BuildContext;
  observer: Pick<ClusterObserver, "poll">;
  /** Passes a recovery Job through the lifecycle hooks of the plugins that `cluster` uses. */
  hook(cluster: Cluster, job: Job, signal: AbortSignal): Promise<Job>;
}

export function createDrillReconciler(options: DrillControllerOptions) {
  return async (key: string, signal: AbortSignal): Promise<ReconcileResult> => {
    const [namespace = "", name = ""] = key.split("/");
    const drill = options.own.drills.get({ namespace, name });
    // The garbage collector deletes the Job of a deleted drill.
    if (!drill || drill.metadata.deletionTimestamp) return {};
    let plan = planDrill(drill, await observe(options, drill, signal), new Date(options.clock.now()));
    if (plan.start) {
      const obstacle = await start(options, drill, plan.start, signal);
      plan = obstacle ? waitFor(drill, plan.status, obstacle) : { status: plan.status, requeueAfterMs: 5_000 };
    }
    await execute(options, drill, plan, signal);
    return plan.requeueAfterMs === undefined ? {} : { requeueAfterMs: plan.requeueAfterMs };
  };
}

async function observe(
  { api, stores, own }: DrillControllerOptions,
  drill: RestoreDrill,
  signal: AbortSignal,
): Promise<ObservedDrill> {
  const { namespace = "", name = "" } = drill.metadata;
  const live = { namespace, labelSelector: `${drillLabel}=${scheduleLabel(name)}`, signal };
  // Two caches can lag behind each other, and a result would be lost by taking a pod for gone.
  const isBusy = drill.status?.currentRun || own.jobs.list(namespace).some((it) => isControlledBy(it, drill));
  return {
    jobs: isBusy ? await api.list(resources.jobs, live) : [],
    pods: isBusy ? await api.list(resources.pods, live) : [],
    cluster: stores.clusters.get({ namespace, name: drill.spec.cluster.name }),
    backups: stores.backups.list(namespace),
    snapshots: new Map(stores.volumeSnapshots?.list(namespace).map((it) => [it.metadata.name ?? "", it])),
    timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone,
  };
}

async function start(
  options: DrillControllerOptions,
  drill: RestoreDrill,
  { source, record }: NonNullable<DrillPlan["start"]>,
  signal: AbortSignal,
): Promise<DrillObstacle | undefined> {
  const { api, stores, own, observer, context } = options;
  const key = { namespace: drill.metadata.namespace ?? "", name: record.run.job };
  const bounds = replayBounds(source.cluster, await observer.poll(source.cluster, signal));
  const claims = stores.persistentVolumeClaims.list(key.namespace);
  const input = planRunJob(drill, source, record, { bounds, claims, context });
  try {
    const job = await options.hook(input.request.cluster, buildDrillRecoveryJob(input), signal);
    own.jobs.observeWrite(await api.create(resources.jobs, isolateDrillJob(job, input), { signal }));
    return undefined;
  } catch (error) {
    const failure = findPluginError(error);
    if (failure) return blocked("PluginFailed", failure.message);
    if (isKubeError(error, "forbidden", "invalid")) return blocked("JobRefused", error.message.slice(0, 1000));
    if (!isKubeError(error, "alreadyExists")) throw error;
    const existing = await api.get(resources.jobs, key, { signal });
    own.jobs.observeWrite(existing);
    if (isControlledBy(existing, drill)) return undefined;
    return blocked("JobRefused", `Job ${key.name} exists and does not belong to this drill; delete or rename it`);
  }
}

async function execute(
  { api, own, events }: DrillControllerOptions,
  drill: RestoreDrill,
  plan: DrillPlan,
  signal: AbortSignal,
): Promise<void> {
  const { namespace = "", name = "", uid = "" } = drill.metadata;
  // A conflict means that the plan rests on an old status.
  const once = { current: drill, maxAttempts: 1, signal };
  const change = (it: RestoreDrill): RestoreDrill => ({ ...it, status: plan.status });
  const written = await patchStatus(api, resources.restoreDrills, { namespace, name }, change, once);
  if (written !== drill) own.drills.observeWrite(written);
  const target = { apiVersion: ownApiVersion, kind: "RestoreDrill", namespace, name, uid };
  for (const event of plan.events ?? []) events.record(target, event);
  for (const { metadata } of plan.remove ?? []) {
    // In the foreground the Job stays until its pod and volumes are gone, and the next run waits for that.
    const how = { propagation: "Foreground", uid: metadata.uid ?? "", signal } as const;
    await api.delete(resources.jobs, { namespace, name: metadata.name ?? "" }, how).catch((error: unknown) => {
      if (!isKubeError(error, "notFound")) throw error;
    });
  }
}
