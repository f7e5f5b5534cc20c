import type { StoreConnection, StoreCredentials } from "../../barman/store-configuration.ts";
import type { StoreEncryption } from "../../barman/store-encryption.ts";
import type { ObjectStore } from "../../ports/object-store.ts";
import { readProxy } from "../proxy.ts";
import { createGcsStore } from "./gcs-store.ts";
import { googleIdentity } from "./google-identity.ts";

/** Opens the bucket of a connection. `current` gives the Secrets' present values, so that an upload outlives a rotation. */
export async function openGcs(
  { destination, credentials, endpoint, ca, readTimeoutMs }: StoreConnection,
  environment: Readonly<Record<string, string | undefined>>,
  { kmsKeyName }: StoreEncryption,
  current?: () => Promise<StoreCredentials>,
  warn?: (text: string) => void,
): Promise<ObjectStore> {
  if (credentials.provider !== "gcs") throw new Error("the credentials are not Google's");
  const options = { bucket: destination.bucket, kmsKeyName, ca, readTimeoutMs, warn, proxy: readProxy(environment) };
  const emulator = environment["STORAGE_EMULATOR_HOST"];
  // As in Google's libraries: an emulator asks for no credentials.
  if (endpoint === undefined && emulator) {
    const project = async (): Promise<string> => environment["GOOGLE_CLOUD_PROJECT"] || "emulator";
    return createGcsStore({
      ...options,
      endpoint: emulator.includes("://") ? emulator : `http://${emulator}`,
      project,
    });
  }
  let json = credentials.applicationCredentials;
  let identity = await googleIdentity(json, environment);
  async function get(): Promise<string> {
    const now = await current?.();
    if (now?.provider === "gcs" && now.applicationCredentials !== json) {
      json = now.applicationCredentials;
      // A broken new file must not end work that the old one still allows; the next store that is opened reports it.
      identity = await googleIdentity(json, environment).catch(() => identity);
    }
    return identity.tokens.get();
  }
  return createGcsStore({
    ...options,
    endpoint,
    tokens: { get, drop: () => identity.tokens.drop() },
    project: identity.project,
  });
}
