import { expect, test } from "vitest";
import { ProgressMeter, progressEvents } from "../../../../src/archive/base/progress.ts";
import { EventAggregator } from "../../../../src/kube/event-aggregator.ts";
import { captureLogs } from "../../../support/log-capture.ts";
import { createMemoryStore } from "../../../support/memory-store.ts";
import { skippingClock, TinyDatabase } from "../../../support/tiny-database.ts";

const mebibyte = new Uint8Array(1 << 20);

/** Copies a mebibyte a second. */
async function copy(seconds: number, totalMb: number, onProgress: (text: string) => void, clock = skippingClock()) {
  const logs = captureLogs();
  const meter = new ProgressMeter("restore", totalMb * mebibyte.length, { clock, logger: logs.logger, onProgress });
  async function* source() {
    for (let at = 0; at < seconds; at++) yield await clock.sleep(1000).then(() => mebibyte);
  }
  for await (const _chunk of meter.count(source()));
  return logs;
}

test.each([
  [9, 100, []],
  [10, 2048, ["10.0 MiB of 2.0 GiB (0%) at 1.0 MiB/s, about 33m58s left"]],
  [
    30,
    20,
    [
      "10.0 MiB of 20.0 MiB (50%) at 1.0 MiB/s, about 10s left",
      "25.0 MiB at 1.0 MiB/s, more than the expected 20.0 MiB",
    ],
  ],
])("%i seconds of a copy of %i MiB report %j", async (seconds, totalMb, expected) => {
  const reports: string[] = [];
  const logs = await copy(seconds, totalMb, (text) => reports.push(text));
  expect(reports).toEqual(expected);
  expect(logs.messages("info")).toEqual(expected.map(() => "restore in progress"));
});

test("the reports of a whole day leave room for the event that ends it", async () => {
  const clock = skippingClock();
  const events = new EventAggregator(clock);
  const accepted: boolean[] = [];
  const sink = {
    record: (...event: Parameters<EventAggregator["record"]>) =>
      void accepted.push(events.record(...event) !== undefined),
  };
  const record = progressEvents(sink, "Backup", { name: "b", uid: "1" });
  await copy(86_400, 86_400, record, clock);
  record("the end");
  expect(accepted.length).toBeGreaterThan(200);
  expect(accepted).not.toContain(false);
});

test.each([
  [{ name: "orders", uid: "1" }, ["RestoreProgress"]],
  [{ name: "orders" }, []],
])(
  "the Cluster %j gets the events %j, so that a drill does not look like a restore of its source",
  (metadata, expected) => {
    const reasons: string[] = [];
    progressEvents({ record: (_target, { reason }) => reasons.push(reason) }, "Cluster", metadata)("half");
    expect(reasons).toEqual(expected);
  },
);

test("a slow backup and a slow restore report their bytes", async () => {
  const database = await TinyDatabase.create([900_000]);
  const store = createMemoryStore(() => 0);
  const archive = { store, path: "", serverName: "db" };
  await database.archiveWal(archive, 1);
  const reports: string[] = [];
  const onProgress = (text: string) => reports.push(text);
  await database.backup(archive, { maxBandwidthBytes: 20_000, onProgress });
  expect(reports.splice(0)).toContainEqual(expect.stringMatching(/KiB of 1\.0 MiB \(\d+%\) at .* left$/));
  const { get } = store;
  store.get = (...call) => database.clock.sleep(11_000).then(() => get(...call));
  await database.restore(archive, "latest", { onProgress });
  expect(reports[0]).toMatch(/^\d+\.\d KiB of 903\.5 KiB \(1%\) at .* left$/);
  await database.remove();
});
