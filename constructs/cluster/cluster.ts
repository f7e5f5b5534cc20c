import type { Construct } from "constructs";
import { secretNames } from "../../src/api/cluster-facts.ts";
import { cnpgApiVersion } from "../../src/api/constants.ts";
import type { Cluster as ClusterObject } from "../../src/api/generated/cluster.ts";
import { toDnsLabel } from "../../src/schema/checks/metadata.ts";
import { Backup } from "../backup/backup.ts";
import { RestoreDrill } from "../backup/restore-drill.ts";
import { ScheduledBackup } from "../backup/scheduled-backup.ts";
import { CustomResource, namespaceFor, pickResourceProps, type ResourceProps } from "../base/custom-resource.ts";
import { kindsWithData } from "../base/gitops.ts";
import { mergeSpecs } from "../base/merge.ts";
import { pickOptions } from "../base/options.ts";
import { forObject, PropError } from "../base/prop-error.ts";
import { namespaceOf } from "../base/values.ts";
import { Database } from "../database/database.ts";
import { DatabaseRole } from "../database/database-role.ts";
import { Pooler } from "../pooler/pooler.ts";
import { Connection, type ConnectionOptions } from "./connection.ts";
import { currentManifest, drilledClusters } from "./facts.ts";
import {
  type BackupScheduleOptions,
  backupSpec,
  type DatabaseOptions,
  databaseSpec,
  drillSpec,
  type MemberOptions,
  type OneBackupOptions,
  type PoolerOptions,
  poolerSpec,
  type RoleOptions,
  roleSpec,
  scheduleSpec,
} from "./members.ts";
import { addPodMonitor } from "./monitoring.ts";
import { ClusterNetworkPolicy, type Peer } from "./network-policy.ts";
import { type ClusterProps, type ClusterSpec, clusterKeys } from "./props.ts";
import { buildClusterSpec } from "./spec.ts";
import { withVolumeGrowth } from "./volume-growth.ts";

/** How one kind of member is made. */
interface MemberKind<Options, Spec, Made> {
  readonly kind: string;
  readonly type: new (scope: Construct, id: string, props: ResourceProps & { readonly spec: Spec }) => Made;
  readonly spec: (cluster: ClusterObject, name: string, options: Options) => Spec;
}

/** A PostgreSQL cluster, with its backups, databases, roles, monitoring and network policy. */
export class Cluster extends CustomResource {
  /** How an application connects to the primary, as the owner of the application database. */
  readonly connection: Connection;
  readonly #props: ClusterProps;
  readonly #spec: ClusterSpec;
  readonly #policy: ClusterNetworkPolicy | undefined;

  constructor(scope: Construct, id: string, props: ClusterProps) {
    const name = props.name ?? id;
    // A restored cluster reads its source's store, so it belongs in that namespace.
    const namespace =
      namespaceFor(scope, props) ?? namespaceOf(props.recovery?.from) ?? namespaceOf(props.backup?.store);
    const spec = forObject("Cluster", name, () => buildClusterSpec(props, namespace));
    const annotated = forObject("Cluster", name, () => withVolumeGrowth(props));
    super(scope, id, namespace && namespace !== namespaceFor(scope, props) ? { ...annotated, namespace } : annotated, {
      apiVersion: cnpgApiVersion,
      kind: "Cluster",
      spec,
      propNames: Object.keys(clusterKeys),
    });
    this.#props = props;
    this.#spec = spec;
    this.connection = new Connection(this, {});
    const { backup, monitoring, networkPolicy: policy, labels } = props;
    this.#policy = policy
      ? forObject("Cluster", name, () => new ClusterNetworkPolicy(this, policy === true ? {} : policy, labels))
      : undefined;
    if (monitoring) addPodMonitor(this, monitoring === true ? {} : monitoring, labels);
    if (backup && backup.schedule !== false) {
      this.addBackupSchedule("backup", {
        schedule: backup.schedule ?? "0 0 0 * * *",
        immediate: backup.immediate ?? true,
      });
    }
    if (props.restoreDrill) {
      const options = props.restoreDrill === true ? {} : props.restoreDrill;
      this.#add({ kind: "RestoreDrill", type: RestoreDrill, spec: drillSpec }, "drill", options);
      drilledClusters.add(this);
    }
    for (const [role, options] of Object.entries(props.roles ?? {})) this.addRole(role, options);
    for (const [pooler, options] of Object.entries(props.poolers ?? {})) this.addPooler(pooler, options);
  }

