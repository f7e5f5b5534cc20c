// Stands between a recovery and its archive, and aborts PostgreSQL before it promotes at an early end (ADR 0020).

import type { Cluster } from "../../api/generated/cluster.ts";
import { annotations } from "../../api/labels.ts";
import { timelineOf } from "../../barman/wal-names.ts";
import { damageMarker, type WalSurvey } from "../../barman/wal-survey.ts";
import {
  adviseTarget,
  type EarlyEnd,
  findEarlyEnd,
  hasStopPoint,
  type ReplayStop,
  ReplayTrace,
} from "../../plan/instance/recovery-end.ts";
import type { RecoveryTarget } from "../../plan/instance/recovery-settings.ts";
import { abortRecoveryCode } from "../../plan/instance/wal.ts";
import { parseWalFileName } from "../../postgres/wal-name.ts";
import type { InstanceContext } from "../instance-context.ts";
import type { WalAnswer, WalRequests } from "../wal/wal-requests.ts";

const surveyPauseMs = 2_000;
const logLimitMs = 5_000;
/** How often a recovery resumes before it stops chasing a source that keeps uploading out of order. */
const mostResumes = 3;

/** Settings under which PostgreSQL logs the end of its replay, in English. */
export const redoLogSettings = { lc_messages: "C", log_min_messages: "warning" } as const;

function gapWaitMs(cluster: Cluster): number {
  const text = cluster.metadata.annotations?.[annotations.walGapWaitSeconds] ?? "30";
  if (/^\d+$/.test(text)) return Number(text) * 1000;
  throw new Error(
    `Cluster ${cluster.metadata.name}: annotation ${annotations.walGapWaitSeconds} is "${text}"; use whole seconds, such as "30"`,
  );
}

export class RecoveryGuard {
  readonly #context: InstanceContext;
  readonly #archive: Pick<WalRequests, "restore" | "survey">;
  readonly #target: RecoveryTarget | undefined;
  readonly #waitMs: number;
  /** Files for which the recovery has resumed. */
  readonly #resumed = new Set<string>();
  /** Segments beyond the end of a drill's replay. */
  readonly #withheld = new Set<string>();
  #trace = new ReplayTrace();
  #check: Promise<EarlyEnd | undefined> | undefined;
  #unreachable: string | undefined;
  #backupId: string | undefined;
  /** The segment in which the backup begins. */
  #start: string | undefined;
  #startSurvey: Promise<WalSurvey | undefined> | undefined;

  constructor(context: InstanceContext, cluster: Cluster, archive: Pick<WalRequests, "restore" | "survey">) {
    this.#context = context;
    this.#archive = archive;
    this.#target = cluster.spec.bootstrap?.recovery?.recoveryTarget;
    this.#waitMs = gapWaitMs(cluster);
  }

  /** Call before each start of PostgreSQL. */
  async begin(): Promise<void> {
    const { files, paths, state } = this.#context;
    this.#trace = new ReplayTrace();
    this.#check = undefined;
    this.#unreachable = undefined;
    state.redoEnd = undefined;
    const label = (await files.read(`${paths.pgData}/backup_label`)) ?? "";
    this.#backupId ??= this.#target?.backupID || /^LABEL: Barman backup .* (\d{8}T\d{6})$/m.exec(label)?.[1];
    this.#start ??= /^START WAL LOCATION: .*\(file (\w{24})\)$/m.exec(label)?.[1];
    this.#context.rehearsal?.onReplay(this.#backupId);
  }

