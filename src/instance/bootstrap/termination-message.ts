import { writeFile } from "node:fs/promises";

/** Leaves a Job's error where the kubelet copies it into the pod's status. Does nothing outside a pod. */
export async function writeTerminationMessage(
  error: unknown,
  path = "/dev/termination-log",
  limit = 800,
): Promise<void> {
  const { code, message = String(error) } = (error ?? {}) as { code?: unknown; message?: string };
  // The error of a statement can quote SQL that came from a Secret.
  const text = /^(?!E)[0-9A-Z]{5}$/.test(String(code)) ? `an SQL statement failed with SQLSTATE ${code}` : message;
  await writeFile(path, text.slice(0, limit), { flag: "r+" }).catch(() => undefined);
}
