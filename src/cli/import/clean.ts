// Takes out of an object what Kubernetes and the operator have added to it.
import { annotations } from "../../api/labels.ts";
import { defaultBuildContext } from "../../build/context.ts";
import { sameJson } from "../../build/same-json.ts";
import { isObject } from "../../schema/crd/json.ts";
import { lastAppliedAnnotation, type Manifest } from "../manifests/manifest.ts";
import { withDefaults } from "../plan/apply.ts";

function without<T extends object>(object: T, names: readonly string[]): T {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name))) as T;
}

const serverFields = [
  "uid",
  "resourceVersion",
  "generation",
  "creationTimestamp",
  "deletionTimestamp",
  "deletionGracePeriodSeconds",
  "managedFields",
  "selfLink",
];
/** Controllers put these on an exported object. In a manifest that a person wrote, they are kept. */
const controllerFields = ["finalizers", "ownerReferences", "generateName"];
/** kubectl's annotation also repeats the values of a Secret. */
const recordedAnnotations = [
  lastAppliedAnnotation,
  annotations.lastRollout,
  annotations.skipSnapshotsUntil,
  annotations.runRequest,
];

export function withoutServerFields(object: Manifest): Manifest {
  const metadata = without(object.metadata, [...serverFields, ...(object.metadata.uid ? controllerFields : [])]);
  const kept = without(metadata.annotations ?? {}, recordedAnnotations);
  const rest = without(metadata, ["annotations"]);
  return {
    ...without(object, ["status"]),
    metadata: Object.keys(kept).length > 0 ? { ...rest, annotations: kept } : rest,
  };
}

/** Defaults that stay written: they say what the cluster is, and the image's default changes with the operator. */
const pinned = new Set([
  "instances",
  "imageName",
  "bootstrap",
  "bootstrap.initdb",
  "bootstrap.initdb.database",
  "bootstrap.initdb.owner",
]);

/** Removes every field of the spec that defaulting would put back as it is. */
export function withoutDefaults(object: Manifest): Manifest {
  const draft = structuredClone(object);
  const wanted = withDefaults(object, defaultBuildContext);
  const prune = (parent: Record<string, unknown>, prefix: string): void => {
    for (const [name, value] of Object.entries(parent)) {
      parent[name] = undefined;
      if (!pinned.has(prefix + name) && defaultsTo(draft, wanted)) continue;
      parent[name] = value;
      for (const child of [value].flat()) if (isObject(child)) prune(child, `${prefix}${name}.`);
    }
  };
  if (isObject(draft["spec"])) prune(draft["spec"], "");
  return JSON.parse(JSON.stringify(draft)) as Manifest;
}

function defaultsTo(draft: Manifest, wanted: Manifest): boolean {
  try {
    return sameJson(withDefaults(draft, defaultBuildContext), wanted);
  } catch (error) {
    // Defaulting relies on required fields, so the one that was taken out is needed.
    if (error instanceof TypeError) return false;
    throw error;
  }
}
