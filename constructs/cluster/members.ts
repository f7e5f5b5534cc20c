// The specs of the objects that a Cluster construct adds for itself.
import type { Construct } from "constructs";
import { applicationDatabase } from "../../src/api/cluster-facts.ts";
import { barmanPluginName } from "../../src/api/constants.ts";
import type { Cluster as ClusterObject } from "../../src/api/generated/cluster.ts";
import { readClusterStores } from "../../src/barman/cluster-stores.ts";
import type { BackupSpec } from "../backup/backup.ts";
import type { RestoreDrillSpec } from "../backup/restore-drill.ts";
import type { ScheduledBackupSpec } from "../backup/scheduled-backup.ts";
import { type ResourceProps, resourceKeys } from "../base/custom-resource.ts";
import { mergeSpecs } from "../base/merge.ts";
import { checkOptions, type KeysOf, PropError } from "../base/prop-error.ts";
import {
  type DurationLike,
  formatSchedule,
  isDuration,
  localName,
  millisecondsOf,
  type PartialSpec,
  type Reference,
  type Schedule,
} from "../base/values.ts";
import type { DatabaseSpec } from "../database/database.ts";
import type { DatabaseRole, DatabaseRoleSpec } from "../database/database-role.ts";
import type { PoolerSpec } from "../pooler/pooler.ts";

/** What every `add…` method takes. The object gets the cluster's namespace, labels and options. */
export interface MemberOptions extends Omit<ResourceProps, "name" | "namespace"> {
  /** Name of the Kubernetes object. @default - the cluster's name, a dash and the given name */
  readonly objectName?: string;
  /** Where to put the construct, such as the chart of the application that uses it. @default - below the cluster */
  readonly scope?: Construct;
}

export interface DatabaseOptions extends MemberOptions {
  /** The role that owns it. @default - the owner of the application database */
  readonly owner?: DatabaseRole | string;
  /** Extensions to create. The image must have them. */
  readonly extensions?: readonly string[];
  /** Schemas to create, owned by `owner`. */
  readonly schemas?: readonly string[];
  /** Any other field of the API. By default the database is kept when its object is deleted. */
  readonly spec?: PartialSpec<DatabaseSpec>;
}

export interface RoleOptions extends MemberOptions {
  /** A `kubernetes.io/basic-auth` Secret whose `username` is the role's name. @default - no password is set */
  readonly password?: Reference;
  /** Whether the role may log in. @default - true when it has a password */
  readonly login?: boolean;
  /** Roles that it is a member of, such as `pg_read_all_data`. */
  readonly inRoles?: readonly (DatabaseRole | string)[];
  /** Any other field of the API, such as `createdb`. By default the role is kept when its object is deleted. */
  readonly spec?: PartialSpec<DatabaseRoleSpec>;
}

export interface PoolerOptions extends MemberOptions {
  /** Number of PgBouncer pods. @default 1 */
  readonly instances?: number;
  /** Where connections go: the primary (`rw`), the replicas (`ro`) or any instance (`r`). @default rw */
  readonly type?: "rw" | "ro" | "r";
  /** When a server connection returns to the pool. @default session */
  readonly poolMode?: "session" | "transaction";
  /** PgBouncer parameters. */
  readonly parameters?: Readonly<Record<string, string | number | boolean>>;
  /** Any other field of the API. */
  readonly spec?: PartialSpec<PoolerSpec>;
}

export interface OneBackupOptions extends MemberOptions {
  /** Any other field of the API. `method` defaults to what the cluster is set up for. */
  readonly spec?: PartialSpec<BackupSpec>;
}

export interface BackupScheduleOptions extends MemberOptions {
  /** When to take base backups, in the operator's time zone. */
  readonly schedule: Schedule;
  /** Also takes one when the schedule is created. @default false */
  readonly immediate?: boolean;
  /** Any other field of the API. `method` defaults to what the cluster is set up for. */
  readonly spec?: PartialSpec<ScheduledBackupSpec>;
}

export interface RestoreDrillOptions extends MemberOptions {
  /** When to restore, in the operator's time zone. @default - Sundays at 03:00 */
  readonly schedule?: Schedule;
  /** Also runs as soon as there is a backup. @default true */
  readonly immediate?: boolean;
  /** SQL checks, each with `name`, `query` and optionally `database`, `expect` and `timeoutSeconds`. @default - only pg_amcheck */
  readonly checks?: RestoreDrillSpec["checks"];
  /** Time limit of a run. @default - 4 hours */
  readonly timeout?: DurationLike;
  /** Any other field of the API, such as `resources`. */
  readonly spec?: PartialSpec<RestoreDrillSpec>;
}

const { name: _name, namespace: _namespace, ...commonKeys } = resourceKeys;
const memberKeys: KeysOf<OneBackupOptions> = { ...commonKeys, objectName: true, scope: true, spec: true };

