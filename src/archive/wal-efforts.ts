import type { CompressionName } from "../barman/compression.ts";
import { probeSize } from "../codec/compress-at-once.ts";
import { chooseEffort, type Effort, hasCheaperLevels } from "../codec/effort.ts";
import { RecentEffort } from "../codec/recent-effort.ts";
import type { BulkSource } from "../ports/bulk-files.ts";
import { releasable, release } from "../runtime/chunk-memory.ts";

const sampleParts = 8;
const samplePartBytes = 32 * 1024;

/** Chooses how each WAL file of one archiver is compressed. */
export class WalEfforts {
  readonly #compression: CompressionName | undefined;
  readonly #level: number | undefined;
  readonly #recent = new RecentEffort();

  constructor(compression: CompressionName | undefined, level: number | undefined) {
    this.#compression = compression;
    this.#level = level;
  }

  /** The configured level; otherwise what a sample from all over the file says. */
  async choose(source: BulkSource): Promise<Effort> {
    const compression = this.#compression;
    const isWorthSampling = this.#level === undefined && source.state.size >= sampleParts * samplePartBytes;
    if (compression === undefined || !hasCheaperLevels(compression) || !isWorthSampling) return { level: this.#level };
    const sample = await readSample(source);
    const effort = await this.#recent.choose(await probeSize(sample), () => chooseEffort(compression, sample));
    release(sample);
    return effort;
  }
}

async function readSample(source: BulkSource): Promise<Uint8Array> {
  const at = (part: number): number => Math.floor((source.state.size / sampleParts) * part);
  const parts = await Promise.all(
    Array.from({ length: sampleParts }, (_, part) => source.read(at(part), samplePartBytes)),
  );
  const sample = releasable(Buffer.concat(parts));
  for (const part of parts) release(part);
  return sample;
}
