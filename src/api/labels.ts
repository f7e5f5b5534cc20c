/** Label keys of the compatible API (reference: cluster controller §3.1). */
export const labels = {
  cluster: "cnpg.io/cluster",
  instanceName: "cnpg.io/instanceName",
  podRole: "cnpg.io/podRole",
  instanceRole: "cnpg.io/instanceRole",
  /** Deprecated twin of `instanceRole`, always written together with it. */
  legacyRole: "role",
  jobRole: "cnpg.io/jobRole",
  pvcRole: "cnpg.io/pvcRole",
  tablespaceName: "cnpg.io/tablespaceName",
  reload: "cnpg.io/reload",
  userType: "cnpg.io/userType",
  isManaged: "cnpg.io/isManaged",
  poolerName: "cnpg.io/poolerName",
  backupName: "cnpg.io/backupName",
  pluginName: "cnpg.io/pluginName",
  appName: "app.kubernetes.io/name",
  appInstance: "app.kubernetes.io/instance",
  appVersion: "app.kubernetes.io/version",
  appComponent: "app.kubernetes.io/component",
  appManagedBy: "app.kubernetes.io/managed-by",
} as const;

/** Annotation keys of the compatible API (reference: cluster controller §3.2) and our own additions. */
export const annotations = {
  operatorVersion: "cnpg.io/operatorVersion",
  nodeSerial: "cnpg.io/nodeSerial",
  podSpec: "cnpg.io/podSpec",
  podEnvHash: "cnpg.io/podEnvHash",
  pvcStatus: "cnpg.io/pvcStatus",
  managedSecrets: "cnpg.io/managedSecrets",
  lastAppliedSpec: "cnpg.io/lastAppliedSpec",
  updateStrategy: "cnpg.io/updateStrategy",
  fencedInstances: "cnpg.io/fencedInstances",
  hibernation: "cnpg.io/hibernation",
  reconciliationLoop: "cnpg.io/reconciliationLoop",
  reconcilePodSpec: "cnpg.io/reconcilePodSpec",
  podPatch: "cnpg.io/podPatch",
  poolerSpecHash: "cnpg.io/poolerSpecHash",
  skipEmptyWalArchiveCheck: "cnpg.io/skipEmptyWalArchiveCheck",
  skipWalArchiving: "cnpg.io/skipWalArchiving",
  backupLabelFile: "cnpg.io/backupLabelFile",
  backupTablespaceMapFile: "cnpg.io/backupTablespaceMapFile",
  /** Only warned about. */
  forceLegacyBackup: "cnpg.io/forceLegacyBackup",
  coredumpFilter: "cnpg.io/coredumpFilter",
  reloadedAt: "cnpg.io/reloadedAt",
  restartedAt: "kubectl.kubernetes.io/restartedAt",
  validation: "cnpg.io/validation",
  passwordPassthrough: "cnpg.io/passwordPassthrough",
  unrecoverable: "alpha.cnpg.io/unrecoverable",
  failoverQuorum: "alpha.cnpg.io/failoverQuorum",
  livenessPinger: "alpha.cnpg.io/livenessPinger",
  enableInstancePprof: "alpha.cnpg.io/enableInstancePprof",
  /** Ours: on the primary Lease, JSON of `LeaseVoters` (safety protocol §1.1, §1.4). */
  leaseVoters: "cnpg-ts.dev/voters",
  /** Ours: on the Cluster, the instance that a person lets be the primary when no voter is left (safety protocol §1.4). */
  namedPrimary: "cnpg-ts.dev/namedPrimary",
  /** Ours: on a Backup, the `reconciliationStartedAt` of the start that its pod has accepted. */
  backupAccepted: "cnpg-ts.dev/backupAccepted",
  /** Ours: on a Backup, how often it was begun anew because its pod went away. */
  backupRestarts: "cnpg-ts.dev/backupRestarts",
  /** Ours: on a Cluster, the instance that is fenced for a cold snapshot, then name and UID of the Backup, parted by spaces. */
  fencedForBackup: "cnpg-ts.dev/fencedForBackup",
  /** Ours: on a Cluster, JSON of its last rollout step (`RolloutNote`). */
  lastRollout: "cnpg-ts.dev/lastRollout",
  /** Seconds without a finished write after which a volume counts as dead; 0 = it is not probed. */
  diskProbeSeconds: "cnpg-ts.dev/diskProbeSeconds",
  /** Ours: on a Cluster, what follows a pg_rewind that keeps failing: `clone` (default) or `keep`. */
  failedRewind: "cnpg-ts.dev/failedRewind",
  /** Ours: on a Database, DatabaseRole, Publication or Subscription, `enabled` reverts manual changes in PostgreSQL. */
  correctDrift: "cnpg-ts.dev/correctDrift",
  /** Ours: on a Pooler, the longest pause for a planned stop of the primary; 0 = it never pauses by itself. */
  pauseSeconds: "cnpg-ts.dev/pauseSeconds",
  /** Ours: on a Cluster, how long a planned stop of the primary waits for the transactions of poolers. */
  poolerDrainSeconds: "cnpg-ts.dev/poolerDrainSeconds",
  /** Ours: on a pooler pod, the parameters that PgBouncer cannot reload, so that a change replaces the pod. */
  startParameters: "cnpg-ts.dev/startParameters",
  /** Ours: on a RestoreDrill, each new value starts one run. */
  runRequest: "cnpg-ts.dev/runRequest",
  /** Ours: on a drill's Job, JSON of the run that it is. */
  drillRun: "cnpg-ts.dev/drillRun",
  /** Ours: on a drill's pod, JSON of `DrillRequest`. */
  drillInput: "cnpg-ts.dev/drillInput",
  /** Ours: on a Job, the generation of the Cluster that it was built from. */
  clusterGeneration: "cnpg-ts.dev/clusterGeneration",
  /** Ours: on a standby's data volume, an LSN that its primary has passed and that it could not stream. */
  staleUntil: "cnpg-ts.dev/staleUntil",
  /** Ours: on an instance's pod, the CPU request that the operator gave its containers because they had none. */
  defaultCpuRequest: "cnpg-ts.dev/defaultCpuRequest",
  /** Ours: on a data volume, that its next pod gets no default CPU request. */
  noRoomForCpuRequest: "cnpg-ts.dev/noRoomForCpuRequest",
  /** Ours: on a Cluster, `enabled` lets the operator delete and clone again standbys that are stale or damaged. */
  recloneStandbys: "cnpg-ts.dev/recloneStandbys",
  /** Ours: on a Cluster, `disabled` makes every new replica a clone of the primary. */
  snapshotReplicas: "cnpg-ts.dev/snapshotReplicas",
  /** Ours: on a Cluster, seconds without progress after which a replica from snapshots is cloned instead. */
  snapshotReplicaTimeoutSeconds: "cnpg-ts.dev/snapshotReplicaTimeoutSeconds",
  /** Ours: on a Cluster, the creation time of the newest Backup that no replica may start from. */
  skipSnapshotsUntil: "cnpg-ts.dev/skipSnapshotsUntil",
  /** Ours: on a new replica's data volume, JSON of `SnapshotReplicaNote`; on its Job, the name of the Backup. */
  snapshotReplica: "cnpg-ts.dev/snapshotReplica",
  /** Ours: on a Cluster, JSON that says which volumes grow by themselves, and how. */
  volumeGrowth: "cnpg-ts.dev/volumeGrowth",
  /** Ours: on a volume, the size that it has grown to by itself. */
  grownTo: "cnpg-ts.dev/grownTo",
  /** Ours: on a volume, JSON of `ResizeNote`; on its pod, the sizes that the kubelet is asked to apply. */
  resize: "cnpg-ts.dev/resize",
  /** Ours: on a major upgrade Job, a hash of the images and settings that it was built from. */
  upgradeAttempt: "cnpg-ts.dev/upgradeAttempt",
  /** Ours: on a Cluster, the `upgradeAttempt` that failed and is not repeated. */
  failedMajorUpgrade: "cnpg-ts.dev/failedMajorUpgrade",
  /** On a Cluster: seconds that a recovery waits for a missing WAL file when the archive has later ones. */
  walGapWaitSeconds: "cnpg-ts.dev/walGapWaitSeconds",
} as const;

/** Prefix of the AppArmor annotations that are copied to pods; followed by a container name. */
export const appArmorPrefix = "container.apparmor.security.beta.kubernetes.io/";
