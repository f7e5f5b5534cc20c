import { Agent, type ClientRequest, type IncomingMessage, request } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { createSecureContext, TLSSocket } from "node:tls";
import { ports } from "../../api/constants.ts";
import { trusting } from "../../runtime/tls-trust.ts";
import type { OperatorIdentity } from "./operator-identity.ts";

/** How long an idle connection stays open, whatever the instance offers. Times are in milliseconds. */
const keepAliveMs = 10_000;
/** All pools are dropped this often: those of deleted clusters go, and no TLS session is resumed for longer. */
const poolLifeMs = 3_600_000;

/** One request to an instance's status port. */
export interface Exchange {
  ip: string;
  /** The PEM that the instance's certificate must chain to; absent for plain HTTP. */
  serverCa: string | undefined;
  method: string;
  path: string;
  /** JSON text. */
  body: string | undefined;
}

/** The operator's connections to instances: one pool per server CA, so that a renewed one is used at once. */
export class InstanceConnections {
  readonly #identity: OperatorIdentity;
  readonly #connectTimeoutMs: number;
  readonly #pools = new Map<string | undefined, Agent>();
  /** When each address was called last, oldest first; only those within the keep-alive time. */
  readonly #calledAt = new Map<string, number>();
  /** The idle connections of a dropped pool close by themselves. */
  readonly #sweeper = setInterval(() => this.#pools.clear(), poolLifeMs).unref();

  constructor(identity: OperatorIdentity, connectTimeoutMs: number) {
    this.#identity = identity;
    this.#connectTimeoutMs = connectTimeoutMs;
  }

  /** The signal is the bound of the call, and its reason the error then. */
  send(exchange: Exchange, signal: AbortSignal): Promise<{ statusCode: number; body: string }> {
    const { ip, serverCa, method, path, body } = exchange;
    const agent = this.#poolFor(serverCa);
    const headers = {
      connection: this.#isFrequent(ip) ? "keep-alive" : "close",
      ...(body === undefined ? {} : { "content-type": "application/json" }),
    };
    const target = { protocol: serverCa ? "https:" : "http:", host: ip.replace(/%.*$/, ""), port: ports.status };
    return new Promise((resolve, reject) => {
      const fail = (error: Error): void => reject(signal.aborted ? signal.reason : error);
      const read = (answer: IncomingMessage): void => {
        let text = "";
        answer.setEncoding("utf8").on("data", (part: string) => {
          text += part;
        });
        answer.on("error", fail).on("end", () => resolve({ statusCode: answer.statusCode ?? 0, body: text }));
      };
      const outgoing = request({ ...target, agent, method, path, headers, signal }, read).on("error", fail);
      this.#limitConnecting(outgoing);
      outgoing.end(body);
    });
  }

  close(): void {
    clearInterval(this.#sweeper);
    for (const agent of this.#pools.values()) agent.destroy();
    this.#pools.clear();
  }

  #limitConnecting(outgoing: ClientRequest): void {
    outgoing.once("socket", (socket) => {
      if (outgoing.reusedSocket) return;
      const limitMs = this.#connectTimeoutMs;
      const late = setTimeout(() => outgoing.destroy(new Error(`connecting timed out after ${limitMs} ms`)), limitMs);
      socket.once(socket instanceof TLSSocket ? "secureConnect" : "connect", () => clearTimeout(late));
      outgoing.once("close", () => clearTimeout(late));
    });
  }

  /**
   * Notes a call, and tells whether it follows another one closely. Only then is its connection worth keeping: a healthy
   * instance is asked once a minute, and the idle TLS connections of a fleet would take more memory than its objects.
   */
  #isFrequent(ip: string): boolean {
    const now = performance.now();
    for (const [other, atMs] of this.#calledAt) {
      if (now - atMs < keepAliveMs) break;
      this.#calledAt.delete(other);
    }
    const isKnown = this.#calledAt.delete(ip);
    this.#calledAt.set(ip, now);
    return isKnown;
  }

  #poolFor(serverCa: string | undefined): Agent {
    const agent = this.#pools.get(serverCa) ?? this.#createPool(serverCa);
    this.#pools.set(serverCa, agent);
    return agent;
  }

  /** Handshakes are most of the operator's work at rest, so the TLS context is made once and sessions are resumed. */
  #createPool(serverCa: string | undefined): Agent {
    const pooling = { keepAlive: true, timeout: keepAliveMs, noDelay: true };
    if (!serverCa) return new Agent(pooling);
    const { certificate: cert, privateKey: key } = this.#identity;
    // OpenSSL's default adds an ML-KEM key share, a third of a handshake's CPU time. No secret travels here.
    // P-384 must not be offered: Node's server then asks for it, at five times the cost.
    const protocol = { minVersion: "TLSv1.3", ecdhCurve: "X25519:P-256" } as const;
    return new TlsAgent({
      ...pooling,
      secureContext: createSecureContext({ ...trusting(serverCa), cert, key, ...protocol }),
      // Instances are reached by address, their certificate names Services: the chain alone is checked.
      checkServerIdentity: () => undefined,
      // Clusters may share a CA.
      maxCachedSessions: 10_000,
    });
  }
}
