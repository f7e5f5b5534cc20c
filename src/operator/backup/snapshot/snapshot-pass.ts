import { backupPhases } from "../../../api/backup-phases.ts";
import type { Backup } from "../../../api/generated/backup.ts";
import type { Cluster } from "../../../api/generated/cluster.ts";
import { annotations } from "../../../api/labels.ts";
import { resources } from "../../../kube/resources.ts";
import { judgeRetry } from "../../../plan/backup/snapshot/deadline.ts";
import { planSnapshots, snapshotNames } from "../../../plan/backup/snapshot/plan-snapshots.ts";
import { isOnline, type ObservedSnapshots, type SnapshotStep } from "../../../plan/backup/snapshot/steps.ts";
import { isKubeError } from "../../../ports/kube-api.ts";
import type { Logger } from "../../../ports/logger.ts";
import type { ReconcileResult } from "../../../runtime/controller.ts";
import { getOrUndefined } from "../../cluster/observe.ts";
import {
  callsTo,
  type InstanceCall,
  type InstanceCallOptions,
  observeControlData,
} from "../../instances/instance-calls.ts";
import { annotate, type BackupWriteOptions, fail, record, writeStatus } from "../backup-writes.ts";
import { noteBackupSucceeded } from "../cluster-condition.ts";
import { askBackupMode } from "./backup-mode-client.ts";
import { annotateCluster, noteSnapshotWindow } from "./snapshot-upkeep.ts";

type Options = BackupWriteOptions & InstanceCallOptions;

interface Pass {
  backup: Backup;
  /** `undefined` when it is gone, and only the storage is waited for. */
  cluster: Cluster | undefined;
  call: InstanceCall;
  signal: AbortSignal;
}

/** Snapshots wake their Backup; what happens in the instance, which may be stopped for it, has to be asked for. Milliseconds. */
const pauses = { instance: 2_000, storage: 10_000 } as const;

/** One pass over a Backup by volume snapshots that has started. */
export async function passOverSnapshots(
  options: Options,
  about: Omit<Pass, "call">,
  logger: Logger,
): Promise<ReconcileResult> {
  const { backup, cluster } = about;
  const call = cluster
    ? callsTo(options, cluster, backup.status?.instanceID?.podName ?? "")
    : () => Promise.reject(new Error("the cluster is gone"));
  const pass = { ...about, call };
  const step = planSnapshots(await observe(options, pass));
  logger.debug("Snapshots decided", { step: step.kind, because: "because" in step ? step.because : "" });
  await execute(options, pass, step);
  return { requeueAfterMs: backup.status?.phase === backupPhases.finalizing ? pauses.storage : pauses.instance };
}

async function observe(
  { api, stores, clock }: Options,
  { backup, cluster, call, signal }: Pass,
): Promise<ObservedSnapshots> {
  const { namespace = "" } = backup.metadata;
  const pod = stores.pods.get({ namespace, name: backup.status?.instanceID?.podName ?? "" });
  // Not from the store: it may be behind, and lacks a stranger's snapshot of the same name.
  const read = (name: string) => getOrUndefined(api.get(resources.volumeSnapshots, { namespace, name }, { signal }));
  const snapshots = (await Promise.all(snapshotNames({ backup, cluster, pod }).map(read))).filter(
    (it) => it !== undefined,
  );
  const needsInstance = backup.status?.phase !== backupPhases.finalizing;
  const unasked = { kind: "unknown", reason: "it was not asked" } as const;
  const mode =
    needsInstance && isOnline(backup, cluster) ? await askBackupMode(call, { method: "GET" }, signal) : unasked;
  const control = needsInstance ? await observeControlData(call, signal) : unasked;
  const claims = stores.persistentVolumeClaims.list(namespace);
  const primaryPod = stores.pods.get({ namespace, name: cluster?.status?.currentPrimary ?? "" });
  return { backup, cluster, pod, primaryPod, claims, snapshots, mode, control, now: new Date(clock.now()) };
}

async function execute(options: Options, pass: Pass, step: SnapshotStep): Promise<void> {
  const { backup, cluster, call, signal } = pass;
  const stop = { method: "PUT", body: { backupName: backup.metadata.name } } as const;
  switch (step.kind) {
    case "wait":
      await writeStatus(options, backup, { pluginMetadata: undefined }, signal);
      return;
    case "retry": {
      const verdict = judgeRetry(backup, step.because, new Date(options.clock.now()));
      if (verdict.kind === "fail") return execute(options, pass, verdict);
      await writeStatus(options, backup, { pluginMetadata: verdict.pluginMetadata }, signal);
      return record(options, backup, { type: "Normal", reason: "SnapshotPending", message: step.because });
    }
    case "fail":
      await fail(options, backup, cluster, step.message, signal);
      // An instance that does not hear this gives up the mode of a failed Backup by itself, within a minute.
      if (isOnline(backup, cluster)) await askBackupMode(call, stop, signal);
      return;
    case "fence": {
      if (cluster) await annotateCluster(options, cluster, step.annotations, signal);
      const message = `Fencing Pod ${backup.status?.instanceID?.podName}`;
      return record(options, backup, { type: "Normal", reason: "FencePod", message });
    }
    case "startMode":
    case "stopMode": {
      const answer = await askBackupMode(
        call,
        step.kind === "stopMode" ? stop : { method: "POST", body: step.request },
        signal,
      );
      if (answer.kind === "unknown") return execute(options, pass, { kind: "retry", because: answer.reason });
      if (answer.kind === "read" && step.kind === "startMode") {
        await annotate(
          options,
          backup,
          { [annotations.backupAccepted]: backup.status?.reconciliationStartedAt ?? "" },
          signal,
        );
      }
      return;
    }
    case "create":
      return create(options, pass, step);
    case "advance":
      return advance(options, pass, step);
  }
}

async function create(options: Options, pass: Pass, step: SnapshotStep & { kind: "create" }): Promise<void> {
  const { backup, signal } = pass;
  for (const snapshot of step.snapshots) {
    const what = `VolumeSnapshot ${snapshot.metadata.name}`;
    try {
      await options.api.create(resources.volumeSnapshots, snapshot, { signal });
    } catch (error) {
      if (!isKubeError(error)) throw error;
      const message = `${what} could not be created: ${error.message}`;
      const isFinal = isKubeError(error, "invalid", "forbidden");
      return execute(options, pass, isFinal ? { kind: "fail", message } : { kind: "retry", because: message });
    }
    record(options, backup, { type: "Normal", reason: "CreateSnapshot", message: `Creating ${what}` });
  }
  await writeStatus(options, backup, { pluginMetadata: undefined }, signal);
}

async function advance(options: Options, pass: Pass, step: SnapshotStep & { kind: "advance" }): Promise<void> {
  const { backup, cluster, signal } = pass;
  const { namespace = "" } = backup.metadata;
  for (const { name, ...metadata } of step.notes) {
    const written = await options.api.patch(
      resources.volumeSnapshots,
      { namespace, name },
      { type: "merge", body: { metadata } },
      { signal },
    );
    options.stores.volumeSnapshots?.observeWrite(written);
  }
  const isComplete = step.status.phase === backupPhases.completed;
  // The Cluster first: once the Backup has ended no pass comes back to it.
  if (isComplete && cluster) {
    await noteSnapshotWindow(options, cluster, signal);
    await noteBackupSucceeded(options, cluster, signal);
  }
  await writeStatus(options, backup, { ...step.status, pluginMetadata: undefined }, signal);
  if (isComplete) record(options, backup, { type: "Normal", reason: "Completed", message: "Backup completed" });
}