  /** Answers PostgreSQL's restore_command. */
  async restore(name: string, destination: string): Promise<WalAnswer> {
    if (this.#trace.isPromotionRequest(name)) {
      this.#check ??= this.#findEarlyEnd(hasStopPoint(this.#target));
      const message = await this.#check.then((end) => end?.reason, String);
      if (message !== undefined) return { code: abortRecoveryCode, message };
    }
    if (await this.#context.rehearsal?.withholds(name)) this.#withheld.add(name);
    const answer = this.#withheld.has(name) ? { code: 1, message: "" } : await this.#archive.restore(name, destination);
    if (answer.code === 0 && (await this.#isOfAnotherMajor(name))) {
      this.#trace.note(name, false);
      return { code: 1, message: "" };
    }
    if (answer.code === abortRecoveryCode) this.#unreachable = `${name} cannot be restored: ${answer.message}`;
    // Reported as absent for now: PostgreSQL reads ahead, and its target may lie before this file.
    else if (answer.message.includes(damageMarker)) this.#trace.damaged.set(name, answer.message);
    this.#trace.note(name, answer.code === 0);
    return answer;
  }

  /** While PostgreSQL counts up to the latest timeline, it must not reach one from the other side of a major upgrade. */
  async #isOfAnotherMajor(name: string): Promise<boolean> {
    const file = parseWalFileName(name);
    const start = this.#start;
    const isCounting = !this.#trace.stop && (this.#target?.targetTLI || "latest") === "latest";
    if (file?.kind !== "history" || !isCounting || !start || file.timeline <= timelineOf(start)) return false;
    const query = { segment: start, start, timeline: timelineOf(start) };
    this.#startSurvey ??= this.#archive.survey(query).catch(() => undefined);
    return file.timeline > ((await this.#startSurvey)?.timelineLimit ?? file.timeline);
  }

  /** Call when PostgreSQL has stopped without promoting. Resolves when the recovery can resume; throws the best explanation. */
  async explain(stopped: Error): Promise<void> {
    const { data, logger } = this.#context;
    if (this.#unreachable !== undefined) throw new Error(this.#unreachable);
    const redoEnd = await this.#redoEnd();
    const { stop, damaged, replayedTimeline } = this.#trace;
    // PostgreSQL failed for a reason of its own, such as a full disk, or never began to replay.
    if (!stop || (!redoEnd && !this.#check)) {
      const missing = stop && !stop.restored ? [`${stop.segment} could not be restored`] : [];
      throw new Error([...missing, ...damaged.values(), stopped.message].join(". "));
    }
    const end = await (this.#check ?? this.#findEarlyEnd(false));
    if (!end) throw stopped;
    if (end.kind === "arrived" && !this.#resumed.has(end.file)) {
      this.#resumed.add(end.file);
      logger.info("A missing WAL file has arrived; resuming the recovery", { walName: end.file });
      return;
    }
    const point = {
      lastRecord: redoEnd?.lastRecord,
      timeline: replayedTimeline ?? stop.timeline,
      backupId: this.#backupId,
      consistent: /^0\/0+$/.test((await data.control()).fields.get("Backup start location") ?? "0/0"),
    };
    throw new Error(`Recovery is incomplete: ${end.reason}. ${redoEnd ? adviseTarget(point, end.bypass) : ""}`);
  }

  /** The log arrives through a pipe, possibly after PostgreSQL's exit. */
  async #redoEnd() {
    const { clock, state } = this.#context;
    const endMs = clock.monotonicMs() + logLimitMs;
    while (!state.redoEnd && clock.monotonicMs() < endMs) await clock.sleep(50);
    return state.redoEnd;
  }

  /** Waits for a missing file, because a live source uploads several at once. */
  async #findEarlyEnd(atStopPoint: boolean): Promise<EarlyEnd | undefined> {
    const { clock, logger, rehearsal } = this.#context;
    const { stop, damaged } = this.#trace;
    if (!stop) return undefined;
    const followsLatest = (this.#target?.targetTLI || "latest") === "latest";
    const reachedTarget = atStopPoint || this.#withheld.has(stop.segment);
    const view = { stop, damaged, reachedTarget, followsLatest, lastArchived: rehearsal?.lastArchived };
    for (const endMs = clock.monotonicMs() + this.#waitMs; ; await clock.sleep(surveyPauseMs)) {
      const end = findEarlyEnd({ ...view, survey: await this.#survey(stop) });
      if (end && this.#isChasing(end, stop)) return undefined;
      if (end?.kind !== "missing" || clock.monotonicMs() >= endMs) return end;
      logger.warning("Waiting for a missing WAL file", { walName: end.file, reason: end.reason });
    }
  }

  #isChasing({ kind, file }: EarlyEnd, stop: ReplayStop): boolean {
    const isOnLastTimeline = file === stop.segment && Number.parseInt(file.slice(0, 8), 16) === stop.timeline;
    return kind === "arrived" && isOnLastTimeline && this.#resumed.size >= mostResumes && !this.#resumed.has(file);
  }

  async #survey(stop: ReplayStop): Promise<WalSurvey> {
    const survey = await this.#archive.survey({ ...stop, hasWal: this.#trace.replayedTimeline !== undefined });
    if (!survey)
      this.#context.logger.warning("The plugin cannot list its archive, so a gap may go unnoticed", {
        lastWal: stop.segment,
      });
    return survey ?? { present: false };
  }
}
