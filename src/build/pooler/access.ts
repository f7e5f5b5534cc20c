import { cnpgGroup } from "../../api/constants.ts";
import type { Role, RoleBinding, Secret, ServiceAccount } from "../../api/generated/kubernetes.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { annotations } from "../../api/labels.ts";
import { childNames } from "../../api/names.ts";
import { type PoolerSecrets, poolerName } from "../../api/pooler.ts";
import { poolerChildMetadata } from "./metadata.ts";

const rbac = "rbac.authorization.k8s.io";

export function poolerPullSecretName(pooler: Pooler): string {
  return childNames(poolerName(pooler)).pull;
}

/** A copy of the operator's pull secret, for the init container's image. */
export function buildPoolerPullSecret(pooler: Pooler, source: Secret): Secret {
  const metadata = { ...poolerChildMetadata(pooler), name: poolerPullSecretName(pooler) };
  return { apiVersion: "v1", kind: "Secret", metadata, type: source.type ?? "Opaque", data: { ...source.data } };
}

export function buildPoolerServiceAccount(pooler: Pooler, options: { pullSecret: boolean }): ServiceAccount {
  const names = options.pullSecret ? [poolerPullSecretName(pooler)] : [];
  return {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: poolerChildMetadata(pooler, { annotations: { [annotations.managedSecrets]: JSON.stringify(names) } }),
    ...(options.pullSecret ? { imagePullSecrets: names.map((name) => ({ name })) } : {}),
  };
}

export function buildPoolerRole(pooler: Pooler, secrets: PoolerSecrets<string>): Role {
  const own = [poolerName(pooler)];
  const secretNames = [...new Set<string>(Object.values(secrets))].sort();
  return {
    apiVersion: `${rbac}/v1`,
    kind: "Role",
    metadata: poolerChildMetadata(pooler),
    rules: [
      { apiGroups: [cnpgGroup], resources: ["poolers"], verbs: ["get", "list", "watch"], resourceNames: own },
      { apiGroups: [""], resources: ["secrets"], verbs: ["get", "watch"], resourceNames: secretNames },
      { apiGroups: [""], resources: ["events"], verbs: ["create", "patch"] },
    ],
  };
}

export function buildPoolerRoleBinding(pooler: Pooler): RoleBinding {
  const name = poolerName(pooler);
  const namespace = pooler.metadata.namespace ?? "";
  return {
    apiVersion: `${rbac}/v1`,
    kind: "RoleBinding",
    metadata: poolerChildMetadata(pooler),
    roleRef: { apiGroup: rbac, kind: "Role", name },
    subjects: [{ kind: "ServiceAccount", name: pooler.spec.serviceAccountName || name, namespace }],
  };
}
