import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { createServer as createHttpsServer } from "node:https";
import { createServer, type Server } from "node:net";
import type { TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { createOperatorIdentity } from "../../../src/operator/instances/operator-identity.ts";
import { createStatusClient } from "../../../src/operator/instances/status-client.ts";
import { createAuthority, createLeaf } from "../../../src/pki/issue.ts";
import { aCluster, aPod, primaryStatus } from "../plan/cluster/fixtures.ts";

const validity = { now: Date.now(), durationDays: 1 };
const authority = () => createAuthority({ commonName: "c", organizationalUnit: "ns" }, validity);
const ca = await authority();
const leaf = await createLeaf(ca, { commonName: "c-rw", usage: "server", dnsNames: [] }, validity);
const identity = await createOperatorIdentity("operator", validity.now);
const tls = { cert: leaf.certificate, key: leaf.privateKey, requestCert: true, rejectUnauthorized: false };
const { signal } = new AbortController();
let addresses = 0;

/** A client, and a pod whose status port is that server. */
async function reach(server: Server, connectTimeoutMs = 60_000) {
  const podIP = `127.232.${process.pid % 250}.${++addresses}`;
  await once(server.listen(8000, podIP), "listening");
  const client = createStatusClient({ identity, connectTimeoutMs, timeoutMs: 60_000 });
  onTestFinished(async () => {
    await client.close();
    server.close();
  });
  return { client, pod: { ...aPod(aCluster(), 1), status: { podIP } } };
}

test("a connection is kept from the second call on, and a resumed session still proves the operator", async () => {
  const seen: { socket: TLSSocket; resumed: boolean; caller: unknown }[] = [];
  const server = createHttpsServer(tls, (request, response) => {
    const socket = request.socket as TLSSocket;
    seen.push({ socket, resumed: socket.isSessionReused(), caller: socket.getPeerCertificate().subject.CN });
    response.end(JSON.stringify(primaryStatus()));
  });
  const { client, pod } = await reach(server);
  for (let calls = 0; calls < 3; calls++)
    expect((await client.poll(pod, ca.certificate, signal)).kind).toBe("answered");
  expect(seen.map((it) => it.resumed)).toEqual([false, true, true]);
  expect(seen.map((it) => it.caller)).toEqual(["operator", "operator", "operator"]);
  expect(new Set(seen.map((it) => it.socket)).size).toBe(2);
  // Neither that connection nor its session counts for another CA.
  const other = await authority();
  expect(await client.poll(pod, other.certificate, signal)).toMatchObject({ kind: "silent", tlsFailure: true });
});

test("the handshake settles on X25519", async () => {
  const { client, pod } = await reach(createHttpsServer(tls, (_, response) => response.end("{}")));
  const groups: unknown[] = [];
  const note = (message) => {
    const { socket } = message.request;
    if (socket.remoteAddress === pod.status.podIP) groups.push(socket.getEphemeralKeyInfo().name);
  };
  subscribe("http.client.response.finish", note);
  onTestFinished(() => void unsubscribe("http.client.response.finish", note));
  await client.call(pod, ca.certificate, { method: "GET", path: "/pg/status" }, signal);
  expect(groups).toEqual(["X25519"]);
});

test("an instance that never finishes the handshake is given up at the connect limit", async () => {
  const { client, pod } = await reach(
    createServer((socket) => socket.on("error", () => undefined).resume()),
    50,
  );
  expect(await client.poll(pod, ca.certificate, signal)).toMatchObject({ reason: "connecting timed out after 50 ms" });
});

test("one that never answers is given up at the call's limit, or when the caller ends", async () => {
  const { client, pod } = await reach(createHttpsServer(tls, () => undefined));
  const late = await client.poll(pod, ca.certificate, signal, 50);
  expect(late).toMatchObject({ kind: "silent", reason: "The operation was aborted due to timeout" });
  const stop = new AbortController();
  const call = client.call(pod, ca.certificate, { method: "GET", path: "/pg/controldata" }, stop.signal);
  stop.abort(new Error("ended"));
  await expect(call).rejects.toThrow("ended");
});
