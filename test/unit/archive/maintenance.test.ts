import { describe, expect, test, vi } from "vitest";
import { addGapMetrics } from "../../../src/instance/metrics/gap-metrics.ts";
import { SampleSet } from "../../../src/instance/metrics/sample-set.ts";
import { resources } from "../../../src/kube/resources.ts";
import { otherSystemId, segmentName } from "../../support/stocked-archive.ts";
import { maintenanceWorld } from "./maintenance-world.ts";

const intervalMs = 1_800_000;
type Method = Parameters<typeof maintenanceWorld>[0];

/** Backups at segments 10 and 30, of which the first has expired. */
function expiring(method: Method) {
  const world = maintenanceWorld(method, "7d");
  world.archive.wal(1, 1, 40);
  world.addResource("expired", { backupId: world.archive.backup(15, 1, 10) });
  world.addResource("kept", { backupId: world.archive.backup(8, 1, 30) });
  return world;
}

/** This instance is promoted in segment 20, and the archive ends at `archivedTo`. */
async function failedOver(method: Method, archivedTo: number) {
  const world = maintenanceWorld(method);
  world.archive.wal(1, 1, archivedTo);
  world.archive.backup(2, 1, 5);
  await world.setStatus({ currentPrimary: "orders-2", timelineID: 1 });
  await world.start();
  expect(world.archive.store.requests).toEqual([]);
  await world.setStatus({ currentPrimary: "orders-1" });
  await world.clock.advance(5_000);
  await vi.dynamicImportSettled();
  await world.clock.advance(25_000);
  world.archive.history(2, [1, 20]);
  world.archived("00000002.history");
  return world;
}

describe.each(["plugin", "barmanObjectStore"] as const)("%s", (method) => {
  test("a gap shows within seconds of a failover, and clears when it is filled", async () => {
    const world = await failedOver(method, 16);
    await world.clock.advance(15_000);
    expect(world.condition()).toMatchObject({ status: "False", reason: "WALGap" });
    expect(world.windowStart()).toBeUndefined();
    const samples = new SampleSet();
    addGapMetrics(world.cluster(), samples);
    expect(samples.render()).toContain("cnpg_ts_archive_missing_wal_files 3");
    expect(samples.render()).toContain("\ncnpg_ts_archive_gap_after_last_backup 1");
    await world.clock.advance(20_000);
    world.archive.wal(1, 17, 19);
    await world.clock.advance(30_000);
    expect(world.condition()).toMatchObject({ status: "True" });
    expect(world.windowStart()).toBe("2025-12-30T00:00:00Z");
    expect(world.warnings).toEqual([
      expect.stringMatching(`^WALArchiveGap.*${segmentName(1, 17)} to ${segmentName(1, 19)}`),
    ]);
  });

  test("a later backup opens the window again, and the gap goes with the last backup before it", async () => {
    const world = await failedOver(method, 16);
    const [first = ""] = world.archive.backupIds();
    await world.clock.advance(600_000);
    world.archive.wal(2, 20, 25);
    world.archive.backup(0, 2, 22);
    await world.setStatus({ lastSuccessfulBackup: "2026-01-01T00:00:00Z" });
    await world.clock.advance(15_000);
    expect(world.condition()).toMatchObject({ status: "False", reason: "WALGapBeforeLatestBackup" });
    expect(world.windowStart()).toBe("2026-01-01T00:00:00Z");
    await world.archive.store.remove([world.archive.keys.backupInfo(first)]);
    world.archived(segmentName(2, 25));
    await world.clock.advance(15_000);
    expect(world.condition()).toMatchObject({ status: "True" });
  });

  test("late uploads of the former primary, and uploads in flight, raise no alarm", async () => {
    const world = await failedOver(method, 16);
    world.archive.wal(2, 22, 25);
    world.disk.ready = [20, 21].map((n) => segmentName(2, n));
    await world.clock.advance(10_000);
    world.archive.wal(1, 17, 19);
    await world.clock.advance(120_000);
    expect(world.condition()).toMatchObject({ status: "True" });
    expect(world.warnings).toEqual([]);
  });

  test("a segment that went to another archive causes a check at once, and one in sequence does not", async () => {
    const world = maintenanceWorld(method);
    world.archive.wal(1, 1, 10);
    world.archive.backup(2, 1, 5);
    await world.start();
    world.archived(segmentName(1, 10));
    await world.clock.advance(30_000);
    const requests = world.archive.store.requests.length;
    world.archive.wal(1, 11, 11);
    world.archived(segmentName(1, 11));
    await world.clock.advance(30_000);
    expect(world.archive.store.requests).toHaveLength(requests);
    world.archived(segmentName(1, 12), "elsewhere");
    world.archive.wal(1, 13, 13);
    world.archived(segmentName(1, 13));
    await world.clock.advance(15_000);
    expect(world.condition()?.message).toContain(`missing 1 file: ${segmentName(1, 12)}.`);
  });

  test("a segment that someone deletes from a large archive is found", async () => {
    const world = maintenanceWorld(method);
    world.archive.wal(1, 1, 3000);
    world.archive.backup(2, 1, 5);
    await world.start();
    world.archive.lose(1, 1500);
    for (const n of [3001, 3002, 3003]) {
      world.archive.wal(1, n, n);
      world.archived(segmentName(1, n));
      await world.clock.advance(intervalMs);
    }
    expect(world.condition()?.message).toContain(`missing 1 file: ${segmentName(1, 1500)}.`);
  });

  test("retention deletes data and resources, and spares a snapshot's WAL", async () => {
    const world = expiring(method);
    world.addResource("snapshot", { beginWal: segmentName(1, 5) }, "volumeSnapshot");
    await world.cleanUp();
    expect(await world.resourceNames()).toEqual(["kept", "snapshot"]);
    expect([world.archive.has(1, 4), world.archive.has(1, 5)]).toEqual([false, true]);
    expect(world.warnings).toEqual([]);
  });

  test("stale uploads are swept without a policy, and another system's backup is not in the window", async () => {
    const world = maintenanceWorld(method);
    world.archive.wal(1, 1, 10);
    world.archive.backup(5, 1, 2, { systemId: otherSystemId });
    world.archive.backup(2, 1, 5);
    await world.cleanUp();
    expect(world.archive.store.requests).toContain("LIST-UPLOADS");
    expect(world.windowStart()).toBe("2025-12-30T00:00:00Z");
  });

  const failing = (message: string) => ({
    conditions: [
      { type: "ContinuousArchiving", status: "False" as const, reason: "Failing", message, lastTransitionTime: "" },
    ],
  });

  test.each([
    ["another system", { systemID: otherSystemId }, false],
    ["a clone whose WAL is refused", failing("WAL archive check failed: Expected empty archive"), false],
    ["the owner while archiving fails", failing("HTTP 503"), true],
  ])("whether %s may prune", async (_name, status, prunes) => {
    const world = expiring(method);
    await world.setStatus(status);
    await world.cleanUp();
    expect(world.archive.store.requests.some((it) => it === "DELETE" || it === "LIST-UPLOADS")).toBe(prunes);
    expect(world.windowStart() !== undefined).toBe(prunes);
    expect(world.warnings).toEqual(prunes ? [] : [expect.stringContaining("belongs to another")]);
  });

  test.each(["backup.info", "listing"])("a proxy's page in place of a %s deletes nothing", async (what) => {
    const { archive, cleanUp, resourceNames } = expiring(method);
    if (what === "listing") archive.store.list = async function* () {};
    else for (const id of archive.backupIds()) archive.write(archive.keys.backupInfo(id), "<html>");
    await cleanUp();
    expect(archive.store.requests).not.toContain("DELETE");
    expect(await resourceNames()).toEqual(["expired", "kept"]);
  });
});

