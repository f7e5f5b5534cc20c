// A replica cluster is promoted wherever its replay stands. Afterwards this reports WAL of the source that was left behind.

import { isReplicaCluster } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import { formatLsn } from "../../postgres/lsn.ts";
import {
  defaultWalSegmentBytes,
  formatHistoryName,
  formatWalSegment,
  walSegmentOfLsn,
} from "../../postgres/wal-name.ts";
import { sharedTick } from "../../runtime/shared-tick.ts";
import { reportRecovery } from "../bootstrap/report-recovery.ts";
import type { InstanceContext } from "../instance-context.ts";
import { withSession } from "../local-sql.ts";
import { newestTimeline } from "./wal-folder.ts";
import type { WalRequests } from "./wal-requests.ts";

const tickMs = 500;

/** Watches for the promotion of a replica cluster until the signal aborts. The promotion never waits for this. */
export async function followReplicaPromotion(
  context: InstanceContext,
  archive: Pick<WalRequests, "survey">,
  signal: AbortSignal,
): Promise<void> {
  const { clock, state, data, settings, logger } = context;
  /** The Cluster as a replica: the promoted one may no longer name its source. */
  let replica: Cluster | undefined;
  while (!signal.aborted) {
    const isReplica = replica !== undefined || !state.cluster || isReplicaCluster(state.cluster);
    await (isReplica ? clock.sleep(tickMs, signal).catch(() => undefined) : sharedTick(clock, signal));
    const { cluster } = state;
    if (!cluster) continue;
    if (isReplicaCluster(cluster)) replica = data.knownRole === "standby" ? cluster : undefined;
    else if (cluster.status?.targetPrimary !== settings.podName) replica = undefined;
    if (!replica || data.knownRole !== "primary" || !(await hasLeftRecovery(context))) continue;
    const designated = readingSourceOnly(replica, settings.podName);
    replica = undefined;
    const message = await findLeftWal(context, archive, designated).catch(
      (error: unknown) =>
        `The replica cluster was promoted, and its source's archive could not be checked for later WAL: ${error}`,
    );
    if (message === undefined) continue;
    logger.warning(message);
    await reportRecovery(context, cluster, { reason: "PromotedBeforeEndOfArchive", message });
  }
}

/** The Cluster, changed so that this pod restores from the source's archive and from no other. */
function readingSourceOnly({ spec, status, ...rest }: Cluster, podName: string): Cluster {
  const externalClusters = (spec.externalClusters ?? []).filter(({ name }) => name === spec.replica?.source);
  return { ...rest, spec: { ...spec, plugins: [], externalClusters }, status: { ...status, currentPrimary: podName } };
}

/** PostgreSQL removes standby.signal before it writes the new history file. */
async function hasLeftRecovery(context: InstanceContext): Promise<boolean> {
  const query = "SELECT 1 WHERE NOT pg_is_in_recovery()";
  return (await withSession(context, "postgres", (session) => session.query(query)).catch(() => [])).length > 0;
}

async function findLeftWal(
  context: InstanceContext,
  archive: Pick<WalRequests, "survey">,
  replica: Cluster,
): Promise<string | undefined> {
  const left = (await newestTimeline(context)).history.at(-1);
  if (!left) return undefined;
  const { timeline, switchPoint } = left;
  const { walSegmentBytes = defaultWalSegmentBytes } = await context.data.control();
  const segment = formatWalSegment(walSegmentOfLsn(timeline, switchPoint, walSegmentBytes));
  const survey = await archive.survey({ segment, start: segment, timeline }, replica);
  // A token proves that the source stopped here.
  const isControlled = Boolean(context.state.cluster?.spec.replica?.promotionToken);
  const later = survey?.later ?? survey?.newer?.segment ?? (survey?.present && !isControlled ? segment : undefined);
  if (!survey || later === undefined) return undefined;
  // Replay stops before a record that continues in a missing segment.
  const next = walSegmentOfLsn(timeline, switchPoint + BigInt(walSegmentBytes), walSegmentBytes);
  const needed = survey.present ? formatWalSegment(next) : segment;
  const history = survey.newer && !survey.newer.announced ? formatHistoryName(timeline + 1) : undefined;
  const missing = history ?? (survey.later && survey.later.slice(0, 24) > needed ? needed : undefined);
  return (
    `The replica cluster was promoted at ${formatLsn(switchPoint)} in WAL segment ${segment}, but its source's archive has ` +
    `later WAL (${later}), whose commits are not in this cluster${missing ? `; ${missing} is missing from that archive` : ""}`
  );
}
