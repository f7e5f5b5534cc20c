import { randomBytes } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { buffer } from "node:stream/consumers";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { patientStore } from "../../../src/archive/base/patient-store.ts";
import { downloadInRanges } from "../../../src/archive/base/ranged-download.ts";
import type { ObjectStore } from "../../../src/ports/object-store.ts";
import { captureLogs } from "../../support/log-capture.ts";
import { skippingClock } from "../../support/tiny-database.ts";
import { answerWith, type Fault, type FaultyS3, startFaultyS3 } from "./faulty-s3.ts";
import { type Provider, providers } from "./providers.ts";

const key = "a b/data.tar";
const bytes = randomBytes(450_000);
const all = ["0-99999", "100000-199999", "200000-299999", "300000-399999", "400000-449999"];
const rangeOf = ({ headers }: IncomingMessage) => String(headers["x-ms-range"] ?? headers.range).replace("bytes=", "");

describe.each(["SeaweedFS", "MinIO", "Garage", "Azurite", "GCS emulator"] as const)("%s", (name) => {
  let provider: Provider;
  let proxy: FaultyS3;
  let direct: ObjectStore;
  let store: ObjectStore;
  let asked: string[];

  beforeAll(async () => {
    provider = await providers[name]();
    proxy = await startFaultyS3(provider.port);
    [direct, store] = [await provider.open("ranges"), await provider.open("ranges", proxy.endpoint)];
    await direct.checkBucket({ create: true });
  }, 900_000);

  beforeEach(async () => {
    await direct.put(key, [bytes]);
    disturb({});
  });

  afterAll(async () => {
    direct?.close();
    store?.close();
    await Promise.all([proxy?.stop(), provider?.stop()]);
  });

  /** Each fault strikes the first request for its range. */
  function disturb(faults: Record<string, Fault>): void {
    asked = [];
    proxy.fault = (incoming, outgoing) => {
      const range = rangeOf(incoming);
      const fault = asked.includes(range) ? undefined : faults[range];
      asked.push(range);
      return fault?.(incoming, outgoing) ?? "pass";
    };
  }

  function download(connections = 3): AsyncGenerator<Uint8Array> {
    const patient = patientStore(store, { clock: skippingClock(), logger: captureLogs().logger });
    const { signal } = new AbortController();
    return downloadInRanges(patient, {
      key,
      size: bytes.length,
      rangeBytes: 100_000,
      connections: () => connections,
      signal,
    });
  }

  function respond(status: number, body: Buffer, headers: Record<string, string> = {}): Fault {
    return (_incoming, outgoing) => {
      const service = { "x-amz-request-id": "1", "x-ms-request-id": "1", "x-goog-generation": "1", etag: '"1"' };
      outgoing.writeHead(status, { ...service, "content-length": body.length, ...headers }).end(body);
      return "answered";
    };
  }

  test("each range is requested once", async () => {
    expect((await buffer(download())).equals(bytes)).toBe(true);
    expect(asked.sort()).toEqual(all);
  });

  test("a range that fails is repeated alone, and one that breaks goes on where it broke", async () => {
    disturb({ "100000-199999": answerWith(503, "SlowDown"), "300000-399999": () => "passHalf" });
    expect((await buffer(download())).equals(bytes)).toBe(true);
    for (const range of all) asked.splice(asked.indexOf(range), 1);
    expect(asked.sort()).toEqual(["100000-199999", expect.stringMatching(/^3\d{5}-399999$/)]);
  });

  test("an object that is replaced by one of the same size fails the download, and none of its bytes are delivered", async () => {
    const chunks = download(2);
    const received = [(await chunks.next()).value as Uint8Array];
    await direct.put(key, [randomBytes(bytes.length)]);
    await expect(async () => {
      for await (const chunk of chunks) received.push(chunk);
    }).rejects.toThrow(/the object has changed during the download/);
    const delivered = Buffer.concat(received);
    expect(delivered.equals(bytes.subarray(0, delivered.length))).toBe(true);
  });

  test("a store that ignores Range is asked once", async () => {
    disturb({ "0-99999": respond(200, bytes) });
    expect((await buffer(download())).equals(bytes)).toBe(true);
    expect(asked).toEqual(["0-99999"]);
  });

  test.each([
    ["another range", 0, 100_000],
    ["a shorter range", 100_000, 150_000],
  ])("%s than the requested one is not accepted", async (_what, from, to) => {
    const headers = { "content-range": `bytes ${from}-${to - 1}/${bytes.length}` };
    disturb({ "100000-199999": respond(206, bytes.subarray(from, to), headers) });
    expect((await buffer(download())).equals(bytes)).toBe(true);
    expect(asked.filter((range) => range === "100000-199999")).toHaveLength(2);
  });
});
