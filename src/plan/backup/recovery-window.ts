import type { ClusterStatus } from "../cluster/conditions.ts";
import { formatSeconds } from "../cluster/timestamps.ts";

/** What can be restored by backups of one method. Milliseconds since the epoch; `undefined` = nothing. */
export interface MethodWindow {
  method: string;
  firstRecoverabilityPointMs: number | undefined;
  lastSuccessfulBackupMs: number | undefined;
}

/** The Cluster's record of what can be restored, with one method's part replaced; the same object when nothing changes. */
export function withRecoveryWindow(status: ClusterStatus, window: MethodWindow): ClusterStatus {
  const replaced = (before: Record<string, string> | undefined, ms: number | undefined) => {
    const { [window.method]: _old, ...others } = before ?? {};
    return ms === undefined ? others : { ...before, [window.method]: formatSeconds(new Date(ms)) };
  };
  const first = replaced(status.firstRecoverabilityPointByMethod, window.firstRecoverabilityPointMs);
  const last = replaced(status.lastSuccessfulBackupByMethod, window.lastSuccessfulBackupMs);
  const after = { ...status };
  setOrDelete(after, "firstRecoverabilityPointByMethod", Object.keys(first).length > 0 ? first : undefined);
  setOrDelete(after, "lastSuccessfulBackupByMethod", Object.keys(last).length > 0 ? last : undefined);
  // Texts of one form and zone sort as the times do.
  setOrDelete(after, "firstRecoverabilityPoint", Object.values(first).sort()[0]);
  setOrDelete(after, "lastSuccessfulBackup", Object.values(last).sort().at(-1));
  return JSON.stringify(after) === JSON.stringify(status) ? status : after;
}

function setOrDelete<K extends keyof ClusterStatus>(
  status: ClusterStatus,
  key: K,
  value: ClusterStatus[K] | undefined,
) {
  if (value === undefined) delete status[key];
  else status[key] = value;
}
