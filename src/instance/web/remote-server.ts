import { createServer as createHttpServer, type Server as HttpServer, type IncomingMessage } from "node:http";
import { createServer as createHttpsServer, type Server as HttpsServer } from "node:https";
import type { TLSSocket } from "node:tls";
import { type VolumeUsage, volumeUsagePath } from "../../api/volume-usage.ts";
import type { BackupMode } from "../backup/backup-mode.ts";
import type { InstanceContext } from "../instance-context.ts";
import { promisePath, releasePath } from "../lease/promise-client.ts";
import { archivePartial } from "./archive-partial.ts";
import { answerBackupMode } from "./backup-mode-api.ts";
import {
  type HttpAnswer,
  type HttpExchange,
  type HttpHandler,
  jsonAnswer,
  listenerOf,
  textAnswer,
} from "./http-answer.ts";
import { checkOperator } from "./operator-auth.ts";
import type { ProbeChecks } from "./probe-checks.ts";
import { answerStatus, type StatusAnswerDeps } from "./status-answer.ts";

export interface RemoteServerDeps extends StatusAnswerDeps {
  context: InstanceContext;
  probes: ProbeChecks;
  backupMode: BackupMode;
  /** Whether the last renewal of the primary Lease succeeded. */
  isRenewing: () => boolean;
  volumeUsage: () => Promise<VolumeUsage>;
  /** Answers a holder that asks for a promise. */
  promise: (request: IncomingMessage) => Promise<HttpAnswer>;
  /** Takes what a holder tells of its end. */
  release: (request: IncomingMessage) => Promise<HttpAnswer>;
  /** Replaces this instance manager by the one in the body. */
  update: (request: IncomingMessage, exchange: HttpExchange) => Promise<HttpAnswer>;
}

const updatePath = "/update";

async function answerOperator(
  deps: RemoteServerDeps,
  path: string,
  request: IncomingMessage,
  exchange: HttpExchange,
): Promise<HttpAnswer> {
  const peer = (request.socket as Partial<TLSSocket>).getPeerCertificate?.()?.raw;
  const refusal = checkOperator(peer, deps.context.state.cluster?.status?.operatorCertificateFingerprint);
  if (refusal) return refusal;
  if (path === updatePath) return deps.update(request, exchange);
  if (path === "/pg/controldata") return jsonAnswer(200, { data: await deps.context.data.controlText() });
  if (path === "/pg/mode/backup") return answerBackupMode(deps.backupMode, request);
  return archivePartial(deps.context);
}

export function remoteHandler(deps: RemoteServerDeps): HttpHandler {
  return async (request, url, exchange) => {
    if (url.pathname !== updatePath) exchange.proceed();
    switch (url.pathname) {
      case "/pg/status":
        return answerStatus(deps);
      case volumeUsagePath:
        return jsonAnswer(200, await deps.volumeUsage());
      case promisePath:
        return deps.promise(request);
      case releasePath:
        return deps.release(request);
      case "/healthz":
        return deps.probes.liveness(deps.isRenewing());
      case "/readyz":
        return deps.probes.probe("readiness");
      case "/startupz":
        return deps.probes.probe("startup");
      case "/failsafe":
        return textAnswer(200, "OK");
      case "/pg/controldata":
      case "/pg/mode/backup":
      case "/pg/archive/partial":
      case updatePath:
        return answerOperator(deps, url.pathname, request, exchange);
      default:
        return undefined;
    }
  };
}

/** A server whose certificate may change while it runs. */
export interface RemoteServer {
  listen(port: number): Promise<number>;
  /** Takes the certificate in use from now on; until the first one handshakes fail. */
  setCertificate(certificate: { cert: string; key: string }): void;
  close(): Promise<void>;
}

/** How long a request may take to arrive, in milliseconds. */
const bodyLimitMs = 20_000;

/** A whole instance manager may take longer than everything else that is sent here; its receiver watches its pace. */
function limitBody(request: IncomingMessage): void {
  if (request.complete || request.url === updatePath) return;
  const timer = setTimeout(() => request.complete || request.destroy(), bodyLimitMs);
  request.once("close", () => clearTimeout(timer));
}

/** The interface on port 8000 that the operator, the kubelet and the peers use. */
export function createRemoteServer(handler: HttpHandler, options: { tls: boolean }): RemoteServer {
  // The primary keeps its connections to the other instances open.
  const limits = { headersTimeout: 3_000, requestTimeout: 0, keepAliveTimeout: 40_000 };
  const listener = listenerOf(handler);
  const server: HttpServer | HttpsServer = options.tls
    ? createHttpsServer(
        // The client's certificate is asked for, and judged by its key where it matters.
        { minVersion: "TLSv1.3", requestCert: true, rejectUnauthorized: false, ...limits },
        listener,
      )
    : createHttpServer(limits, listener);
  server.on("request", limitBody);
  const asked = listenerOf(handler, { asked: true });
  server.on("checkContinue", (request, response) => {
    limitBody(request);
    asked(request, response);
  });
  let inUse = "";
  return {
    listen: (port) => listen(server, port),
    setCertificate: ({ cert, key }) => {
      // A new context costs milliseconds, and ends the sessions that clients could resume.
      if (cert + key === inUse || !("setSecureContext" in server)) return;
      server.setSecureContext({ cert, key, minVersion: "TLSv1.3" });
      inUse = cert + key;
    },
    close: () => close(server),
  };
}

export function listen(server: HttpServer | HttpsServer, port: number, host?: string): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, host, () => {
      server.off("error", reject);
      const address = server.address();
      resolve(typeof address === "object" && address ? address.port : port);
    });
  });
}

export function close(server: HttpServer | HttpsServer): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}
