import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { createKubeApi } from "../../../src/kube/create-kube-api.ts";
import type { KubeClient } from "../../../src/kube/kube-client.ts";
import { loadKubeconfigConnection } from "../../../src/kube/kubeconfig.ts";
import { resources } from "../../../src/kube/resources.ts";
import { isKubeError, type KubeObject, type ResourceType } from "../../../src/ports/kube-api.ts";

const run = promisify(execFile);

interface LocalInfo {
  kubeconfig: string;
  kubectl?: string;
  s3?: {
    endpoint: string;
    endpointInCluster: string;
    accessKey: string;
    secretKey: string;
    destinationPath: string;
  } | null;
  /** Start of a command line that runs the rest beside the control plane. */
  enter?: string[] | null;
}

let info: Promise<LocalInfo> | undefined;

/** Facts about the running local Kubernetes, as `npm run -s local:info` prints them. */
export function localInfo(): Promise<LocalInfo> {
  info ??= run(process.execPath, ["--import", "tsx", "local/info.ts"]).then(({ stdout }) => JSON.parse(stdout));
  return info;
}

/** Runs kubectl against the local Kubernetes and returns what it prints; throws with its error text. */
export async function kubectl(args: readonly string[], input?: string): Promise<string> {
  const { kubeconfig, kubectl: binary } = await localInfo();
  const child = run(binary ?? "kubectl", ["--kubeconfig", kubeconfig, ...args], { maxBuffer: 64 * 1024 * 1024 });
  if (input !== undefined) child.child.stdin?.end(input);
  const { stdout } = await child;
  return stdout;
}

let api: KubeClient | undefined;

const kinds = {
  "backups.postgresql.cnpg.io": resources.backups,
  "clusters.postgresql.cnpg.io": resources.clusters,
  "objectstores.barmancloud.cnpg.io": resources.objectStores,
  Database: resources.databases,
  DatabaseRole: resources.databaseRoles,
  Publication: resources.publications,
  Subscription: resources.subscriptions,
  "restoredrills.cnpg-ts.dev": resources.restoreDrills,
  lease: resources.leases,
  pod: resources.pods,
  pv: { group: "", version: "v1", kind: "PersistentVolume", plural: "persistentvolumes", namespaced: false },
  pvc: resources.persistentVolumeClaims,
  secret: resources.secrets,
  service: resources.services,
};

/** Reads one object as JSON; `undefined` when it does not exist. Tests poll this, so it starts no kubectl. */
export async function getObject<T = Record<string, unknown>>(
  namespace: string,
  kind: keyof typeof kinds,
  name: string,
): Promise<T | undefined> {
  const { kubeconfig } = await localInfo();
  api ??= createKubeApi(loadKubeconfigConnection(kubeconfig));
  try {
    return (await api.get(kinds[kind] as ResourceType<KubeObject>, { namespace, name })) as T;
  } catch (error) {
    if (isKubeError(error, "notFound")) return undefined;
    throw error;
  }
}

/** Applies objects given as data. */
export async function apply(...objects: readonly object[]): Promise<void> {
  await kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
}
