{{- /* Generated from the constructs by "npm run synth". Do not edit. */}}
{{- $name := .Values.nameOverride | default "cloudnative-pg" | trunc 63 | trimSuffix "-" }}
{{- $derived := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) }}
{{- $fullname := .Values.fullnameOverride | default $derived | trunc 63 | trimSuffix "-" }}
{{- $namespace := .Values.namespaceOverride | default .Release.Namespace }}
{{- $account := .Values.serviceAccount.name | default (ternary $fullname "default" .Values.serviceAccount.create) }}
{{- $selector := dict "app.kubernetes.io/name" $name "app.kubernetes.io/instance" .Release.Name }}
{{- $given := list }}
{{- range .Values.additionalEnv }}{{ $given = append $given .name }}{{ end }}
{{- if and (.Values.serviceAccount.create) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account | toJson }}
  namespace: {{ $namespace | toJson }}
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $fullname | toJson }}
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $fullname | toJson }}
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $fullname | toJson }}
subjects:
  - kind: ServiceAccount
    name: {{ $account | toJson }}
    namespace: {{ $namespace | toJson }}
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cnpg-database-editor-role
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cnpg-database-viewer-role
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cnpg-publication-editor-role
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cnpg-publication-viewer-role
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cnpg-subscription-editor-role
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cnpg-subscription-viewer-role
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Values.monitoringQueriesConfigMap.name | toJson }}
  namespace: {{ $namespace | toJson }}
  labels: {{ merge (fromJson `{"cnpg.io/reload":""}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
data:
  queries: {{ .Values.monitoringQueriesConfigMap.queries | toJson }}
---
apiVersion: v1
kind: Service
metadata:
  name: cnpg-webhook-service
  namespace: {{ $namespace | toJson }}
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector: {{ $selector | toJson }}
  ports:
    - port: {{ .Values.service.port | toJson }}
      protocol: TCP
      targetPort: webhook-server
      name: webhook-server
{{- if and (.Values.webhook.mutating.create) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: cnpg-mutating-webhook-configuration
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
webhooks:
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: {{ $namespace | toJson }}
        path: /mutate-postgresql-cnpg-io-v1-backup
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.mutating.failurePolicy | toJson }}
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
        namespace: {{ $namespace | toJson }}
        path: /mutate-postgresql-cnpg-io-v1-cluster
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.mutating.failurePolicy | toJson }}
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
        namespace: {{ $namespace | toJson }}
        path: /mutate-postgresql-cnpg-io-v1-database
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.mutating.failurePolicy | toJson }}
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
        namespace: {{ $namespace | toJson }}
        path: /mutate-postgresql-cnpg-io-v1-scheduledbackup
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.mutating.failurePolicy | toJson }}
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
{{- end }}
{{- if and (.Values.webhook.validating.create) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: cnpg-validating-webhook-configuration
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
webhooks:
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: cnpg-webhook-service
        namespace: {{ $namespace | toJson }}
        path: /validate-postgresql-cnpg-io-v1-backup
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.validating.failurePolicy | toJson }}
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
        namespace: {{ $namespace | toJson }}
        path: /validate-postgresql-cnpg-io-v1-cluster
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.validating.failurePolicy | toJson }}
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
        namespace: {{ $namespace | toJson }}
        path: /validate-postgresql-cnpg-io-v1-database
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.validating.failurePolicy | toJson }}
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
        namespace: {{ $namespace | toJson }}
        path: /validate-postgresql-cnpg-io-v1-pooler
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.validating.failurePolicy | toJson }}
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
        namespace: {{ $namespace | toJson }}
        path: /validate-postgresql-cnpg-io-v1-scheduledbackup
        port: {{ .Values.service.port | toJson }}
    failurePolicy: {{ .Values.webhook.validating.failurePolicy | toJson }}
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
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $fullname | toJson }}
  namespace: {{ $namespace | toJson }}
  labels: {{ merge (fromJson `{"app.kubernetes.io/name":"cloudnative-pg"}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  replicas: {{ .Values.replicaCount | toJson }}
  selector:
    matchLabels: {{ $selector | toJson }}
  template:
    metadata:
      labels: {{ merge (dict) $selector .Values.podLabels (fromJson `{"app.kubernetes.io/name":"cloudnative-pg"}`) | toJson }}
      {{- with merge (dict "checksum/config" (toJson .Values.config.data | sha256sum)) .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      containers:
        - args:
            - controller
            - --leader-elect
            - {{ printf "--max-concurrent-reconciles=%v" .Values.config.maxConcurrentReconciles | toJson }}
            - {{ printf "--config-map-name=%v" .Values.config.name | toJson }}
            - {{ printf "--secret-name=%v" .Values.config.name | toJson }}
            - {{ printf "--webhook-port=%v" .Values.webhook.port | toJson }}
            - {{ printf "--log-level=%v" .Values.logLevel | toJson }}
            {{- range .Values.additionalArgs }}
            - {{ . | toJson }}
            {{- end }}
          command:
            - /manager
          env:
            {{- if not (has "OPERATOR_IMAGE_NAME" $given) }}
            - name: OPERATOR_IMAGE_NAME
              {{- with .Values.instanceManagerImage | default (printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion)) }}
              value: {{ toJson . }}
              {{- end }}
            {{- end }}
            {{- if not (has "OPERATOR_NAMESPACE" $given) }}
            - name: OPERATOR_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
            {{- end }}
            {{- if not (has "MONITORING_QUERIES_CONFIGMAP" $given) }}
            - name: MONITORING_QUERIES_CONFIGMAP
              {{- with .Values.monitoringQueriesConfigMap.name }}
              value: {{ toJson . }}
              {{- end }}
            {{- end }}
            {{- range (tpl (toYaml .Values.additionalEnv) . | fromYamlArray) }}
            - {{ . | toJson }}
            {{- end }}
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | toJson }}
          imagePullPolicy: {{ .Values.image.pullPolicy | toJson }}
          livenessProbe:
            httpGet:
              path: /readyz
              port: webhook-server
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
          name: manager
          ports:
            - containerPort: 8080
              name: metrics
              protocol: TCP
            - containerPort: {{ .Values.webhook.port | toJson }}
              name: webhook-server
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: webhook-server
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ .Values.resources | default (fromJson `{"limits":{"cpu":"1","memory":"512Mi"},"requests":{"cpu":"100m","memory":"100Mi"}}`) | toJson }}
          {{- with .Values.containerSecurityContext }}
          securityContext: {{ toJson . }}
          {{- end }}
          startupProbe:
            failureThreshold: 30
            httpGet:
              path: /readyz
              port: webhook-server
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - mountPath: /controller
              name: scratch-data
            - mountPath: /run/secrets/cnpg.io/webhook
              name: webhook-certificates
      {{- with .Values.podSecurityContext }}
      securityContext: {{ toJson . }}
      {{- end }}
      serviceAccountName: {{ $account | toJson }}
      terminationGracePeriodSeconds: 10
      volumes:
        - emptyDir: {}
          name: scratch-data
        - name: webhook-certificates
          secret:
            defaultMode: 420
            optional: true
            secretName: cnpg-webhook-cert
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ toJson . }}
      {{- end }}
      {{- with .Values.hostNetwork }}
      hostNetwork: {{ toJson . }}
      {{- end }}
      {{- with .Values.dnsPolicy }}
      dnsPolicy: {{ toJson . }}
      {{- end }}
  {{- with .Values.updateStrategy }}
  strategy: {{ toJson . }}
  {{- end }}
{{- if and (.Values.monitoring.podMonitorEnabled) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $fullname | toJson }}
  namespace: {{ $namespace | toJson }}
  labels: {{ merge (fromJson `{"app.kubernetes.io/name":"cloudnative-pg"}`) $selector .Values.monitoring.podMonitorAdditionalLabels | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector:
    matchLabels: {{ $selector | toJson }}
  podMetricsEndpoints:
    - port: metrics
      {{- with .Values.monitoring.podMonitorRelabelings }}
      relabelings: {{ toJson . }}
      {{- end }}
      {{- with .Values.monitoring.podMonitorMetricRelabelings }}
      metricRelabelings: {{ toJson . }}
      {{- end }}
{{- end }}
{{- if and (.Values.config.create) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Values.config.name | toJson }}
  namespace: {{ $namespace | toJson }}
  labels: {{ merge (fromJson `{}`) $selector | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- with .Values.config.data }}
data: {{ toJson . }}
{{- end }}
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s-view" $fullname | toJson }}
  labels: {{ merge (fromJson `{}`) $selector (ternary (fromJson `{"rbac.authorization.k8s.io/aggregate-to-view":"true","rbac.authorization.k8s.io/aggregate-to-edit":"true","rbac.authorization.k8s.io/aggregate-to-admin":"true"}`) (dict) .Values.rbac.aggregateClusterRoles) | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - backups
      - clusterimagecatalogs
      - clusters
      - clusters/status
      - databaseroles
      - databases
      - failoverquorums
      - imagecatalogs
      - poolers
      - publications
      - scheduledbackups
      - subscriptions
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - cnpg-ts.dev
    resources:
      - restoredrills
    verbs:
      - get
      - list
      - watch
{{- end }}
{{- if and (.Values.rbac.create) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s-edit" $fullname | toJson }}
  labels: {{ merge (fromJson `{}`) $selector (ternary (fromJson `{"rbac.authorization.k8s.io/aggregate-to-edit":"true","rbac.authorization.k8s.io/aggregate-to-admin":"true"}`) (dict) .Values.rbac.aggregateClusterRoles) | toJson }}
  {{- with merge (fromJson `{}`) .Values.commonAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
rules:
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - backups
      - clusterimagecatalogs
      - clusters
      - clusters/status
      - databaseroles
      - databases
      - failoverquorums
      - imagecatalogs
      - poolers
      - publications
      - scheduledbackups
      - subscriptions
    verbs:
      - create
      - delete
      - deletecollection
      - patch
      - update
  - apiGroups:
      - cnpg-ts.dev
    resources:
      - restoredrills
    verbs:
      - create
      - delete
      - deletecollection
      - patch
      - update
{{- end }}
