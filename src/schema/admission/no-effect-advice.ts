// Input that the API accepts and that changes nothing, as in CloudNativePG.
import { clusterName } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { ObjectStore } from "../../api/generated/objectstore.ts";
import { annotations } from "../../api/labels.ts";
import { defaultMonitoringName } from "../../api/names.ts";
import { listIgnoredOptions } from "../../barman/ignored-options.ts";
import type { StoreConfiguration } from "../../barman/store-configuration.ts";
import { type Advice, hasPlaceholder } from "./advice.ts";
import { specMajor } from "./default-parameters.ts";
import { when } from "./rule.ts";

type Spec = Cluster["spec"];

function ignored(condition: unknown, path: string, why: string): Advice[] {
  return when<Advice>(Boolean(condition), { rule: "no-effect", path, message: `has no effect: ${why}` });
}

const needsClaims = "pods get no resourceClaims, and Kubernetes refuses such a pod unless cnpg.io/podPatch adds them";
const alwaysRequired = "the Secret is always required. Remove the field";

/** Fields of a Cluster that have no effect, whether or not its defaults are applied. */
export function noEffectAdvice(cluster: Cluster): Advice[] {
  const { metadata, spec } = cluster;
  return [
    ...ignored(
      metadata.annotations?.[annotations.forceLegacyBackup] === "true",
      `metadata.annotations.${annotations.forceLegacyBackup}`,
      "backups always get a name. Remove the annotation",
    ),
    ...podAdvice(cluster),
    ...serverAdvice(spec),
    ...bootstrapAdvice(cluster),
    ...ignored(
      spec.backup?.volumeSnapshot?.walClassName && !spec.walStorage,
      "spec.backup.volumeSnapshot.walClassName",
      "the cluster has no walStorage",
    ),
    ...(spec.backup?.barmanObjectStore
      ? storeAdvice("spec.backup.barmanObjectStore", spec.backup.barmanObjectStore)
      : []),
    ...(spec.externalClusters ?? []).flatMap((entry, at) => externalAdvice(`spec.externalClusters[${at}]`, entry)),
  ];
}

/** Fields of an ObjectStore that have no effect. */
export function objectStoreNoEffectAdvice({ spec }: ObjectStore): Advice[] {
  const claims = spec.instanceSidecarConfiguration?.resources?.claims;
  return [
    ...storeAdvice("spec.configuration", spec.configuration),
    ...ignored(claims?.length, "spec.instanceSidecarConfiguration.resources.claims", needsClaims),
  ];
}

/** Changes that do not reach the instances that exist. */
export function noEffectChangeAdvice({ spec: next }: Cluster, { spec: previous }: Cluster): Advice[] {
  const before = storageClasses(previous);
  const volumes = [...storageClasses(next)].flatMap(([path, name]) =>
    ignored(before.has(path) && before.get(path) !== name, path, "only new volumes get the new storage class"),
  );
  const extensions = (next.postgresql?.extensions ?? []).flatMap((extension, at) => {
    const old = previous.postgresql?.extensions?.find(({ name }) => name === extension.name);
    if (!old || old.image?.reference !== extension.image?.reference) return [];
    return (["env", "ld_library_path", "bin_path"] as const).flatMap((field) =>
      ignored(
        JSON.stringify(old[field] ?? []) !== JSON.stringify(extension[field] ?? []),
        `spec.postgresql.extensions[${at}].${field}`,
        "PostgreSQL reads it only when it starts. Restart the cluster",
      ),
    );
  });
  return [...volumes, ...extensions];
}

function storageClasses({ storage, walStorage, tablespaces = [] }: Spec): Map<string, string | undefined> {
  const sections = [
    ["spec.storage", storage] as const,
    ["spec.walStorage", walStorage] as const,
    ...tablespaces.map((it) => [`spec.tablespaces[${it.name}].storage`, it.storage] as const),
  ];
  return new Map(
    sections.flatMap(([path, section]) =>
      section ? [[`${path}.storageClass`, section.storageClass ?? section.pvcTemplate?.storageClassName] as const] : [],
    ),
  );
}

