import type { Readable } from "node:stream";
import type { BlobGetPropertiesResponse } from "@azure/storage-blob";
import {
  type ByteRange,
  type ObjectBody,
  type ObjectHead,
  type ObjectStore,
  ObjectStoreError,
} from "../../ports/object-store.ts";
import { versionOf } from "../byte-range.ts";
import { join } from "../parts.ts";
import { removeEach } from "../remove-each.ts";
import { ignoreKind } from "../store-calls.ts";
import { listBlobs } from "./azure-listing.ts";
import type { AzureOptions } from "./azure-options.ts";
import { AzureSession } from "./azure-session.ts";
import { putBlob, putBlobStream } from "./azure-upload.ts";

const batchSize = 256;
const withSnapshots = { deleteSnapshots: "include" } as const;

/** Connects to a container of Azure Blob Storage, or of an emulator. */
export function createAzureStore(options: AzureOptions): ObjectStore {
  const session = new AzureSession(options);
  return {
    location: session.calls.location,
    conditionalCreate: true,
    put: (key, body, put = {}) => putBlob(session, key, join(body), put),
    putStream: (key, body, put = {}) => putBlobStream(session, key, body, put),
    get: (key, { signal, ...range } = {}) => download(session, key, range, signal),
    head: (key, { signal } = {}) =>
      session
        .run({ operation: "HEAD", key, signal }, async ({ container, common }) =>
          toHead(key, await container.getBlobClient(key).getProperties(common)),
        )
        .catch(ignoreKind("notFound")),
    list: (prefix, list = {}) => listBlobs(session, prefix, list),
    async remove(keys, { signal } = {}) {
      for (let at = 0; at < keys.length; at += batchSize)
        await removeBatch(session, keys.slice(at, at + batchSize), signal);
    },
    async checkBucket({ create = false, prefix = "", signal } = {}) {
      const pages = listBlobs(session, prefix, { pageSize: 1, ...(signal ? { signal } : {}) });
      if (await pages.next().catch(ignoreKind("bucketMissing"))) return "present";
      if (!create) return "missing";
      await session
        .run({ operation: "CREATE CONTAINER", key: "", signal }, ({ container, common }) => container.create(common))
        .catch(ignoreKind("conflict"));
      return "created";
    },
    // Blocks without a commit are no object; the service itself drops them after a week.
    abortStaleUploads: async () => 0,
    close: () => session.calls.http.close(),
  };
}

function download(session: AzureSession, key: string, asked: ByteRange, signal?: AbortSignal): Promise<ObjectBody> {
  const call = { operation: "GET", key, signal };
  return session.run(call, async ({ container, common }) => {
    const response = await container
      .getBlobClient(key)
      .download(asked.from, asked.length, { ...common, maxRetryRequests: 0 });
    const { readableStreamBody, contentLength: size, contentRange } = response;
    return session.calls.toBody(call, readableStreamBody as Readable, toHead(key, response), {
      size,
      asked,
      contentRange,
      version: versionOf(response.etag, response.lastModified),
    });
  });
}

type BlobFacts = Pick<BlobGetPropertiesResponse, "contentLength" | "lastModified" | "metadata">;

function toHead(key: string, { contentLength = 0, lastModified, metadata = {} }: BlobFacts): ObjectHead {
  const pairs = Object.entries(metadata).map(([name, value]) => [name.replaceAll("_", "-"), value]);
  return { key, size: contentLength, modifiedMs: lastModified?.getTime(), metadata: Object.fromEntries(pairs) };
}

/** What the batch does not confirm as deleted is deleted singly, with an error of its own. */
async function removeBatch(session: AzureSession, keys: readonly string[], signal?: AbortSignal): Promise<void> {
  const left = keys.length > 1 ? await tryBatch(session, keys, signal) : keys;
  await removeEach(left, (key) =>
    session.run({ operation: "DELETE", key, signal }, ({ container, common }) =>
      container.deleteBlob(key, { ...common, ...withSnapshots }),
    ),
  );
}

async function tryBatch(
  session: AzureSession,
  keys: readonly string[],
  signal?: AbortSignal,
): Promise<readonly string[]> {
  try {
    return await session.run({ operation: "DELETE BATCH", key: "", signal }, async ({ container, common }) => {
      const client = container.getBlobBatchClient();
      const batch = client.createBatch();
      for (const key of keys) await batch.deleteBlob(container.getBlobClient(key), withSnapshots);
      const { subResponses } = await client.submitBatch(batch, common);
      return keys.filter((_key, at) => subResponses[at]?.status !== 202);
    });
  } catch (error) {
    // Not every account, credential and emulator accepts batches.
    if (error instanceof ObjectStoreError) return keys;
    throw error;
  }
}
