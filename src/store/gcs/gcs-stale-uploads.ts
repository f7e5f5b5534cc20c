import { ObjectStoreError } from "../../ports/object-store.ts";
import { abortUpload } from "./gcs-multipart.ts";
import type { GcsSession } from "./gcs-session.ts";
import { requestDocument } from "./gcs-xml.ts";
import { children, childText } from "./xml-document.ts";

/**
 * Aborts the multipart uploads under a prefix that have received no part since a point in time; returns their number. The
 * service drops only resumable uploads by itself. One pass looks at the first 1,000.
 */
export async function abortStaleUploads(session: GcsSession, prefix: string, sinceMs: number): Promise<number> {
  const request = { method: "GET", key: "", query: { uploads: "", prefix, "encoding-type": "url" } };
  const call = { operation: "LIST UPLOADS", key: prefix };
  const listing = await requestDocument(session, call, request, "ListMultipartUploadsResult").catch(
    (error: unknown) => {
      // Most buckets never see such an upload, and their credentials need not be allowed to look for one.
      if (!(error instanceof ObjectStoreError)) throw error;
      return undefined;
    },
  );
  let aborted = 0;
  for (const upload of children(listing, "Upload")) {
    const [encoded = "", id = "", initiated = ""] = ["Key", "UploadId", "Initiated"].map((name) =>
      childText(upload, name),
    );
    const key = decodeURIComponent(encoded.replaceAll("+", " "));
    if (!key.startsWith(prefix) || !(Date.parse(initiated) < sinceMs) || !(await isIdle(session, key, id, sinceMs)))
      continue;
    await abortUpload(session, key, id);
    aborted += 1;
  }
  return aborted;
}

async function isIdle(session: GcsSession, key: string, uploadId: string, sinceMs: number): Promise<boolean> {
  let marker: string | undefined;
  do {
    const request = { method: "GET", key, query: { uploadId, ...(marker ? { "part-number-marker": marker } : {}) } };
    const page = await requestDocument(session, { operation: "LIST PARTS", key }, request, "ListPartsResult");
    if (!children(page, "Part").every((part) => Date.parse(childText(part, "LastModified")) < sinceMs)) return false;
    if (childText(page, "IsTruncated") !== "true") return true;
    marker = childText(page, "NextPartNumberMarker");
  } while (marker);
  return false;
}
