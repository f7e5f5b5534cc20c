import { createHash } from "node:crypto";
import type { ByteRange, ObjectBody, ObjectHead } from "../../ports/object-store.ts";
import { rangeHeader } from "../byte-range.ts";
import { foreignResponse, StoreFault } from "../store-calls.ts";
import { type GcsCall, type GcsSession, serviceName } from "./gcs-session.ts";

const metadataPrefix = "x-goog-meta-";

/** Starts a download. The SDK's read stream is bound to its own transport, whose shared sockets it destroys on any error. */
export async function download(session: GcsSession, call: GcsCall, asked: ByteRange): Promise<ObjectBody> {
  const { endpoint, options, calls } = session;
  const url = new URL(`${endpoint}/storage/v1/b/${options.bucket}/o/${encodeURIComponent(call.key)}?alt=media`);
  const range = rangeHeader(asked);
  const { status, headers, body } = await session.send(call, { method: "GET", url, headers: range ? { range } : {} });
  if (status >= 300 || headers["x-goog-generation"] === undefined) {
    body.destroy();
    throw foreignResponse(serviceName, status);
  }
  // The service decompresses such objects, so their stored length and hash do not apply.
  const transcoded = headers["x-goog-stored-content-encoding"] === "gzip";
  const stored = transcoded ? undefined : headers["x-goog-stored-content-length"];
  const length = stored === undefined ? Number(headers["content-length"]) : Number(stored);
  const size = Number.isNaN(length) ? undefined : length;
  const info = toHead(call.key, size ?? 0, headers);
  const object = calls.toBody(call, body, info, {
    size,
    asked,
    contentRange: headers["content-range"],
    version: headers["x-goog-generation"],
  });
  const md5 = /md5=([^,\s]+)/.exec(headers["x-goog-hash"] ?? "")?.[1];
  if (md5 === undefined || transcoded || object.objectSize !== undefined) return object;
  const mismatch = (): Error =>
    calls.wrap(call, new StoreFault("corrupt", "the bytes received do not match the object's MD5"));
  return { ...object, chunks: verified(object.chunks, md5, mismatch) };
}

async function* verified(
  chunks: AsyncIterable<Uint8Array>,
  md5: string,
  mismatch: () => Error,
): AsyncGenerator<Uint8Array> {
  const hash = createHash("md5");
  // The last chunk is held back, so that a reader never has the whole of a damaged object.
  let held: Uint8Array | undefined;
  for await (const chunk of chunks) {
    hash.update(chunk);
    if (held) yield held;
    held = chunk;
  }
  if (hash.digest("base64") !== md5) throw mismatch();
  if (held) yield held;
}

function toHead(key: string, size: number, headers: Readonly<Record<string, string>>): ObjectHead {
  const pairs = Object.entries(headers)
    .filter(([name]) => name.startsWith(metadataPrefix))
    .map(([name, value]) => [name.slice(metadataPrefix.length), value]);
  return {
    key,
    size,
    modifiedMs: Date.parse(headers["last-modified"] ?? "") || undefined,
    metadata: Object.fromEntries(pairs),
  };
}
