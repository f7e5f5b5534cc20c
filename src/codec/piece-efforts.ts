import { constants, deflateRawSync } from "node:zlib";
import { chooseStrategy } from "./deflate-strategy.ts";
import { chooseEffort, type Effort } from "./effort.ts";
import { RecentEffort } from "./recent-effort.ts";

const sampleBytes = 32 * 1024;
/** Two pages, whose size without a match search tells one kind of data from another. */
const probeBytes = 16 * 1024;
/** Of the uncompressed bytes. Data that shrinks twentyfold is not worth four times the work for a little more. */
const slackShare = 0.004;

/** Chooses the level and strategy for each piece of a tar. */
export class PieceEfforts {
  readonly #level: number | undefined;
  readonly #recent = new RecentEffort();

  /** With a level, only the strategy is chosen. */
  constructor(level: number | undefined) {
    this.#level = level;
  }

  choose(piece: Uint8Array): Promise<Effort> {
    const probe = deflateRawSync(middle(piece, probeBytes), { strategy: constants.Z_RLE }).length;
    return this.#recent.choose(probe, () => this.#try(piece));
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
