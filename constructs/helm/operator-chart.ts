import type { Service, ValidatingWebhookConfiguration } from "../../src/api/generated/kubernetes.ts";
import { operatorDefinitions } from "../crds/index.ts";
import { imageName } from "../install/images.ts";
import { Operator } from "../operator/operator.ts";
import type { HelmChart } from "./chart-files.ts";
import {
  commonValues,
  type Draft,
  isCrd,
  podOf,
  preamble,
  renderObject,
  splitTag,
  synthesize,
  templateDeployment,
} from "./release.ts";
import { literal, optional, value } from "./template.ts";

const image = 'printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion)';
const names = { "cnpg-manager": "$fullname", "cnpg-manager-rolebinding": "$fullname" };
const webhookPort = "webhook-server";

/** The Helm chart of the operator, from the construct `Operator`. */
export function operatorChart(): HelmChart {
  const defaultImage = imageName("cnpg-ts", {});
  const options = { image: defaultImage, createNamespace: false, podMonitor: true, deletionProtection: true };
  const drafts = synthesize((chart) => new Operator(chart, "operator", options));
  const webhook = { create: true, failurePolicy: "Fail" };
  const values = {
    image: { ...splitTag(defaultImage), pullPolicy: "IfNotPresent" },
    instanceManagerImage: "",
    ...structuredClone(commonValues(drafts)),
    config: {
      create: true,
      name: "cnpg-controller-manager-config",
      data: {},
      maxConcurrentReconciles: 10,
      clusterWide: true,
      secret: false,
    },
    webhook: { port: 9443, mutating: webhook, validating: webhook },
    service: { port: 443 },
    rbac: { create: true, aggregateClusterRoles: false },
    monitoring: {
      podMonitorEnabled: false,
      podMonitorAdditionalLabels: {},
      podMonitorRelabelings: [],
      podMonitorMetricRelabelings: [],
    },
    monitoringQueriesConfigMap: {
      name: "cnpg-default-monitoring",
      ...(drafts.find(({ kind }) => kind === "ConfigMap")?.["data"] as object),
    },
  };
  const documents = [...drafts.filter((it) => !isCrd(it)).map(render), settings(), ...userRoles()];
  return {
    name: "cnpg-ts",
    description: "The cnpg-ts operator for PostgreSQL, compatible with CloudNativePG",
    values,
    schemas: {
      "config.data": { type: "object", additionalProperties: { type: "string" } },
      "config.clusterWide": { enum: [true] },
      "config.secret": { enum: [false] },
    },
    crds: drafts.filter(isCrd),
    template: preamble("cloudnative-pg") + documents.join(""),
    image,
  };
}

function render(draft: Draft): string {
  switch (draft.kind) {
    case "Deployment":
      return renderDeployment(draft);
    case "MutatingWebhookConfiguration":
      return renderWebhooks(draft, ".Values.webhook.mutating");
    case "ValidatingWebhookConfiguration":
      return renderWebhooks(draft, ".Values.webhook.validating");
    case "Service": {
      const [port] = (draft as unknown as Service).spec?.ports ?? [];
      const ports = [{ ...port, name: webhookPort, port: value(".Values.service.port"), targetPort: webhookPort }];
      return renderObject({ ...draft, spec: { selector: value("$selector"), ports } }, names);
    }
    case "ConfigMap":
      return renderObject(
        { ...draft, data: { queries: value(".Values.monitoringQueriesConfigMap.queries") } },
        { [draft.metadata.name]: ".Values.monitoringQueriesConfigMap.name" },
      );
    case "PodMonitor":
      return renderPodMonitor(draft);
    default:
      return renderObject(draft, names);
  }
}

function renderDeployment(draft: Draft): string {
  const { container } = podOf(draft);
  const port = container.ports?.find(({ name }) => name === webhookPort);
  Object.assign(port as object, { containerPort: value(".Values.webhook.port") });
  for (const probe of [container.startupProbe, container.livenessProbe, container.readinessProbe]) {
    Object.assign(probe?.httpGet as object, { port: webhookPort });
  }
  templateDeployment(draft, {
    image,
    env: {
      OPERATOR_IMAGE_NAME: `.Values.instanceManagerImage | default (${image})`,
      MONITORING_QUERIES_CONFIGMAP: ".Values.monitoringQueriesConfigMap.name",
    },
    flags: {
      "--max-concurrent-reconciles": ".Values.config.maxConcurrentReconciles",
      "--config-map-name": ".Values.config.name",
      "--secret-name": ".Values.config.name",
      "--webhook-port": ".Values.webhook.port",
    },
    // The operator reads its settings once, at start.
    podAnnotations: 'merge (dict "checksum/config" (toJson .Values.config.data | sha256sum)) .Values.podAnnotations',
  });
  return renderObject(draft, names);
}

function renderWebhooks(draft: Draft, values: string): string {
  const service = { namespace: value("$namespace"), port: value(".Values.service.port") };
  const webhooks = (draft as unknown as ValidatingWebhookConfiguration).webhooks?.map((it) => ({
    ...it,
    failurePolicy: value(`${values}.failurePolicy`),
    clientConfig: { service: { ...it.clientConfig.service, ...service } },
  }));
  return renderObject({ ...draft, webhooks }, names, [`${values}.create`]);
}

function renderPodMonitor(draft: Draft): string {
  const values = ".Values.monitoring.podMonitor";
  const endpoint = {
    ...(draft["spec"] as { podMetricsEndpoints: object[] }).podMetricsEndpoints[0],
    relabelings: optional(`${values}Relabelings`),
    metricRelabelings: optional(`${values}MetricRelabelings`),
  };
  return renderObject(
    { ...draft, spec: { selector: { matchLabels: value("$selector") }, podMetricsEndpoints: [endpoint] } },
    { [draft.metadata.name]: "$fullname" },
    [`${values}Enabled`],
    `${values}AdditionalLabels`,
  );
}

/** The settings go where CloudNativePG's chart has them, so that an upgrade keeps the ConfigMap. */
function settings(): string {
  const metadata = { name: value(".Values.config.name"), namespace: "of the release" };
  const draft = { apiVersion: "v1", kind: "ConfigMap", metadata, data: optional(".Values.config.data") };
  return renderObject(draft, names, [".Values.config.create"]);
}

/** The roles for users that CloudNativePG's chart has: an upgrade would otherwise delete them from under their bindings. */
function userRoles(): string[] {
  const plurals = (group: string): string[] =>
    operatorDefinitions.filter(({ spec }) => spec.group === group).map(({ spec }) => spec.names.plural);
  const resources = [...plurals("postgresql.cnpg.io"), "clusters/status"].sort();
  const role = (suffix: string, verbs: string[], into: string[]): string => {
    const labels = Object.fromEntries(into.map((it) => [`rbac.authorization.k8s.io/aggregate-to-${it}`, "true"]));
    const draft = {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRole",
      metadata: { name: value(`printf "%s-${suffix}" $fullname`) },
      rules: [
        { apiGroups: ["postgresql.cnpg.io"], resources, verbs },
        { apiGroups: ["cnpg-ts.dev"], resources: plurals("cnpg-ts.dev"), verbs },
      ],
    };
    return renderObject(draft, names, [], `(ternary ${literal(labels)} (dict) .Values.rbac.aggregateClusterRoles)`);
  };
  return [
    role("view", ["get", "list", "watch"], ["view", "edit", "admin"]),
    role("edit", ["create", "delete", "deletecollection", "patch", "update"], ["edit", "admin"]),
  ];
}
