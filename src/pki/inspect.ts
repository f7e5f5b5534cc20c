import type { X509Certificate } from "node:crypto";
import type { Secret } from "../api/generated/kubernetes.ts";
import type { KeyPair } from "../build/certificate-secrets.ts";
import type { LeafRequest, ObservedCertificate } from "../build/certificates.ts";
import { certificateFacts, currentAuthority, parseCertificates } from "./certificate.ts";
import { checkChain } from "./chain.ts";
import { parsePrivateKey } from "./private-key.ts";

/** Text of a Secret's key; `undefined` when it is absent or empty. */
export function secretText(secret: Secret, key: string): string | undefined {
  const value = secret.data?.[key];
  return value ? Buffer.from(value, "base64").toString("utf8") : undefined;
}

/** A Secret's certificate and private key; throws when one is missing. */
export function pairOf(secret: Secret, prefix: "ca" | "tls"): KeyPair {
  const certificate = secretText(secret, `${prefix}.crt`);
  const privateKey = secretText(secret, `${prefix}.key`);
  if (!certificate || !privateKey) {
    throw new Error(
      `secret ${secret.metadata.namespace}/${secret.metadata.name} has no ${prefix}.crt or no ${prefix}.key`,
    );
  }
  return { certificate, privateKey };
}

/** Reads the Secret of a certificate authority (`ca.crt`, perhaps `ca.key`). */
export function inspectAuthority(secret: Secret | undefined): ObservedCertificate {
  if (!secret) return { kind: "absent" };
  const text = secretText(secret, "ca.crt");
  if (!text) return { kind: "unreadable", reason: "it has no ca.crt" };
  return guarded(() => {
    const certificate = currentAuthority(text);
    const key = secretText(secret, "ca.key");
    // Any certificate can be trusted; only a CA can sign.
    if (key && !certificate.ca) return { kind: "unreadable", reason: "ca.crt is not the certificate of an authority" };
    const problem = key ? checkKey(certificate, key, "ca.key") : null;
    if (problem) return { kind: "unreadable", reason: problem };
    return { kind: "present", ...certificateFacts(certificate), hasKey: key !== undefined };
  });
}

/** Reads the Secret of a leaf (`tls.crt`, `tls.key`) and checks it against its authority, if that can be read. */
export function inspectLeaf(
  secret: Secret | undefined,
  authority: Secret | undefined,
  usage: LeafRequest["usage"],
  now: number,
): ObservedCertificate {
  if (!secret) return { kind: "absent" };
  const text = secretText(secret, "tls.crt");
  const key = secretText(secret, "tls.key");
  if (!text || !key) return { kind: "unreadable", reason: `it has no ${text ? "tls.key" : "tls.crt"}` };
  return guarded(() => {
    const chain = parseCertificates(text, "tls.crt");
    const mismatch = checkKey(chain[0], key, "tls.key");
    if (mismatch) return { kind: "unreadable", reason: mismatch };
    const roots = readCertificates(authority, "ca.crt");
    const problem = roots ? checkChain(chain, roots, usage, now) : null;
    return { kind: "present", ...certificateFacts(chain[0]), hasKey: true, ...(problem ? { problem } : {}) };
  });
}

/** The time around `now` in which no certificate of a leaf's chain begins or ends, so that its inspection stays the same. */
export function steadyPeriod(
  secret: Secret,
  authority: Secret | undefined,
  now: number,
): { fromMs: number; untilMs: number } {
  const certificates = [
    ...(readCertificates(secret, "tls.crt") ?? []),
    ...(readCertificates(authority, "ca.crt") ?? []),
  ];
  const changes = certificates.map(certificateFacts).flatMap(({ notBefore, notAfter }) => [notBefore, notAfter + 1]);
  return {
    fromMs: Math.max(...changes.filter((it) => it <= now)),
    untilMs: Math.min(...changes.filter((it) => it > now)),
  };
}

/** The certificates in a Secret; `undefined` when they cannot be read, which its own inspection reports. */
function readCertificates(secret: Secret | undefined, key: string): X509Certificate[] | undefined {
  const text = secret && secretText(secret, key);
  if (!text) return undefined;
  try {
    return parseCertificates(text, key);
  } catch {
    return undefined;
  }
}

function checkKey(certificate: X509Certificate, pem: string, what: string): string | null {
  return certificate.checkPrivateKey(parsePrivateKey(pem, what)) ? null : `${what} does not belong to its certificate`;
}

function guarded(read: () => ObservedCertificate): ObservedCertificate {
  try {
    return read();
  } catch (error) {
    return { kind: "unreadable", reason: error instanceof Error ? error.message : String(error) };
  }
}
