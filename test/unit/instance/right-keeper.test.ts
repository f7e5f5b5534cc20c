import { expect, test } from "vitest";
import { createInstanceState } from "../../../src/instance/instance-state.ts";
import type { PrimaryLease } from "../../../src/instance/lease/primary-lease.ts";
import { RightKeeper } from "../../../src/instance/lease/right-keeper.ts";
import { Suspension } from "../../../src/instance/lease/suspension.ts";
import { compileLeaseTimings } from "../../../src/plan/instance/lease.ts";
import { type PromiseRequest, planPromise } from "../../../src/plan/instance/promise.ts";
import {
  compileRightTimings,
  type PromiseRound,
  rightAfterRound,
  rightAfterWrite,
  stateOfRight,
} from "../../../src/plan/instance/right-to-write.ts";
import type { FenceState } from "../../../src/ports/postmaster-host.ts";
import { createFakeClock } from "../../support/fake-clock.ts";
import { captureLogs } from "../../support/log-capture.ts";
import { createSeededRandom } from "../../support/seeded-random.ts";

/** `launcherAheadMs`: there is a launcher that can suspend, whose clock shows so much more. */
function world(voters: string[], launcherAheadMs?: number) {
  const clock = createFakeClock();
  const timings = compileLeaseTimings(undefined);
  const rightTimings = compileRightTimings(timings);
  const view = () => ({ me: "c-1", now: clock.monotonicMs(), timings: rightTimings });
  let right: ReturnType<typeof rightAfterRound> = rightAfterWrite({ startedAt: 0, voters, transitions: 1 });
  const facts = { running: true, enforced: true, grants: true, asked: 0 };
  const deadlines: { at: number; ms: number }[] = [];
  const stops: number[] = [];
  const lease = {
    timings,
    rightTimings,
    get right() {
      return right;
    },
    get rightState() {
      return stateOfRight(right, view());
    },
    applyRound: (round: PromiseRound) => {
      const next = rightAfterRound(right, round, view());
      if (next !== right) keeper.follow(next);
      right = next;
    },
    lapse: () => {
      right = undefined;
    },
  } as unknown as PrimaryLease;
  const requests: string[] = [];
  const armed: number[] = [];
  const holds: number[] = [];
  let report: (fence: FenceState) => void = () => undefined;
  const fence = (suspendedMs?: number) => ({ nowMs: clock.monotonicMs() + (launcherAheadMs ?? 0), suspendedMs });
  const supervisor = {
    suspendAt: ({ atMs }: { atMs: number }) => armed.push(atMs),
    hold: () => holds.push(clock.monotonicMs()),
    resume: () => {
      requests.push("resume");
      report(fence());
    },
    onFence: (handler: typeof report) => {
      report = handler;
    },
  };
  const parts = { supervisor, lease, clock, state: createInstanceState(), logger: captureLogs().logger };
  const suspension =
    launcherAheadMs === undefined ? undefined : new Suspension({ ...parts, isStopping: () => false }, fence());
  const write = (transitions: number, startedAt = clock.monotonicMs()) => {
    right = rightAfterWrite({ startedAt, voters, transitions });
    keeper.follow(right);
  };
  const keeper = new RightKeeper({
    lease,
    clock,
    random: createSeededRandom(1),
    logger: captureLogs().logger,
    podName: "c-1",
    podUid: "u1",
    cluster: "ns/c",
    host: { setDeadline: (ms) => deadlines.push({ at: clock.monotonicMs(), ms }) },
    lifecycle: {
      stop: async (cause) => {
        expect(cause).toBe("leaseLost");
        stops.push(clock.monotonicMs());
        facts.running = false;
      },
    },
    isEnforced: () => facts.enforced,
    suspension,
    postmaster: {
      get pid() {
        return facts.running ? 7 : undefined;
      },
      signal: (signal) => requests.push(signal),
      forgetHang: () => undefined,
    },
    ask: async (question: PromiseRequest, signal) => {
      facts.asked += 1;
      if (!facts.grants)
        return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
      const voter = { cluster: "ns/c", me: question.voter, record: undefined, claiming: false, isHolder: false };
      return planPromise({ ...voter, grant: undefined }, question);
    },
    wake: () => undefined,
  });
  const stop = new AbortController();
  const running = keeper.run(stop.signal);
  const end = async () => {
    stop.abort();
    await running;
  };
  return {
    clock,
    facts,
    deadlines,
    stops,
    keeper,
    lease,
    end,
    requests,
    armed,
    holds,
    write,
    suspend: () => report(fence(0)),
  };
}

