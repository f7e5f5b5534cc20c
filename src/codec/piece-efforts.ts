import { constants, deflateRawSync } from "node:zlib";
import { chooseStrategy } from "./deflate-strategy.ts";
import { chooseEffort, type Effort } from "./effort.ts";

const sampleBytes = 32 * 1024;
/** Two pages, whose size without a match search tells one kind of data from another. */
const probeBytes = 16 * 1024;
/** Probes this close count as the same kind of data. */
const likeness = 0.03;
const mostReuses = 15;
/** Of the uncompressed bytes. Data that shrinks twentyfold is not worth four times the work for a little more. */
const slackShare = 0.004;

/**
 * Chooses the level and strategy for each piece of a tar. Trying them on a sample costs a fifth of the piece's own time, so a
 * choice is reused while the pieces look alike, as those of one table do.
 */
export class PieceEfforts {
  readonly #level: number | undefined;
  #last: { probe: number; reuses: number; effort: Promise<Effort> } | undefined;

  /** With a level, only the strategy is chosen. */
  constructor(level: number | undefined) {
    this.#level = level;
  }

  choose(piece: Uint8Array): Promise<Effort> {
    const probe = deflateRawSync(middle(piece, probeBytes), { strategy: constants.Z_RLE }).length;
    const last = this.#last;
    if (last && last.reuses++ < mostReuses && Math.abs(probe - last.probe) <= last.probe * likeness) return last.effort;
    this.#last = { probe, reuses: 0, effort: this.#try(piece) };
    return this.#last.effort;
  }

  async #try(piece: Uint8Array): Promise<Effort> {
    const strategy = await chooseStrategy(piece, this.#level ?? constants.Z_DEFAULT_COMPRESSION);
    if (this.#level !== undefined || strategy === constants.Z_RLE) return { level: this.#level, strategy };
    const sample = middle(piece, sampleBytes);
    const { level } = await chooseEffort("gzip", sample, sample.length * slackShare);
    return { level, strategy };
  }
}

function middle(piece: Uint8Array, bytes: number): Uint8Array {
  const from = Math.max(0, Math.floor((piece.length - bytes) / 2));
  return piece.subarray(from, from + bytes);
}
