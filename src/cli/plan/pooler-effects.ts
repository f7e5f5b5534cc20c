import type { Cluster } from "../../api/generated/cluster.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import type { BuildContext } from "../../build/context.ts";
import { buildPoolerDeployment, keepsPodSpec } from "../../build/pooler/deployment.ts";
import { sameJson } from "../../build/same-json.ts";
import { resolvePoolerImage } from "../../plan/pooler/image.ts";
import type { ObservedPooler } from "../../plan/pooler/observed.ts";
import type { Manifest } from "../manifests/manifest.ts";
import { type Effect, effect } from "./effect.ts";

/** What the operator would do to a Pooler when the objects change from one set, by their keys, to the other. */
export function poolerEffects(
  key: string,
  before: ReadonlyMap<string, Manifest>,
  after: ReadonlyMap<string, Manifest>,
  context: BuildContext,
): Effect[] {
  const [old, next] = [describe(key, before, context), describe(key, after, context)];
  if (next.image.kind === "failed" && old.image.kind === "resolved") {
    return [effect("warning", `${next.image.reason}: the Pooler fails, and its pods stay as they are`)];
  }
  const isRolled = !keepsPodSpec(next.pooler) && !sameJson(old.spec.template, next.spec.template);
  const isPaused = next.pooler.spec.pgbouncer.paused ?? false;
  const effects: [applies: boolean, Effect][] = [
    [isRolled, effect("restart", "the PgBouncer pods are replaced, and their clients must reconnect")],
    [!sameJson(old.loaded, next.loaded), effect("reload", "PgBouncer reloads its configuration; clients stay")],
    [old.spec.replicas !== next.spec.replicas, effect("scale", `${old.spec.replicas} to ${next.spec.replicas} pods`)],
    [isPaused && !old.pooler.spec.pgbouncer.paused, effect("stop", "PgBouncer is paused, and its clients wait")],
  ];
  return effects.filter(([applies]) => applies).map(([, it]) => it);
}

function describe(key: string, objects: ReadonlyMap<string, Manifest>, context: BuildContext) {
  const pooler = objects.get(key) as unknown as Pooler;
  const { namespace } = pooler.metadata;
  const { image: _image, imageCatalogRef: reference, paused: _paused, ...settings } = pooler.spec.pgbouncer;
  const scope = reference?.kind === "ImageCatalog" ? `${namespace}/` : "";
  const catalog = objects.get(`${reference?.kind} ${scope}${reference?.name}`) as unknown as ObservedPooler["catalog"];
  const { name } = pooler.spec.cluster;
  // A Cluster that is defined elsewhere is the same before and after.
  const cluster = (objects.get(`Cluster ${namespace}/${name}`) ?? { metadata: { name }, spec: {} }) as Cluster;
  const image = resolvePoolerImage(pooler, { catalog, context });
  const { spec } = buildPoolerDeployment(
    pooler,
    cluster,
    image.kind === "resolved" ? image.image : image.reason,
    context,
  );
  return { pooler, image, spec, loaded: { ...settings, type: pooler.spec.type } };
}
