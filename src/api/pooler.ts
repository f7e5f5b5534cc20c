import { secretNames } from "./cluster-facts.ts";
import { cnpgApiVersion } from "./constants.ts";
import type { Cluster } from "./generated/cluster.ts";
import type { Pooler } from "./generated/pooler.ts";
import { childNames } from "./names.ts";

export type PoolerStatus = NonNullable<Pooler["status"]>;
export type PoolerType = NonNullable<Pooler["spec"]["type"]>;

/** Name of the main container, and of its port. */
export const pgbouncerName = "pgbouncer";

export function poolerName(pooler: Pooler): string {
  return pooler.metadata.name ?? "";
}

export function poolerType(pooler: Pooler): PoolerType {
  return pooler.spec.type ?? "rw";
}

/** What an owner reference or an event says of a Pooler. */
export function poolerIdentity(pooler: Pooler): { apiVersion: string; kind: string; name: string; uid: string } {
  return { apiVersion: cnpgApiVersion, kind: "Pooler", name: poolerName(pooler), uid: pooler.metadata.uid ?? "" };
}

/** One value for each Secret of a pooler. At least one of `authQuery` and `serverTLS` is there. */
export interface PoolerSecrets<T> {
  authQuery?: T;
  serverTLS?: T;
  clientTLS: T;
  clientCA: T;
  serverCA: T;
}

/** Names of a pooler's Secrets. Its pods cannot read the Cluster, so without one the status supplies the defaults. */
export function poolerSecretNames(pooler: Pooler, cluster?: Cluster): PoolerSecrets<string> {
  const { authQuerySecret, serverTLSSecret, clientTLSSecret, clientCASecret, serverCASecret } = pooler.spec.pgbouncer;
  const own = cluster && secretNames(cluster);
  const known = pooler.status?.secrets;
  const serverTLS = serverTLSSecret?.name;
  const authQuery = authQuerySecret?.name || (serverTLS ? undefined : childNames(pooler.spec.cluster.name).pooler);
  return {
    ...(authQuery ? { authQuery } : {}),
    ...(serverTLS ? { serverTLS } : {}),
    clientTLS: clientTLSSecret?.name || own?.serverTls || known?.clientTLS?.name || "",
    clientCA: clientCASecret?.name || own?.clientCa || known?.clientCA?.name || "",
    serverCA: serverCASecret?.name || own?.serverCa || known?.serverCA?.name || "",
  };
}

/** The Service that leads to instances of a type: the default one, or else the first additional one of that type. */
export function backendService(cluster: Cluster, type: PoolerType): string | undefined {
  const { disabledDefaultServices = [], additional = [] } = cluster.spec.managed?.services ?? {};
  if (!disabledDefaultServices.includes(type)) return childNames(cluster.metadata.name ?? "")[type];
  return additional.find((it) => it.selectorType === type)?.serviceTemplate.metadata?.name;
}

/** The variable that tells a pooler pod of a Service other than the default one. */
export function serviceVariable(type: PoolerType): string {
  return `CNPG_TS_SERVICE_${type.toUpperCase()}`;
}

/** Why a pooler cannot work with its cluster, with the remedy. */
export function findPoolerConflict(pooler: Pooler, cluster: Cluster): { path: string; message: string } | undefined {
  const [name, type, clusterName] = [poolerName(pooler), poolerType(pooler), cluster.metadata.name ?? ""];
  const additional = cluster.spec.managed?.services?.additional ?? [];
  const services = [
    ...(["rw", "ro", "r"] as const).map((it) => backendService(cluster, it)),
    ...additional.map((it) => it.serviceTemplate.metadata?.name),
  ];
  if (services.includes(name)) {
    const message = `Cluster "${clusterName}" has a Service "${name}", and a Pooler's Service has the Pooler's name. Rename the Pooler, like "${clusterName}-pooler-${type}"`;
    return { path: "metadata.name", message };
  }
  if (backendService(cluster, type)) return undefined;
  const message = `Cluster "${clusterName}" has no Service of type ${type}. Remove "${type}" from its managed.services.disabledDefaultServices, or add a Service with selectorType: ${type}`;
  return { path: "spec.type", message };
}
