// A store gives the same list until one of its objects changes, so each of these goes through a list once, not once per reconcile.
import { labels } from "../../api/labels.ts";
import { controllerOf } from "../../build/metadata.ts";
import type { KubeObject } from "../../ports/kube-api.ts";
import { remembered } from "../../runtime/remember.ts";

const names = remembered((objects: readonly KubeObject[]) => new Map(objects.map((it) => [nameOf(it), it])));

export function byName<T extends KubeObject>(objects: readonly T[]): ReadonlyMap<string, T> {
  return names(objects) as Map<string, T>;
}

const groups = remembered((objects: readonly KubeObject[]) => {
  const byCluster = new Map<string | undefined, KubeObject[]>();
  const add = (cluster: string | undefined, object: KubeObject): void => {
    const group = byCluster.get(cluster);
    if (group) group.push(object);
    else byCluster.set(cluster, [object]);
  };
  for (const object of objects) {
    const [labelled, owner] = [object.metadata.labels?.[labels.cluster], controllerOf(object)?.name];
    add(labelled, object);
    if (owner !== labelled) add(owner, object);
  }
  return byCluster;
});

/** The objects whose cluster label or controller has that name, sorted by their own. */
export function relatedTo<T extends KubeObject>(cluster: string, objects: readonly T[]): T[] {
  return (groups(objects).get(cluster) ?? []).toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)) as T[];
}

/** A map with some entries replaced, or removed by `undefined`. The map is copied only if somebody iterates. */
export function withEntries<T>(
  base: ReadonlyMap<string, T>,
  replaced: ReadonlyMap<string, T | undefined>,
): ReadonlyMap<string, T> {
  const get = (name: string): T | undefined => (replaced.has(name) ? replaced.get(name) : base.get(name));
  const copy = (): Map<string, T> =>
    new Map([...new Map([...base, ...replaced])].filter((entry): entry is [string, T] => entry[1] !== undefined));
  return {
    get,
    has: (name) => get(name) !== undefined,
    get size() {
      return copy().size;
    },
    forEach: (visit) => copy().forEach(visit),
    entries: () => copy().entries(),
    keys: () => copy().keys(),
    values: () => copy().values(),
    [Symbol.iterator]: () => copy().entries(),
  };
}

function nameOf(object: KubeObject): string {
  return object.metadata.name ?? "";
}
