// Responses of the XML API, replayed by a loopback server.
import { Readable } from "node:stream";
import { afterAll, beforeAll, beforeEach, expect, test, vi } from "vitest";
import type { ObjectStore } from "../../../src/ports/object-store.ts";
import { toGcsFault } from "../../../src/store/gcs/gcs-faults.ts";
import { createGcsStore } from "../../../src/store/gcs/gcs-store.ts";
import { childText, parseDocument } from "../../../src/store/gcs/xml-document.ts";
import { startTokenServer, type TokenServer } from "../../support/token-servers.ts";

let server: TokenServer;
let store: ObjectStore;

beforeAll(async () => {
  vi.stubEnv("METADATA_SERVER_DETECTION", "none");
  server = await startTokenServer();
  store = createGcsStore({ bucket: "b", endpoint: server.url, maxAttempts: 1 });
});
afterAll(() => {
  store.close();
  return server.stop();
});
beforeEach(() => {
  server.asked.length = 0;
});

const [old, recent] = ["2026-01-01T00:00:00.000Z", "2026-01-03T00:00:00.000Z"];
const namespace = "http://s3.amazonaws.com/doc/2006-03-01/";
const document = (root, content) =>
  `<?xml version='1.0' encoding='UTF-8'?>\n<${root} xmlns="${namespace}">\n${content}\n</${root}>`;
const prefixed = (xml) => xml.replace(/<(\/?)(?=\w)/g, "<$1s3:").replace("xmlns=", "xmlns:s3=");
const uploads = document(
  "ListMultipartUploadsResult",
  `<Upload><Key>p%2Fa+b</Key><UploadId>x&amp;y</UploadId><Initiated>${old}</Initiated></Upload>`,
);
const part = (time) => `<Part><LastModified>${time}</LastModified><ETag>&quot;e&quot;</ETag></Part>`;
const parts = (content) => document("ListPartsResult", content);
const sweep = () => store.abortStaleUploads("p/", Date.parse("2026-01-02T00:00:00Z"));
const aborted = () =>
  server.asked.filter(({ method }) => method === "DELETE").map(({ path, query }) => [path, query.get("uploadId")]);

/** `pages` are the listings of the upload's parts, by marker. */
function serve(listing, pages) {
  server.answer = ({ method, query }) => {
    if (method === "DELETE") return { status: 204, body: "" };
    return { body: query.has("uploads") ? listing : pages[query.get("part-number-marker") ?? 0] };
  };
}

test.each([
  ["a&amp;b&lt;&gt;&quot;&apos;", `a&b<>"'`],
  ["&#43;&#x3D;", "+="],
  ["&amp;lt;", "&lt;"],
  ["<![CDATA[a<b]]>", "a<b"],
  ["0012e3", "0012e3"],
])("the text %s reads as %s", (written, read) => {
  expect(childText(parseDocument(document("R", `<Id>${written}</Id>`), "R"), "Id")).toBe(read);
});

test.each([
  ["a default namespace", (xml) => xml],
  ["a namespace prefix", prefixed],
  ["leading white space", (xml) => ` \n${xml}`],
])("an idle upload with a full page of parts is aborted, in documents with %s", async (_, form) => {
  serve(form(uploads), [form(parts(part(old).repeat(1000)))]);
  expect(await sweep()).toBe(1);
  expect(aborted()).toEqual([["/b/p/a%20b", "x&y"]]);
});

const more = "<IsTruncated>true</IsTruncated><NextPartNumberMarker>1</NextPartNumberMarker>";

test.each([
  ["a recent part", [parts(part(old) + part(recent))]],
  ["a recent part under a namespace prefix", [prefixed(parts(part(recent)))]],
  ["a recent part on the second page", [parts(more + part(old)), parts(part(recent))]],
  ["a part without a time", [parts("<Part/>")]],
])("an upload with %s is kept", async (_, pages) => {
  serve(uploads, pages);
  expect(await sweep()).toBe(0);
  expect(aborted()).toEqual([]);
});

test.each([
  ["nothing", ""],
  ["plain text", "upstream connect error"],
  ["JSON", "{}"],
  ["a proxy's page", "<html><body>Sign in<br></body></html>"],
  ["an error document", document("Error", "<Code>InternalError</Code>")],
  ["a truncated document", parts(part(old)).replace("</ListPartsResult>", "")],
  ["a page that quotes the document", "<html><ListPartsResult></ListPartsResult></html>"],
])("%s in place of the list of parts aborts nothing", async (_, body) => {
  serve(uploads, [body]);
  await expect(sweep()).rejects.toMatchObject({ kind: "unavailable" });
  expect(aborted()).toEqual([]);
});

test("parts are sent under the decoded upload ID", async () => {
  const begun = prefixed(document("InitiateMultipartUploadResult", "<UploadId>a&amp;b&#61;</UploadId>"));
  server.answer = ({ query }) => (query.has("uploads") ? { body: begun } : { status: 403, body: "Forbidden" });
  const partBytes = 5 << 20;
  const upload = store.putStream("k", Readable.from([Buffer.alloc(partBytes + 1)]), { partBytes, concurrency: 3 });
  await expect(upload).rejects.toMatchObject({ kind: "denied" });
  expect(server.asked.find(({ method }) => method === "PUT")?.query.get("uploadId")).toBe("a&b=");
});

test.each([
  [400, document("Error", "<Message>a &amp; b</Message><Code>BadDigest</Code>"), "corrupt", "HTTP 400 BadDigest"],
  [404, prefixed(document("Error", "<Code>NoSuchUpload</Code>")), "invalid", "HTTP 404 NoSuchUpload"],
  [403, document("Error", "<Code>AccessDenied</Code>"), "denied", "HTTP 403"],
  [404, "<html><body>Not found<hr></body></html>", "unavailable", "HTTP 404"],
  [404, "No such object: b/k", "notFound", "HTTP 404 No such object: b/k"],
  [502, "a < b & c", "unavailable", "HTTP 502 a < b & c"],
  [503, "", "unavailable", "HTTP 503"],
])("status %i with the body %j is %s", (status, body, kind, message) => {
  expect(toGcsFault(status, body)).toMatchObject({ kind, message });
});
