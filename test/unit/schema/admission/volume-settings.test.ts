import { describe, expect, it } from "vitest";
import { annotations } from "../../../../src/api/labels.ts";
import { defaultBuildContext as settings } from "../../../../src/build/context.ts";
import { judgeAdmission } from "../../../../src/plan/admission.ts";
import { validateClusterCreate, validateClusterUpdate } from "../../../../src/schema/admission/cluster.ts";
import { applyDefaults } from "../../../../src/schema/admission/defaults.ts";
import { aCluster, annotated } from "../../plan/cluster/fixtures.ts";

const tablespaces = [{ name: "fixed", storage: { size: "1Gi", resizeInUseVolumes: false } }];
const plain = applyDefaults(aCluster({ tablespaces }), { mode: "enforce", settings });
const { volumeGrowth } = annotations;

describe.each([
  [volumeGrowth, "enabled", "must be a JSON object"],
  [volumeGrowth, "null", "must be a JSON object"],
  [volumeGrowth, '{"data":{}}', "data: there is no such section"],
  [volumeGrowth, '{"storage":null}', "storage: must be an object"],
  [volumeGrowth, '{"storage":{}}', "storage.max: must be a size"],
  [volumeGrowth, '{"storage":{"max":"100"}}', "storage.max: must be a size"],
  [volumeGrowth, '{"storage":{"max":"9Ei"}}', "storage.max: must be a size"],
  [volumeGrowth, '{"storage":{"max":"9Gi","limit":1}}', "storage.limit: there is no such option"],
  [volumeGrowth, '{"storage":{"max":"9Gi","threshold":100}}', "storage.threshold"],
  [volumeGrowth, '{"storage":{"max":"9Gi","step":"0%"}}', "storage.step"],
  [volumeGrowth, '{"storage":{"max":"9Gi","step":"-1Gi"}}', "storage.step"],
  [volumeGrowth, '{"tablespaces":[]}', "tablespaces: must be an object"],
  [volumeGrowth, '{"tablespaces":{"far":{"max":"9Gi"}}}', "tablespaces.far: the Cluster has no such volume"],
  [volumeGrowth, '{"tablespaces":{"fixed":{"max":"9Gi"}}}', "resizeInUseVolumes"],
  [annotations.snapshotReplicas, "off", '"disabled"'],
  [annotations.snapshotReplicaTimeoutSeconds, "15m", "number of seconds"],
])("%s: %s", (key, value, message) => {
  const cluster = annotated(plain, key, value);

  it("is refused when it is written", () => {
    const issues = [{ path: `metadata.annotations.${key}`, message: expect.stringContaining(message) }];
    expect(validateClusterCreate(cluster, { settings })).toMatchObject(issues);
    expect(validateClusterUpdate(cluster, plain, { settings })).toMatchObject(issues);
  });

  it("blocks neither reconciles nor other changes once it is stored", () => {
    expect(judgeAdmission(cluster, { settings })).toEqual({ kind: "admitted" });
    expect(validateClusterUpdate(annotated(cluster, "other", "x"), cluster, { settings })).toEqual([]);
  });
});

it("accepts a size in the spec that is above the maximum", () => {
  expect(validateClusterCreate(annotated(plain, volumeGrowth, '{"storage":{"max":"512Mi"}}'), { settings })).toEqual(
    [],
  );
});
