import type { Pod } from "../../api/generated/kubernetes.ts";
import { withDefaultCpu } from "../../build/default-cpu.ts";
import { resources } from "../../kube/resources.ts";
import { isKubeError, type KubeApi } from "../../ports/kube-api.ts";

/**
 * Creates a pod with the default CPU request, unless admission gives it a request or refuses ours.
 * The pod's recorded spec does not hold the default, so it never causes a rollout.
 */
export async function createWithDefaultCpu(api: KubeApi, pod: Pod, signal: AbortSignal): Promise<Pod> {
  try {
    if (withDefaultCpu(pod, pod)) {
      const defaulted = withDefaultCpu(pod, await api.create(resources.pods, pod, { signal, dryRun: true }));
      if (defaulted) return await api.create(resources.pods, defaulted, { signal });
    }
  } catch (error) {
    if (!isKubeError(error, "forbidden", "invalid", "other")) throw error;
  }
  return api.create(resources.pods, pod, { signal });
}
