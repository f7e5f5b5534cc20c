import { expect, test } from "vitest";
import type { InstanceContext } from "../../../src/instance/instance-context.ts";
import { createInstanceState } from "../../../src/instance/instance-state.ts";
import type { Postmaster } from "../../../src/instance/postmaster/postmaster.ts";
import { SlotReplicator } from "../../../src/instance/reconcile/slot-replicator.ts";
import type { SqlTarget } from "../../../src/ports/sql-session.ts";
import { createFakeClock } from "../../support/fake-clock.ts";
import { captureLogs } from "../../support/log-capture.ts";
import { aCluster } from "../plan/cluster/fixtures.ts";

test("slots are copied as soon as PostgreSQL is up or the primary changes, then at the interval", async () => {
  const clock = createFakeClock();
  const startMs = clock.monotonicMs();
  const seconds = () => (clock.monotonicMs() - startMs) / 1_000;
  const cluster = aCluster(
    { replicationSlots: { highAvailability: {}, updateInterval: 5 } },
    { currentPrimary: "c-1" },
  );
  const copies: number[] = [];
  const connect = async ({ host }: SqlTarget) => {
    if (host === "c-rw") copies.push(seconds());
    return { query: async () => [], close: async () => undefined };
  };
  const context = {
    clock,
    state: { ...createInstanceState(), cluster },
    settings: { podName: "c-2", primaryHost: "c-rw" },
    paths: {},
    files: { read: async () => "PEM" },
    data: { role: async () => "standby" },
    logger: captureLogs().logger,
    localSessions: new Set(),
    sql: { connect },
  } as unknown as InstanceContext;
  const postmaster = { pid: 7, isAccepting: async () => seconds() >= 7 } as Postmaster;
  const stop = new AbortController();
  const running = new SlotReplicator(context, postmaster).run(stop.signal);
  await clock.advance(25_000);
  cluster.status = { currentPrimary: "c-3" };
  await clock.advance(1_000);
  stop.abort();
  await running;
  expect(copies).toEqual([7, 8, 10, 14, 19, 24, 26]);
});
