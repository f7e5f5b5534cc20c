// PostgreSQL takes the first WAL that it cannot read for the end of the log. This decides whether it was (ADR 0020).
import { positionOf, type SurveyQuery, type WalSurvey } from "../../barman/wal-survey.ts";
import { formatHistoryName, parseWalFileName, parseWalSegment } from "../../postgres/wal-name.ts";
import type { RecoveryTarget } from "./recovery-settings.ts";

/** What PostgreSQL's requests reveal of one replay. At each position it asks for the timeline on its path first. */
export class ReplayTrace {
  /** Why files were withheld, by name. */
  readonly damaged = new Map<string, string>();
  #start: string | undefined;
  #timeline = 1;
  #probed = 0;
  #furthest: { name: string; restored: boolean } | undefined;
  /** The first missing segment for which PostgreSQL took a parent timeline's, which may be of an abandoned branch. */
  #substituted: string | undefined;
  /** Timeline of the last segment that was restored. */
  replayedTimeline: number | undefined;

  note(name: string, restored: boolean): void {
    const file = parseWalFileName(name);
    if (file?.kind === "history" && this.#start === undefined) {
      this.#probed = Math.max(this.#probed, file.timeline);
      if (restored) this.#timeline = Math.max(this.#timeline, file.timeline);
    }
    if (file?.kind === "segment") this.#noteSegment(name, file.timeline, restored);
  }

  #noteSegment(name: string, timeline: number, restored: boolean): void {
    // PostgreSQL reads the checkpoint record first, and then goes back to its redo point.
    if (this.#start === undefined || positionOf(name) < positionOf(this.#start)) {
      this.#start = name;
      this.#furthest = undefined;
    }
    this.#timeline = Math.max(this.#timeline, timeline);
    if (restored) this.replayedTimeline = timeline;
    const furthest = this.#furthest;
    if (!furthest || positionOf(name) > positionOf(furthest.name)) this.#furthest = { name, restored };
    else if (restored && name < furthest.name && positionOf(name) === positionOf(furthest.name)) {
      this.#substituted ??= furthest.name;
    }
  }

  /** After replay, and before it writes anything, PostgreSQL looks for a free timeline ID. */
  isPromotionRequest(name: string): boolean {
    const file = parseWalFileName(name);
    if (file?.kind !== "history" || this.#start === undefined) return false;
    return file.timeline > this.#timeline && file.timeline >= this.#probed;
  }

  /** Where replay left its path; `undefined` before the first segment. */
  get stop(): ReplayStop | undefined {
    if (!this.#furthest || this.#start === undefined) return undefined;
    const segment = this.#substituted ?? this.#furthest.name;
    const strayed = segment !== this.#furthest.name;
    return {
      segment,
      start: this.#start,
      timeline: this.#timeline,
      restored: !strayed && this.#furthest.restored,
      strayed,
    };
  }
}

export interface ReplayStop extends SurveyQuery {
  /** PostgreSQL got the segment, or its `.partial`, and asked for no later one. */
  restored: boolean;
  /** Replay went on beyond the segment, on a parent timeline. */
  strayed: boolean;
}

export interface RecoveryEndView {
  stop: ReplayStop;
  survey: WalSurvey;
  damaged: ReadonlyMap<string, string>;
  /** Replay stopped at an explicit target. */
  reachedTarget: boolean;
  followsLatest: boolean;
  /** A segment that the source is known to have archived. */
  lastArchived?: string | undefined;
}

/** Why a replay ended early. An `arrived` file was missing when PostgreSQL asked for it, and is there now. */
export interface EarlyEnd {
  kind: "missing" | "arrived" | "damaged";
  file: string;
  reason: string;
  /** A timeline that can be restored without the file. */
  bypass?: number;
}

/** `undefined` when the replay took everything that it was meant to. */
export function findEarlyEnd(view: RecoveryEndView): EarlyEnd | undefined {
  const history = view.followsLatest ? checkHistory(view) : undefined;
  return history ?? (view.reachedTarget && !view.stop.strayed ? undefined : checkSegment(view));
}

function checkSegment({ stop, survey, damaged, lastArchived }: RecoveryEndView): EarlyEnd | undefined {
  const file = stop.segment;
  const damage = damaged.get(file);
  if (damage !== undefined) return { kind: "damaged", file, reason: damage };
  // A complete segment is valid up to its end or to a switch record, so an intact one leads to a request for the next.
  if (stop.restored && survey.present) {
    return { kind: "damaged", file, reason: `WAL segment ${file} is damaged: PostgreSQL cannot replay it to its end` };
  }
  const isAncestor = (parseWalSegment(file)?.timeline ?? 0) < stop.timeline;
  const later = survey.later ?? (isAncestor ? formatHistoryName(stop.timeline) : undefined);
  if (later === undefined) {
    if (lastArchived === undefined || positionOf(file) > positionOf(lastArchived)) return undefined;
    const reason = `WAL segment ${file} is missing from the archive, although the primary has archived up to ${lastArchived}`;
    return { kind: "missing", file, reason };
  }
  const reason = `WAL segment ${file} is missing from the archive, which has later WAL (${later})`;
  return { kind: survey.present ? "arrived" : "missing", file, reason };
}

function checkHistory({ stop, survey: { newer }, damaged, reachedTarget }: RecoveryEndView): EarlyEnd | undefined {
  const file = formatHistoryName(stop.timeline + 1);
  if (!newer || (reachedTarget && positionOf(newer.segment) >= positionOf(stop.segment))) return undefined;
  const bypass = newer.reachable && newer.timeline > stop.timeline + 1 ? { bypass: newer.timeline } : {};
  const damage = damaged.get(file);
  if (damage !== undefined) return { kind: "damaged", file, reason: damage, ...bypass };
  const reason = `timeline history file ${file} is missing from the archive, which has later WAL (${newer.segment})`;
  return { kind: newer.announced ? "arrived" : "missing", file, reason, ...bypass };
}

/** Whether a target names a point at which replay stops. */
export function hasStopPoint(target: RecoveryTarget = {}): boolean {
  return Boolean(
    target.targetTime || target.targetLSN || target.targetXID || target.targetName || target.targetImmediate,
  );
}

/** Reads the log line that ends a replay. SQL only gives the end of the last record, which no target can reach. */
export function parseRedoEnd(line: string): { lastRecord: string | undefined } | undefined {
  const match = /"redo (?:done at ([0-9A-F]+\/[0-9A-F]+)|is not required)/.exec(line);
  return match ? { lastRecord: match[1] } : undefined;
}

export interface ReplayedPoint {
  /** Start of the last record that was replayed. As an inclusive target it is reached without reading any further. */
  lastRecord: string | undefined;
  timeline: number;
  backupId: string | undefined;
  consistent: boolean;
}

/** The sentence that says how to restore everything that is available. */
export function adviseTarget({ lastRecord, timeline, backupId, consistent }: ReplayedPoint, bypass?: number): string {
  if (!consistent) return "The backup needs that WAL to become consistent; restore another backup.";
  if (lastRecord === undefined && bypass === undefined) {
    return "No WAL follows the snapshot; remove spec.bootstrap.recovery.source to restore the snapshot alone.";
  }
  const point = bypass === undefined ? { targetLSN: lastRecord } : {};
  const target = JSON.stringify({ backupID: backupId, targetTLI: String(bypass ?? timeline), ...point });
  return `To restore everything that is available, set spec.bootstrap.recovery.recoveryTarget to ${target}`;
}
