import type * as Sdk from "@aws-sdk/client-s3";
import { type ObjectInfo, type ObjectPage, type ObjectStore, ObjectStoreError } from "../../ports/object-store.ts";
import { join } from "../parts.ts";
import { removeEach } from "../remove-each.ts";
import { getObject, headObject } from "./s3-download.ts";
import { hasCode, toStoreError } from "./s3-errors.ts";
import { putObjectStream } from "./s3-multipart.ts";
import type { S3Options } from "./s3-options.ts";
import { S3Session } from "./s3-session.ts";
import { abortStaleUploads } from "./s3-stale-uploads.ts";
import { bareEtag, putObject } from "./s3-upload.ts";

/** Largest number of keys that one request may remove. */
const deleteBatch = 1000;

/** Connects to a bucket of S3 or of a compatible service. The SDK is loaded here, not before. */
export async function createS3Store(options: S3Options): Promise<ObjectStore> {
  const sdk = await import("@aws-sdk/client-s3");
  const session = new S3Session(sdk, options);
  return {
    location: session.location,
    get conditionalCreate() {
      return session.conditions.supported;
    },
    put: (key, body, put = {}) => putObject(session, key, join(body), put),
    putStream: (key, body, put = {}) => putObjectStream(session, key, body, put),
    get: (key, { signal, ...range } = {}) => getObject(session, key, signal, range),
    head: (key, { signal } = {}) => headObject(session, key, signal),
    list: (prefix, list = {}) => listPages(session, prefix, list),
    async remove(keys, { signal } = {}) {
      for (let at = 0; at < keys.length; at += deleteBatch) {
        await removeBatch(session, keys.slice(at, at + deleteBatch), signal);
      }
    },
    async checkBucket({ create = false, prefix = "", signal } = {}) {
      if (await bucketExists(session, prefix, signal)) return "present";
      if (!create) return "missing";
      try {
        await session.send("CREATE BUCKET", "", new sdk.CreateBucketCommand({ Bucket: options.bucket }), signal);
      } catch (error) {
        if (!hasCode(error, "BucketAlreadyOwnedByYou")) throw error;
      }
      return "created";
    },
    abortStaleUploads: (prefix, olderThanMs) => abortStaleUploads(session, prefix, olderThanMs),
    close: () => session.close(),
  };
}

async function* listPages(
  session: S3Session,
  prefix: string,
  options: Parameters<ObjectStore["list"]>[1] & object,
): AsyncGenerator<ObjectPage> {
  let token: string | undefined;
  do {
    const answer: Sdk.ListObjectsV2CommandOutput = await session.send(
      "LIST",
      prefix,
      new session.sdk.ListObjectsV2Command({
        Bucket: session.bucket,
        Prefix: prefix,
        ...(options.delimiter === undefined ? {} : { Delimiter: options.delimiter }),
        ...(options.startAfter === undefined || token !== undefined ? {} : { StartAfter: options.startAfter }),
        ...(options.pageSize === undefined ? {} : { MaxKeys: options.pageSize }),
        ...(token === undefined ? {} : { ContinuationToken: token }),
      }),
      options.signal,
    );
    const objects = (answer.Contents ?? []).map(toInfo);
    const prefixes = (answer.CommonPrefixes ?? []).flatMap((entry) => (entry.Prefix ? [entry.Prefix] : []));
    yield { objects, prefixes };
    token = session.nextToken(prefix, answer);
  } while (token !== undefined);
}

function toInfo(entry: Sdk._Object): ObjectInfo {
  return {
    key: entry.Key ?? "",
    size: entry.Size ?? 0,
    modifiedMs: entry.LastModified?.getTime(),
    etag: bareEtag(entry),
  };
}

async function removeBatch(session: S3Session, keys: readonly string[], signal?: AbortSignal): Promise<void> {
  if (keys.length === 0) return;
  const { sdk, bucket } = session;
  // Not in quiet mode, where some stores send an empty body that looks like a proxy's.
  const input = { Bucket: bucket, Delete: { Objects: keys.map((Key) => ({ Key })) } };
  let answer: Sdk.DeleteObjectsCommandOutput;
  try {
    answer = await session.send("DELETE", keys[0] ?? "", new sdk.DeleteObjectsCommand(input), signal);
  } catch (error) {
    // Some services know no batches.
    if (!(error instanceof ObjectStoreError) || error.kind !== "invalid") throw error;
    return removeEach(keys, (Key) =>
      session.send("DELETE", Key, new sdk.DeleteObjectCommand({ Bucket: bucket, Key }), signal),
    );
  }
  const [failed] = (answer.Errors ?? []).filter((entry) => entry.Code !== "NoSuchKey");
  if (!failed) return;
  const cause = Object.assign(new Error(failed.Message ?? "not deleted"), { name: failed.Code ?? "Error" });
  throw toStoreError(cause, "DELETE", session.location, failed.Key ?? "", signal);
}

async function bucketExists(session: S3Session, prefix: string, signal?: AbortSignal): Promise<boolean> {
  try {
    const command = new session.sdk.ListObjectsV2Command({ Bucket: session.bucket, Prefix: prefix, MaxKeys: 1 });
    await session.send("LIST", prefix, command, signal);
    return true;
  } catch (error) {
    if (error instanceof ObjectStoreError && error.kind === "bucketMissing") return false;
    throw error;
  }
}
