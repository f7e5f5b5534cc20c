import { ObjectStoreError, type ObjectStoreErrorKind } from "../../ports/object-store.ts";

/** What the SDK's errors have in common, as far as they have it. */
interface SdkError {
  name?: string;
  message?: string;
  code?: string;
  $metadata?: { httpStatusCode?: number; requestId?: string; attempts?: number };
  $response?: { headers?: Record<string, string> };
  Region?: string;
}

const deniedCodes = new Set([
  "AccessDenied",
  "AllAccessDisabled",
  "AccountProblem",
  "ExpiredToken",
  "ExpiredTokenException",
  "InvalidAccessKeyId",
  "InvalidToken",
  "RequestTimeTooSkewed",
  "SignatureDoesNotMatch",
  "TokenRefreshRequired",
]);
const corruptCodes = new Set(["BadDigest", "InvalidDigest", "XAmzContentSHA256Mismatch", "IncompleteBody"]);
const passingCodes = new Set([
  "RequestTimeout",
  "OperationAborted",
  "SlowDown",
  "InternalError",
  "ServiceUnavailable",
  "ConditionalRequestConflict",
  "IDPCommunicationErrorException",
  "Throttling",
]);

/** What a failed call says about the object. Only the store's own word makes it `notFound`: a 404 of a proxy does not. */
export function classifyS3Failure(name: string, status: number | undefined): ObjectStoreErrorKind {
  if (name === "NoSuchKey") return "notFound";
  if (name === "NoSuchBucket") return "bucketMissing";
  if (deniedCodes.has(name)) return "denied";
  if (corruptCodes.has(name)) return "corrupt";
  if (name === "PreconditionFailed" || status === 412) return "conflict";
  if (passingCodes.has(name)) return "unavailable";
  if (status === 401 || status === 403) return "denied";
  if ([301, 400, 405, 411, 416, 501].includes(status ?? 0)) return "invalid";
  return "unavailable";
}

/** Wraps whatever a call threw; an abort passes through as the signal's own reason. */
export function toStoreError(
  error: unknown,
  operation: string,
  location: string,
  key: string,
  signal?: AbortSignal,
): unknown {
  if (signal?.aborted) return signal.reason;
  if (error instanceof ObjectStoreError) return error;
  const cause: SdkError = typeof error === "object" && error !== null ? (error as SdkError) : {};
  const httpStatus = cause.$metadata?.httpStatusCode;
  const name = cause.name ?? "Error";
  const where = key === "" ? location : `${location}/${key}`;
  const kind = classifyS3Failure(name, httpStatus);
  return new ObjectStoreError(`${operation} ${where}: ${describe(cause, name, httpStatus)}`, {
    // A listing that is answered as a missing key went to the wrong path, and says nothing about any object.
    kind: kind === "notFound" && operation.startsWith("LIST") ? "invalid" : kind,
    operation,
    key,
    httpStatus,
    cause: error,
  });
}

/** Whether a request failed with one of these HTTP statuses. */
export function hasStatus(error: unknown, ...statuses: number[]): boolean {
  return error instanceof ObjectStoreError && statuses.includes(error.httpStatus ?? 0);
}

/** Whether a request failed with this S3 error code. */
export function hasCode(error: unknown, code: string): boolean {
  return error instanceof ObjectStoreError && error.cause instanceof Error && error.cause.name === code;
}

/** The bucket's region, if the SDK's error is a redirect or a rejection that names it. */
export function namedRegion(error: unknown): string | undefined {
  const { $metadata, $response, Region, message = "" } = (error ?? {}) as SdkError;
  if (![301, 302, 307, 400].includes($metadata?.httpStatusCode ?? 0)) return undefined;
  const region = $response?.headers?.["x-amz-bucket-region"] || Region || /expecting '(.+?)'/.exec(message)?.[1];
  return /^[\w-]+$/.test(region ?? "") ? region : undefined;
}

function describe(cause: SdkError, name: string, httpStatus: number | undefined): string {
  // An answer to a HEAD has no body that could name the fault; the SDK's stand-ins say nothing.
  const word = cause.code ?? name;
  const said = cause.message === undefined || cause.message === name ? "" : cause.message;
  const parts = [
    httpStatus === undefined ? "" : `HTTP ${httpStatus}`,
    word === "Error" || word.startsWith("Unknown") ? "" : word,
    said.startsWith("Unknown") ? "" : said,
    cause.$metadata?.requestId ? `(request ${cause.$metadata.requestId})` : "",
  ];
  const text = parts.filter((part) => part !== "").join(" ");
  return text === "" ? "failed without a reason" : text;
}
