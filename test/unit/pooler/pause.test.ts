import { expect, test } from "vitest";
import { drainLimitMs, pauseLimitMs } from "../../../src/api/pooler-pause.ts";
import { poolerIntegrations } from "../../../src/plan/cluster/resource-versions.ts";
import { isPlannedStop, mayResume, planPauseRequest } from "../../../src/plan/pooler/pause.ts";
import { aCluster, aPooler } from "./fixtures.ts";

const transaction = { poolMode: "transaction" };
const limited = (text) => aPooler(transaction, {}, { annotations: { "cnpg-ts.dev/pauseSeconds": text } });

test.each([
  [aPooler(transaction), 60_000],
  [aPooler(), 0],
  [aPooler(transaction, { type: "ro" }), 0],
  [aPooler(transaction, { type: "r" }), 0],
  [limited("0"), 0],
  [limited("90"), 90_000],
  [limited("1m"), 60_000],
  [limited("86400"), 60_000],
])("pooler %# pauses for at most its limit", (pooler, expected) => {
  expect(pauseLimitMs(pooler)).toBe(expected);
});

test.each([
  [[], 0],
  [[aPooler()], 5_000],
  [[aPooler({ serverTLSSecret: { name: "own" } })], 5_000],
])("the primary looks for poolers only when the cluster has some: %#", (poolers, expected) => {
  const status = { poolerIntegrations: poolerIntegrations(aCluster(), { poolers, secrets: new Map() }) };
  expect(drainLimitMs({ ...aCluster(), status })).toBe(expected);
});

test("only planned stops pause", () => {
  const causes = ["signal", "forced", "switchover", "failover", "fence", "restart", "leaseLost", "isolated", "error"];
  expect(causes.filter(isPlannedStop)).toEqual(["signal", "switchover", "restart"]);
});

const session = (address, transactionMs = 0, isPooler = false) => ({ address, transactionMs, isPooler });
const pooler = session("a", 0, true);

test.each([
  ["no pooler", [session("b")], true, "never"],
  ["pooled sessions only", [pooler, session("a", 100)], true, "now"],
  ["a direct session", [pooler, session("b")], true, "later"],
  ["a long pooled transaction", [pooler, session("a", 6_000)], true, "later"],
  ["either in a fast shutdown", [pooler, session("b"), session("a", 6_000)], false, "now"],
])("the request with %s", (_case, sessions, isSmart, expected) => {
  expect(planPauseRequest(sessions, { isSmart, drainMs: 5_000 })).toBe(expected);
});

const asker = { startedAt: "1", isRecovering: false, request: "1/7" };
const same = { ...asker, request: undefined };
const next = { ...same, startedAt: "2" };

test.each([
  ["another primary", undefined, next, true],
  ["no connection", next, undefined, false],
  ["a standby", undefined, { ...next, isRecovering: true }, false],
  ["a primary that asks too", undefined, { ...next, request: "2/7" }, false],
  ["the request still standing", asker, asker, false],
  ["the same server once", asker, same, false],
  ["the same server twice", same, same, true],
])("resuming with %s", (_case, before, now, expected) => {
  expect(mayResume(asker, before, now)).toBe(expected);
});