export function databaseSpec(cluster: ClusterObject, name: string, options: DatabaseOptions): DatabaseSpec {
  checkOptions("options", options, {
    keys: { ...memberKeys, owner: true, extensions: true, schemas: true },
    example: '{ extensions: ["pg_trgm"] }',
  });
  const owner = options.owner ? roleName(options.owner) : (options.spec?.owner ?? applicationDatabase(cluster)?.owner);
  if (!owner) throw new PropError("owner", 'the cluster has no application owner to use. Write owner: "reporter"');
  const extensions = listOf("extensions", options.extensions)?.map((it) => ({ name: it, ensure: "present" }));
  const schemas = listOf("schemas", options.schemas)?.map((it) => ({ name: it, owner, ensure: "present" }));
  return mergeSpecs({ extensions, schemas }, options.spec, { ...memberOf(cluster), name, owner });
}

export function roleSpec(cluster: ClusterObject, name: string, options: RoleOptions): DatabaseRoleSpec {
  checkOptions("options", options, {
    keys: { ...memberKeys, password: true, login: true, inRoles: true },
    example: '{ password: secret, inRoles: ["pg_read_all_data"] }',
  });
  const { password, login } = options;
  return mergeSpecs(password === undefined ? undefined : { login: true }, options.spec, {
    ...memberOf(cluster),
    name,
    login,
    passwordSecret:
      password === undefined ? undefined : { name: localName("password", password, cluster.metadata.namespace) },
    inRoles: listOf("inRoles", options.inRoles)?.map(roleName),
  });
}

export function poolerSpec(cluster: ClusterObject, _name: string, options: PoolerOptions): PoolerSpec {
  checkOptions("options", options, {
    keys: { ...memberKeys, instances: true, type: true, poolMode: true, parameters: true },
    example: '{ instances: 2, poolMode: "transaction" }',
  });
  const { instances, type, poolMode, parameters } = options;
  return mergeSpecs(options.spec, { ...memberOf(cluster), instances, type, pgbouncer: { poolMode, parameters } });
}

export function backupSpec(cluster: ClusterObject, _name: string, options: OneBackupOptions): BackupSpec {
  checkOptions("options", options, { keys: memberKeys, example: '{ spec: { target: "primary" } }' });
  return mergeSpecs(methodOf(cluster, options.spec?.method), options.spec, memberOf(cluster));
}

export function scheduleSpec(
  cluster: ClusterObject,
  _name: string,
  options: BackupScheduleOptions,
): ScheduledBackupSpec {
  checkOptions("options", options, {
    keys: { ...memberKeys, schedule: true, immediate: true },
    required: ["schedule"],
    example: "{ schedule: Cron.weekly() }",
  });
  const own = { ...memberOf(cluster), schedule: formatSchedule(options.schedule), immediate: options.immediate };
  return mergeSpecs(methodOf(cluster, options.spec?.method), options.spec, own);
}

export function drillSpec(cluster: ClusterObject, _name: string, options: RestoreDrillOptions): RestoreDrillSpec {
  checkOptions("restoreDrill", options, {
    keys: { ...memberKeys, schedule: true, immediate: true, checks: true, timeout: true },
    example: "true or { schedule: Cron.daily() }",
  });
  const { schedule, immediate, checks, timeout } = options;
  if (timeout !== undefined && !isDuration(timeout))
    throw new PropError("restoreDrill.timeout", "write it like Duration.hours(2)");
  // Throws when the cluster takes no backups.
  methodOf(cluster, options.spec?.method);
  return mergeSpecs({ schedule: "0 0 3 * * 0", immediate: true }, options.spec, {
    ...memberOf(cluster),
    schedule: schedule && formatSchedule(schedule),
    immediate,
    checks,
    timeoutSeconds: timeout && Math.ceil(millisecondsOf(timeout) / 1000),
  });
}

function memberOf(cluster: ClusterObject): object {
  return { cluster: { name: cluster.metadata.name } };
}

function methodOf(cluster: ClusterObject, asked: BackupSpec["method"]): object {
  const { backup } = cluster.spec;
  const plugin = readClusterStores(cluster).own
    ? barmanPluginName
    : cluster.spec.plugins?.find((it) => it.isWALArchiver)?.name;
  const method =
    asked ??
    (backup?.barmanObjectStore ? "barmanObjectStore" : plugin ? "plugin" : backup?.volumeSnapshot && "volumeSnapshot");
  if (!method)
    throw new PropError(
      "method",
      `Cluster "${cluster.metadata.name}" has nowhere to put a backup. Give it backup: { store }`,
    );
  return { method, pluginConfiguration: method === "plugin" && plugin ? { name: plugin } : undefined };
}

/** The name in PostgreSQL, which is not that of the object. */
function roleName(role: DatabaseRole | string): string {
  return typeof role === "string" ? role : role.apiObject.toJson().spec.name;
}

function listOf<T>(prop: string, list: readonly T[] | undefined): readonly T[] | undefined {
  if (list !== undefined && !Array.isArray(list))
    throw new PropError(prop, `must be a list. Write ${prop}: [${typeof list === "string" ? `"${list}"` : "…"}]`);
  return list?.length ? list : undefined;
}
