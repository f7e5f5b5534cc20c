// The decisions of both sides of a pause (docs/adr/0021-pausing-poolers.md).
import type { StopCause } from "../instance/shutdown.ts";

/** Whether poolers are paused for a stop. A failover, a lost Lease or a fence never waits for them. */
export function isPlannedStop(cause: StopCause): boolean {
  return cause === "switchover" || cause === "restart" || cause === "signal";
}

/** A client session on the primary. */
export interface ClientSession {
  /** Empty on the Unix socket. */
  address: string;
  /** The session by which a pooler pod shows that it can pause. */
  isPooler: boolean;
  transactionMs: number;
}

/**
 * When the primary asks for the pause. A smart shutdown waits for every session, and paused clients would wait with it; so
 * while there is a session that a pause will not end, pooled clients go on working.
 */
export function planPauseRequest(
  sessions: readonly ClientSession[],
  stop: { isSmart: boolean; drainMs: number },
): "never" | "now" | "later" {
  const poolers = new Set(sessions.filter((it) => it.isPooler).map((it) => it.address));
  if (poolers.size === 0) return "never";
  const stays = (it: ClientSession) => !poolers.has(it.address) || it.transactionMs > stop.drainMs;
  return stop.isSmart && sessions.some(stays) ? "later" : "now";
}

/** What a pooler pod sees on the server behind the read-write Service. */
export interface PrimaryView {
  /** The postmaster's start time, which tells one run of a server from another. */
  startedAt: string;
  isRecovering: boolean;
  isAnnounced: boolean;
  /** Identifies the request for a pause, while there is one. */
  request: string | undefined;
}

/**
 * Whether a pause may end, by what the last two new connections showed (`undefined` for one that failed). The server that
 * asked has to accept twice without its request: one connection may have slipped in just before the shutdown began.
 */
export function mayResume(asker: PrimaryView, before: PrimaryView | undefined, now: PrimaryView | undefined): boolean {
  const isServing = (view: PrimaryView | undefined) => view !== undefined && !view.isRecovering && !view.request;
  return isServing(now) && (now?.startedAt !== asker.startedAt || isServing(before));
}
