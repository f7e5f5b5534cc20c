import { annotations } from "../../api/labels.ts";
import type { ResizeNote } from "../../api/volume-growth.ts";
import type { ClusterAction } from "../../plan/cluster/actions.ts";
import { isKubeError } from "../../ports/kube-api.ts";
import { isRefusal } from "./refusal.ts";

/**
 * Raises a claim's request; true when that was accepted. A refusal is noted on the claim instead, so that the next plan
 * reports it and pauses. A claim that has changed meanwhile is left to that plan too.
 */
export async function executeGrowth(
  { size, note }: ClusterAction & { kind: "growVolume" },
  patch: (change: Record<string, unknown>) => Promise<void>,
): Promise<boolean> {
  const noted = (it: ResizeNote) => ({ [annotations.resize]: JSON.stringify(it) });
  try {
    const metadata = { annotations: { ...noted(note), [annotations.grownTo]: size } };
    await patch({ metadata, spec: { resources: { requests: { storage: size } } } });
    return true;
  } catch (error) {
    if (isKubeError(error, "conflict", "notFound")) return false;
    if (!isRefusal(error)) throw error;
    await patch({ metadata: { annotations: noted({ ...note, refusal: error.message.slice(-400) }) } });
    return false;
  }
}
