// The SDK opens upload sessions, but its write stream does not carry the data: it checks a stream's hash only after the object
// is visible, and fails when the last response is lost or the last chunk is stored in part (ADR 0011).

import { createHash, randomUUID } from "node:crypto";
import type { FileMetadata } from "@google-cloud/storage";
import type { PutOptions, PutResult, PutStreamOptions } from "../../ports/object-store.ts";
import { cutStream, type PartQueue } from "../send-parts.ts";
import { ignoreKind, parseObject, StoreFault } from "../store-calls.ts";
import { GcsMultipart } from "./gcs-multipart.ts";
import { describes, type GcsCall, type GcsSession, type Genuine } from "./gcs-session.ts";
import { toHttpRequest } from "./google-transport.ts";

/** Every chunk of an upload but the last is a multiple of this. */
const unitBytes = 256 * 1024;

interface Content {
  size: number;
  /** In base64. */
  md5: string;
}

interface Upload {
  session: GcsSession;
  call: GcsCall;
  url: URL;
}

/** Uploads bytes in one request, which the service checks against their MD5. */
export function putObject(
  session: GcsSession,
  key: string,
  chunks: readonly Uint8Array[],
  options: PutStreamOptions,
): Promise<PutResult> {
  const { bucket, kmsKeyName } = session.options;
  const md5 = chunks.reduce((hash, chunk) => hash.update(chunk), createHash("md5")).digest("base64");
  const content = { md5, size: chunks.reduce((sum, chunk) => sum + chunk.length, 0) };
  const boundary = randomUUID();
  const resource = JSON.stringify({ ...resourceOf(key, options), md5Hash: md5 });
  const head = `--${boundary}\r\ncontent-type: application/json; charset=UTF-8\r\n\r\n${resource}\r\n--${boundary}\r\ncontent-type: application/octet-stream\r\n\r\n`;
  const request = toHttpRequest({
    method: "POST",
    url: `${session.endpoint}/upload/storage/v1/b/${bucket}/o`,
    params: { uploadType: "multipart", kmsKeyName, ...conditionOf(options) },
    headers: { "content-type": `multipart/related; boundary=${boundary}` },
  });
  const body = [Buffer.from(head), ...chunks, Buffer.from(`\r\n--${boundary}--\r\n`)];
  const call: GcsCall = {
    operation: "PUT",
    key,
    signal: options.signal,
    again: options.again,
    missing: "bucketMissing",
  };
  return finish(session, call, content, async () =>
    parseObject((await session.exchange(call, { ...request, body }, describes(key))).body),
  );
}

/** Uploads a stream of unknown length in parallel parts, or chunk by chunk in order; one that fits into a chunk goes in one request. */
export async function putObjectStream(
  session: GcsSession,
  key: string,
  source: AsyncIterable<Uint8Array>,
  options: PutStreamOptions,
): Promise<PutResult> {
  const partBytes = Math.max(1, Math.ceil((options.partBytes ?? 8 * 1024 * 1024) / unitBytes)) * unitBytes;
  const cut = await cutStream(source, partBytes);
  if ("whole" in cut) return putObject(session, key, [cut.whole], options);
  let upload: Upload | undefined;
  try {
    const multipart = await GcsMultipart.begin(session, key, { ...options, partBytes });
    if (multipart) return await multipart.send(cut.parts);
    upload = await begin(session, key, options);
    return await sendChunks(upload, cut.parts);
  } catch (error) {
    await cut.parts.close();
    if (upload) await cancel(upload);
    throw error;
  }
}

async function begin(session: GcsSession, key: string, options: PutStreamOptions): Promise<Upload> {
  const { kmsKeyName } = session.options;
  const call: GcsCall = {
    operation: "CREATE UPLOAD",
    key,
    signal: options.signal,
    again: options.again,
    missing: "bucketMissing",
  };
  const [address] = await session.calls.run(call, () =>
    session
      .bucket(call, (_json, { status, headers }) => status < 300 && URL.canParse(headers["location"] ?? ""))
      .file(key, kmsKeyName === undefined ? {} : { kmsKeyName })
      .createResumableUpload({ metadata: resourceOf(key, options), preconditionOpts: conditionOf(options) }),
  );
  // The host that the service names for itself may not be the one by which we reach it.
  const { pathname, search } = new URL(address);
  // A session that the service no longer knows does not come back.
  return {
    session,
    call: { ...call, operation: "PUT PART", missing: "invalid" },
    url: new URL(`${pathname}${search}`, session.endpoint),
  };
}

