import type { Secret } from "../../api/generated/kubernetes.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { type PoolerSecrets, poolerSecretNames } from "../../api/pooler.ts";
import { resources } from "../../kube/resources.ts";
import { parseCertificates } from "../../pki/certificate.ts";
import { parsePrivateKey } from "../../pki/private-key.ts";
import type { KeyPair, PoolerCredentials } from "../../postgres/pgbouncer-conf.ts";
import { secretText } from "../kube/secret-reader.ts";
import type { PoolerContext } from "./context.ts";

export async function readCredentials(
  { kube, settings: { namespace } }: PoolerContext,
  pooler: Pooler,
  signal: AbortSignal,
): Promise<PoolerCredentials> {
  const entries = Object.entries(poolerSecretNames(pooler)).map(async ([use, name]: [string, string]) => {
    return [use, await kube.get(resources.secrets, { namespace, name }, { signal, timeoutMs: 10_000 })];
  });
  return parseCredentials(Object.fromEntries(await Promise.all(entries)));
}

/** Throws, naming the Secret, for content that PgBouncer could not load. */
export function parseCredentials(secrets: PoolerSecrets<Secret>): PoolerCredentials {
  const auth = secrets.authQuery ?? secrets.serverTLS;
  if (!auth) throw new Error("no Secret names the auth user");
  const hasPassword = auth.type !== "kubernetes.io/tls" && auth.data?.["password"] !== undefined;
  const shown = secrets.serverTLS ?? (hasPassword ? undefined : auth);
  return {
    authUser: hasPassword ? text(auth, "username") : commonName(auth),
    authPassword: hasPassword ? secretText(auth, "password") : undefined,
    serverTls: shown && keyPair(shown),
    serverCa: certificates(secrets.serverCA, "ca.crt").pem,
    clientTls: keyPair(secrets.clientTLS),
    clientCa: certificates(secrets.clientCA, "ca.crt").pem,
  };
}

function text(secret: Secret, key: string): string {
  const value = secretText(secret, key);
  if (value) return value;
  throw new Error(`Secret "${secret.metadata.name}" has no ${key}`);
}

function certificates(secret: Secret, key: string) {
  const pem = text(secret, key);
  return { pem, first: parseCertificates(pem, `${key} of Secret "${secret.metadata.name}"`)[0] };
}

function keyPair(secret: Secret): KeyPair {
  const { pem, first } = certificates(secret, "tls.crt");
  const [key, what] = [text(secret, "tls.key"), `tls.key of Secret "${secret.metadata.name}"`];
  if (!first.checkPrivateKey(parsePrivateKey(key, what))) throw new Error(`${what} is not the key of its tls.crt`);
  return { cert: pem, key };
}

function commonName(secret: Secret): string {
  const what = `Secret "${secret.metadata.name}"`;
  if (!secret.data?.["tls.crt"]) throw new Error(`${what} needs username and password, or tls.crt and tls.key`);
  const name = [certificates(secret, "tls.crt").first.toLegacyObject().subject?.CN].flat().at(-1);
  if (name) return name;
  throw new Error(`the certificate of ${what} has no common name, which would be the auth user`);
}
