// PostgreSQL gives up on the archive two seconds into a shutdown. The instance manager finishes the job (ADR 0020).
import { link } from "node:fs/promises";
import { checkSegmentBytes, parseWalHeader, walHeaderBytes } from "../../barman/wal-header.ts";
import { createBulkFiles } from "../../files/bulk-files.ts";
import { archivesWal } from "../../plan/instance/inherited-wal.ts";
import { ownArchive } from "../../plan/instance/wal-sources.ts";
import { parseWalSegment } from "../../postgres/wal-name.ts";
import { sharedTick } from "../../runtime/shared-tick.ts";
import { within } from "../../runtime/within.ts";
import type { InstanceContext } from "../instance-context.ts";
import { tryArchive } from "./former-wal.ts";
import { listByStatus, setStatus, statusPath } from "./wal-folder.ts";
import type { InTreeWal } from "./wal-sources.ts";

/** How long a terminating pod retries an archive that takes nothing. */
const patienceMs = 20_000;
const pauseMs = 1_000;
const refreshMs = 60_000;

/** Once there is a successor, it archives what it received, and the rest may have diverged. */
function isArchiver({ state: { cluster }, settings }: InstanceContext): boolean {
  return cluster !== undefined && archivesWal(cluster) && cluster.status?.currentPrimary === settings.podName;
}

/** Archives the waiting files of a stopped server until none is left, the archive keeps failing, or `isDue` turns false. */
async function drain(context: InstanceContext, isDue: () => boolean): Promise<void> {
  const { clock, paths, logger } = context;
  for (const name of await listByStatus(context, "ready")) {
    const endMs = clock.monotonicMs() + patienceMs;
    while (!(await archiveWhile(context, `${paths.pgWal}/${name}`, isDue))) {
      if (!isDue()) return;
      if (clock.monotonicMs() > endMs) {
        logger.error("PostgreSQL has stopped with WAL that is only on its volume", { firstUnarchived: name });
        return;
      }
      await clock.sleep(pauseMs);
    }
    await setStatus(context, name, "done");
  }
}

async function archiveWhile(context: InstanceContext, path: string, isDue: () => boolean): Promise<boolean> {
  let upload: Promise<boolean> | undefined;
  while (isDue()) {
    upload ??= tryArchive(context, path);
    const archived = await within(context.clock, pauseMs, upload, undefined);
    if (archived !== undefined) return archived;
  }
  return false;
}

/** Call when the pod ends, after PostgreSQL has stopped and the Lease is released. */
export async function archiveFinalWal(context: InstanceContext): Promise<void> {
  if (!isArchiver(context) || context.state.silentVolumes) return;
  try {
    if (context.state.clusterDeleted) await queueOpenSegment(context);
    await drain(context, () => isArchiver(context));
  } catch (error) {
    context.logger.error("The last WAL could not be archived", { error });
  }
}

/**
 * The Lease goes with the Cluster, which can turn the stop into an immediate one that leaves commits in an open segment.
 * The volume goes too, so that segment is archived as `.partial`.
 */
async function queueOpenSegment(context: InstanceContext): Promise<void> {
  const { data, files, paths } = context;
  const { state, redoWalFile = "" } = await data.control();
  if (state === "shut down" || data.knownRole !== "primary") return;
  const closed = new Set([...(await listByStatus(context, "done")), ...(await listByStatus(context, "ready"))]);
  for (const name of await files.list(paths.pgWal)) {
    if (!parseWalSegment(name) || name < redoWalFile || closed.has(name) || closed.has(`${name}.partial`)) continue;
    const path = `${paths.pgWal}/${name}`;
    const source = await createBulkFiles().open(path);
    const head = await source.read(0, walHeaderBytes).finally(() => source.close());
    // Preallocated and recycled files follow the open segment.
    if (!parseWalHeader(head) || checkSegmentBytes(name, source.state.size, head) !== null) return;
    await link(path, `${path}.partial`);
    await files.writeAtomic(statusPath(context, `${name}.partial`, "ready"), "", 0o600);
  }
}

/** Archives for a fenced primary, and keeps the in-tree credentials at hand for a stop during which the Secret is gone. */
export async function followFinalWal(
  context: InstanceContext,
  deps: { isDown: () => boolean; inTree: () => Promise<InTreeWal> },
  signal: AbortSignal,
): Promise<void> {
  const { clock, state, logger } = context;
  const isFenced = () => state.fenced && !state.stopping && deps.isDown() && isArchiver(context);
  let refreshAtMs = 0;
  while (!signal.aborted) {
    await sharedTick(clock, signal);
    try {
      if (isFenced()) await drain(context, isFenced);
      const archive = state.cluster && ownArchive(state.cluster);
      if (!archive || !isArchiver(context) || clock.monotonicMs() < refreshAtMs) continue;
      refreshAtMs = clock.monotonicMs() + refreshMs;
      await (await deps.inTree()).places.describe(archive);
    } catch (error) {
      logger.debug("Could not prepare to archive the last WAL", { error });
    }
  }
}
