import { dirname } from "node:path";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { InstanceContext } from "../instance-context.ts";
import { keptPrefix } from "../reconcile/kept-wal.ts";
import { readProgramMajor } from "./program-major.ts";
import { requestStatistics } from "./statistics.ts";
import { reachGoal, readUpgradeRecord, type StepHooks, slotPath, UpgradeRefusal } from "./volume.ts";

/**
 * Before PostgreSQL starts: an instance of the new version deletes the old data directory, and one of the old version takes the
 * upgrade back. Throws an `UpgradeRefusal` when this version must not run on the volume.
 */
export async function settleMajorUpgrade(
  context: InstanceContext,
  cluster: Cluster,
  failpoint?: StepHooks["failpoint"],
): Promise<void> {
  const { files, paths } = context;
  const record = await readUpgradeRecord(context);
  if (!record && !(await files.exists(slotPath(context, "data", "staged")))) return;
  const major = await readProgramMajor(context);
  const decided = cluster.status?.pgDataImageInfo?.majorVersion;
  if (major !== decided) {
    if (!record) return;
    throw new UpgradeRefusal(`this pod's image holds PostgreSQL ${major}, and status.pgDataImageInfo says ${decided}`);
  }
  if (major === record?.to) {
    await requestStatistics(context);
    // Under its usual name, WAL of the old system would be archived as the new one's.
    const volume = dirname(paths.pgData);
    for (const name of (await files.list(volume)).filter((it) => it.startsWith(keptPrefix)))
      await files.rename(`${volume}/${name}`, `${volume}/pg${record.from}_${name}`);
  }
  await reachGoal(context, { kind: "run", major }, { failpoint });
}
