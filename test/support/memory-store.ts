import type { ObjectHead, ObjectStore } from "../../src/ports/object-store.ts";
import { storeFailure } from "./watched-store.ts";

/** A store without I/O, for tests on a fake clock or with many objects. It pages as S3 does. */
export interface MemoryStore extends ObjectStore {
  readonly objects: Map<string, { body: Buffer; modifiedMs: number }>;
  /** The requests that S3 would see, one for each page of a listing. */
  readonly requests: ("LIST" | "LIST-UPLOADS" | "GET" | "HEAD" | "PUT" | "DELETE")[];
}

export function createMemoryStore(now: () => number): MemoryStore {
  const objects: MemoryStore["objects"] = new Map();
  const requests: MemoryStore["requests"] = [];
  const infoOf = (key: string): ObjectHead | undefined => {
    const found = objects.get(key);
    return found && { key, size: found.body.length, modifiedMs: found.modifiedMs, metadata: {} };
  };
  const put: ObjectStore["put"] = async (key, chunks, options) => {
    requests.push("PUT");
    if (options?.ifAbsent && objects.has(key)) throw storeFailure("conflict");
    const body = Buffer.concat(chunks);
    objects.set(key, { body, modifiedMs: now() });
    return { size: body.length, checksum: `size:${body.length}` };
  };
  return {
    objects,
    requests,
    location: "s3://test",
    conditionalCreate: true,
    put,
    async putStream(key, body, options) {
      const chunks: Buffer[] = [];
      for await (const chunk of body) chunks.push(Buffer.from(chunk));
      return put(key, chunks, options);
    },
    async get(key, { from = 0, length } = {}) {
      requests.push("GET");
      const [info, found] = [infoOf(key), objects.get(key)];
      if (!info || !found) throw storeFailure("notFound", "GET");
      const bytes = Buffer.from(found.body.subarray(from, from + (length ?? info.size)));
      return {
        info: { ...info, size: bytes.length },
        objectSize: from > 0 || length !== undefined ? info.size : undefined,
        version: String(found.modifiedMs),
        chunks: once(bytes),
        cancel: () => undefined,
      };
    },
    async head(key) {
      requests.push("HEAD");
      return infoOf(key);
    },
    async *list(prefix, { delimiter, startAfter = "", pageSize = 1000 } = {}) {
      const grouped = (key: string) => (delimiter && key.slice(0, key.indexOf("/", prefix.length) + 1)) || key;
      const keys = [...objects.keys()].filter((key) => key.startsWith(prefix) && key > startAfter);
      const entries = [...new Set(keys.map(grouped))].sort();
      do {
        requests.push("LIST");
        const page = entries.splice(0, pageSize);
        yield { objects: page.flatMap((key) => infoOf(key) ?? []), prefixes: page.filter((key) => key.endsWith("/")) };
      } while (entries.length > 0);
    },
    async remove(keys) {
      requests.push("DELETE");
      for (const key of keys) objects.delete(key);
    },
    checkBucket: async () => "present",
    async abortStaleUploads() {
      requests.push("LIST-UPLOADS");
      return 0;
    },
    close: () => undefined,
  };
}

async function* once(chunk: Uint8Array): AsyncGenerator<Uint8Array> {
  yield chunk;
}
