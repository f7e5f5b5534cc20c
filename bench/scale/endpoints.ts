import { once } from "node:events";
import { createServer as createHttpsServer, type Server as HttpsServer } from "node:https";
import { createServer, type Server, type Socket } from "node:net";
import { ports } from "../../src/api/constants.ts";
import type { PostgresStatus } from "../../src/api/pg-status.ts";
import type { KeyPair } from "../../src/build/certificate-secrets.ts";

/** The status ports of one cluster's instances, each on its pod's loopback address. They share a TLS server, to save CPU time. */
export class Endpoints {
  readonly #https: HttpsServer;
  readonly #byInstance = new Map<string, { listener: Server; ip: string; sockets: Set<Socket> }>();

  /** `answer` gives `undefined` for an instance that takes requests and never answers. */
  constructor(pair: KeyPair, answer: (instance: string) => PostgresStatus | undefined) {
    // As the instance manager has them.
    const options = { requestCert: true, rejectUnauthorized: false, keepAliveTimeout: 40_000 };
    const tls = { cert: pair.certificate, key: pair.privateKey, minVersion: "TLSv1.3" as const };
    this.#https = createHttpsServer({ ...tls, ...options }, (request, response) => {
      const [instance = ""] = [...this.#byInstance].find(([, it]) => it.ip === request.socket.localAddress) ?? [];
      const status = answer(instance);
      if (status) response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(status));
    });
  }

  has(instance: string): boolean {
    return this.#byInstance.has(instance);
  }

  async open(instance: string, ip: string): Promise<void> {
    const sockets = new Set<Socket>();
    const listener = createServer({ noDelay: true }, (socket) => {
      sockets.add(socket);
      socket.once("close", () => sockets.delete(socket));
      this.#https.emit("connection", socket);
    });
    this.#byInstance.set(instance, { listener, ip, sockets });
    await once(listener.listen(ports.status, ip), "listening");
  }

  close(instance: string): void {
    const known = this.#byInstance.get(instance);
    this.#byInstance.delete(instance);
    known?.listener.close();
    for (const socket of known?.sockets ?? []) socket.destroy();
  }

  closeAll(): void {
    for (const instance of [...this.#byInstance.keys()]) this.close(instance);
  }
}
