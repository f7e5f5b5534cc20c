import type { Pooler } from "../../api/generated/pooler.ts";
import { labels } from "../../api/labels.ts";
import { poolerName } from "../../api/pooler.ts";
import { buildMetricsEndpoint, type PodMonitor } from "../monitoring.ts";
import { poolerChildMetadata } from "./metadata.ts";

export function buildPoolerPodMonitor(pooler: Pooler, caSecret: string): PodMonitor {
  const name = poolerName(pooler);
  return {
    apiVersion: "monitoring.coreos.com/v1",
    kind: "PodMonitor",
    metadata: poolerChildMetadata(pooler),
    spec: {
      selector: { matchLabels: { [labels.poolerName]: name, [labels.podRole]: "pooler" } },
      podMetricsEndpoints: [buildMetricsEndpoint(pooler.spec.monitoring, caSecret, name)],
    },
  };
}
