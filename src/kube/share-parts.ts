/**
 * Gives a value equal to `fresh` that uses the parts of `model` wherever they are equal. `fresh` is changed for that, `model`
 * never. Objects of one kind are much alike, and an object's next version more so.
 */
export function shareParts<T>(fresh: T, model: unknown): T {
  if (fresh === model) return model as T;
  if (!isComposite(fresh) || !isComposite(model) || Array.isArray(fresh) !== Array.isArray(model)) return fresh;
  const parts: Record<string, unknown> = fresh;
  const keys = Object.keys(parts);
  let shared = 0;
  for (const key of keys) {
    if (!Object.hasOwn(model, key)) continue;
    const part = shareParts(parts[key], model[key]);
    if (part !== model[key]) continue;
    // Equal strings are copies too.
    parts[key] = part;
    shared += 1;
  }
  return shared === keys.length && shared === Object.keys(model).length ? (model as T) : fresh;
}

function isComposite(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
