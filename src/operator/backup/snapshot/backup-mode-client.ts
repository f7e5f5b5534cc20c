import type { BackupModeData } from "../../../api/backup-mode.ts";
import type { ObservedBackupMode } from "../../../plan/backup/snapshot/steps.ts";
import type { InstanceCall } from "../../instances/instance-calls.ts";
import { type InstanceRequest, RefusedCallError } from "../../instances/status-client.ts";

/** Longer than an instance waits for its own server, in milliseconds. */
const timeoutMs = 15_000;

/** GET looks at the backup mode, POST starts and PUT ends it (reference: instance manager §6.4). Only a look has `data` to go by. */
export async function askBackupMode(
  call: InstanceCall,
  request: Pick<InstanceRequest, "method" | "body">,
  signal: AbortSignal,
): Promise<ObservedBackupMode> {
  try {
    const body = await call({ ...request, path: "/pg/mode/backup", timeoutMs }, signal);
    const { data, error } = JSON.parse(body) as {
      data?: Partial<BackupModeData>;
      error?: { code: string; message?: string };
    };
    return { kind: "read", data: data ?? {}, ...(error ? { error: error.message || error.code } : {}) };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof RefusedCallError && error.body.includes("ANOTHER_REQUEST_IN_PROGRESS"))
      return { kind: "busy" };
    return { kind: "unknown", reason: error instanceof Error ? error.message : String(error) };
  }
}