test("the plugin prunes only after the archive has accepted the cluster's first segment", async () => {
  const world = expiring("plugin");
  world.disk.hasMarker = true;
  await world.start();
  expect(world.archive.backupIds()).toHaveLength(2);
  world.disk.hasMarker = false;
  world.archived(segmentName(1, 40));
  await world.clock.advance(10_000);
  expect(world.archive.backupIds()).toHaveLength(1);
});

test("a backup expires at the first run after the next one leaves the window", async () => {
  const { archive, start, clock } = expiring("plugin");
  const last = archive.backup(6.9, 1, 35);
  await start();
  await clock.advance(4 * intervalMs);
  expect(archive.backupIds()).toHaveLength(2);
  await clock.advance(intervalMs);
  expect(archive.backupIds()).toEqual([last]);
});

test("the condition goes when archiving is unconfigured", async () => {
  const world = await failedOver("barmanObjectStore", 16);
  await world.clock.advance(15_000);
  const patch = { type: "merge", body: { spec: { backup: null } } } as const;
  await world.api.patch(resources.clusters, { namespace: "shop", name: "orders" }, patch);
  await world.clock.advance(5_000);
  expect(world.condition()).toBeUndefined();
});

test.each([
  ["plugin", 3, 500, 3],
  ["plugin", 30, 8640, 4],
  ["plugin", 1000, 50_000, 5],
  ["barmanObjectStore", 30, 8640, 0],
] as const)(
  "%s at rest with %i backups and %i segments: %i listings per interval",
  async (method, backups, segments, listings) => {
    const { archive, start, clock, condition } = maintenanceWorld(method, "30d");
    archive.wal(1, 1, segments);
    for (let n = 0; n < backups; n++) archive.backup(n === 0 ? 31 : 29 - n / 40, 1, n + 1);
    await start();
    archive.store.requests.length = 0;
    await clock.advance(2 * intervalMs);
    expect(archive.store.requests.map((it) => it.slice(0, 4))).toEqual(Array(2 * listings).fill("LIST"));
    expect(condition()).toMatchObject({ status: "True" });
  },
);

test("a plugin parameter without effect is reported on the Cluster", async () => {
  const world = maintenanceWorld("plugin");
  const plugins = [{ ...world.cluster().spec.plugins?.[0], parameters: { barmanObjectName: "own", servername: "x" } }];
  await world.api.patch(
    resources.clusters,
    { namespace: "shop", name: "orders" },
    { type: "merge", body: { spec: { plugins } } },
  );
  await world.start();
  expect(world.warnings).toEqual([expect.stringContaining("spec.plugins[0].parameters.servername has no effect")]);
});
