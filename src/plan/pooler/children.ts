// The writes that bring a pooler's objects up to date. Ownership has been checked before.
import type { Deployment, DeploymentSpec, Role, RoleBinding, Secret, Service } from "../../api/generated/kubernetes.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { annotations } from "../../api/labels.ts";
import type { PoolerSecrets } from "../../api/pooler.ts";
import { mergeMetadata } from "../../build/metadata-repair.ts";
import { isSamePodMonitor } from "../../build/monitoring.ts";
import {
  buildPoolerPullSecret,
  buildPoolerRole,
  buildPoolerRoleBinding,
  buildPoolerServiceAccount,
} from "../../build/pooler/access.ts";
import { keepsPodSpec } from "../../build/pooler/deployment.ts";
import { isOwnedByPooler } from "../../build/pooler/metadata.ts";
import { buildPoolerPodMonitor } from "../../build/pooler/pod-monitor.ts";
import { buildPoolerService } from "../../build/pooler/service.ts";
import { sameRules } from "../../build/role.ts";
import { sameJson } from "../../build/same-json.ts";
import { mergeServiceAccount } from "../../build/service-account.ts";
import { planServiceUpdate } from "../../build/service-update.ts";
import type { PlannedObject } from "../cluster/actions.ts";
import type { ObservedPooler } from "./observed.ts";

/** `update` and `patch` are conditional on the object's resourceVersion, `delete` on its UID. */
export interface PoolerAction {
  kind: "create" | "update" | "patch" | "delete";
  object: PlannedObject;
}

/** `merge` gives the live object brought up to date, or null when it is. */
function converge<T extends PlannedObject>(
  live: T | undefined,
  wanted: T,
  merge: (live: T, wanted: T) => T | null,
): PoolerAction[] {
  if (!live) return [{ kind: "create", object: wanted }];
  const merged = merge(live, wanted);
  return merged ? [{ kind: "update", object: merged }] : [];
}

function mergeFields<T extends PlannedObject>(live: T, wanted: T, isSame: boolean, fields: Partial<T>): T | null {
  const metadata = mergeMetadata(live.metadata, wanted.metadata);
  return isSame && !metadata ? null : { ...live, ...fields, metadata: metadata ?? live.metadata };
}

export function planPoolerAccess(
  pooler: Pooler,
  observed: ObservedPooler,
  secrets: PoolerSecrets<string>,
): PoolerAction[] {
  return [
    ...(pooler.spec.serviceAccountName ? [] : planServiceAccount(pooler, observed)),
    ...converge<Role>(observed.role, buildPoolerRole(pooler, secrets), (live, wanted) =>
      mergeFields(live, wanted, sameRules(live.rules, wanted.rules), { rules: wanted.rules ?? [] }),
    ),
    ...converge<RoleBinding>(observed.roleBinding, buildPoolerRoleBinding(pooler), (live, wanted) =>
      mergeFields(live, wanted, sameJson(live.subjects, wanted.subjects), { subjects: wanted.subjects ?? [] }),
    ),
  ];
}

function planServiceAccount(pooler: Pooler, observed: ObservedPooler): PoolerAction[] {
  const { operatorPullSecret: source, pullSecret, serviceAccount } = observed;
  const copy = source
    ? converge<Secret>(pullSecret, buildPoolerPullSecret(pooler, source), (live, { data = {} }) =>
        isOwnedByPooler(pooler, live) && !sameJson(live.data, data) ? { ...live, data } : null,
      )
    : [];
  const account = buildPoolerServiceAccount(pooler, { pullSecret: Boolean(source ?? pullSecret) });
  return [...copy, ...converge(serviceAccount, account, mergeServiceAccount)];
}

/** As in CloudNativePG, the Deployment is written only when its hash changes. */
export function planPoolerDeployment(
  pooler: Pooler,
  deployment: Deployment | undefined,
  wanted: Deployment & { spec: DeploymentSpec },
): PoolerAction[] {
  const hashOf = ({ metadata }: Deployment) => metadata.annotations?.[annotations.poolerSpecHash];
  return converge<Deployment>(deployment, wanted, (live) => {
    if (!live.spec || hashOf(live) === hashOf(wanted)) return null;
    const { replicas = 1, template } = wanted.spec;
    if (keepsPodSpec(pooler)) return mergeFields(live, wanted, false, { spec: { ...live.spec, replicas } });
    const { selector } = live.spec;
    // Dropping the mark of a `kubectl rollout restart` would restart the pods again.
    const restartedAt = live.spec.template.metadata?.annotations?.[annotations.restartedAt];
    const metadata = {
      labels: { ...template.metadata?.labels, ...selector.matchLabels },
      annotations: {
        ...(restartedAt ? { [annotations.restartedAt]: restartedAt } : {}),
        ...template.metadata?.annotations,
      },
    };
    const spec = { ...live.spec, ...wanted.spec, selector, template: { ...template, metadata } };
    return mergeFields(live, wanted, false, { spec });
  });
}

export function planPoolerService(pooler: Pooler, live: Service | undefined): PoolerAction[] {
  const wanted = buildPoolerService(pooler);
  if (!live) return [{ kind: "create", object: wanted }];
  if (live.metadata.deletionTimestamp) return [];
  const update = planServiceUpdate(live, wanted);
  if (update.kind === "none") return [];
  return [update.kind === "update" ? { kind: "update", object: update.service } : { kind: "delete", object: live }];
}

/** A PodMonitor of the same name that the user wrote is left alone. */
export function planPoolerPodMonitor(pooler: Pooler, observed: ObservedPooler, caSecret: string): PoolerAction[] {
  const live = observed.podMonitor;
  if (!observed.servesPodMonitors || (live && !isOwnedByPooler(pooler, live))) return [];
  const wanted = buildPoolerPodMonitor(pooler, caSecret);
  const isWanted = pooler.spec.monitoring?.enablePodMonitor ?? false;
  if (!live) return isWanted ? [{ kind: "create", object: wanted }] : [];
  const object = { ...wanted, metadata: live.metadata };
  if (!isWanted) return [{ kind: "delete", object }];
  return isSamePodMonitor(live.spec, wanted) ? [] : [{ kind: "patch", object }];
}
