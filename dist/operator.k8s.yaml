apiVersion: v1
kind: Namespace
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/name: cloudnative-pg
  name: cnpg-system
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: backups.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: Backup
    listKind: BackupList
    plural: backups
    singular: backup
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .spec.method
          name: Method
          type: string
        - jsonPath: .status.phase
          name: Phase
          type: string
        - jsonPath: .status.error
          name: Error
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: One base backup of a cluster, to be taken or already taken.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: What to back up and how; fixed at creation.
              properties:
                cluster:
                  description: Cluster to back up.
                  properties:
                    name:
                      description: Name of the object.
                      type: string
                  required:
                    - name
                  type: object
                method:
                  default: barmanObjectStore
                  description: Way in which the backup is taken.
                  enum:
                    - barmanObjectStore
                    - volumeSnapshot
                    - plugin
                  type: string
                online:
                  description: Keep PostgreSQL running during a volume snapshot; the cluster's setting applies by default.
                  type: boolean
                onlineConfiguration:
                  description: How a hot backup by volume snapshot runs.
                  properties:
                    immediateCheckpoint:
                      description: Start with a fast checkpoint instead of waiting for a spread one.
                      type: boolean
                    waitForArchive:
                      default: true
                      description: Wait at the end until the last WAL file of the backup is archived.
                      type: boolean
                  type: object
                pluginConfiguration:
                  description: Plugin that takes the backup, for method plugin.
                  properties:
                    name:
                      description: Name of the plugin.
                      type: string
                    parameters:
                      additionalProperties:
                        type: string
                      description: Parameters passed to the plugin as they are.
                      type: object
                  required:
                    - name
                  type: object
                target:
                  description: Instance that takes the backup; the cluster's setting applies by default.
                  enum:
                    - primary
                    - prefer-standby
                  type: string
              required:
                - cluster
              type: object
              x-kubernetes-validations:
                - message: BackupSpec is immutable once set
                  rule: oldSelf == self
            status:
              description: How the backup went and where it is.
              properties:
                azureCredentials:
                  description: How to sign requests to Azure Blob Storage.
                  properties:
                    connectionString:
                      description: Secret key that holds a complete connection string.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    inheritFromAzureAD:
                      description: Take the credentials from the managed identity of the pod.
                      type: boolean
                    storageAccount:
                      description: Secret key that holds the storage account's name.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    storageKey:
                      description: Secret key that holds the storage account's access key.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    storageSasToken:
                      description: Secret key that holds a shared access signature.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    useDefaultAzureCredentials:
                      description: Try the default credential chain of Azure, one source after the other.
                      type: boolean
                  type: object
                backupId:
                  description: ID of the backup in the archive.
                  type: string
                backupLabelFile:
                  description: Content of the backup_label file, from a hot volume snapshot.
                  format: byte
                  type: string
                backupName:
                  description: Name of the backup in the archive.
                  type: string
                beginLSN:
                  description: Position in the WAL at which the backup starts.
                  type: string
                beginWal:
                  description: WAL file at which the backup starts.
                  type: string
                commandError:
                  description: Error output of the backup command.
                  type: string
                commandOutput:
                  description: Output of the backup command.
                  type: string
                destinationPath:
                  description: URL of the folder under which the archive is.
                  type: string
                encryption:
                  description: Server-side encryption that was asked for.
                  type: string
                endLSN:
                  description: Position in the WAL from which the backup is consistent.
                  type: string
                endWal:
                  description: Last WAL file that the backup needs.
                  type: string
                endpointCA:
                  description: Secret key that holds the CA bundle for the endpoint's certificate.
                  properties:
                    key:
                      description: Key inside the Secret.
                      type: string
                    name:
                      description: Name of the Secret.
                      type: string
                  required:
                    - key
                    - name
                  type: object
                endpointURL:
                  description: Endpoint to use instead of the provider's own, for compatible stores and emulators.
                  type: string
                error:
                  description: Why the backup failed.
                  type: string
                googleCredentials:
                  description: How to sign requests to Google Cloud Storage.
                  properties:
                    applicationCredentials:
                      description: Secret key that holds a service account's JSON file.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    gkeEnvironment:
                      description: Take the credentials from the GKE environment of the pod.
                      type: boolean
                  type: object
                instanceID:
                  description: Instance that takes the backup.
                  properties:
                    ContainerID:
                      description: ID of its container, so that a restart is noticed.
                      type: string
                    podName:
                      description: Name of its pod.
                      type: string
                    sessionID:
                      description: ID of its instance manager's run, so that a restart of the manager is noticed.
                      type: string
                  type: object
                majorVersion:
                  description: Major version of PostgreSQL that was backed up.
                  type: integer
                method:
                  description: Way in which the backup was taken.
                  type: string
                online:
                  description: Whether PostgreSQL was running during a volume snapshot.
                  type: boolean
                phase:
                  description: Stage that the backup has reached.
                  type: string
                pluginMetadata:
                  additionalProperties:
                    type: string
                  description: What the plugin noted about the backup.
                  type: object
                reconciliationStartedAt:
                  description: When the operator first looked at the backup.
                  format: date-time
                  type: string
                reconciliationTerminatedAt:
                  description: When the operator was done with the backup.
                  format: date-time
                  type: string
                s3Credentials:
                  description: How to sign requests to S3 or a compatible store.
                  properties:
                    accessKeyId:
                      description: Secret key that holds the access key ID.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    inheritFromIAMRole:
                      description: Take the credentials from the IAM role of the pod instead of a Secret.
                      type: boolean
                    region:
                      description: Secret key that holds the region's name.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    secretAccessKey:
                      description: Secret key that holds the secret access key.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                    sessionToken:
                      description: Secret key that holds the session token of temporary credentials.
                      properties:
                        key:
                          description: Key inside the Secret.
                          type: string
                        name:
                          description: Name of the Secret.
                          type: string
                      required:
                        - key
                        - name
                      type: object
                  type: object
                serverName:
                  description: Folder of the server in the archive.
                  type: string
                snapshotBackupStatus:
                  description: Volume snapshots that make up the backup.
                  properties:
                    elements:
                      description: One entry for each snapshot.
                      items:
                        description: A snapshot of one volume.
                        properties:
                          name:
                            description: Name of the VolumeSnapshot.
                            type: string
                          tablespaceName:
                            description: Tablespace that the volume holds, for type PG_TABLESPACE.
                            type: string
                          type:
                            description: "What the volume holds: PG_DATA, PG_WAL or PG_TABLESPACE."
                            type: string
                        required:
                          - name
                          - type
                        type: object
                      type: array
                  type: object
                startedAt:
                  description: When the backup started.
                  format: date-time
                  type: string
                stoppedAt:
                  description: When the backup ended.
                  format: date-time
                  type: string
                tablespaceMapFile:
                  description: Content of the tablespace_map file, from a hot volume snapshot.
                  format: byte
                  type: string
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: clusters.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    singular: cluster
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - description: Instances that there are
          jsonPath: .status.instances
          name: Instances
          type: integer
        - description: Instances that are ready
          jsonPath: .status.readyInstances
          name: Ready
          type: integer
        - description: State of the cluster
          jsonPath: .status.phase
          name: Status
          type: string
        - description: Instance that is primary
          jsonPath: .status.currentPrimary
          name: Primary
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: A PostgreSQL primary and its standbys.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: What the cluster is to be like.
              properties:
                affinity:
                  description: On which nodes the pods may run, and which pods they keep away from.
                  properties:
                    additionalPodAffinity:
                      description: Pod affinity that is added to the pods.
                      properties:
                        preferredDuringSchedulingIgnoredDuringExecution:
                          items:
                            properties:
                              podAffinityTerm:
                                properties:
                                  labelSelector:
                                    properties:
                                      matchExpressions:
                                        items:
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              items:
                                                type: string
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          required:
                                            - key
                                            - operator
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  matchLabelKeys:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  mismatchLabelKeys:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  namespaceSelector:
                                    properties:
                                      matchExpressions:
                                        items:
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              items:
                                                type: string
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          required:
                                            - key
                                            - operator
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  namespaces:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  topologyKey:
                                    type: string
                                required:
                                  - topologyKey
                                type: object
                              weight:
                                format: int32
                                type: integer
                            required:
                              - podAffinityTerm
                              - weight
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                        requiredDuringSchedulingIgnoredDuringExecution:
                          items:
                            properties:
                              labelSelector:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                type: object
                                x-kubernetes-map-type: atomic
                              matchLabelKeys:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              mismatchLabelKeys:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              namespaceSelector:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                type: object
                                x-kubernetes-map-type: atomic
                              namespaces:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              topologyKey:
                                type: string
                            required:
                              - topologyKey
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                    additionalPodAntiAffinity:
                      description: Pod anti-affinity that is added to the operator's own.
                      properties:
                        preferredDuringSchedulingIgnoredDuringExecution:
                          items:
                            properties:
                              podAffinityTerm:
                                properties:
                                  labelSelector:
                                    properties:
                                      matchExpressions:
                                        items:
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              items:
                                                type: string
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          required:
                                            - key
                                            - operator
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  matchLabelKeys:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  mismatchLabelKeys:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  namespaceSelector:
                                    properties:
                                      matchExpressions:
                                        items:
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              items:
                                                type: string
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          required:
                                            - key
                                            - operator
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  namespaces:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  topologyKey:
                                    type: string
                                required:
                                  - topologyKey
                                type: object
                              weight:
                                format: int32
                                type: integer
                            required:
                              - podAffinityTerm
                              - weight
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                        requiredDuringSchedulingIgnoredDuringExecution:
                          items:
                            properties:
                              labelSelector:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                type: object
                                x-kubernetes-map-type: atomic
                              matchLabelKeys:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              mismatchLabelKeys:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              namespaceSelector:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                type: object
                                x-kubernetes-map-type: atomic
                              namespaces:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              topologyKey:
                                type: string
                            required:
                              - topologyKey
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                    enablePodAntiAffinity:
                      description: Keep the instances of the cluster away from each other; true by default.
                      type: boolean
                    nodeAffinity:
                      description: Node affinity of the pods.
                      properties:
                        preferredDuringSchedulingIgnoredDuringExecution:
                          items:
                            properties:
                              preference:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchFields:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                type: object
                                x-kubernetes-map-type: atomic
                              weight:
                                format: int32
                                type: integer
                            required:
                              - preference
                              - weight
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                        requiredDuringSchedulingIgnoredDuringExecution:
                          properties:
                            nodeSelectorTerms:
                              items:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchFields:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                type: object
                                x-kubernetes-map-type: atomic
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                            - nodeSelectorTerms
                          type: object
                          x-kubernetes-map-type: atomic
                      type: object
                    nodeSelector:
                      additionalProperties:
                        type: string
                      description: Labels that a node has to have.
                      type: object
                    podAntiAffinityType:
                      description: Whether instances must (required) or should (preferred) be kept apart.
                      type: string
                    tolerations:
                      description: Taints that the pods tolerate.
                      items:
                        properties:
                          effect:
                            type: string
                          key:
                            type: string
                          operator:
                            type: string
                          tolerationSeconds:
                            format: int64
                            type: integer
                          value:
                            type: string
                        type: object
                      type: array
                    topologyKey:
                      description: Node label whose values tell places apart; the host name by default.
                      type: string
                  type: object
                backup:
                  description: How backups of the cluster are taken and kept.
                  properties:
                    barmanObjectStore:
                      description: Object store that holds base backups and WAL files, in Barman's layout.
                      properties:
                        azureCredentials:
                          description: How to sign requests to Azure Blob Storage.
                          properties:
                            connectionString:
                              description: Secret key that holds a complete connection string.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            inheritFromAzureAD:
                              description: Take the credentials from the managed identity of the pod.
                              type: boolean
                            storageAccount:
                              description: Secret key that holds the storage account's name.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            storageKey:
                              description: Secret key that holds the storage account's access key.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            storageSasToken:
                              description: Secret key that holds a shared access signature.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            useDefaultAzureCredentials:
                              description: Try the default credential chain of Azure, one source after the other.
                              type: boolean
                          type: object
                        data:
                          description: How base backups are taken.
                          properties:
                            additionalCommandArgs:
                              description: More arguments for the backup command, best written as --key=value.
                              items:
                                type: string
                              type: array
                            compression:
                              description: Compression of base backups; none by default.
                              enum:
                                - bzip2
                                - gzip
                                - lz4
                                - snappy
                              type: string
                            encryption:
                              description: Server-side encryption; without it the bucket's own setting applies.
                              enum:
                                - AES256
                                - aws:kms
                              type: string
                            immediateCheckpoint:
                              description: Start with a fast checkpoint instead of waiting for a spread one.
                              type: boolean
                            jobs:
                              description: Parts uploaded side by side.
                              format: int32
                              minimum: 1
                              type: integer
                          type: object
                        destinationPath:
                          description: URL of the folder under which each server has its own, such as s3://bucket/path.
                          minLength: 1
                          type: string
                        endpointCA:
                          description: Secret key that holds the CA bundle for the endpoint's certificate.
                          properties:
                            key:
                              description: Key inside the Secret.
                              type: string
                            name:
                              description: Name of the Secret.
                              type: string
                          required:
                            - key
                            - name
                          type: object
                        endpointURL:
                          description: Endpoint to use instead of the provider's own, for compatible stores and emulators.
                          type: string
                        googleCredentials:
                          description: How to sign requests to Google Cloud Storage.
                          properties:
                            applicationCredentials:
                              description: Secret key that holds a service account's JSON file.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            gkeEnvironment:
                              description: Take the credentials from the GKE environment of the pod.
                              type: boolean
                          type: object
                        historyTags:
                          additionalProperties:
                            type: string
                          description: Tags put on timeline history files.
                          type: object
                        s3Credentials:
                          description: How to sign requests to S3 or a compatible store.
                          properties:
                            accessKeyId:
                              description: Secret key that holds the access key ID.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            inheritFromIAMRole:
                              description: Take the credentials from the IAM role of the pod instead of a Secret.
                              type: boolean
                            region:
                              description: Secret key that holds the region's name.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            secretAccessKey:
                              description: Secret key that holds the secret access key.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            sessionToken:
                              description: Secret key that holds the session token of temporary credentials.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                          type: object
                        serverName:
                          description: Folder of this server under the destination path.
                          type: string
                        tags:
                          additionalProperties:
                            type: string
                          description: Tags put on backup and WAL files.
                          type: object
                        wal:
                          description: How WAL files are archived and fetched.
                          properties:
                            archiveAdditionalCommandArgs:
                              description: More arguments for the archive command, best written as --key=value.
                              items:
                                type: string
                              type: array
                            compression:
                              description: Compression of WAL files; none by default.
                              enum:
                                - bzip2
                                - gzip
                                - lz4
                                - snappy
                                - xz
                                - zstd
                              type: string
                            encryption:
                              description: Server-side encryption; without it the bucket's own setting applies.
                              enum:
                                - AES256
                                - aws:kms
                              type: string
                            maxParallel:
                              description: WAL files archived or fetched side by side; one by default.
                              minimum: 1
                              type: integer
                            restoreAdditionalCommandArgs:
                              description: More arguments for the restore command, best written as --key=value.
                              items:
                                type: string
                              type: array
                          type: object
                      required:
                        - destinationPath
                      type: object
                    retentionPolicy:
                      description: "How long backups are kept: a number and d, w or m, such as 30d."
                      pattern: ^[1-9][0-9]*[dwm]$
                      type: string
                    target:
                      default: prefer-standby
                      description: Instance that takes backups.
                      enum:
                        - primary
                        - prefer-standby
                      type: string
                    volumeSnapshot:
                      description: How backups by volume snapshot are taken.
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the snapshots.
                          type: object
                        className:
                          description: Snapshot class of the data volume.
                          type: string
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the snapshots.
                          type: object
                        online:
                          default: true
                          description: Keep PostgreSQL running while the snapshots are taken.
                          type: boolean
                        onlineConfiguration:
                          default:
                            immediateCheckpoint: false
                            waitForArchive: true
                          description: How a hot backup runs.
                          properties:
                            immediateCheckpoint:
                              description: Start with a fast checkpoint instead of waiting for a spread one.
                              type: boolean
                            waitForArchive:
                              default: true
                              description: Wait at the end until the last WAL file of the backup is archived.
                              type: boolean
                          type: object
                        snapshotOwnerReference:
                          default: none
                          description: Object whose deletion takes the snapshots with it.
                          enum:
                            - none
                            - cluster
                            - backup
                          type: string
                        tablespaceClassName:
                          additionalProperties:
                            type: string
                          description: Snapshot class of a tablespace's volume, by tablespace; the data volume's by default.
                          type: object
                        walClassName:
                          description: Snapshot class of the WAL volume; the data volume's by default.
                          type: string
                      type: object
                  type: object
                bootstrap:
                  description: Where the first instance gets its data from; a new, empty one by default.
                  properties:
                    initdb:
                      description: Make a new, empty server.
                      properties:
                        builtinLocale:
                          description: Locale of the builtin provider.
                          type: string
                        dataChecksums:
                          description: Whether pages carry checksums; the default of initdb otherwise.
                          type: boolean
                        database:
                          description: Database of the application, made after the server.
                          type: string
                        encoding:
                          description: Character set encoding; UTF8 by default.
                          type: string
                        icuLocale:
                          description: Locale of the icu provider.
                          type: string
                        icuRules:
                          description: Collation rules added to those of the ICU locale.
                          type: string
                        import:
                          description: Databases to import from another server by pg_dump and pg_restore.
                          properties:
                            databases:
                              description: Databases to import; a star stands for all of them.
                              items:
                                type: string
                              type: array
                            pgDumpExtraOptions:
                              description: More options for pg_dump.
                              items:
                                type: string
                              type: array
                            pgRestoreDataOptions:
                              description: More options for the pg_restore run that loads data.
                              items:
                                type: string
                              type: array
                            pgRestoreExtraOptions:
                              description: More options for every pg_restore run.
                              items:
                                type: string
                              type: array
                            pgRestorePostdataOptions:
                              description: More options for the pg_restore run that builds indexes and constraints.
                              items:
                                type: string
                              type: array
                            pgRestorePredataOptions:
                              description: More options for the pg_restore run that makes the schema.
                              items:
                                type: string
                              type: array
                            postImportApplicationSQL:
                              description: Statements run in the application's database after the import.
                              items:
                                type: string
                              type: array
                            roles:
                              description: Roles to import; a star stands for all of them.
                              items:
                                type: string
                              type: array
                            schemaOnly:
                              description: Import the schema without data.
                              type: boolean
                            source:
                              description: Server to import from.
                              properties:
                                externalCluster:
                                  description: External cluster, as named in this Cluster.
                                  type: string
                              required:
                                - externalCluster
                              type: object
                            type:
                              description: Import one database (microservice) or several with roles (monolith).
                              enum:
                                - microservice
                                - monolith
                              type: string
                          required:
                            - databases
                            - source
                            - type
                          type: object
                        locale:
                          description: Collation and character class in one.
                          type: string
                        localeCType:
                          description: Character class (LC_CTYPE); C by default.
                          type: string
                        localeCollate:
                          description: Collation (LC_COLLATE); C by default.
                          type: string
                        localeProvider:
                          description: "Locale provider: builtin, icu or libc."
                          type: string
                        options:
                          description: Options for initdb as they are; superseded by the fields here.
                          items:
                            type: string
                          type: array
                        owner:
                          description: Role that owns the application's database; named like it by default.
                          type: string
                        postInitApplicationSQL:
                          description: Statements run as superuser in the application's database.
                          items:
                            type: string
                          type: array
                        postInitApplicationSQLRefs:
                          description: Statements from other objects, run in the application's database.
                          properties:
                            configMapRefs:
                              description: Keys of ConfigMaps, run after those of Secrets.
                              items:
                                description: A key with statements.
                                properties:
                                  key:
                                    description: Key inside the ConfigMap.
                                    type: string
                                  name:
                                    description: Name of the ConfigMap.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              type: array
                            secretRefs:
                              description: Keys of Secrets, run first.
                              items:
                                description: A key with statements.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              type: array
                          type: object
                        postInitSQL:
                          description: Statements run as superuser in database postgres.
                          items:
                            type: string
                          type: array
                        postInitSQLRefs:
                          description: Statements from other objects, run in database postgres.
                          properties:
                            configMapRefs:
                              description: Keys of ConfigMaps, run after those of Secrets.
                              items:
                                description: A key with statements.
                                properties:
                                  key:
                                    description: Key inside the ConfigMap.
                                    type: string
                                  name:
                                    description: Name of the ConfigMap.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              type: array
                            secretRefs:
                              description: Keys of Secrets, run first.
                              items:
                                description: A key with statements.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              type: array
                          type: object
                        postInitTemplateSQL:
                          description: Statements run as superuser in database template1.
                          items:
                            type: string
                          type: array
                        postInitTemplateSQLRefs:
                          description: Statements from other objects, run in database template1.
                          properties:
                            configMapRefs:
                              description: Keys of ConfigMaps, run after those of Secrets.
                              items:
                                description: A key with statements.
                                properties:
                                  key:
                                    description: Key inside the ConfigMap.
                                    type: string
                                  name:
                                    description: Name of the ConfigMap.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              type: array
                            secretRefs:
                              description: Keys of Secrets, run first.
                              items:
                                description: A key with statements.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              type: array
                          type: object
                        secret:
                          description: Secret with the owner's user name and password; made by the operator by default.
                          properties:
                            name:
                              description: Name of the object.
                              type: string
                          required:
                            - name
                          type: object
                        walSegmentSize:
                          description: Size of a WAL segment in MB, a power of two; 16 by default.
                          maximum: 1024
                          minimum: 1
                          type: integer
                      type: object
                      x-kubernetes-validations:
                        - message: builtinLocale is only available when localeProvider is set to `builtin`
                          rule: "!has(self.builtinLocale) || self.localeProvider == 'builtin'"
                        - message: icuLocale is only available when localeProvider is set to `icu`
                          rule: "!has(self.icuLocale) || self.localeProvider == 'icu'"
                        - message: icuRules is only available when localeProvider is set to `icu`
                          rule: "!has(self.icuRules) || self.localeProvider == 'icu'"
                    pg_basebackup:
                      description: Copy a running server.
                      properties:
                        database:
                          description: Database of the application.
                          type: string
                        owner:
                          description: Role that owns the application's database.
                          type: string
                        secret:
                          description: Secret with the owner's user name and password; made by the operator by default.
                          properties:
                            name:
                              description: Name of the object.
                              type: string
                          required:
                            - name
                          type: object
                        source:
                          description: External cluster to copy.
                          minLength: 1
                          type: string
                      required:
                        - source
                      type: object
                    recovery:
                      description: Restore a backup.
                      properties:
                        backup:
                          description: Backup object to restore.
                          properties:
                            endpointCA:
                              description: Secret key that holds the CA bundle for the store's endpoint.
                              properties:
                                key:
                                  description: Key inside the Secret.
                                  type: string
                                name:
                                  description: Name of the Secret.
                                  type: string
                              required:
                                - key
                                - name
                              type: object
                            name:
                              description: Name of the Backup.
                              type: string
                          required:
                            - name
                          type: object
                        database:
                          description: Database of the application.
                          type: string
                        owner:
                          description: Role that owns the application's database.
                          type: string
                        recoveryTarget:
                          description: Where the replay of WAL stops; at its end by default.
                          properties:
                            backupID:
                              description: Backup to start from; chosen by the target by default.
                              type: string
                            exclusive:
                              description: Stop just before the target instead of just after it.
                              type: boolean
                            targetImmediate:
                              description: Stop as soon as the data is consistent.
                              type: boolean
                            targetLSN:
                              description: Position in the WAL to stop at.
                              type: string
                            targetName:
                              description: Named restore point to stop at.
                              type: string
                            targetTLI:
                              description: "Timeline to follow: a number, latest or current."
                              type: string
                            targetTime:
                              description: Time to stop at.
                              type: string
                            targetXID:
                              description: Transaction to stop at.
                              type: string
                          type: object
                        secret:
                          description: Secret with the owner's user name and password; made by the operator by default.
                          properties:
                            name:
                              description: Name of the object.
                              type: string
                          required:
                            - name
                          type: object
                        source:
                          description: External cluster whose archive is restored.
                          type: string
                        volumeSnapshots:
                          description: Volumes that the instance starts from.
                          properties:
                            storage:
                              description: Source of the data volume.
                              properties:
                                apiGroup:
                                  type: string
                                kind:
                                  type: string
                                name:
                                  type: string
                              required:
                                - kind
                                - name
                              type: object
                              x-kubernetes-map-type: atomic
                            tablespaceStorage:
                              additionalProperties:
                                properties:
                                  apiGroup:
                                    type: string
                                  kind:
                                    type: string
                                  name:
                                    type: string
                                required:
                                  - kind
                                  - name
                                type: object
                                x-kubernetes-map-type: atomic
                              description: Source of each tablespace's volume, by tablespace.
                              type: object
                            walStorage:
                              description: Source of the WAL volume.
                              properties:
                                apiGroup:
                                  type: string
                                kind:
                                  type: string
                                name:
                                  type: string
                              required:
                                - kind
                                - name
                              type: object
                              x-kubernetes-map-type: atomic
                          required:
                            - storage
                          type: object
                      type: object
                  type: object
                certificates:
                  description: Certificates that replace those made by the operator.
                  properties:
                    clientCASecret:
                      description: Secret with the CA of client certificates.
                      type: string
                    replicationTLSSecret:
                      description: Secret with the client certificate that standbys connect with.
                      type: string
                    serverAltDNSNames:
                      description: More names that the server certificate is valid for.
                      items:
                        type: string
                      type: array
                    serverCASecret:
                      description: Secret with the CA of the server certificate.
                      type: string
                    serverTLSSecret:
                      description: Secret with the server certificate.
                      type: string
                  type: object
                description:
                  description: What the cluster is for, in words for people.
                  type: string
                enablePDB:
                  default: true
                  description: Make PodDisruptionBudgets for the instances.
                  type: boolean
                enableSuperuserAccess:
                  default: false
                  description: Give the superuser a password, kept in a Secret.
                  type: boolean
                env:
                  description: Environment variables of the instances.
                  items:
                    properties:
                      name:
                        type: string
                      value:
                        type: string
                      valueFrom:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                type: string
                              name:
                                default: ""
                                type: string
                              optional:
                                type: boolean
                            required:
                              - key
                            type: object
                            x-kubernetes-map-type: atomic
                          fieldRef:
                            properties:
                              apiVersion:
                                type: string
                              fieldPath:
                                type: string
                            required:
                              - fieldPath
                            type: object
                            x-kubernetes-map-type: atomic
                          fileKeyRef:
                            properties:
                              key:
                                type: string
                              optional:
                                default: false
                                type: boolean
                              path:
                                type: string
                              volumeName:
                                type: string
                            required:
                              - key
                              - path
                              - volumeName
                            type: object
                            x-kubernetes-map-type: atomic
                          resourceFieldRef:
                            properties:
                              containerName:
                                type: string
                              divisor:
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              resource:
                                type: string
                            required:
                              - resource
                            type: object
                            x-kubernetes-map-type: atomic
                          secretKeyRef:
                            properties:
                              key:
                                type: string
                              name:
                                default: ""
                                type: string
                              optional:
                                type: boolean
                            required:
                              - key
                            type: object
                            x-kubernetes-map-type: atomic
                        type: object
                    required:
                      - name
                    type: object
                  type: array
                envFrom:
                  description: Objects whose keys become environment variables of the instances.
                  items:
                    properties:
                      configMapRef:
                        properties:
                          name:
                            default: ""
                            type: string
                          optional:
                            type: boolean
                        type: object
                        x-kubernetes-map-type: atomic
                      prefix:
                        type: string
                      secretRef:
                        properties:
                          name:
                            default: ""
                            type: string
                          optional:
                            type: boolean
                        type: object
                        x-kubernetes-map-type: atomic
                    type: object
                  type: array
                ephemeralVolumeSource:
                  description: Volume claim for temporary files instead of an emptyDir.
                  properties:
                    volumeClaimTemplate:
                      properties:
                        metadata:
                          type: object
                        spec:
                          properties:
                            accessModes:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            dataSource:
                              properties:
                                apiGroup:
                                  type: string
                                kind:
                                  type: string
                                name:
                                  type: string
                              required:
                                - kind
                                - name
                              type: object
                              x-kubernetes-map-type: atomic
                            dataSourceRef:
                              properties:
                                apiGroup:
                                  type: string
                                kind:
                                  type: string
                                name:
                                  type: string
                                namespace:
                                  type: string
                              required:
                                - kind
                                - name
                              type: object
                            resources:
                              properties:
                                limits:
                                  additionalProperties:
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    x-kubernetes-int-or-string: true
                                  type: object
                                requests:
                                  additionalProperties:
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    x-kubernetes-int-or-string: true
                                  type: object
                              type: object
                            selector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                      - key
                                      - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            storageClassName:
                              type: string
                            volumeAttributesClassName:
                              type: string
                            volumeMode:
                              type: string
                            volumeName:
                              type: string
                          type: object
                      required:
                        - spec
                      type: object
                  type: object
                ephemeralVolumesSizeLimit:
                  description: Upper bounds for volumes that live as long as the pod.
                  properties:
                    shm:
                      anyOf:
                        - type: integer
                        - type: string
                      description: Bound for shared memory.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    temporaryData:
                      anyOf:
                        - type: integer
                        - type: string
                      description: Bound for temporary files.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                  type: object
                externalClusters:
                  description: Servers that this cluster restores, copies, imports, subscribes or replicates from.
                  items:
                    description: A server outside of this cluster.
                    properties:
                      barmanObjectStore:
                        description: Object store that holds base backups and WAL files, in Barman's layout.
                        properties:
                          azureCredentials:
                            description: How to sign requests to Azure Blob Storage.
                            properties:
                              connectionString:
                                description: Secret key that holds a complete connection string.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              inheritFromAzureAD:
                                description: Take the credentials from the managed identity of the pod.
                                type: boolean
                              storageAccount:
                                description: Secret key that holds the storage account's name.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              storageKey:
                                description: Secret key that holds the storage account's access key.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              storageSasToken:
                                description: Secret key that holds a shared access signature.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              useDefaultAzureCredentials:
                                description: Try the default credential chain of Azure, one source after the other.
                                type: boolean
                            type: object
                          data:
                            description: How base backups are taken.
                            properties:
                              additionalCommandArgs:
                                description: More arguments for the backup command, best written as --key=value.
                                items:
                                  type: string
                                type: array
                              compression:
                                description: Compression of base backups; none by default.
                                enum:
                                  - bzip2
                                  - gzip
                                  - lz4
                                  - snappy
                                type: string
                              encryption:
                                description: Server-side encryption; without it the bucket's own setting applies.
                                enum:
                                  - AES256
                                  - aws:kms
                                type: string
                              immediateCheckpoint:
                                description: Start with a fast checkpoint instead of waiting for a spread one.
                                type: boolean
                              jobs:
                                description: Parts uploaded side by side.
                                format: int32
                                minimum: 1
                                type: integer
                            type: object
                          destinationPath:
                            description: URL of the folder under which each server has its own, such as s3://bucket/path.
                            minLength: 1
                            type: string
                          endpointCA:
                            description: Secret key that holds the CA bundle for the endpoint's certificate.
                            properties:
                              key:
                                description: Key inside the Secret.
                                type: string
                              name:
                                description: Name of the Secret.
                                type: string
                            required:
                              - key
                              - name
                            type: object
                          endpointURL:
                            description: Endpoint to use instead of the provider's own, for compatible stores and emulators.
                            type: string
                          googleCredentials:
                            description: How to sign requests to Google Cloud Storage.
                            properties:
                              applicationCredentials:
                                description: Secret key that holds a service account's JSON file.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              gkeEnvironment:
                                description: Take the credentials from the GKE environment of the pod.
                                type: boolean
                            type: object
                          historyTags:
                            additionalProperties:
                              type: string
                            description: Tags put on timeline history files.
                            type: object
                          s3Credentials:
                            description: How to sign requests to S3 or a compatible store.
                            properties:
                              accessKeyId:
                                description: Secret key that holds the access key ID.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              inheritFromIAMRole:
                                description: Take the credentials from the IAM role of the pod instead of a Secret.
                                type: boolean
                              region:
                                description: Secret key that holds the region's name.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              secretAccessKey:
                                description: Secret key that holds the secret access key.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                              sessionToken:
                                description: Secret key that holds the session token of temporary credentials.
                                properties:
                                  key:
                                    description: Key inside the Secret.
                                    type: string
                                  name:
                                    description: Name of the Secret.
                                    type: string
                                required:
                                  - key
                                  - name
                                type: object
                            type: object
                          serverName:
                            description: Folder of this server under the destination path.
                            type: string
                          tags:
                            additionalProperties:
                              type: string
                            description: Tags put on backup and WAL files.
                            type: object
                          wal:
                            description: How WAL files are archived and fetched.
                            properties:
                              archiveAdditionalCommandArgs:
                                description: More arguments for the archive command, best written as --key=value.
                                items:
                                  type: string
                                type: array
                              compression:
                                description: Compression of WAL files; none by default.
                                enum:
                                  - bzip2
                                  - gzip
                                  - lz4
                                  - snappy
                                  - xz
                                  - zstd
                                type: string
                              encryption:
                                description: Server-side encryption; without it the bucket's own setting applies.
                                enum:
                                  - AES256
                                  - aws:kms
                                type: string
                              maxParallel:
                                description: WAL files archived or fetched side by side; one by default.
                                minimum: 1
                                type: integer
                              restoreAdditionalCommandArgs:
                                description: More arguments for the restore command, best written as --key=value.
                                items:
                                  type: string
                                type: array
                            type: object
                        required:
                          - destinationPath
                        type: object
                      connectionParameters:
                        additionalProperties:
                          type: string
                        description: Parameters to connect with, such as host, user and dbname.
                        type: object
                      name:
                        description: Name by which the rest of this object refers to the server.
                        type: string
                      password:
                        description: Secret key that holds the password.
                        properties:
                          key:
                            type: string
                          name:
                            default: ""
                            type: string
                          optional:
                            type: boolean
                        required:
                          - key
                        type: object
                        x-kubernetes-map-type: atomic
                      plugin:
                        description: A plugin and its parameters.
                        properties:
                          enabled:
                            default: true
                            description: Whether the plugin is used.
                            type: boolean
                          isWALArchiver:
                            default: false
                            description: Whether the plugin archives the WAL; one plugin at most may.
                            type: boolean
                          name:
                            description: Name of the plugin.
                            type: string
                          parameters:
                            additionalProperties:
                              type: string
                            description: Parameters passed to the plugin as they are.
                            type: object
                        required:
                          - name
                        type: object
                      sslCert:
                        description: Secret key that holds the client certificate.
                        properties:
                          key:
                            type: string
                          name:
                            default: ""
                            type: string
                          optional:
                            type: boolean
                        required:
                          - key
                        type: object
                        x-kubernetes-map-type: atomic
                      sslKey:
                        description: Secret key that holds the client certificate's private key.
                        properties:
                          key:
                            type: string
                          name:
                            default: ""
                            type: string
                          optional:
                            type: boolean
                        required:
                          - key
                        type: object
                        x-kubernetes-map-type: atomic
                      sslRootCert:
                        description: Secret key that holds the CA that the server's certificate is checked with.
                        properties:
                          key:
                            type: string
                          name:
                            default: ""
                            type: string
                          optional:
                            type: boolean
                        required:
                          - key
                        type: object
                        x-kubernetes-map-type: atomic
                    required:
                      - name
                    type: object
                  type: array
                failoverDelay:
                  default: 0
                  description: Seconds between the loss of the primary and the failover.
                  format: int32
                  type: integer
                imageCatalogRef:
                  description: Catalog that the image is taken from.
                  properties:
                    apiGroup:
                      description: API group of the catalog.
                      type: string
                    kind:
                      description: "Kind of the catalog: ImageCatalog or ClusterImageCatalog."
                      type: string
                    major:
                      description: Major version of PostgreSQL to run.
                      type: integer
                    name:
                      description: Name of the catalog.
                      type: string
                  required:
                    - kind
                    - name
                    - major
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                    - message: Only image catalogs are supported
                      rule: self.kind == 'ImageCatalog' || self.kind == 'ClusterImageCatalog'
                    - message: Only image catalogs are supported
                      rule: self.apiGroup == 'postgresql.cnpg.io'
                imageName:
                  description: Image of PostgreSQL; the operator's own choice by default.
                  type: string
                imagePullPolicy:
                  description: "When images are pulled: Always, Never or IfNotPresent."
                  type: string
                imagePullSecrets:
                  description: Secrets that images are pulled with.
                  items:
                    description: A Secret of the namespace.
                    properties:
                      name:
                        description: Name of the object.
                        type: string
                    required:
                      - name
                    type: object
                  type: array
                inheritedMetadata:
                  description: Labels and annotations that every object made for the cluster gets.
                  properties:
                    annotations:
                      additionalProperties:
                        type: string
                      description: Annotations to pass on.
                      type: object
                    labels:
                      additionalProperties:
                        type: string
                      description: Labels to pass on.
                      type: object
                  type: object
                instances:
                  default: 1
                  description: Instances to run, the primary included.
                  minimum: 1
                  type: integer
                livenessProbeTimeout:
                  description: Seconds of failing liveness probes after which an instance is restarted.
                  format: int32
                  type: integer
                logLevel:
                  default: info
                  description: Least severe level of log lines that are written.
                  enum:
                    - error
                    - warning
                    - info
                    - debug
                    - trace
                  type: string
                managed:
                  description: Roles and Services that are kept as they are written here.
                  properties:
                    roles:
                      description: Roles of PostgreSQL.
                      items:
                        description: A role.
                        properties:
                          bypassrls:
                            description: Whether row-level security is bypassed.
                            type: boolean
                          comment:
                            description: Comment put on the role.
                            type: string
                          connectionLimit:
                            default: -1
                            description: Concurrent connections allowed; -1 for no limit.
                            format: int64
                            type: integer
                          createdb:
                            description: Whether the role may create databases.
                            type: boolean
                          createrole:
                            description: Whether the role may create, alter and drop roles.
                            type: boolean
                          disablePassword:
                            description: Set the password to NULL in PostgreSQL.
                            type: boolean
                          ensure:
                            default: present
                            description: Whether it is to exist (present) or to be dropped (absent).
                            enum:
                              - present
                              - absent
                            type: string
                          inRoles:
                            description: Roles that this role is made a member of.
                            items:
                              type: string
                            type: array
                          inherit:
                            default: true
                            description: Whether the role has the privileges of the roles that it is a member of.
                            type: boolean
                          login:
                            description: Whether the role may log in.
                            type: boolean
                          name:
                            description: Name of the role.
                            type: string
                          passwordSecret:
                            description: Secret with username and password; without it the password is left alone.
                            properties:
                              name:
                                description: Name of the object.
                                type: string
                            required:
                              - name
                            type: object
                          replication:
                            description: Whether the role may open replication connections.
                            type: boolean
                          superuser:
                            description: Whether the role is a superuser.
                            type: boolean
                          validUntil:
                            description: When the password stops being valid; never by default.
                            format: date-time
                            type: string
                        required:
                          - name
                        type: object
                      type: array
                    services:
                      description: Services of the cluster.
                      properties:
                        additional:
                          description: More Services.
                          items:
                            description: A Service.
                            properties:
                              selectorType:
                                description: "Instances that it leads to: the primary (rw), any (r) or standbys (ro)."
                                enum:
                                  - rw
                                  - r
                                  - ro
                                type: string
                              serviceTemplate:
                                description: What the Service is to look like.
                                properties:
                                  metadata:
                                    description: Name, labels and annotations of the object to be made.
                                    properties:
                                      annotations:
                                        additionalProperties:
                                          type: string
                                        description: Annotations of the object.
                                        type: object
                                      labels:
                                        additionalProperties:
                                          type: string
                                        description: Labels of the object.
                                        type: object
                                      name:
                                        description: Name of the object.
                                        type: string
                                    type: object
                                  spec:
                                    description: What the Service is to look like; the operator sets its selector.
                                    properties:
                                      allocateLoadBalancerNodePorts:
                                        type: boolean
                                      clusterIP:
                                        type: string
                                      clusterIPs:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      externalIPs:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      externalName:
                                        type: string
                                      externalTrafficPolicy:
                                        type: string
                                      healthCheckNodePort:
                                        format: int32
                                        type: integer
                                      internalTrafficPolicy:
                                        type: string
                                      ipFamilies:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      ipFamilyPolicy:
                                        type: string
                                      loadBalancerClass:
                                        type: string
                                      loadBalancerIP:
                                        type: string
                                      loadBalancerSourceRanges:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      ports:
                                        items:
                                          properties:
                                            appProtocol:
                                              type: string
                                            name:
                                              type: string
                                            nodePort:
                                              format: int32
                                              type: integer
                                            port:
                                              format: int32
                                              type: integer
                                            protocol:
                                              default: TCP
                                              type: string
                                            targetPort:
                                              anyOf:
                                                - type: integer
                                                - type: string
                                              x-kubernetes-int-or-string: true
                                          required:
                                            - port
                                          type: object
                                        type: array
                                        x-kubernetes-list-map-keys:
                                          - port
                                          - protocol
                                        x-kubernetes-list-type: map
                                      publishNotReadyAddresses:
                                        type: boolean
                                      selector:
                                        additionalProperties:
                                          type: string
                                        type: object
                                        x-kubernetes-map-type: atomic
                                      sessionAffinity:
                                        type: string
                                      sessionAffinityConfig:
                                        properties:
                                          clientIP:
                                            properties:
                                              timeoutSeconds:
                                                format: int32
                                                type: integer
                                            type: object
                                        type: object
                                      trafficDistribution:
                                        type: string
                                      type:
                                        type: string
                                    type: object
                                type: object
                              updateStrategy:
                                default: patch
                                description: Whether a change patches the Service or replaces it.
                                enum:
                                  - patch
                                  - replace
                                type: string
                            required:
                              - selectorType
                              - serviceTemplate
                            type: object
                          type: array
                        disabledDefaultServices:
                          description: Services of the operator's own that are not made.
                          items:
                            enum:
                              - rw
                              - r
                              - ro
                            type: string
                          type: array
                      type: object
                  type: object
                maxSyncReplicas:
                  default: 0
                  description: Most synchronous standbys, in the older form of the setting.
                  minimum: 0
                  type: integer
                minSyncReplicas:
                  default: 0
                  description: Fewest synchronous standbys, in the older form of the setting.
                  minimum: 0
                  type: integer
                monitoring:
                  description: Which metrics there are and how Prometheus scrapes them.
                  properties:
                    customQueriesConfigMap:
                      description: ConfigMaps with queries that become metrics.
                      items:
                        description: A key with queries.
                        properties:
                          key:
                            description: Key inside the ConfigMap.
                            type: string
                          name:
                            description: Name of the ConfigMap.
                            type: string
                        required:
                          - key
                          - name
                        type: object
                      type: array
                    customQueriesSecret:
                      description: Secrets with queries that become metrics.
                      items:
                        description: A key with queries.
                        properties:
                          key:
                            description: Key inside the Secret.
                            type: string
                          name:
                            description: Name of the Secret.
                            type: string
                        required:
                          - key
                          - name
                        type: object
                      type: array
                    disableDefaultQueries:
                      default: false
                      description: Leave out the operator's own queries.
                      type: boolean
                    enablePodMonitor:
                      default: false
                      description: Make a PodMonitor for the pods.
                      type: boolean
                    metricsQueriesTTL:
                      description: How long the results of queries are kept before they run again, such as 30s.
                      type: string
                    podMonitorMetricRelabelings:
                      description: Relabeling of samples before they are stored.
                      items:
                        description: One relabeling step of Prometheus.
                        properties:
                          action:
                            default: replace
                            description: What the step does.
                            enum:
                              - replace
                              - Replace
                              - keep
                              - Keep
                              - drop
                              - Drop
                              - hashmod
                              - HashMod
                              - labelmap
                              - LabelMap
                              - labeldrop
                              - LabelDrop
                              - labelkeep
                              - LabelKeep
                              - lowercase
                              - Lowercase
                              - uppercase
                              - Uppercase
                              - keepequal
                              - KeepEqual
                              - dropequal
                              - DropEqual
                            type: string
                          modulus:
                            description: Modulus of the hash, for action hashmod.
                            format: int64
                            type: integer
                          regex:
                            description: Expression that the joined source labels are matched with.
                            type: string
                          replacement:
                            description: Text that replaces the match; it may name groups of the expression.
                            type: string
                          separator:
                            description: Text between the joined source labels.
                            type: string
                          sourceLabels:
                            description: Labels whose values are joined and matched.
                            items:
                              type: string
                            type: array
                          targetLabel:
                            description: Label that is written.
                            type: string
                        type: object
                      type: array
                    podMonitorRelabelings:
                      description: Relabeling of targets before they are scraped.
                      items:
                        description: One relabeling step of Prometheus.
                        properties:
                          action:
                            default: replace
                            description: What the step does.
                            enum:
                              - replace
                              - Replace
                              - keep
                              - Keep
                              - drop
                              - Drop
                              - hashmod
                              - HashMod
                              - labelmap
                              - LabelMap
                              - labeldrop
                              - LabelDrop
                              - labelkeep
                              - LabelKeep
                              - lowercase
                              - Lowercase
                              - uppercase
                              - Uppercase
                              - keepequal
                              - KeepEqual
                              - dropequal
                              - DropEqual
                            type: string
                          modulus:
                            description: Modulus of the hash, for action hashmod.
                            format: int64
                            type: integer
                          regex:
                            description: Expression that the joined source labels are matched with.
                            type: string
                          replacement:
                            description: Text that replaces the match; it may name groups of the expression.
                            type: string
                          separator:
                            description: Text between the joined source labels.
                            type: string
                          sourceLabels:
                            description: Labels whose values are joined and matched.
                            items:
                              type: string
                            type: array
                          targetLabel:
                            description: Label that is written.
                            type: string
                        type: object
                      type: array
                    tls:
                      description: TLS of the metrics endpoint.
                      properties:
                        enabled:
                          default: false
                          description: Serve metrics over TLS; changing it restarts the pods.
                          type: boolean
                      type: object
                  type: object
                nodeMaintenanceWindow:
                  description: Whether nodes are being worked on.
                  properties:
                    inProgress:
                      default: false
                      description: Whether the work is going on.
                      type: boolean
                    reusePVC:
                      default: true
                      description: Wait for the node and its volumes to come back instead of making new ones.
                      type: boolean
                  type: object
                plugins:
                  description: Plugins that take part in running the cluster.
                  items:
                    description: A plugin and its parameters.
                    properties:
                      enabled:
                        default: true
                        description: Whether the plugin is used.
                        type: boolean
                      isWALArchiver:
                        default: false
                        description: Whether the plugin archives the WAL; one plugin at most may.
                        type: boolean
                      name:
                        description: Name of the plugin.
                        type: string
                      parameters:
                        additionalProperties:
                          type: string
                        description: Parameters passed to the plugin as they are.
                        type: object
                    required:
                      - name
                    type: object
                  type: array
                podSecurityContext:
                  description: Security context of the pods, laid over the operator's own.
                  properties:
                    appArmorProfile:
                      properties:
                        localhostProfile:
                          type: string
                        type:
                          type: string
                      required:
                        - type
                      type: object
                    fsGroup:
                      format: int64
                      type: integer
                    fsGroupChangePolicy:
                      type: string
                    runAsGroup:
                      format: int64
                      type: integer
                    runAsNonRoot:
                      type: boolean
                    runAsUser:
                      format: int64
                      type: integer
                    seLinuxChangePolicy:
                      type: string
                    seLinuxOptions:
                      properties:
                        level:
                          type: string
                        role:
                          type: string
                        type:
                          type: string
                        user:
                          type: string
                      type: object
                    seccompProfile:
                      properties:
                        localhostProfile:
                          type: string
                        type:
                          type: string
                      required:
                        - type
                      type: object
                    supplementalGroups:
                      items:
                        format: int64
                        type: integer
                      type: array
                      x-kubernetes-list-type: atomic
                    supplementalGroupsPolicy:
                      type: string
                    sysctls:
                      items:
                        properties:
                          name:
                            type: string
                          value:
                            type: string
                        required:
                          - name
                          - value
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                    windowsOptions:
                      properties:
                        gmsaCredentialSpec:
                          type: string
                        gmsaCredentialSpecName:
                          type: string
                        hostProcess:
                          type: boolean
                        runAsUserName:
                          type: string
                      type: object
                  type: object
                podSelectorRefs:
                  description: Names for groups of pods that lines of pg_hba may use.
                  items:
                    description: A group of pods.
                    properties:
                      name:
                        description: Name of the group.
                        minLength: 1
                        pattern: ^[a-z]([a-z0-9_-]*[a-z0-9])?$
                        type: string
                      selector:
                        description: Labels of the pods, in the cluster's namespace.
                        properties:
                          matchExpressions:
                            items:
                              properties:
                                key:
                                  type: string
                                operator:
                                  type: string
                                values:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                              required:
                                - key
                                - operator
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          matchLabels:
                            additionalProperties:
                              type: string
                            type: object
                        type: object
                        x-kubernetes-map-type: atomic
                    required:
                      - name
                      - selector
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                    - name
                  x-kubernetes-list-type: map
                postgresGID:
                  default: 26
                  description: Group ID of PostgreSQL in the image.
                  format: int64
                  type: integer
                postgresUID:
                  default: 26
                  description: User ID of PostgreSQL in the image.
                  format: int64
                  type: integer
                postgresql:
                  description: How PostgreSQL is configured.
                  properties:
                    enableAlterSystem:
                      description: Whether ALTER SYSTEM works; false by default.
                      type: boolean
                    extensions:
                      description: Extensions that come as images.
                      items:
                        description: An extension and the folders of its image that PostgreSQL is to search.
                        properties:
                          bin_path:
                            description: Folders of the image that are put on PATH.
                            items:
                              type: string
                            type: array
                          dynamic_library_path:
                            description: Folders of the image that are put on dynamic_library_path.
                            items:
                              type: string
                            type: array
                          env:
                            description: Environment variables that the extension needs.
                            items:
                              description: One environment variable.
                              properties:
                                name:
                                  description: Name of the variable.
                                  minLength: 1
                                  pattern: ^[a-zA-Z_][a-zA-Z0-9_]*$
                                  type: string
                                value:
                                  description: Value of the variable.
                                  minLength: 1
                                  type: string
                              required:
                                - name
                                - value
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                              - name
                            x-kubernetes-list-type: map
                          extension_control_path:
                            description: Folders of the image that are put on extension_control_path.
                            items:
                              type: string
                            type: array
                          image:
                            description: Image that holds the extension's files.
                            properties:
                              pullPolicy:
                                type: string
                              reference:
                                type: string
                            type: object
                          ld_library_path:
                            description: Folders of the image that are put on the system's library path.
                            items:
                              type: string
                            type: array
                          name:
                            description: Name of the extension; it also names the volume.
                            maxLength: 59
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9_]*[a-z0-9])?$
                            type: string
                        required:
                          - name
                        type: object
                      type: array
                      x-kubernetes-list-map-keys:
                        - name
                      x-kubernetes-list-type: map
                    ldap:
                      description: Lookup of passwords in an LDAP directory.
                      properties:
                        bindAsAuth:
                          description: Log in to the directory as the user, by a name made from a prefix and a suffix.
                          properties:
                            prefix:
                              description: Text before the user name.
                              type: string
                            suffix:
                              description: Text after the user name.
                              type: string
                          type: object
                        bindSearchAuth:
                          description: Search for the user in the directory, then log in as the entry found.
                          properties:
                            baseDN:
                              description: Entry at which the search starts.
                              type: string
                            bindDN:
                              description: Entry that the search is done as.
                              type: string
                            bindPassword:
                              description: Secret key with the password of that entry.
                              properties:
                                key:
                                  type: string
                                name:
                                  default: ""
                                  type: string
                                optional:
                                  type: boolean
                              required:
                                - key
                              type: object
                              x-kubernetes-map-type: atomic
                            searchAttribute:
                              description: Attribute that is compared with the user name.
                              type: string
                            searchFilter:
                              description: Filter of the search.
                              type: string
                          type: object
                        port:
                          description: Port of the directory server.
                          type: integer
                        scheme:
                          description: Protocol of the directory server.
                          enum:
                            - ldap
                            - ldaps
                          type: string
                        server:
                          description: Host name or address of the directory server.
                          type: string
                        tls:
                          description: Upgrade the connection to TLS.
                          type: boolean
                      type: object
                    parameters:
                      additionalProperties:
                        type: string
                      description: Settings of PostgreSQL, by name.
                      type: object
                    pg_hba:
                      description: Lines put into pg_hba.conf after the operator's own.
                      items:
                        type: string
                      type: array
                    pg_ident:
                      description: Lines put into pg_ident.conf after the operator's own.
                      items:
                        type: string
                      type: array
                    promotionTimeout:
                      description: Seconds that a promotion may take; about a year by default.
                      format: int32
                      type: integer
                    shared_preload_libraries:
                      description: Libraries loaded at the server's start.
                      items:
                        type: string
                      type: array
                    syncReplicaElectionConstraint:
                      description: Which standbys may be synchronous, by where they run.
                      properties:
                        enabled:
                          description: Whether the constraint applies.
                          type: boolean
                        nodeLabelsAntiAffinity:
                          description: Node labels in which a synchronous standby has to differ from the primary.
                          items:
                            type: string
                          type: array
                      required:
                        - enabled
                      type: object
                    synchronous:
                      description: Synchronous replication.
                      properties:
                        dataDurability:
                          description: Whether writes wait while too few standbys are there (required) or go on without (preferred).
                          enum:
                            - required
                            - preferred
                          type: string
                        failoverQuorum:
                          description: Fail over only when enough standbys are seen to rule out data loss.
                          type: boolean
                        maxStandbyNamesFromCluster:
                          description: Instances of the cluster that are listed at most.
                          type: integer
                        method:
                          description: "Which of the listed standbys count: any of them or the first ones."
                          enum:
                            - any
                            - first
                          type: string
                        number:
                          description: Standbys that each commit waits for.
                          type: integer
                          x-kubernetes-validations:
                            - message: The number of synchronous replicas should be greater than zero
                              rule: self > 0
                        standbyNamesPost:
                          description: Names listed after those of the cluster's instances.
                          items:
                            type: string
                          type: array
                        standbyNamesPre:
                          description: Names listed before those of the cluster's instances.
                          items:
                            type: string
                          type: array
                      required:
                        - method
                        - number
                      type: object
                      x-kubernetes-validations:
                        - message: dataDurability set to 'preferred' requires empty 'standbyNamesPre' and empty 'standbyNamesPost'
                          rule: self.dataDurability!='preferred' || ((!has(self.standbyNamesPre) || self.standbyNamesPre.size()==0) && (!has(self.standbyNamesPost) || self.standbyNamesPost.size()==0))
                  type: object
                primaryLease:
                  description: Timing of the Lease that tells who may be primary.
                  properties:
                    leaseDurationSeconds:
                      default: 15
                      description: Seconds after which a Lease that is not renewed is over.
                      format: int32
                      minimum: 1
                      type: integer
                    releasedLeaseDurationSeconds:
                      default: 1
                      description: Duration that a primary writes when it gives the Lease back.
                      format: int32
                      minimum: 1
                      type: integer
                    renewDeadlineSeconds:
                      default: 10
                      description: Seconds that the holder tries to renew before it gives up.
                      format: int32
                      minimum: 1
                      type: integer
                    retryPeriodSeconds:
                      default: 2
                      description: Seconds between two tries.
                      format: int32
                      minimum: 1
                      type: integer
                  type: object
                primaryUpdateMethod:
                  default: restart
                  description: "How the primary is updated: restarted, or switched over."
                  enum:
                    - switchover
                    - restart
                  type: string
                primaryUpdateStrategy:
                  default: unsupervised
                  description: Whether the primary is updated after the standbys at once or when a person says so.
                  enum:
                    - unsupervised
                    - supervised
                  type: string
                priorityClassName:
                  description: Priority class of the pods.
                  type: string
                probes:
                  description: How the kubelet looks at the instances.
                  properties:
                    liveness:
                      description: When an instance is restarted.
                      properties:
                        failureThreshold:
                          description: Failures in a row that count as one.
                          format: int32
                          type: integer
                        initialDelaySeconds:
                          description: Seconds from the container's start to the first probe.
                          format: int32
                          type: integer
                        isolationCheck:
                          description: Whether a primary that is cut off from everybody fails the probe.
                          properties:
                            connectionTimeout:
                              default: 1000
                              description: Milliseconds to wait for a connection to another instance.
                              type: integer
                            enabled:
                              default: true
                              description: Whether isolation is looked for.
                              type: boolean
                            requestTimeout:
                              default: 1000
                              description: Milliseconds to wait for an answer of another instance.
                              type: integer
                          type: object
                        periodSeconds:
                          description: Seconds between probes.
                          format: int32
                          type: integer
                        successThreshold:
                          description: Successes in a row that count as one.
                          format: int32
                          type: integer
                        terminationGracePeriodSeconds:
                          description: Seconds that a container has to end after a failed probe.
                          format: int64
                          type: integer
                        timeoutSeconds:
                          description: Seconds that a probe may take.
                          format: int32
                          type: integer
                      type: object
                    readiness:
                      description: When an instance gets connections.
                      properties:
                        failureThreshold:
                          description: Failures in a row that count as one.
                          format: int32
                          type: integer
                        initialDelaySeconds:
                          description: Seconds from the container's start to the first probe.
                          format: int32
                          type: integer
                        maximumLag:
                          anyOf:
                            - type: integer
                            - type: string
                          description: Lag behind the primary up to which a standby passes, for type streaming.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        periodSeconds:
                          description: Seconds between probes.
                          format: int32
                          type: integer
                        successThreshold:
                          description: Successes in a row that count as one.
                          format: int32
                          type: integer
                        terminationGracePeriodSeconds:
                          description: Seconds that a container has to end after a failed probe.
                          format: int64
                          type: integer
                        timeoutSeconds:
                          description: Seconds that a probe may take.
                          format: int32
                          type: integer
                        type:
                          description: What is asked of PostgreSQL.
                          enum:
                            - pg_isready
                            - streaming
                            - query
                          type: string
                      type: object
                    startup:
                      description: When an instance counts as started.
                      properties:
                        failureThreshold:
                          description: Failures in a row that count as one.
                          format: int32
                          type: integer
                        initialDelaySeconds:
                          description: Seconds from the container's start to the first probe.
                          format: int32
                          type: integer
                        maximumLag:
                          anyOf:
                            - type: integer
                            - type: string
                          description: Lag behind the primary up to which a standby passes, for type streaming.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        periodSeconds:
                          description: Seconds between probes.
                          format: int32
                          type: integer
                        successThreshold:
                          description: Successes in a row that count as one.
                          format: int32
                          type: integer
                        terminationGracePeriodSeconds:
                          description: Seconds that a container has to end after a failed probe.
                          format: int64
                          type: integer
                        timeoutSeconds:
                          description: Seconds that a probe may take.
                          format: int32
                          type: integer
                        type:
                          description: What is asked of PostgreSQL.
                          enum:
                            - pg_isready
                            - streaming
                            - query
                          type: string
                      type: object
                  type: object
                projectedVolumeTemplate:
                  description: Volume of projected objects, mounted at /projected.
                  properties:
                    defaultMode:
                      format: int32
                      type: integer
                    sources:
                      items:
                        properties:
                          clusterTrustBundle:
                            properties:
                              labelSelector:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                type: object
                                x-kubernetes-map-type: atomic
                              name:
                                type: string
                              optional:
                                type: boolean
                              path:
                                type: string
                              signerName:
                                type: string
                            required:
                              - path
                            type: object
                          configMap:
                            properties:
                              items:
                                items:
                                  properties:
                                    key:
                                      type: string
                                    mode:
                                      format: int32
                                      type: integer
                                    path:
                                      type: string
                                  required:
                                    - key
                                    - path
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              name:
                                default: ""
                                type: string
                              optional:
                                type: boolean
                            type: object
                            x-kubernetes-map-type: atomic
                          downwardAPI:
                            properties:
                              items:
                                items:
                                  properties:
                                    fieldRef:
                                      properties:
                                        apiVersion:
                                          type: string
                                        fieldPath:
                                          type: string
                                      required:
                                        - fieldPath
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    mode:
                                      format: int32
                                      type: integer
                                    path:
                                      type: string
                                    resourceFieldRef:
                                      properties:
                                        containerName:
                                          type: string
                                        divisor:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                          x-kubernetes-int-or-string: true
                                        resource:
                                          type: string
                                      required:
                                        - resource
                                      type: object
                                      x-kubernetes-map-type: atomic
                                  required:
                                    - path
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                            type: object
                          podCertificate:
                            properties:
                              certificateChainPath:
                                type: string
                              credentialBundlePath:
                                type: string
                              keyPath:
                                type: string
                              keyType:
                                type: string
                              maxExpirationSeconds:
                                format: int32
                                type: integer
                              signerName:
                                type: string
                              userAnnotations:
                                additionalProperties:
                                  type: string
                                type: object
                            required:
                              - keyType
                              - signerName
                            type: object
                          secret:
                            properties:
                              items:
                                items:
                                  properties:
                                    key:
                                      type: string
                                    mode:
                                      format: int32
                                      type: integer
                                    path:
                                      type: string
                                  required:
                                    - key
                                    - path
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              name:
                                default: ""
                                type: string
                              optional:
                                type: boolean
                            type: object
                            x-kubernetes-map-type: atomic
                          serviceAccountToken:
                            properties:
                              audience:
                                type: string
                              expirationSeconds:
                                format: int64
                                type: integer
                              path:
                                type: string
                            required:
                              - path
                            type: object
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                  type: object
                replica:
                  description: Follow another cluster instead of taking writes.
                  properties:
                    enabled:
                      description: Whether this cluster follows; told by primary and self when those are set.
                      type: boolean
                    minApplyDelay:
                      description: How far behind the source changes are applied, such as 4h.
                      type: string
                    primary:
                      description: Name of the cluster that takes writes, among those that follow each other.
                      type: string
                    promotionToken:
                      description: Token of the demoted cluster, which lets this one take over without losing anything.
                      type: string
                    self:
                      description: Name of this cluster among those that follow each other; its own name by default.
                      type: string
                    source:
                      description: External cluster to follow.
                      minLength: 1
                      type: string
                  required:
                    - source
                  type: object
                replicationSlots:
                  default:
                    highAvailability:
                      enabled: true
                  description: Replication slots that the operator looks after.
                  properties:
                    highAvailability:
                      default:
                        enabled: true
                      description: Slots that keep WAL for the cluster's own standbys.
                      properties:
                        enabled:
                          default: true
                          description: Whether standbys use slots.
                          type: boolean
                        slotPrefix:
                          default: _cnpg_
                          description: Text before the instance's name in a slot's name.
                          pattern: ^[0-9a-z_]*$
                          type: string
                        synchronizeLogicalDecoding:
                          description: Copy logical slots to the standbys, so that they survive a failover.
                          type: boolean
                      type: object
                    synchronizeReplicas:
                      description: Slots of users that are copied to the standbys.
                      properties:
                        enabled:
                          default: true
                          description: Whether they are copied.
                          type: boolean
                        excludePatterns:
                          description: Regular expressions for names of slots that are left out.
                          items:
                            type: string
                          type: array
                      required:
                        - enabled
                      type: object
                    updateInterval:
                      default: 30
                      description: Seconds between two updates of the standbys' slots.
                      minimum: 1
                      type: integer
                  type: object
                resources:
                  description: CPU and memory of the instances.
                  properties:
                    claims:
                      items:
                        properties:
                          name:
                            type: string
                          request:
                            type: string
                        required:
                          - name
                        type: object
                      type: array
                      x-kubernetes-list-map-keys:
                        - name
                      x-kubernetes-list-type: map
                    limits:
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                      type: object
                    requests:
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                      type: object
                  type: object
                schedulerName:
                  description: Scheduler of the pods.
                  type: string
                seccompProfile:
                  description: Seccomp profile of the pods; RuntimeDefault by default.
                  properties:
                    localhostProfile:
                      type: string
                    type:
                      type: string
                  required:
                    - type
                  type: object
                securityContext:
                  description: Security context of the containers, laid over the operator's own.
                  properties:
                    allowPrivilegeEscalation:
                      type: boolean
                    appArmorProfile:
                      properties:
                        localhostProfile:
                          type: string
                        type:
                          type: string
                      required:
                        - type
                      type: object
                    capabilities:
                      properties:
                        add:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        drop:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                    privileged:
                      type: boolean
                    procMount:
                      type: string
                    readOnlyRootFilesystem:
                      type: boolean
                    runAsGroup:
                      format: int64
                      type: integer
                    runAsNonRoot:
                      type: boolean
                    runAsUser:
                      format: int64
                      type: integer
                    seLinuxOptions:
                      properties:
                        level:
                          type: string
                        role:
                          type: string
                        type:
                          type: string
                        user:
                          type: string
                      type: object
                    seccompProfile:
                      properties:
                        localhostProfile:
                          type: string
                        type:
                          type: string
                      required:
                        - type
                      type: object
                    windowsOptions:
                      properties:
                        gmsaCredentialSpec:
                          type: string
                        gmsaCredentialSpecName:
                          type: string
                        hostProcess:
                          type: boolean
                        runAsUserName:
                          type: string
                      type: object
                  type: object
                serviceAccountName:
                  description: Existing ServiceAccount to run the pods with instead of one made by the operator; it cannot be changed later.
                  maxLength: 253
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  type: string
                  x-kubernetes-validations:
                    - message: serviceAccountName is immutable
                      rule: self == oldSelf
                serviceAccountTemplate:
                  description: What the ServiceAccount of the pods is to look like.
                  properties:
                    metadata:
                      description: Name, labels and annotations of the object to be made.
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the object.
                          type: object
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the object.
                          type: object
                        name:
                          description: Name of the object.
                          type: string
                      type: object
                  required:
                    - metadata
                  type: object
                smartShutdownTimeout:
                  default: 180
                  description: Seconds of a stop that are given to a smart shutdown.
                  format: int32
                  type: integer
                startDelay:
                  default: 3600
                  description: Seconds that PostgreSQL may take to start.
                  format: int32
                  type: integer
                stopDelay:
                  default: 1800
                  description: Seconds that PostgreSQL may take to stop.
                  format: int32
                  type: integer
                storage:
                  description: Volume that holds the data.
                  properties:
                    pvcTemplate:
                      description: Volume claim that the other fields are laid over.
                      properties:
                        accessModes:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        dataSource:
                          properties:
                            apiGroup:
                              type: string
                            kind:
                              type: string
                            name:
                              type: string
                          required:
                            - kind
                            - name
                          type: object
                          x-kubernetes-map-type: atomic
                        dataSourceRef:
                          properties:
                            apiGroup:
                              type: string
                            kind:
                              type: string
                            name:
                              type: string
                            namespace:
                              type: string
                          required:
                            - kind
                            - name
                          type: object
                        resources:
                          properties:
                            limits:
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              type: object
                          type: object
                        selector:
                          properties:
                            matchExpressions:
                              items:
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                  - key
                                  - operator
                                type: object
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                          x-kubernetes-map-type: atomic
                        storageClassName:
                          type: string
                        volumeAttributesClassName:
                          type: string
                        volumeMode:
                          type: string
                        volumeName:
                          type: string
                      type: object
                    resizeInUseVolumes:
                      default: true
                      description: Grow existing volumes when the size grows.
                      type: boolean
                    size:
                      description: Size of each volume, such as 10Gi; it can only grow.
                      type: string
                    storageClass:
                      description: Storage class of the volumes; the Kubernetes cluster's default otherwise.
                      type: string
                  type: object
                superuserSecret:
                  description: Secret with the superuser's password; made by the operator by default.
                  properties:
                    name:
                      description: Name of the object.
                      type: string
                  required:
                    - name
                  type: object
                switchoverDelay:
                  default: 3600
                  description: Seconds that a primary may take to stop before a switchover.
                  format: int32
                  type: integer
                tablespaces:
                  description: Tablespaces, each on a volume of its own.
                  items:
                    description: A tablespace.
                    properties:
                      name:
                        description: Name of the tablespace.
                        type: string
                      owner:
                        description: Role that owns the tablespace.
                        properties:
                          name:
                            description: Name of the role.
                            type: string
                        type: object
                      storage:
                        description: Volume that holds the tablespace.
                        properties:
                          pvcTemplate:
                            description: Volume claim that the other fields are laid over.
                            properties:
                              accessModes:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              dataSource:
                                properties:
                                  apiGroup:
                                    type: string
                                  kind:
                                    type: string
                                  name:
                                    type: string
                                required:
                                  - kind
                                  - name
                                type: object
                                x-kubernetes-map-type: atomic
                              dataSourceRef:
                                properties:
                                  apiGroup:
                                    type: string
                                  kind:
                                    type: string
                                  name:
                                    type: string
                                  namespace:
                                    type: string
                                required:
                                  - kind
                                  - name
                                type: object
                              resources:
                                properties:
                                  limits:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                  requests:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                type: object
                              selector:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                type: object
                                x-kubernetes-map-type: atomic
                              storageClassName:
                                type: string
                              volumeAttributesClassName:
                                type: string
                              volumeMode:
                                type: string
                              volumeName:
                                type: string
                            type: object
                          resizeInUseVolumes:
                            default: true
                            description: Grow existing volumes when the size grows.
                            type: boolean
                          size:
                            description: Size of each volume, such as 10Gi; it can only grow.
                            type: string
                          storageClass:
                            description: Storage class of the volumes; the Kubernetes cluster's default otherwise.
                            type: string
                        type: object
                      temporary:
                        default: false
                        description: Use the tablespace for temporary objects too.
                        type: boolean
                    required:
                      - name
                      - storage
                    type: object
                  type: array
                topologySpreadConstraints:
                  description: How the pods are spread over places.
                  items:
                    properties:
                      labelSelector:
                        properties:
                          matchExpressions:
                            items:
                              properties:
                                key:
                                  type: string
                                operator:
                                  type: string
                                values:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                              required:
                                - key
                                - operator
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          matchLabels:
                            additionalProperties:
                              type: string
                            type: object
                        type: object
                        x-kubernetes-map-type: atomic
                      matchLabelKeys:
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      maxSkew:
                        format: int32
                        type: integer
                      minDomains:
                        format: int32
                        type: integer
                      nodeAffinityPolicy:
                        type: string
                      nodeTaintsPolicy:
                        type: string
                      topologyKey:
                        type: string
                      whenUnsatisfiable:
                        type: string
                    required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                    type: object
                  type: array
                walStorage:
                  description: Volume that holds the WAL; beside the data by default.
                  properties:
                    pvcTemplate:
                      description: Volume claim that the other fields are laid over.
                      properties:
                        accessModes:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        dataSource:
                          properties:
                            apiGroup:
                              type: string
                            kind:
                              type: string
                            name:
                              type: string
                          required:
                            - kind
                            - name
                          type: object
                          x-kubernetes-map-type: atomic
                        dataSourceRef:
                          properties:
                            apiGroup:
                              type: string
                            kind:
                              type: string
                            name:
                              type: string
                            namespace:
                              type: string
                          required:
                            - kind
                            - name
                          type: object
                        resources:
                          properties:
                            limits:
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              type: object
                          type: object
                        selector:
                          properties:
                            matchExpressions:
                              items:
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                  - key
                                  - operator
                                type: object
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                          x-kubernetes-map-type: atomic
                        storageClassName:
                          type: string
                        volumeAttributesClassName:
                          type: string
                        volumeMode:
                          type: string
                        volumeName:
                          type: string
                      type: object
                    resizeInUseVolumes:
                      default: true
                      description: Grow existing volumes when the size grows.
                      type: boolean
                    size:
                      description: Size of each volume, such as 10Gi; it can only grow.
                      type: string
                    storageClass:
                      description: Storage class of the volumes; the Kubernetes cluster's default otherwise.
                      type: string
                  type: object
              required:
                - instances
              type: object
              x-kubernetes-validations:
                - message: imageName and imageCatalogRef are mutually exclusive
                  rule: "!(has(self.imageCatalogRef) && has(self.imageName))"
            status:
              description: State of the cluster as last seen by the operator and its instances.
              properties:
                availableArchitectures:
                  description: Architectures that the operator has an instance manager for.
                  items:
                    description: One architecture.
                    properties:
                      goArch:
                        description: Name of the architecture.
                        type: string
                      hash:
                        description: SHA-256 of the instance manager.
                        type: string
                    required:
                      - goArch
                      - hash
                    type: object
                  type: array
                certificates:
                  description: Certificates in use.
                  properties:
                    clientCASecret:
                      description: Secret with the CA of client certificates.
                      type: string
                    expirations:
                      additionalProperties:
                        type: string
                      description: When each certificate expires, by Secret.
                      type: object
                    replicationTLSSecret:
                      description: Secret with the client certificate that standbys connect with.
                      type: string
                    serverAltDNSNames:
                      description: More names that the server certificate is valid for.
                      items:
                        type: string
                      type: array
                    serverCASecret:
                      description: Secret with the CA of the server certificate.
                      type: string
                    serverTLSSecret:
                      description: Secret with the server certificate.
                      type: string
                  type: object
                cloudNativePGCommitHash:
                  description: Commit that the operator was built from.
                  type: string
                cloudNativePGOperatorHash:
                  description: SHA-256 of the operator.
                  type: string
                conditions:
                  description: What holds for the object at the moment, by type.
                  items:
                    description: One statement about the object.
                    properties:
                      lastTransitionTime:
                        description: When the status last changed.
                        format: date-time
                        type: string
                      message:
                        description: Details for people.
                        maxLength: 32768
                        type: string
                      observedGeneration:
                        description: Generation of the object that the statement is about.
                        format: int64
                        minimum: 0
                        type: integer
                      reason:
                        description: "One word for programs: why the status is what it is."
                        maxLength: 1024
                        minLength: 1
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        type: string
                      status:
                        description: Whether the statement holds.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      type:
                        description: What the statement is about.
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                        type: string
                    required:
                      - lastTransitionTime
                      - message
                      - reason
                      - status
                      - type
                    type: object
                  type: array
                configMapResourceVersion:
                  description: Versions of the ConfigMaps in use.
                  properties:
                    metrics:
                      additionalProperties:
                        type: string
                      description: Those with metric queries, by name.
                      type: object
                  type: object
                currentPrimary:
                  description: Instance that is primary.
                  type: string
                currentPrimaryFailingSinceTimestamp:
                  description: When the primary was first seen failing.
                  type: string
                currentPrimaryTimestamp:
                  description: When the primary became primary.
                  type: string
                danglingPVC:
                  description: Volume claims without an instance.
                  items:
                    type: string
                  type: array
                demotionToken:
                  description: Token that lets another cluster take over after this one was demoted.
                  type: string
                firstRecoverabilityPoint:
                  description: Earliest time that can be restored.
                  type: string
                firstRecoverabilityPointByMethod:
                  additionalProperties:
                    format: date-time
                    type: string
                  description: Earliest time that can be restored, by method.
                  type: object
                healthyPVC:
                  description: Volume claims in use.
                  items:
                    type: string
                  type: array
                image:
                  description: Image of PostgreSQL in use.
                  type: string
                initializingPVC:
                  description: Volume claims being filled.
                  items:
                    type: string
                  type: array
                instanceNames:
                  description: Instances that there are.
                  items:
                    type: string
                  type: array
                instances:
                  description: Instances that there are, by number.
                  type: integer
                instancesReportedState:
                  additionalProperties:
                    description: Report of an instance.
                    properties:
                      ip:
                        description: Address of the pod.
                        type: string
                      isPrimary:
                        description: Whether it is primary.
                        type: boolean
                      timeLineID:
                        description: Timeline that it is on.
                        type: integer
                    required:
                      - isPrimary
                    type: object
                  description: What each instance reports, by name.
                  type: object
                instancesStatus:
                  additionalProperties:
                    items:
                      type: string
                    type: array
                  description: Instances by state.
                  type: object
                jobCount:
                  description: Jobs that there are.
                  format: int32
                  type: integer
                lastFailedBackup:
                  description: When a backup last failed.
                  type: string
                lastPromotionToken:
                  description: Token with which this cluster last took over.
                  type: string
                lastSuccessfulBackup:
                  description: When a backup last succeeded.
                  type: string
                lastSuccessfulBackupByMethod:
                  additionalProperties:
                    format: date-time
                    type: string
                  description: When a backup last succeeded, by method.
                  type: object
                latestGeneratedNode:
                  description: Number of the newest instance.
                  type: integer
                managedRolesStatus:
                  description: State of the managed roles.
                  properties:
                    byStatus:
                      additionalProperties:
                        items:
                          type: string
                        type: array
                      description: Roles by state.
                      type: object
                    cannotReconcile:
                      additionalProperties:
                        items:
                          type: string
                        type: array
                      description: What stands in the way of a role, by role.
                      type: object
                    passwordStatus:
                      additionalProperties:
                        description: A password that was applied.
                        properties:
                          resourceVersion:
                            description: Version of the Secret.
                            type: string
                          transactionID:
                            description: Transaction that last changed the role.
                            format: int64
                            type: integer
                        type: object
                      description: Password that was last applied, by role.
                      type: object
                  type: object
                onlineUpdateEnabled:
                  description: Whether instance managers are updated without a restart of PostgreSQL.
                  type: boolean
                operatorCertificateFingerprint:
                  description: Fingerprint of the certificate that the operator shows to instances.
                  type: string
                pgDataImageInfo:
                  description: Image that the data was last written with.
                  properties:
                    extensions:
                      description: Extensions mounted beside it.
                      items:
                        description: An extension and the folders of its image that PostgreSQL is to search.
                        properties:
                          bin_path:
                            description: Folders of the image that are put on PATH.
                            items:
                              type: string
                            type: array
                          dynamic_library_path:
                            description: Folders of the image that are put on dynamic_library_path.
                            items:
                              type: string
                            type: array
                          env:
                            description: Environment variables that the extension needs.
                            items:
                              description: One environment variable.
                              properties:
                                name:
                                  description: Name of the variable.
                                  minLength: 1
                                  pattern: ^[a-zA-Z_][a-zA-Z0-9_]*$
                                  type: string
                                value:
                                  description: Value of the variable.
                                  minLength: 1
                                  type: string
                              required:
                                - name
                                - value
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                              - name
                            x-kubernetes-list-type: map
                          extension_control_path:
                            description: Folders of the image that are put on extension_control_path.
                            items:
                              type: string
                            type: array
                          image:
                            description: Image that holds the extension's files.
                            properties:
                              pullPolicy:
                                type: string
                              reference:
                                type: string
                            type: object
                          ld_library_path:
                            description: Folders of the image that are put on the system's library path.
                            items:
                              type: string
                            type: array
                          name:
                            description: Name of the extension; it also names the volume.
                            maxLength: 59
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9_]*[a-z0-9])?$
                            type: string
                        required:
                          - name
                        type: object
                      type: array
                    image:
                      description: The image.
                      type: string
                    majorVersion:
                      description: Major version of PostgreSQL in the image.
                      type: integer
                  required:
                    - image
                    - majorVersion
                  type: object
                phase:
                  description: State of the cluster in a few words.
                  type: string
                phaseReason:
                  description: Why the cluster is in this state.
                  type: string
                pluginStatus:
                  description: Plugins in use.
                  items:
                    description: What a plugin says about itself.
                    properties:
                      backupCapabilities:
                        description: What its backup service can do.
                        items:
                          type: string
                        type: array
                      capabilities:
                        description: Services that it has.
                        items:
                          type: string
                        type: array
                      name:
                        description: Name of the plugin.
                        type: string
                      operatorCapabilities:
                        description: What its operator service can do.
                        items:
                          type: string
                        type: array
                      restoreJobHookCapabilities:
                        description: What its restore service can do.
                        items:
                          type: string
                        type: array
                      status:
                        description: Status that the plugin set for the cluster.
                        type: string
                      version:
                        description: Version of the plugin.
                        type: string
                      walCapabilities:
                        description: What its WAL service can do.
                        items:
                          type: string
                        type: array
                    required:
                      - name
                      - version
                    type: object
                  type: array
                podSelectorRefs:
                  description: Addresses of the pods that the groups select.
                  items:
                    description: A group of pods.
                    properties:
                      ips:
                        description: Addresses of its pods.
                        items:
                          type: string
                        type: array
                      name:
                        description: Name of the group.
                        type: string
                    required:
                      - name
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                    - name
                  x-kubernetes-list-type: map
                poolerIntegrations:
                  description: What poolers need of the cluster.
                  properties:
                    pgBouncerIntegration:
                      description: What poolers with PgBouncer need.
                      properties:
                        secrets:
                          description: Secrets that they use.
                          items:
                            type: string
                          type: array
                      type: object
                  type: object
                pvcCount:
                  description: Volume claims that there are.
                  format: int32
                  type: integer
                readService:
                  description: Service that leads to every instance.
                  type: string
                readyInstances:
                  description: Instances that are ready, by number.
                  type: integer
                resizingPVC:
                  description: Volume claims being grown.
                  items:
                    type: string
                  type: array
                secretsResourceVersion:
                  description: Versions of the Secrets in use.
                  properties:
                    applicationSecretVersion:
                      description: That of the application's owner.
                      type: string
                    barmanEndpointCA:
                      description: That of the CA for the object store.
                      type: string
                    caSecretVersion:
                      description: That of the CA, as older operators wrote it.
                      type: string
                    clientCaSecretVersion:
                      description: That of the CA of client certificates.
                      type: string
                    externalClusterSecretVersion:
                      additionalProperties:
                        type: string
                      description: Those for external clusters, by name.
                      type: object
                    managedRoleSecretVersion:
                      additionalProperties:
                        type: string
                      description: Those of managed roles, by name.
                      type: object
                    metrics:
                      additionalProperties:
                        type: string
                      description: Those with metric queries, by name.
                      type: object
                    replicationSecretVersion:
                      description: That of the standbys' client certificate.
                      type: string
                    serverCaSecretVersion:
                      description: That of the CA of the server certificate.
                      type: string
                    serverSecretVersion:
                      description: That of the server certificate.
                      type: string
                    superuserSecretVersion:
                      description: That of the superuser.
                      type: string
                  type: object
                selector:
                  description: Labels of the instances, for autoscalers.
                  type: string
                switchReplicaClusterStatus:
                  description: Change from or to following another cluster.
                  properties:
                    inProgress:
                      description: Whether the change is going on.
                      type: boolean
                  type: object
                systemID:
                  description: System identifier of PostgreSQL.
                  type: string
                tablespacesStatus:
                  description: State of the tablespaces.
                  items:
                    description: State of a tablespace.
                    properties:
                      error:
                        description: Why it is not as wanted.
                        type: string
                      name:
                        description: Name of the tablespace.
                        type: string
                      owner:
                        description: Role that owns it.
                        type: string
                      state:
                        description: State in one word.
                        type: string
                    required:
                      - name
                      - state
                    type: object
                  type: array
                targetPgDataImageInfo:
                  description: Image that the data is being upgraded to.
                  properties:
                    extensions:
                      description: Extensions mounted beside it.
                      items:
                        description: An extension and the folders of its image that PostgreSQL is to search.
                        properties:
                          bin_path:
                            description: Folders of the image that are put on PATH.
                            items:
                              type: string
                            type: array
                          dynamic_library_path:
                            description: Folders of the image that are put on dynamic_library_path.
                            items:
                              type: string
                            type: array
                          env:
                            description: Environment variables that the extension needs.
                            items:
                              description: One environment variable.
                              properties:
                                name:
                                  description: Name of the variable.
                                  minLength: 1
                                  pattern: ^[a-zA-Z_][a-zA-Z0-9_]*$
                                  type: string
                                value:
                                  description: Value of the variable.
                                  minLength: 1
                                  type: string
                              required:
                                - name
                                - value
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                              - name
                            x-kubernetes-list-type: map
                          extension_control_path:
                            description: Folders of the image that are put on extension_control_path.
                            items:
                              type: string
                            type: array
                          image:
                            description: Image that holds the extension's files.
                            properties:
                              pullPolicy:
                                type: string
                              reference:
                                type: string
                            type: object
                          ld_library_path:
                            description: Folders of the image that are put on the system's library path.
                            items:
                              type: string
                            type: array
                          name:
                            description: Name of the extension; it also names the volume.
                            maxLength: 59
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9_]*[a-z0-9])?$
                            type: string
                        required:
                          - name
                        type: object
                      type: array
                    image:
                      description: The image.
                      type: string
                    majorVersion:
                      description: Major version of PostgreSQL in the image.
                      type: integer
                  required:
                    - image
                    - majorVersion
                  type: object
                targetPrimary:
                  description: Instance that is to be primary.
                  type: string
                targetPrimaryTimestamp:
                  description: When the choice of the next primary was made.
                  type: string
                timelineID:
                  description: Timeline of the primary.
                  type: integer
                topology:
                  description: Where the instances run.
                  properties:
                    instances:
                      additionalProperties:
                        additionalProperties:
                          type: string
                        type: object
                      description: Labels of each instance's node, by instance.
                      type: object
                    nodesUsed:
                      description: Nodes in use.
                      format: int32
                      type: integer
                    successfullyExtracted:
                      description: Whether the labels could be read.
                      type: boolean
                  type: object
                unusablePVC:
                  description: Volume claims that an instance cannot use because another one is missing.
                  items:
                    type: string
                  type: array
                writeService:
                  description: Service that leads to the primary.
                  type: string
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        scale:
          labelSelectorPath: .status.selector
          specReplicasPath: .spec.instances
          statusReplicasPath: .status.instances
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: clusterimagecatalogs.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: ClusterImageCatalog
    listKind: ClusterImageCatalogList
    plural: clusterimagecatalogs
    singular: clusterimagecatalog
  scope: Cluster
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
      name: v1
      schema:
        openAPIV3Schema:
          description: Images that the clusters of every namespace may choose from by major version.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: Images that clusters may use.
              properties:
                componentImages:
                  description: Images of programs other than PostgreSQL, by key.
                  items:
                    description: An image of one component.
                    properties:
                      image:
                        description: Image of the component.
                        type: string
                      key:
                        description: Key of the component's image in the catalog.
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                    required:
                      - image
                      - key
                    type: object
                  maxItems: 32
                  type: array
                  x-kubernetes-list-map-keys:
                    - key
                  x-kubernetes-list-type: map
                  x-kubernetes-validations:
                    - message: Component image keys must be unique
                      rule: self.all(e, self.filter(f, f.key==e.key).size() == 1)
                images:
                  description: PostgreSQL images, one for each major version.
                  items:
                    description: The image of one major version.
                    properties:
                      extensions:
                        description: Extensions as images that go with this version.
                        items:
                          description: An extension and the folders of its image that PostgreSQL is to search.
                          properties:
                            bin_path:
                              description: Folders of the image that are put on PATH.
                              items:
                                type: string
                              type: array
                            dynamic_library_path:
                              description: Folders of the image that are put on dynamic_library_path.
                              items:
                                type: string
                              type: array
                            env:
                              description: Environment variables that the extension needs.
                              items:
                                description: One environment variable.
                                properties:
                                  name:
                                    description: Name of the variable.
                                    minLength: 1
                                    pattern: ^[a-zA-Z_][a-zA-Z0-9_]*$
                                    type: string
                                  value:
                                    description: Value of the variable.
                                    minLength: 1
                                    type: string
                                required:
                                  - name
                                  - value
                                type: object
                              type: array
                              x-kubernetes-list-map-keys:
                                - name
                              x-kubernetes-list-type: map
                            extension_control_path:
                              description: Folders of the image that are put on extension_control_path.
                              items:
                                type: string
                              type: array
                            image:
                              description: Image that holds the extension's files.
                              properties:
                                pullPolicy:
                                  type: string
                                reference:
                                  type: string
                              type: object
                            ld_library_path:
                              description: Folders of the image that are put on the system's library path.
                              items:
                                type: string
                              type: array
                            name:
                              description: Name of the extension; it also names the volume.
                              maxLength: 59
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9_]*[a-z0-9])?$
                              type: string
                          required:
                            - name
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                          - name
                        x-kubernetes-list-type: map
                      image:
                        description: Image of PostgreSQL.
                        type: string
                      major:
                        description: Major version of PostgreSQL in the image.
                        minimum: 10
                        type: integer
                    required:
                      - image
                      - major
                    type: object
                  maxItems: 8
                  minItems: 1
                  type: array
                  x-kubernetes-validations:
                    - message: Images must have unique major versions
                      rule: self.all(e, self.filter(f, f.major==e.major).size() == 1)
              required:
                - images
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: databases.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: Database
    listKind: DatabaseList
    plural: databases
    singular: database
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .spec.name
          name: PG Name
          type: string
        - jsonPath: .status.applied
          name: Applied
          type: boolean
        - description: Outcome of the last attempt
          jsonPath: .status.message
          name: Message
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: A database of PostgreSQL and what is to be in it, kept as the object says.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: The database and the cluster that it is in.
              properties:
                allowConnections:
                  description: Whether anybody may connect.
                  type: boolean
                builtinLocale:
                  description: Locale of the builtin provider.
                  type: string
                  x-kubernetes-validations:
                    - message: builtinLocale is immutable
                      rule: self == oldSelf
                cluster:
                  description: Cluster in which the object is managed; it cannot be changed later.
                  properties:
                    name:
                      default: ""
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                    - message: cluster reference is immutable after creation
                      rule: self == oldSelf
                collationVersion:
                  description: Version that is recorded for the collation.
                  type: string
                  x-kubernetes-validations:
                    - message: collationVersion is immutable
                      rule: self == oldSelf
                connectionLimit:
                  description: Concurrent connections allowed; -1 for no limit.
                  type: integer
                databaseReclaimPolicy:
                  default: retain
                  description: What becomes of the database when this object is deleted.
                  enum:
                    - delete
                    - retain
                  type: string
                encoding:
                  description: Character set encoding.
                  type: string
                  x-kubernetes-validations:
                    - message: encoding is immutable
                      rule: self == oldSelf
                ensure:
                  default: present
                  description: Whether it is to exist (present) or to be dropped (absent).
                  enum:
                    - present
                    - absent
                  type: string
                extensions:
                  description: Extensions of the database.
                  items:
                    description: An extension.
                    properties:
                      ensure:
                        default: present
                        description: Whether it is to exist (present) or to be dropped (absent).
                        enum:
                          - present
                          - absent
                        type: string
                      name:
                        description: Name of the extension.
                        type: string
                      schema:
                        description: Schema that the extension's objects are in.
                        type: string
                      version:
                        description: Version to install or to update to; the newest by default.
                        type: string
                    required:
                      - name
                    type: object
                  type: array
                fdws:
                  description: Foreign data wrappers of the database.
                  items:
                    description: A foreign data wrapper.
                    properties:
                      ensure:
                        default: present
                        description: Whether it is to exist (present) or to be dropped (absent).
                        enum:
                          - present
                          - absent
                        type: string
                      handler:
                        description: Handler function; the extension's own by default, none for a dash.
                        type: string
                      name:
                        description: Name of the wrapper.
                        type: string
                      options:
                        description: Options, by name.
                        items:
                          description: One option.
                          properties:
                            ensure:
                              default: present
                              description: Whether it is to exist (present) or to be dropped (absent).
                              enum:
                                - present
                                - absent
                              type: string
                            name:
                              description: Name of the option.
                              type: string
                            value:
                              description: Value of the option.
                              type: string
                          required:
                            - name
                            - value
                          type: object
                        type: array
                      owner:
                        description: Role that owns the wrapper; it has to be a superuser.
                        type: string
                      usage:
                        description: Roles that get or lose the USAGE privilege.
                        items:
                          description: The privilege of one role.
                          properties:
                            name:
                              description: Name of the role.
                              type: string
                              x-kubernetes-validations:
                                - message: name is required
                                  rule: self != ''
                            type:
                              default: grant
                              description: Whether the privilege is granted or revoked.
                              enum:
                                - grant
                                - revoke
                              type: string
                          required:
                            - name
                          type: object
                        type: array
                      validator:
                        description: Validator function; the extension's own by default, none for a dash.
                        type: string
                    required:
                      - name
                    type: object
                  type: array
                icuLocale:
                  description: Locale of the icu provider.
                  type: string
                  x-kubernetes-validations:
                    - message: icuLocale is immutable
                      rule: self == oldSelf
                icuRules:
                  description: Collation rules added to those of the ICU locale.
                  type: string
                  x-kubernetes-validations:
                    - message: icuRules is immutable
                      rule: self == oldSelf
                isTemplate:
                  description: Whether every role that may create databases may copy this one.
                  type: boolean
                locale:
                  description: Collation and character class in one.
                  type: string
                  x-kubernetes-validations:
                    - message: locale is immutable
                      rule: self == oldSelf
                localeCType:
                  description: Character class (LC_CTYPE).
                  type: string
                  x-kubernetes-validations:
                    - message: localeCType is immutable
                      rule: self == oldSelf
                localeCollate:
                  description: Collation (LC_COLLATE).
                  type: string
                  x-kubernetes-validations:
                    - message: localeCollate is immutable
                      rule: self == oldSelf
                localeProvider:
                  description: "Locale provider: builtin, icu or libc."
                  type: string
                  x-kubernetes-validations:
                    - message: localeProvider is immutable
                      rule: self == oldSelf
                name:
                  description: Name of the database.
                  type: string
                  x-kubernetes-validations:
                    - message: name is immutable
                      rule: self == oldSelf
                    - message: the name postgres is reserved
                      rule: self != 'postgres'
                    - message: the name template0 is reserved
                      rule: self != 'template0'
                    - message: the name template1 is reserved
                      rule: self != 'template1'
                owner:
                  description: Role that owns the database.
                  type: string
                schemas:
                  description: Schemas of the database.
                  items:
                    description: A schema.
                    properties:
                      ensure:
                        default: present
                        description: Whether it is to exist (present) or to be dropped (absent).
                        enum:
                          - present
                          - absent
                        type: string
                      name:
                        description: Name of the schema.
                        type: string
                      owner:
                        description: Role that owns the schema.
                        type: string
                    required:
                      - name
                    type: object
                  type: array
                servers:
                  description: Foreign servers of the database.
                  items:
                    description: A foreign server.
                    properties:
                      ensure:
                        default: present
                        description: Whether it is to exist (present) or to be dropped (absent).
                        enum:
                          - present
                          - absent
                        type: string
                      fdw:
                        description: Foreign data wrapper that the server uses.
                        type: string
                        x-kubernetes-validations:
                          - message: fdw is required
                            rule: self != ''
                      name:
                        description: Name of the server.
                        type: string
                      options:
                        description: Options, by name.
                        items:
                          description: One option.
                          properties:
                            ensure:
                              default: present
                              description: Whether it is to exist (present) or to be dropped (absent).
                              enum:
                                - present
                                - absent
                              type: string
                            name:
                              description: Name of the option.
                              type: string
                            value:
                              description: Value of the option.
                              type: string
                          required:
                            - name
                            - value
                          type: object
                        type: array
                      usage:
                        description: Roles that get or lose the USAGE privilege.
                        items:
                          description: The privilege of one role.
                          properties:
                            name:
                              description: Name of the role.
                              type: string
                              x-kubernetes-validations:
                                - message: name is required
                                  rule: self != ''
                            type:
                              default: grant
                              description: Whether the privilege is granted or revoked.
                              enum:
                                - grant
                                - revoke
                              type: string
                          required:
                            - name
                          type: object
                        type: array
                    required:
                      - fdw
                      - name
                    type: object
                  type: array
                tablespace:
                  description: Default tablespace of the database.
                  type: string
                template:
                  description: Database that the new one is a copy of.
                  type: string
                  x-kubernetes-validations:
                    - message: template is immutable
                      rule: self == oldSelf
              required:
                - cluster
                - name
                - owner
              type: object
              x-kubernetes-validations:
                - message: builtinLocale is only available when localeProvider is set to `builtin`
                  rule: "!has(self.builtinLocale) || self.localeProvider == 'builtin'"
                - message: icuLocale is only available when localeProvider is set to `icu`
                  rule: "!has(self.icuLocale) || self.localeProvider == 'icu'"
                - message: icuRules is only available when localeProvider is set to `icu`
                  rule: "!has(self.icuRules) || self.localeProvider == 'icu'"
            status:
              description: Whether the database is as wanted.
              properties:
                applied:
                  description: Whether PostgreSQL is as the object says.
                  type: boolean
                extensions:
                  description: State of the extensions.
                  items:
                    description: State of one of them.
                    properties:
                      applied:
                        description: Whether it is as wanted.
                        type: boolean
                      message:
                        description: What stood in the way of the last attempt.
                        type: string
                      name:
                        description: Its name.
                        type: string
                    required:
                      - applied
                      - name
                    type: object
                  type: array
                fdws:
                  description: State of the foreign data wrappers.
                  items:
                    description: State of one of them.
                    properties:
                      applied:
                        description: Whether it is as wanted.
                        type: boolean
                      message:
                        description: What stood in the way of the last attempt.
                        type: string
                      name:
                        description: Its name.
                        type: string
                    required:
                      - applied
                      - name
                    type: object
                  type: array
                message:
                  description: What stood in the way of the last attempt.
                  type: string
                observedGeneration:
                  description: Generation of the object that was last looked at.
                  format: int64
                  type: integer
                schemas:
                  description: State of the schemas.
                  items:
                    description: State of one of them.
                    properties:
                      applied:
                        description: Whether it is as wanted.
                        type: boolean
                      message:
                        description: What stood in the way of the last attempt.
                        type: string
                      name:
                        description: Its name.
                        type: string
                    required:
                      - applied
                      - name
                    type: object
                  type: array
                servers:
                  description: State of the foreign servers.
                  items:
                    description: State of one of them.
                    properties:
                      applied:
                        description: Whether it is as wanted.
                        type: boolean
                      message:
                        description: What stood in the way of the last attempt.
                        type: string
                      name:
                        description: Its name.
                        type: string
                    required:
                      - applied
                      - name
                    type: object
                  type: array
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: databaseroles.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: DatabaseRole
    listKind: DatabaseRoleList
    plural: databaseroles
    singular: databaserole
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .spec.name
          name: PG Name
          type: string
        - jsonPath: .status.applied
          name: Applied
          type: boolean
        - description: Outcome of the last attempt
          jsonPath: .status.message
          name: Message
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: A role of PostgreSQL, kept as the object says.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: The role and the cluster that it is in.
              properties:
                bypassrls:
                  description: Whether row-level security is bypassed.
                  type: boolean
                clientCertificate:
                  description: A client certificate for the role, issued by the operator.
                  properties:
                    enabled:
                      default: true
                      description: Whether the certificate is issued.
                      type: boolean
                  type: object
                cluster:
                  description: Cluster in which the object is managed; it cannot be changed later.
                  properties:
                    name:
                      default: ""
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                    - message: cluster reference is immutable after creation
                      rule: self == oldSelf
                comment:
                  description: Comment put on the role.
                  type: string
                connectionLimit:
                  default: -1
                  description: Concurrent connections allowed; -1 for no limit.
                  format: int64
                  type: integer
                createdb:
                  description: Whether the role may create databases.
                  type: boolean
                createrole:
                  description: Whether the role may create, alter and drop roles.
                  type: boolean
                databaseRoleReclaimPolicy:
                  default: retain
                  description: What becomes of the role when this object is deleted.
                  enum:
                    - delete
                    - retain
                  type: string
                disablePassword:
                  description: Set the password to NULL in PostgreSQL.
                  type: boolean
                ensure:
                  default: present
                  description: Whether it is to exist (present) or to be dropped (absent).
                  enum:
                    - present
                    - absent
                  type: string
                inRoles:
                  description: Roles that this role is made a member of.
                  items:
                    type: string
                  type: array
                inherit:
                  default: true
                  description: Whether the role has the privileges of the roles that it is a member of.
                  type: boolean
                login:
                  description: Whether the role may log in.
                  type: boolean
                name:
                  description: Name of the role.
                  type: string
                passwordSecret:
                  description: Secret with username and password; without it the password is left alone.
                  properties:
                    name:
                      description: Name of the object.
                      type: string
                  required:
                    - name
                  type: object
                replication:
                  description: Whether the role may open replication connections.
                  type: boolean
                superuser:
                  description: Whether the role is a superuser.
                  type: boolean
                validUntil:
                  description: When the password stops being valid; never by default.
                  format: date-time
                  type: string
              required:
                - name
                - cluster
              type: object
              x-kubernetes-validations:
                - message: name is immutable
                  rule: self.name == oldSelf.name
                - message: "ensure: absent is not supported for DatabaseRole; delete the resource with databaseRoleReclaimPolicy: delete instead"
                  rule: "!has(self.ensure) || self.ensure != 'absent'"
                - message: the role name postgres is reserved
                  rule: self.name != 'postgres'
                - message: the role name streaming_replica is reserved
                  rule: self.name != 'streaming_replica'
                - message: role names starting with pg_ are reserved by PostgreSQL
                  rule: "!self.name.startsWith('pg_')"
                - message: role names starting with cnpg_ are reserved by the operator
                  rule: "!self.name.startsWith('cnpg_')"
                - message: role name must not be empty
                  rule: self.name.size() != 0
                - message: passwordSecret and disablePassword are mutually exclusive
                  rule: "!has(self.passwordSecret) || !has(self.disablePassword) || !self.disablePassword"
                - message: clientCertificate requires the role to have login enabled
                  rule: "!has(self.clientCertificate) || !self.clientCertificate.enabled || self.login"
            status:
              description: Whether the role is as wanted.
              properties:
                applied:
                  description: Whether PostgreSQL is as the object says.
                  type: boolean
                clientCertificate:
                  description: State of the client certificate.
                  properties:
                    expiration:
                      description: When the certificate expires.
                      type: string
                    message:
                      description: Why the certificate could not be issued.
                      type: string
                  type: object
                conditions:
                  description: What holds for the object at the moment, by type.
                  items:
                    description: One statement about the object.
                    properties:
                      lastTransitionTime:
                        description: When the status last changed.
                        format: date-time
                        type: string
                      message:
                        description: Details for people.
                        maxLength: 32768
                        type: string
                      observedGeneration:
                        description: Generation of the object that the statement is about.
                        format: int64
                        minimum: 0
                        type: integer
                      reason:
                        description: "One word for programs: why the status is what it is."
                        maxLength: 1024
                        minLength: 1
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        type: string
                      status:
                        description: Whether the statement holds.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      type:
                        description: What the statement is about.
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                        type: string
                    required:
                      - lastTransitionTime
                      - message
                      - reason
                      - status
                      - type
                    type: object
                  type: array
                message:
                  description: What stood in the way of the last attempt.
                  type: string
                observedGeneration:
                  description: Generation of the object that was last looked at.
                  format: int64
                  type: integer
                secretResourceVersion:
                  description: Version of the password Secret that was last applied.
                  type: string
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: failoverquorums.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: FailoverQuorum
    listKind: FailoverQuorumList
    plural: failoverquorums
    singular: failoverquorum
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
      name: v1
      schema:
        openAPIV3Schema:
          description: What the last primary of a cluster knew about its synchronous standbys, so that a failover loses nothing.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            status:
              description: Synchronous replication as the primary applied it last.
              properties:
                method:
                  description: "Way in which PostgreSQL picks the standbys that it waits for: ANY or FIRST."
                  type: string
                primary:
                  description: Instance that wrote this object.
                  type: string
                standbyNames:
                  description: Instances that may be waited for.
                  items:
                    type: string
                  type: array
                standbyNumber:
                  description: Standbys that each commit waits for.
                  type: integer
              type: object
          required:
            - metadata
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: imagecatalogs.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: ImageCatalog
    listKind: ImageCatalogList
    plural: imagecatalogs
    singular: imagecatalog
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
      name: v1
      schema:
        openAPIV3Schema:
          description: Images that the clusters of a namespace may choose from by major version.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: Images that clusters may use.
              properties:
                componentImages:
                  description: Images of programs other than PostgreSQL, by key.
                  items:
                    description: An image of one component.
                    properties:
                      image:
                        description: Image of the component.
                        type: string
                      key:
                        description: Key of the component's image in the catalog.
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                    required:
                      - image
                      - key
                    type: object
                  maxItems: 32
                  type: array
                  x-kubernetes-list-map-keys:
                    - key
                  x-kubernetes-list-type: map
                  x-kubernetes-validations:
                    - message: Component image keys must be unique
                      rule: self.all(e, self.filter(f, f.key==e.key).size() == 1)
                images:
                  description: PostgreSQL images, one for each major version.
                  items:
                    description: The image of one major version.
                    properties:
                      extensions:
                        description: Extensions as images that go with this version.
                        items:
                          description: An extension and the folders of its image that PostgreSQL is to search.
                          properties:
                            bin_path:
                              description: Folders of the image that are put on PATH.
                              items:
                                type: string
                              type: array
                            dynamic_library_path:
                              description: Folders of the image that are put on dynamic_library_path.
                              items:
                                type: string
                              type: array
                            env:
                              description: Environment variables that the extension needs.
                              items:
                                description: One environment variable.
                                properties:
                                  name:
                                    description: Name of the variable.
                                    minLength: 1
                                    pattern: ^[a-zA-Z_][a-zA-Z0-9_]*$
                                    type: string
                                  value:
                                    description: Value of the variable.
                                    minLength: 1
                                    type: string
                                required:
                                  - name
                                  - value
                                type: object
                              type: array
                              x-kubernetes-list-map-keys:
                                - name
                              x-kubernetes-list-type: map
                            extension_control_path:
                              description: Folders of the image that are put on extension_control_path.
                              items:
                                type: string
                              type: array
                            image:
                              description: Image that holds the extension's files.
                              properties:
                                pullPolicy:
                                  type: string
                                reference:
                                  type: string
                              type: object
                            ld_library_path:
                              description: Folders of the image that are put on the system's library path.
                              items:
                                type: string
                              type: array
                            name:
                              description: Name of the extension; it also names the volume.
                              maxLength: 59
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9_]*[a-z0-9])?$
                              type: string
                          required:
                            - name
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                          - name
                        x-kubernetes-list-type: map
                      image:
                        description: Image of PostgreSQL.
                        type: string
                      major:
                        description: Major version of PostgreSQL in the image.
                        minimum: 10
                        type: integer
                    required:
                      - image
                      - major
                    type: object
                  maxItems: 8
                  minItems: 1
                  type: array
                  x-kubernetes-validations:
                    - message: Images must have unique major versions
                      rule: self.all(e, self.filter(f, f.major==e.major).size() == 1)
              required:
                - images
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: poolers.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: Pooler
    listKind: PoolerList
    plural: poolers
    singular: pooler
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .spec.type
          name: Type
          type: string
        - jsonPath: .status.phase
          name: Phase
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: A layer of PgBouncer pods in front of a cluster.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: The pooler and the cluster that it serves.
              properties:
                cluster:
                  description: Cluster that this object belongs to; it cannot be changed later.
                  properties:
                    name:
                      description: Name of the object.
                      type: string
                  required:
                    - name
                  type: object
                  x-kubernetes-validations:
                    - message: cluster reference is immutable after creation
                      rule: self == oldSelf
                deploymentStrategy:
                  description: How pods are replaced when the pooler changes.
                  properties:
                    rollingUpdate:
                      properties:
                        maxSurge:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                        maxUnavailable:
                          anyOf:
                            - type: integer
                            - type: string
                          x-kubernetes-int-or-string: true
                      type: object
                    type:
                      type: string
                  type: object
                instances:
                  default: 1
                  description: Pods to run.
                  format: int32
                  type: integer
                monitoring:
                  description: How Prometheus scrapes the pods.
                  properties:
                    enablePodMonitor:
                      default: false
                      description: Make a PodMonitor for the pods.
                      type: boolean
                    podMonitorMetricRelabelings:
                      description: Relabeling of samples before they are stored.
                      items:
                        description: One relabeling step of Prometheus.
                        properties:
                          action:
                            default: replace
                            description: What the step does.
                            enum:
                              - replace
                              - Replace
                              - keep
                              - Keep
                              - drop
                              - Drop
                              - hashmod
                              - HashMod
                              - labelmap
                              - LabelMap
                              - labeldrop
                              - LabelDrop
                              - labelkeep
                              - LabelKeep
                              - lowercase
                              - Lowercase
                              - uppercase
                              - Uppercase
                              - keepequal
                              - KeepEqual
                              - dropequal
                              - DropEqual
                            type: string
                          modulus:
                            description: Modulus of the hash, for action hashmod.
                            format: int64
                            type: integer
                          regex:
                            description: Expression that the joined source labels are matched with.
                            type: string
                          replacement:
                            description: Text that replaces the match; it may name groups of the expression.
                            type: string
                          separator:
                            description: Text between the joined source labels.
                            type: string
                          sourceLabels:
                            description: Labels whose values are joined and matched.
                            items:
                              type: string
                            type: array
                          targetLabel:
                            description: Label that is written.
                            type: string
                        type: object
                      type: array
                    podMonitorRelabelings:
                      description: Relabeling of targets before they are scraped.
                      items:
                        description: One relabeling step of Prometheus.
                        properties:
                          action:
                            default: replace
                            description: What the step does.
                            enum:
                              - replace
                              - Replace
                              - keep
                              - Keep
                              - drop
                              - Drop
                              - hashmod
                              - HashMod
                              - labelmap
                              - LabelMap
                              - labeldrop
                              - LabelDrop
                              - labelkeep
                              - LabelKeep
                              - lowercase
                              - Lowercase
                              - uppercase
                              - Uppercase
                              - keepequal
                              - KeepEqual
                              - dropequal
                              - DropEqual
                            type: string
                          modulus:
                            description: Modulus of the hash, for action hashmod.
                            format: int64
                            type: integer
                          regex:
                            description: Expression that the joined source labels are matched with.
                            type: string
                          replacement:
                            description: Text that replaces the match; it may name groups of the expression.
                            type: string
                          separator:
                            description: Text between the joined source labels.
                            type: string
                          sourceLabels:
                            description: Labels whose values are joined and matched.
                            items:
                              type: string
                            type: array
                          targetLabel:
                            description: Label that is written.
                            type: string
                        type: object
                      type: array
                    tls:
                      description: TLS of the metrics endpoint.
                      properties:
                        enabled:
                          default: false
                          description: Serve metrics over TLS; changing it restarts the pods.
                          type: boolean
                      type: object
                  type: object
                pgbouncer:
                  description: How PgBouncer runs.
                  properties:
                    authQuery:
                      description: Query that looks up the password of a user, for users that PgBouncer does not know.
                      type: string
                    authQuerySecret:
                      description: Secret with the user that runs the password query.
                      properties:
                        name:
                          description: Name of the object.
                          type: string
                      required:
                        - name
                      type: object
                    clientCASecret:
                      description: Secret with the CA that client certificates are checked with.
                      properties:
                        name:
                          description: Name of the object.
                          type: string
                      required:
                        - name
                      type: object
                    clientTLSSecret:
                      description: Secret with the certificate shown to clients.
                      properties:
                        name:
                          description: Name of the object.
                          type: string
                      required:
                        - name
                      type: object
                    image:
                      description: Image of PgBouncer; the operator's own choice by default.
                      type: string
                    imageCatalogRef:
                      description: Catalog that the image of PgBouncer is taken from.
                      properties:
                        apiGroup:
                          description: API group of the catalog.
                          type: string
                        key:
                          description: Key of the component's image in the catalog.
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        kind:
                          description: "Kind of the catalog: ImageCatalog or ClusterImageCatalog."
                          type: string
                        name:
                          description: Name of the catalog.
                          type: string
                      required:
                        - kind
                        - name
                        - key
                      type: object
                      x-kubernetes-map-type: atomic
                      x-kubernetes-validations:
                        - message: Only ImageCatalog and ClusterImageCatalog are supported
                          rule: self.kind == 'ImageCatalog' || self.kind == 'ClusterImageCatalog'
                        - message: apiGroup must be postgresql.cnpg.io
                          rule: self.apiGroup == 'postgresql.cnpg.io'
                    parameters:
                      additionalProperties:
                        type: string
                      description: Settings of PgBouncer, by name.
                      type: object
                    paused:
                      default: false
                      description: "Hold back queries: existing connections wait, new ones too."
                      type: boolean
                    pg_hba:
                      description: Lines put into PgBouncer's hba file.
                      items:
                        type: string
                      type: array
                    poolMode:
                      default: session
                      description: When a server connection goes back to the pool.
                      enum:
                        - session
                        - transaction
                      type: string
                    serverCASecret:
                      description: Secret with the CA that PostgreSQL's certificate is checked with.
                      properties:
                        name:
                          description: Name of the object.
                          type: string
                      required:
                        - name
                      type: object
                    serverTLSSecret:
                      description: Secret with the certificate shown to PostgreSQL.
                      properties:
                        name:
                          description: Name of the object.
                          type: string
                      required:
                        - name
                      type: object
                  type: object
                  x-kubernetes-validations:
                    - message: image and imageCatalogRef are mutually exclusive
                      rule: "!(has(self.image) && has(self.imageCatalogRef))"
                serviceAccountName:
                  description: Existing ServiceAccount to run the pods with instead of one made by the operator; it cannot be changed later.
                  maxLength: 253
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  type: string
                  x-kubernetes-validations:
                    - message: serviceAccountName is immutable
                      rule: self == oldSelf
                serviceTemplate:
                  description: What the Service of the pooler is to look like.
                  properties:
                    metadata:
                      description: Name, labels and annotations of the object to be made.
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the object.
                          type: object
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the object.
                          type: object
                        name:
                          description: Name of the object.
                          type: string
                      type: object
                    spec:
                      description: What the Service is to look like; the operator sets its selector.
                      properties:
                        allocateLoadBalancerNodePorts:
                          type: boolean
                        clusterIP:
                          type: string
                        clusterIPs:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        externalIPs:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        externalName:
                          type: string
                        externalTrafficPolicy:
                          type: string
                        healthCheckNodePort:
                          format: int32
                          type: integer
                        internalTrafficPolicy:
                          type: string
                        ipFamilies:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        ipFamilyPolicy:
                          type: string
                        loadBalancerClass:
                          type: string
                        loadBalancerIP:
                          type: string
                        loadBalancerSourceRanges:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        ports:
                          items:
                            properties:
                              appProtocol:
                                type: string
                              name:
                                type: string
                              nodePort:
                                format: int32
                                type: integer
                              port:
                                format: int32
                                type: integer
                              protocol:
                                default: TCP
                                type: string
                              targetPort:
                                anyOf:
                                  - type: integer
                                  - type: string
                                x-kubernetes-int-or-string: true
                            required:
                              - port
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - port
                            - protocol
                          x-kubernetes-list-type: map
                        publishNotReadyAddresses:
                          type: boolean
                        selector:
                          additionalProperties:
                            type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        sessionAffinity:
                          type: string
                        sessionAffinityConfig:
                          properties:
                            clientIP:
                              properties:
                                timeoutSeconds:
                                  format: int32
                                  type: integer
                              type: object
                          type: object
                        trafficDistribution:
                          type: string
                        type:
                          type: string
                      type: object
                  type: object
                template:
                  description: What the pods are to look like.
                  properties:
                    metadata:
                      description: Name, labels and annotations of the object to be made.
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the object.
                          type: object
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the object.
                          type: object
                        name:
                          description: Name of the object.
                          type: string
                      type: object
                    spec:
                      description: Pod specification; the operator fills in the container named pgbouncer.
                      properties:
                        activeDeadlineSeconds:
                          format: int64
                          type: integer
                        affinity:
                          properties:
                            nodeAffinity:
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  items:
                                    properties:
                                      preference:
                                        properties:
                                          matchExpressions:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          matchFields:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                        x-kubernetes-map-type: atomic
                                      weight:
                                        format: int32
                                        type: integer
                                    required:
                                      - preference
                                      - weight
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  properties:
                                    nodeSelectorTerms:
                                      items:
                                        properties:
                                          matchExpressions:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          matchFields:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                        x-kubernetes-map-type: atomic
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  required:
                                    - nodeSelectorTerms
                                  type: object
                                  x-kubernetes-map-type: atomic
                              type: object
                            podAffinity:
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  items:
                                    properties:
                                      podAffinityTerm:
                                        properties:
                                          labelSelector:
                                            properties:
                                              matchExpressions:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      items:
                                                        type: string
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required:
                                                    - key
                                                    - operator
                                                  type: object
                                                type: array
                                                x-kubernetes-list-type: atomic
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          matchLabelKeys:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          mismatchLabelKeys:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          namespaceSelector:
                                            properties:
                                              matchExpressions:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      items:
                                                        type: string
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required:
                                                    - key
                                                    - operator
                                                  type: object
                                                type: array
                                                x-kubernetes-list-type: atomic
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          namespaces:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          topologyKey:
                                            type: string
                                        required:
                                          - topologyKey
                                        type: object
                                      weight:
                                        format: int32
                                        type: integer
                                    required:
                                      - podAffinityTerm
                                      - weight
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  items:
                                    properties:
                                      labelSelector:
                                        properties:
                                          matchExpressions:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            type: object
                                        type: object
                                        x-kubernetes-map-type: atomic
                                      matchLabelKeys:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      mismatchLabelKeys:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      namespaceSelector:
                                        properties:
                                          matchExpressions:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            type: object
                                        type: object
                                        x-kubernetes-map-type: atomic
                                      namespaces:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      topologyKey:
                                        type: string
                                    required:
                                      - topologyKey
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                              type: object
                            podAntiAffinity:
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  items:
                                    properties:
                                      podAffinityTerm:
                                        properties:
                                          labelSelector:
                                            properties:
                                              matchExpressions:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      items:
                                                        type: string
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required:
                                                    - key
                                                    - operator
                                                  type: object
                                                type: array
                                                x-kubernetes-list-type: atomic
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          matchLabelKeys:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          mismatchLabelKeys:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          namespaceSelector:
                                            properties:
                                              matchExpressions:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      items:
                                                        type: string
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required:
                                                    - key
                                                    - operator
                                                  type: object
                                                type: array
                                                x-kubernetes-list-type: atomic
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          namespaces:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          topologyKey:
                                            type: string
                                        required:
                                          - topologyKey
                                        type: object
                                      weight:
                                        format: int32
                                        type: integer
                                    required:
                                      - podAffinityTerm
                                      - weight
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  items:
                                    properties:
                                      labelSelector:
                                        properties:
                                          matchExpressions:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            type: object
                                        type: object
                                        x-kubernetes-map-type: atomic
                                      matchLabelKeys:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      mismatchLabelKeys:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      namespaceSelector:
                                        properties:
                                          matchExpressions:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    type: string
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              required:
                                                - key
                                                - operator
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            type: object
                                        type: object
                                        x-kubernetes-map-type: atomic
                                      namespaces:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      topologyKey:
                                        type: string
                                    required:
                                      - topologyKey
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                              type: object
                          type: object
                        automountServiceAccountToken:
                          type: boolean
                        containers:
                          items:
                            properties:
                              args:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              command:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              env:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    value:
                                      type: string
                                    valueFrom:
                                      properties:
                                        configMapKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        fieldRef:
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          required:
                                            - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        fileKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            optional:
                                              default: false
                                              type: boolean
                                            path:
                                              type: string
                                            volumeName:
                                              type: string
                                          required:
                                            - key
                                            - path
                                            - volumeName
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        resourceFieldRef:
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              anyOf:
                                                - type: integer
                                                - type: string
                                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              type: string
                                          required:
                                            - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        secretKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      type: object
                                  required:
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - name
                                x-kubernetes-list-type: map
                              envFrom:
                                items:
                                  properties:
                                    configMapRef:
                                      properties:
                                        name:
                                          default: ""
                                          type: string
                                        optional:
                                          type: boolean
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    prefix:
                                      type: string
                                    secretRef:
                                      properties:
                                        name:
                                          default: ""
                                          type: string
                                        optional:
                                          type: boolean
                                      type: object
                                      x-kubernetes-map-type: atomic
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              image:
                                type: string
                              imagePullPolicy:
                                type: string
                              lifecycle:
                                properties:
                                  postStart:
                                    properties:
                                      exec:
                                        properties:
                                          command:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      httpGet:
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            items:
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                              required:
                                                - name
                                                - value
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          path:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                          scheme:
                                            type: string
                                        required:
                                          - port
                                        type: object
                                      sleep:
                                        properties:
                                          seconds:
                                            format: int64
                                            type: integer
                                        required:
                                          - seconds
                                        type: object
                                      tcpSocket:
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                        required:
                                          - port
                                        type: object
                                    type: object
                                  preStop:
                                    properties:
                                      exec:
                                        properties:
                                          command:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      httpGet:
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            items:
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                              required:
                                                - name
                                                - value
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          path:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                          scheme:
                                            type: string
                                        required:
                                          - port
                                        type: object
                                      sleep:
                                        properties:
                                          seconds:
                                            format: int64
                                            type: integer
                                        required:
                                          - seconds
                                        type: object
                                      tcpSocket:
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                        required:
                                          - port
                                        type: object
                                    type: object
                                  stopSignal:
                                    type: string
                                type: object
                              livenessProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              name:
                                type: string
                              ports:
                                items:
                                  properties:
                                    containerPort:
                                      format: int32
                                      type: integer
                                    hostIP:
                                      type: string
                                    hostPort:
                                      format: int32
                                      type: integer
                                    name:
                                      type: string
                                    protocol:
                                      default: TCP
                                      type: string
                                  required:
                                    - containerPort
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - containerPort
                                  - protocol
                                x-kubernetes-list-type: map
                              readinessProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              resizePolicy:
                                items:
                                  properties:
                                    resourceName:
                                      type: string
                                    restartPolicy:
                                      type: string
                                  required:
                                    - resourceName
                                    - restartPolicy
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              resources:
                                properties:
                                  claims:
                                    items:
                                      properties:
                                        name:
                                          type: string
                                        request:
                                          type: string
                                      required:
                                        - name
                                      type: object
                                    type: array
                                    x-kubernetes-list-map-keys:
                                      - name
                                    x-kubernetes-list-type: map
                                  limits:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                  requests:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                type: object
                              restartPolicy:
                                type: string
                              restartPolicyRules:
                                items:
                                  properties:
                                    action:
                                      type: string
                                    exitCodes:
                                      properties:
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            format: int32
                                            type: integer
                                          type: array
                                          x-kubernetes-list-type: set
                                      required:
                                        - operator
                                      type: object
                                  required:
                                    - action
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              securityContext:
                                properties:
                                  allowPrivilegeEscalation:
                                    type: boolean
                                  appArmorProfile:
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    required:
                                      - type
                                    type: object
                                  capabilities:
                                    properties:
                                      add:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      drop:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  privileged:
                                    type: boolean
                                  procMount:
                                    type: string
                                  readOnlyRootFilesystem:
                                    type: boolean
                                  runAsGroup:
                                    format: int64
                                    type: integer
                                  runAsNonRoot:
                                    type: boolean
                                  runAsUser:
                                    format: int64
                                    type: integer
                                  seLinuxOptions:
                                    properties:
                                      level:
                                        type: string
                                      role:
                                        type: string
                                      type:
                                        type: string
                                      user:
                                        type: string
                                    type: object
                                  seccompProfile:
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    required:
                                      - type
                                    type: object
                                  windowsOptions:
                                    properties:
                                      gmsaCredentialSpec:
                                        type: string
                                      gmsaCredentialSpecName:
                                        type: string
                                      hostProcess:
                                        type: boolean
                                      runAsUserName:
                                        type: string
                                    type: object
                                type: object
                              startupProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              stdin:
                                type: boolean
                              stdinOnce:
                                type: boolean
                              terminationMessagePath:
                                type: string
                              terminationMessagePolicy:
                                type: string
                              tty:
                                type: boolean
                              volumeDevices:
                                items:
                                  properties:
                                    devicePath:
                                      type: string
                                    name:
                                      type: string
                                  required:
                                    - devicePath
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - devicePath
                                x-kubernetes-list-type: map
                              volumeMounts:
                                items:
                                  properties:
                                    mountPath:
                                      type: string
                                    mountPropagation:
                                      type: string
                                    name:
                                      type: string
                                    readOnly:
                                      type: boolean
                                    recursiveReadOnly:
                                      type: string
                                    subPath:
                                      type: string
                                    subPathExpr:
                                      type: string
                                  required:
                                    - mountPath
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - mountPath
                                x-kubernetes-list-type: map
                              workingDir:
                                type: string
                            required:
                              - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - name
                          x-kubernetes-list-type: map
                        dnsConfig:
                          properties:
                            nameservers:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            options:
                              items:
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                                type: object
                              type: array
                              x-kubernetes-list-type: atomic
                            searches:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                          type: object
                        dnsPolicy:
                          type: string
                        enableServiceLinks:
                          type: boolean
                        ephemeralContainers:
                          items:
                            properties:
                              args:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              command:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              env:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    value:
                                      type: string
                                    valueFrom:
                                      properties:
                                        configMapKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        fieldRef:
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          required:
                                            - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        fileKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            optional:
                                              default: false
                                              type: boolean
                                            path:
                                              type: string
                                            volumeName:
                                              type: string
                                          required:
                                            - key
                                            - path
                                            - volumeName
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        resourceFieldRef:
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              anyOf:
                                                - type: integer
                                                - type: string
                                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              type: string
                                          required:
                                            - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        secretKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      type: object
                                  required:
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - name
                                x-kubernetes-list-type: map
                              envFrom:
                                items:
                                  properties:
                                    configMapRef:
                                      properties:
                                        name:
                                          default: ""
                                          type: string
                                        optional:
                                          type: boolean
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    prefix:
                                      type: string
                                    secretRef:
                                      properties:
                                        name:
                                          default: ""
                                          type: string
                                        optional:
                                          type: boolean
                                      type: object
                                      x-kubernetes-map-type: atomic
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              image:
                                type: string
                              imagePullPolicy:
                                type: string
                              lifecycle:
                                properties:
                                  postStart:
                                    properties:
                                      exec:
                                        properties:
                                          command:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      httpGet:
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            items:
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                              required:
                                                - name
                                                - value
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          path:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                          scheme:
                                            type: string
                                        required:
                                          - port
                                        type: object
                                      sleep:
                                        properties:
                                          seconds:
                                            format: int64
                                            type: integer
                                        required:
                                          - seconds
                                        type: object
                                      tcpSocket:
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                        required:
                                          - port
                                        type: object
                                    type: object
                                  preStop:
                                    properties:
                                      exec:
                                        properties:
                                          command:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      httpGet:
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            items:
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                              required:
                                                - name
                                                - value
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          path:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                          scheme:
                                            type: string
                                        required:
                                          - port
                                        type: object
                                      sleep:
                                        properties:
                                          seconds:
                                            format: int64
                                            type: integer
                                        required:
                                          - seconds
                                        type: object
                                      tcpSocket:
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                        required:
                                          - port
                                        type: object
                                    type: object
                                  stopSignal:
                                    type: string
                                type: object
                              livenessProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              name:
                                type: string
                              ports:
                                items:
                                  properties:
                                    containerPort:
                                      format: int32
                                      type: integer
                                    hostIP:
                                      type: string
                                    hostPort:
                                      format: int32
                                      type: integer
                                    name:
                                      type: string
                                    protocol:
                                      default: TCP
                                      type: string
                                  required:
                                    - containerPort
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - containerPort
                                  - protocol
                                x-kubernetes-list-type: map
                              readinessProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              resizePolicy:
                                items:
                                  properties:
                                    resourceName:
                                      type: string
                                    restartPolicy:
                                      type: string
                                  required:
                                    - resourceName
                                    - restartPolicy
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              resources:
                                properties:
                                  claims:
                                    items:
                                      properties:
                                        name:
                                          type: string
                                        request:
                                          type: string
                                      required:
                                        - name
                                      type: object
                                    type: array
                                    x-kubernetes-list-map-keys:
                                      - name
                                    x-kubernetes-list-type: map
                                  limits:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                  requests:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                type: object
                              restartPolicy:
                                type: string
                              restartPolicyRules:
                                items:
                                  properties:
                                    action:
                                      type: string
                                    exitCodes:
                                      properties:
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            format: int32
                                            type: integer
                                          type: array
                                          x-kubernetes-list-type: set
                                      required:
                                        - operator
                                      type: object
                                  required:
                                    - action
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              securityContext:
                                properties:
                                  allowPrivilegeEscalation:
                                    type: boolean
                                  appArmorProfile:
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    required:
                                      - type
                                    type: object
                                  capabilities:
                                    properties:
                                      add:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      drop:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  privileged:
                                    type: boolean
                                  procMount:
                                    type: string
                                  readOnlyRootFilesystem:
                                    type: boolean
                                  runAsGroup:
                                    format: int64
                                    type: integer
                                  runAsNonRoot:
                                    type: boolean
                                  runAsUser:
                                    format: int64
                                    type: integer
                                  seLinuxOptions:
                                    properties:
                                      level:
                                        type: string
                                      role:
                                        type: string
                                      type:
                                        type: string
                                      user:
                                        type: string
                                    type: object
                                  seccompProfile:
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    required:
                                      - type
                                    type: object
                                  windowsOptions:
                                    properties:
                                      gmsaCredentialSpec:
                                        type: string
                                      gmsaCredentialSpecName:
                                        type: string
                                      hostProcess:
                                        type: boolean
                                      runAsUserName:
                                        type: string
                                    type: object
                                type: object
                              startupProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              stdin:
                                type: boolean
                              stdinOnce:
                                type: boolean
                              targetContainerName:
                                type: string
                              terminationMessagePath:
                                type: string
                              terminationMessagePolicy:
                                type: string
                              tty:
                                type: boolean
                              volumeDevices:
                                items:
                                  properties:
                                    devicePath:
                                      type: string
                                    name:
                                      type: string
                                  required:
                                    - devicePath
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - devicePath
                                x-kubernetes-list-type: map
                              volumeMounts:
                                items:
                                  properties:
                                    mountPath:
                                      type: string
                                    mountPropagation:
                                      type: string
                                    name:
                                      type: string
                                    readOnly:
                                      type: boolean
                                    recursiveReadOnly:
                                      type: string
                                    subPath:
                                      type: string
                                    subPathExpr:
                                      type: string
                                  required:
                                    - mountPath
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - mountPath
                                x-kubernetes-list-type: map
                              workingDir:
                                type: string
                            required:
                              - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - name
                          x-kubernetes-list-type: map
                        hostAliases:
                          items:
                            properties:
                              hostnames:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              ip:
                                type: string
                            required:
                              - ip
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - ip
                          x-kubernetes-list-type: map
                        hostIPC:
                          type: boolean
                        hostNetwork:
                          type: boolean
                        hostPID:
                          type: boolean
                        hostUsers:
                          type: boolean
                        hostname:
                          type: string
                        hostnameOverride:
                          type: string
                        imagePullSecrets:
                          items:
                            properties:
                              name:
                                default: ""
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          type: array
                          x-kubernetes-list-map-keys:
                            - name
                          x-kubernetes-list-type: map
                        initContainers:
                          items:
                            properties:
                              args:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              command:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              env:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    value:
                                      type: string
                                    valueFrom:
                                      properties:
                                        configMapKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        fieldRef:
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          required:
                                            - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        fileKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            optional:
                                              default: false
                                              type: boolean
                                            path:
                                              type: string
                                            volumeName:
                                              type: string
                                          required:
                                            - key
                                            - path
                                            - volumeName
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        resourceFieldRef:
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              anyOf:
                                                - type: integer
                                                - type: string
                                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              type: string
                                          required:
                                            - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        secretKeyRef:
                                          properties:
                                            key:
                                              type: string
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          required:
                                            - key
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      type: object
                                  required:
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - name
                                x-kubernetes-list-type: map
                              envFrom:
                                items:
                                  properties:
                                    configMapRef:
                                      properties:
                                        name:
                                          default: ""
                                          type: string
                                        optional:
                                          type: boolean
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    prefix:
                                      type: string
                                    secretRef:
                                      properties:
                                        name:
                                          default: ""
                                          type: string
                                        optional:
                                          type: boolean
                                      type: object
                                      x-kubernetes-map-type: atomic
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              image:
                                type: string
                              imagePullPolicy:
                                type: string
                              lifecycle:
                                properties:
                                  postStart:
                                    properties:
                                      exec:
                                        properties:
                                          command:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      httpGet:
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            items:
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                              required:
                                                - name
                                                - value
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          path:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                          scheme:
                                            type: string
                                        required:
                                          - port
                                        type: object
                                      sleep:
                                        properties:
                                          seconds:
                                            format: int64
                                            type: integer
                                        required:
                                          - seconds
                                        type: object
                                      tcpSocket:
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                        required:
                                          - port
                                        type: object
                                    type: object
                                  preStop:
                                    properties:
                                      exec:
                                        properties:
                                          command:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      httpGet:
                                        properties:
                                          host:
                                            type: string
                                          httpHeaders:
                                            items:
                                              properties:
                                                name:
                                                  type: string
                                                value:
                                                  type: string
                                              required:
                                                - name
                                                - value
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          path:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                          scheme:
                                            type: string
                                        required:
                                          - port
                                        type: object
                                      sleep:
                                        properties:
                                          seconds:
                                            format: int64
                                            type: integer
                                        required:
                                          - seconds
                                        type: object
                                      tcpSocket:
                                        properties:
                                          host:
                                            type: string
                                          port:
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            x-kubernetes-int-or-string: true
                                        required:
                                          - port
                                        type: object
                                    type: object
                                  stopSignal:
                                    type: string
                                type: object
                              livenessProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              name:
                                type: string
                              ports:
                                items:
                                  properties:
                                    containerPort:
                                      format: int32
                                      type: integer
                                    hostIP:
                                      type: string
                                    hostPort:
                                      format: int32
                                      type: integer
                                    name:
                                      type: string
                                    protocol:
                                      default: TCP
                                      type: string
                                  required:
                                    - containerPort
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - containerPort
                                  - protocol
                                x-kubernetes-list-type: map
                              readinessProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              resizePolicy:
                                items:
                                  properties:
                                    resourceName:
                                      type: string
                                    restartPolicy:
                                      type: string
                                  required:
                                    - resourceName
                                    - restartPolicy
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              resources:
                                properties:
                                  claims:
                                    items:
                                      properties:
                                        name:
                                          type: string
                                        request:
                                          type: string
                                      required:
                                        - name
                                      type: object
                                    type: array
                                    x-kubernetes-list-map-keys:
                                      - name
                                    x-kubernetes-list-type: map
                                  limits:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                  requests:
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                      x-kubernetes-int-or-string: true
                                    type: object
                                type: object
                              restartPolicy:
                                type: string
                              restartPolicyRules:
                                items:
                                  properties:
                                    action:
                                      type: string
                                    exitCodes:
                                      properties:
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            format: int32
                                            type: integer
                                          type: array
                                          x-kubernetes-list-type: set
                                      required:
                                        - operator
                                      type: object
                                  required:
                                    - action
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              securityContext:
                                properties:
                                  allowPrivilegeEscalation:
                                    type: boolean
                                  appArmorProfile:
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    required:
                                      - type
                                    type: object
                                  capabilities:
                                    properties:
                                      add:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      drop:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  privileged:
                                    type: boolean
                                  procMount:
                                    type: string
                                  readOnlyRootFilesystem:
                                    type: boolean
                                  runAsGroup:
                                    format: int64
                                    type: integer
                                  runAsNonRoot:
                                    type: boolean
                                  runAsUser:
                                    format: int64
                                    type: integer
                                  seLinuxOptions:
                                    properties:
                                      level:
                                        type: string
                                      role:
                                        type: string
                                      type:
                                        type: string
                                      user:
                                        type: string
                                    type: object
                                  seccompProfile:
                                    properties:
                                      localhostProfile:
                                        type: string
                                      type:
                                        type: string
                                    required:
                                      - type
                                    type: object
                                  windowsOptions:
                                    properties:
                                      gmsaCredentialSpec:
                                        type: string
                                      gmsaCredentialSpecName:
                                        type: string
                                      hostProcess:
                                        type: boolean
                                      runAsUserName:
                                        type: string
                                    type: object
                                type: object
                              startupProbe:
                                properties:
                                  exec:
                                    properties:
                                      command:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  failureThreshold:
                                    format: int32
                                    type: integer
                                  grpc:
                                    properties:
                                      port:
                                        format: int32
                                        type: integer
                                      service:
                                        default: ""
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  httpGet:
                                    properties:
                                      host:
                                        type: string
                                      httpHeaders:
                                        items:
                                          properties:
                                            name:
                                              type: string
                                            value:
                                              type: string
                                          required:
                                            - name
                                            - value
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      path:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                      scheme:
                                        type: string
                                    required:
                                      - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    type: integer
                                  successThreshold:
                                    format: int32
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      host:
                                        type: string
                                      port:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        x-kubernetes-int-or-string: true
                                    required:
                                      - port
                                    type: object
                                  terminationGracePeriodSeconds:
                                    format: int64
                                    type: integer
                                  timeoutSeconds:
                                    format: int32
                                    type: integer
                                type: object
                              stdin:
                                type: boolean
                              stdinOnce:
                                type: boolean
                              terminationMessagePath:
                                type: string
                              terminationMessagePolicy:
                                type: string
                              tty:
                                type: boolean
                              volumeDevices:
                                items:
                                  properties:
                                    devicePath:
                                      type: string
                                    name:
                                      type: string
                                  required:
                                    - devicePath
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - devicePath
                                x-kubernetes-list-type: map
                              volumeMounts:
                                items:
                                  properties:
                                    mountPath:
                                      type: string
                                    mountPropagation:
                                      type: string
                                    name:
                                      type: string
                                    readOnly:
                                      type: boolean
                                    recursiveReadOnly:
                                      type: string
                                    subPath:
                                      type: string
                                    subPathExpr:
                                      type: string
                                  required:
                                    - mountPath
                                    - name
                                  type: object
                                type: array
                                x-kubernetes-list-map-keys:
                                  - mountPath
                                x-kubernetes-list-type: map
                              workingDir:
                                type: string
                            required:
                              - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - name
                          x-kubernetes-list-type: map
                        nodeName:
                          type: string
                        nodeSelector:
                          additionalProperties:
                            type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        os:
                          properties:
                            name:
                              type: string
                          required:
                            - name
                          type: object
                        overhead:
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          type: object
                        preemptionPolicy:
                          type: string
                        priority:
                          format: int32
                          type: integer
                        priorityClassName:
                          type: string
                        readinessGates:
                          items:
                            properties:
                              conditionType:
                                type: string
                            required:
                              - conditionType
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                        resourceClaims:
                          items:
                            properties:
                              name:
                                type: string
                              resourceClaimName:
                                type: string
                              resourceClaimTemplateName:
                                type: string
                            required:
                              - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - name
                          x-kubernetes-list-type: map
                        resources:
                          properties:
                            claims:
                              items:
                                properties:
                                  name:
                                    type: string
                                  request:
                                    type: string
                                required:
                                  - name
                                type: object
                              type: array
                              x-kubernetes-list-map-keys:
                                - name
                              x-kubernetes-list-type: map
                            limits:
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              type: object
                          type: object
                        restartPolicy:
                          type: string
                        runtimeClassName:
                          type: string
                        schedulerName:
                          type: string
                        schedulingGates:
                          items:
                            properties:
                              name:
                                type: string
                            required:
                              - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - name
                          x-kubernetes-list-type: map
                        schedulingGroup:
                          properties:
                            podGroupName:
                              type: string
                          type: object
                        securityContext:
                          properties:
                            appArmorProfile:
                              properties:
                                localhostProfile:
                                  type: string
                                type:
                                  type: string
                              required:
                                - type
                              type: object
                            fsGroup:
                              format: int64
                              type: integer
                            fsGroupChangePolicy:
                              type: string
                            runAsGroup:
                              format: int64
                              type: integer
                            runAsNonRoot:
                              type: boolean
                            runAsUser:
                              format: int64
                              type: integer
                            seLinuxChangePolicy:
                              type: string
                            seLinuxOptions:
                              properties:
                                level:
                                  type: string
                                role:
                                  type: string
                                type:
                                  type: string
                                user:
                                  type: string
                              type: object
                            seccompProfile:
                              properties:
                                localhostProfile:
                                  type: string
                                type:
                                  type: string
                              required:
                                - type
                              type: object
                            supplementalGroups:
                              items:
                                format: int64
                                type: integer
                              type: array
                              x-kubernetes-list-type: atomic
                            supplementalGroupsPolicy:
                              type: string
                            sysctls:
                              items:
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                                required:
                                  - name
                                  - value
                                type: object
                              type: array
                              x-kubernetes-list-type: atomic
                            windowsOptions:
                              properties:
                                gmsaCredentialSpec:
                                  type: string
                                gmsaCredentialSpecName:
                                  type: string
                                hostProcess:
                                  type: boolean
                                runAsUserName:
                                  type: string
                              type: object
                          type: object
                        serviceAccount:
                          type: string
                        serviceAccountName:
                          type: string
                        setHostnameAsFQDN:
                          type: boolean
                        shareProcessNamespace:
                          type: boolean
                        subdomain:
                          type: string
                        terminationGracePeriodSeconds:
                          format: int64
                          type: integer
                        tolerations:
                          items:
                            properties:
                              effect:
                                type: string
                              key:
                                type: string
                              operator:
                                type: string
                              tolerationSeconds:
                                format: int64
                                type: integer
                              value:
                                type: string
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                        topologySpreadConstraints:
                          items:
                            properties:
                              labelSelector:
                                properties:
                                  matchExpressions:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        operator:
                                          type: string
                                        values:
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      required:
                                        - key
                                        - operator
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                type: object
                                x-kubernetes-map-type: atomic
                              matchLabelKeys:
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                              maxSkew:
                                format: int32
                                type: integer
                              minDomains:
                                format: int32
                                type: integer
                              nodeAffinityPolicy:
                                type: string
                              nodeTaintsPolicy:
                                type: string
                              topologyKey:
                                type: string
                              whenUnsatisfiable:
                                type: string
                            required:
                              - maxSkew
                              - topologyKey
                              - whenUnsatisfiable
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - topologyKey
                            - whenUnsatisfiable
                          x-kubernetes-list-type: map
                        volumes:
                          items:
                            properties:
                              awsElasticBlockStore:
                                properties:
                                  fsType:
                                    type: string
                                  partition:
                                    format: int32
                                    type: integer
                                  readOnly:
                                    type: boolean
                                  volumeID:
                                    type: string
                                required:
                                  - volumeID
                                type: object
                              azureDisk:
                                properties:
                                  cachingMode:
                                    type: string
                                  diskName:
                                    type: string
                                  diskURI:
                                    type: string
                                  fsType:
                                    default: ext4
                                    type: string
                                  kind:
                                    type: string
                                  readOnly:
                                    default: false
                                    type: boolean
                                required:
                                  - diskName
                                  - diskURI
                                type: object
                              azureFile:
                                properties:
                                  readOnly:
                                    type: boolean
                                  secretName:
                                    type: string
                                  shareName:
                                    type: string
                                required:
                                  - secretName
                                  - shareName
                                type: object
                              cephfs:
                                properties:
                                  monitors:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  path:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretFile:
                                    type: string
                                  secretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  user:
                                    type: string
                                required:
                                  - monitors
                                type: object
                              cinder:
                                properties:
                                  fsType:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  volumeID:
                                    type: string
                                required:
                                  - volumeID
                                type: object
                              configMap:
                                properties:
                                  defaultMode:
                                    format: int32
                                    type: integer
                                  items:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                      required:
                                        - key
                                        - path
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  name:
                                    default: ""
                                    type: string
                                  optional:
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              csi:
                                properties:
                                  driver:
                                    type: string
                                  fsType:
                                    type: string
                                  nodePublishSecretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  readOnly:
                                    type: boolean
                                  volumeAttributes:
                                    additionalProperties:
                                      type: string
                                    type: object
                                required:
                                  - driver
                                type: object
                              downwardAPI:
                                properties:
                                  defaultMode:
                                    format: int32
                                    type: integer
                                  items:
                                    items:
                                      properties:
                                        fieldRef:
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          required:
                                            - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                        resourceFieldRef:
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              anyOf:
                                                - type: integer
                                                - type: string
                                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              type: string
                                          required:
                                            - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      required:
                                        - path
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                type: object
                              emptyDir:
                                properties:
                                  medium:
                                    type: string
                                  sizeLimit:
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    x-kubernetes-int-or-string: true
                                type: object
                              ephemeral:
                                properties:
                                  volumeClaimTemplate:
                                    properties:
                                      metadata:
                                        type: object
                                      spec:
                                        properties:
                                          accessModes:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          dataSource:
                                            properties:
                                              apiGroup:
                                                type: string
                                              kind:
                                                type: string
                                              name:
                                                type: string
                                            required:
                                              - kind
                                              - name
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          dataSourceRef:
                                            properties:
                                              apiGroup:
                                                type: string
                                              kind:
                                                type: string
                                              name:
                                                type: string
                                              namespace:
                                                type: string
                                            required:
                                              - kind
                                              - name
                                            type: object
                                          resources:
                                            properties:
                                              limits:
                                                additionalProperties:
                                                  anyOf:
                                                    - type: integer
                                                    - type: string
                                                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                  x-kubernetes-int-or-string: true
                                                type: object
                                              requests:
                                                additionalProperties:
                                                  anyOf:
                                                    - type: integer
                                                    - type: string
                                                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                  x-kubernetes-int-or-string: true
                                                type: object
                                            type: object
                                          selector:
                                            properties:
                                              matchExpressions:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      items:
                                                        type: string
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required:
                                                    - key
                                                    - operator
                                                  type: object
                                                type: array
                                                x-kubernetes-list-type: atomic
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          storageClassName:
                                            type: string
                                          volumeAttributesClassName:
                                            type: string
                                          volumeMode:
                                            type: string
                                          volumeName:
                                            type: string
                                        type: object
                                    required:
                                      - spec
                                    type: object
                                type: object
                              fc:
                                properties:
                                  fsType:
                                    type: string
                                  lun:
                                    format: int32
                                    type: integer
                                  readOnly:
                                    type: boolean
                                  targetWWNs:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  wwids:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                type: object
                              flexVolume:
                                properties:
                                  driver:
                                    type: string
                                  fsType:
                                    type: string
                                  options:
                                    additionalProperties:
                                      type: string
                                    type: object
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                required:
                                  - driver
                                type: object
                              flocker:
                                properties:
                                  datasetName:
                                    type: string
                                  datasetUUID:
                                    type: string
                                type: object
                              gcePersistentDisk:
                                properties:
                                  fsType:
                                    type: string
                                  partition:
                                    format: int32
                                    type: integer
                                  pdName:
                                    type: string
                                  readOnly:
                                    type: boolean
                                required:
                                  - pdName
                                type: object
                              gitRepo:
                                properties:
                                  directory:
                                    type: string
                                  repository:
                                    type: string
                                  revision:
                                    type: string
                                required:
                                  - repository
                                type: object
                              glusterfs:
                                properties:
                                  endpoints:
                                    type: string
                                  path:
                                    type: string
                                  readOnly:
                                    type: boolean
                                required:
                                  - endpoints
                                  - path
                                type: object
                              hostPath:
                                properties:
                                  path:
                                    type: string
                                  type:
                                    type: string
                                required:
                                  - path
                                type: object
                              image:
                                properties:
                                  pullPolicy:
                                    type: string
                                  reference:
                                    type: string
                                type: object
                              iscsi:
                                properties:
                                  chapAuthDiscovery:
                                    type: boolean
                                  chapAuthSession:
                                    type: boolean
                                  fsType:
                                    type: string
                                  initiatorName:
                                    type: string
                                  iqn:
                                    type: string
                                  iscsiInterface:
                                    default: default
                                    type: string
                                  lun:
                                    format: int32
                                    type: integer
                                  portals:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  targetPortal:
                                    type: string
                                required:
                                  - iqn
                                  - lun
                                  - targetPortal
                                type: object
                              name:
                                type: string
                              nfs:
                                properties:
                                  path:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  server:
                                    type: string
                                required:
                                  - path
                                  - server
                                type: object
                              persistentVolumeClaim:
                                properties:
                                  claimName:
                                    type: string
                                  readOnly:
                                    type: boolean
                                required:
                                  - claimName
                                type: object
                              photonPersistentDisk:
                                properties:
                                  fsType:
                                    type: string
                                  pdID:
                                    type: string
                                required:
                                  - pdID
                                type: object
                              portworxVolume:
                                properties:
                                  fsType:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  volumeID:
                                    type: string
                                required:
                                  - volumeID
                                type: object
                              projected:
                                properties:
                                  defaultMode:
                                    format: int32
                                    type: integer
                                  sources:
                                    items:
                                      properties:
                                        clusterTrustBundle:
                                          properties:
                                            labelSelector:
                                              properties:
                                                matchExpressions:
                                                  items:
                                                    properties:
                                                      key:
                                                        type: string
                                                      operator:
                                                        type: string
                                                      values:
                                                        items:
                                                          type: string
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                    required:
                                                      - key
                                                      - operator
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                matchLabels:
                                                  additionalProperties:
                                                    type: string
                                                  type: object
                                              type: object
                                              x-kubernetes-map-type: atomic
                                            name:
                                              type: string
                                            optional:
                                              type: boolean
                                            path:
                                              type: string
                                            signerName:
                                              type: string
                                          required:
                                            - path
                                          type: object
                                        configMap:
                                          properties:
                                            items:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  mode:
                                                    format: int32
                                                    type: integer
                                                  path:
                                                    type: string
                                                required:
                                                  - key
                                                  - path
                                                type: object
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        downwardAPI:
                                          properties:
                                            items:
                                              items:
                                                properties:
                                                  fieldRef:
                                                    properties:
                                                      apiVersion:
                                                        type: string
                                                      fieldPath:
                                                        type: string
                                                    required:
                                                      - fieldPath
                                                    type: object
                                                    x-kubernetes-map-type: atomic
                                                  mode:
                                                    format: int32
                                                    type: integer
                                                  path:
                                                    type: string
                                                  resourceFieldRef:
                                                    properties:
                                                      containerName:
                                                        type: string
                                                      divisor:
                                                        anyOf:
                                                          - type: integer
                                                          - type: string
                                                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      resource:
                                                        type: string
                                                    required:
                                                      - resource
                                                    type: object
                                                    x-kubernetes-map-type: atomic
                                                required:
                                                  - path
                                                type: object
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          type: object
                                        podCertificate:
                                          properties:
                                            certificateChainPath:
                                              type: string
                                            credentialBundlePath:
                                              type: string
                                            keyPath:
                                              type: string
                                            keyType:
                                              type: string
                                            maxExpirationSeconds:
                                              format: int32
                                              type: integer
                                            signerName:
                                              type: string
                                            userAnnotations:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          required:
                                            - keyType
                                            - signerName
                                          type: object
                                        secret:
                                          properties:
                                            items:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  mode:
                                                    format: int32
                                                    type: integer
                                                  path:
                                                    type: string
                                                required:
                                                  - key
                                                  - path
                                                type: object
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            name:
                                              default: ""
                                              type: string
                                            optional:
                                              type: boolean
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        serviceAccountToken:
                                          properties:
                                            audience:
                                              type: string
                                            expirationSeconds:
                                              format: int64
                                              type: integer
                                            path:
                                              type: string
                                          required:
                                            - path
                                          type: object
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                type: object
                              quobyte:
                                properties:
                                  group:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  registry:
                                    type: string
                                  tenant:
                                    type: string
                                  user:
                                    type: string
                                  volume:
                                    type: string
                                required:
                                  - registry
                                  - volume
                                type: object
                              rbd:
                                properties:
                                  fsType:
                                    type: string
                                  image:
                                    type: string
                                  keyring:
                                    default: /etc/ceph/keyring
                                    type: string
                                  monitors:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  pool:
                                    default: rbd
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  user:
                                    default: admin
                                    type: string
                                required:
                                  - image
                                  - monitors
                                type: object
                              scaleIO:
                                properties:
                                  fsType:
                                    default: xfs
                                    type: string
                                  gateway:
                                    type: string
                                  protectionDomain:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  sslEnabled:
                                    type: boolean
                                  storageMode:
                                    default: ThinProvisioned
                                    type: string
                                  storagePool:
                                    type: string
                                  system:
                                    type: string
                                  volumeName:
                                    type: string
                                required:
                                  - gateway
                                  - secretRef
                                  - system
                                type: object
                              secret:
                                properties:
                                  defaultMode:
                                    format: int32
                                    type: integer
                                  items:
                                    items:
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                      required:
                                        - key
                                        - path
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                  optional:
                                    type: boolean
                                  secretName:
                                    type: string
                                type: object
                              storageos:
                                properties:
                                  fsType:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  secretRef:
                                    properties:
                                      name:
                                        default: ""
                                        type: string
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  volumeName:
                                    type: string
                                  volumeNamespace:
                                    type: string
                                type: object
                              vsphereVolume:
                                properties:
                                  fsType:
                                    type: string
                                  storagePolicyID:
                                    type: string
                                  storagePolicyName:
                                    type: string
                                  volumePath:
                                    type: string
                                required:
                                  - volumePath
                                type: object
                            required:
                              - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                            - name
                          x-kubernetes-list-type: map
                      required:
                        - containers
                      type: object
                  type: object
                type:
                  default: rw
                  description: Service of the cluster that connections go to.
                  enum:
                    - rw
                    - ro
                    - r
                  type: string
              required:
                - cluster
                - pgbouncer
              type: object
            status:
              description: State of the pooler.
              properties:
                error:
                  description: Why the pooler does not work.
                  type: string
                image:
                  description: Image of PgBouncer that is used.
                  type: string
                instances:
                  description: Pods that are running.
                  format: int32
                  type: integer
                phase:
                  description: State in one word.
                  enum:
                    - active
                    - paused
                    - inactive
                    - failed
                  type: string
                phaseReason:
                  description: Why the pooler is in this state.
                  type: string
                secrets:
                  description: Secrets that the pods were started with.
                  properties:
                    clientCA:
                      description: CA that client certificates are checked with.
                      properties:
                        name:
                          description: Name of the Secret.
                          type: string
                        version:
                          description: Resource version of the Secret.
                          type: string
                      type: object
                    clientTLS:
                      description: Certificate shown to clients.
                      properties:
                        name:
                          description: Name of the Secret.
                          type: string
                        version:
                          description: Resource version of the Secret.
                          type: string
                      type: object
                    pgBouncerSecrets:
                      description: Secrets of PgBouncer itself.
                      properties:
                        authQuery:
                          description: User that runs the password query.
                          properties:
                            name:
                              description: Name of the Secret.
                              type: string
                            version:
                              description: Resource version of the Secret.
                              type: string
                          type: object
                      type: object
                    serverCA:
                      description: CA that PostgreSQL's certificate is checked with.
                      properties:
                        name:
                          description: Name of the Secret.
                          type: string
                        version:
                          description: Resource version of the Secret.
                          type: string
                      type: object
                    serverTLS:
                      description: Certificate shown to PostgreSQL.
                      properties:
                        name:
                          description: Name of the Secret.
                          type: string
                        version:
                          description: Resource version of the Secret.
                          type: string
                      type: object
                  type: object
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        scale:
          specReplicasPath: .spec.instances
          statusReplicasPath: .status.instances
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: publications.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: Publication
    listKind: PublicationList
    plural: publications
    singular: publication
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .spec.name
          name: PG Name
          type: string
        - jsonPath: .status.applied
          name: Applied
          type: boolean
        - description: Outcome of the last attempt
          jsonPath: .status.message
          name: Message
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: A publication for logical replication, kept as the object says.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: The publication and the database that it is in.
              properties:
                cluster:
                  description: Cluster in which the object is managed; it cannot be changed later.
                  properties:
                    name:
                      default: ""
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                    - message: cluster reference is immutable after creation
                      rule: self == oldSelf
                dbname:
                  description: Database that is published from.
                  type: string
                  x-kubernetes-validations:
                    - message: dbname is immutable
                      rule: self == oldSelf
                name:
                  description: Name of the publication.
                  type: string
                  x-kubernetes-validations:
                    - message: name is immutable
                      rule: self == oldSelf
                parameters:
                  additionalProperties:
                    type: string
                  description: Parameters of the publication, as in its WITH clause.
                  type: object
                publicationReclaimPolicy:
                  default: retain
                  description: What becomes of the publication when this object is deleted.
                  enum:
                    - delete
                    - retain
                  type: string
                target:
                  description: "What is published: all tables or a list of objects."
                  properties:
                    allTables:
                      description: Publish every table of the database, later ones included.
                      type: boolean
                      x-kubernetes-validations:
                        - message: allTables is immutable
                          rule: self == oldSelf
                    objects:
                      description: Tables and schemas that are published.
                      items:
                        description: One table, or all tables of a schema.
                        properties:
                          table:
                            description: A table.
                            properties:
                              columns:
                                description: Columns that are published; all by default.
                                items:
                                  type: string
                                type: array
                              name:
                                description: Name of the table.
                                type: string
                              only:
                                description: Leave out the tables that inherit from it.
                                type: boolean
                              schema:
                                description: Schema that the table is in.
                                type: string
                            required:
                              - name
                            type: object
                          tablesInSchema:
                            description: Schema whose tables are published, later ones included.
                            type: string
                        type: object
                        x-kubernetes-validations:
                          - message: tablesInSchema and table are mutually exclusive
                            rule: (has(self.tablesInSchema) && !has(self.table)) || (!has(self.tablesInSchema) && has(self.table))
                      maxItems: 100000
                      type: array
                      x-kubernetes-validations:
                        - message: specifying a column list when the publication also publishes tablesInSchema is not supported
                          rule: "!(self.exists(o, has(o.table) && has(o.table.columns)) && self.exists(o, has(o.tablesInSchema)))"
                  type: object
                  x-kubernetes-validations:
                    - message: allTables and objects are mutually exclusive
                      rule: (has(self.allTables) && !has(self.objects)) || (!has(self.allTables) && has(self.objects))
              required:
                - cluster
                - dbname
                - name
                - target
              type: object
            status:
              description: Whether the publication is as wanted.
              properties:
                applied:
                  description: Whether PostgreSQL is as the object says.
                  type: boolean
                message:
                  description: What stood in the way of the last attempt.
                  type: string
                observedGeneration:
                  description: Generation of the object that was last looked at.
                  format: int64
                  type: integer
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: restoredrills.cnpg-ts.dev
spec:
  group: cnpg-ts.dev
  names:
    kind: RestoreDrill
    listKind: RestoreDrillList
    plural: restoredrills
    singular: restoredrill
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .status.phase
          name: Phase
          type: string
        - jsonPath: .status.history[0].result
          name: Result
          type: string
        - jsonPath: .status.history[0].reason
          name: Reason
          type: string
        - jsonPath: .status.lastSuccessTime
          name: Last Success
          type: date
        - jsonPath: .status.nextScheduleTime
          name: Next Run
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: Restores the latest backup of a cluster into a throwaway instance on a schedule, and checks it.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: When to restore which cluster, and what to check.
              properties:
                amcheck:
                  default: Standard
                  description: "How pg_amcheck runs: Thorough adds --heapallindexed and --parent-check."
                  enum:
                    - Standard
                    - Thorough
                    - Skip
                  type: string
                checks:
                  description: SQL checks, which run read-only after pg_amcheck.
                  items:
                    description: One SQL check.
                    properties:
                      database:
                        description: Database to run it in; by default the application database.
                        maxLength: 63
                        minLength: 1
                        type: string
                      expect:
                        description: The single value that the query must return, as text.
                        maxLength: 1024
                        type: string
                      name:
                        description: Name of the check in results.
                        maxLength: 63
                        minLength: 1
                        type: string
                      query:
                        description: One statement, which must succeed; a Boolean result must be true.
                        maxLength: 8192
                        minLength: 1
                        type: string
                      timeoutSeconds:
                        default: 60
                        description: Statement timeout.
                        format: int32
                        maximum: 604800
                        minimum: 1
                        type: integer
                    required:
                      - name
                      - query
                    type: object
                  maxItems: 20
                  type: array
                  x-kubernetes-list-map-keys:
                    - name
                  x-kubernetes-list-type: map
                cluster:
                  description: Cluster that this object belongs to; it cannot be changed later.
                  properties:
                    name:
                      description: Name of the object.
                      type: string
                  required:
                    - name
                  type: object
                  x-kubernetes-validations:
                    - message: cluster reference is immutable after creation
                      rule: self == oldSelf
                immediate:
                  description: Run as soon as there is a backup, before the schedule asks for it.
                  type: boolean
                keepFailed:
                  description: Keep the Job of a failed run, with its log and volumes, for an hour or until the next run.
                  type: boolean
                method:
                  description: Restore only backups of this method.
                  enum:
                    - barmanObjectStore
                    - volumeSnapshot
                    - plugin
                  type: string
                resources:
                  description: CPU and memory of the throwaway instance; by default at most 1 CPU and 1Gi.
                  properties:
                    claims:
                      items:
                        properties:
                          name:
                            type: string
                          request:
                            type: string
                        required:
                          - name
                        type: object
                      type: array
                      x-kubernetes-list-map-keys:
                        - name
                      x-kubernetes-list-type: map
                    limits:
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                      type: object
                    requests:
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                      type: object
                  type: object
                schedule:
                  description: Six fields of cron, seconds first, or a word such as @weekly.
                  maxLength: 256
                  type: string
                  x-kubernetes-validations:
                    - message: schedule needs six fields, seconds first, like "0 0 3 * * 0", or a word like "@weekly"
                      rule: self.matches('^ *(@.+|([^ ]+ +){5}[^ ]+ *)$')
                storageClass:
                  description: StorageClass of the throwaway volumes; by default the cluster's.
                  minLength: 1
                  type: string
                suspend:
                  description: Start no scheduled runs.
                  type: boolean
                timeoutSeconds:
                  default: 14400
                  description: Time limit of a run.
                  format: int32
                  maximum: 604800
                  minimum: 10
                  type: integer
              required:
                - cluster
                - schedule
              type: object
            status:
              description: Results, and what happens next.
              properties:
                conditions:
                  description: What holds for the object at the moment, by type.
                  items:
                    description: One statement about the object.
                    properties:
                      lastTransitionTime:
                        description: When the status last changed.
                        format: date-time
                        type: string
                      message:
                        description: Details for people.
                        maxLength: 32768
                        type: string
                      observedGeneration:
                        description: Generation of the object that the statement is about.
                        format: int64
                        minimum: 0
                        type: integer
                      reason:
                        description: "One word for programs: why the status is what it is."
                        maxLength: 1024
                        minLength: 1
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        type: string
                      status:
                        description: Whether the statement holds.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      type:
                        description: What the statement is about.
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                        type: string
                    required:
                      - lastTransitionTime
                      - message
                      - reason
                      - status
                      - type
                    type: object
                  type: array
                currentRun:
                  description: The run in progress.
                  properties:
                    backup:
                      description: Name of the Backup that it restores.
                      type: string
                    backupId:
                      description: ID of that backup in the archive.
                      type: string
                    deadline:
                      description: When it times out.
                      format: date-time
                      type: string
                    job:
                      description: Name of its Job.
                      type: string
                    number:
                      description: Position among the runs of this drill, from 1.
                      type: integer
                    startedAt:
                      description: When it started.
                      format: date-time
                      type: string
                    trigger:
                      description: What started the run.
                      enum:
                        - Schedule
                        - Request
                      type: string
                  required:
                    - number
                    - trigger
                    - job
                    - startedAt
                    - deadline
                  type: object
                failedRuns:
                  description: Number of runs that failed.
                  type: integer
                history:
                  description: The last ten runs, newest first.
                  items:
                    description: One finished run.
                    properties:
                      backup:
                        description: Name of the Backup that it restores.
                        type: string
                      backupId:
                        description: ID of that backup in the archive.
                        type: string
                      deadline:
                        description: When it times out.
                        format: date-time
                        type: string
                      durationSeconds:
                        description: Time from start to end.
                        type: integer
                      finishedAt:
                        description: When it ended.
                        format: date-time
                        type: string
                      job:
                        description: Name of its Job.
                        type: string
                      message:
                        description: What was verified, or the cause of the failure.
                        type: string
                      number:
                        description: Position among the runs of this drill, from 1.
                        type: integer
                      reason:
                        description: Kind of failure.
                        enum:
                          - RestoreFailed
                          - ReplayFailed
                          - CorruptionFound
                          - AmcheckFailed
                          - CheckFailed
                          - TimedOut
                          - OutOfMemory
                          - Interrupted
                        type: string
                      recoveredLSN:
                        description: WAL position that the recovery reached.
                        type: string
                      recoveredTime:
                        description: Time of the last transaction that was replayed.
                        format: date-time
                        type: string
                      result:
                        description: Whether the backup was restored and passed every check.
                        enum:
                          - Passed
                          - Failed
                        type: string
                      startedAt:
                        description: When it started.
                        format: date-time
                        type: string
                      trigger:
                        description: What started the run.
                        enum:
                          - Schedule
                          - Request
                        type: string
                    required:
                      - number
                      - trigger
                      - job
                      - startedAt
                      - deadline
                      - result
                      - message
                      - finishedAt
                      - durationSeconds
                    type: object
                  type: array
                lastCheckTime:
                  description: Scheduled times up to this one have been run or skipped.
                  format: date-time
                  type: string
                lastRunRequest:
                  description: Value of the annotation cnpg-ts.dev/runRequest that last started a run.
                  type: string
                lastSuccessTime:
                  description: When the last run that passed ended.
                  format: date-time
                  type: string
                message:
                  description: What it waits for, and the remedy.
                  type: string
                nextScheduleTime:
                  description: When the next run is due; in the past while it cannot start.
                  format: date-time
                  type: string
                observedGeneration:
                  description: Generation of the spec that this status is about.
                  format: int64
                  type: integer
                passedRuns:
                  description: Number of runs that passed.
                  type: integer
                phase:
                  description: What the drill is doing.
                  enum:
                    - Scheduled
                    - Waiting
                    - Running
                    - Suspended
                  type: string
                reason:
                  description: One word for what it waits for.
                  type: string
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: scheduledbackups.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: ScheduledBackup
    listKind: ScheduledBackupList
    plural: scheduledbackups
    singular: scheduledbackup
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .status.lastScheduleTime
          name: Last Backup
          type: date
      name: v1
      schema:
        openAPIV3Schema:
          description: Base backups of a cluster, taken again and again on a schedule.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: When to back up what, and how.
              properties:
                backupOwnerReference:
                  default: none
                  description: "Object whose deletion takes the backups with it: none, this one (self) or the cluster."
                  enum:
                    - none
                    - self
                    - cluster
                  type: string
                cluster:
                  description: Cluster that this object belongs to; it cannot be changed later.
                  properties:
                    name:
                      description: Name of the object.
                      type: string
                  required:
                    - name
                  type: object
                  x-kubernetes-validations:
                    - message: cluster reference is immutable after creation
                      rule: self == oldSelf
                immediate:
                  description: Take the first backup at once, before the schedule asks for one.
                  type: boolean
                method:
                  default: barmanObjectStore
                  description: Way in which the backup is taken.
                  enum:
                    - barmanObjectStore
                    - volumeSnapshot
                    - plugin
                  type: string
                online:
                  description: Keep PostgreSQL running during a volume snapshot; the cluster's setting applies by default.
                  type: boolean
                onlineConfiguration:
                  description: How a hot backup by volume snapshot runs.
                  properties:
                    immediateCheckpoint:
                      description: Start with a fast checkpoint instead of waiting for a spread one.
                      type: boolean
                    waitForArchive:
                      default: true
                      description: Wait at the end until the last WAL file of the backup is archived.
                      type: boolean
                  type: object
                pluginConfiguration:
                  description: Plugin that takes the backup, for method plugin.
                  properties:
                    name:
                      description: Name of the plugin.
                      type: string
                    parameters:
                      additionalProperties:
                        type: string
                      description: Parameters passed to the plugin as they are.
                      type: object
                  required:
                    - name
                  type: object
                schedule:
                  description: Six fields of cron, seconds first, or a word such as @daily.
                  type: string
                suspend:
                  description: Take no backups for the time being.
                  type: boolean
                target:
                  description: Instance that takes the backup; the cluster's setting applies by default.
                  enum:
                    - primary
                    - prefer-standby
                  type: string
              required:
                - cluster
                - schedule
              type: object
            status:
              description: How the schedule proceeds.
              properties:
                error:
                  description: Why the last backup could not be started.
                  type: string
                lastCheckTime:
                  description: When the schedule was last looked at.
                  format: date-time
                  type: string
                lastScheduleTime:
                  description: When the last backup was started.
                  format: date-time
                  type: string
                nextScheduleTime:
                  description: When the next backup is due.
                  format: date-time
                  type: string
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/sync-wave: "-2"
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: subscriptions.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: Subscription
    listKind: SubscriptionList
    plural: subscriptions
    singular: subscription
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .spec.cluster.name
          name: Cluster
          type: string
        - jsonPath: .spec.name
          name: PG Name
          type: string
        - jsonPath: .status.applied
          name: Applied
          type: boolean
        - description: Outcome of the last attempt
          jsonPath: .status.message
          name: Message
          type: string
      name: v1
      schema:
        openAPIV3Schema:
          description: A subscription to a publication of another server, kept as the object says.
          properties:
            apiVersion:
              description: Group and version of the schema that the object follows.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: The subscription, the database that it is in and where the data comes from.
              properties:
                cluster:
                  description: Cluster in which the object is managed; it cannot be changed later.
                  properties:
                    name:
                      default: ""
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                    - message: cluster reference is immutable after creation
                      rule: self == oldSelf
                dbname:
                  description: Database that receives the data.
                  type: string
                  x-kubernetes-validations:
                    - message: dbname is immutable
                      rule: self == oldSelf
                externalClusterName:
                  description: External cluster, as named in the Cluster, that publishes the data.
                  type: string
                name:
                  description: Name of the subscription.
                  type: string
                  x-kubernetes-validations:
                    - message: name is immutable
                      rule: self == oldSelf
                parameters:
                  additionalProperties:
                    type: string
                  description: Parameters of the subscription, as in its WITH clause.
                  type: object
                publicationDBName:
                  description: Database that publishes the data; the external cluster's own by default.
                  type: string
                publicationName:
                  description: Publication to subscribe to.
                  type: string
                subscriptionReclaimPolicy:
                  default: retain
                  description: What becomes of the subscription when this object is deleted.
                  enum:
                    - delete
                    - retain
                  type: string
              required:
                - cluster
                - dbname
                - externalClusterName
                - name
                - publicationName
              type: object
            status:
              description: Whether the subscription is as wanted.
              properties:
                applied:
                  description: Whether PostgreSQL is as the object says.
                  type: boolean
                message:
                  description: What stood in the way of the last attempt.
                  type: string
                observedGeneration:
                  description: Generation of the object that was last looked at.
                  format: int64
                  type: integer
              type: object
          required:
            - metadata
            - spec
          type: object
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-manager
  namespace: cnpg-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-manager
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
      - secrets
      - services
    verbs:
      - create
      - delete
      - get
      - list
      - watch
      - patch
      - update
  - apiGroups:
      - ""
    resources:
      - configmaps/status
      - secrets/status
    verbs:
      - get
      - patch
      - update
  - apiGroups:
      - ""
    resources:
      - events
    verbs:
      - create
      - patch
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - persistentvolumeclaims
      - pods
      - pods/exec
    verbs:
      - create
      - delete
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - ""
    resources:
      - pods/status
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - serviceaccounts
    verbs:
      - create
      - get
      - list
      - watch
      - patch
      - update
  - apiGroups:
      - admissionregistration.k8s.io
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
    verbs:
      - get
      - patch
  - apiGroups:
      - apps
    resources:
      - deployments
    verbs:
      - create
      - delete
      - get
      - list
      - watch
      - patch
      - update
  - apiGroups:
      - batch
    resources:
      - jobs
    verbs:
      - create
      - delete
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
      - get
      - list
      - watch
      - update
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - monitoring.coreos.com
    resources:
      - podmonitors
    verbs:
      - create
      - delete
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - create
      - delete
      - get
      - list
      - watch
      - patch
      - update
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - backups
      - clusters
      - databaseroles
      - databases
      - poolers
      - publications
      - scheduledbackups
      - subscriptions
    verbs:
      - create
      - delete
      - get
      - list
      - watch
      - patch
      - update
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - backups/status
      - databases/status
      - publications/status
      - scheduledbackups/status
      - subscriptions/status
    verbs:
      - get
      - patch
      - update
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - clusters/status
      - databaseroles/status
      - failoverquorums/status
      - poolers/status
    verbs:
      - get
      - patch
      - update
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - clusters/finalizers
      - databaseroles/finalizers
      - poolers/finalizers
    verbs:
      - update
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - failoverquorums
    verbs:
      - create
      - delete
      - get
      - list
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - clusterimagecatalogs
      - imagecatalogs
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - rbac.authorization.k8s.io
    resources:
      - rolebindings
      - roles
    verbs:
      - create
      - get
      - list
      - watch
      - patch
      - update
  - apiGroups:
      - snapshot.storage.k8s.io
    resources:
      - volumesnapshots
    verbs:
      - create
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - snapshot.storage.k8s.io
    resources:
      - volumesnapshotclasses
    verbs:
      - get
  - apiGroups:
      - cnpg-ts.dev
    resources:
      - restoredrills
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - cnpg-ts.dev
    resources:
      - restoredrills/status
    verbs:
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-manager-rolebinding
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cnpg-manager
subjects:
  - kind: ServiceAccount
    name: cnpg-manager
    namespace: cnpg-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-database-editor-role
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - databases
    verbs:
      - create
      - delete
      - get
      - list
      - patch
      - update
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - databases/status
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-database-viewer-role
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - databases
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - databases/status
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-publication-editor-role
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - publications
    verbs:
      - create
      - delete
      - get
      - list
      - patch
      - update
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - publications/status
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-publication-viewer-role
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - publications
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - publications/status
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-subscription-editor-role
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - subscriptions
    verbs:
      - create
      - delete
      - get
      - list
      - patch
      - update
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - subscriptions/status
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-subscription-viewer-role
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - subscriptions
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - subscriptions/status
    verbs:
      - get
