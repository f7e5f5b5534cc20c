import { expect, test } from "vitest";
import type { Cluster } from "../../../src/api/generated/cluster.ts";
import type { Pod } from "../../../src/api/generated/kubernetes.ts";
import type { OperatorStores } from "../../../src/operator/cache/stores.ts";
import { mayNeedPrimary } from "../../../src/operator/cluster/urgency.ts";
import { aCluster, aPod } from "../plan/cluster/fixtures.ts";

const stable = { currentPrimary: "c-1", targetPrimary: "c-1", instancesStatus: { healthy: ["c-1", "c-2"] } };
const primary = (state?: Parameters<typeof aPod>[2]) => aPod(aCluster({}, stable), 1, state);
const standby = aPod(aCluster({}, { currentPrimary: "c-2" }), 1);

test.each<[string, Cluster["status"], Pod | undefined, boolean, boolean]>([
  ["a healthy cluster", stable, primary(), false, false],
  ["a cluster that is being created", { targetPrimary: "c-1" }, undefined, false, false],
  ["a hibernated cluster", { ...stable, instancesStatus: {} }, undefined, false, false],
  ["a primary without a pod", stable, undefined, false, true],
  ["a primary that is not Ready", stable, primary("unready"), false, true],
  ["a primary that is being deleted", stable, primary("terminating"), false, true],
  ["a Ready primary whose Lease is silent", stable, primary(), true, true],
  ["a failover that has begun", { ...stable, targetPrimary: "pending" }, primary(), false, true],
  ["a new primary without its label", stable, standby, false, true],
])("%s", (_, status, pod, isSilent, isUrgent) => {
  const stores = {
    clusters: { get: () => aCluster({}, status) },
    pods: { get: () => pod },
    leases: { get: () => ({}) },
  } as unknown as OperatorStores;
  expect(mayNeedPrimary(stores, { isSilent: () => isSilent }, "ns/c")).toBe(isUrgent);
});
