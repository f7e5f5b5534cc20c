/** Computes once for each object, which must never change, and keeps the result for as long as the object lives. */
export function remembered<K extends object, V>(compute: (object: K) => V): (object: K) => V {
  const known = new WeakMap<K, V>();
  return (object) => {
    if (!known.has(object)) known.set(object, compute(object));
    return known.get(object) as V;
  };
}