function podAdvice(cluster: Cluster): Advice[] {
  const { spec } = cluster;
  const account = spec.serviceAccountTemplate?.metadata?.name;
  return [
    ...ignored(
      account && account !== clusterName(cluster),
      "spec.serviceAccountTemplate.metadata.name",
      "the ServiceAccount has the cluster's name. For another one, create it and use spec.serviceAccountName",
    ),
    ...ignored(
      spec.serviceAccountName && spec.imagePullSecrets?.length,
      "spec.imagePullSecrets",
      "the operator does not change the ServiceAccount of spec.serviceAccountName. Add the Secrets to that ServiceAccount",
    ),
    ...ignored(
      spec.livenessProbeTimeout !== undefined && spec.probes?.liveness?.failureThreshold,
      "spec.livenessProbeTimeout",
      "spec.probes.liveness.failureThreshold overrides it. Remove one",
    ),
    ...(["startup", "readiness"] as const).flatMap((probe) =>
      ignored(
        spec.probes?.[probe]?.maximumLag !== undefined && spec.probes[probe].type !== "streaming",
        `spec.probes.${probe}.maximumLag`,
        'only a streaming probe measures lag. Write type: "streaming"',
      ),
    ),
  ];
}

function serverAdvice(spec: Spec): Advice[] {
  const { postgresql, monitoring, replica } = spec;
  const slots = spec.replicationSlots?.highAvailability;
  const queries = [...(monitoring?.customQueriesConfigMap ?? []), ...(monitoring?.customQueriesSecret ?? [])];
  return [
    ...ignored(
      spec.superuserSecret && !spec.enableSuperuserAccess,
      "spec.superuserSecret",
      "the superuser has no password. Write enableSuperuserAccess: true",
    ),
    ...ignored(
      postgresql?.syncReplicaElectionConstraint?.enabled && !spec.maxSyncReplicas,
      "spec.postgresql.syncReplicaElectionConstraint",
      "it applies only to maxSyncReplicas, not to spec.postgresql.synchronous",
    ),
    ...ignored(
      postgresql?.ldap?.bindSearchAuth?.bindPassword?.optional,
      "spec.postgresql.ldap.bindSearchAuth.bindPassword.optional",
      alwaysRequired,
    ),
    ...ignored(
      slots?.synchronizeLogicalDecoding && slots.enabled === false,
      "spec.replicationSlots.highAvailability.synchronizeLogicalDecoding",
      "it needs the standbys' slots. Write enabled: true",
    ),
    ...ignored(
      replica?.enabled === false && replica.primary,
      "spec.replica.primary",
      "spec.replica.enabled overrides it, so this cluster accepts writes. Remove enabled",
    ),
    ...ignored(
      monitoring?.disableDefaultQueries && queries.some(({ name }) => name === defaultMonitoringName),
      "spec.monitoring.disableDefaultQueries",
      `${defaultMonitoringName} is still listed among the custom queries. Remove it there`,
    ),
  ];
}

/** The first version of initdb that has each option. */
const initdbSince = { localeProvider: 15, icuLocale: 15, icuRules: 16, builtinLocale: 17 } as const;

/** The bootstrap is read once; after that it is not worth a warning on every update. */
function bootstrapAdvice(cluster: Cluster): Advice[] {
  if (cluster.status?.currentPrimary) return [];
  const { initdb = {}, recovery } = cluster.spec.bootstrap ?? {};
  const target = recovery?.recoveryTarget;
  return [
    ...ignored(
      target?.exclusive && !target.targetTime && !target.targetXID && !target.targetLSN,
      "spec.bootstrap.recovery.recoveryTarget.exclusive",
      "it applies only to targetTime, targetXID and targetLSN",
    ),
    ...(["postInitSQLRefs", "postInitTemplateSQLRefs", "postInitApplicationSQLRefs"] as const).flatMap((field) =>
      ignored(
        initdb.import && (initdb[field]?.secretRefs?.length || initdb[field]?.configMapRefs?.length),
        `spec.bootstrap.initdb.${field}`,
        `an import runs no SQL files. Write the statements into ${field.replace("Refs", "")}`,
      ),
    ),
    ...initdbAdvice(initdb, specMajor(cluster)),
  ];
}

