// A standby recycles WAL whether or not the primary has archived it. A local slot keeps that WAL for a promotion.

import { statfs } from "node:fs/promises";
import type { Cluster } from "../../api/generated/cluster.ts";
import { archivesWal, planArchiveSlot } from "../../plan/instance/inherited-wal.ts";
import { slotCopyPauseMs } from "../../plan/instance/slots.ts";
import { parseLsn } from "../../postgres/lsn.ts";
import { archiveSlotName } from "../../postgres/slots.ts";
import { parseWalFileName, walSegmentStart } from "../../postgres/wal-name.ts";
import { sharedTick } from "../../runtime/shared-tick.ts";
import type { InstanceContext } from "../instance-context.ts";
import { withSession } from "../local-sql.ts";
import type { Postmaster } from "../postmaster/postmaster.ts";
import { applySlotActions, readSlot } from "../reconcile/slots.ts";
import { querySource } from "../reconcile/source-server.ts";
import { newestTimeline } from "./wal-folder.ts";

const tickMs = 500;

/** Maintains the slot until the signal aborts. */
export async function followArchiveSlot(
  context: InstanceContext,
  postmaster: Pick<Postmaster, "isAccepting">,
  signal: AbortSignal,
): Promise<void> {
  const { clock, state, logger } = context;
  let last: { wanted: boolean; atMs: number } | undefined;
  while (!signal.aborted) {
    const mayWant = state.cluster && archivesWal(state.cluster) && context.data.knownRole !== "primary";
    await (mayWant ? clock.sleep(tickMs, signal).catch(() => undefined) : sharedTick(clock, signal));
    const { cluster } = state;
    if (!cluster || state.stopping) continue;
    const wanted = wantsSlot(context, cluster);
    const pauseMs = slotCopyPauseMs(cluster.spec.replicationSlots?.updateInterval);
    if (last?.wanted === wanted && (!wanted || clock.monotonicMs() - last.atMs < pauseMs)) continue;
    try {
      if (!(await postmaster.isAccepting())) continue;
      if (wanted) await readArchivePosition(context, signal);
      if (await updateSlot(context, wanted, signal)) last = { wanted, atMs: clock.monotonicMs() };
    } catch (error) {
      logger.debug("Could not update the slot for unarchived WAL", { error });
    }
  }
}

function wantsSlot({ data, settings }: InstanceContext, cluster: Cluster): boolean {
  return archivesWal(cluster) && data.knownRole === "standby" && cluster.status?.currentPrimary !== settings.podName;
}

/** PostgreSQL archives in order. An unreachable primary leaves the last known position in force. */
async function readArchivePosition(context: InstanceContext, signal: AbortSignal): Promise<void> {
  const source = { host: context.settings.primaryHost, port: context.settings.primaryPort, signal };
  const [row] = await querySource(context, source, "SELECT last_archived_wal FROM pg_stat_archiver").catch(() => []);
  const file = parseWalFileName(String(row?.["last_archived_wal"]));
  if (file && file.kind !== "history") context.state.archivedByPrimary = file;
}

const slotQuery = `
  SELECT slot_name, restart_lsn::text, pg_last_wal_replay_lsn()::text AS replayed, bytes_per_wal_segment
    FROM pg_control_init() LEFT JOIN pg_replication_slots ON slot_name = '${archiveSlotName}'`;

/** False when a slot that is no longer wanted is still there. */
async function updateSlot(context: InstanceContext, wanted: boolean, signal: AbortSignal): Promise<boolean> {
  const { bavail, bsize } = await statfs(context.paths.pgWal, { bigint: true });
  const known = context.state.archivedByPrimary;
  // A position on an older timeline may lie beyond the point where that timeline was left.
  const archived = known?.timeline === (await newestTimeline(context)).timeline ? known : undefined;
  return withSession(
    context,
    "postgres",
    async (session) => {
      const [row = {}] = await session.query(slotQuery);
      const actions = planArchiveSlot({
        wanted,
        slot: row["slot_name"] ? readSlot(row) : undefined,
        archived: archived && walSegmentStart(archived, Number(row["bytes_per_wal_segment"])),
        replayed: parseLsn(String(row["replayed"])) ?? 0n,
        freeBytes: bavail * bsize,
      });
      return (await applySlotActions(context, session, actions)) === 0 || wanted;
    },
    { signal },
  );
}
