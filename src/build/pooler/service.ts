import { ports } from "../../api/constants.ts";
import type { Service, ServicePort, ServiceSpec } from "../../api/generated/kubernetes.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { labels } from "../../api/labels.ts";
import { pgbouncerName, poolerName } from "../../api/pooler.ts";
import { noteSpec } from "../services.ts";
import { poolerChildMetadata } from "./metadata.ts";

const defaultPort: ServicePort = { name: pgbouncerName, protocol: "TCP", port: ports.postgres };

/** The port of a pooler's Service that clients connect to. */
export function poolerServicePort({ serviceTemplate }: Pooler["spec"]): ServicePort {
  const given = (serviceTemplate?.spec?.ports ?? []) as ServicePort[];
  return given.find((it) => it.name === pgbouncerName) ?? given.find((it) => it.port === ports.postgres) ?? defaultPort;
}

export function buildPoolerService(pooler: Pooler): Service {
  const { metadata, spec } = pooler.spec.serviceTemplate ?? {};
  const given = (spec ?? {}) as ServiceSpec;
  const main = poolerServicePort(pooler.spec);
  const all = [...new Set([...(given.ports ?? []), main])];
  return noteSpec({
    apiVersion: "v1",
    kind: "Service",
    metadata: poolerChildMetadata(pooler, metadata),
    spec: {
      type: "ClusterIP",
      ...given,
      ports: all.map((it) => (it === main ? { targetPort: pgbouncerName, ...it } : it)),
      selector: { [labels.poolerName]: poolerName(pooler) },
    },
  });
}
