import type { StoreConnection } from "../barman/store-configuration.ts";
import { checkEncryption, type StoreEncryption } from "../barman/store-encryption.ts";
import type { ObjectStore } from "../ports/object-store.ts";
import { trustSystemRoots } from "../runtime/tls-trust.ts";
import { createFolderStore } from "./folder/folder-store.ts";
import { refuseWrites } from "./refuse-writes.ts";
import { openS3 } from "./s3/open-s3.ts";
import { readCaBundle } from "./s3/s3-options.ts";
import type { StoreHooks } from "./store-hooks.ts";

/** What of the environment matters to the clients. */
export type StoreEnvironment = Readonly<Record<string, string | undefined>>;

/** Connects to an archive's store. The one place where clients are made, so that all calls reach the endpoint in the same way. */
export async function createObjectStore(
  connection: StoreConnection,
  environment: StoreEnvironment,
  encryption: StoreEncryption = {},
  hooks: StoreHooks = {},
): Promise<ObjectStore> {
  const store = await openProvider(connection, environment, encryption, hooks);
  return refuseWrites(store, checkEncryption(encryption, connection.destination.provider));
}

async function openProvider(
  connection: StoreConnection,
  environment: StoreEnvironment,
  encryption: StoreEncryption,
  hooks: StoreHooks,
): Promise<ObjectStore> {
  const { destination } = connection;
  if (destination.provider !== "folder") trustSystemRoots();
  switch (destination.provider) {
    case "s3":
      return openS3(connection, environment, encryption, hooks);
    case "folder":
      return createFolderStore({ folder: destination.bucket });
    // The SDKs are loaded here, not before: most programs never need them.
    case "azure": {
      const { openAzure } = await import("./azure/open-azure.ts");
      const ca = connection.ca ?? readCaBundle(environment["REQUESTS_CA_BUNDLE"]);
      return openAzure({ ...connection, ca }, environment, encryption, hooks.credentials);
    }
    case "gcs": {
      const { openGcs } = await import("./gcs/open-gcs.ts");
      return openGcs(connection, environment, encryption, hooks.credentials, hooks.warn);
    }
  }
}