async function sendChunks(upload: Upload, parts: PartQueue): Promise<PutResult> {
  const { session, call } = upload;
  const hash = createHash("md5");
  let offset = 0;
  let part = (await parts.next()) ?? new Uint8Array();
  for (let next = await parts.next(); next; next = await parts.next()) {
    hash.update(part);
    await session.calls.run(call, () => sendChunk(upload, offset, part));
    offset += part.length;
    parts.give(part);
    part = next;
  }
  const content = { size: offset + part.length, md5: hash.update(part).digest("base64") };
  return finish(session, call, content, () => sendChunk(upload, offset, part, content));
}

/**
 * Sends a chunk until the service has all of it; with `whole` it is the last, and the result describes the object. Repeating a
 * chunk is safe: the service ignores bytes at offsets that it has stored.
 */
async function sendChunk(
  { session, call, url }: Upload,
  offset: number,
  part: Uint8Array,
  whole?: Content,
): Promise<FileMetadata> {
  const end = offset + part.length;
  const genuine: Genuine = (json, response) =>
    response.status === 308 || (whole !== undefined && describes(call.key)(json, response));
  for (let from = offset; ; ) {
    const headers = {
      "content-range": `bytes ${from}-${end - 1}/${whole?.size ?? "*"}`,
      ...(whole ? { "x-goog-hash": `md5=${whole.md5}` } : {}),
    };
    const response = await session.exchange(
      call,
      { method: "PUT", url, headers, body: [part.subarray(from - offset)] },
      genuine,
    );
    if (response.status !== 308) return parseObject(response.body);
    const stored = Number(/^bytes=0-(\d+)$/.exec(response.headers["range"] ?? "")?.[1] ?? -1) + 1;
    if (stored === end && !whole) return {};
    if (stored <= from || stored >= end)
      throw new StoreFault("unavailable", `the upload stands at byte ${stored} of ${end}`);
    from = stored;
  }
}

/** Runs the request that creates the object, and checks that the service holds what was sent. */
function finish(
  session: GcsSession,
  call: GcsCall,
  sent: Content,
  create: () => Promise<FileMetadata>,
): Promise<PutResult> {
  const matches = ({ md5Hash, size = 0 }: FileMetadata): boolean => md5Hash === sent.md5 && Number(size) === sent.size;
  return session.calls.run(call, async (repeated) => {
    const stored = await create().catch(async (error: unknown) => {
      // After a lost response, the name may be taken or the session closed by our own object.
      if (!repeated || !(error instanceof StoreFault) || ![404, 410, 412].includes(error.httpStatus ?? 0)) throw error;
      const found = await session.readMetadata({ ...call, missing: "notFound" }).catch(ignoreKind("notFound"));
      if (found && matches(found)) return found;
      throw error;
    });
    if (matches(stored)) return { size: sent.size, checksum: `md5:${Buffer.from(sent.md5, "base64").toString("hex")}` };
    await session.deleteObject(call, { ifGenerationMatch: stored.generation ?? 0 }).catch(() => undefined);
    throw new StoreFault("corrupt", "the store holds other bytes than were sent");
  });
}

/** Best effort: the caller must get the upload's own failure, and the service drops the session after a week. */
async function cancel({ session, call, url }: Upload): Promise<void> {
  const bounded = { ...call, signal: AbortSignal.timeout(5_000) };
  await session.exchange(bounded, { method: "DELETE", url, body: [] }, () => true).catch(() => undefined);
}

/** The service has no tags; like Barman, we store them as metadata. */
function resourceOf(
  name: string,
  options: PutOptions,
): { name: string; contentType: string; metadata: Record<string, string> } {
  return { name, contentType: "application/octet-stream", metadata: { ...options.tags, ...options.metadata } };
}

function conditionOf({ ifAbsent }: PutOptions): { ifGenerationMatch?: number } {
  return ifAbsent ? { ifGenerationMatch: 0 } : {};
}
