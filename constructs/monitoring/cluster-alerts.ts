import { ApiObject, Chart } from "cdk8s";
import { Construct } from "constructs";
import { checkOptions, forObject } from "../base/prop-error.ts";
import { localName, namespaceOf, type Reference } from "../base/values.ts";
import { drilledClusters } from "../cluster/facts.ts";
import { type AlertOptions, alertKeys, buildRules } from "./alert-rules.ts";

export interface ClusterAlertsProps extends AlertOptions {
  /** The cluster, or the name of one that is defined elsewhere. It has to be scraped: see its `monitoring` prop. */
  readonly cluster: Reference;
  /** @default - the cluster's namespace, else the chart's */
  readonly namespace?: string;
  /** Labels of the PrometheusRule, for the `ruleSelector` of your Prometheus. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** The alerts of one cluster, as a PrometheusRule of the Prometheus Operator. */
export class ClusterAlerts extends Construct {
  /** The object in the synthesized output. */
  readonly apiObject: ApiObject;

  constructor(scope: Construct, id: string, props: ClusterAlertsProps) {
    super(scope, id);
    this.apiObject = forObject("ClusterAlerts", id, () => {
      const keys = { ...alertKeys, cluster: true, namespace: true, labels: true } as const;
      checkOptions("props", props, { keys, required: ["cluster"], example: "{ cluster }" });
      const namespace = props.namespace ?? namespaceOf(props.cluster) ?? Chart.of(this).namespace;
      const name = localName("cluster", props.cluster, namespace);
      const expectRestoreDrill = props.expectRestoreDrill ?? drilledClusters.has(props.cluster as object);
      return new ApiObject(this, "Resource", {
        apiVersion: "monitoring.coreos.com/v1",
        kind: "PrometheusRule",
        metadata: { name: `${name}-alerts`, ...(namespace && { namespace }), labels: { ...props.labels } },
        spec: { groups: [buildRules({ name, namespace }, { ...props, expectRestoreDrill })] },
      });
    });
  }
}
