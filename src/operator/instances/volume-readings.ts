import type { Pod } from "../../api/generated/kubernetes.ts";
import { parseVolumeUsage, volumeUsagePath } from "../../api/volume-usage.ts";
import type { ObservedUsage } from "../../plan/cluster/observed.ts";
import { RefusedCallError, type StatusClient } from "./status-client.ts";

/** Asks an instance how full its volumes are. Never rejects. */
export async function readVolumeUsage(
  client: Pick<StatusClient, "call">,
  pod: Pod,
  serverCa: string | undefined,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<ObservedUsage> {
  try {
    const body = await client.call(pod, serverCa, { method: "GET", path: volumeUsagePath, timeoutMs }, signal);
    return parseVolumeUsage(body) ?? "unknown";
  } catch (error) {
    return error instanceof RefusedCallError && error.body.startsWith("404 ") ? "unsupported" : "unknown";
  }
}
