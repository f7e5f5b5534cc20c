// A resize that Kubernetes has accepted and not finished.
import type { PersistentVolumeClaim, Pod } from "../../api/generated/kubernetes.ts";
import { annotations } from "../../api/labels.ts";
import { parseResizeNote } from "../../api/volume-growth.ts";
import { refTo } from "./actions.ts";
import type { Pass } from "./pass.ts";
import { claimNames } from "./pods.ts";

/** A resize that reports no error is waited for this long before it is reported, in milliseconds. */
export const slowResizeMs = 300_000;

/** How cloud disks say that they were modified too recently. */
const coolDown = /modification ?(rate|state|limit)|optimizing|between modifications|rate.?limit|too (many|frequent)/i;

function condition(volume: PersistentVolumeClaim, ...types: string[]) {
  return volume.status?.conditions?.find((it) => types.includes(it.type) && it.status === "True");
}

/** What holds the resize up, with the remedy; `undefined` while it merely takes its time. */
export function findResizeTrouble(volume: PersistentVolumeClaim, hasPod: boolean, now: Date): string | undefined {
  const { name } = volume.metadata;
  const subject = `PVC ${name} has not grown to ${volume.spec?.resources?.requests?.["storage"]}`;
  const error = condition(volume, "ControllerResizeError", "NodeResizeError");
  const said = (error?.message ?? "no reason given").slice(0, 400);
  if (error && coolDown.test(said))
    return `${subject}: the provider limits how often it is modified. Kubernetes retries; a larger step needs fewer resizes (${said})`;
  if (/Infeasible|Failed/.test(volume.status?.allocatedResourceStatuses?.["storage"] ?? ""))
    return `${subject}: the storage cannot provide that size. Lower max, then the PVC's request (${said})`;
  if (error) return `${subject}: the resize fails, and Kubernetes retries it (${said})`;
  const pending = condition(volume, "FileSystemResizePending");
  const since = (pending ?? condition(volume, "Resizing"))?.lastTransitionTime ?? parseResizeNote(volume).requestedAt;
  if (!(now.getTime() - Date.parse(since ?? "") >= slowResizeMs)) return undefined;
  if (!pending) return `${subject}: kubectl describe pvc ${name} shows what the storage driver waits for`;
  return hasPod ? `${subject}: its driver may resize file systems only offline. Restart the instance` : undefined;
}

/** The kubelet grows a file system when it next syncs the pod, up to 90 s later. A change of the pod makes it sync at once. */
export function planKubeletPrompt(pass: Pass, pod: Pod): void {
  const claims = claimNames(pod.spec);
  const sizes = pass.observed.volumes
    .filter((it) => claims.includes(it.metadata.name ?? "") && condition(it, "FileSystemResizePending"))
    .map((it) => `${it.metadata.name}=${it.spec?.resources?.requests?.["storage"]}`)
    .join(",");
  if (sizes === "" || pod.metadata.deletionTimestamp || pod.metadata.annotations?.[annotations.resize] === sizes)
    return;
  const patch = { metadata: { annotations: { [annotations.resize]: sizes } } };
  const reason = `file systems wait for the kubelet: ${sizes}`;
  pass.actions.push({ kind: "patch", target: refTo(pod), patch, bestEffort: true, reason });
}
