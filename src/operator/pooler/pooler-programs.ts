import type { Pooler } from "../../api/generated/pooler.ts";
import { poolerSecretNames } from "../../api/pooler.ts";
import { poolerPullSecretName } from "../../build/pooler/access.ts";
import type { Clock } from "../../ports/clock.ts";
import type { KubeObject, Store } from "../../ports/kube-api.ts";
import type { Logger } from "../../ports/logger.ts";
import { createController } from "../../runtime/controller.ts";
import type { Metrics } from "../../runtime/metrics.ts";
import type { Runnable } from "../../runtime/runnable.ts";
import { createWorkQueue } from "../../runtime/work-queue.ts";
import { keyOf } from "../cache/references.ts";
import { untilAborted } from "../startup/until-aborted.ts";
import { createPoolerReconciler, type PoolerOptions } from "./pooler-controller.ts";

/** The controller of Poolers with what wakes it, for the leader only. */
export function createPoolerPrograms(
  options: PoolerOptions & { clock: Clock; logger: Logger; metrics: Metrics },
): Runnable[] {
  const { clock, logger, metrics } = options;
  const name = "pooler";
  const queue = createWorkQueue({ name, clock, metrics: metrics.forQueue(name) });
  const reconcile = createPoolerReconciler(options);
  return [
    {
      name: "pooler watches",
      async run(stop) {
        const stops = subscribe(options, (key) => queue.add(key));
        await untilAborted(stop);
        for (const each of stops) each();
      },
    },
    createController({ name, queue, reconcile, logger, clock, metrics: metrics.forController(name, 1) }),
  ];
}

function subscribe({ stores, context }: PoolerOptions, enqueue: (key: string) => void): (() => void)[] {
  const wake = (namespace: string | undefined, concerns: (pooler: Pooler) => boolean) => {
    for (const pooler of stores.poolers.list(namespace).filter(concerns)) enqueue(keyOf(pooler));
  };
  const usesSecret = (pooler: Pooler, name: string | undefined) => {
    const cluster = stores.clusters.get({ namespace: pooler.metadata.namespace ?? "", name: pooler.spec.cluster.name });
    return [...Object.values(poolerSecretNames(pooler, cluster)), poolerPullSecretName(pooler)].includes(name);
  };
  const { poolers, poolerDeployments, services, serviceAccounts, roles, roleBindings } = stores;
  const sameName = [poolers, poolerDeployments, services, serviceAccounts, roles, roleBindings] as Store<KubeObject>[];
  const catalogs = [stores.imageCatalogs, stores.clusterImageCatalogs] as Store<KubeObject>[];
  wake(undefined, () => true);
  return [
    ...sameName.map((store) =>
      store.subscribe(({ object }) => {
        const { namespace = "", name = "" } = object.metadata;
        if (poolers.get({ namespace, name })) enqueue(keyOf(object));
      }),
    ),
    ...catalogs.map((store) =>
      store.subscribe(({ object: { metadata } }) =>
        wake(metadata.namespace, ({ spec }) => spec.pgbouncer.imageCatalogRef?.name === metadata.name),
      ),
    ),
    stores.secrets.subscribe(({ object: { metadata } }) => {
      const isSource = metadata.namespace === context.operatorNamespace && metadata.name === context.pullSecretName;
      wake(isSource ? undefined : metadata.namespace, (pooler) => isSource || usesSecret(pooler, metadata.name));
    }),
    stores.clusters.subscribe((event) => {
      const { namespace, name, generation, uid } = event.object.metadata;
      const before = event.type === "updated" ? event.previous?.metadata : undefined;
      if (before?.generation === generation && before?.uid === uid) return;
      wake(namespace, ({ spec, metadata }) => spec.cluster.name === name || metadata.name === name);
    }),
  ];
}
