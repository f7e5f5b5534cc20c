export { barmanPluginName } from "../src/api/constants.ts";
export type { WarningRule } from "../src/schema/admission/advice.ts";
export { Backup, type BackupProps, type BackupSpec } from "./backup/backup.ts";
export { RestoreDrill, type RestoreDrillProps, type RestoreDrillSpec } from "./backup/restore-drill.ts";
export { ScheduledBackup, type ScheduledBackupProps, type ScheduledBackupSpec } from "./backup/scheduled-backup.ts";
export { CustomResource, type ResourceProps } from "./base/custom-resource.ts";
export { type ResourceOptions, setDefaults } from "./base/options.ts";
export type { ProgramResources } from "./base/program-resources.ts";
export type { ProgramSecurity } from "./base/program-security.ts";
export type { DurationLike, PartialSpec, Reference, Schedule, SizeLike } from "./base/values.ts";
export { BarmanCloudPluginChart, OperatorChart } from "./charts.ts";
export type { ArchiveSource, BackupOptions, RecoveryOptions } from "./cluster/archive.ts";
export { Cluster } from "./cluster/cluster.ts";
export type { Connection, ConnectionOptions, EnvReference } from "./cluster/connection.ts";
export type {
  BackupScheduleOptions,
  DatabaseOptions,
  MemberOptions,
  OneBackupOptions,
  PoolerOptions,
  RestoreDrillOptions,
  RoleOptions,
} from "./cluster/members.ts";
export type { MonitoringOptions } from "./cluster/monitoring.ts";
export type { NetworkPolicyOptions, Peer, PeerSelector } from "./cluster/network-policy.ts";
export type {
  ClusterProps,
  ClusterResources,
  ClusterSpec,
  ClusterStorage,
  SynchronousOptions,
} from "./cluster/props.ts";
export type { GrowthOptions, VolumeGrowthOptions } from "./cluster/volume-growth.ts";
export { Database, type DatabaseProps, type DatabaseSpec } from "./database/database.ts";
export { DatabaseRole, type DatabaseRoleProps, type DatabaseRoleSpec } from "./database/database-role.ts";
export { Publication, type PublicationProps, type PublicationSpec } from "./database/publication.ts";
export { Subscription, type SubscriptionProps, type SubscriptionSpec } from "./database/subscription.ts";
export {
  ClusterImageCatalog,
  type ClusterImageCatalogProps,
  type ClusterImageCatalogSpec,
} from "./image-catalog/cluster-image-catalog.ts";
export { ImageCatalog, type ImageCatalogProps, type ImageCatalogSpec } from "./image-catalog/image-catalog.ts";
export type { InstallationGitOps } from "./install/gitops.ts";
export type { ImageSource } from "./install/images.ts";
export type { ProgramPodOptions } from "./install/program-deployment.ts";
export {
  type AlertName,
  type AlertOptions,
  type AlertRule,
  type AlertRuleGroup,
  type AlertTarget,
  alertRules,
} from "./monitoring/alert-rules.ts";
export { ClusterAlerts, type ClusterAlertsProps } from "./monitoring/cluster-alerts.ts";
export { ObjectStore, type ObjectStoreProps, type ObjectStoreSpec } from "./object-store/object-store.ts";
export type { AzureStoreProps, GcsStoreProps, S3StoreProps, StoreProps } from "./object-store/providers.ts";
export { Operator } from "./operator/operator.ts";
export type { OperatorOptions } from "./operator/options.ts";
export { BarmanCloudPlugin } from "./plugin/barman-cloud-plugin.ts";
export type { BarmanCloudPluginOptions, PluginCertificates } from "./plugin/options.ts";
export { Pooler, type PoolerProps, type PoolerSpec } from "./pooler/pooler.ts";
