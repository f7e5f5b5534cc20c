import type { PersistentVolumeClaim } from "../../api/generated/kubernetes.ts";
import { annotations } from "../../api/labels.ts";
import { parseLeaseVoters } from "../../api/lease-voters.ts";
import { formatLsn, type Lsn, parseLsn } from "../../postgres/lsn.ts";
import { shutdownLsn } from "../better-copy.ts";
import { refTo } from "./actions.ts";
import { furthest } from "./election.ts";
import { recloneHint, reportHealth } from "./health.ts";
import type { AnsweredInstance, PolledInstance } from "./observed.ts";
import type { Pass } from "./pass.ts";

/** The LSN that a standby is known to lack and cannot stream; `undefined` for one that merely lags. */
export function missingLsn(pass: Pass, standby: AnsweredInstance): Lsn | undefined {
  const { status, name } = standby;
  if (status.isPrimary || name === pass.status.currentPrimary) return undefined;
  const noted = parseLsn(staleNote(pass, name) ?? "");
  const position = furthest(status);
  if (position < 0n) return noted;
  const primary = answeringPrimary(pass);
  if (primary && status.isWalReceiverActive && !isBehindRetainedWal(pass, standby)) return undefined;
  if (noted !== undefined && position < noted) return noted;
  if (status.isWalReceiverActive) return undefined;
  const { lease } = pass.observed;
  const needed = primary ? oldestWal(pass, standby) : shutdownLsn(pass.cluster, lease && parseLeaseVoters(lease));
  return needed !== undefined && position < needed ? needed : undefined;
}

/** Whether the primary reports in this very reconcile that it has removed WAL which the standby needs. */
export function isBehindRetainedWal(pass: Pass, standby: AnsweredInstance): boolean {
  const position = furthest(standby.status);
  return position >= 0n && position < (oldestWal(pass, standby) ?? 0n);
}

/** Reports stale standbys and notes them on their volumes, because the primary cannot be asked once it has failed. */
export function planStaleStandbys(pass: Pass, instances: readonly PolledInstance[]): void {
  const messages: string[] = [];
  for (const instance of instances) {
    const volume = dataVolume(pass, instance.name);
    if (instance.kind !== "answered" || !volume) continue;
    const missing = missingLsn(pass, instance);
    const note = missing === undefined ? undefined : formatLsn(missing);
    if (note !== staleNote(pass, instance.name)) {
      const patch = { metadata: { annotations: { [annotations.staleUntil]: note ?? null } } };
      const reason = `${instance.name} ${note ? `lacks WAL up to ${note}` : "is no longer stale"}`;
      pass.actions.push({ kind: "patch", target: refTo(volume), patch, bestEffort: true, reason });
    }
    if (note === undefined || !isBehindRetainedWal(pass, instance)) continue;
    messages.push(
      `${instance.name} needs WAL that the primary has removed, and can catch up only from a WAL archive. ${recloneHint(instance.name)}`,
    );
  }
  reportHealth(pass, "StandbyStale", messages);
}

function oldestWal(pass: Pass, standby: AnsweredInstance): Lsn | undefined {
  // It is still replaying from its own disk or from the archive.
  if (standby.status.cnpgTs?.walEndKnown === false) return undefined;
  return parseLsn(answeringPrimary(pass)?.status.cnpgTs?.oldestWalLsn ?? "");
}

export function answeringPrimary(pass: Pass): AnsweredInstance | undefined {
  const primary = pass.observed.instances.find((it) => it.name === pass.status.currentPrimary);
  return primary?.kind === "answered" ? primary : undefined;
}

export function dataVolume(pass: Pass, instance: string): PersistentVolumeClaim | undefined {
  return pass.observed.volumes.find((it) => it.metadata.name === instance);
}

/** The LSN that a standby was last seen to lack. */
export function staleNote(pass: Pass, instance: string): string | undefined {
  return dataVolume(pass, instance)?.metadata.annotations?.[annotations.staleUntil];
}
