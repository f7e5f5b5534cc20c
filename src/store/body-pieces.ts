import { finished, type Readable } from "node:stream";
import { releasable, releasableIfWhole, release } from "../runtime/chunk-memory.ts";

const pieceBytes = 256 * 1024;
const mostWaiting = 2;

/**
 * Reads a response body in pieces of 256 KiB. TLS delivers 16 KiB at a time, and passing each such chunk through the async
 * iterators of a download costs more than decrypting it. What arrived before a failure is delivered first.
 */
export async function* bodyPieces(body: Readable): AsyncGenerator<Uint8Array> {
  const waiting: Uint8Array[] = [];
  let piece: Buffer | undefined;
  let filled = 0;
  let outcome: { error: Error | null | undefined } | undefined;
  let wake = (): void => undefined;

  function flush(): void {
    if (piece) waiting.push(releasable(filled < pieceBytes ? piece.subarray(0, filled) : piece));
    [piece, filled] = [undefined, 0];
    wake();
  }

  body.on("data", (chunk: Buffer) => {
    for (let at = 0; at < chunk.length; ) {
      piece ??= Buffer.allocUnsafeSlow(pieceBytes);
      const copied = chunk.copy(piece, filled, at);
      at += copied;
      filled += copied;
      if (filled === pieceBytes) flush();
    }
    release(releasableIfWhole(chunk));
    if (waiting.length >= mostWaiting) body.pause();
  });
  finished(body, (error) => {
    outcome = { error };
    flush();
  });

  for (;;) {
    const next = waiting.shift();
    if (next) yield next;
    else if (outcome?.error) throw outcome.error;
    else if (outcome) return;
    else {
      await new Promise<void>((resolve) => {
        wake = resolve;
        body.resume();
      });
    }
  }
}
