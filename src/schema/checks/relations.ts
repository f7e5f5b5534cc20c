// Mistakes that only show across objects. All are warnings: what is missing here may be defined elsewhere.
import { barmanPluginName } from "../../api/constants.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { findPoolerConflict } from "../../api/pooler.ts";
import { readClusterStores } from "../../barman/cluster-stores.ts";
import type { Advice } from "../admission/advice.ts";
import { archiveFolder, archiveUrl, ownParametersPath } from "../admission/archive-advice.ts";
import { type BackupRequest, methodAdvice } from "../admission/backup-advice.ts";
import type { CheckedObject, Identity } from "./check-object.ts";
import { type Finding, warning } from "./finding.ts";
import type { OwnObject } from "./kinds.ts";
import { ObjectIndex } from "./object-index.ts";
import { closestWord, didYouMean } from "./spelling.ts";

/** Checks objects against each other. */
export function checkRelations(checked: readonly CheckedObject[]): Finding[] {
  const all = new ObjectIndex(checked);
  const archivers = new Map<string, Identity>();
  return checked.flatMap((entry, index) => {
    const { identity, object } = entry;
    if (!identity?.name) return [];
    const advice = [
      ...duplicateAdvice(entry, identity, all),
      ...(object ? referenceAdvice(object, identity.namespace, all) : []),
      ...(object?.kind === "Cluster" ? claimArchive(object, identity, all, archivers) : []),
    ];
    return advice.map((it) => ({ index, ...warning(it) }));
  });
}

function duplicateAdvice(entry: CheckedObject, identity: Identity, all: ObjectIndex): Advice[] {
  if (all.first(identity) === entry) return [];
  const place = identity.namespace ? ` in namespace "${identity.namespace}"` : "";
  const message = `another ${identity.kind}${place} has this name, and one would overwrite the other. Remove one, or rename it, like "${identity.name}-2"`;
  return [{ rule: "duplicate", path: "metadata.name", message }];
}

function referenceAdvice(object: OwnObject, namespace: string, all: ObjectIndex): Advice[] {
  switch (object.kind) {
    case "Cluster":
      return [...storeAdvice(object, namespace, all), ...catalogAdvice(object, namespace, all)];
    case "Backup":
    case "ScheduledBackup": {
      const clusters = all.find("Cluster", namespace, object.spec.cluster.name);
      return [
        ...clusterNameAdvice(object.spec.cluster.name, namespace, all),
        ...unanimous(clusters.map((cluster) => backupAdvice(object.spec, cluster))),
      ];
    }
    case "Pooler":
      return [...clusterNameAdvice(object.spec.cluster.name, namespace, all), ...poolerAdvice(object, namespace, all)];
    case "Database":
    case "DatabaseRole":
    case "Publication":
    case "RestoreDrill":
    case "Subscription":
      return clusterNameAdvice(object.spec.cluster.name ?? "", namespace, all);
    default:
      return [];
  }
}

/** Of several objects with one name, meant for different Kubernetes clusters perhaps, one that fits is enough. */
function unanimous(verdicts: readonly Advice[][]): Advice[] {
  return verdicts.every((advice) => advice.length > 0) ? (verdicts[0] ?? []) : [];
}

function clusterNameAdvice(name: string, namespace: string, all: ObjectIndex): Advice[] {
  const names = all.names("Cluster", namespace);
  if (names.has(name)) return [];
  // "db1" beside "db2" is another cluster, not a misspelling.
  const letters = (text: string): string => text.replace(/\d/g, "");
  const closest = closestWord(name, names);
  const hint =
    closest && letters(closest) !== letters(name)
      ? `. Did you mean "${closest}"?`
      : elsewhere("Cluster", name, namespace, all);
  const message = `no Cluster "${name}" is defined in this namespace${hint}`;
  return hint ? [{ rule: "unknown-reference", path: "spec.cluster.name", message }] : [];
}

function elsewhere(kind: "Cluster" | "ObjectStore", name: string, namespace: string, all: ObjectIndex): string {
  // An object without a namespace gets one when it is applied.
  const other = namespace && all.namespacesOf(kind, name).find((it) => it !== "");
  return other ? `. It is in "${other}", and references cannot cross namespaces` : "";
}

function storeAdvice(cluster: Cluster, namespace: string, all: ObjectIndex): Advice[] {
  const names = all.names("ObjectStore", namespace);
  const references = [
    { path: ownParametersPath(cluster), name: readClusterStores(cluster).own?.objectStore },
    ...(cluster.spec.externalClusters ?? []).map(({ plugin }, at) => ({
      path: `spec.externalClusters[${at}].plugin.parameters`,
      name: plugin?.name === barmanPluginName ? plugin.parameters?.["barmanObjectName"] : undefined,
    })),
  ];
  return references.flatMap(({ path, name }): Advice[] => {
    if (!name || names.has(name)) return [];
    const others = names.size > 0 ? `. Defined here: ${[...names].slice(0, 5).join(", ")}` : "";
    const hint = didYouMean(name, names) || elsewhere("ObjectStore", name, namespace, all) || others;
    const message = `no ObjectStore "${name}" is defined in this namespace${hint}`;
    return hint ? [{ rule: "unknown-reference", path: `${path}.barmanObjectName`, message }] : [];
  });
}

