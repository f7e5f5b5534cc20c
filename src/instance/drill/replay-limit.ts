import { parseLsn } from "../../postgres/lsn.ts";
import { parseWalSegment, walSegmentStart } from "../../postgres/wal-name.ts";
import type { InstanceContext } from "../instance-context.ts";

/** Tells which WAL files were written after a drill started. Replay would never catch up with a busy source otherwise. */
export function createReplayLimit(
  { data, files, paths }: InstanceContext,
  untilLsn: string | undefined,
): (name: string) => Promise<boolean> {
  const until = parseLsn(untilLsn ?? "");
  let segmentBytes: number | undefined;
  return async (name) => {
    const segment = parseWalSegment(name);
    if (until === undefined || !segment) return false;
    segmentBytes ??= (await data.tryControl())?.walSegmentBytes;
    if (segmentBytes === undefined || walSegmentStart(segment, segmentBytes) <= until) return false;
    // A backup that ended after the drill started gets the WAL that makes it consistent.
    if (await files.exists(`${paths.pgData}/backup_label`)) return false;
    return /^0\/0+$/.test((await data.tryControl())?.fields.get("Backup start location") ?? "");
  };
}
