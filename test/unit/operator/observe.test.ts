import { expect, onTestFinished, test, vi } from "vitest";
import { defaultBuildContext } from "../../../src/build/context.ts";
import { resources } from "../../../src/kube/resources.ts";
import { createClusterObserver } from "../../../src/operator/cluster/observe.ts";
import type { StatusClient } from "../../../src/operator/instances/status-client.ts";
import { createFakeClock } from "../../support/fake-clock.ts";
import { createFakeKubeApi } from "../../support/fake-kube-api.ts";
import { aCluster, anObservation } from "../plan/cluster/fixtures.ts";
import { startStores } from "./started-stores.ts";

test("a reconcile reads the Secrets and ConfigMaps whose content it needs, once, and knows the others by version", async () => {
  const clock = createFakeClock();
  const api = createFakeKubeApi({ clock });
  const object = (namespace: string, name: string) => ({
    apiVersion: "v1" as const,
    metadata: { namespace, name },
    data: { key: "eA==" },
  });
  for (const name of ["own-ca", "c-pull", "c-app", "unrelated"])
    api.seed(resources.secrets, { ...object("ns", name), kind: "Secret" });
  for (const name of ["cnpg-default-monitoring", "unrelated"])
    api.seed(resources.configMaps, { ...object("ns", name), kind: "ConfigMap" });
  api.seed(resources.secrets, { ...object("ops", "cnpg-pull-secret"), kind: "Secret" });
  const { stores, signal, stop } = await startStores(api, clock);
  onTestFinished(stop);
  const observer = createClusterObserver({
    api,
    stores,
    statusClient: {} as StatusClient,
    facts: { ...anObservation().operator, context: { ...defaultBuildContext, operatorNamespace: "ops" } },
    rolloutSlot: () => undefined,
    podMonitors: async () => false,
  });
  const get = vi.spyOn(api, "get");
  const cluster = aCluster({ certificates: { serverCASecret: "own-ca" } });
  await observer.observe(cluster, 0, signal);
  const { secrets, configMaps, operatorObjects } = await observer.observe(cluster, 0, signal);

  const read = get.mock.calls.filter(([type]) => type.kind !== "Lease").map(([, key]) => key.name);
  expect(read.sort()).toEqual(["c-pull", "cnpg-default-monitoring", "cnpg-pull-secret", "own-ca"]);
  for (const whole of [secrets.get("own-ca"), configMaps.get("cnpg-default-monitoring"), operatorObjects.pullSecret]) {
    expect(whole?.data).toEqual({ key: "eA==" });
  }
  expect(secrets.get("c-app")?.metadata.resourceVersion).toMatch(/^\d+$/);
});

test("a PodMonitor is asked for once per version of a Cluster that wants none, and every time for one that does", async () => {
  const clock = createFakeClock();
  const api = createFakeKubeApi({ clock });
  const { stores, signal, stop } = await startStores(api, clock);
  onTestFinished(stop);
  const others = { statusClient: {} as StatusClient, facts: anObservation().operator, rolloutSlot: () => undefined };
  const observer = createClusterObserver({ api, stores, podMonitors: async () => true, ...others });
  const get = vi.spyOn(api, "get");
  const readsFor = async (enablePodMonitor: boolean) => {
    get.mockClear();
    const cluster = aCluster({ monitoring: { enablePodMonitor } });
    for (let times = 0; times < 3; times++) expect((await observer.observe(cluster, 0, signal)).podMonitor).toEqual({});
    return get.mock.calls.filter(([type]) => type.kind === "PodMonitor").length;
  };
  expect([await readsFor(false), await readsFor(true), await readsFor(false)]).toEqual([1, 3, 1]);
});
