import type { Cluster } from "../../api/generated/cluster.ts";
import { defaultMonitoringName } from "../../api/names.ts";
import type { BuildContext } from "../../build/context.ts";
import { admissionContextOf } from "../../operator/admission/admission-guard.ts";
import { formatFieldIssue, validateClusterUpdate } from "../../schema/admission/index.ts";
import { formatFinding } from "../../schema/check-objects.ts";
import { type CrdKind, evaluateCelRules } from "../../schema/crd/index.ts";
import { checkManifests } from "../manifests/findings.ts";
import { type Manifest, ownKind, type SourceManifest } from "../manifests/manifest.ts";
import { applyManifest, changedFields, type FieldChange, withDefaults } from "./apply.ts";
import { clusterEffects, running } from "./cluster-effects.ts";
import { type Effect, effect } from "./effect.ts";
import { poolerEffects } from "./pooler-effects.ts";
import type { ClusterWorld } from "./simulation.ts";

/** What the manifests are compared with. */
export interface Baseline {
  /** The stored objects, each with the fields that its last manifest set. */
  objects: readonly { stored: Manifest; applied: Record<string, unknown> }[];
  /** Read from Kubernetes, as opposed to from earlier manifests. */
  live: boolean;
  /** For manifests without one. */
  namespace: string;
  context: BuildContext;
}

export interface ObjectPlan {
  /** `Kind namespace/name`. */
  object: string;
  changes: FieldChange[];
  effects: Effect[];
}

/** The object in the namespace that it would be applied to. */
export function placed(object: Manifest, fallback: string): Manifest {
  const { namespace, ...metadata } = object.metadata;
  if (object.kind === "ClusterImageCatalog") return { ...object, metadata };
  return { ...object, metadata: { ...metadata, namespace: namespace || fallback } };
}

function keyOf({ kind, metadata: { namespace, name, generateName } }: Manifest): string {
  return `${kind} ${namespace ? `${namespace}/` : ""}${name ?? generateName}`;
}

/** One entry for each manifest of our kinds, and for each other Cluster that they affect. */
export function planManifests(manifests: readonly SourceManifest[], baseline: Baseline): ObjectPlan[] {
  const findings = checkManifests(manifests);
  const before = new Map(baseline.objects.map(({ stored }) => [keyOf(stored), stored]));
  for (const [key, { kind }] of before) {
    if (kind === "Cluster") before.set(key, { ...running(clusterWorld(before, key, baseline.context)).cluster });
  }
  const applied = new Map(baseline.objects.map((it) => [keyOf(it.stored), it.applied]));
  const after = new Map(before);
  const plans = new Map<string, ObjectPlan>();
  for (const [index, source] of manifests.entries()) {
    const own = findings.filter((it) => it.index === index);
    if (!ownKind(source.object) && own.every((it) => it.severity !== "error")) continue;
    const manifest = placed(source.object, baseline.namespace);
    const key = keyOf(manifest);
    const effects = own.map((it) =>
      effect(it.severity === "error" ? "refusal" : "warning", `${it.location}: ${formatFinding(it)}`),
    );
    const plan: ObjectPlan = { object: key, changes: [], effects };
    // Of two manifests of one object the last wins, and a refusal of the first still counts.
    effects.push(...(plans.get(key)?.effects.filter((it) => it.kind === "refusal") ?? []));
    plans.set(key, plan);
    if (isRefused(plan)) continue;
    const known = before.get(key);
    const context = contextFor(known, baseline.context);
    const next = withDefaults(known ? applyManifest(known, applied.get(key) ?? {}, manifest) : manifest, context);
    if (known) {
      plan.changes = changedFields(known, next);
      effects.push(...refusalsOfUpdate(source, known, next, context));
    } else effects.unshift(effect("create", describeNew(next)));
    if (!isRefused(plan)) after.set(key, next);
  }
  for (const [key, stored] of before) {
    const plan = plans.get(key) ?? { object: key, changes: [], effects: [] };
    if (!baseline.live && !plans.has(key)) {
      const loss = stored.kind === "Cluster" ? " with its volumes" : "";
      plan.effects.push(effect("delete", `no longer in the manifests: a tool that prunes deletes it${loss}`));
    } else if (!isRefused(plan)) {
      const worldOf = (objects: Map<string, Manifest>) => clusterWorld(objects, key, baseline.context);
      const effects = stored.kind === "Cluster" ? clusterEffects(worldOf(before), worldOf(after), baseline.live) : [];
      if (stored.kind === "Pooler") effects.push(...poolerEffects(key, before, after, baseline.context));
      const acts = effects.some((it) => it.kind !== "warning");
      // A Cluster outside of the manifests is mentioned only for what they do to it.
      const isConcerned = plans.has(key) || stored.kind === "Pooler" || (acts && isAffected(worldOf(before), effects));
      if (isConcerned) plan.effects.unshift(...effects);
      if (!acts && plan.changes.length > 0) plan.effects.unshift(effect("update", "applied without a restart"));
    }
    if (plan.effects.length > 0) plans.set(key, plan);
  }
  return [...plans.values()];
}

function isAffected(unchanged: ClusterWorld, effects: readonly Effect[]): boolean {
  return JSON.stringify(clusterEffects(unchanged, unchanged, true)) !== JSON.stringify(effects);
}

function isRefused(plan: ObjectPlan): boolean {
  return plan.effects.some((it) => it.kind === "refusal");
}

function describeNew(object: Manifest): string {
  if (object.kind !== "Cluster") return "it does not exist yet";
  const { instances, bootstrap } = (object as unknown as Cluster).spec;
  return `instances: ${instances}, bootstrap: ${Object.keys(bootstrap ?? {}).join()}`;
}

/** A stored Cluster shows whether the operator adds the default monitoring queries, also to whoever may not read its settings. */
function contextFor(stored: Manifest | undefined, context: BuildContext): BuildContext {
  const monitoring = (stored as Partial<Cluster> | undefined)?.spec?.monitoring;
  const has = (list: { name: string }[] = []) => list.find((it) => it.name === defaultMonitoringName)?.name;
  return {
    ...context,
    monitoringQueriesConfigMap: has(monitoring?.customQueriesConfigMap) ?? context.monitoringQueriesConfigMap,
    monitoringQueriesSecret: has(monitoring?.customQueriesSecret) ?? context.monitoringQueriesSecret,
  };
}

function refusalsOfUpdate(source: SourceManifest, stored: Manifest, next: Manifest, context: BuildContext): Effect[] {
  const refusal = (path: string, text: string) => effect("refusal", `${source.locate(path)}: ${text}`);
  const rules = evaluateCelRules(next.kind as CrdKind, next, stored).map((it) => refusal(it.path, formatFinding(it)));
  if (rules.length > 0 || next.kind !== "Cluster") return rules;
  const issues = validateClusterUpdate(
    next as unknown as Cluster,
    stored as unknown as Cluster,
    admissionContextOf(context),
  );
  return issues.map((issue) => refusal(issue.path, formatFieldIssue(issue)));
}

function clusterWorld(objects: ReadonlyMap<string, Manifest>, key: string, context: BuildContext): ClusterWorld {
  const cluster = objects.get(key) as unknown as Cluster;
  const visible = <T>(kind: CrdKind) =>
    [...objects.values()].filter(
      (it) => it.kind === kind && (!it.metadata.namespace || it.metadata.namespace === cluster.metadata.namespace),
    ) as T[];
  return {
    cluster,
    stores: visible("ObjectStore"),
    catalogs: visible("ImageCatalog"),
    clusterCatalogs: visible("ClusterImageCatalog"),
    context,
  };
}
