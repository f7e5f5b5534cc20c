import { expect, test } from "vitest";
import { readLiveCluster } from "../../../src/cli/import/live.ts";
import { poolerProblems, renderPoolers, reportPoolers } from "../../../src/cli/status/poolers.ts";
import { cli, file } from "../cli/support.ts";
import { aCluster, aPooler } from "./fixtures.ts";

async function effects(before, after) {
  const write = (name, objects) => file(name, objects.map((it) => JSON.stringify(it)).join("\n---\n"));
  const { out } = await cli("plan", write("new.yaml", after), "--from", write("old.yaml", before), "-o", "json");
  return JSON.parse(out).objects.flatMap((it) => it.effects.map(({ kind }) => `${it.object}: ${kind}`));
}

test.each([
  [aPooler({ poolMode: "session" }), []],
  [aPooler({ parameters: { max_client_conn: "5" } }), ["reload"]],
  [aPooler({ image: "example.org/b:2" }), ["restart"]],
  [aPooler({}, { instances: 3 }), ["scale"]],
  [aPooler({ paused: true }), ["stop"]],
  [aPooler({}, { serviceTemplate: { spec: { type: "NodePort" } } }), ["update"]],
])("plan tells what change %# does to a Pooler", async (after, expected) => {
  expect(await effects([aPooler()], [after])).toEqual(expected.map((kind) => `Pooler ns/p: ${kind}`));
});

test("plan tells that a catalog replaces a Pooler's pods", async () => {
  const pooler = aPooler({
    imageCatalogRef: { apiGroup: "postgresql.cnpg.io", kind: "ImageCatalog", name: "i", key: "b" },
  });
  const catalog = (image) => ({
    apiVersion: pooler.apiVersion,
    kind: "ImageCatalog",
    metadata: { name: "i", namespace: "ns" },
    spec: { images: [{ major: 17, image: "pg:17" }], componentImages: [{ key: "b", image }] },
  });
  expect(await effects([catalog("b:1"), pooler], [catalog("b:2"), pooler])).toContain("Pooler ns/p: restart");
});

test("import takes a cluster's Poolers along, and their catalog once", async () => {
  const imageCatalogRef = { apiGroup: "postgresql.cnpg.io", kind: "ImageCatalog", name: "i", key: "b" };
  const catalog = (name) => ({ ...aCluster(), kind: "ImageCatalog", metadata: { name }, spec: { images: [] } });
  const poolers = [aPooler({ imageCatalogRef }), aPooler({ imageCatalogRef }, {}, { name: "q" })];
  const objects = [...poolers, aPooler({}, { cluster: { name: "other" } }), catalog("i"), catalog("unused")];
  const api = { get: async () => aCluster(), list: async ({ kind }) => objects.filter((it) => it.kind === kind) };
  const imported = await readLiveCluster({ api, namespace: "ns" }, "c");
  expect(imported.map(({ object }) => object.metadata.name)).toEqual(["i", "c", "p", "q"]);
});

const report = (status, readyReplicas) =>
  reportPoolers(
    [{ ...aPooler({}, { instances: 2 }), status }],
    [{ metadata: { name: "p" }, status: { readyReplicas } }],
  );

test("status lists Poolers, and nothing without them", () => {
  expect(renderPoolers(report({ phase: "active" }, 2))[1]).toMatch(/^p +rw +session +active +2\/2$/);
  expect(renderPoolers([])).toEqual([]);
});

test.each([
  [{ phase: "active" }, 2, []],
  [{ phase: "active" }, 1, ["Pooler p has 1 of 2 pods ready"]],
  [{ phase: "paused" }, 2, ["Pooler p is paused, so its clients wait"]],
  [{ phase: "failed", phaseReason: "why" }, 2, ["Pooler p is failed: why"]],
])("status explains %j with %i pods ready", (status, ready, causes) => {
  expect(poolerProblems(report(status, ready), "ns").map((it) => it.cause)).toEqual(causes);
});
