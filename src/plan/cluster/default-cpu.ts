import type { PersistentVolumeClaim, Pod } from "../../api/generated/kubernetes.ts";
import { annotations } from "../../api/labels.ts";
import { defaultCpuRequest } from "../../build/default-cpu.ts";
import { refTo } from "./actions.ts";
import { type Pass, recordEvent } from "./pass.ts";
import { unschedulableMessage } from "./pods.ts";
import { dataVolume } from "./stale-standbys.ts";

/** Whether the next pod of this data volume may get the default CPU request. */
export function mayGetDefaultCpu(data: PersistentVolumeClaim): boolean {
  return data.metadata.annotations?.[annotations.noRoomForCpuRequest] === undefined;
}

/** Whether a pod may be unschedulable only because of the default CPU request. */
export function lacksRoomForDefaultCpu(pod: Pod): boolean {
  const isDefaulted = pod.metadata.annotations?.[annotations.defaultCpuRequest] !== undefined;
  return isDefaulted && (unschedulableMessage(pod)?.includes("Insufficient cpu") ?? false);
}

/**
 * The default CPU request must never keep an instance from running. A pod that it does not fit is noted on its data
 * volume, deleted in a later reconcile, and created without it. The note lasts for that one pod.
 */
export function planDefaultCpuFallback(pass: Pass): void {
  for (const pod of pass.observed.pods) {
    const { name = "", deletionTimestamp } = pod.metadata;
    const data = dataVolume(pass, name);
    if (!data || deletionTimestamp) continue;
    const lacksRoom = lacksRoomForDefaultCpu(pod);
    const isNoted = !mayGetDefaultCpu(data);
    const reason = `${name} ${lacksRoom ? "does not fit with the default CPU request" : "has its pod"}`;
    if (lacksRoom !== isNoted) {
      const patch = { metadata: { annotations: { [annotations.noRoomForCpuRequest]: lacksRoom ? "true" : null } } };
      pass.actions.push({ kind: "patch", target: refTo(data), patch, bestEffort: true, reason });
    } else if (lacksRoom) {
      // Pinned to its content: it may have been scheduled since.
      const target = refTo(pod, { content: true });
      pass.actions.push({ kind: "delete", target, propagation: "Background", bestEffort: true, reason });
      const message =
        `No node has ${defaultCpuRequest} of CPU left for pod ${name}; recreating it without a request. ` +
        "A busy node can starve it: free some CPU and set spec.resources.requests";
      recordEvent(pass, "Warning", "NoRoomForCpuRequest", message);
    }
  }
}
