import { ports } from "../../api/constants.ts";
import type { Pod } from "../../api/generated/kubernetes.ts";
import { parsePause } from "../../api/pause.ts";
import type { PostgresStatus } from "../../api/pg-status.ts";
import { parseVolumeFailure } from "../../api/volume-failure.ts";
import type { PolledInstance } from "../../plan/cluster/observed.ts";
import { isReadyPod, postgresContainer } from "../../plan/cluster/pods.ts";
import { withTimeLimit } from "../../runtime/time-limit.ts";
import { isTlsFailure } from "../../runtime/tls-trust.ts";
import { InstanceConnections } from "./instance-connections.ts";
import type { OperatorIdentity } from "./operator-identity.ts";

/** One request to the operator's part of an instance's interface. */
export interface InstanceRequest {
  method: "GET" | "POST" | "PUT";
  path: string;
  /** Sent as JSON. */
  body?: object;
  /** Bound for the whole call. @default - as for a status call */
  timeoutMs?: number;
}

/** Asks instances for their state. */
export interface StatusClient {
  /**
   * Never rejects: a failure is the instance's silence. `serverCa` is the PEM that its certificate must chain to; `limitMs` bounds all
   * attempts together.
   */
  poll(pod: Pod, serverCa: string | undefined, signal: AbortSignal, limitMs?: number): Promise<PolledInstance>;
  /** Gives the body of the answer; rejects unless it is a success. */
  call(pod: Pod, serverCa: string | undefined, asked: InstanceRequest, signal: AbortSignal): Promise<string>;
  close(): Promise<void>;
}

export interface StatusClientOptions {
  identity: OperatorIdentity;
  /** @default 2000 */
  connectTimeoutMs?: number;
  /** Bound for one call, connecting included. @default 5000 */
  timeoutMs?: number;
}

/** An instance answered, and not with a success. */
export class RefusedCallError extends Error {
  override readonly name = "RefusedCallError";
  readonly body: string;

  constructor(message: string, body: string) {
    super(`${message}: ${body.slice(0, 600)}`);
    this.body = body;
  }
}

export function createStatusClient(options: StatusClientOptions): StatusClient {
  const connections = new InstanceConnections(options.identity, options.connectTimeoutMs ?? 2_000);
  const usualLimitMs = options.timeoutMs ?? 5_000;

  /** The signal is the bound of the call. */
  async function send(
    pod: Pod,
    serverCa: string | undefined,
    asked: InstanceRequest,
    signal: AbortSignal,
  ): Promise<string> {
    const ip = pod.status?.podIP;
    if (!ip) throw new Error("the pod has no address yet");
    const isTls = usesTls(pod);
    if (isTls && !serverCa) throw new Error("the server's certificate authority is not known");
    const { method, path } = asked;
    const exchange = { ip, serverCa: isTls ? serverCa : undefined, method, path, body: JSON.stringify(asked.body) };
    const { statusCode, body } = await connections.send(exchange, signal);
    if (statusCode === 200) return body;
    throw new RefusedCallError(
      `${method} ${instanceUrl(isTls ? "https" : "http", ip, path)} answered ${statusCode}`,
      body,
    );
  }

  async function ask(pod: Pod, serverCa: string | undefined, signal: AbortSignal): Promise<PostgresStatus> {
    const path = "/pg/status";
    return parseStatus(await send(pod, serverCa, { method: "GET", path }, signal), `${pod.status?.podIP}${path}`);
  }

  return {
    async poll(pod, serverCa, signal, limitMs = usualLimitMs) {
      const base = { name: pod.metadata.name ?? "", pod, ready: isReadyPod(pod) };
      try {
        const status = await withTimeLimit(limitMs, signal, (bound) => askTwice(() => ask(pod, serverCa, bound)));
        return { kind: "answered", ...base, status };
      } catch (error) {
        const failure = error instanceof RefusedCallError ? parseVolumeFailure(error.body) : undefined;
        if (failure) return { kind: "silent", ...base, reason: failure.error.message, volumeFailure: failure };
        const pause = error instanceof RefusedCallError ? parsePause(error.body) : undefined;
        if (pause) return { kind: "silent", ...base, reason: pause.error.message, pause };
        return {
          kind: "silent",
          ...base,
          reason: describe(error),
          ...(isTlsFailure(error) ? { tlsFailure: true } : {}),
        };
      }
    },
    call: (pod, serverCa, asked, signal) =>
      withTimeLimit(asked.timeoutMs ?? usualLimitMs, signal, (bound) => send(pod, serverCa, asked, bound)),
    close: async () => connections.close(),
  };
}

/** URL of an instance's web server; every one is made here, so that IPv6 addresses get their brackets. */
export function instanceUrl(scheme: "http" | "https", ip: string, path: string): string {
  const host = ip.includes(":") ? `[${ip.replace(/%.*$/, "")}]` : ip;
  return `${scheme}://${host}:${ports.status}${path}`;
}

/** Whether the instance manager of a pod was started with TLS on its status port. */
export function usesTls(pod: Pod): boolean {
  const container = pod.spec?.containers.find((it) => it.name === postgresContainer);
  return [...(container?.command ?? []), ...(container?.args ?? [])].includes("--status-port-tls");
}

function parseStatus(body: string, url: string): PostgresStatus {
  let value: unknown;
  try {
    value = JSON.parse(body);
  } catch (error) {
    throw new Error(`GET ${url} did not answer JSON`, { cause: error });
  }
  if (typeof value !== "object" || value === null || typeof (value as PostgresStatus).isPrimary !== "boolean") {
    throw new Error(`GET ${url} answered something that is no instance status`);
  }
  return value as PostgresStatus;
}

/** A kept connection that the other side has closed meanwhile fails at once and is worth one more try. */
async function askTwice<T>(ask: () => Promise<T>): Promise<T> {
  try {
    return await ask();
  } catch (error) {
    const code = (error as { code?: string }).code;
    if (code !== "ECONNRESET" && code !== "EPIPE") throw error;
    return ask();
  }
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause instanceof Error ? `: ${error.cause.message}` : "";
  return `${error.message || error.name}${cause}`;
}
