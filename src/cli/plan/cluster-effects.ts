// What the operator does when an admitted Cluster, or an object that it refers to, changes.

import { clusterName, isReplicaCluster } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import { annotations } from "../../api/labels.ts";
import { isFenced, parseFencing } from "../../api/markers.ts";
import { instanceName } from "../../api/names.ts";
import { readClusterStores, storeNames } from "../../barman/cluster-stores.ts";
import { sameJson } from "../../build/same-json.ts";
import { planImage, resolveImage } from "../../plan/cluster/image.ts";
import { findUpgradeObstacles } from "../../plan/cluster/major-upgrade/begin.ts";
import { beginPass } from "../../plan/cluster/pass.ts";
import { planPendingRestart } from "../../plan/instance/pending-restart.ts";
import { buildSettings } from "../../postgres/custom-conf.ts";
import { findDecreases, hotStandbyDefaults } from "../../postgres/hot-standby.ts";
import { archiveLocation } from "../cluster/archive-location.ts";
import { type Effect, effect } from "./effect.ts";
import { isUnknownExtensionSetting, needsRestart } from "./restart-settings.ts";
import { keptInstances, rolloutEffects, volumeEffects } from "./rollout-effects.ts";
import { type ClusterWorld, simulateObservation } from "./simulation.ts";

/** `complete`: the worlds hold every ObjectStore and catalog that exists, so one that is absent is missing. */
export function clusterEffects(before: ClusterWorld, wanted: ClusterWorld, complete: boolean): Effect[] {
  const status = before.cluster.status ?? {};
  const pass = beginPass({ ...wanted.cluster, status }, simulateObservation(wanted), new Date(0));
  const image = resolveImage(wanted.cluster, pass.observed);
  const current = status.pgDataImageInfo?.majorVersion ?? before.cluster.spec.imageCatalogRef?.major ?? 0;
  const major = image.kind === "resolved" ? image.info.majorVersion : wanted.cluster.spec.imageCatalogRef?.major;
  const effects: Effect[] = [];
  const blocked = planImage(pass);
  if (blocked && !complete && blocked.because.endsWith("not found")) {
    effects.push(effect("warning", `${blocked.because} in these files, so image changes are not predicted`));
  } else if (blocked) return [effect("refusal", `the operator stops reconciling: ${blocked.because}`)];
  const after = { ...wanted, cluster: { ...wanted.cluster, status: pass.status } };
  const isUpgrade = major !== undefined && current > 0 && major > current;
  const obstacles = isUpgrade ? findUpgradeObstacles(after.cluster, { majorVersion: major }) : [];
  if (isUpgrade)
    effects.push(effect("major-upgrade", `PostgreSQL ${current} to ${major}: ${describeUpgrade(after, obstacles)}`));
  effects.push(...archiveEffects(before, after), ...lifecycleEffects(before.cluster, after.cluster));
  if (complete) effects.push(...missingStores(after));
  if (isHibernated(before.cluster) || isHibernated(after.cluster)) return effects;
  // Every pod is created anew, with the new settings.
  if (isUpgrade && obstacles.length === 0) return [...effects, ...volumeEffects(before, after)];
  const settings = settingsEffects(before.cluster, after.cluster, current);
  return [
    ...effects,
    ...volumeEffects(before, after),
    ...settings.effects,
    ...rolloutEffects(before, after, settings.pending),
  ];
}

function describeUpgrade({ cluster, stores }: ClusterWorld, obstacles: readonly string[]): string {
  if (obstacles.length > 0) return `it does not begin, because ${obstacles.join("; ")}`;
  return [
    `${isHibernated(cluster) ? "once the cluster wakes, " : ""}every instance stops while pg_upgrade converts the primary`,
    ...(cluster.spec.instances > 1 ? ["The standbys are then deleted and cloned again"] : []),
    ...(archiveLocation(cluster, stores)
      ? ["Take a backup afterwards: earlier ones restore only the old version"]
      : []),
  ].join(". ");
}

/** Fills in the status of a running cluster, which a manifest lacks. */
export function running(world: ClusterWorld): ClusterWorld {
  const { cluster } = world;
  const image = resolveImage(cluster, simulateObservation(world));
  const names = Array.from({ length: cluster.spec.instances }, (_, at) => instanceName(clusterName(cluster), at + 1));
  const status = {
    instanceNames: names,
    currentPrimary: names[0] ?? "",
    ...(image.kind === "resolved" ? { image: image.info.image, pgDataImageInfo: image.info } : {}),
    ...cluster.status,
  };
  return { ...world, cluster: { ...cluster, status } };
}

