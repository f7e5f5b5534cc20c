import { join } from "node:path";
import { startInBackground } from "../../local/process/background.ts";
import { waitFor } from "../../local/process/wait.ts";
import { definitionsPath, ensureDefinitions, ensureTools, toolPath } from "../../local/tools/build.ts";
import { pendingPrimary } from "../../src/api/constants.ts";
import type { Cluster } from "../../src/api/generated/cluster.ts";
import type { Pod } from "../../src/api/generated/kubernetes.ts";
import { labels } from "../../src/api/labels.ts";
import { parseNodeSerial } from "../../src/api/markers.ts";
import { resources } from "../../src/kube/resources.ts";
import { createStore } from "../../src/kube/store.ts";
import { secretText } from "../../src/pki/inspect.ts";
import type { Store } from "../../src/ports/kube-api.ts";
import { systemClock } from "../../src/runtime/system-clock.ts";
import type { World } from "../../test/contract/operator/world.ts";
import { captureLogs } from "../../test/support/log-capture.ts";
import { type LeaseRelay, startLeaseRelay } from "./lease-relay.ts";
import { namespace, nodeOf, serials } from "./seed.ts";
import { SimulatedCluster } from "./simulated-cluster.ts";

/** Loopback addresses that no test uses. */
const podSubnet = "127.231.0.1/16";

/** Seeded clusters brought to life: kwok plays the kubelets, this process the scheduler and the instance managers. */
export interface Fleet {
  readonly members: readonly SimulatedCluster[];
  readonly clusters: Store<Cluster>;
  readonly relay: LeaseRelay;
  /** Kills a primary; gives the seconds until the Cluster names a successor, which is then promoted. */
  failOver(member: SimulatedCluster): Promise<number>;
  /** Why the simulation is broken, if it is. */
  failure(): string | undefined;
  stop(): Promise<void>;
}

export async function startFleet({ api, controlPlane }: World, folder: string): Promise<Fleet> {
  await ensureTools(["kwok"]);
  await ensureDefinitions("kwok");
  const flags = [`--kubeconfig=${controlPlane.kubeconfig}`, `--config=${definitionsPath("kwok")}`];
  const kwok = startInBackground(
    toolPath("kwok"),
    [...flags, "--manage-all-nodes", `--cidr=${podSubnet}`, "--node-ip=127.0.0.1"],
    join(folder, "kwok.log"),
  );
  const members = new Map<string, SimulatedCluster>();
  for (const secret of await api.list(resources.secrets, { namespace, fieldSelector: "type=kubernetes.io/tls" })) {
    const [, name] = /^(.+)-server$/.exec(secret.metadata.name ?? "") ?? [];
    const pair = { certificate: secretText(secret, "tls.crt") ?? "", privateKey: secretText(secret, "tls.key") ?? "" };
    if (name) members.set(name, new SimulatedCluster(api, name, pair));
  }
  const relay = await startLeaseRelay(controlPlane, await api.list(resources.leases, { namespace }));
  const end = new AbortController();
  let broken: string | undefined;
  const running: Promise<unknown>[] = [];
  const track = (work: Promise<unknown>): void => void running.push(work.catch((error) => (broken ??= String(error))));
  const failure = (): string | undefined => broken ?? kwok.failure();
  const options = { logger: captureLogs().logger, clock: systemClock, namespace };
  const clusters = createStore(api, resources.clusters, { ...options, transform: slimCluster });
  const pods = createStore(api, resources.pods, { ...options, transform: slimPod });
  pods.subscribe(({ type, object: pod }) => {
    const member = members.get(pod.metadata.labels?.[labels.cluster] ?? "");
    const name = pod.metadata.name ?? "";
    if (!member || type === "deleted" || pod.metadata.deletionTimestamp) return;
    if (type === "added" && !pod.spec?.nodeName) {
      const target = { kind: "Node", name: nodeOf(member.name, parseNodeSerial(pod) ?? 0) };
      const binding = { apiVersion: "v1", kind: "Binding", metadata: { namespace, name }, target };
      track(api.create(resources.pods, binding as Pod, { subresource: "binding" }));
    }
    if (pod.status?.podIP && !member.endpoints.has(name)) track(member.endpoints.open(name, pod.status.podIP));
  });
  track(clusters.run(end.signal));
  track(pods.run(end.signal));
  const fleet: Fleet = {
    members: [...members.values()],
    clusters,
    relay,
    failure,
    async failOver(member) {
      const startedAt = performance.now();
      const old = await member.killPrimary();
      const target = (): string => clusters.get({ namespace, name: member.name })?.status?.targetPrimary ?? old;
      const isNamed = async (): Promise<boolean> => target() !== old && target() !== pendingPrimary;
      await waitFor(`a successor of ${old}`, isNamed, { timeoutMs: 120_000, everyMs: 5, failure });
      const seconds = (performance.now() - startedAt) / 1_000;
      await member.promote(target());
      return seconds;
    },
    async stop() {
      end.abort();
      await Promise.all([...running, kwok.stop("SIGKILL")]);
      for (const member of members.values()) member.endpoints.closeAll();
      await relay.stop();
    },
  };
  try {
    const allRun = async (): Promise<boolean> =>
      pods.list().filter((it) => it.status?.podIP).length === members.size * serials.length;
    await waitFor("kwok runs every pod", allRun, { timeoutMs: 600_000, everyMs: 500, failure });
    for (const member of members.values()) track(member.renew(relay, end.signal));
    return fleet;
  } catch (error) {
    await fleet.stop();
    throw error;
  }
}

function slimCluster({ spec: _, ...cluster }: Cluster): Cluster {
  delete cluster.metadata.managedFields;
  return cluster as Cluster;
}

function slimPod({ metadata, spec, status }: Pod): Pod {
  delete metadata.managedFields;
  return { metadata, spec: { nodeName: spec?.nodeName }, status: { podIP: status?.podIP } } as Pod;
}
