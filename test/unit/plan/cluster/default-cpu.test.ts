import { describe, expect, it } from "vitest";
import { annotations } from "../../../../src/api/labels.ts";
import { withDefaultCpu } from "../../../../src/build/default-cpu.ts";
import { aHealthyCluster, aPod, plan, stepsOf, withPods } from "./fixtures.ts";

describe("the default CPU request", () => {
  const pod = (resources = {}, more = {}) => ({
    metadata: {},
    spec: {
      containers: [{ name: "postgres", resources }],
      initContainers: [
        { name: "bootstrap-controller" },
        { name: "sidecar", restartPolicy: "Always" },
        { name: "sized", restartPolicy: "Always", resources: { requests: { cpu: "1" } } },
      ],
      ...more,
    },
  });

  it("goes to the long-running containers that have none, beside their other resources", () => {
    const bare = pod({ requests: { memory: "1Gi" }, limits: { memory: "2Gi" } });
    expect(withDefaultCpu(bare, bare)?.spec).toEqual({
      containers: [
        { name: "postgres", resources: { requests: { memory: "1Gi", cpu: "50m" }, limits: { memory: "2Gi" } } },
      ],
      initContainers: [
        { name: "bootstrap-controller" },
        { name: "sidecar", restartPolicy: "Always", resources: { requests: { cpu: "50m" } } },
        { name: "sized", restartPolicy: "Always", resources: { requests: { cpu: "1" } } },
      ],
    });
  });

  it.each([
    ["a request", pod({ requests: { cpu: "10m" } })],
    ["a request of zero", pod({ requests: { cpu: "0" } })],
    ["a request for the whole pod", pod({}, { resources: { requests: { cpu: "1" } } })],
  ])("is not given to a pod that is admitted with %s", (_, admitted) => {
    expect(withDefaultCpu(pod(), admitted)).toBeUndefined();
  });
});

describe("a pending pod", () => {
  const noCpu = "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) had volume node affinity conflict.";
  const patch = "patchPersistentVolumeClaim c-3";

  function steps({ message = noCpu, defaulted = true, noted = false, spec = {} }) {
    const { cluster, observed } = aHealthyCluster();
    const pod = aPod(cluster, 3, "pending");
    if (defaulted) pod.metadata.annotations = { ...pod.metadata.annotations, [annotations.defaultCpuRequest]: "50m" };
    const conditions = message ? [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message }] : [];
    const given = withPods(observed, [
      ...observed.pods.slice(0, 2),
      { ...pod, status: { phase: "Pending", conditions } },
    ]);
    const volumes = structuredClone(given.volumes);
    if (noted) volumes[2].metadata.annotations[annotations.noRoomForCpuRequest] = "true";
    const { actions } = plan({ ...cluster, spec: { ...cluster.spec, ...spec } }, { ...given, volumes });
    return stepsOf(actions).filter((it) => it.startsWith("delete") || it === patch);
  }

  it.each([
    ["that lacks CPU is first noted on its volume", {}, [patch]],
    ["that lacks CPU is deleted once it is noted", { noted: true }, ["deletePod c-3"]],
    ["that lacks CPU for the user's own request stays", { defaulted: false }, []],
    ["that lacks something else stays", { message: "1 Insufficient memory" }, []],
    ["that was scheduled after all stays, and the note goes", { message: "", noted: true }, [patch]],
    ["that was recreated and still lacks CPU stays, and the note goes", { defaulted: false, noted: true }, [patch]],
    [
      "keeps its volumes in a maintenance that gives up those of unschedulable pods",
      { spec: { nodeMaintenanceWindow: { inProgress: true, reusePVC: false } } },
      [patch],
    ],
  ])("%s", (_, given, expected) => {
    expect(steps(given)).toEqual(expected);
  });
});
