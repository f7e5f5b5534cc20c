import type { Pooler } from "../../api/generated/pooler.ts";
import { defaultMonitoringName } from "../../api/names.ts";
import { readClusterStores, storeNames } from "../../barman/cluster-stores.ts";
import { resources } from "../../kube/resources.ts";
import type { CrdKind } from "../../schema/crd/index.ts";
import { listOwn } from "../cluster/own-resources.ts";
import { getCluster, orIfAbsent, orIfDenied, type Session } from "../cluster/session.ts";
import type { Manifest, SourceManifest } from "../manifests/manifest.ts";
import { withoutDefaults } from "./clean.ts";

/** Kinds that name their Cluster in `spec.cluster`. A Backup is a record of the past, not configuration. */
const dependents = [
  "ScheduledBackup",
  "RestoreDrill",
  "Pooler",
  "Database",
  "DatabaseRole",
  "Publication",
  "Subscription",
] as const;

/** A Cluster, what it refers to and what refers to it, without defaults. Reads no Secret. */
export async function readLiveCluster(session: Session, name: string): Promise<SourceManifest[]> {
  const { api, namespace } = session;
  const cluster = await getCluster(session, name);
  const list = async (kind: CrdKind, isWanted: (object: Manifest) => boolean) =>
    // A role that was written for CloudNativePG's kinds does not cover drills.
    (await (kind === "RestoreDrill" ? orIfDenied : orIfAbsent)(listOwn(api, kind, namespace), [])).filter(isWanted);
  const { imageCatalogRef, monitoring } = cluster.spec;
  const stores = storeNames(readClusterStores(cluster));
  const queries = new Set(monitoring?.customQueriesConfigMap?.map((it) => it.name));
  queries.delete(defaultMonitoringName);
  const groups = await Promise.all([
    ...[...queries].map(async (map): Promise<Manifest[]> => {
      const found = await orIfAbsent(api.get(resources.configMaps, { namespace, name: map }), undefined);
      return found ? [{ ...found }] : [];
    }),
    imageCatalogRef ? list(imageCatalogRef.kind as CrdKind, (it) => it.metadata.name === imageCatalogRef.name) : [],
    stores.length > 0 ? list("ObjectStore", (it) => stores.includes(it.metadata.name ?? "")) : [],
    [{ ...cluster }],
    ...dependents.map((kind) =>
      list(kind, (it) => (it["spec"] as { cluster?: { name?: string } }).cluster?.name === name),
    ),
  ]);
  const found = groups.flat();
  for (const pooler of found.filter((it) => it.kind === "Pooler")) {
    const reference = (pooler as unknown as Pooler).spec.pgbouncer.imageCatalogRef;
    const isIt = (it: Manifest) => it.kind === reference?.kind && it.metadata.name === reference.name;
    if (reference && !found.some(isIt)) found.unshift(...(await list(reference.kind as CrdKind, isIt)));
  }
  return found.map((object) => ({ object: withoutDefaults(object), locate: () => namespace }));
}
