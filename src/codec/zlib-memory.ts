// When the buffers on both sides of one of Node's streaming codecs may be released.
import type { Transform } from "node:stream";
import type { Zlib } from "node:zlib";
import { releasable, release } from "../runtime/chunk-memory.ts";

/** The buffers that one codec may still be using. */
export class CodecMemory {
  readonly #codec: Transform & Zlib;
  readonly #given: { chunk: Uint8Array; end: number }[] = [];
  /** The last output, if it left room in its buffer. */
  #open: Uint8Array | undefined;

  constructor(codec: Transform & Zlib) {
    this.#codec = codec;
  }

  /** Passes the input on. A chunk is released once the codec has begun the next: until then it may be asked for its rest. */
  async *input(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let end = 0;
    for await (const chunk of source) {
      end += chunk.length;
      this.#given.push({ chunk, end });
      yield chunk;
      const inWork = this.#given.findIndex((it) => it.end >= this.#codec.bytesWritten);
      for (const done of this.#given.splice(0, inWork)) release(done.chunk);
    }
  }

  /** Makes an output releasable. The codec lays its outputs one behind the other into a buffer, which is released with the one that fills it. */
  output(output: Uint8Array): Uint8Array {
    const fills = output.byteOffset + output.length === output.buffer.byteLength;
    this.#open = fills ? undefined : output;
    if (fills && output.byteOffset === 0) return releasable(output);
    const copy = releasable(Buffer.from(output));
    if (fills) release(releasable(output));
    return copy;
  }

  /** Releases the rest after the last output. A decoder that stopped before the end of its input may still be at work. */
  finish(): void {
    if (!this.#codec.writableFinished) return;
    for (const { chunk } of this.#given.splice(0)) release(chunk);
    if (this.#open) release(releasable(this.#open));
  }
}
