import { randomBytes } from "node:crypto";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { ObjectStore } from "../../../src/ports/object-store.ts";
import { createGcsStore } from "../../../src/store/gcs/gcs-store.ts";
import { type MultipartFront, startMultipartFront } from "../../support/gcs-multipart.ts";
import { type GcsServer, startGcsServer } from "../../support/gcs-server.ts";
import { TinyDatabase } from "../../support/tiny-database.ts";
import { answerWith, type FaultyS3, startFaultyS3 } from "./faulty-s3.ts";
import { bytesOf, kindOf, streamOf } from "./store-checks.ts";

const partBytes = 5 << 20;
const bytes = randomBytes(2 * partBytes + 1000);
const warnings: string[] = [];
let server: GcsServer;
let front: MultipartFront;
let proxy: FaultyS3;
let direct: ObjectStore;
let store: ObjectStore;

const open = (more = {}) =>
  createGcsStore({
    ...server.options("parts"),
    endpoint: proxy.endpoint,
    warn: (text) => warnings.push(text),
    ...more,
  });
const upload = (key: string, options = {}, to = store) =>
  to.putStream(key, streamOf(bytes, 700_000), { partBytes, concurrency: 3, ...options });
const isCompletion = (method = "", url = "") => method === "POST" && url.includes("uploadId=");

beforeAll(async () => {
  server = await startGcsServer();
  direct = createGcsStore(server.options("parts"));
  await direct.checkBucket({ create: true });
  front = await startMultipartFront(server.port, direct);
  proxy = await startFaultyS3(front.port);
  store = open();
}, 900_000);

afterEach(() => {
  proxy.fault = () => "pass";
  proxy.seen.length = 0;
  front.onPart = () => undefined;
  front.uploads.clear();
  warnings.length = 0;
});

afterAll(async () => {
  store?.close();
  direct?.close();
  front?.stop();
  await Promise.all([proxy?.stop(), server?.stop()]);
});

test("three parts travel at once and are joined in order, with the tags", async () => {
  const waiting: (() => void)[] = [];
  front.onPart = () =>
    new Promise<void>((resolve) => {
      if (waiting.unshift(resolve) === 3) for (const resume of waiting) resume();
    });
  const key = "a b+c%d/ü.tar";
  expect(await upload(key, { tags: { team: "a b" } })).toMatchObject({ size: bytes.length });
  expect((await bytesOf(direct, key)).equals(bytes)).toBe(true);
  expect((await direct.head(key))?.metadata).toMatchObject({ team: "a b" });
  expect(front.uploads.size).toBe(0);
});

test("a base backup with four jobs restores", async () => {
  const database = await TinyDatabase.create([11_000_000]);
  const archive = { store, path: "p", serverName: "db" };
  await database.archiveWal(archive, 1);
  await database.backup(archive, { jobs: 4 });
  expect(proxy.seen.filter((request) => request.includes("partNumber="))).toHaveLength(3);
  expect(await database.restore(archive)).toEqual([]);
  await database.remove();
});

test("a damaged part is sent again; without patience the upload fails and leaves nothing", async () => {
  let damages = 1;
  front.onPart = (part) => damages-- > 0 && part.fill(0, 0, 64);
  await upload("mended", { again: async () => true });
  expect((await bytesOf(direct, "mended")).equals(bytes)).toBe(true);
  damages = 1;
  expect(await kindOf(upload("damaged"))).toBe("corrupt");
  expect(await direct.head("damaged")).toBeUndefined();
  expect(front.uploads.size).toBe(0);
});

test("a completion whose response is lost is a success", async () => {
  let losses = 1;
  proxy.fault = ({ method, url }) => (isCompletion(method, url) && losses-- > 0 ? "passThenCut" : "pass");
  expect(await kindOf(upload("lost"))).toBe("done");
  expect(losses).toBe(-1);
});

test("an upload that has vanished fails, even when an older object has its name and size", async () => {
  await upload("vanished");
  proxy.fault = ({ method, url }) => {
    if (isCompletion(method, url)) front.uploads.clear();
    return "pass";
  };
  expect(await kindOf(upload("vanished"))).toBe("invalid");
});

test.each(["partNumber=2", "?uploadId="])("a proxy's page in answer to %s is no success", async (word) => {
  proxy.fault = (...call) => (call[0].url?.includes(word) ? answerWith(200)(...call) : "pass");
  expect(await kindOf(upload("page"))).toBe("unavailable");
  expect(await direct.head("page")).toBeUndefined();
});

test("credentials that may not start a multipart upload still upload, with a warning", async () => {
  proxy.fault = (...call) => (call[0].url?.includes("?uploads") ? answerWith(403, "AccessDenied")(...call) : "pass");
  await upload("denied");
  expect((await bytesOf(direct, "denied")).equals(bytes)).toBe(true);
  expect(warnings).toEqual([expect.stringMatching(/over one connection.*HTTP 403/)]);
  expect(await store.abortStaleUploads("", Date.now())).toBe(0);
});

test.each([
  ["the default jobs", { concurrency: 2 }, {}],
  ["a condition", { ifAbsent: true }, {}],
  ["a tag that is no header", { tags: { "Team/1": "ü" } }, {}],
  ["a KMS key", {}, { kmsKeyName: "projects/p/locations/l/keyRings/r/cryptoKeys/k" }],
])("with %s the upload is a resumable one", async (name, options, settings) => {
  const client = open(settings);
  await upload(name, options, client);
  client.close();
  expect(proxy.seen.filter((request) => request.includes("?uploads"))).toEqual([]);
  expect((await bytesOf(direct, name)).equals(bytes)).toBe(true);
});

test("only idle uploads under the prefix are swept", async () => {
  const [old, recent] = [new Date(1_000), new Date(3_000)];
  const add = (key: string, initiated: Date, at: Date) =>
    front.uploads.set(key, { key, initiated, metadata: {}, parts: new Map([[1, { bytes, at }]]) });
  add("db/a b+c", old, old);
  add("db/slow", old, recent);
  add("db/young", recent, old);
  add("other/idle", old, old);
  expect(await store.abortStaleUploads("db/", 2_000)).toBe(1);
  expect([...front.uploads.keys()]).toEqual(["db/slow", "db/young", "other/idle"]);
});
