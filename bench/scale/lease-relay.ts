import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { Agent, createServer, request } from "node:https";
import type { AddressInfo } from "node:net";
import { dirname } from "node:path";
import { certificatePaths } from "../../local/control-plane/certificates.ts";
import type { ControlPlane } from "../../local/control-plane/control-plane.ts";
import type { Lease } from "../../src/api/generated/kubernetes.ts";
import { namespace } from "./seed.ts";

const collection = "/apis/coordination.k8s.io/v1/leases";
const single = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases/`;

/**
 * Stands between the operator and the API server, and serves the primary Leases from memory; all else passes through. The
 * operator gets every renewal as a watch event of its own, and the API server is spared 500 writes a second, more than two
 * cores can take.
 */
export interface LeaseRelay {
  get(name: string): Lease | undefined;
  write(lease: Lease): void;
  /** Changes a kubeconfig so that it leads through the relay. */
  redirect(kubeconfig: string): void;
  stop(): Promise<void>;
}

export async function startLeaseRelay(plane: ControlPlane, first: readonly Lease[]): Promise<LeaseRelay> {
  const leases = new Map(first.map((it) => [it.metadata.name, it]));
  let version = Math.max(...first.map((it) => Number(it.metadata.resourceVersion)));
  const watches = new Set<ServerResponse>();
  const agent = new Agent({ keepAlive: true, ca: readFileSync(plane.caFile) });

  function answer(incoming: IncomingMessage, response: ServerResponse): void {
    const url = new URL(incoming.url ?? "", plane.url);
    const asked = url.pathname.startsWith(single) ? leases.get(url.pathname.slice(single.length)) : undefined;
    if (incoming.method !== "GET" || !(asked || url.pathname === collection)) {
      const passed = request(url, { agent, method: incoming.method ?? "GET", headers: incoming.headers }, (reply) => {
        response.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders();
        reply.on("error", () => response.destroy()).pipe(response);
      });
      response.once("close", () => response.writableFinished || passed.destroy());
      incoming.pipe(passed.on("error", () => response.destroy()));
      return;
    }
    response.writeHead(200, { "content-type": "application/json" });
    if (url.searchParams.has("watch")) {
      watches.add(response.once("close", () => watches.delete(response)));
      response.flushHeaders();
    } else {
      response.end(
        JSON.stringify(asked ?? { metadata: { resourceVersion: `${version}` }, items: [...leases.values()] }),
      );
    }
  }

  const files = certificatePaths(dirname(plane.caFile));
  const tls = { cert: readFileSync(files.serverCertificate), key: readFileSync(files.serverKey) };
  const server = createServer({ ...tls, keepAliveTimeout: 90_000 }, answer);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    get: (name) => leases.get(name),
    write(lease) {
      const object = { ...lease, metadata: { ...lease.metadata, resourceVersion: `${++version}` } };
      leases.set(lease.metadata.name, object);
      for (const watch of watches) watch.write(`${JSON.stringify({ type: "MODIFIED", object })}\n`);
    },
    redirect: (kubeconfig) => writeFileSync(kubeconfig, readFileSync(kubeconfig, "utf8").replace(plane.url, url)),
    async stop() {
      server.close().closeAllConnections();
      agent.destroy();
      await once(server, "close");
    },
  };
}
