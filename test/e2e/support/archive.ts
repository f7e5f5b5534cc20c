import type { S3Credentials } from "../../../local/object-store/seaweed.ts";
import type { Backup } from "../../../src/api/generated/backup.ts";
import type { Cluster } from "../../../src/api/generated/cluster.ts";
import type { TestCluster } from "./cluster.ts";
import { apply, getObject, localInfo } from "./kubectl.ts";
import { waitFor } from "./wait.ts";

/** Name of the barman-cloud plugin. */
export const plugin = "barman-cloud.cloudnative-pg.io";

const secret = "archive-keys";

/** `s3Credentials` that name the Secret of {@link createStoreKeys}. */
export const storeCredentials = {
  accessKeyId: { name: secret, key: "ACCESS_KEY_ID" },
  secretAccessKey: { name: secret, key: "ACCESS_SECRET_KEY" },
};

/** Makes an ObjectStore `archive` in the namespace, with a folder of its own in the local S3 server's bucket. */
export async function createObjectStore(namespace: string): Promise<void> {
  await createStoreKeys(namespace);
  await apply({
    apiVersion: "barmancloud.cnpg.io/v1",
    kind: "ObjectStore",
    metadata: { namespace, name: "archive" },
    spec: { configuration: { ...(await storeConfiguration(namespace)), wal: { compression: "gzip" } } },
  });
}

/** Makes the Secret that {@link storeConfiguration} names. */
export async function createStoreKeys(namespace: string, keys?: S3Credentials): Promise<void> {
  const s3 = keys ?? (await localStore());
  await apply({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { namespace, name: secret },
    stringData: { ACCESS_KEY_ID: s3.accessKey, ACCESS_SECRET_KEY: s3.secretKey },
  });
}

/** The same place as the in-tree `barmanObjectStore` of a Cluster has it. */
export async function storeConfiguration(namespace: string) {
  const s3 = await localStore();
  return {
    destinationPath: `${s3.destinationPath}${namespace}`,
    endpointURL: s3.endpointInCluster,
    s3Credentials: storeCredentials,
  };
}

/** `spec.plugins` of a cluster that archives into the ObjectStore. */
export function archivedBy(serverName?: string): NonNullable<Cluster["spec"]["plugins"]> {
  const parameters = { barmanObjectName: "archive", ...(serverName ? { serverName } : {}) };
  return [{ name: plugin, isWALArchiver: true, parameters }];
}

/** What the spec of a cluster says that is recovered from a server's archive in the ObjectStore. */
export function recoveredFrom(
  serverName: string,
  recoveryTarget?: { targetTime?: string; backupID?: string },
): Partial<Cluster["spec"]> {
  const parameters = { barmanObjectName: "archive", serverName };
  return {
    bootstrap: { recovery: { source: "origin", ...(recoveryTarget ? { recoveryTarget } : {}) } },
    externalClusters: [{ name: "origin", plugin: { name: plugin, parameters } }],
  };
}

/** Takes a base backup by the plugin; gives the completed Backup, and throws the reason of a failed one. */
export async function takeBackup(
  cluster: { namespace: string; name: string },
  name: string,
  spec: Partial<Backup["spec"]> = { method: "plugin", pluginConfiguration: { name: plugin } },
): Promise<Backup> {
  const { namespace } = cluster;
  await apply({
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "Backup",
    metadata: { namespace, name },
    spec: { cluster: { name: cluster.name }, ...spec },
  });
  const read = () => getObject<Backup>(namespace, "backups.postgresql.cnpg.io", name);
  const backup = await waitFor(
    `the end of Backup ${name}`,
    180_000,
    async () => {
      const found = await read();
      return ["completed", "failed"].includes(found?.status?.phase ?? "") && found;
    },
    async () => JSON.stringify((await read())?.status),
  );
  if (backup.status?.phase === "failed") throw new Error(`Backup ${name} failed: ${backup.status.error}`);
  return backup;
}

/** Waits until the archive holds everything that the primary has committed. */
export async function waitUntilArchived(cluster: TestCluster): Promise<void> {
  const primary = await cluster.primary();
  const segment = await cluster.sql(primary, "select pg_walfile_name(pg_switch_wal() - 1)");
  const isArchived = `select last_archived_wal >= '${segment}' from pg_stat_archiver`;
  await waitFor(`${segment} in the archive`, 120_000, async () => (await cluster.sql(primary, isArchived)) === "t");
}

/** How this machine reaches the local S3 server. */
export async function localStore() {
  const { s3 } = await localInfo();
  if (!s3) throw new Error("the local cluster has no S3 server: start it anew with `npm start`");
  return s3;
}
