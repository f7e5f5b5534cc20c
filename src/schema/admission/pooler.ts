import type { Pooler } from "../../api/generated/pooler.ts";
import { pgbouncerName } from "../../api/pooler.ts";
import { pauseLimitWarnings } from "../../api/pooler-pause.ts";
import { type FieldIssue, invalid, required } from "./field-issue.ts";
import { pgbouncerParameters } from "./pgbouncer-parameters.ts";
import { when } from "./rule.ts";
import { isValidationDisabled, validationWarnings } from "./warnings.ts";

/** What is wrong with a Pooler. */
export function validatePooler(pooler: Pooler): FieldIssue[] {
  if (isValidationDisabled(pooler)) return [];
  const cluster = pooler.spec.cluster?.name ?? "";
  return [
    ...checkPgbouncer(pooler),
    ...when(cluster === "", invalid("spec.cluster.name", cluster, "must specify a cluster name")),
    ...when(
      cluster !== "" && pooler.metadata.name === cluster,
      invalid("metadata.name", cluster, "the pooler resource cannot have the same name of a cluster"),
    ),
  ];
}

/** Warnings about a Pooler. */
export function poolerWarnings(pooler: Pooler): string[] {
  const { pgbouncer, cluster, monitoring } = pooler.spec;
  const quote = (text: string | undefined) => JSON.stringify(text ?? "");
  const deprecated = [
    monitoring?.enablePodMonitor,
    monitoring?.podMonitorRelabelings,
    monitoring?.podMonitorMetricRelabelings,
  ].some(Boolean);
  return [
    ...validationWarnings(pooler),
    ...pauseLimitWarnings(pooler),
    ...ignoredFieldWarnings(pooler),
    ...(isManual(pooler)
      ? [
          `The operator won't handle the Pooler ${quote(pooler.metadata.name)} integration with the Cluster ` +
            `${quote(cluster.name)} (${quote(pooler.metadata.namespace)}). Manually configure it as described in the docs.`,
        ]
      : []),
    ...(pgbouncer?.authQuerySecret ? ["The .spec.pgbouncer.authQuerySecret field has been deprecated"] : []),
    ...(deprecated
      ? [
          "spec.monitoring is deprecated and will be removed in a future release. " +
            "Create a PodMonitor of your own for the pooler's pods",
        ]
      : []),
  ];
}

/** Fields that the operator, or another field, overrides. */
function ignoredFieldWarnings({ metadata, spec: { template, serviceTemplate, pgbouncer } }: Pooler): string[] {
  const bootstrap = template?.spec?.initContainers?.find((it) => it.name === "bootstrap-controller");
  const image = template?.spec?.containers?.find((it) => it.name === pgbouncerName)?.image;
  const imageWins = "the container pgbouncer in spec.template has an image";
  const isOther = (name: string | undefined) => Boolean(name) && name !== metadata.name;
  const fields: [given: unknown, path: string, why: string][] = [
    [image && pgbouncer?.image, "pgbouncer.image", imageWins],
    [image && pgbouncer?.imageCatalogRef, "pgbouncer.imageCatalogRef", imageWins],
    [isOther(template?.metadata?.name), "template.metadata.name", "pods are named after the Pooler"],
    [template?.spec?.serviceAccountName, "template.spec.serviceAccountName", "use spec.serviceAccountName"],
    [template?.spec?.serviceAccount, "template.spec.serviceAccount", "use spec.serviceAccountName"],
    [
      bootstrap?.image || bootstrap?.command,
      "template.spec.initContainers",
      "bootstrap-controller runs the operator's image and command",
    ],
    [isOther(serviceTemplate?.metadata?.name), "serviceTemplate.metadata.name", "the Service has the Pooler's name"],
    [serviceTemplate?.spec?.selector, "serviceTemplate.spec.selector", "the Service selects the Pooler's pods"],
  ];
  return fields.filter(([given]) => given).map(([, path, why]) => `spec.${path} is overridden: ${why}`);
}

function checkPgbouncer(pooler: Pooler): FieldIssue[] {
  const { pgbouncer, monitoring } = pooler.spec;
  if (!pgbouncer) return [invalid("spec.pgbouncer", null, "required pgbouncer configuration")];
  const { authQuery, authQuerySecret, parameters = {}, clientTLSSecret, serverTLSSecret } = pgbouncer;
  const path = "spec.pgbouncer";
  return [
    ...when(
      Boolean(authQuerySecret?.name) && !authQuery,
      invalid(`${path}.authQuery`, authQuery ?? "", "must specify an auth query when providing an auth query secret"),
    ),
    ...when(
      Boolean(authQuery) && !authQuerySecret?.name && !serverTLSSecret?.name,
      invalid(
        `${path}.authQuerySecret.name`,
        authQuerySecret?.name ?? "",
        "must specify an existing auth query secret when providing an auth query secret",
      ),
    ),
    ...Object.keys(parameters)
      .filter((name) => !pgbouncerParameters.has(name))
      .map((name) => invalid(`${path}.parameters`, name, "Invalid or reserved parameter")),
    ...when(
      Boolean(monitoring?.tls?.enabled && monitoring.enablePodMonitor) && !clientTLSSecret?.name,
      required(
        `${path}.clientTLSSecret`,
        "clientTLSSecret is required when spec.monitoring.tls.enabled is true and spec.monitoring.enablePodMonitor " +
          "is true: Prometheus verifies the certificate under the pooler's own name",
      ),
    ),
  ];
}

function isManual({ spec }: Pooler): boolean {
  const { authQuery, authQuerySecret, serverTLSSecret } = spec.pgbouncer ?? {};
  return Boolean(authQuery || authQuerySecret?.name || serverTLSSecret?.name);
}
