// The sizes that volumes have grown to by themselves. They are kept on the PVCs, so they outlast pods and the setting.
import type { Cluster } from "../../api/generated/cluster.ts";
import type { PersistentVolumeClaim } from "../../api/generated/kubernetes.ts";
import { annotations, labels } from "../../api/labels.ts";
import { compareQuantities } from "../../api/quantity.ts";
import { type ExpectedPvc, requestedSize } from "../../build/pvcs.ts";

type Storage = ExpectedPvc["storage"];
type VolumeKind = { role: ExpectedPvc["role"]; tablespace?: string };

/**
 * The largest size that a volume of this kind has grown to, by its request or by its capacity. A request that somebody has
 * lowered since, to recover from a failed resize, counts as it is now.
 */
export function grownSize(
  volumes: readonly PersistentVolumeClaim[],
  kind: VolumeKind,
  by: "request" | "capacity" = "request",
): string | undefined {
  let largest: string | undefined;
  for (const { metadata, spec, status } of volumes) {
    const grown = metadata.annotations?.[annotations.grownTo];
    const own = metadata.labels ?? {};
    if (!grown || own[labels.pvcRole] !== kind.role || own[labels.tablespaceName] !== kind.tablespace) continue;
    const actual = String((by === "request" ? spec?.resources?.requests : status?.capacity)?.["storage"]);
    const order = compareQuantities(grown, actual);
    if (order === undefined) continue;
    const size = order === 1 ? actual : grown;
    if (compareQuantities(size, largest ?? 0) === 1) largest = size;
  }
  return largest;
}

/** The section with that size, unless it asks for more itself. */
export function withSize(storage: Storage, size: string | undefined): Storage {
  return size !== undefined && compareQuantities(size, requestedSize(storage) ?? 0) === 1
    ? { ...storage, size }
    : storage;
}

/** The Cluster with the sizes that new volumes get. */
export function withGrownSizes(cluster: Cluster, volumes: readonly PersistentVolumeClaim[]): Cluster {
  const { storage = {}, walStorage, tablespaces } = cluster.spec;
  const spec = { ...cluster.spec, storage: withSize(storage, grownSize(volumes, { role: "PG_DATA" })) };
  if (walStorage) spec.walStorage = withSize(walStorage, grownSize(volumes, { role: "PG_WAL" }));
  if (tablespaces) {
    spec.tablespaces = tablespaces.map((it) => ({
      ...it,
      storage: withSize(it.storage, grownSize(volumes, { role: "PG_TABLESPACE", tablespace: it.name })),
    }));
  }
  return { ...cluster, spec };
}
