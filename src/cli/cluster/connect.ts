import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { ports } from "../../api/constants.ts";
import type { Pod } from "../../api/generated/kubernetes.ts";
import type { PostgresStatus } from "../../api/pg-status.ts";
import { loadInClusterConnection } from "../../kube/connection.ts";
import { createKubeApi } from "../../kube/create-kube-api.ts";
import { errorFromAnswer } from "../../kube/error-classification.ts";
import type { HttpTransport } from "../../kube/http-transport.ts";
import { readKubeconfigSource, selectContext } from "../../kube/kubeconfig.ts";
import { createLogin, type Login, type SelectedContext } from "../../kube/kubeconfig-login.ts";
import { usesTls } from "../../operator/instances/status-client.ts";
import type { PolledInstance } from "../../plan/cluster/observed.ts";
import { isReadyPod } from "../../plan/cluster/pods.ts";
import { systemClock } from "../../runtime/system-clock.ts";
import { messageOf } from "../terminal.ts";
import { createNodeTransport } from "./node-transport.ts";
import type { Session } from "./session.ts";

export interface ConnectFlags {
  kubeconfig?: string;
  context?: string;
  namespace?: string;
}

/** Finds the API server as kubectl does, and logs in. */
export async function connect(flags: ConnectFlags): Promise<Session & { login: Login }> {
  const selected = findContext(flags);
  const login = createLogin(selected);
  // Before any request timeout runs: a login may wait for a browser.
  await login.requestOptions();
  const { server } = selected.cluster;
  const transport = createNodeTransport(server, login);
  return {
    api: createKubeApi({ server }, { transport }),
    namespace: flags.namespace ?? selected.namespace ?? "default",
    clock: systemClock,
    poll: (pod) => pollInstance(transport, pod),
    login,
  };
}

function findContext({ kubeconfig, context }: ConnectFlags): SelectedContext {
  const listed = (process.env["KUBECONFIG"] ?? "").split(delimiter).filter(Boolean);
  const paths = kubeconfig ? [kubeconfig] : listed.length > 0 ? listed : [join(homedir(), ".kube", "config")];
  const files = paths.filter((path) => existsSync(path));
  if (files.length > 0) return selectContext(files.map(readKubeconfigSource), context);
  if (kubeconfig || context || listed.length > 0 || !process.env["KUBERNETES_SERVICE_HOST"]) {
    throw new Error(`no kubeconfig at ${paths.join(", ")}. Set KUBECONFIG or pass --kubeconfig`);
  }
  const { server, ca = "", token, namespace } = loadInClusterConnection({ clock: systemClock });
  return {
    cluster: { name: "in-cluster", server, caData: Buffer.from(ca).toString("base64"), skipTLSVerify: false },
    user: { name: "service account" },
    token: () => token?.() as string | undefined,
    ...(namespace ? { namespace } : {}),
  };
}

const pollTimeoutMs = 10_000;

/** `GET /pg/status` through the API server's pod proxy. */
async function pollInstance(transport: HttpTransport, pod: Pod): Promise<PolledInstance> {
  const { name = "", namespace } = pod.metadata;
  const base = { name, pod, ready: isReadyPod(pod) };
  if (pod.status?.phase !== "Running") return { kind: "silent", ...base, reason: "its pod is not running" };
  const target = `${usesTls(pod) ? "https" : "http"}:${name}:${ports.status}`;
  const signal = AbortSignal.timeout(pollTimeoutMs);
  try {
    const path = `/api/v1/namespaces/${namespace}/pods/${target}/proxy/pg/status`;
    const answer = await transport.send({ method: "GET", path, signal });
    const body = await answer.text();
    const explained = answer.status === 503 ? instanceError(body) : undefined;
    if (explained) return { kind: "silent", ...base, reason: explained };
    if (answer.status !== 200) throw errorFromAnswer({ what: "get pods/proxy", write: false }, answer.status, body);
    return { kind: "answered", ...base, status: JSON.parse(body) as PostgresStatus };
  } catch (error) {
    const reason = signal.aborted ? `get pods/proxy: no answer within ${pollTimeoutMs / 1000} s` : messageOf(error);
    return { kind: "silent", ...base, reason };
  }
}

/** The instance manager's own explanation of why PostgreSQL cannot answer. */
function instanceError(body: string): string | undefined {
  try {
    return (JSON.parse(body) as { error?: { message?: string } }).error?.message;
  } catch {
    return undefined;
  }
}
