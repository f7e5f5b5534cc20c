import { expect, test } from "vitest";
import { LongWaits } from "../../../src/operator/cluster/long-waits.ts";
import type { ClusterPlan } from "../../../src/plan/cluster/plan-cluster.ts";

const waiting: ClusterPlan = {
  actions: [],
  status: {},
  because: "no replica streams",
  complete: true,
  requeueAfterMs: 1,
};

test("a wait is reported after two minutes and then every ten, also when its wording changes", () => {
  const waits = new LongWaits();
  const messages = [0, 119_999, 120_000, 719_999, 720_000].map((at) =>
    waits.observe("c", { ...waiting, because: `error ${at}` }, at),
  );
  expect(messages.filter(Boolean)).toEqual([
    "Waiting for over 2 minutes: error 120000",
    "Waiting for over 12 minutes: error 720000",
  ]);
});

test.each([{ settled: true }, { status: { phase: "another" } }, { status: { phaseReason: waiting.because } }])(
  "%j ends the wait",
  (change) => {
    const waits = new LongWaits();
    waits.observe("c", waiting, 0);
    expect(waits.observe("c", { ...waiting, ...change }, 120_000)).toBeUndefined();
    expect(waits.observe("c", waiting, 121_000)).toBeUndefined();
  },
);
