import { createHash, type Hash } from "node:crypto";
import { crc32 } from "node:zlib";

/** Size and CRC-32 of the bytes of one stored tar. */
export class TarChecksum {
  size = 0;
  crc32 = 0;
  readonly #md5: Hash | undefined;

  constructor(withMd5 = false) {
    this.#md5 = withMd5 ? createHash("md5") : undefined;
  }

  /** In base64; once, at the end. */
  md5(): string | undefined {
    return this.#md5?.digest("base64");
  }

  /** Passes the chunks on and adds them up. */
  async *measure(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      // zlib resets the value when it is given a buffer without memory.
      if (chunk.length > 0) this.crc32 = crc32(chunk, this.crc32);
      this.#md5?.update(chunk);
      this.size += chunk.length;
      yield chunk;
    }
  }
}
