// Certificates that CloudNativePG accepts, through our inspection and through real TLS handshakes.
import { createPrivateKey, randomInt, X509Certificate } from "node:crypto";
import { createServer } from "node:https";
import { describe, expect, onTestFinished, test } from "vitest";
import { ports } from "../../../src/api/constants.ts";
import type { Pod, Secret } from "../../../src/api/generated/kubernetes.ts";
import type { KeyPair } from "../../../src/build/certificate-secrets.ts";
import { encodeData } from "../../../src/build/credentials.ts";
import type { InstanceContext } from "../../../src/instance/instance-context.ts";
import { readPeer } from "../../../src/instance/lease/promise-client.ts";
import { checkPeer } from "../../../src/instance/lease/promise-endpoint.ts";
import { createStatusClient } from "../../../src/operator/instances/status-client.ts";
import { inspectAuthority, inspectLeaf } from "../../../src/pki/inspect.ts";
import { signCertificate } from "../../../src/pki/x509.ts";
import { HttpClient } from "../../../src/store/http-client.ts";
import { caExtensions, opensslCertificate } from "../../support/openssl-certificates.ts";

/** The status port is fixed, so the server takes a loopback address of its own. */
const ip = `127.${randomInt(100, 200)}.${randomInt(256)}.${randomInt(1, 255)}`;
const extensions = [
  "basicConstraints=critical,CA:FALSE",
  "keyUsage=critical,digitalSignature",
  `subjectAltName=critical,IP:${ip}`,
];
const leafOf = (subject: string, issuer?: KeyPair): KeyPair =>
  opensslCertificate({ subject, extensions, ...(issuer ? { issuer } : {}) });
const root = opensslCertificate({ subject: "/CN=root", extensions: caExtensions });
const middle = opensslCertificate({ subject: "/CN=middle", extensions: caExtensions, issuer: root });
const bareRoot = opensslCertificate({ subject: "/CN=bare" });
const [selfSigned, nameless, belowRoot, belowMiddle] = [
  leafOf("/CN=db"),
  leafOf("/"),
  leafOf("/CN=db", root),
  leafOf("/CN=db", middle),
];
const fullChain = { ...belowMiddle, certificate: belowMiddle.certificate + middle.certificate };
const expiredRoot = await signCertificate({
  subject: new X509Certificate(root.certificate),
  key: createPrivateKey(root.privateKey),
  notBefore: new Date("2020-01-01"),
  notAfter: new Date("2021-01-01"),
  keyUsages: ["keyCertSign"],
});

function secretOf(ca: string, { certificate, privateKey }: KeyPair): Secret {
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {},
    data: encodeData({ "ca.crt": ca, "tls.crt": certificate, "tls.key": privateKey }),
  };
}

/** What the operator, a peer instance and a store client make of a server. */
async function connect(ca: string, pair: KeyPair): Promise<PromiseSettledResult<unknown>[]> {
  const server = createServer({ cert: pair.certificate, key: pair.privateKey }, (_incoming, outgoing) =>
    outgoing.end('{"isPrimary":true}'),
  );
  await new Promise<void>((resolve, reject) => server.once("error", reject).listen(ports.status, ip, resolve));
  const operator = createStatusClient({
    identity: { ...selfSigned, fingerprint: "" },
    connectTimeoutMs: 60_000,
    timeoutMs: 60_000,
  });
  onTestFinished(async () => {
    await operator.close();
    await new Promise((resolve) => server.close(resolve).closeAllConnections());
  });
  const pod = {
    metadata: {},
    spec: { containers: [{ name: "postgres", args: ["--status-port-tls"] }] },
    status: { podIP: ip },
  };
  const files: Record<string, string> = {
    "/server-ca.crt": ca,
    "/streaming_replica.crt": selfSigned.certificate,
    "/streaming_replica.key": selfSigned.privateKey,
  };
  const peer = {
    settings: { environment: { CNPG_TS_PEER_ADDRESSES: `db=${ip}:${ports.status}` } },
    paths: { certificates: "" },
    files: { read: async (path: string) => files[path] },
  };
  const { signal } = new AbortController();
  return Promise.allSettled([
    operator.poll(pod as Pod, ca, signal),
    readPeer(peer as unknown as InstanceContext, { name: "db", path: "/" }, signal),
    new HttpClient({ ca }).send({ method: "GET", url: new URL(`https://${ip}:${ports.status}/`) }),
  ]);
}

test.each([
  ["the self-signed leaf itself", selfSigned.certificate, selfSigned],
  ["the self-signed leaf itself, without a subject", nameless.certificate, nameless],
  ["the issued leaf itself", belowRoot.certificate, belowRoot],
  ["only the intermediate", middle.certificate, belowMiddle],
  ["only the intermediate, which the server sends too", middle.certificate, fullChain],
  ["an expired CA before its renewal", expiredRoot + root.certificate, belowRoot],
  ["an expired CA after its renewal", root.certificate + expiredRoot, fullChain],
  ["a root without extensions", bareRoot.certificate, leafOf("/CN=db", bareRoot)],
])("ca.crt may hold %s", async (_name, ca, pair) => {
  const secret = secretOf(ca, pair);
  expect(inspectAuthority(secret)).toMatchObject({
    kind: "present",
    notAfter: expect.toSatisfy((at) => at > Date.now()),
  });
  const leaf = inspectLeaf(secret, secret, "server", Date.now());
  expect(leaf).toMatchObject({ kind: "present" });
  expect(leaf).not.toHaveProperty("problem");
  expect(await connect(ca, pair)).toMatchObject([
    { value: { kind: "answered" } },
    { status: "fulfilled" },
    { status: "fulfilled" },
  ]);
});

test.each([
  ["another self-signed leaf of the same name", selfSigned.certificate, leafOf("/CN=db"), /not signed/],
  ["a leaf that signed the server's", selfSigned.certificate, leafOf("/CN=other", selfSigned), /not signed/],
  ["a sibling under the same root", middle.certificate, belowRoot, /not signed/],
  ["only the expired CA", expiredRoot, belowRoot, /expired/],
])("a server is rejected when ca.crt holds %s", async (_name, ca, pair, problem) => {
  const secret = secretOf(ca, pair);
  expect(inspectLeaf(secret, secret, "server", Date.now())).toMatchObject({ problem: expect.stringMatching(problem) });
  expect(await connect(ca, pair)).toMatchObject([
    { value: { kind: "silent", tlsFailure: true } },
    { status: "rejected" },
    { status: "rejected" },
  ]);
});

describe("a peer instance", () => {
  const own = leafOf("/CN=replicator", root);
  const ownNameless = leafOf("/", root);
  test.each([
    ["the cluster's replication certificate", true, own, own],
    ["its renewal with a new key", true, leafOf("/CN=replicator", root), own],
    ["the default name", true, leafOf("/CN=streaming_replica", root), own],
    ["an application's certificate", false, leafOf("/CN=app", root), own],
    ["the right name from another issuer", false, leafOf("/CN=replicator"), own],
    ["the cluster's certificate without a name", true, ownNameless, ownNameless],
    ["another certificate without a name", false, leafOf("/", root), ownNameless],
  ])("with %s is accepted: %s", (_name, accepted, shown, mine) => {
    const known = { clientAuthority: root.certificate, replicationCertificate: mine.certificate };
    expect(checkPeer([new X509Certificate(shown.certificate)], known, Date.now()) === null).toBe(accepted);
  });
});