---
apiVersion: v1
kind: ConfigMap
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  labels:
    cnpg.io/reload: ""
  name: cnpg-default-monitoring
  namespace: cnpg-system
data:
  queries: |
    backends:
      query: |
        SELECT coalesce(datname, '') AS datname
             , coalesce(usename, '') AS usename
             , coalesce(application_name, '') AS application_name
             , state
             , pg_catalog.count(*) AS total
             , coalesce(pg_catalog.max(extract(epoch FROM pg_catalog.now() - xact_start)), 0) AS max_tx_duration_seconds
          FROM pg_catalog.pg_stat_activity
         WHERE state IS NOT NULL AND usename IS NOT NULL
         GROUP BY 1, 2, 3, 4
      metrics:
        - datname: { usage: LABEL, description: "Database the backends are connected to" }
        - usename: { usage: LABEL, description: "Role the backends run as" }
        - application_name: { usage: LABEL, description: "Application the clients name" }
        - state: { usage: LABEL, description: "What the backends do" }
        - total: { usage: GAUGE, description: "Number of backends" }
        - max_tx_duration_seconds: { usage: GAUGE, description: "Age of the oldest transaction among them, in seconds" }

    backends_waiting:
      query: |
        SELECT pg_catalog.count(DISTINCT pid) AS total FROM pg_catalog.pg_locks WHERE NOT granted
      metrics:
        - total: { usage: GAUGE, description: "Number of backends that wait for a lock" }

    pg_database:
      query: |
        SELECT datname
             , pg_catalog.pg_database_size(datname) AS size_bytes
             , pg_catalog.age(datfrozenxid) AS xid_age
             , pg_catalog.mxid_age(datminmxid) AS mxid_age
          FROM pg_catalog.pg_database
         WHERE datallowconn
      metrics:
        - datname: { usage: LABEL, description: "Name of the database" }
        - size_bytes: { usage: GAUGE, description: "Disk space of the database, in bytes" }
        - xid_age: { usage: GAUGE, description: "Transactions since its frozen transaction id" }
        - mxid_age: { usage: GAUGE, description: "Multixacts since its minimum multixact id" }

    pg_postmaster:
      query: |
        SELECT pg_catalog.pg_postmaster_start_time() AS start_time
      metrics:
        - start_time: { usage: GAUGE, description: "When PostgreSQL started, in seconds since the epoch" }

    pg_replication:
      query: |
        SELECT CASE
                 WHEN NOT pg_catalog.pg_is_in_recovery() THEN 0
                 WHEN pg_catalog.pg_last_wal_receive_lsn() = pg_catalog.pg_last_wal_replay_lsn() THEN 0
                 ELSE greatest(0, extract(epoch FROM pg_catalog.now() - pg_catalog.pg_last_xact_replay_timestamp()))
               END AS lag
             , pg_catalog.pg_is_in_recovery() AS in_recovery
             , EXISTS (SELECT FROM pg_catalog.pg_stat_wal_receiver) AS is_wal_receiver_up
             , (SELECT pg_catalog.count(*) FROM pg_catalog.pg_stat_replication) AS streaming_replicas
      metrics:
        - lag: { usage: GAUGE, description: "Seconds by which replay is behind the primary" }
        - in_recovery: { usage: GAUGE, description: "1 on a standby" }
        - is_wal_receiver_up: { usage: GAUGE, description: "1 while a WAL receiver runs" }
        - streaming_replicas: { usage: GAUGE, description: "Number of servers that stream from this one" }

    pg_replication_slots:
      query: |
        SELECT slot_name
             , slot_type
             , coalesce(database, '') AS database
             , active
             , pg_catalog.pg_wal_lsn_diff(
                 CASE WHEN pg_catalog.pg_is_in_recovery() THEN pg_catalog.pg_last_wal_replay_lsn()
                      ELSE pg_catalog.pg_current_wal_lsn() END
               , restart_lsn) AS pg_wal_lsn_diff
          FROM pg_catalog.pg_replication_slots
         WHERE NOT temporary
      metrics:
        - slot_name: { usage: LABEL, description: "Name of the slot" }
        - slot_type: { usage: LABEL, description: "physical or logical" }
        - database: { usage: LABEL, description: "Database of a logical slot" }
        - active: { usage: GAUGE, description: "1 while somebody uses the slot" }
        - pg_wal_lsn_diff: { usage: GAUGE, description: "Bytes of WAL that the slot holds back" }

    pg_stat_archiver:
      predicate_query: |
        SELECT NOT pg_catalog.pg_is_in_recovery()
            OR pg_catalog.current_setting('archive_mode') = 'always'
      query: |
        SELECT archived_count
             , failed_count
             , coalesce(extract(epoch FROM pg_catalog.now() - last_archived_time), -1) AS seconds_since_last_archival
             , coalesce(extract(epoch FROM pg_catalog.now() - last_failed_time), -1) AS seconds_since_last_failure
             , coalesce(extract(epoch FROM last_archived_time), -1) AS last_archived_time
             , coalesce(extract(epoch FROM last_failed_time), -1) AS last_failed_time
             , CASE WHEN last_archived_wal ~ '^[0-9A-F]{24}'
                    THEN ('x' || pg_catalog.substr(last_archived_wal, 9, 16))::bit(64)::bigint ELSE -1 END AS last_archived_wal_start_lsn
             , CASE WHEN last_failed_wal ~ '^[0-9A-F]{24}'
                    THEN ('x' || pg_catalog.substr(last_failed_wal, 9, 16))::bit(64)::bigint ELSE -1 END AS last_failed_wal_start_lsn
             , coalesce(extract(epoch FROM stats_reset), -1) AS stats_reset_time
          FROM pg_catalog.pg_stat_archiver
      metrics:
        - archived_count: { usage: COUNTER, description: "WAL files archived" }
        - failed_count: { usage: COUNTER, description: "Failed attempts to archive a WAL file" }
        - seconds_since_last_archival: { usage: GAUGE, description: "Seconds since a WAL file was archived, -1 when never" }
        - seconds_since_last_failure: { usage: GAUGE, description: "Seconds since archiving failed, -1 when never" }
        - last_archived_time: { usage: GAUGE, description: "When a WAL file was archived last, in seconds since the epoch" }
        - last_failed_time: { usage: GAUGE, description: "When archiving failed last, in seconds since the epoch" }
        - last_archived_wal_start_lsn: { usage: GAUGE, description: "Number of the last archived WAL file, timeline left out" }
        - last_failed_wal_start_lsn: { usage: GAUGE, description: "Number of the last WAL file that failed, timeline left out" }
        - stats_reset_time: { usage: GAUGE, description: "When these counters started, in seconds since the epoch" }

    pg_stat_bgwriter:
      runonserver: "<17.0.0"
      query: |
        SELECT checkpoints_timed
             , checkpoints_req
             , checkpoint_write_time
             , checkpoint_sync_time
             , buffers_checkpoint
             , buffers_clean
             , maxwritten_clean
             , buffers_backend
             , buffers_backend_fsync
             , buffers_alloc
          FROM pg_catalog.pg_stat_bgwriter
      metrics:
        - checkpoints_timed: { usage: COUNTER, description: "Checkpoints started by the clock" }
        - checkpoints_req: { usage: COUNTER, description: "Checkpoints started on request" }
        - checkpoint_write_time: { usage: COUNTER, description: "Milliseconds that checkpoints spent writing" }
        - checkpoint_sync_time: { usage: COUNTER, description: "Milliseconds that checkpoints spent syncing" }
        - buffers_checkpoint: { usage: COUNTER, description: "Buffers written by checkpoints" }
        - buffers_clean: { usage: COUNTER, description: "Buffers written by the background writer" }
        - maxwritten_clean: { usage: COUNTER, description: "Rounds the background writer broke off at its limit" }
        - buffers_backend: { usage: COUNTER, description: "Buffers that backends wrote themselves" }
        - buffers_backend_fsync: { usage: COUNTER, description: "Syncs that backends did themselves" }
        - buffers_alloc: { usage: COUNTER, description: "Buffers allocated" }

    pg_stat_bgwriter_17:
      runonserver: ">=17.0.0"
      name: pg_stat_bgwriter
      query: |
        SELECT buffers_clean
             , maxwritten_clean
             , buffers_alloc
             , extract(epoch FROM stats_reset) AS stats_reset_time
          FROM pg_catalog.pg_stat_bgwriter
      metrics:
        - buffers_clean: { usage: COUNTER, description: "Buffers written by the background writer" }
        - maxwritten_clean: { usage: COUNTER, description: "Rounds the background writer broke off at its limit" }
        - buffers_alloc: { usage: COUNTER, description: "Buffers allocated" }
        - stats_reset_time: { usage: GAUGE, description: "When these counters started, in seconds since the epoch" }

    pg_stat_checkpointer:
      runonserver: ">=17.0.0"
      query: |
        SELECT num_timed AS checkpoints_timed
             , num_requested AS checkpoints_req
             , restartpoints_timed
             , restartpoints_req
             , restartpoints_done
             , write_time
             , sync_time
             , buffers_written
             , extract(epoch FROM stats_reset) AS stats_reset_time
          FROM pg_catalog.pg_stat_checkpointer
      metrics:
        - checkpoints_timed: { usage: COUNTER, description: "Checkpoints started by the clock" }
        - checkpoints_req: { usage: COUNTER, description: "Checkpoints started on request" }
        - restartpoints_timed: { usage: COUNTER, description: "Restart points started by the clock or after a failed attempt" }
        - restartpoints_req: { usage: COUNTER, description: "Restart points asked for" }
        - restartpoints_done: { usage: COUNTER, description: "Restart points performed" }
        - write_time: { usage: COUNTER, description: "Milliseconds spent writing" }
        - sync_time: { usage: COUNTER, description: "Milliseconds spent syncing" }
        - buffers_written: { usage: COUNTER, description: "Buffers written by checkpoints and restart points" }
        - stats_reset_time: { usage: GAUGE, description: "When these counters started, in seconds since the epoch" }

    pg_stat_database:
      query: |
        SELECT coalesce(datname, '') AS datname
             , xact_commit
             , xact_rollback
             , blks_read
             , blks_hit
             , tup_returned
             , tup_fetched
             , tup_inserted
             , tup_updated
             , tup_deleted
             , conflicts
             , temp_files
             , temp_bytes
             , deadlocks
             , blk_read_time
             , blk_write_time
          FROM pg_catalog.pg_stat_database
      metrics:
        - datname: { usage: LABEL, description: "Name of the database, empty for shared objects" }
        - xact_commit: { usage: COUNTER, description: "Transactions committed" }
        - xact_rollback: { usage: COUNTER, description: "Transactions rolled back" }
        - blks_read: { usage: COUNTER, description: "Blocks read from disk" }
        - blks_hit: { usage: COUNTER, description: "Blocks found in the buffer cache" }
        - tup_returned: { usage: COUNTER, description: "Live rows read by scans" }
        - tup_fetched: { usage: COUNTER, description: "Live rows fetched by index" }
        - tup_inserted: { usage: COUNTER, description: "Rows inserted" }
        - tup_updated: { usage: COUNTER, description: "Rows updated" }
        - tup_deleted: { usage: COUNTER, description: "Rows deleted" }
        - conflicts: { usage: COUNTER, description: "Queries cancelled because of recovery" }
        - temp_files: { usage: COUNTER, description: "Temporary files made" }
        - temp_bytes: { usage: COUNTER, description: "Bytes written to temporary files" }
        - deadlocks: { usage: COUNTER, description: "Deadlocks found" }
        - blk_read_time: { usage: COUNTER, description: "Milliseconds that backends spent reading blocks" }
        - blk_write_time: { usage: COUNTER, description: "Milliseconds that backends spent writing blocks" }

    pg_stat_replication:
      primary: true
      query: |
        SELECT coalesce(usename, '') AS usename
             , coalesce(application_name, '') AS application_name
             , coalesce(client_addr::text, '') AS client_addr
             , coalesce(client_port::text, '') AS client_port
             , extract(epoch FROM pg_catalog.min(backend_start)) AS backend_start
             , coalesce(pg_catalog.max(pg_catalog.age(backend_xmin)), 0) AS backend_xmin_age
             , pg_catalog.max(pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_current_wal_lsn(), sent_lsn)) AS sent_diff_bytes
             , pg_catalog.max(pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_current_wal_lsn(), write_lsn)) AS write_diff_bytes
             , pg_catalog.max(pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_current_wal_lsn(), flush_lsn)) AS flush_diff_bytes
             , pg_catalog.max(pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_current_wal_lsn(), replay_lsn)) AS replay_diff_bytes
             , coalesce(pg_catalog.max(extract(epoch FROM write_lag)), 0) AS write_lag_seconds
             , coalesce(pg_catalog.max(extract(epoch FROM flush_lag)), 0) AS flush_lag_seconds
             , coalesce(pg_catalog.max(extract(epoch FROM replay_lag)), 0) AS replay_lag_seconds
          FROM pg_catalog.pg_stat_replication
         GROUP BY 1, 2, 3, 4
      metrics:
        - usename: { usage: LABEL, description: "Role of the standby" }
        - application_name: { usage: LABEL, description: "Name of the standby" }
        - client_addr: { usage: LABEL, description: "Address of the standby" }
        - client_port: { usage: LABEL, description: "Port of the standby" }
        - backend_start: { usage: COUNTER, description: "When it connected, in seconds since the epoch" }
        - backend_xmin_age: { usage: COUNTER, description: "Age of the oldest transaction it still needs" }
        - sent_diff_bytes: { usage: GAUGE, description: "Bytes of WAL not sent to it" }
        - write_diff_bytes: { usage: GAUGE, description: "Bytes of WAL not written by it" }
        - flush_diff_bytes: { usage: GAUGE, description: "Bytes of WAL not flushed by it" }
        - replay_diff_bytes: { usage: GAUGE, description: "Bytes of WAL not replayed by it" }
        - write_lag_seconds: { usage: GAUGE, description: "Seconds until it confirmed the last write" }
        - flush_lag_seconds: { usage: GAUGE, description: "Seconds until it confirmed the last flush" }
        - replay_lag_seconds: { usage: GAUGE, description: "Seconds until it confirmed the last replay" }

    pg_settings:
      query: |
        SELECT name
             , CASE setting WHEN 'on' THEN '1' WHEN 'off' THEN '0' ELSE setting END AS setting
          FROM pg_catalog.pg_settings
         WHERE vartype IN ('integer', 'real', 'bool')
         ORDER BY name
      metrics:
        - name: { usage: LABEL, description: "Name of the setting" }
        - setting: { usage: GAUGE, description: "Its value, 1 and 0 for on and off" }

    pg_extensions:
      target_databases: ["*"]
      query: |
        SELECT pg_catalog.current_database() AS datname
             , e.extname
             , coalesce(a.default_version, '') AS default_version
             , e.extversion AS installed_version
             , a.default_version IS DISTINCT FROM e.extversion AND a.default_version IS NOT NULL AS update_available
          FROM pg_catalog.pg_extension AS e
          LEFT JOIN pg_catalog.pg_available_extensions AS a ON a.name = e.extname
      metrics:
        - datname: { usage: LABEL, description: "Name of the database" }
        - extname: { usage: LABEL, description: "Name of the extension" }
        - default_version: { usage: LABEL, description: "Version that would be installed now" }
        - installed_version: { usage: LABEL, description: "Version that is installed" }
        - update_available: { usage: GAUGE, description: "1 when the two differ" }
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-webhook-service
  namespace: cnpg-system
