// The XML API, which alone accepts the parts of one object over several connections. The SDK's client for it reads files only.
import type { HttpRequest, HttpResponse } from "../http-client.ts";
import type { GcsCall, GcsSession } from "./gcs-session.ts";

export interface XmlRequest extends Omit<HttpRequest, "url"> {
  /** Empty for the bucket. */
  key: string;
  query: Readonly<Record<string, string>>;
}

/** Sends a request with the store's retries. A success counts only if `genuine` recognises it. */
export function sendXml(
  session: GcsSession,
  call: GcsCall,
  { key, query, ...request }: XmlRequest,
  genuine: (response: HttpResponse<string>) => boolean,
): Promise<HttpResponse<string>> {
  const path = key.split("/").map(encodeURIComponent).join("/");
  const pairs = Object.entries(query).map(([name, value]) =>
    value === "" ? name : `${name}=${encodeURIComponent(value)}`,
  );
  const url = new URL(`${session.endpoint}/${session.options.bucket}/${path}?${pairs.join("&")}`);
  return session.calls.run(call, () =>
    session.exchange(call, { ...request, url }, (_json, response) => response.status < 300 && genuine(response)),
  );
}

/** Recognises a complete document by its root element. */
export function isDocument(root: string): (response: HttpResponse<string>) => boolean {
  return ({ body }) => body.includes(`</${root}>`);
}

/** The contents of all elements of a name. They are IDs, times and URL-encoded keys, which hold no entities. */
export function elements(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}>(.*?)</${name}>`, "gs"))].map(([, content = ""]) => content);
}
