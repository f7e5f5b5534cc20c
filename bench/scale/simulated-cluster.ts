import { setTimeout as delay } from "node:timers/promises";
import { formatMicroTime } from "../../src/api/micro-time.ts";
import { instanceName } from "../../src/api/names.ts";
import type { PostgresStatus } from "../../src/api/pg-status.ts";
import type { KeyPair } from "../../src/build/certificate-secrets.ts";
import { resources } from "../../src/kube/resources.ts";
import type { KubeApi } from "../../src/ports/kube-api.ts";
import { aStatus, primaryStatus } from "../../test/unit/plan/cluster/fixtures.ts";
import { Endpoints } from "./endpoints.ts";
import type { LeaseRelay } from "./lease-relay.ts";
import { heldLease, namespace } from "./seed.ts";

export const renewalMs = 2_000;

/** What the instance managers of one cluster do as far as the operator can tell: report, renew the Lease, and promote. */
export class SimulatedCluster {
  readonly name: string;
  readonly endpoints: Endpoints;
  /** Instances that take requests and never answer. */
  readonly hanging = new Set<string>();
  renewals = 0;
  readonly #api: KubeApi;
  #primary: string | undefined;
  #timeline = 1;

  constructor(api: KubeApi, name: string, pair: KeyPair) {
    this.#api = api;
    this.name = name;
    this.#primary = instanceName(name, 1);
    this.endpoints = new Endpoints(pair, (instance) => this.#statusOf(instance));
  }

  #statusOf(instance: string): PostgresStatus | undefined {
    if (this.hanging.has(instance)) return undefined;
    const timeLineID = this.#timeline;
    if (instance === this.#primary) return primaryStatus({ timeLineID });
    return aStatus({ timeLineID, isWalReceiverActive: this.#primary !== undefined });
  }

  /** Renews the Lease every period, as a primary does, until the signal comes. */
  async renew(relay: LeaseRelay, signal: AbortSignal): Promise<void> {
    for (let dueAt = performance.now() + Math.random() * renewalMs; !signal.aborted; dueAt += renewalMs) {
      await delay(Math.max(0, dueAt - performance.now()));
      const lease = relay.get(this.name);
      if (!lease || !this.#primary) continue;
      relay.write(heldLease(lease, this.#primary, this.#timeline));
      this.renewals += 1;
    }
  }

  /** Ends the primary as `kubectl delete pod --force` does; gives its name. */
  async killPrimary(): Promise<string> {
    const name = this.#primary ?? "";
    this.#primary = undefined;
    this.endpoints.close(name);
    await this.#api.delete(resources.pods, { namespace, name }, { gracePeriodSeconds: 0 });
    return name;
  }

  async promote(instance: string): Promise<void> {
    this.#primary = instance;
    this.#timeline += 1;
    const body = { status: { currentPrimary: instance, currentPrimaryTimestamp: formatMicroTime(Date.now()) } };
    const key = { namespace, name: this.name };
    await this.#api.patch(resources.clusters, key, { type: "merge", body }, { subresource: "status" });
  }
}
