import type { ObjectMeta } from "../../api/generated/kubernetes.ts";
import { apiVersionOf, type CrdKind, isCrdKind } from "../../schema/crd/index.ts";

/** Any Kubernetes object. */
export interface Manifest {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  [field: string]: unknown;
}

/** An object and where it was written. */
export interface SourceManifest {
  object: Manifest;
  /** `file:line` of a field such as `spec.plugins[0].name`, or of its nearest parent that exists. */
  locate(path?: string): string;
}

/** What a set of files holds. */
export interface ManifestInput {
  manifests: SourceManifest[];
  /** `file:line` of the documents that are not Kubernetes objects, such as Helm values. */
  skipped: string[];
}

export const lastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";

/** The kind of an object that we have a CRD for. Other groups use names like Cluster and Backup too. */
export function ownKind({ apiVersion, kind }: Manifest): CrdKind | undefined {
  return isCrdKind(kind) && apiVersion === apiVersionOf(kind) ? kind : undefined;
}

export function describeObject({ kind, metadata }: Manifest): string {
  return `${kind} "${metadata.name ?? metadata.generateName ?? ""}"`;
}
