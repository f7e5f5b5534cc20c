import { Size, Testing } from "cdk8s";
import { expect, it } from "vitest";
import { Cluster } from "../../../constructs/index.ts";
import { largeCluster } from "../../../examples/large-cluster.ts";
import { annotations } from "../../../src/api/labels.ts";
import { parseVolumeGrowth } from "../../../src/api/volume-growth.ts";

function synth(props) {
  const chart = Testing.chart();
  new Cluster(chart, "db", { storage: "1Gi", ...props });
  chart.node.root.synth();
  return Testing.synth(chart)[0];
}

it("writes the example's settings as the operator reads them", () => {
  const [cluster] = Testing.synth(largeCluster(Testing.app()));
  expect(Object.fromEntries(parseVolumeGrowth(cluster).policies)).toEqual({
    storage: { thresholdPercent: 80, step: { percent: 25 }, maxBytes: 20 * 2 ** 30 },
    walStorage: { thresholdPercent: 70, step: { percent: 100 }, maxBytes: 8 * 2 ** 30 },
  });
});

it("takes tablespaces and sizes, and keeps other annotations", () => {
  const { metadata } = synth({
    annotations: { team: "shop" },
    volumeGrowth: { tablespaces: { far: { step: Size.gibibytes(1), max: Size.tebibytes(1) } } },
    spec: { tablespaces: [{ name: "far", storage: { size: "1Gi" } }] },
  });
  expect(metadata.annotations).toEqual({
    team: "shop",
    [annotations.volumeGrowth]: '{"tablespaces":{"far":{"step":"1Gi","max":"1Ti"}}}',
  });
});

it.each([
  [{ volumeGrowth: true }, "volumeGrowth: must be an object"],
  [{ volumeGrowth: { storage: {} } }, 'volumeGrowth.storage: "max" is required'],
  [{ volumeGrowth: { storage: { max: "2Gi", treshold: 1 } } }, 'Did you mean "threshold"'],
  [{ volumeGrowth: { storage: { max: "2GB" } } }, "storage.max: must be a size"],
  [{ volumeGrowth: { storage: { max: "2Gi", threshold: 0.8 } } }, "storage.threshold: must be a percentage"],
  [{ volumeGrowth: { walStorage: { max: "2Gi" } } }, "walStorage: the Cluster has no such volume"],
  [{ volumeGrowth: {}, annotations: { [annotations.volumeGrowth]: "{}" } }, "Remove one of the two"],
])("refuses %j", (props, message) => {
  expect(() => synth(props)).toThrow(message);
  expect(() => synth(props)).toThrow('Cluster "db"');
});
