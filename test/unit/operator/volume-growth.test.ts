import { expect, it } from "vitest";
import { annotations } from "../../../src/api/labels.ts";
import { executeGrowth } from "../../../src/operator/cluster/execute-growth.ts";
import { RefusedCallError } from "../../../src/operator/instances/status-client.ts";
import { readVolumeUsage } from "../../../src/operator/instances/volume-readings.ts";
import { KubeError } from "../../../src/ports/kube-api.ts";

async function grow(failure) {
  const written = [];
  const isAccepted = await executeGrowth({ size: "2Gi", note: { requestedAt: "t" } }, async (change) => {
    if (change.spec && failure) throw new KubeError("no", failure);
    written.push(change);
  });
  return { isAccepted, written };
}

it("raises the request and records the grown size in one write", async () => {
  const metadata = { annotations: { [annotations.grownTo]: "2Gi", [annotations.resize]: '{"requestedAt":"t"}' } };
  const spec = { resources: { requests: { storage: "2Gi" } } };
  expect(await grow()).toEqual({ isAccepted: true, written: [{ metadata, spec }] });
});

it("notes a refusal, and no grown size", async () => {
  const metadata = { annotations: { [annotations.resize]: '{"requestedAt":"t","refusal":"no"}' } };
  expect(await grow({ kind: "forbidden", status: 403 })).toEqual({ isAccepted: false, written: [{ metadata }] });
});

it("does not take a conflict for a refusal", async () => {
  expect(await grow({ kind: "conflict", status: 409 })).toEqual({ isAccepted: false, written: [] });
});

it.each([
  [new RefusedCallError("GET", "404 page not found\n"), "unsupported"],
  [new RefusedCallError("GET", "a volume takes no writes"), "unknown"],
  ["<html>", "unknown"],
  ['{"volumes":{"storage":{"total":0,"used":0,"available":0},"walStorage":null},"wal":{}}', { volumes: {} }],
])("reads the answer %s as %j", async (answer, expected) => {
  const call = async () => (answer instanceof Error ? Promise.reject(answer) : answer);
  expect(await readVolumeUsage({ call }, {}, "", AbortSignal.timeout(1_000), 1_000)).toEqual(expected);
});
