import { clusterNamespace, secretNames } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import { ownsObject } from "../../build/metadata.ts";
import { secretText } from "../../pki/inspect.ts";
import type { ObservedControlData } from "../../plan/cluster/observed.ts";
import type { OperatorStores } from "../cache/stores.ts";
import type { InstanceRequest, StatusClient } from "./status-client.ts";

export interface InstanceCallOptions {
  stores: Pick<OperatorStores, "pods" | "secrets">;
  client: Pick<StatusClient, "call">;
}

/** Sends a request to one instance and gives the body of the answer; rejects unless that is a success. */
export type InstanceCall = (request: InstanceRequest, signal: AbortSignal) => Promise<string>;

/** Calls to an instance of a cluster, by its name. */
export function callsTo({ stores, client }: InstanceCallOptions, cluster: Cluster, instance: string): InstanceCall {
  return async (request, signal) => {
    const namespace = clusterNamespace(cluster);
    const pod = stores.pods.get({ namespace, name: instance });
    if (!pod || !ownsObject(cluster, pod)) throw new Error(`pod ${namespace}/${instance} does not exist`);
    const secret = await stores.secrets.read({ namespace, name: secretNames(cluster).serverCa }, signal);
    return await client.call(pod, secret ? secretText(secret, "ca.crt") : undefined, request, signal);
  };
}

/** The text that an answer carries in `data`. */
export async function askForText(call: InstanceCall, request: InstanceRequest, signal: AbortSignal): Promise<string> {
  const { data } = JSON.parse(await call(request, signal)) as { data?: unknown };
  if (typeof data !== "string") throw new Error(`${request.path} did not answer with text in "data"`);
  return data;
}

/** What `pg_controldata` prints in the instance's pod. */
export async function observeControlData(call: InstanceCall, signal: AbortSignal): Promise<ObservedControlData> {
  try {
    return { kind: "read", text: await askForText(call, { method: "GET", path: "/pg/controldata" }, signal) };
  } catch (error) {
    signal.throwIfAborted();
    return { kind: "unknown", reason: error instanceof Error ? error.message : String(error) };
  }
}
