import { onTestFinished } from "vitest";
import { defaultBuildContext } from "../../../src/build/context.ts";
import { resources } from "../../../src/kube/resources.ts";
import { createDrillProgram } from "../../../src/operator/drill/drill-program.ts";
import { createMetrics } from "../../../src/runtime/metrics.ts";
import { createFakeClock } from "../../support/fake-clock.ts";
import { createFakeKubeApi } from "../../support/fake-kube-api.ts";
import { captureLogs } from "../../support/log-capture.ts";
import { startStores } from "./started-stores.ts";

export const hour = 3_600_000;
const namespace = "ns";

export const sourceCluster = {
  apiVersion: "postgresql.cnpg.io/v1",
  kind: "Cluster",
  metadata: { namespace, name: "db", uid: "db-uid", creationTimestamp: "2025-01-01T00:00:00Z" },
  spec: { instances: 1, storage: { size: "1Gi" }, backup: { barmanObjectStore: { destinationPath: "s3://b/" } } },
  status: { currentPrimary: "db-1", pgDataImageInfo: { image: "pg:17", majorVersion: 17 } },
};

export const aBackup = (name, status = {}, spec = {}) => ({
  metadata: { namespace, name },
  spec: { cluster: { name: "db" }, ...spec },
  status: { phase: "completed", backupId: `id-${name}`, stoppedAt: "2025-06-01T00:00:00Z", ...status },
});

/** A daily drill `d` and its controller on an API server in memory, at midnight. The test plays the Job controller. */
export async function openDrillWorld(spec = {}, { backup = true, cluster = sourceCluster, start = true } = {}) {
  const clock = createFakeClock();
  const api = createFakeKubeApi({ clock, graceful: [resources.jobs] });
  const key = { namespace, name: "d" };
  const drill = { cluster: { name: "db" }, schedule: "@every 24h", ...spec };
  if (cluster) api.seed(resources.clusters, cluster);
  if (backup) api.seed(resources.backups, aBackup("b"));
  api.seed(resources.restoreDrills, { metadata: key, spec: drill });
  const started = await startStores(api, createFakeClock());
  const events = [];
  const logs = captureLogs();
  let operator = { metrics: createMetrics(), stop: async () => {} };
  const settle = async () => {
    for (let turn = 0; turn < 6; turn++) await clock.advance(1);
  };
  const world = {
    api,
    clock,
    events,
    logs,
    settle,
    plugins: { load: async () => ({ plugins: [], release() {} }) },
    status: () => api.peek(resources.restoreDrills, key).status ?? {},
    jobs: () => api.peekAll(resources.jobs),
    metrics: () => operator.metrics.render(),
    stop: () => operator.stop(),
    async start() {
      const end = new AbortController();
      const metrics = createMetrics();
      const running = createDrillProgram({
        api,
        stores: started.stores,
        events: { record: (_target, event) => events.push(event) },
        // A fake clock never gets past a sleep that is below the precision of its time.
        clock: { ...clock, sleep: (ms, signal) => clock.sleep(Math.ceil(ms), signal) },
        context: defaultBuildContext,
        observer: { poll: async () => [] },
        logger: logs.logger,
        metrics,
        plugins: world.plugins,
        watchNamespaces: [namespace],
      }).run(end.signal);
      const stop = async () => {
        end.abort();
        await running;
      };
      operator = { metrics, stop };
      await settle();
    },
    async advance(ms) {
      // No reconcile is further away than an hour.
      clock.setWallClock(clock.now() + Math.max(0, ms - hour));
      await clock.advance(Math.min(ms, hour));
      await settle();
    },
    async change(body) {
      await api.patch(resources.restoreDrills, key, { type: "merge", body });
      await settle();
    },
    request: (value) => world.change({ metadata: { annotations: { "cnpg-ts.dev/runRequest": value } } }),
    /** Gives the only Job a pod with this status. */
    async pod(status) {
      const { name, uid, labels } = world.jobs()[0].metadata;
      const ownerReferences = [{ kind: "Job", name, uid, controller: true }];
      api.seed(resources.pods, { metadata: { namespace, name: `${name}-x`, labels, ownerReferences }, status });
      await settle();
    },
    report(outcome = { message: "fine" }) {
      const terminated = { exitCode: outcome.reason ? 1 : 0, message: JSON.stringify(outcome) };
      return world.pod({ containerStatuses: [{ name: "full-recovery", state: { terminated } }] });
    },
    /** Ends the deletions that are under way. */
    async collect() {
      for (const { metadata } of world.jobs())
        if (metadata.deletionTimestamp) api.finishDeletion(resources.jobs, metadata);
      await settle();
    },
  };
  onTestFinished(async () => {
    await world.stop();
    await started.stop();
  });
  if (start) await world.start();
  return world;
}
