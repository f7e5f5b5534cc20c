import { hash, randomBytes } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { setImmediate as turn } from "node:timers/promises";
import fc from "fast-check";
import { expect, test } from "vitest";
import { restoreOptions } from "../../../../src/archive/base/backup-options.ts";
import { patientStore } from "../../../../src/archive/base/patient-store.ts";
import { downloadInRanges } from "../../../../src/archive/base/ranged-download.ts";
import type { GetOptions, ObjectStore } from "../../../../src/ports/object-store.ts";
import { captureLogs } from "../../../support/log-capture.ts";
import { createMemoryStore } from "../../../support/memory-store.ts";
import { skippingClock, TinyDatabase } from "../../../support/tiny-database.ts";
import { storeFailure } from "../../../support/watched-store.ts";

const bytes = randomBytes(1000);

/** What the store does with one request. */
interface Behaviour {
  ignoresRange?: boolean;
  breaksAfter?: number | undefined;
  replaces?: boolean;
}

function scripted(script: readonly Behaviour[] = [], connections = 3) {
  const inner = createMemoryStore(() => 0);
  inner.objects.set("k", { body: bytes, modifiedMs: 1 });
  const requests: GetOptions[] = [];
  const get: ObjectStore["get"] = async (key, options = {}) => {
    const { ignoresRange, breaksAfter = Number.POSITIVE_INFINITY, replaces } = script[requests.length] ?? {};
    requests.push(options);
    if (replaces) inner.objects.set("k", { body: randomBytes(bytes.length), modifiedMs: 2 });
    const body = await inner.get(key, ignoresRange ? {} : options);
    const content = await buffer(body.chunks);
    async function* chunks() {
      for (let at = 0; at < content.length; at += 33) {
        if (at >= breaksAfter) throw storeFailure("unavailable", "GET");
        yield content.subarray(at, at + 33);
      }
    }
    return { ...body, chunks: chunks() };
  };
  const store = patientStore({ ...inner, get }, { clock: skippingClock(), logger: captureLogs().logger });
  const download = { key: "k", size: bytes.length, rangeBytes: 100, connections: () => connections };
  return { requests, chunks: downloadInRanges(store, { ...download, signal: new AbortController().signal }) };
}

const behaviour = fc.record({ ignoresRange: fc.boolean(), breaksAfter: fc.option(fc.nat(400), { nil: undefined }) });

test("whichever requests break or lose their Range, the bytes are the object's", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(behaviour, { maxLength: 15 }), fc.integer({ min: 1, max: 12 }), async (script, count) => {
      expect((await buffer(scripted(script, count).chunks)).equals(bytes)).toBe(true);
    }),
    { numRuns: 300 },
  );
});

test.each<[string, Behaviour[]]>([
  ["between ranges", [{}, {}, { replaces: true }]],
  ["before a range resumes", [{ breaksAfter: 1 }, {}, {}, { replaces: true }]],
  [
    "before a whole object resumes",
    [
      { ignoresRange: true, breaksAfter: 1 },
      { ignoresRange: true, replaces: true },
    ],
  ],
  ["when the store stops honouring ranges", [{}, { ignoresRange: true, replaces: true }]],
])("an object that is replaced %s fails the download", async (_when, script) => {
  await expect(buffer(scripted(script).chunks)).rejects.toThrow(/the object has changed/);
});

test("a reader that stalls has one range in hand and three requested, which are aborted when it leaves", async () => {
  const { requests, chunks } = scripted();
  await chunks.next();
  await turn();
  expect(requests.map(({ from = 0 }) => from)).toEqual([0, 100, 200, 300]);
  await chunks.return(undefined);
  expect(requests.slice(1).map(({ signal }) => signal?.aborted)).toEqual([true, true, true]);
});

test("one connection makes one request without a range", async () => {
  const { requests, chunks } = scripted([], 1);
  await buffer(chunks);
  expect(requests).toEqual([{ signal: expect.anything() }]);
});

test("a whole object that fails before its first byte is requested whole again", async () => {
  const { requests, chunks } = scripted([{ breaksAfter: 0 }], 1);
  expect((await buffer(chunks)).equals(bytes)).toBe(true);
  expect(requests).toEqual([{ signal: expect.anything() }, { signal: expect.anything() }]);
});

test.each([
  [{}, 8],
  [{ jobs: 2 }, 8],
  [{ jobs: 16 }, 16],
  [{ jobs: 16, restoreAdditionalCommandArgs: ["--jobs=1"] }, 1],
])("data %j restores over %i connections", (data, connections) => {
  expect(restoreOptions({ destinationPath: "s3://b", data })).toMatchObject({ connections });
});

test("a restore in ranges compares the MD5 that the store lists", async () => {
  const database = await TinyDatabase.create();
  const inner = createMemoryStore(() => 0);
  const listing = (md5Of: (key: string) => string): ObjectStore => ({
    ...inner,
    async *list(...call) {
      for await (const page of inner.list(...call)) {
        yield { ...page, objects: page.objects.map((info) => ({ ...info, md5: md5Of(info.key) })) };
      }
    },
  });
  const place = { path: "", serverName: "db" };
  await database.archiveWal({ ...place, store: inner }, 1);
  await database.backup({ ...place, store: inner });
  const right = (key: string) => hash("md5", inner.objects.get(key)?.body ?? "", "base64");
  expect(await database.restore({ ...place, store: listing(right) })).toEqual([]);
  const wrong = listing((key) => right(key.endsWith("/data.tar") ? "" : key));
  await expect(database.restore({ ...place, store: wrong })).rejects.toThrow(/data\.tar does not match the MD5/);
  await database.remove();
});