spec:
  ports:
    - port: 443
      protocol: TCP
      targetPort: 9443
  selector:
    app.kubernetes.io/name: cloudnative-pg
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-mutating-webhook-configuration
webhooks:
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /mutate-postgresql-cnpg-io-v1-backup
        port: 443
    failurePolicy: Fail
    name: mbackup.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - backups
        scope: "*"
    sideEffects: None
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /mutate-postgresql-cnpg-io-v1-cluster
        port: 443
    failurePolicy: Fail
    name: mcluster.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - clusters
        scope: "*"
    sideEffects: None
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /mutate-postgresql-cnpg-io-v1-database
        port: 443
    failurePolicy: Fail
    name: mdatabase.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - databases
        scope: "*"
    sideEffects: None
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /mutate-postgresql-cnpg-io-v1-scheduledbackup
        port: 443
    failurePolicy: Fail
    name: mscheduledbackup.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - scheduledbackups
        scope: "*"
    sideEffects: None
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  name: cnpg-validating-webhook-configuration
webhooks:
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /validate-postgresql-cnpg-io-v1-backup
        port: 443
    failurePolicy: Fail
    name: vbackup.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - backups
        scope: "*"
    sideEffects: None
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /validate-postgresql-cnpg-io-v1-cluster
        port: 443
    failurePolicy: Fail
    name: vcluster.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - clusters
        scope: "*"
    sideEffects: None
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /validate-postgresql-cnpg-io-v1-database
        port: 443
    failurePolicy: Fail
    name: vdatabase.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - databases
        scope: "*"
    sideEffects: None
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /validate-postgresql-cnpg-io-v1-pooler
        port: 443
    failurePolicy: Fail
    name: vpooler.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - poolers
        scope: "*"
    sideEffects: None
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: cnpg-system
        path: /validate-postgresql-cnpg-io-v1-scheduledbackup
        port: 443
    failurePolicy: Fail
    name: vscheduledbackup.cnpg.io
    rules:
      - apiGroups:
          - postgresql.cnpg.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - scheduledbackups
        scope: "*"
    sideEffects: None
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
  labels:
    app.kubernetes.io/name: cloudnative-pg
  name: cnpg-controller-manager
  namespace: cnpg-system
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cloudnative-pg
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cloudnative-pg
    spec:
      containers:
        - args:
            - controller
            - --leader-elect
            - --max-concurrent-reconciles=10
            - --config-map-name=cnpg-controller-manager-config
            - --secret-name=cnpg-controller-manager-config
            - --webhook-port=9443
            - --log-level=info
          command:
            - /manager
          env:
            - name: OPERATOR_IMAGE_NAME
              value: localhost/cnpg-ts:dev
            - name: OPERATOR_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
            - name: MONITORING_QUERIES_CONFIGMAP
              value: cnpg-default-monitoring
          image: localhost/cnpg-ts:dev
          imagePullPolicy: IfNotPresent
          livenessProbe:
            httpGet:
              path: /readyz
              port: 9443
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
          name: manager
          ports:
            - containerPort: 8080
              name: metrics
              protocol: TCP
            - containerPort: 9443
              name: webhook-server
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: 9443
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              cpu: "1"
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 100Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
            runAsGroup: 10001
            runAsNonRoot: true
            runAsUser: 10001
            seccompProfile:
              type: RuntimeDefault
          startupProbe:
            failureThreshold: 30
            httpGet:
              path: /readyz
              port: 9443
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - mountPath: /controller
              name: scratch-data
            - mountPath: /run/secrets/cnpg.io/webhook
              name: webhook-certificates
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: cnpg-manager
      terminationGracePeriodSeconds: 10
      volumes:
        - emptyDir: {}
          name: scratch-data
        - name: webhook-certificates
          secret:
            defaultMode: 420
            optional: true
            secretName: cnpg-webhook-cert
