import type { FileMetadata } from "@google-cloud/storage";
import type { ListOptions, ObjectInfo, ObjectPage, ObjectStore } from "../../ports/object-store.ts";
import { removeEach } from "../remove-each.ts";
import { ignoreKind, isFault, StoreFault } from "../store-calls.ts";
import { download } from "./gcs-download.ts";
import type { GcsOptions } from "./gcs-options.ts";
import { type GcsCall, GcsSession } from "./gcs-session.ts";
import { abortStaleUploads } from "./gcs-stale-uploads.ts";
import { putObject, putObjectStream } from "./gcs-upload.ts";

interface Listing {
  items?: FileMetadata[];
  prefixes?: string[];
  nextPageToken?: string;
}

/** Connects to a bucket of Google Cloud Storage, or of an emulator. */
export function createGcsStore(options: GcsOptions): ObjectStore {
  const session = new GcsSession(options);
  return {
    location: session.calls.location,
    conditionalCreate: true,
    put: (key, body, put = {}) => putObject(session, key, body, put),
    putStream: (key, body, put = {}) => putObjectStream(session, key, body, put),
    get: (key, { signal, ...range } = {}) =>
      onObject(session, { operation: "GET", key, signal }, (call) => download(session, call, range)),
    head: (key, { signal } = {}) =>
      onObject(session, { operation: "HEAD", key, signal }, async (call) => {
        const object = await session.readMetadata(call);
        return { ...toInfo(object), metadata: (object.metadata ?? {}) as Record<string, string> };
      }).catch(ignoreKind("notFound")),
    list: (prefix, list = {}) => listPages(session, prefix, list),
    remove: (keys, { signal } = {}) =>
      removeEach(keys, (key) =>
        onObject(session, { operation: "DELETE", key, signal }, (call) => session.deleteObject(call)),
      ),
    async checkBucket({ create = false, prefix = "", signal } = {}) {
      const probe = (): Promise<unknown> =>
        listPages(session, prefix, { pageSize: 1, ...(signal ? { signal } : {}) }).next();
      if (await probe().catch(ignoreKind("bucketMissing"))) return "present";
      if (!create) return "missing";
      // A lost response or another instance may have created it; bucket names are global, so access is checked again.
      await createBucket(session, signal).catch((error: unknown) => probe().catch(() => Promise.reject(error)));
      return "created";
    },
    abortStaleUploads: (prefix, olderThanMs) => abortStaleUploads(session, prefix, olderThanMs),
    close: () => session.calls.http.close(),
  };
}

async function* listPages(session: GcsSession, prefix: string, options: ListOptions): AsyncGenerator<ObjectPage> {
  const { delimiter, startAfter, pageSize, signal } = options;
  const call = { operation: "LIST", key: prefix, signal };
  // `startOffset` includes the name itself.
  const wanted = (name: string): boolean => startAfter === undefined || name > startAfter;
  let pageToken: string | undefined;
  do {
    const query = { delimiter, startOffset: startAfter, maxResults: pageSize, pageToken };
    const page = await session.calls.run(call, () => listPage(session, call, query));
    yield {
      objects: (page.items ?? []).map(toInfo).filter(({ key }) => wanted(key)),
      prefixes: (page.prefixes ?? []).filter(wanted),
    };
    pageToken = page.nextPageToken;
  } while (pageToken);
}

async function listPage(session: GcsSession, call: GcsCall, query: object): Promise<Listing> {
  const bucket = session.bucket({ ...call, missing: "bucketMissing" }, (json) => json["kind"] === "storage#objects");
  const [, , listing] = await bucket.getFiles({ ...query, prefix: call.key, autoPaginate: false });
  return listing as Listing;
}

/** Runs a call on one object. A 404 that does not say what is missing counts as an absence only if a listing agrees. */
function onObject<T>(session: GcsSession, call: GcsCall, work: (call: GcsCall) => Promise<T>): Promise<T> {
  return session.calls.run(call, async () => {
    try {
      return await work(call);
    } catch (error) {
      if (!isFault(error, "unavailable") || error.httpStatus !== 404) throw error;
      const { items: [first] = [], nextPageToken } = await listPage(session, call, { maxResults: 1 });
      const absent = first ? first.name !== call.key : !nextPageToken;
      throw absent ? new StoreFault("notFound", error.message, 404) : error;
    }
  });
}

function createBucket(session: GcsSession, signal: AbortSignal | undefined): Promise<unknown> {
  const { bucket, project } = session.options;
  const call = { operation: "CREATE BUCKET", key: "", signal };
  return session.calls.run(call, async () => {
    const projectId = await project?.();
    if (!projectId)
      throw new StoreFault("bucketMissing", "no project is known; create the bucket or set GOOGLE_CLOUD_PROJECT");
    return session.bucket(call, (json) => json["name"] === bucket, projectId).create();
  });
}

function toInfo({ name = "", size = 0, updated = "", md5Hash }: FileMetadata): ObjectInfo {
  const info = { key: name, size: Number(size), modifiedMs: Date.parse(updated) || undefined };
  return md5Hash ? { ...info, md5: md5Hash } : info;
}
