import { createClusterIn, createNamespace, type TestCluster } from "../e2e/support/cluster.ts";
import { getObject, kubectl } from "../e2e/support/kubectl.ts";
import type { ChaosRecord } from "./chaos-record.ts";
import type { PlacedInstance, Scene, SceneKind } from "./fault.ts";
import { type SceneSpec, sceneSpecs } from "./scene-specs.ts";
import { settle } from "./settle.ts";

interface Pod {
  metadata: { name: string };
  spec: { nodeName: string };
  status: { podIP?: string };
}

/** Creates the cluster that faults are made on: one instance on each of three nodes. */
export async function createScene(
  durability: ChaosRecord["durability"],
  kind: SceneKind = "plain",
): Promise<TestCluster> {
  const nodes = (await kubectl(["get", "nodes", "-o", "name"])).split("\n").filter(Boolean);
  if (nodes.length < 3)
    throw new Error(
      `the local Kubernetes has ${nodes.length} node(s), chaos needs 3: npm start -- --nodes 3 --no-quickstart`,
    );
  const synchronous = { method: "any", number: 1, dataDurability: "required" } as const;
  const namespace = await createNamespace("chaos");
  const { spec, annotations = {} } = await sceneSpecs[kind](namespace);
  const whole: SceneSpec["spec"] = {
    instances: 3,
    // As the guides advise.
    resources: { requests: { cpu: "200m" } },
    affinity: { podAntiAffinityType: "required" },
    ...spec,
    postgresql: { ...spec.postgresql, ...(durability === "required" && spec.instances !== 1 ? { synchronous } : {}) },
  };
  const cluster = await createClusterIn(namespace, "chaos", whole, { annotations });
  try {
    await cluster.healthy(whole.instances ?? 3, 900_000);
  } catch (error) {
    await cluster.remove();
    throw error;
  }
  return cluster;
}

/** Looks where the instances are; the primary is one on another node than the operator, whose loss is another matter. */
export async function stageScene(cluster: TestCluster): Promise<Scene> {
  const busy = (await operatorPods()).map(({ spec }) => nodeNumber(spec.nodeName));
  const scene = await lookAtScene(cluster);
  const better = scene.standbys.find(({ node }) => !busy.includes(node));
  if (!better || !busy.includes(scene.primary.node)) return scene;
  await cluster.switchOver(better.name);
  await settle(cluster);
  return stageScene(cluster);
}

/** Looks where the instances are. */
export async function lookAtScene(cluster: TestCluster): Promise<Scene> {
  const primary = await cluster.primary();
  const names = (await cluster.get()).status?.instanceNames ?? [];
  const instances = await Promise.all(names.map((name) => place(cluster.namespace, name)));
  const current = instances.find(({ name }) => name === primary);
  if (!current) throw new Error(`the primary ${primary} is none of the instances ${names.join(", ")}`);
  return {
    cluster,
    primary: current,
    standbys: instances.filter((instance) => instance !== current),
    operators: (await operatorPods()).flatMap(({ status }) => status.podIP ?? []),
  };
}

const operatorPods = () => podsBy("cnpg-system", "app.kubernetes.io/name=cloudnative-pg");

async function podsBy(namespace: string, selector: string): Promise<Pod[]> {
  const text = await kubectl(["get", "pods", "-n", namespace, "-l", selector, "-o", "json"]);
  return (JSON.parse(text) as { items: Pod[] }).items;
}

async function place(namespace: string, name: string): Promise<PlacedInstance> {
  const pod = await getObject<Pod>(namespace, "pod", name);
  if (!pod?.status.podIP) throw new Error(`pod ${namespace}/${name} does not exist or has no address`);
  return { name, node: nodeNumber(pod.spec.nodeName), address: pod.status.podIP };
}

function nodeNumber(name: string): number {
  return Number(name.replace("node-", ""));
}
