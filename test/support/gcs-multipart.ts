import { hash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { ObjectStore } from "../../src/ports/object-store.ts";

export interface MockUpload {
  key: string;
  initiated: Date;
  metadata: Record<string, string>;
  parts: Map<number, { bytes: Buffer; at: Date }>;
}

export interface MultipartFront {
  port: number;
  uploads: Map<string, MockUpload>;
  /** Called with each part before it is checked; may delay or change it. */
  onPart: (bytes: Buffer) => unknown;
  stop(): void;
}

type Answer = [status: number, body: string, headers?: Record<string, string>];

const failure = (status: number, code: string): Answer => [
  status,
  `<?xml version='1.0' encoding='UTF-8'?><Error><Code>${code}</Code><Message>refused</Message></Error>`,
];
const element = (name: string, ...content: unknown[]): string => `<${name}>${content.join("")}</${name}>`;
const etagOf = (bytes: Buffer): string => `"${hash("md5", bytes)}"`;

/** A front for the GCS emulator with the XML API's multipart uploads as Google documents them, for the bucket of `store`. */
export async function startMultipartFront(emulatorPort: number, store: ObjectStore): Promise<MultipartFront> {
  const uploads = new Map<string, MockUpload>();

  function create(key: string, { headers }: IncomingMessage): Answer {
    const own = Object.entries(headers).filter(([name]) => name.startsWith("x-goog-meta-"));
    const metadata = Object.fromEntries(own.map(([name, value]) => [name.slice("x-goog-meta-".length), String(value)]));
    const id = `${randomUUID()}==`;
    uploads.set(id, { key, initiated: new Date(), metadata, parts: new Map() });
    return [200, element("InitiateMultipartUploadResult", element("UploadId", id))];
  }

  function list(prefix: string): Answer {
    const entries = [...uploads]
      .filter(([, { key }]) => key.startsWith(prefix))
      .map(([id, { key, initiated }]) =>
        element(
          "Upload",
          element("Key", encodeURIComponent(key)),
          element("UploadId", id),
          element("Initiated", initiated.toISOString()),
        ),
      );
    return [200, element("ListMultipartUploadsResult", element("IsTruncated", false), ...entries)];
  }

  async function complete(id: string, { key, metadata, parts }: MockUpload, document: string): Promise<Answer> {
    const chosen: Buffer[] = [];
    let previous = 0;
    for (const [, number, etag] of document.matchAll(/<PartNumber>(\d+)<\/PartNumber><ETag>(.*?)<\/ETag>/g)) {
      const bytes = parts.get(Number(number))?.bytes;
      if (!bytes || etagOf(bytes) !== etag) return failure(400, "InvalidPart");
      if (Number(number) <= previous) return failure(400, "InvalidPartOrder");
      previous = Number(number);
      chosen.push(bytes);
    }
    if (chosen.slice(0, -1).some(({ length }) => length < 5 << 20)) return failure(400, "InvalidArgument");
    await store.put(key, chosen, { metadata });
    uploads.delete(id);
    return [200, element("CompleteMultipartUploadResult", element("Key", encodeURIComponent(key)))];
  }

  async function answer(incoming: IncomingMessage, { pathname, searchParams: query }: URL): Promise<Answer> {
    const key = decodeURIComponent(pathname.split("/").slice(2).join("/"));
    const body = await buffer(incoming);
    if (query.has("uploads"))
      return incoming.method === "POST" ? create(key, incoming) : list(query.get("prefix") ?? "");
    const id = query.get("uploadId") ?? "";
    const upload = uploads.get(id);
    if (upload?.key !== key) return failure(404, "NoSuchUpload");
    if (incoming.method === "POST") return complete(id, upload, body.toString());
    if (incoming.method === "DELETE") return [uploads.delete(id) ? 204 : 404, ""];
    if (incoming.method === "GET") {
      const parts = [...upload.parts.values()].map(({ at }) =>
        element("Part", element("LastModified", at.toISOString())),
      );
      return [200, element("ListPartsResult", element("IsTruncated", false), ...parts)];
    }
    await front.onPart(body);
    if (incoming.headers["content-md5"] !== hash("md5", body, "base64")) return failure(400, "BadDigest");
    upload.parts.set(Number(query.get("partNumber")), { bytes: body, at: new Date() });
    return [200, "", { etag: etagOf(body) }];
  }

  const server = createServer((incoming, outgoing) => {
    const { method, url: path = "", headers } = incoming;
    const url = new URL(path, "http://127.0.0.1");
    if (url.searchParams.has("uploads") || url.searchParams.has("uploadId")) {
      answer(incoming, url).then(
        ([status, body, more]) => outgoing.writeHead(status, more).end(body),
        () => outgoing.destroy(),
      );
      return;
    }
    const onward = request({ host: "127.0.0.1", port: emulatorPort, method, path, headers }, (response) => {
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
    });
    incoming.pipe(onward.on("error", () => outgoing.destroy()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const front: MultipartFront = {
    port: (server.address() as AddressInfo).port,
    uploads,
    onPart: () => undefined,
    stop: () => server.close().closeAllConnections(),
  };
  return front;
}
