import { describe, expect, it } from "vitest";
import { resources } from "../../../src/kube/resources.ts";
import { PluginError } from "../../../src/ports/plugin.ts";
import { fault } from "../../support/fake-kube-api.ts";
import { aBackup, hour, openDrillWorld, sourceCluster } from "./drill-world.ts";

const now = { immediate: true };
const failure = { reason: "CheckFailed", message: "wrong" };
const created = (world) => world.api.requests.filter(({ verb }) => verb === "create").length;

describe("the schedule", () => {
  it("starts a run when it is due, records the result and then deletes the Job", async () => {
    const world = await openDrillWorld();
    await world.advance(23 * hour);
    expect(world.status()).toMatchObject({ phase: "Scheduled", nextScheduleTime: "2026-01-02T00:00:00Z" });
    expect(world.jobs()).toEqual([]);
    await world.advance(hour);
    expect(world.status()).toMatchObject({ phase: "Running", currentRun: { trigger: "Schedule", backup: "b" } });
    await world.advance(90_000);
    await world.report({ message: "fine", recoveredLSN: "0/5000000", recoveredTime: "2026-01-01T23:59:00Z" });
    expect(world.status()).toMatchObject({
      phase: "Scheduled",
      passedRuns: 1,
      history: [{ result: "Passed", durationSeconds: 90, backupId: "id-b", recoveredLSN: "0/5000000" }],
      conditions: [{ type: "Passed", status: "True" }],
    });
    expect(world.events.map(({ message }) => message)).toEqual([
      expect.stringContaining("Restoring Backup b in Job d-"),
      "fine (Backup b, 90 s, recovered to 0/5000000 at 2026-01-01T23:59:00Z)",
    ]);
    await world.collect();
    expect(world.jobs()).toEqual([]);
  });

  it("makes one run of the times that were missed, and none of those during a run", async () => {
    const world = await openDrillWorld({ schedule: "@every 1h" }, { start: false });
    await world.advance(50 * hour);
    await world.start();
    await world.advance(3 * hour);
    await world.report();
    await world.collect();
    expect([created(world), world.status().phase]).toEqual([1, "Scheduled"]);
  });

  it("starts nothing while suspended or on resuming, but follows a request", async () => {
    const world = await openDrillWorld({ suspend: true });
    await world.advance(50 * hour);
    expect([created(world), world.status().phase]).toEqual([0, "Suspended"]);
    expect(await world.metrics()).not.toContain("deadline_timestamp_seconds{");
    await world.request("a");
    await world.report();
    await world.collect();
    await world.advance(50 * hour);
    await world.change({ spec: { suspend: false } });
    expect([created(world), world.status().phase]).toEqual([1, "Scheduled"]);
  });

  it("answers a request during a run after that run's Job is gone, once", async () => {
    const world = await openDrillWorld(now);
    await world.request("a");
    await world.report();
    expect([created(world), world.status().reason]).toEqual([1, "CleaningUp"]);
    await world.collect();
    expect(world.status().currentRun).toMatchObject({ number: 2, trigger: "Request" });
    await world.report();
    await world.collect();
    expect(created(world)).toBe(2);
  });

  it("does not repeat a run whose node's clock is behind", async () => {
    const world = await openDrillWorld({ schedule: "0 0 1 * * *" });
    await world.advance(24 * hour);
    const terminated = { exitCode: 1, finishedAt: "2025-12-01T00:00:00Z" };
    await world.pod({ containerStatuses: [{ name: "full-recovery", state: { terminated } }] });
    await world.collect();
    expect([created(world), world.status().history[0].durationSeconds]).toEqual([1, 0]);
  });

  it("keeps ten results", async () => {
    const world = await openDrillWorld();
    for (let run = 1; run <= 12; run++) {
      await world.request(String(run));
      await world.report();
      await world.collect();
    }
    expect(world.status().history.map(({ number }) => number)).toEqual([12, 11, 10, 9, 8, 7, 6, 5, 4, 3]);
  });
});

