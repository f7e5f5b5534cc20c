import type { Backup } from "../../../api/generated/backup.ts";
import { deadlineAnnotations } from "../../../api/volume-snapshot.ts";

const metadataKey = "cnpg_volumesnapshot";
const defaultMinutes = 10;

/**
 * Whether a failure that may pass is still put up with (reference: backups §5.6). If so, the status is to hold `pluginMetadata`,
 * which says since when.
 */
export function judgeRetry(
  backup: Backup,
  because: string,
  now: Date,
): { kind: "again"; pluginMetadata: Record<string, string> } | { kind: "fail"; message: string } {
  const noted = /"volumeSnapshotFirstFailure": ?(\d+)/.exec(backup.status?.pluginMetadata?.[metadataKey] ?? "")?.[1];
  const seconds = Math.floor(now.getTime() / 1_000);
  const since = Math.min(seconds, Number(noted ?? seconds));
  const wishes = deadlineAnnotations.map((key) => Number.parseInt(backup.metadata.annotations?.[key] ?? "", 10));
  const minutes = wishes.find((it) => !Number.isNaN(it)) ?? defaultMinutes;
  if (seconds - since > minutes * 60) {
    return {
      kind: "fail",
      message: `deadline exceeded (${minutes} minutes, annotation ${deadlineAnnotations[0]}): ${because}`,
    };
  }
  return { kind: "again", pluginMetadata: { [metadataKey]: JSON.stringify({ volumeSnapshotFirstFailure: since }) } };
}
