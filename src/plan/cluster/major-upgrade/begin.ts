// Whether a major upgrade may begin. Until it does, the cluster runs and heals on its old version.
import { isBackupExecuting } from "../../../api/backup-phases.ts";
import { clusterName, followsSource } from "../../../api/cluster-facts.ts";
import type { Cluster } from "../../../api/generated/cluster.ts";
import { annotations } from "../../../api/labels.ts";
import { isFenced, parseFencing } from "../../../api/markers.ts";
import { phases } from "../../../api/phases.ts";
import { existsIn, isKnownMajor, pgSettings } from "../../../schema/checks/pg-settings.ts";
import { archivesWal } from "../../instance/inherited-wal.ts";
import { findCondition } from "../conditions.ts";
import { confirmedProblem, reportHealth } from "../health.ts";
import { isAskedToHibernate } from "../hibernation.ts";
import { type ImageInfo, resolveImage } from "../image.ts";
import { isPrimaryWell } from "../instance-jobs.ts";
import { draftCluster, flushStatus, type Pass, recordEvent, setPhase, type Wait } from "../pass.ts";
import { crashingContainer } from "../pods.ts";
import { hasFailedBefore } from "./attempt.ts";

export function planMajorUpgradeStart(pass: Pass): Wait | null {
  const { cluster, status } = pass;
  // The standbys of the last upgrade are still to be replaced.
  if (status.targetPgDataImageInfo) return null;
  const resolved = resolveImage(cluster, pass.observed);
  const from = status.pgDataImageInfo?.majorVersion;
  const isWanted = resolved.kind === "resolved" && from !== undefined && resolved.info.majorVersion > from;
  const target = isWanted ? resolved.info : undefined;
  if (target && hasFailedBefore(cluster, target)) return null;
  forgetFailure(pass);
  const obstacles = target ? [...findUpgradeObstacles(draftCluster(pass), target), ...runningBackups(pass)] : [];
  const messages = obstacles.map((it) => `The upgrade to PostgreSQL ${target?.majorVersion} waits: ${it}`);
  reportHealth(pass, "MajorUpgradeBlocked", messages);
  if (!target || obstacles.length > 0 || isAskedToHibernate(pass) || !mayStop(pass)) return null;
  const because = `Upgrading cluster to major version ${target.majorVersion}`;
  pass.status = { ...pass.status, targetPgDataImageInfo: target };
  setPhase(pass, phases.majorUpgrade, because);
  flushStatus(pass, because);
  recordEvent(pass, "Normal", "MajorUpgradeStarted", because);
  return { requeueAfterMs: 100, because };
}

function forgetFailure(pass: Pass): void {
  if (confirmedProblem(pass, "MajorUpgradeFailed")) reportHealth(pass, "MajorUpgradeFailed", []);
  if (pass.cluster.metadata.annotations?.[annotations.failedMajorUpgrade] === undefined) return;
  const patch = { metadata: { annotations: { [annotations.failedMajorUpgrade]: null } } };
  pass.actions.push({ kind: "patchCluster", patch, reason: "the upgrade that failed is no longer asked for" });
}

/** Only the primary's data survives, so it must be known to be the best. A lone one may crash because it is converted already. */
function mayStop(pass: Pass): boolean {
  const { pods } = pass.observed;
  const isLone = pass.status.instances === 1 && Boolean(pass.status.currentPrimary);
  return isPrimaryWell(pass) || (isLone && pods.some(crashingContainer));
}

/** What in the Cluster keeps an upgrade from beginning, each with its remedy. */
export function findUpgradeObstacles(cluster: Cluster, { majorVersion }: Pick<ImageInfo, "majorVersion">): string[] {
  const { status = {} } = cluster;
  const obstacles: string[] = [];
  if (majorVersion < 16) obstacles.push("major upgrades are only supported to version 16 or higher");
  if (followsSource(cluster)) {
    obstacles.push("a replica cluster cannot be upgraded in place. Upgrade its source, then create this cluster again");
  }
  const fenced = (status.instanceNames ?? []).filter((name) => isFenced(parseFencing(cluster), name));
  if (fenced.length > 0) {
    obstacles.push(`${fenced.join(", ")} is fenced. Remove the annotation ${annotations.fencedInstances}`);
  }
  if (archivesWal(cluster) && findCondition(status, "ContinuousArchiving")?.status === "False") {
    obstacles.push("WAL archiving fails, and the old WAL would be lost. See the condition ContinuousArchiving");
  }
  const removed = Object.keys(cluster.spec.postgresql?.parameters ?? {}).filter((name) => {
    const forms = pgSettings().get(name.toLowerCase());
    return isKnownMajor(majorVersion) && forms?.every((form) => !existsIn(form, majorVersion));
  });
  if (removed.length > 0) obstacles.push(`it has no parameter ${removed.join(", ")}. Edit spec.postgresql.parameters`);
  return obstacles;
}

function runningBackups({ cluster, observed }: Pass): string[] {
  return [...observed.backups.values()]
    .filter(({ spec, status }) => spec.cluster.name === clusterName(cluster) && isBackupExecuting(status?.phase))
    .map(({ metadata }) => `Backup ${metadata.name} is running. The upgrade begins when it has ended`);
}
