import type { Effort } from "./effort.ts";

/** Probes this close count as the same kind of data. */
const likeness = 0.03;
const mostReuses = 15;

/** The last effort that was chosen by trial. It is reused while the data looks alike, because a trial costs up to a third of the work. */
export class RecentEffort {
  #last: { probe: number; reuses: number; effort: Promise<Effort> } | undefined;

  /** `probe`: the size of a sample under a cheap compression. */
  choose(probe: number, trial: () => Promise<Effort>): Promise<Effort> {
    const last = this.#last;
    if (last && last.reuses++ < mostReuses && Math.abs(probe - last.probe) <= last.probe * likeness) return last.effort;
    const effort = trial();
    this.#last = { probe, reuses: 0, effort };
    effort.catch(() => {
      if (this.#last?.effort === effort) this.#last = undefined;
    });
    return effort;
  }
}
