import { isBackupDone } from "../../api/backup-phases.ts";
import { enabledPlugins } from "../../api/cluster-facts.ts";
import type { Backup } from "../../api/generated/backup.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import { annotations } from "../../api/labels.ts";
import {
  type BackupDecision,
  isTakingSnapshots,
  type ObservedBackup,
  planBackup,
} from "../../plan/backup/plan-backup.ts";
import { backupMethod } from "../../plan/backup/prerequisites.ts";
import type { HookVerdict } from "../../plan/cluster/observed-plugins.ts";
import { hookPauseMs } from "../../plan/cluster/plugins.ts";
import type { Logger } from "../../ports/logger.ts";
import { type ReconcileResult, TerminalError } from "../../runtime/controller.ts";
import type { ClusterObserver } from "../cluster/observe.ts";
import type { StatusClient } from "../instances/status-client.ts";
import { annotate, type BackupWriteOptions, fail, record, writeStatus } from "./backup-writes.ts";
import { noteBackupStarted } from "./cluster-condition.ts";
import { findMissingClass } from "./snapshot/missing-class.ts";
import { passOverSnapshots } from "./snapshot/snapshot-pass.ts";
import type { BackupStarter } from "./start-backup.ts";

export interface BackupReconcilerOptions extends BackupWriteOptions {
  client: Pick<StatusClient, "call">;
  observer: Pick<ClusterObserver, "poll">;
  starter: BackupStarter;
  /** The hooks of the cluster's plugins. */
  hooks(
    stage: "pre" | "post",
    objects: { cluster: Cluster; backup: Backup },
    signal: AbortSignal,
  ): Promise<HookVerdict>;
  /** What is wrong with a definition, as the webhooks would say it. */
  validate(backup: Backup): string | null;
  volumeSnapshots: boolean;
}

/** How soon a backup that was just started is looked at again, in milliseconds. */
const startedPauseMs = 30_000;

/** One pass over one Backup (reference: backups §4.3). */
export function createBackupReconciler(options: BackupReconcilerOptions) {
  return async (key: string, signal: AbortSignal, { logger }: { logger: Logger }): Promise<ReconcileResult> => {
    const [namespace = "", name = ""] = key.split("/");
    const backup = options.stores.backups.get({ namespace, name });
    // Most Backups have ended: nobody need be asked about them.
    if (!backup || isBackupDone(backup.status?.phase)) {
      if (backup) options.starter.forget(backup);
      return {};
    }
    const cluster = options.stores.clusters.get({ namespace, name: backup.spec.cluster.name });
    const observed = await observe(options, backup, cluster, signal);
    const decision = planBackup(backup, observed, new Date(options.clock.now()));
    logger.debug("Backup decided", { decision: decision.kind, because: "because" in decision ? decision.because : "" });
    return await execute(options, { backup, cluster, observed, decision, logger, signal });
  };
}

async function observe(
  options: BackupReconcilerOptions,
  backup: Backup,
  cluster: Cluster | undefined,
  signal: AbortSignal,
): Promise<ObservedBackup> {
  return {
    invalid: options.validate(backup),
    cluster,
    backups: options.stores.backups.list(backup.metadata.namespace),
    instances: cluster && !isTakingSnapshots(backup) ? await options.observer.poll(cluster, signal) : [],
    start: options.starter.known(backup),
    volumeSnapshots: options.volumeSnapshots,
  };
}

interface Step {
  backup: Backup;
  cluster: Cluster | undefined;
  observed: ObservedBackup;
  decision: BackupDecision;
  logger: Logger;
  signal: AbortSignal;
}

