// The question "what does the archive hold beyond this segment?", as the instance manager and the sidecar exchange it.

export interface SurveyQuery {
  /** The segment in which replay stopped, or that it could not get. */
  segment: string;
  /** The segment in which replay started. */
  start: string;
  /** The timeline that PostgreSQL follows. */
  timeline: number;
  /** WAL has just been restored from this archive, so an empty listing is a fault of the store or a proxy. */
  hasWal?: boolean;
}

export interface WalSurvey {
  /** The segment is there, and not only as `.partial`. */
  present: boolean;
  /** The next segment of the same timeline that is there. */
  later?: string | undefined;
  /** The last timeline to follow, if the ones above it are another major version's. */
  timelineLimit?: number | undefined;
  /** The newest timeline above the followed one that has WAL after the start. */
  newer?:
    | {
        timeline: number;
        /** The lowest such segment of any newer timeline. */
        segment: string;
        /** Its history file is there and includes the timeline of the start. */
        reachable: boolean;
        /** The history file that PostgreSQL did not find has arrived since. */
        announced: boolean;
      }
    | undefined;
}

/**
 * CNPG-I has no call for it. The query travels in this parameter of a `WAL.Restore` call for a file that never exists, and the
 * answer is written to the destination as JSON. Other plugins report that the file is missing.
 */
export const surveyParameter = "cnpg-ts.dev/survey";
export const surveyFile = "00000001.history";

/** Marks a damaged object in an error message. Its gRPC status stays UNAVAILABLE, which CloudNativePG retries. */
export const damageMarker = " is damaged: ";

/** The part of a segment's name that orders segments across timelines. */
export function positionOf(segment: string): string {
  return segment.slice(8, 24);
}
