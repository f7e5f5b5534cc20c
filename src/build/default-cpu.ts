import type { Container, Pod } from "../api/generated/kubernetes.ts";
import { annotations } from "../api/labels.ts";

/** Enough to renew the Lease and answer probes on a node whose other pods use all the CPU that they requested. */
export const defaultCpuRequest = "50m";

/**
 * The pod with a CPU request in each long-running container that has none; `undefined` when PostgreSQL has one already.
 * `admitted` is the same pod after admission, which may have added requests from limits, a LimitRange or a webhook.
 */
export function withDefaultCpu(pod: Pod, admitted: Pod): Pod | undefined {
  if (!pod.spec || !admitted.spec || admitted.spec.resources?.requests?.["cpu"] !== undefined) return undefined;
  const all = [...admitted.spec.containers, ...(admitted.spec.initContainers ?? [])];
  const bare = new Set(all.filter((it) => it.resources?.requests?.["cpu"] === undefined).map((it) => it.name));
  if (!bare.has("postgres")) return undefined;
  // Sidecars too: beside a container with a request, one without gets almost none of the pod's CPU time.
  const request = (it: Container): Container =>
    bare.has(it.name)
      ? { ...it, resources: { ...it.resources, requests: { ...it.resources?.requests, cpu: defaultCpuRequest } } }
      : it;
  const initContainers = pod.spec.initContainers?.map((it) => (it.restartPolicy === "Always" ? request(it) : it));
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      annotations: { ...pod.metadata.annotations, [annotations.defaultCpuRequest]: defaultCpuRequest },
    },
    spec: { ...pod.spec, containers: pod.spec.containers.map(request), ...(initContainers ? { initContainers } : {}) },
  };
}
