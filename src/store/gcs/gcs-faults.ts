import type { ObjectStoreErrorKind } from "../../ports/object-store.ts";
import { parseObject, reasonOf, StoreFault } from "../store-calls.ts";
import { childText, parseDocument } from "./xml-document.ts";

interface ErrorDocument {
  code?: unknown;
  message?: unknown;
  errors?: { reason?: unknown }[] | null;
}

/** Error codes of the XML API whose status alone would mislead. */
const multipartKinds = new Map<string, ObjectStoreErrorKind>([
  ["BadDigest", "corrupt"],
  ["InvalidDigest", "corrupt"],
  ["NoSuchUpload", "invalid"],
]);

/**
 * Classifies an error response. The service answers with JSON, and refuses downloads in plain text. `missing` is what its 404
 * means for this request when the text does not say; a 404 in any other form is a proxy's.
 */
export function toGcsFault(status: number, text: string, missing: ObjectStoreErrorKind = "unavailable"): StoreFault {
  const code = childText(parseDocument(text, "Error"), "Code");
  const ofUpload = multipartKinds.get(code);
  if (ofUpload) return new StoreFault(ofUpload, `HTTP ${status} ${code}`, status);
  const error = parseObject(text)["error"] as ErrorDocument | undefined;
  const documented = error?.code === status;
  const reason = String(error?.errors?.[0]?.reason ?? "");
  const message = reasonOf(error?.message ?? (text.trimStart().startsWith("<") ? "" : text.trim()));
  const gone = status === 404 || status === 410;
  const kind = gone
    ? classifyAbsence(message, documented ? missing : "unavailable")
    : classify(status, reason, message);
  return new StoreFault(kind, [`HTTP ${status}`, reason, message].filter(Boolean).join(" "), status);
}

function classifyAbsence(message: string, otherwise: ObjectStoreErrorKind): ObjectStoreErrorKind {
  if (/^No such object/i.test(message)) return "notFound";
  return /^The specified bucket does not exist/i.test(message) ? "bucketMissing" : otherwise;
}

function classify(status: number, reason: string, message: string): ObjectStoreErrorKind {
  if (status === 401 || status === 403) return /rateLimitExceeded$/i.test(reason) ? "unavailable" : "denied";
  if (status === 412 || (status === 409 && reason === "conflict")) return "conflict";
  if (status === 400 && /md5|crc32c|hash|checksum/i.test(message)) return "corrupt";
  return [400, 405, 411, 413, 416, 501].includes(status) ? "invalid" : "unavailable";
}
