import type { CallOptions } from "../store-calls.ts";
import type { GoogleTokens } from "./google-identity.ts";

/** How to reach one bucket. */
export interface GcsOptions extends CallOptions {
  bucket: string;
  /** @default https://storage.googleapis.com */
  endpoint?: string | undefined;
  /** Absent for an emulator, which asks for none. */
  tokens?: GoogleTokens | undefined;
  /** Project in which a missing bucket is made. */
  project?: (() => Promise<string>) | undefined;
  /** Key of Google's key management that encrypts what is written. */
  kmsKeyName?: string | undefined;
  /** Reports a limitation of the store that does not fail the request. */
  warn?: ((text: string) => void) | undefined;
}
