import type { PersistentVolumeClaim } from "../../../src/api/generated/kubernetes.ts";
import type { TestCluster } from "./cluster.ts";
import { getObject, kubectl } from "./kubectl.ts";
import { waitFor } from "./wait.ts";

/** Name by which the volume driver knows the volume of a claim. */
export async function volumeHandle(namespace: string, claim: string): Promise<string> {
  const bound = await getObject<{ spec: { volumeName?: string } }>(namespace, "pvc", claim);
  const volume = await getObject<{ spec: { csi?: { volumeHandle: string } } }>(
    namespace,
    "pv",
    bound?.spec.volumeName ?? "",
  );
  if (!volume?.spec.csi) throw new Error(`the volume of claim ${namespace}/${claim} has no driver of its own`);
  return volume.spec.csi.volumeHandle;
}

/** A claim that must exist. */
export async function claim(namespace: string, name: string): Promise<PersistentVolumeClaim> {
  const found = await getObject<PersistentVolumeClaim>(namespace, "pvc", name);
  if (!found) throw new Error(`claim ${namespace}/${name} does not exist`);
  return found;
}

/** Messages of the events with that reason in a namespace. */
export async function eventMessages(namespace: string, reason: string): Promise<string[]> {
  const list = await kubectl(["get", "events", "-n", namespace, `--field-selector=reason=${reason}`, "-o", "json"]);
  return (JSON.parse(list) as { items: { message: string }[] }).items.map((it) => it.message);
}

export async function scale({ namespace, name }: TestCluster, instances: number): Promise<void> {
  await kubectl(["scale", "clusters.postgresql.cnpg.io", name, "-n", namespace, `--replicas=${instances}`]);
}

/** Waits until a standby answers a query as the primary does, and gives that answer. */
export async function sameAnswer(cluster: TestCluster, standby: string, query: string): Promise<string> {
  const wanted = await cluster.sql(await cluster.primary(), query);
  await waitFor(`${standby} to answer ${wanted}`, 60_000, async () => (await cluster.sql(standby, query)) === wanted);
  return wanted;
}
