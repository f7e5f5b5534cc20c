import { expect, test } from "vitest";
import { labels } from "../../../src/api/labels.ts";
import { StoreState } from "../../../src/kube/store-state.ts";
import { byName, relatedTo, withEntries } from "../../../src/operator/cache/lookups.ts";
import type { KubeObject } from "../../../src/ports/kube-api.ts";

function object(name: string, version: number, of: { label?: string; owner?: string } = {}): KubeObject {
  const owner = { apiVersion: "postgresql.cnpg.io/v1", kind: "Cluster", uid: "u", controller: true };
  return {
    metadata: {
      namespace: "ns",
      name,
      resourceVersion: String(version),
      ...(of.label ? { labels: { [labels.cluster]: of.label } } : {}),
      ...(of.owner ? { ownerReferences: [{ ...owner, name: of.owner }] } : {}),
    },
  };
}

test("lookups follow every change of a store, and what was looked up before stays as it was", () => {
  const state = new StoreState<KubeObject>();
  const related = (cluster: string) => relatedTo(cluster, state.list("ns")).map((it) => it.metadata.name);
  state.applyList([object("y", 1, { label: "a", owner: "a" }), object("x", 2, { label: "b", owner: "a" })], "2");
  const before = byName(state.list("ns"));
  expect(byName(state.list("ns"))).toBe(before);
  expect([related("a"), related("b"), related("c")]).toEqual([["x", "y"], ["x"], []]);
  state.applyWrite(object("y", 3, { label: "c" }), true);
  expect([related("a"), related("c")]).toEqual([["x"], ["y"]]);
  state.applyWatch("DELETED", object("x", 4));
  expect([related("a"), [...byName(state.list("ns")).keys()]]).toEqual([[], ["y"]]);
  expect(before.get("y")?.metadata.resourceVersion).toBe("1");
});

test("replaced entries hide those below them", () => {
  const base = new Map(Object.entries({ a: 1, b: 2, c: 3 }));
  const map = withEntries(base, new Map(Object.entries({ b: undefined, c: 4, d: 5 })));
  expect([map.get("a"), map.get("b"), map.has("b"), map.get("c"), map.size]).toEqual([1, undefined, false, 4, 3]);
  expect(Object.fromEntries(map)).toEqual({ a: 1, c: 4, d: 5 });
});