describe("a run that cannot start", () => {
  it("waits for the Cluster and for a backup, and says so once each", async () => {
    const world = await openDrillWorld(now, { backup: false, cluster: null });
    await world.advance(hour);
    expect(world.status()).toMatchObject({ phase: "Waiting", reason: "ClusterNotFound" });
    world.api.seed(resources.clusters, sourceCluster);
    await world.advance(hour);
    expect(world.status()).toMatchObject({ reason: "NoBackup", nextScheduleTime: "2026-01-01T00:00:00Z" });
    world.api.seed(resources.backups, aBackup("b"));
    await world.settle();
    expect(world.events.map(({ reason }) => reason)).toEqual(["DrillWaiting", "DrillWaiting", "DrillStarted"]);
    expect(world.status()).not.toHaveProperty("reason");
  });

  it.each([
    [{ schedule: "0 0 25 * * *" }, "spec.schedule"],
    [{ schedule: "0 0 0 30 2 *" }, "no time within five years"],
    [{ ...now, resources: { limits: { memory: "512" } } }, "at least 256Mi"],
  ])("reports the invalid spec %j", async (spec, message) => {
    const world = await openDrillWorld(spec);
    expect(world.status()).toMatchObject({ reason: "InvalidSpec", message: expect.stringContaining(message) });
    expect(created(world)).toBe(0);
  });

  it("reports a plugin that fails and a Job that is refused, and tries again", async () => {
    const plugins = [{ name: "p", isWALArchiver: true }];
    const cluster = { ...sourceCluster, spec: { ...sourceCluster.spec, plugins } };
    const world = await openDrillWorld(now, { cluster, start: false });
    const { load } = world.plugins;
    world.plugins.load = () =>
      Promise.reject(new PluginError("p is not installed", { plugin: "p", kind: "unknownPlugin" }));
    await world.start();
    await expect
      .poll(world.status, { timeout: 60_000 })
      .toMatchObject({ reason: "PluginFailed", message: "p is not installed" });
    world.plugins.load = load;
    world.api.intercept(({ verb }) => (verb === "create" ? fault("forbidden") : undefined));
    await world.advance(30_000);
    expect(world.status().reason).toBe("JobRefused");
    world.api.intercept(undefined);
    await world.advance(30_000);
    expect(world.status().phase).toBe("Running");
  });
});

describe("a run without a result fails", () => {
  const main = (terminated) => ({ containerStatuses: [{ name: "full-recovery", state: { terminated } }] });
  const unschedulable = { type: "PodScheduled", status: "False", reason: "Unschedulable", message: "no memory" };

  it.each([
    [main({ exitCode: 137, reason: "OOMKilled" }), "OutOfMemory", "full-recovery ran out of memory"],
    [main({ exitCode: 0 }), "Interrupted", "ended without a result"],
    [main({ exitCode: 1, message: "no JSON" }), "Interrupted", "exited with code 1: no JSON"],
    [{ phase: "Failed", message: "The node was low on disk" }, "Interrupted", "low on disk"],
    [{ phase: "Pending", conditions: [unschedulable] }, "TimedOut", "cannot be scheduled: no memory"],
  ])("with a pod that is %j", async (status, reason, message) => {
    const world = await openDrillWorld({ ...now, timeoutSeconds: 600 });
    await world.pod(status);
    await world.advance(600_000);
    expect(world.status().history).toMatchObject([
      { result: "Failed", reason, message: expect.stringContaining(message) },
    ]);
    expect(world.jobs()[0].metadata.deletionTimestamp).toBeDefined();
  });

  it("but not before its time is up", async () => {
    const world = await openDrillWorld({ ...now, timeoutSeconds: 600 });
    await world.pod({ phase: "Pending", conditions: [unschedulable] });
    await world.advance(599_000);
    expect(world.status()).toMatchObject({ phase: "Running", reason: "Unschedulable" });
    expect(world.jobs()[0].metadata.deletionTimestamp).toBeUndefined();
  });

  it("when Kubernetes has deleted its Job while the operator was down", async () => {
    const world = await openDrillWorld(now);
    await world.stop();
    world.api.finishDeletion(resources.jobs, world.jobs()[0].metadata);
    await world.start();
    expect(world.status().history).toMatchObject([{ reason: "Interrupted" }]);
  });
});

