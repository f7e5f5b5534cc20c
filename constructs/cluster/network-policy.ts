import { ApiObject, Lazy } from "cdk8s";
import { ports } from "../../src/api/constants.ts";
import { labels } from "../../src/api/labels.ts";
import type { CustomResource } from "../base/custom-resource.ts";
import { checkOptions, PropError } from "../base/prop-error.ts";
import { namespaceOf } from "../base/values.ts";

/** Pods by namespace and labels, or an address range. */
export interface PeerSelector {
  /** Namespace of the pods. @default - the cluster's */
  readonly namespace?: string;
  /** Labels of the pods. @default - every pod of the namespace */
  readonly labels?: Readonly<Record<string, string>>;
  /** An address range instead of pods, such as `"10.0.0.0/8"`. */
  readonly cidr?: string;
}

/** Who may connect: a selector, or a cdk8s-plus workload, `Pods`, `Namespaces` or `NetworkPolicyIpBlock` of any version. */
export type Peer = PeerSelector | { toNetworkPolicyPeerConfig(): object };

/** Ingress to the cluster's pods. Egress is not restricted. */
export interface NetworkPolicyOptions {
  /** Clients that may connect to PostgreSQL; `allowFrom()` adds more. @default - none */
  readonly allowFrom?: readonly Peer[];
  /** Who may scrape metrics. @default - pods of every namespace */
  readonly allowMetricsFrom?: readonly Peer[];
  /** Namespace that the operator runs in. @default cnpg-system */
  readonly operatorNamespace?: string;
}

/** What cdk8s-plus says of a peer; the same in all its versions. */
interface PlusPeer {
  readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] };
  readonly podSelector?: {
    readonly labelSelector: { _toKube(): object };
    readonly namespaces?: { readonly labelSelector?: { _toKube(): object }; readonly names?: readonly string[] };
  };
}

const namespaceLabel = "kubernetes.io/metadata.name";

/** The NetworkPolicy of one cluster. It selects instances, Jobs and poolers, which all carry the cluster's label. */
export class ClusterNetworkPolicy {
  readonly #clients: object[] = [];
  readonly #metricsPorts = new Set<number>([ports.metrics]);

  constructor(cluster: CustomResource, options: NetworkPolicyOptions, ownLabels: object | undefined) {
    checkOptions("networkPolicy", options, {
      keys: { allowFrom: true, allowMetricsFrom: true, operatorNamespace: true },
      example: "true or { allowFrom: [deployment] }",
    });
    this.allowFrom("networkPolicy.allowFrom", options.allowFrom ?? []);
    const members = { matchLabels: { [labels.cluster]: cluster.name } };
    const operator = toPeers("networkPolicy", [
      { namespace: options.operatorNamespace ?? "cnpg-system", labels: { [labels.appName]: "cloudnative-pg" } },
    ]);
    const scrapers = options.allowMetricsFrom
      ? toPeers("networkPolicy.allowMetricsFrom", options.allowMetricsFrom)
      : [{ namespaceSelector: {} }];
    const produce = (): object[] => [
      // Instances ask each other on the status port before a failover and when the API server is unreachable.
      ...rule([{ podSelector: members }, ...operator], [ports.postgres, ports.status]),
      ...rule(this.#clients, [ports.postgres]),
      ...rule(scrapers, [...this.#metricsPorts]),
    ];
    const namespace = namespaceOf(cluster);
    new ApiObject(cluster, "NetworkPolicy", {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: cluster.name, ...(namespace && { namespace }), labels: { ...ownLabels } },
      spec: { podSelector: members, policyTypes: ["Ingress"], ingress: Lazy.any({ produce }) },
    });
  }

  allowFrom(prop: string, peers: readonly Peer[]): void {
    this.#clients.push(...toPeers(prop, peers));
  }

  allowPoolerMetrics(): void {
    this.#metricsPorts.add(ports.poolerMetrics);
  }
}

/** A rule without peers would admit everybody, so none is written. */
function rule(from: readonly object[], numbers: readonly number[]): object[] {
  return from.length > 0 ? [{ from, ports: numbers.map((port) => ({ port, protocol: "TCP" })) }] : [];
}

function toPeers(prop: string, peers: readonly Peer[]): object[] {
  if (!Array.isArray(peers)) throw new PropError(prop, "must be a list, like [deployment]");
  return peers.flatMap((peer) =>
    typeof peer?.toNetworkPolicyPeerConfig === "function"
      ? fromPlus(peer.toNetworkPolicyPeerConfig())
      : [fromSelector(prop, peer)],
  );
}

function fromSelector(prop: string, peer: PeerSelector): object {
  const example = '{ namespace: "shop", labels: { app: "api" } } or { cidr: "10.0.0.0/8" }';
  checkOptions(prop, peer, { keys: { namespace: true, labels: true, cidr: true }, example });
  const selectsPods = Boolean(peer.namespace || peer.labels);
  if (selectsPods === Boolean(peer.cidr))
    throw new PropError(prop, `needs either pods or a range. Write it like ${example}`);
  if (peer.cidr) return { ipBlock: { cidr: peer.cidr } };
  return {
    namespaceSelector: peer.namespace ? { matchLabels: { [namespaceLabel]: peer.namespace } } : undefined,
    podSelector: Object.keys(peer.labels ?? {}).length > 0 ? { matchLabels: { ...peer.labels } } : {},
  };
}

function fromPlus({ ipBlock, podSelector: pods }: PlusPeer): object[] {
  if (ipBlock) return [{ ipBlock: { cidr: ipBlock.cidr, except: ipBlock.except } }];
  if (!pods) return [];
  const podSelector = pods.labelSelector._toKube();
  if (!pods.namespaces) return [{ podSelector }];
  const selector: { matchLabels?: object } = pods.namespaces.labelSelector?._toKube() ?? {};
  const { names = [] } = pods.namespaces;
  if (names.length === 0) return [{ podSelector, namespaceSelector: selector }];
  return names.map((name) => ({
    podSelector,
    namespaceSelector: { ...selector, matchLabels: { ...selector.matchLabels, [namespaceLabel]: name } },
  }));
}
