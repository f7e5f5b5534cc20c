import { releasable, releasing } from "../runtime/chunk-memory.ts";

/** Pieces shorter than this, headers mostly, are not worth memory of their own. */
const smallBytes = 1024;

/** Copies a stream of chunks, which it releases, into releasable pieces of asked length. */
export class ExactReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #chunk: Uint8Array = new Uint8Array();

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = releasing(chunks);
  }

  /** `undefined` when the stream ended right before; fails when it ends in the middle. The piece starts with `headroom` unset bytes. */
  async take(length: number, headroom = 0): Promise<Buffer | undefined> {
    const size = headroom + length;
    const piece = size < smallBytes ? Buffer.allocUnsafe(size) : releasable(Buffer.allocUnsafeSlow(size));
    let missing = length;
    while (missing > 0) {
      if (this.#chunk.length === 0) {
        const next = await this.#chunks.next();
        if (next.done) {
          if (missing === length) return undefined;
          throw new Error("the stream ends in the middle");
        }
        this.#chunk = next.value;
        continue;
      }
      const part = this.#cut(Math.min(missing, this.#chunk.length));
      piece.set(part, size - missing);
      missing -= part.length;
    }
    return piece;
  }

  async need(length: number, headroom = 0): Promise<Buffer> {
    const bytes = await this.take(length, headroom);
    if (!bytes) throw new Error("the stream ends early");
    return bytes;
  }

  async close(): Promise<void> {
    await this.#chunks.return?.(undefined);
  }

  #cut(length: number): Uint8Array {
    const part = this.#chunk.subarray(0, length);
    this.#chunk = this.#chunk.subarray(length);
    return part;
  }
}