async function execute(options: BackupReconcilerOptions, step: Step): Promise<ReconcileResult> {
  const { backup, cluster, decision, logger, signal } = step;
  switch (decision.kind) {
    case "leave": {
      const verdict =
        cluster && decision.taken ? await runHooks(options, "pre", { cluster, backup }, signal) : undefined;
      if (verdict?.kind === "requeue") return { requeueAfterMs: hookPauseMs(verdict) };
      return decision.requeueAfterMs === undefined ? {} : { requeueAfterMs: decision.requeueAfterMs };
    }
    case "ask":
      logger.info("Telling a pod of a backup whose start was claimed before", {
        pod: decision.pod,
        because: decision.because,
      });
      return cluster ? await ask(options, step, cluster, backup, decision.pod) : {};
    case "wait":
      if (decision.event) record(options, backup, decision.event);
      await writeStatus(options, backup, decision.status, signal);
      return { requeueAfterMs: decision.requeueAfterMs };
    case "refuse":
      await writeStatus(options, backup, decision.status, signal);
      throw new TerminalError(decision.because);
    case "fail":
      if (decision.event) record(options, backup, decision.event);
      if (decision.alias) record(options, backup, decision.alias);
      await fail(options, backup, cluster, decision.message, signal);
      return {};
    case "snapshots":
      return await passOverSnapshots(options, { backup, cluster, signal }, logger);
    case "start":
      return cluster ? await start(options, step, cluster, decision) : {};
  }
}

async function start(
  options: BackupReconcilerOptions,
  step: Step,
  cluster: Cluster,
  decision: BackupDecision & { kind: "start" },
): Promise<ReconcileResult> {
  const { backup, signal } = step;
  if (backupMethod(backup) === "volumeSnapshot") {
    const message = await findMissingClass(options.api, cluster, decision.pod, signal);
    if (message !== null) return execute(options, { ...step, decision: { kind: "fail", message } });
  }
  const verdict = await runHooks(options, "pre", { cluster, backup }, signal);
  if (verdict?.kind === "requeue") return { requeueAfterMs: hookPauseMs(verdict) };
  if (verdict?.kind === "terminate") return {};
  // Counted before it happens: an operator that ends in between has begun one too few, never one too many.
  const counted =
    decision.restarts === undefined
      ? backup
      : await annotate(options, backup, { [annotations.backupRestarts]: String(decision.restarts) }, signal, "decided");
  // An error of an earlier try, or of a definition that has been mended since, is over.
  const started = await writeStatus(options, counted, { ...decision.status, error: undefined }, signal);
  for (const event of decision.events) record(options, started, event);
  await noteBackupStarted(options, cluster, signal);
  if (backupMethod(backup) !== "volumeSnapshot") return ask(options, step, cluster, started, decision.pod);
  await runHooks(options, "post", { cluster, backup: started }, signal);
  // The next pass sees the Cluster as it was just written.
  return { requeueAfterMs: 1 };
}

/** How soon an answer that did not come is asked for again, in milliseconds. */
const unheardPauseMs = 10_000;

async function ask(
  options: BackupReconcilerOptions,
  { observed, logger, signal }: Step,
  cluster: Cluster,
  backup: Backup,
  pod: string,
): Promise<ReconcileResult> {
  const instance = observed.instances.find((it) => it.name === pod);
  const isOurs = instance?.kind === "answered" && instance.status.cnpgTs !== undefined;
  const answer = await options.starter.ask(backup, pod, { idempotent: isOurs, signal });
  switch (answer.kind) {
    case "refused":
      logger.error("The backup could not be started", { pod, reason: answer.reason });
      await fail(options, backup, cluster, answer.reason, signal);
      return {};
    case "unheard":
      logger.warning("No answer came to the start of a backup", { pod, reason: answer.reason });
      return { requeueAfterMs: unheardPauseMs };
    case "accepted": {
      if (!isOurs) {
        // The next operator must know that an instance manager that can't be asked twice was asked.
        const accepted = { [annotations.backupAccepted]: backup.status?.reconciliationStartedAt ?? "" };
        await annotate(options, backup, accepted, signal);
      }
      const verdict = await runHooks(options, "post", { cluster, backup }, signal);
      return { requeueAfterMs: verdict?.kind === "requeue" ? hookPauseMs(verdict) : startedPauseMs };
    }
  }
}

async function runHooks(
  options: BackupReconcilerOptions,
  stage: "pre" | "post",
  objects: { cluster: Cluster; backup: Backup },
  signal: AbortSignal,
): Promise<HookVerdict | undefined> {
  return enabledPlugins(objects.cluster).length > 0 ? options.hooks(stage, objects, signal) : undefined;
}
