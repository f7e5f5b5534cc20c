// The XML API, which alone accepts the parts of one object over several connections. The SDK's client for it reads files only.
import type { HttpRequest, HttpResponse } from "../http-client.ts";
import type { GcsCall, GcsSession } from "./gcs-session.ts";
import { parseDocument, type XmlElement } from "./xml-document.ts";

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

/** As `sendXml`, for a response that must be a complete document with that root element; returns the element. */
export async function requestDocument(
  session: GcsSession,
  call: GcsCall,
  request: XmlRequest,
  root: string,
): Promise<XmlElement> {
  let document: XmlElement | undefined;
  await sendXml(session, call, request, ({ body }) => {
    document = parseDocument(body, root);
    return document !== undefined;
  });
  return document ?? "";
}
