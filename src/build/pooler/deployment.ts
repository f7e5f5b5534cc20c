import { createHash } from "node:crypto";
import { secretNames } from "../../api/cluster-facts.ts";
import { paths, ports } from "../../api/constants.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type {
  Container,
  Deployment,
  DeploymentSpec,
  EnvVar,
  PodSpec,
  SecurityContext,
} from "../../api/generated/kubernetes.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { annotations, labels } from "../../api/labels.ts";
import { childNames } from "../../api/names.ts";
import { backendService, pgbouncerName, poolerName, poolerType, serviceVariable } from "../../api/pooler.ts";
import type { BuildContext } from "../context.ts";
import { present } from "../present.ts";
import { containerSecurityContext, seccompProfile } from "../security.ts";
import { poolerChildMetadata, poolerLabels } from "./metadata.ts";

/** The user and group of CloudNativePG's PgBouncer images. */
const imageUser = { runAsUser: 998, runAsGroup: 996, fsGroup: 996 } as const;
const bootstrapName = "bootstrap-controller";
const scratchMount = { name: "scratch-data", mountPath: paths.scratch } as const;

/** PgBouncer reads these only when it starts. */
const startParameters: readonly string[] = ["disable_pqexec", "listen_backlog", "pkt_buf", "track_extra_parameters"];

export function buildPoolerDeployment(
  pooler: Pooler,
  cluster: Cluster,
  image: string,
  context: BuildContext,
): Deployment & { spec: DeploymentSpec } {
  const { instances = 1, deploymentStrategy, template, pgbouncer } = pooler.spec;
  const atStart = startParameters.flatMap((name) =>
    pgbouncer.parameters?.[name] === undefined ? [] : [`${name}=${pgbouncer.parameters[name]}`],
  );
  const spec: DeploymentSpec = {
    replicas: instances,
    selector: { matchLabels: { [labels.poolerName]: poolerName(pooler) } },
    strategy: deploymentStrategy ?? {},
    template: {
      metadata: {
        labels: { ...template?.metadata?.labels, ...poolerLabels(pooler) },
        annotations: {
          ...template?.metadata?.annotations,
          ...(atStart.length > 0 ? { [annotations.startParameters]: atStart.join(" ") } : {}),
        },
      },
      spec: buildPodSpec(pooler, cluster, image, context),
    },
  };
  const hash = createHash("sha256")
    .update(JSON.stringify([spec, keepsPodSpec(pooler)]))
    .digest("hex");
  const metadata = poolerChildMetadata(pooler, { annotations: { [annotations.poolerSpecHash]: hash.slice(0, 16) } });
  return { apiVersion: "apps/v1", kind: "Deployment", metadata, spec };
}

/** Whether the user has frozen the pod template. */
export function keepsPodSpec(pooler: Pooler): boolean {
  return pooler.metadata.annotations?.[annotations.reconcilePodSpec] === "disabled";
}

function buildPodSpec(pooler: Pooler, cluster: Cluster, image: string, context: BuildContext): PodSpec {
  const given = (pooler.spec.template?.spec ?? { containers: [] }) as PodSpec;
  // Container settings would override those that the template gives the pod.
  const security = present<SecurityContext>({
    ...containerSecurityContext(cluster),
    ...(given.securityContext?.seccompProfile ? { seccompProfile: undefined } : {}),
  });
  const names = secretNames(cluster);
  const shared = (container: Container): Container => ({
    ...container,
    volumeMounts: [...(container.volumeMounts ?? []).filter((it) => it.mountPath !== paths.scratch), scratchMount],
    securityContext: { ...security, ...container.securityContext },
  });
  const podSecurity = { ...imageUser, runAsNonRoot: true, seccompProfile: seccompProfile(cluster) };
  return present<PodSpec>({
    ...given,
    serviceAccount: undefined,
    serviceAccountName: pooler.spec.serviceAccountName || poolerName(pooler),
    securityContext: context.securityContextConstraints
      ? given.securityContext
      : { ...podSecurity, ...given.securityContext },
    // The two Secrets are for templates that mount them.
    volumes: withMissing(given.volumes, [
      { name: "ca", secret: { secretName: names.serverCa } },
      { name: "server-tls", secret: { secretName: names.serverTls } },
      { name: scratchMount.name, emptyDir: {} },
    ]),
    initContainers: withContainer(given.initContainers, bootstrapName, (own) =>
      shared({
        resources: given.resources ?? {},
        ...own,
        image: context.operatorImageName,
        command: ["/manager", "bootstrap", paths.manager],
      }),
    ),
    containers: withContainer(given.containers, pgbouncerName, (own) =>
      shared({
        command: [paths.manager, "pgbouncer", "run"],
        readinessProbe: { timeoutSeconds: 5, tcpSocket: { port: ports.postgres } },
        ...own,
        image,
        ports: withForced(own.ports, [
          { name: pgbouncerName, containerPort: ports.postgres },
          { name: "metrics", containerPort: ports.poolerMetrics },
        ]),
        env: buildEnvironment(pooler, cluster, own.env),
      }),
    ),
  });
}

function buildEnvironment(pooler: Pooler, cluster: Cluster, given: readonly EnvVar[] = []): EnvVar[] {
  const type = poolerType(pooler);
  const service = backendService(cluster, type);
  const isDefault = !service || service === childNames(pooler.spec.cluster.name)[type];
  const forced: EnvVar[] = [
    { name: "NAMESPACE", value: pooler.metadata.namespace ?? "" },
    { name: "POOLER_NAME", value: poolerName(pooler) },
    { name: "METRICS_PORT_TLS", value: String(pooler.spec.monitoring?.tls?.enabled ?? false) },
    ...(isDefault ? [] : [{ name: serviceVariable(type), value: service }]),
  ];
  // With these, `psql` in the pod opens the admin console.
  return withMissing(withForced(given, forced), [
    { name: "PGUSER", value: pgbouncerName },
    { name: "PGDATABASE", value: pgbouncerName },
    { name: "PGHOST", value: paths.socketDir },
    { name: "PSQL_HISTORY", value: `${paths.tmp}/.psql_history` },
  ]);
}

function withContainer(
  given: readonly Container[] | undefined,
  name: string,
  complete: (container: Container) => Container,
): Container[] {
  return withMissing(given, [{ name }]).map((it) => (it.name === name ? complete(it) : it));
}

function withMissing<T extends { name?: string }>(given: readonly T[] | undefined, defaults: readonly T[]): T[] {
  return [...(given ?? []), ...defaults.filter(({ name }) => !given?.some((it) => it.name === name))];
}

/** The user's other fields of an entry stay, such as a port's `hostPort`. */
function withForced<T extends { name?: string }>(given: readonly T[] | undefined, forced: readonly T[]): T[] {
  return withMissing(given, forced).map((entry) => {
    const ours = forced.find((it) => it.name === entry.name);
    return ours ? present<T>({ ...entry, valueFrom: undefined, ...ours }) : entry;
  });
}
