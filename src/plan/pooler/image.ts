import type { Pooler } from "../../api/generated/pooler.ts";
import { pgbouncerName } from "../../api/pooler.ts";
import type { ObservedPooler } from "./observed.ts";

export type PoolerImage = { kind: "resolved"; image: string } | { kind: "failed"; reason: string };

/** The template's image wins over `image`, the catalog and the operator's default, in this order. */
export function resolvePoolerImage(
  { spec }: Pooler,
  { catalog, context }: Pick<ObservedPooler, "catalog" | "context">,
): PoolerImage {
  const given = spec.template?.spec?.containers.find((it) => it.name === pgbouncerName)?.image || spec.pgbouncer.image;
  const reference = spec.pgbouncer.imageCatalogRef;
  if (given || !reference) return { kind: "resolved", image: given || context.defaultPgbouncerImage };
  const { kind, name, key } = reference;
  if (!catalog) return { kind: "failed", reason: `${kind} "${name}" not found` };
  const image = catalog.spec.componentImages?.find((it) => it.key === key)?.image;
  if (image) return { kind: "resolved", image };
  return { kind: "failed", reason: `key "${key}" not found in ${kind} "${name}"` };
}
