// Retries and error reporting shared by the Azure and Google stores; the SDKs' own retries are turned off.

import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type ByteRange,
  type ObjectBody,
  type ObjectHead,
  ObjectStoreError,
  type ObjectStoreErrorKind,
  type PutStreamOptions,
} from "../ports/object-store.ts";
import { releasableIfWhole } from "../runtime/chunk-memory.ts";
import { checkRange } from "./byte-range.ts";
import { HttpClient, type HttpOptions } from "./http-client.ts";
import { sendPatiently } from "./send-parts.ts";

export interface CallOptions extends HttpOptions {
  /** Attempts of one call. @default 3 */
  maxAttempts?: number | undefined;
}

export interface StoreCall {
  /** For messages, for example `PUT`. */
  operation: string;
  key: string;
  signal?: AbortSignal | undefined;
  /** Asked when the call's own attempts are used up. */
  again?: PutStreamOptions["again"];
}

/** A classified failure that does not name its operation and key yet. */
export class StoreFault extends Error {
  readonly kind: ObjectStoreErrorKind;
  readonly httpStatus: number | undefined;

  constructor(kind: ObjectStoreErrorKind, message: string, httpStatus?: number) {
    super(message);
    this.kind = kind;
    this.httpStatus = httpStatus;
  }
}

/** A success status without the service's headers or document says nothing about the store. */
export function foreignResponse(service: string, status: number): StoreFault {
  const message = `HTTP ${status}, but not a response of ${service}; check the endpoint and any proxy in front of it`;
  return new StoreFault("unavailable", message, status);
}

export function isFault(error: unknown, kind: ObjectStoreErrorKind): error is StoreFault | ObjectStoreError {
  return (error instanceof StoreFault || error instanceof ObjectStoreError) && error.kind === kind;
}

/** Which bytes a download must deliver, and which it says it does. */
interface Extent {
  asked: ByteRange;
  size: number | undefined;
  contentRange: string | undefined;
  version: string | undefined;
}

const firstPauseMs = 100;
const transientStatuses = new Set([408, 429, 500, 502, 503, 504]);

/** Runs calls to one store, retries transient failures, and turns every failure into an `ObjectStoreError`. */
export class StoreCalls {
  readonly location: string;
  readonly http: HttpClient;
  readonly #attempts: number;
  readonly #dropToken: (() => void) | undefined;

  constructor(location: string, options: CallOptions, dropToken: (() => void) | undefined) {
    this.location = location;
    this.http = new HttpClient(options);
    this.#attempts = Math.max(1, options.maxAttempts ?? 3);
    this.#dropToken = dropToken;
  }

  /** `repeated` tells `work` that an earlier attempt may have taken effect although it failed. */
  run<T>(call: StoreCall, work: (repeated: boolean) => Promise<T>): Promise<T> {
    let started = 0;
    return sendPatiently(() => this.#attempt(call, () => work(started++ > 0)), call.again);
  }

  /** Names the call in a failure. An abort is thrown as the signal's own reason. */
  wrap({ operation, key, signal }: StoreCall, error: unknown): ObjectStoreError {
    signal?.throwIfAborted();
    if (error instanceof ObjectStoreError) return error;
    const { kind, httpStatus } = error instanceof StoreFault ? error : new StoreFault("unavailable", "");
    const where = key === "" ? this.location : `${this.location}/${key}`;
    // No `cause`: SDK errors carry the request, with its credentials.
    return new ObjectStoreError(`${operation} ${where}: ${reasonOf(error)}`, { kind, operation, key, httpStatus });
  }

  /** A download that ends early only by an error. */
  toBody(
    call: StoreCall,
    body: Readable,
    info: ObjectHead,
    { asked, size, contentRange, version }: Extent,
  ): ObjectBody {
    body.on("error", () => undefined);
    // A proxy that drops the range would make a resumed download repeat the object's beginning.
    const range = checkRange(asked, contentRange);
    if (range && "error" in range) {
      body.destroy();
      throw new StoreFault("unavailable", range.error);
    }
    return {
      info: range ? { ...info, size: range.size } : info,
      objectSize: range?.objectSize,
      version,
      chunks: this.#chunks(call, body, range?.size ?? size),
      cancel: () => body.destroy(),
    };
  }

  async #attempt<T>(call: StoreCall, work: () => Promise<T>): Promise<T> {
    const { signal } = call;
    let renewed = false;
    for (let attempt = 1; ; attempt++) {
      signal?.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        const failure = this.wrap(call, error);
        if (failure.httpStatus === 401 && !renewed && this.#dropToken) {
          this.#dropToken();
          renewed = true;
        } else if (attempt >= this.#attempts || !isTransient(failure)) throw failure;
      }
      await sleep(firstPauseMs * 4 ** (attempt - 1), undefined, { signal }).catch(() => undefined);
    }
  }

  async *#chunks(call: StoreCall, body: Readable, size: number | undefined): AsyncGenerator<Uint8Array> {
    let seen = 0;
    try {
      for await (const chunk of this.http.read(body)) {
        call.signal?.throwIfAborted();
        seen += chunk.length;
        yield releasableIfWhole(chunk);
      }
      if (size !== undefined && seen !== size) throw new Error(`the response ended after ${seen} of ${size} bytes`);
    } catch (error) {
      throw this.wrap(call, error);
    }
  }
}

function isTransient({ kind, httpStatus }: ObjectStoreError): boolean {
  return kind === "unavailable" && (httpStatus === undefined || transientStatuses.has(httpStatus));
}

/** The first line of an error's message, or its code. */
export function reasonOf(error: unknown): string {
  const text = error instanceof Error ? error.message || (error as NodeJS.ErrnoException).code || error.name : error;
  return String(text).split(/\r?\n/, 1).join("").slice(0, 600);
}

/** For `catch`: turns a failure of the given kind into `undefined`. */
export function ignoreKind(kind: ObjectStoreErrorKind): (error: unknown) => undefined {
  return (error) => {
    if (!isFault(error, kind)) throw error;
  };
}

/** The JSON object in a text; empty if it holds anything else. */
export function parseObject(text: string): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" ? { ...value } : {};
  } catch {
    return {};
  }
}