  /** Service through which the primary is reached. */
  get writeService(): string {
    return `${this.name}-rw`;
  }

  /** Service through which any replica is reached. */
  get readOnlyService(): string {
    return `${this.name}-ro`;
  }

  /** Secret with the application user's credentials: the one that `spec.bootstrap` names, else the operator's. */
  get applicationSecret(): string {
    return secretNames({ metadata: { name: this.name }, spec: this.#spec } as ClusterObject).app;
  }

  /** How to connect to another database, as another role, or through another Service. */
  connectionFor(options: ConnectionOptions): Connection {
    return new Connection(this, options);
  }

  /** Adds a database beside the application database. */
  addDatabase(name: string, options: DatabaseOptions = {}): Database {
    return this.#add({ kind: "Database", type: Database, spec: databaseSpec }, name, options);
  }

  /** Adds a PostgreSQL role. */
  addRole(name: string, options: RoleOptions = {}): DatabaseRole {
    return this.#add({ kind: "DatabaseRole", type: DatabaseRole, spec: roleSpec }, name, options);
  }

  /** Adds a PgBouncer pooler, whose Service is `CLUSTER-NAME`. Connect to it with `connectionFor({ via: pooler })`. */
  addPooler(name: string, options: PoolerOptions = {}): Pooler {
    this.#policy?.allowPoolerMetrics();
    return this.#add({ kind: "Pooler", type: Pooler, spec: poolerSpec }, name, options);
  }

  /** Adds one base backup, taken when the object is created. */
  addBackup(name: string, options: OneBackupOptions = {}): Backup {
    return this.#add({ kind: "Backup", type: Backup, spec: backupSpec }, name, options);
  }

  /** Adds a schedule of base backups, beside that of the `backup` prop. */
  addBackupSchedule(name: string, options: BackupScheduleOptions): ScheduledBackup {
    return this.#add({ kind: "ScheduledBackup", type: ScheduledBackup, spec: scheduleSpec }, name, options);
  }

  /** Lets clients through the cluster's NetworkPolicy. Needs the `networkPolicy` prop. */
  allowFrom(...peers: Peer[]): void {
    forObject("Cluster", this.name, () => {
      if (!this.#policy)
        throw new PropError("allowFrom", "there is no NetworkPolicy to add to. Give the Cluster networkPolicy: true");
      this.#policy.allowFrom("allowFrom", peers);
    });
  }

  #add<Options extends MemberOptions, Spec, Made>(
    member: MemberKind<Options, Spec, Made>,
    name: string,
    options: Options,
  ): Made {
    const { kind } = member;
    const objectName = options?.objectName ?? `${this.name}-${toDnsLabel(String(name))}`;
    const scope = options?.scope ?? this;
    const id = `${kind}-${objectName}`;
    const spec = forObject(kind, objectName, () => {
      if (scope.node.tryFindChild(id))
        throw new PropError(
          "name",
          `the cluster has a ${kind} of this object name already. Give one an objectName, like "${objectName}-2"`,
        );
      return member.spec(currentManifest(this), name, options);
    });
    const { deletionProtection, ...inherited } = pickOptions(this.#props);
    const props = mergeSpecs<ResourceProps>(
      { ...inherited, labels: this.#props.labels, ...(kindsWithData.includes(kind) && { deletionProtection }) },
      pickResourceProps(options),
      { name: objectName, namespace: namespaceOf(this) },
    );
    return new member.type(scope, id, { ...props, spec });
  }
}
