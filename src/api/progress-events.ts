import { cnpgApiVersion } from "./constants.ts";
import type { ObjectMeta } from "./generated/kubernetes.ts";

/** Reason of the events that say how far a copy is: on a Backup, and on a Cluster that is being restored. */
export const progressReasons = { Backup: "BackupProgress", Cluster: "RestoreProgress" } as const;

/** The arguments of `EventSink.record` for one report. */
export function progressEvent(
  kind: keyof typeof progressReasons,
  { namespace = "", name = "", uid = "" }: ObjectMeta,
  message: string,
): [
  target: { apiVersion: string; kind: string; namespace: string; name: string; uid: string },
  event: { type: "Normal"; reason: string; message: string },
] {
  return [
    { apiVersion: cnpgApiVersion, kind, namespace, name, uid },
    { type: "Normal", reason: progressReasons[kind], message },
  ];
}
