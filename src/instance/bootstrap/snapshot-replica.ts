import { dirname } from "node:path";
import type { Cluster } from "../../api/generated/cluster.ts";
import { controlPoint, findDivergence } from "../../postgres/copy-lineage.ts";
import { mySlotName, writeStandbyOverride } from "../configuration/configuration-files.ts";
import { catchUpMarker } from "../data/catch-up.ts";
import type { InstanceContext } from "../instance-context.ts";
import { keptPrefix } from "../reconcile/kept-wal.ts";
import { identifyServer } from "../reconcile/source-server.ts";
import { findUnusableData } from "../reconcile/unusable-data.ts";
import { reachPrimary } from "./join.ts";

/** Turns restored snapshots into a standby of the running cluster; throws if they cannot follow its primary. */
export async function prepareSnapshotReplica(context: InstanceContext, cluster: Cluster): Promise<void> {
  const { files, paths, data, settings } = context;
  const unusable = await findUnusableData(context);
  if (unusable) throw new Error(`the snapshot is incomplete or damaged: ${unusable.reason}`);
  const copy = controlPoint(await data.control());
  if (!copy) throw new Error("the snapshot's control file names no checkpoint");
  const host = await reachPrimary(context, cluster);
  const primary = await identifyServer(context, { host, port: settings.primaryPort, timeline: copy.timeline });
  const divergence = findDivergence(copy, { ...primary, position: primary.position ?? 0n }, primary.switchPoint);
  if (divergence) throw new Error(`the snapshot cannot follow the primary: ${divergence}`);
  // The instance that was copied still has this WAL, and archives it.
  const volume = dirname(paths.pgData);
  for (const name of await files.list(volume)) {
    if (name.startsWith(keptPrefix)) await files.remove(`${volume}/${name}`, { recursive: true });
  }
  await files.writeAtomic(catchUpMarker(context), "", 0o600);
  await writeStandbyOverride(context, { slotName: mySlotName(context, cluster) });
  await files.writeAtomic(paths.standbySignal, "", 0o600);
}
