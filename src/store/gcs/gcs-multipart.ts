import { hash, randomUUID } from "node:crypto";
import { ObjectStoreError, type PutResult, type PutStreamOptions } from "../../ports/object-store.ts";
import type { PartQueue } from "../send-parts.ts";
import { ignoreKind, StoreFault } from "../store-calls.ts";
import type { GcsCall, GcsSession } from "./gcs-session.ts";
import { requestDocument, sendXml } from "./gcs-xml.ts";
import { childText } from "./xml-document.ts";

const leastPartBytes = 5 * 1024 * 1024;
/** Up to the default of `data.jobs`, a resumable upload is used: it needs no further permissions, and its object has an MD5. */
const leastConcurrency = 3;
/** Metadata that identifies the upload which created an object. */
const tokenName = "cnpg-ts-upload";

/** An upload whose parts travel at the same time, each checked against its MD5. */
export class GcsMultipart {
  readonly #session: GcsSession;
  readonly #key: string;
  readonly #options: PutStreamOptions;
  readonly #id: string;
  readonly #token: string;

  /** `undefined` where the upload must be a resumable one, also when the service or the credentials refuse this kind. */
  static async begin(
    session: GcsSession,
    key: string,
    options: PutStreamOptions & { partBytes: number },
  ): Promise<GcsMultipart | undefined> {
    const { concurrency = 0, partBytes, ifAbsent, signal } = options;
    if (concurrency < leastConcurrency || partBytes < leastPartBytes) return undefined;
    const token = randomUUID();
    const metadata = Object.entries({ ...options.tags, ...options.metadata, [tokenName]: token });
    const fitHeaders = metadata.every(
      ([name, value]) => /^[a-z0-9._-]+$/.test(name) && /^[!-~]([ -~]*[!-~])?$/.test(value),
    );
    // Multipart uploads have no preconditions.
    if (ifAbsent || !fitHeaders || session.options.kmsKeyName !== undefined) return undefined;
    const headers = {
      "content-type": "application/octet-stream",
      ...Object.fromEntries(metadata.map(([name, value]) => [`x-goog-meta-${name}`, value])),
    };
    try {
      const request = { method: "POST", key, query: { uploads: "" }, headers, body: "" };
      const call = { operation: "CREATE UPLOAD", key, signal };
      const id = childText(await requestDocument(session, call, request, "InitiateMultipartUploadResult"), "UploadId");
      return id ? new GcsMultipart(session, key, options, id, token) : undefined;
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error;
      session.options.warn?.(`uploading over one connection, since a multipart upload cannot start: ${error.message}`);
      return undefined;
    }
  }

  private constructor(session: GcsSession, key: string, options: PutStreamOptions, id: string, token: string) {
    this.#session = session;
    this.#key = key;
    this.#options = options;
    this.#id = id;
    this.#token = token;
  }

  /** Sends and joins all parts; aborts the upload when that fails. */
  async send(parts: PartQueue): Promise<PutResult> {
    const sent: { etag: string; md5: Buffer; size: number }[] = [];
    try {
      await parts.sendAll(this.#options, async (number, part) => {
        const md5 = hash("md5", part, "buffer");
        sent[number - 1] = { etag: await this.#sendPart(number, part, md5), md5, size: part.length };
      });
      const size = sent.reduce((sum, part) => sum + part.size, 0);
      await this.#complete(
        sent.map(({ etag }) => etag),
        size,
      );
      return { size, checksum: `md5:${hash("md5", Buffer.concat(sent.map(({ md5 }) => md5)))}-${sent.length}` };
    } catch (error) {
      // The caller must get the upload's own failure; leftovers are swept later.
      await abortUpload(this.#session, this.#key, this.#id).catch(() => undefined);
      throw error;
    }
  }

  async #sendPart(number: number, part: Uint8Array, md5: Buffer): Promise<string> {
    const query = { partNumber: String(number), uploadId: this.#id };
    const request = {
      method: "PUT",
      key: this.#key,
      query,
      headers: { "content-md5": md5.toString("base64") },
      body: [part],
    };
    const call = { operation: `PUT PART ${number}`, key: this.#key, signal: this.#options.signal };
    const { headers } = await sendXml(
      this.#session,
      call,
      request,
      ({ headers, body }) => "etag" in headers && body.trim() === "",
    );
    return headers["etag"] ?? "";
  }

  /** The object's metadata decides: after a lost response, the service no longer knows the upload that it completed. */
  async #complete(etags: readonly string[], size: number): Promise<void> {
    const [session, key] = [this.#session, this.#key];
    const { signal, again } = this.#options;
    const call: GcsCall = { operation: "COMPLETE UPLOAD", key, signal, again };
    const list = etags.map((etag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${etag}</ETag></Part>`);
    const body = `<CompleteMultipartUpload>${list.join("")}</CompleteMultipartUpload>`;
    const request = {
      method: "POST",
      key,
      query: { uploadId: this.#id },
      headers: { "content-type": "application/xml" },
      body,
    };
    const refusal = await requestDocument(session, call, request, "CompleteMultipartUploadResult").then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof ObjectStoreError && error.kind === "invalid") return error;
        throw error;
      },
    );
    const stored = await session.calls
      .run(call, () => session.readMetadata({ ...call, missing: "notFound" }))
      .catch(ignoreKind("notFound"));
    if (stored?.metadata?.[tokenName] === this.#token && Number(stored.size) === size) return;
    throw (
      refusal ??
      session.calls.wrap(call, new StoreFault("corrupt", `the store does not hold the ${size} bytes that were sent`))
    );
  }
}

export async function abortUpload(session: GcsSession, key: string, uploadId: string): Promise<void> {
  const call = { operation: "ABORT UPLOAD", key, signal: AbortSignal.timeout(5_000) };
  await sendXml(
    session,
    call,
    { method: "DELETE", key, query: { uploadId }, body: "" },
    ({ status }) => status === 204,
  );
}
