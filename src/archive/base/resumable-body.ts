import { type GetOptions, type ObjectBody, type ObjectStore, ObjectStoreError } from "../../ports/object-store.ts";
import { release } from "../../runtime/chunk-memory.ts";
import type { StorePatience } from "./store-patience.ts";

/** Opens an object, or a range of it. When the connection breaks, its body resumes at the byte it had reached. */
export async function openResumable(
  store: ObjectStore,
  key: string,
  options: GetOptions,
  patience: StorePatience,
): Promise<ObjectBody> {
  const first = await patience.run(() => store.get(key, options));
  const { size } = first.info;
  const start = first.objectSize === undefined ? 0 : (options.from ?? 0);
  let body = first;
  let position = 0;
  let failures = 0;
  let cancelled = false;

  async function reopen(): Promise<AsyncIterable<Uint8Array>> {
    if (position === 0 && first.objectSize === undefined) {
      // Without a range, so that the store's checksum of the whole object is still compared.
      body = await store.get(key, options.signal ? { signal: options.signal } : {});
      requireSameObject(store, first, body);
      return body.chunks;
    }
    if (position > size) {
      const message = `GET ${store.location}/${key}: cannot resume: the store did not send the object's size`;
      throw new ObjectStoreError(message, { kind: "invalid", operation: "GET", key });
    }
    const range = { from: start + position, length: size - position };
    body = await store.get(key, { ...options, ...range });
    requireSameObject(store, first, body);
    return bytesIn(body, range);
  }

  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (;;) {
      try {
        if (position > 0 && position === size) return;
        for await (const chunk of failures > 0 ? await reopen() : body.chunks) {
          position += chunk.length;
          failures = 0;
          yield chunk;
        }
        return;
      } catch (error) {
        failures += 1;
        if (cancelled || !(await patience.again(error, failures))) throw error;
      } finally {
        body.cancel();
      }
    }
  }

  const cancel = (): void => {
    cancelled = true;
    body.cancel();
  };
  return { ...first, chunks: chunks(), cancel };
}

/** Fails, and cancels the later response, unless both come from one version of the object. */
export function requireSameObject(store: ObjectStore, first: ObjectBody, later: ObjectBody): void {
  const sizeOf = ({ objectSize, info }: ObjectBody): number => objectSize ?? info.size;
  if (later.version === first.version && sizeOf(later) === sizeOf(first)) return;
  later.cancel();
  const { key } = first.info;
  const shown = (body: ObjectBody): string => `version ${body.version ?? "unknown"} of ${sizeOf(body)} bytes`;
  const message = `GET ${store.location}/${key}: the object has changed during the download, from ${shown(first)} to ${shown(later)}`;
  throw new ObjectStoreError(message, { kind: "invalid", operation: "GET", key });
}

/** The bytes of the range that a body was requested for, also when the store sent the whole object instead. */
export function bytesIn(body: ObjectBody, range: { from: number; length: number }): AsyncIterable<Uint8Array> {
  return body.objectSize === undefined ? cut(body.chunks, range.from, range.from + range.length) : body.chunks;
}

async function* cut(chunks: AsyncIterable<Uint8Array>, from: number, to: number): AsyncGenerator<Uint8Array> {
  let offset = 0;
  for await (const chunk of chunks) {
    const [begin, end] = [Math.max(0, from - offset), Math.min(chunk.length, to - offset)];
    offset += chunk.length;
    if (begin >= end) release(chunk);
    else yield end - begin === chunk.length ? chunk : chunk.subarray(begin, end);
    if (offset >= to) return;
  }
}
