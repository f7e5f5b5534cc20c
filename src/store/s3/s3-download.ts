import type { Readable } from "node:stream";
import type * as Sdk from "@aws-sdk/client-s3";
import { type ByteRange, type ObjectBody, type ObjectHead, ObjectStoreError } from "../../ports/object-store.ts";
import { releasableIfWhole } from "../../runtime/chunk-memory.ts";
import { bodyPieces } from "../body-pieces.ts";
import { checkRange, rangeHeader, versionOf } from "../byte-range.ts";
import { hasStatus, toStoreError } from "./s3-errors.ts";
import type { S3Session } from "./s3-session.ts";

/** Opens an object, or a range of it. */
export async function getObject(
  session: S3Session,
  key: string,
  signal?: AbortSignal,
  asked: ByteRange = {},
): Promise<ObjectBody> {
  const input = { Bucket: session.bucket, Key: key, Range: rangeHeader(asked) };
  let answer: Sdk.GetObjectCommandOutput;
  try {
    answer = await session.withReadKey((sse) =>
      session.send("GET", key, new session.sdk.GetObjectCommand({ ...input, ...sse }), signal),
    );
  } catch (error) {
    if (!(await isHiddenAbsence(session, key, error, signal))) throw error;
    throw session.failure("notFound", "GET", key, "the object does not exist");
  }
  const body = answer.Body as Readable;
  // A body that is cut before anybody listens must not end the process.
  body.on("error", () => undefined);
  const range = checkRange(asked, answer.ContentRange);
  if (range && "error" in range) {
    body.destroy();
    throw session.failure("unavailable", "GET", key, range.error);
  }
  const size = range?.size ?? answer.ContentLength;
  return {
    info: { ...toHead(key, answer), size: size ?? 0 },
    objectSize: range?.objectSize,
    version: versionOf(answer.ETag, answer.LastModified),
    chunks: readBody(session, key, body, { size, isRange: range !== undefined }, signal),
    cancel: () => body.destroy(),
  };
}

/** An object's size and metadata; `undefined` when it certainly does not exist. */
export async function headObject(
  session: S3Session,
  key: string,
  signal?: AbortSignal,
): Promise<ObjectHead | undefined> {
  const input = { Bucket: session.bucket, Key: key };
  const head = (): Promise<Sdk.HeadObjectCommandOutput> =>
    session.withReadKey((sse) =>
      session.send("HEAD", key, new session.sdk.HeadObjectCommand({ ...input, ...sse }), signal),
    );
  try {
    return toHead(key, await head());
  } catch (error) {
    if (await isHiddenAbsence(session, key, error, signal)) return undefined;
    if (!hasStatus(error, 404, 400, 301)) throw error;
    // The response has no body. A listing shows whether a 404 meant the key, and names the region after a 400 or 301.
    return (await session.listed(key, signal)) && toHead(key, await head());
  }
}

/** AWS answers 403 for a missing key unless the caller may list the bucket, and a policy may limit that to a prefix. */
async function isHiddenAbsence(
  session: S3Session,
  key: string,
  error: unknown,
  signal?: AbortSignal,
): Promise<boolean> {
  if (!hasStatus(error, 403)) return false;
  try {
    return (await session.listed(key, signal)) === undefined;
  } catch (failure) {
    if (failure instanceof ObjectStoreError && failure.kind !== "unavailable") return false;
    throw failure;
  }
}

function toHead(key: string, answer: Sdk.HeadObjectCommandOutput): ObjectHead {
  const { ContentLength: size = 0, LastModified, Metadata: metadata = {} } = answer;
  return { key, size, modifiedMs: LastModified?.getTime(), metadata };
}

async function* readBody(
  session: S3Session,
  key: string,
  body: Readable,
  { size, isRange }: { size: number | undefined; isRange: boolean },
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  let seen = 0;
  try {
    for await (const chunk of isRange ? bodyPieces(body) : body) {
      seen += (chunk as Uint8Array).length;
      yield releasableIfWhole(chunk as Uint8Array);
    }
  } catch (error) {
    throw toStoreError(error, "GET", session.location, key, signal);
  } finally {
    body.destroy();
  }
  if (size !== undefined && seen !== size) {
    throw session.failure("unavailable", "GET", key, `the answer ended after ${seen} of ${size} bytes`);
  }
}
