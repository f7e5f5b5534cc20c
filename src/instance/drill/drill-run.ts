// `instance drill`: the recovery of `instance restore` or `instance restoresnapshot`, with checks in place of a new cluster.
import type { DrillFailure, DrillOutcome, DrillRequest } from "../../api/restore-drill.ts";
import { drillServerSettings, parseFatal } from "../../plan/drill/inspection.ts";
import type { KubeApi } from "../../ports/kube-api.ts";
import { buildIdentConf } from "../../postgres/ident-conf.ts";
import { within } from "../../runtime/within.ts";
import { finishCopy } from "../bootstrap/finish-recovery.ts";
import { writeMinimalAccess } from "../bootstrap/initial-configuration.ts";
import { restoreInstance } from "../bootstrap/restore.ts";
import { restoreSnapshot } from "../bootstrap/restore-snapshot.ts";
import { withTemporaryServer } from "../bootstrap/temporary-server.ts";
import type { InstanceContext, Rehearsal } from "../instance-context.ts";
import { createReplayLimit } from "./replay-limit.ts";
import { checkRole, openDatabases, readRecoveredPoint, runAmcheck, runCheck } from "./restored-server.ts";

type Verdict = Pick<DrillOutcome, "reason" | "message">;

/** The kubelet keeps 12 KiB of termination messages for all containers of a pod together. */
const messageBytes = 1200;

export class DrillRun {
  readonly #request: DrillRequest;
  readonly #facts: Omit<DrillOutcome, keyof Verdict> = {};
  /** What is under way, and what an error in it counts as. */
  #step: { doing: string; failure: DrillFailure } = { doing: "restoring the base backup", failure: "RestoreFailed" };
  #fatal: string | undefined;
  #verdict: Verdict | undefined;

  constructor(request: DrillRequest) {
    this.#request = request;
  }

  /** Takes a line of PostgreSQL's log: the pod is deleted soon, so the result has to carry the cause. */
  onOutput(line: string): void {
    this.#fatal ??= parseFatal(line);
  }

  /** Never rejects. After a timeout the work goes on until the process exits. */
  async perform(context: InstanceContext): Promise<DrillOutcome> {
    const leftMs = Math.max(0, Date.parse(this.#request.deadline) - context.clock.now());
    const work = this.#recover(context).catch((error: unknown) => {
      const cause = error instanceof Error ? error.message : String(error);
      const message = this.#fatal ? `${cause} (PostgreSQL: ${this.#fatal})` : cause;
      this.#verdict ??= { reason: this.#step.failure, message };
    });
    await within(context.clock, leftMs, work, undefined);
    const verdict: Verdict = this.#verdict ?? {
      reason: "TimedOut",
      message: `spec.timeoutSeconds ran out while ${this.#step.doing}`,
    };
    const message = Buffer.from(verdict.message.replace(/\p{Cc}+/gu, " ")).toString("utf8", 0, messageBytes);
    return { ...this.#facts, ...verdict, message };
  }

  async #recover(base: InstanceContext): Promise<void> {
    const { cluster, snapshot } = this.#request;
    const context: InstanceContext = { ...base, kube: readOnly(base.kube), rehearsal: await this.#rehearsal(base) };
    if (!snapshot) return restoreInstance(context, cluster);
    const { backupLabel, tablespaceMap } = snapshot;
    await restoreSnapshot(context, cluster, { immediate: false, backupLabel, tablespaceMap });
    if (this.#verdict) return;
    // Without an archive, a snapshot recovers from its own WAL when it is first started.
    this.#step = { doing: "starting PostgreSQL on the snapshot", failure: "ReplayFailed" };
    await finishCopy(context, cluster);
    await writeMinimalAccess(context);
    await withTemporaryServer(context, () => this.#inspect(base), { startLimitMs: Number.POSITIVE_INFINITY });
  }

  async #rehearsal(context: InstanceContext): Promise<Rehearsal> {
    const { files, paths, systemUser } = context;
    const { memoryBytes, untilLsn, lastArchived } = this.#request;
    const identFile = `${paths.scratch}/drill_ident.conf`;
    await files.writeAtomic(identFile, buildIdentConf(systemUser, [`local ${systemUser} ${checkRole}`]), 0o600);
    const isBeyond = createReplayLimit(context, untilLsn);
    return {
      serverSettings: { ...drillServerSettings(memoryBytes), ident_file: identFile },
      lastArchived,
      onOutput: (line) => this.onOutput(line),
      onReplay: (backupId) => {
        if (backupId) this.#facts.backupId = backupId;
        this.#step = { doing: "replaying WAL", failure: "ReplayFailed" };
        this.#fatal = undefined;
      },
      withholds: (name) => {
        this.#step.doing = `replaying WAL at ${name}`;
        return isBeyond(name);
      },
      inspect: () => this.#inspect(context),
    };
  }

  async #inspect(context: InstanceContext): Promise<void> {
    const { amcheck, checks } = this.#request;
    this.#step = { doing: "opening the restored databases", failure: "RestoreFailed" };
    Object.assign(this.#facts, await readRecoveredPoint(context));
    const databases = await openDatabases(context);
    this.#step = { doing: "running pg_amcheck", failure: "AmcheckFailed" };
    if (amcheck !== "Skip") this.#verdict = await runAmcheck(context, amcheck === "Thorough");
    if (this.#verdict) return;
    const failures: string[] = [];
    for (const check of checks) {
      this.#step = { doing: `running check "${check.name}"`, failure: "CheckFailed" };
      const why = await runCheck(context, check);
      if (why !== undefined) failures.push(`check "${check.name}" in database "${check.database}": ${why}`);
    }
    const verified = amcheck === "Skip" ? "pg_amcheck was skipped" : `pg_amcheck passed in ${databases} databases`;
    this.#verdict =
      failures.length > 0
        ? { reason: "CheckFailed", message: failures.join("; ") }
        : { message: `${verified}; ${checks.length} of ${checks.length} SQL checks passed` };
  }
}

/** The pod has the cluster's ServiceAccount for its access to the archive. Its permissions to write must stay unused. */
function readOnly(kube: KubeApi): KubeApi {
  const refuse = (): Promise<never> => Promise.reject(new Error("a restore drill does not write to the API server"));
  const reads = { get: kube.get.bind(kube), list: kube.list.bind(kube) };
  return { ...reads, create: refuse, update: refuse, patch: refuse, delete: refuse };
}
