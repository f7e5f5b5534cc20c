import { when } from "../admission/rule.ts";
import {
  apiVersionOf,
  applySchemaDefaults,
  crdKinds,
  evaluateCelRules,
  isCrdKind,
  validateAgainstSchema,
} from "../crd/index.ts";
import { isObject } from "../crd/json.ts";
import { type CheckOptions, type Problem, refusal, warning } from "./finding.ts";
import { schemaHint } from "./hints.ts";
import { checkKind, type OwnObject } from "./kinds.ts";
import { checkObjectMeta } from "./metadata.ts";
import { didYouMean } from "./spelling.ts";

/** What tells an object from every other. `namespace` is empty when the manifest has none. */
export interface Identity {
  readonly group: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** One manifest with what is wrong with it by itself. */
export interface CheckedObject {
  readonly problems: readonly Problem[];
  readonly identity?: Identity;
  /** The manifest with its defaults, when it is of one of our kinds and has that kind's shape. */
  readonly object?: OwnObject;
}

/** Checks one manifest in the API server's order: schema, CEL rules, webhooks. Depends on nothing but its arguments. */
export function checkObject(manifest: unknown, options: CheckOptions = {}): CheckedObject {
  if (!isObject(manifest) || typeof manifest["apiVersion"] !== "string" || typeof manifest["kind"] !== "string") {
    return { problems: [refusal("", "not a Kubernetes object: it needs apiVersion and kind")] };
  }
  const { apiVersion, kind } = manifest;
  const metadata = isObject(manifest["metadata"]) ? manifest["metadata"] : {};
  const group = apiVersion.slice(0, Math.max(apiVersion.indexOf("/"), 0));
  const isNamespaced = kind !== "ClusterImageCatalog";
  const text = (value: unknown): string => (typeof value === "string" ? value : "");
  const namespace = text(metadata["namespace"]);
  const identity = { group, kind, namespace: isNamespaced ? namespace : "", name: text(metadata["name"]) };
  if (!crdKinds.some((own) => apiVersionOf(own).startsWith(`${group}/`))) return { identity, problems: [] };
  if (!isCrdKind(kind)) {
    return { identity, problems: [refusal("kind", `${group} has no kind ${kind}${didYouMean(kind, crdKinds)}`)] };
  }
  const expected = apiVersionOf(kind);
  const meta = [
    ...when(apiVersion !== expected, refusal("apiVersion", `${kind} is not in ${apiVersion}. Write "${expected}"`)),
    ...checkObjectMeta(metadata, isNamespaced),
  ];
  const shape = validateAgainstSchema(kind, manifest);
  // CEL rules are written for objects of the right shape, so they only run on such.
  if (shape.length === 0) shape.push(...evaluateCelRules(kind, manifest));
  const refusals = [...meta, ...shape.map((it) => refusal(it.path, `${it.message}${schemaHint(kind, it)}`))];
  // The webhooks rely on that shape, and on metadata that holds only strings.
  if (refusals.length > 0) return { identity, problems: refusals };
  const object = applySchemaDefaults(kind, manifest) as unknown as OwnObject;
  const scope = when(
    !isNamespaced && namespace !== "",
    warning({
      rule: "cluster-scoped",
      path: "metadata.namespace",
      message: `${kind} is cluster-scoped, so "${namespace}" is ignored. Remove the namespace (in cdk8s, use a chart that has none), or use an ImageCatalog`,
    }),
  );
  return { identity, object, problems: [...checkKind(object, options), ...scope] };
}