function catalogAdvice({ spec }: Cluster, namespace: string, all: ObjectIndex): Advice[] {
  if (!spec.imageCatalogRef) return [];
  const { kind, name, major } = spec.imageCatalogRef;
  const catalogs =
    kind === "ImageCatalog" ? all.find(kind, namespace, name) : all.find("ClusterImageCatalog", "", name);
  return unanimous(
    catalogs.map((catalog): Advice[] => {
      const majors = catalog.spec.images.map((image) => image.major);
      const message = `${kind} "${name}" has no image for PostgreSQL ${major}. Add one, or use major: ${majors.join(" or ")}`;
      return majors.includes(major) ? [] : [{ rule: "catalog-major", path: "spec.imageCatalogRef.major", message }];
    }),
  );
}

function poolerAdvice(pooler: Pooler, namespace: string, all: ObjectIndex): Advice[] {
  const conflicts = all.find("Cluster", namespace, pooler.spec.cluster.name).map((cluster): Advice[] => {
    const conflict = findPoolerConflict(pooler, cluster);
    return conflict ? [{ rule: "pooler", ...conflict }] : [];
  });
  const { kind, name = "", key } = pooler.spec.pgbouncer.imageCatalogRef ?? {};
  const catalogs =
    kind === "ImageCatalog" ? all.find(kind, namespace, name) : all.find("ClusterImageCatalog", "", name);
  const missing = catalogs.map((catalog): Advice[] => {
    if (catalog.spec.componentImages?.some((image) => image.key === key)) return [];
    const message = `${kind} "${name}" has no image with the key "${key}". Add one to its componentImages`;
    return [{ rule: "pooler", path: "spec.pgbouncer.imageCatalogRef.key", message }];
  });
  return [...unanimous(conflicts), ...unanimous(missing)];
}

function backupAdvice(request: BackupRequest, { metadata, spec }: Cluster): Advice[] {
  if (methodAdvice(request).length > 0) return [];
  const { method = "barmanObjectStore", pluginConfiguration } = request;
  const plugins = (spec.plugins ?? []).filter(({ enabled = true }) => enabled);
  const isConfigured =
    method === "plugin"
      ? !pluginConfiguration?.name || plugins.some(({ name }) => name === pluginConfiguration.name)
      : spec.backup?.[method] !== undefined;
  if (isConfigured) return [];
  const plugin = plugins.find(({ name, isWALArchiver }) => isWALArchiver || name === barmanPluginName);
  const inTree = (["barmanObjectStore", "volumeSnapshot"] as const).find((it) => spec.backup?.[it]);
  const remedy = plugin
    ? `Write method: "plugin", pluginConfiguration: { name: "${plugin.name}" }`
    : inTree
      ? `Write method: "${inTree}"`
      : `Add plugins: [{ name: "${barmanPluginName}", isWALArchiver: true, parameters: { barmanObjectName: "backups" } }] to the Cluster, and use method: "plugin"`;
  const lacks = method === "plugin" ? `plugin "${pluginConfiguration?.name}"` : `spec.backup.${method}`;
  const asked = method === "barmanObjectStore" ? `${method} (the default)` : method;
  const message = `no backup will be taken: the method is ${asked}, and Cluster "${metadata.name}" has no ${lacks}. ${remedy}`;
  return [{ rule: "backup-method", path: "spec.method", message }];
}

/** Notes the Cluster as the writer of its archive, and warns when that has one already. */
function claimArchive(cluster: Cluster, self: Identity, all: ObjectIndex, writers: Map<string, Identity>): Advice[] {
  const folder = archiveFolder(cluster);
  const archive = folder && locateArchive(cluster, folder.serverName, self.namespace, all);
  if (!folder || !archive) return [];
  const other = writers.get(archive) ?? self;
  writers.set(archive, other);
  if (other.name === self.name && other.namespace === self.namespace) return [];
  const qualified = ({ namespace, name }: Identity, separator: string): string =>
    namespace ? namespace + separator + name : name;
  const message = `Cluster "${qualified(other, "/")}" also archives to ${archive}, and an archive holds one cluster. Write serverName: "${folder.serverName === qualified(self, "-") ? `${self.name}-v2` : qualified(self, "-")}"`;
  return [{ rule: "shared-archive", path: folder.path, message }];
}

function locateArchive(cluster: Cluster, serverName: string, namespace: string, all: ObjectIndex): string | undefined {
  const inTree = cluster.spec.backup?.barmanObjectStore;
  if (inTree) return archiveUrl(inTree, serverName);
  const name = readClusterStores(cluster).own?.objectStore ?? "";
  const urls = new Set(
    all.find("ObjectStore", namespace, name).map(({ spec }) => archiveUrl(spec.configuration, serverName)),
  );
  if (urls.size > 0) return urls.size === 1 ? [...urls][0] : undefined;
  return `folder "${serverName}" of ObjectStore "${namespace ? `${namespace}/` : ""}${name}"`;
}