describe("what is deleted", () => {
  it("is never a Job of someone else, with the same labels or the same name, and its pod's word does not count", async () => {
    const first = await openDrillWorld(now);
    const { name, labels, annotations, ownerReferences } = first.jobs()[0].metadata;
    const world = await openDrillWorld(now, { start: false });
    const stranger = [{ ...ownerReferences[0], uid: "an earlier drill of this name" }];
    const metadata = { namespace: "ns", name, labels, annotations, ownerReferences: stranger };
    world.api.seed(resources.jobs, { metadata });
    world.api.seed(resources.jobs, { metadata: { namespace: "ns", name: "mine", labels } });
    await world.start();
    await world.report();
    expect(world.status()).toMatchObject({ reason: "JobRefused", message: expect.stringContaining("does not belong") });
    world.api.finishDeletion(resources.jobs, metadata);
    await world.advance(30_000);
    await world.report();
    expect(world.status()).toMatchObject({ phase: "Running" });
    await world.advance(5 * hour);
    await world.collect();
    expect(world.jobs().map((it) => it.metadata.name)).toEqual(["mine"]);
  });

  it("is not a failed run with keepFailed, until the next run", async () => {
    const world = await openDrillWorld({ ...now, keepFailed: true });
    await world.report(failure);
    expect(world.jobs()[0].metadata.deletionTimestamp).toBeUndefined();
    await world.request("a");
    await world.collect();
    expect(world.jobs().map((it) => it.metadata.name)).toEqual([expect.stringMatching(/-2$/)]);
  });

  it("is a run that never started, even with keepFailed", async () => {
    const world = await openDrillWorld({ ...now, keepFailed: true });
    await world.advance(5 * hour);
    await world.collect();
    expect([world.status().history[0].reason, world.jobs()]).toEqual(["TimedOut", []]);
  });
});

describe("an operator that crashes", () => {
  const points = [1, 2, 3, 4, 5, 6].flatMap((write) => [false, true].map((after) => ({ write, after })));

  it.each(points)(
    "at write $write, carried out: $after, leaves one run, one result and no Job",
    async ({ write, after }) => {
      const world = await openDrillWorld(now, { start: false });
      let writes = 0;
      world.api.intercept(({ verb }) => {
        if (!["create", "patch", "delete"].includes(verb) || ++writes < write) return undefined;
        return fault("unavailable", { after: after && writes === write });
      });
      const goOn = async () => {
        if (world.jobs().length > 0 && world.api.peekAll(resources.pods).length === 0) await world.report(failure);
        await world.collect();
      };
      await world.start();
      await goOn();
      expect(writes).toBeGreaterThanOrEqual(write);
      await world.stop();
      world.api.intercept(undefined);
      await world.start();
      await goOn();
      expect(world.status()).toMatchObject({ phase: "Scheduled", failedRuns: 1, history: [failure] });
      expect(world.jobs()).toEqual([]);
    },
  );

  it("reports the same metrics afterwards, and none for a deleted drill", async () => {
    const world = await openDrillWorld(now);
    await world.report({ message: "fine", recoveredTime: "2025-12-31T23:59:00Z" });
    await world.collect();
    await world.request("a");
    await world.report(failure);
    await world.stop();
    await world.start();
    const series = async () =>
      (await world.metrics())
        .split("\n")
        .filter((line) => line.startsWith("cnpg_ts_"))
        .map((line) => line.replace(/^cnpg_ts_restore_drill_|drill_namespace="ns",drill="d",cnpg_cluster="db",?/g, ""));
    expect(await series()).toEqual([
      "running{} 0",
      "last_run_failed{} 1",
      "last_run_duration_seconds{} 0",
      "last_success_timestamp_seconds{} 1767225600",
      `deadline_timestamp_seconds{} ${1767225600 + 28 * 3600}`,
      'runs_total{result="passed"} 1',
      'runs_total{result="failed"} 1',
    ]);
    await world.api.delete(resources.restoreDrills, { namespace: "ns", name: "d" });
    await world.settle();
    expect(await series()).toEqual([]);
  });
});

it.each(["notFound", "forbidden"])("warns once while the kind is %s, and starts when it is there", async (kind) => {
  const world = await openDrillWorld(now, { start: false });
  world.api.intercept(({ plural }) => (plural === "restoredrills" ? fault(kind) : undefined));
  await world.start();
  await world.advance(600_000);
  expect(world.logs.records.map(({ message }) => message)).toEqual([expect.stringContaining("Restore drills are off")]);
  world.api.intercept(undefined);
  await world.advance(60_000);
  expect(world.status().phase).toBe("Running");
});