function isHibernated(cluster: Cluster): boolean {
  return cluster.metadata.annotations?.[annotations.hibernation] === "on";
}

function archiveEffects(before: ClusterWorld, after: ClusterWorld): Effect[] {
  const from = archiveLocation(before.cluster, before.stores);
  const to = archiveLocation(after.cluster, after.stores);
  if (from === to) return [];
  if (!to) return [effect("archive", `archiving to ${from} stops; later transactions cannot be recovered from it`)];
  const change = from ? `the archive moves from ${from} to ${to}` : `archiving starts to ${to}`;
  return [effect("archive", `${change}. It must not hold another cluster's WAL. Take a new backup afterwards`)];
}

function missingStores({ cluster, stores }: ClusterWorld): Effect[] {
  return storeNames(readClusterStores(cluster))
    .filter((name) => !stores.some((it) => it.metadata.name === name))
    .map((name) => effect("warning", `ObjectStore "${name}" does not exist, and the operator waits for it`));
}

function lifecycleEffects(before: Cluster, after: Cluster): Effect[] {
  const effects: Effect[] = [];
  const [from, to] = [before.spec.instances, after.spec.instances];
  if (from !== to) {
    const how = to > from ? "new standbys are cloned" : "standbys are deleted with their volumes";
    effects.push(effect("scale", `${from} to ${to} instances: ${how}`));
  }
  if (isHibernated(after) && !isHibernated(before))
    effects.push(effect("stop", "the cluster hibernates; volumes stay"));
  if (isHibernated(before) && !isHibernated(after))
    effects.push(effect("update", "the cluster wakes from hibernation"));
  for (const name of before.status?.instanceNames ?? []) {
    const [was, is] = [isFenced(parseFencing(before), name), isFenced(parseFencing(after), name)];
    if (was !== is) effects.push(is ? effect("stop", `${name} is fenced`) : effect("update", `${name} starts again`));
  }
  if (isReplicaCluster(before) !== isReplicaCluster(after)) {
    const demoted = effect("stop", "the cluster becomes a replica: every instance restarts and writes end");
    effects.push(isReplicaCluster(after) ? demoted : effect("switchover", "the replica cluster is promoted"));
  }
  if (!sameJson(before.spec.bootstrap, after.spec.bootstrap)) {
    effects.push(effect("warning", "changing spec.bootstrap does not initialize or restore an existing cluster again"));
  }
  return effects;
}

function settingsEffects(before: Cluster, after: Cluster, major: number): { effects: Effect[]; pending: string[] } {
  const [old, next] = [before, after].map((it) => buildSettings(it, { major, mode: "run" }));
  const names = [...new Set([...(old?.keys() ?? []), ...(next?.keys() ?? [])])];
  const changed = names.filter((name) => old?.get(name) !== next?.get(name) && !name.startsWith("cnpg.")).sort();
  const restarted = changed.filter((name) => needsRestart(name, major));
  const files = (["pg_hba", "pg_ident", "ldap"] as const).filter(
    (field) => !sameJson(before.spec.postgresql?.[field] ?? [], after.spec.postgresql?.[field] ?? []),
  );
  const reloaded = [...changed.filter((name) => !restarted.includes(name)), ...files];
  const effects = reloaded.length > 0 ? [effect("reload", reloaded.join(", "))] : [];
  const unknown = changed.filter(isUnknownExtensionSetting);
  if (unknown.length > 0) effects.push(effect("warning", `the extension may need a restart for ${unknown.join(", ")}`));
  if (restarted.length === 0) return { effects, pending: [] };
  const pending = keptInstances(before, after);
  const lowered = findDecreases(
    Object.entries(hotStandbyDefaults).map(([name, fallback]) => ({
      name,
      running: old?.get(name) ?? String(fallback),
      file: next?.get(name) ?? String(fallback),
    })),
  );
  const action = planPendingRestart({
    pending: true,
    decrease: lowered.length > 0,
    actingPrimary: true,
    instances: after.spec.instances,
    updateStrategy: after.spec.primaryUpdateStrategy ?? "unsupervised",
    phase: "",
  });
  effects.push(effect("restart", `needed for ${restarted.join(", ")}`));
  if (lowered.length === 0) return { effects, pending };
  // A standby may not run with less than its primary, so the primary goes first.
  const why = `${lowered.join(", ")} is lowered`;
  const first =
    action.kind === "restart"
      ? effect("restart", `primary ${pending[0]} restarts in place first, writes stop meanwhile: ${why}`)
      : effect("manual", `primary ${pending[0]} has to be restarted first (supervised): ${why}`);
  return { effects: [...effects, first], pending: pending.slice(1) };
}
