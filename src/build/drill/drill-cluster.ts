// The Cluster that a user would write to restore a backup of another one, reduced to what a drill needs.
import { clusterName, serviceAccountName } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from "../../api/generated/kubernetes.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { annotations, labels } from "../../api/labels.ts";
import { compareQuantities } from "../../api/quantity.ts";
import type { BuildContext } from "../context.ts";
import { inheritedMetadata, ownsObject } from "../metadata.ts";
import { present } from "../present.ts";
import { requestedSize } from "../pvcs.ts";

type Spec = Cluster["spec"];
type Storage = NonNullable<Spec["storage"]>;
type Amount = string | number;

export type DrillRecovery = Pick<Spec, "bootstrap" | "externalClusters">;

/** Copied as they are. Whatever is not listed stays behind, above all plugins, backup, replica and priorityClassName. */
const copiedFields = [
  "env",
  "envFrom",
  "ephemeralVolumeSource",
  "imagePullPolicy",
  "logLevel",
  "podSecurityContext",
  "postgresGID",
  "postgresUID",
  "projectedVolumeTemplate",
  "schedulerName",
  "seccompProfile",
  "securityContext",
] as const;

/** It has the source's name, so that the archive's server name and the ServiceAccount default alike. */
export function buildDrillCluster(
  drill: RestoreDrill,
  source: Cluster,
  given: { recovery: DrillRecovery; claims: readonly PersistentVolumeClaim[]; context: BuildContext },
): Cluster {
  const { spec, metadata } = source;
  const { parameters, shared_preload_libraries } = spec.postgresql ?? {};
  const { nodeSelector, nodeAffinity, tolerations } = spec.affinity ?? {};
  const claims = given.claims.filter((it) => ownsObject(source, it));
  const sized = (storage: Storage, role: string, tablespace?: string): Storage => {
    const isAlike = ({ metadata: { labels: own } }: PersistentVolumeClaim): boolean =>
      own?.[labels.pvcRole] === role && own[labels.tablespaceName] === tablespace;
    return drillStorage(storage, claims.filter(isAlike), drill.spec.storageClass);
  };
  const image = source.status?.pgDataImageInfo;
  const isKept = ([key]: [string, string]): boolean => key === annotations.walGapWaitSeconds || /apparmor/.test(key);
  return {
    apiVersion: source.apiVersion,
    kind: source.kind,
    metadata: {
      name: clusterName(source),
      namespace: metadata.namespace ?? "",
      annotations: Object.fromEntries(Object.entries(metadata.annotations ?? {}).filter(isKept)),
    },
    spec: present<Spec>({
      ...Object.fromEntries(copiedFields.map((field) => [field, spec[field]])),
      ...given.recovery,
      instances: 1,
      imageName: image?.image,
      serviceAccountName: serviceAccountName(source),
      inheritedMetadata: inheritedMetadata(source, given.context),
      postgresql: present({ parameters, shared_preload_libraries }),
      affinity: present({ nodeSelector, nodeAffinity, tolerations }),
      resources: drillResources(drill),
      ephemeralVolumesSizeLimit: { temporaryData: "4Gi", ...spec.ephemeralVolumesSizeLimit },
      storage: sized(spec.storage ?? {}, "PG_DATA"),
      walStorage: spec.walStorage && sized(spec.walStorage, "PG_WAL"),
      tablespaces: spec.tablespaces?.map((it) => ({ ...it, storage: sized(it.storage, "PG_TABLESPACE", it.name) })),
    }),
    status: present({ image: image?.image, pgDataImageInfo: image }),
  };
}

/** Always has limits for CPU and memory. */
function drillResources({ spec }: RestoreDrill): NonNullable<Spec["resources"]> {
  const { requests = {}, limits = {} } = spec.resources ?? {};
  const cpu = limits["cpu"] ?? largest(["1", requests["cpu"]]);
  const memory = limits["memory"] ?? largest(["1Gi", requests["memory"]]);
  return {
    // All of its memory is requested, so that a drill cannot push an instance off its node.
    requests: { cpu: compareQuantities(cpu, "100m") === -1 ? cpu : "100m", memory, ...requests },
    limits: { ...limits, cpu, memory },
  };
}

/** Of the template only the shape is taken: its volume name, selector and data source are meant for real instances. */
function drillStorage(storage: Storage, claims: PersistentVolumeClaim[], storageClass: string | undefined): Storage {
  const { accessModes, storageClassName } = storage.pvcTemplate ?? {};
  const sizes = claims.flatMap((it) => [it.spec?.resources?.requests?.["storage"], it.status?.capacity?.["storage"]]);
  return present<Storage>({
    size: String(largest([requestedSize(storage), ...sizes])),
    storageClass: storageClass ?? storage.storageClass ?? storageClassName ?? claims[0]?.spec?.storageClassName,
    pvcTemplate: present<Pick<PersistentVolumeClaimSpec, "accessModes">>({ accessModes }),
  });
}

export function largest(amounts: readonly (Amount | undefined)[]): Amount {
  return amounts.reduce<Amount>((most, it) => (it !== undefined && compareQuantities(it, most) === 1 ? it : most), 0);
}
