import type { Cluster } from "../../src/api/generated/cluster.ts";
import { defaultMonitoringName } from "../../src/api/names.ts";
import { applyDefaults } from "../../src/schema/admission/index.ts";
import { applySchemaDefaults, isCrdKind, validateAgainstSchema } from "../../src/schema/crd/index.ts";
import { isObject } from "../../src/schema/crd/json.ts";

export const syncWave = "argocd.argoproj.io/sync-wave";
const syncOptions = "argocd.argoproj.io/sync-options";

/** What keeps Argo CD, Flux and Helm from deleting an object. */
export const protection: Readonly<Record<string, string>> = {
  [syncOptions]: "Prune=false,Delete=false",
  "kustomize.toolkit.fluxcd.io/prune": "disabled",
  "helm.sh/resource-policy": "keep",
};

/** Kinds whose deletion can lose data or stop archiving. */
export const kindsWithData: readonly string[] = ["Cluster", "ObjectStore", "Database", "DatabaseRole"];

/** They need a running cluster or its tables. All else shares wave 0 with the user's Secrets and applications, or one would wait for ever. */
const laterKinds: readonly string[] = ["Backup", "ScheduledBackup", "RestoreDrill", "Publication", "Subscription"];

/** The user's annotations with those of the options. The user's own win, and their sync options are kept. */
export function withGitOps(
  kind: string,
  own: Readonly<Record<string, string>> | undefined,
  { hasWave, isProtected }: { readonly hasWave: boolean; readonly isProtected: boolean },
): Readonly<Record<string, string>> | undefined {
  if (!hasWave && !isProtected) return own;
  const given = own?.[syncOptions]?.split(",").map((option) => option.trim()) ?? [];
  const added = [
    // In a first sync the CRD is not there when Argo CD tries its dry run.
    ...(hasWave ? ["SkipDryRunOnMissingResource=true"] : []),
    ...(isProtected ? (protection[syncOptions]?.split(",") ?? []) : []),
  ].filter((option) => !given.some((other) => other.split("=")[0] === option.split("=")[0]));
  return {
    ...(hasWave && { [syncWave]: laterKinds.includes(kind) ? "1" : "0" }),
    ...(isProtected && protection),
    ...own,
    [syncOptions]: [...given, ...added].join(","),
  };
}

/** The manifest with each of its lists as it will be stored. GitOps tools compare lists whole, and other fields one by one. */
export function withListDefaults<T extends { readonly kind: string }>(manifest: T): T {
  const { kind } = manifest;
  if (!isCrdKind(kind) || validateAgainstSchema(kind, manifest).length > 0) return manifest;
  const stored = applySchemaDefaults(kind, manifest);
  const admitted = kind === "Cluster" ? admit(stored as unknown as Cluster) : stored;
  return takeLists(manifest, admitted) as T;
}

/** As the webhook of an operator with its standard settings. */
function admit(cluster: Cluster): Cluster {
  const settings = {
    defaultPostgresImage: "",
    monitoringQueriesConfigMap: defaultMonitoringName,
    monitoringQueriesSecret: "",
    includePlugins: [],
  };
  return applyDefaults(cluster, { mode: "preserve", settings });
}

function takeLists(written: unknown, stored: unknown): unknown {
  if (Array.isArray(written)) return stored ?? written;
  if (!isObject(written) || !isObject(stored)) return written;
  return Object.fromEntries(Object.entries(written).map(([key, value]) => [key, takeLists(value, stored[key])]));
}
