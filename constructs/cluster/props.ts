import type { Cluster as ClusterObject } from "../../src/api/generated/cluster.ts";
import type { ResourceProps } from "../base/custom-resource.ts";
import type { KeysOf } from "../base/prop-error.ts";
import type { DurationLike, PartialSpec, SizeLike } from "../base/values.ts";
import type { ClusterImageCatalog } from "../image-catalog/cluster-image-catalog.ts";
import type { ImageCatalog } from "../image-catalog/image-catalog.ts";
import type { BackupOptions, RecoveryOptions } from "./archive.ts";
import type { PoolerOptions, RestoreDrillOptions, RoleOptions } from "./members.ts";
import type { MonitoringOptions } from "./monitoring.ts";
import type { NetworkPolicyOptions } from "./network-policy.ts";
import type { VolumeGrowthOptions } from "./volume-growth.ts";

/** The whole `spec` of a Cluster, as the API has it. */
export type ClusterSpec = ClusterObject["spec"];

/** A volume: its size alone (`"10Gi"` or a `Size`), or everything the API takes, such as `{ size, storageClass }`. */
export type ClusterStorage =
  | string
  | SizeLike
  | (Omit<NonNullable<ClusterSpec["storage"]>, "size"> & { size?: string | SizeLike });

/** CPU and memory of each instance. `cpu` and `memory` set both request and limit, which gives the Guaranteed QoS class. */
export interface ClusterResources {
  /** CPU request and limit, such as `2` or `"500m"`. */
  readonly cpu?: string | number;
  /** Memory request and limit. */
  readonly memory?: string | SizeLike;
  /** Requests by resource name, as in Kubernetes. They win over `cpu` and `memory`. */
  readonly requests?: Readonly<Record<string, string | number | SizeLike>>;
  /** Limits by resource name, as in Kubernetes. They win over `cpu` and `memory`. */
  readonly limits?: Readonly<Record<string, string | number | SizeLike>>;
}

/** Quorum-based synchronous replication. */
export interface SynchronousOptions {
  /** Standbys that must confirm each commit. @default 1 */
  readonly number?: number;
  /** With too few standbys, writes wait (`required`) or go on unprotected (`preferred`). @default required */
  readonly dataDurability?: "required" | "preferred";
  /** Fails over only to a standby that is known to have every confirmed commit. @default false */
  readonly failoverQuorum?: boolean;
}

export interface ClusterProps extends ResourceProps {
  /** Number of PostgreSQL instances: one primary, the rest replicas. @default 1 */
  readonly instances?: number;
  /** PostgreSQL image; its tag starts with the version. @default - the operator's default image */
  readonly image?: string;
  /** Takes the image from a catalog instead. */
  readonly imageCatalog?: { readonly catalog: ImageCatalog | ClusterImageCatalog; readonly major: number };
  /** Volume for the data directory. Required here or in `spec`. */
  readonly storage?: ClusterStorage;
  /** Volume of its own for the WAL. @default - the WAL stays on the data volume */
  readonly walStorage?: ClusterStorage;
  /** Lets volumes grow when they fill up, without a change of the manifest. @default - they keep their size */
  readonly volumeGrowth?: VolumeGrowthOptions;
  /** CPU and memory of each instance. @default - no requests and no limits */
  readonly resources?: ClusterResources;
  /** PostgreSQL parameters. Numbers, booleans, `Size` and `Duration` are written as PostgreSQL reads them. */
  readonly parameters?: Readonly<Record<string, string | number | boolean | SizeLike | DurationLike>>;
  /** Name of the application database. @default - the same name as `owner` when that is given, else `app` */
  readonly database?: string;
  /** Owner of the application database. @default - the same name as the database */
  readonly owner?: string;
  /** Makes commits wait for a standby, so that a failover loses none. @default false */
  readonly synchronous?: boolean | SynchronousOptions;
  /** Archives WAL and takes base backups through the barman-cloud plugin. @default - no backups */
  readonly backup?: BackupOptions;
  /** Creates the cluster from an archive. The data is restored once, when the cluster is created. @default - an empty database */
  readonly recovery?: RecoveryOptions;
  /** Proves on a schedule that the latest backup restores. @default false */
  readonly restoreDrill?: boolean | RestoreDrillOptions;
  /** Roles by name; the same as calling `addRole` for each. */
  readonly roles?: Readonly<Record<string, RoleOptions>>;
  /** Poolers by name; the same as calling `addPooler` for each. */
  readonly poolers?: Readonly<Record<string, PoolerOptions>>;
  /** Creates a PodMonitor, which needs the Prometheus Operator's CRDs. @default false */
  readonly monitoring?: boolean | MonitoringOptions;
  /** Creates a NetworkPolicy that admits only the operator, the instances, metrics scrapers and named clients. @default false */
  readonly networkPolicy?: boolean | NetworkPolicyOptions;
  /** Any other field of the API. It is merged with the props, which win where both set a field. */
  readonly spec?: PartialSpec<ClusterSpec>;
}

export const clusterKeys: KeysOf<Omit<ClusterProps, keyof ResourceProps>> = {
  instances: true,
  image: true,
  imageCatalog: true,
  storage: true,
  walStorage: true,
  volumeGrowth: true,
  resources: true,
  parameters: true,
  database: true,
  owner: true,
  synchronous: true,
  backup: true,
  recovery: true,
  restoreDrill: true,
  roles: true,
  poolers: true,
  monitoring: true,
  networkPolicy: true,
  spec: true,
};