function initdbAdvice(initdb: NonNullable<NonNullable<Spec["bootstrap"]>["initdb"]>, major = 18): Advice[] {
  const path = "spec.bootstrap.initdb";
  const defaults: Record<string, unknown> = { encoding: "UTF8", localeCollate: "C", localeCType: "C" };
  const isSet = (field: keyof typeof initdb): boolean => Boolean(initdb[field]) && initdb[field] !== defaults[field];
  const versioned = Object.keys(initdbSince) as (keyof typeof initdbSince)[];
  if (initdb.options?.length) {
    const fields = ["dataChecksums", "encoding", "locale", "localeCollate", "localeCType", "walSegmentSize"] as const;
    return [...fields, ...versioned].flatMap((field) =>
      ignored(isSet(field), `${path}.${field}`, "options replaces it. Remove options, or add the flag there"),
    );
  }
  const isLibc = (initdb.localeProvider || "libc") === "libc";
  return [
    ...ignored(
      initdb.dataChecksums === false && major >= 18,
      `${path}.dataChecksums`,
      'from PostgreSQL 18 on, initdb enables checksums. Remove the field, or write options: ["--no-data-checksums"]',
    ),
    ...when<Advice>(
      isLibc && !/^(C|POSIX|)$/.test(initdb.locale ?? "") && !isSet("localeCollate") && !isSet("localeCType"),
      {
        rule: "no-effect",
        path: `${path}.locale`,
        message: `has no effect on sorting: localeCollate and localeCType default to "C". Set them to "${initdb.locale}" too`,
      },
    ),
    ...versioned.flatMap((field) =>
      when<Advice>(isSet(field) && major < initdbSince[field], {
        rule: "admission",
        path: `${path}.${field}`,
        message: `needs PostgreSQL ${initdbSince[field]}, so the initdb of ${major} will fail. Remove the field`,
      }),
    ),
  ];
}

function externalAdvice(path: string, entry: NonNullable<Spec["externalClusters"]>[number]): Advice[] {
  const store = entry.barmanObjectStore;
  const forWriting = Object.entries({
    tags: store?.tags,
    historyTags: store?.historyTags,
    "wal.compression": store?.wal?.compression,
    "wal.encryption": store?.wal?.encryption,
    "data.compression": store?.data?.compression,
    "data.encryption": store?.data?.encryption,
    "data.immediateCheckpoint": store?.data?.immediateCheckpoint,
  });
  const onlyRead = "the archive of an external cluster is only read. Remove the field";
  return [
    ...(["password", "sslCert", "sslKey", "sslRootCert"] as const).flatMap((field) =>
      ignored(entry[field]?.optional, `${path}.${field}.optional`, alwaysRequired),
    ),
    ...ignored(entry.plugin?.isWALArchiver, `${path}.plugin.isWALArchiver`, onlyRead),
    ...forWriting.flatMap(([field, value]) => ignored(value, `${path}.barmanObjectStore.${field}`, onlyRead)),
    ...(store ? storeAdvice(`${path}.barmanObjectStore`, store) : []),
  ];
}

function storeAdvice(path: string, store: StoreConfiguration): Advice[] {
  const { s3Credentials: s3, azureCredentials: azure } = store;
  // Which options apply depends on the provider.
  const options = hasPlaceholder(store.destinationPath.split("://")[0] ?? "") ? [] : listIgnoredOptions(store);
  return [
    ...options
      .filter(({ text }) => !hasPlaceholder(text))
      .map(({ field, text, reason }): Advice => {
        const subject = text === field ? "" : `${JSON.stringify(text)} `;
        return { rule: "no-effect", path: `${path}.${field}`, message: `${subject}has no effect: ${reason}` };
      }),
    ...ignored(
      s3?.inheritFromIAMRole && s3.sessionToken,
      `${path}.s3Credentials.sessionToken`,
      "inheritFromIAMRole takes all credentials from the pod",
    ),
    ...ignored(
      (azure?.inheritFromAzureAD || azure?.useDefaultAzureCredentials) && azure.storageAccount,
      `${path}.azureCredentials.storageAccount`,
      "with the pod's identity, the account is the one in destinationPath",
    ),
  ];
}
