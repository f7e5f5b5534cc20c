import type { Declared } from "../../../src/instance/declarative/declared-kind.ts";
import type { TestCluster } from "./cluster.ts";
import { apply, getObject, kubectl } from "./kubectl.ts";
import { waitFor } from "./wait.ts";

type Kind = "Database" | "DatabaseRole" | "Publication" | "Subscription";

/** Applies a Database, DatabaseRole, Publication or Subscription of a cluster, and waits until PostgreSQL has that spec. */
export async function declare(
  { namespace, name: cluster }: TestCluster,
  kind: Kind,
  spec: { name: string; [field: string]: unknown },
): Promise<void> {
  const name = `${cluster}-${spec.name}`;
  await apply({
    apiVersion: "postgresql.cnpg.io/v1",
    kind,
    metadata: { namespace, name },
    spec: { cluster: { name: cluster }, ...spec },
  });
  await waitUntilApplied(namespace, kind, name);
}

export async function waitUntilApplied(namespace: string, kind: Kind, name: string): Promise<void> {
  await waitFor(`${kind} ${name} to be applied`, 120_000, async () => {
    const { metadata, status } = (await getObject<Declared>(namespace, kind, name)) ?? {};
    if (status?.applied && status.observedGeneration === metadata?.generation) return true;
    throw new Error(JSON.stringify(status));
  });
}

/** Merges fields into a Cluster's spec. */
export async function patchSpec({ namespace, name }: TestCluster, spec: object): Promise<void> {
  await kubectl(["patch", "cluster", name, "-n", namespace, "--type=merge", "-p", JSON.stringify({ spec })]);
}
