import type { Deployment } from "../../api/generated/kubernetes.ts";
import { labels } from "../../api/labels.ts";
import { type BuildContext, defaultBuildContext } from "../../build/context.ts";
import { resources } from "../../kube/resources.ts";
import { compileSettings } from "../../operator/settings.ts";
import type { KubeApi } from "../../ports/kube-api.ts";
import { type CrdKind, validateAgainstSchema } from "../../schema/crd/index.ts";
import { listOwn } from "../cluster/own-resources.ts";
import { orIfAbsent, orIfDenied, type Session } from "../cluster/session.ts";
import { describeObject, ownKind, type SourceManifest } from "../manifests/manifest.ts";
import { previouslyApplied, withDefaults } from "./apply.ts";
import { type Baseline, placed } from "./plan-manifests.ts";

/** Earlier manifests, taken to be applied and running. */
export function baselineOfFiles(manifests: readonly SourceManifest[], namespace: string): Baseline {
  const context = defaultBuildContext;
  const objects = manifests.flatMap(({ object, locate }) => {
    const kind = ownKind(object);
    if (!kind) return [];
    const issue = validateAgainstSchema(kind, object).find((it) => it.rule === "type" || it.rule === "required");
    if (issue) throw new Error(`${locate(issue.path)}: ${describeObject(object)}: ${issue.path}: ${issue.message}`);
    return [{ stored: withDefaults(placed(object, namespace), context), applied: object }];
  });
  return { objects, live: false, namespace, context };
}

/** The objects in Kubernetes that the manifests replace, refer to or affect. Only reads. */
export async function baselineOfCluster(
  { api, namespace }: Session,
  manifests: readonly SourceManifest[],
): Promise<Baseline> {
  const own = manifests.filter((it) => ownKind(it.object)).map((it) => placed(it.object, namespace));
  const wanted = new Map<string, [CrdKind, string | undefined]>();
  const want = (kind: CrdKind, scope?: string) => wanted.set(`${kind}/${scope}`, [kind, scope]);
  const isGlobal = own.some((it) => it.kind === "ClusterImageCatalog");
  for (const { kind, metadata } of own) {
    const scope = isGlobal ? undefined : metadata.namespace;
    want(kind as CrdKind, scope);
    if (kind === "Cluster" || kind === "ObjectStore" || kind === "Pooler" || kind.endsWith("Catalog")) {
      for (const related of ["Cluster", "ObjectStore", "ImageCatalog"] as const) want(related, scope);
    }
  }
  const lists = await Promise.all(
    [...wanted.values()].map(([kind, scope]) => orIfAbsent(listOwn(api, kind, scope), [])),
  );
  const stored = lists.flat();
  // A catalog or a Cluster can replace the pods of Poolers. Whoever may not list those still gets the rest of the plan.
  for (const [kind, scope] of wanted.values()) {
    if (kind !== "Cluster" || wanted.has(`Pooler/${scope}`)) continue;
    stored.push(...(await orIfDenied(listOwn(api, "Pooler", scope), [])));
  }
  const usesGlobalCatalog = JSON.stringify([own, stored].flat().map((it) => it["spec"])).includes(
    '"ClusterImageCatalog"',
  );
  if (usesGlobalCatalog && !isGlobal) stored.push(...(await orIfAbsent(listOwn(api, "ClusterImageCatalog"), [])));
  const context = await operatorContext(api);
  return {
    objects: stored.map((it) => ({ stored: it, applied: previouslyApplied(it) })),
    live: true,
    namespace,
    context,
  };
}

/** The operator's settings from its Deployment and ConfigMap; the built-in ones where those cannot be read. */
async function operatorContext(api: KubeApi): Promise<BuildContext> {
  const labelSelector = `${labels.appName}=cloudnative-pg`;
  const [operator]: Deployment[] = await orIfDenied(api.list(resources.deployments, { labelSelector }), []);
  const container = operator?.spec?.template.spec?.containers[0];
  const name = container?.args?.find((it) => it.startsWith("--config-map-name="))?.split("=")[1];
  const namespace = operator?.metadata.namespace;
  const map =
    name && namespace ? await orIfDenied(api.get(resources.configMaps, { namespace, name }), undefined) : undefined;
  const env = Object.fromEntries((container?.env ?? []).map((it) => [it.name, it.value]));
  return compileSettings([env, map?.data ?? {}]).context;
}
