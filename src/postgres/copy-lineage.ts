// Whether a physical copy of a data directory can follow a running server as its standby.
import { type ControlData, newestTimeline } from "./control-data.ts";
import { formatLsn, type Lsn, parseLsn } from "./lsn.ts";

/** A database system at a point of its WAL. */
export interface WalPoint {
  systemId: string;
  timeline: number;
  position: Lsn;
}

/** The least that a copy with this control file contains; `undefined` when the file does not say. */
export function controlPoint(control: ControlData): WalPoint | undefined {
  const timeline = newestTimeline(control);
  const checkpoint = parseLsn(control.checkpointLsn ?? "");
  if (!control.systemId || timeline === undefined || checkpoint === undefined) return undefined;
  const recovered = parseLsn(control.minimumRecoveryLsn ?? "") ?? 0n;
  // The checkpoint record itself ends after its location.
  return { systemId: control.systemId, timeline, position: recovered > checkpoint ? recovered : checkpoint + 1n };
}

/** Why the copy cannot follow the server; `switchPoint` is where the server's history left the copy's timeline. */
export function findDivergence(copy: WalPoint, server: WalPoint, switchPoint: Lsn | undefined): string | undefined {
  if (copy.systemId !== server.systemId)
    return `it has system identifier ${copy.systemId}, and the primary has ${server.systemId}`;
  const end = copy.timeline === server.timeline ? server.position : switchPoint;
  if (end === undefined)
    return `its timeline ${copy.timeline} is not in the history of the primary's ${server.timeline}`;
  if (copy.position <= end) return undefined;
  return `it goes beyond ${formatLsn(end)}, where the primary's WAL of timeline ${copy.timeline} ends`;
}