test("promises keep a right that can't be renewed, and move the launcher's deadline", async () => {
  const { clock, stops, deadlines, lease, end } = world(["c-1", "c-2", "c-3"]);
  await clock.advance(60_000);
  expect(stops).toEqual([]);
  expect(lease.rightState.kind).toBe("good");
  expect(deadlines.length).toBeGreaterThan(15);
  for (const { ms } of deadlines) expect(ms).toBeGreaterThan(9_000);
  await end();
});

test("without answers and without a launcher that suspends, PostgreSQL is stopped after 7 s, and the deadline goes only when it is down", async () => {
  const { clock, facts, stops, deadlines, lease, end } = world(["c-1", "c-2"]);
  facts.grants = false;
  await clock.advance(12_000);
  expect(stops).toEqual([7_000]);
  expect(facts.asked).toBeGreaterThanOrEqual(3);
  expect(deadlines).toEqual([{ at: 7_000, ms: 0 }]);
  expect(lease.right).toBeUndefined();
  await end();
});

test("a user who wants no isolated primary stopped gets neither stop nor deadline", async () => {
  const { clock, facts, stops, keeper, lease, deadlines, end } = world(["c-1", "c-2"]);
  facts.grants = facts.enforced = false;
  keeper.follow(lease.right);
  await clock.advance(60_000);
  expect([stops, deadlines]).toEqual([[], [{ at: 0, ms: 0 }]]);
  await end();
});

test("a cluster of one asks nobody and never ends", async () => {
  const { clock, facts, stops, end } = world(["c-1"]);
  await clock.advance(600_000);
  expect([facts.asked, stops]).toEqual([0, []]);
  await end();
});

test("a launcher that suspends gets the deadline on its own clock, and only a renewal resumes PostgreSQL", async () => {
  const { clock, facts, stops, requests, armed, write, suspend, end } = world(["c-1", "c-2"], 500_000);
  facts.grants = false;
  await clock.advance(9_400);
  expect(new Set(armed)).toEqual(new Set([509_500]));
  suspend();
  await clock.advance(2_000);
  facts.grants = true;
  await clock.advance(120_000);
  expect([stops, requests]).toEqual([[], []]);
  write(1);
  await clock.advance(1_000);
  expect([stops, requests]).toEqual([[], ["resume"]]);
  await end();
});

test("a suspended PostgreSQL is killed, not resumed, when the Lease comes back under another tenure", async () => {
  const { clock, facts, requests, write, suspend, end } = world(["c-1", "c-2"], 0);
  facts.grants = false;
  await clock.advance(9_500);
  suspend();
  await clock.advance(30_000);
  write(3);
  await clock.advance(1_000);
  expect(new Set(requests)).toEqual(new Set(["SIGKILL"]));
  await end();
});

test("beside a launcher the voters are asked 2.5 s after the start of the last renewal, and never before", async () => {
  const { clock, facts, write, end } = world(["c-1", "c-2"], 0);
  for (let renewals = 0; renewals < 5; renewals++) {
    await clock.advance(2_000);
    write(1);
  }
  await clock.advance(2_499);
  expect(facts.asked).toBe(0);
  await clock.advance(1);
  expect(facts.asked).toBe(1);
  await end();
});

test("a write that took long has the voters asked as soon as it is answered", async () => {
  const { clock, facts, write, end } = world(["c-1", "c-2"], 0);
  await clock.advance(3_500);
  expect(facts.asked).toBe(1);
  write(1, 500);
  await clock.settle();
  expect(facts.asked).toBe(2);
  await end();
});

test("the launcher hears a sign of life each second once the right is ending, and seldom before", async () => {
  const { clock, facts, holds, write, suspend, end } = world(["c-1", "c-2"], 0);
  for (let renewals = 0; renewals < 60; renewals++) {
    await clock.advance(2_000);
    write(1);
  }
  expect(holds.filter((it) => it > 60_000).length).toBeLessThanOrEqual(2);
  facts.grants = false;
  await clock.advance(9_500);
  suspend();
  await clock.advance(10_000);
  expect(holds.filter((it) => it > 129_500)).toHaveLength(10);
  await end();
});
