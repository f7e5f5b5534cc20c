/**
 * Runs work with a signal that aborts with the outer one or after that time, like `AbortSignal.any` over `AbortSignal.timeout`.
 * Those keep a timer and weak references alive long after the work, which is most of the cost of a short request.
 */
export async function withTimeLimit<T>(
  limitMs: number,
  outer: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const bound = new AbortController();
  const follow = (): void => bound.abort(outer.reason);
  const timer = setTimeout(
    () => bound.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError")),
    limitMs,
  );
  if (outer.aborted) follow();
  outer.addEventListener("abort", follow);
  try {
    return await work(bound.signal);
  } finally {
    clearTimeout(timer);
    outer.removeEventListener("abort", follow);
  }
}
