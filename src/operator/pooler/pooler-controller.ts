import { poolerIdentity } from "../../api/pooler.ts";
import { patchStatus } from "../../kube/patch-status.ts";
import { resources } from "../../kube/resources.ts";
import type { PoolerAction } from "../../plan/pooler/children.ts";
import { planPooler, refused } from "../../plan/pooler/plan-pooler.ts";
import type { EventSink } from "../../ports/event-sink.ts";
import { isKubeError, type KubeApi } from "../../ports/kube-api.ts";
import type { ControllerOptions } from "../../runtime/controller.ts";
import { resourceTypeOf } from "../cluster/resource-types.ts";
import { observePooler, type PoolerObserverOptions } from "./observe.ts";

export interface PoolerOptions extends PoolerObserverOptions {
  events: EventSink;
}

/** How soon a reconcile that lost a race is repeated. */
const conflictPauseMs = 100;

/** One reconcile of one Pooler. The status comes last, so that pods may read each Secret that it names. */
export function createPoolerReconciler(options: PoolerOptions): ControllerOptions["reconcile"] {
  const { api, stores, events } = options;
  return async (queued, signal, { logger }) => {
    const [namespace = "", name = ""] = queued.split("/");
    const key = { namespace, name };
    const pooler = stores.poolers.get(key);
    if (!pooler || pooler.metadata.deletionTimestamp) return {};
    let plan = planPooler(pooler, await observePooler(options, pooler, signal));
    try {
      for (const action of plan.actions) {
        await execute(api, action, signal);
        logger.info("Wrote an object of the pooler", { action: action.kind, kind: action.object.kind });
      }
    } catch (error) {
      if (!isKubeError(error)) throw error;
      if (error.namespaceTerminating) return {};
      if (["conflict", "alreadyExists"].includes(error.kind)) return { requeueAfterMs: conflictPauseMs };
      if (error.kind !== "invalid" && error.kind !== "forbidden") throw error;
      plan = refused(plan, error.message);
    }
    const { status, warning, requeueAfterMs } = plan;
    try {
      const request = { signal, current: pooler };
      stores.poolers.observeWrite(await patchStatus(api, resources.poolers, key, (it) => ({ ...it, status }), request));
    } catch (error) {
      if (isKubeError(error, "notFound")) return {};
      throw error;
    }
    if (warning && status.phaseReason !== pooler.status?.phaseReason) {
      const event = { type: "Warning", reason: warning, message: status.phaseReason ?? "" } as const;
      events.record({ ...poolerIdentity(pooler), namespace }, event);
    }
    return requeueAfterMs === undefined ? {} : { requeueAfterMs };
  };
}

function execute(api: KubeApi, { kind, object }: PoolerAction, signal: AbortSignal): Promise<unknown> {
  const type = resourceTypeOf(object);
  const { namespace = "", name = "", uid = "" } = object.metadata;
  switch (kind) {
    case "create":
      return api.create(type, object, { signal });
    case "update":
      return api.update(type, object, { signal });
    case "patch":
      return api.patch(type, { namespace, name }, { type: "merge", body: object }, { signal });
    case "delete":
      return api.delete(type, { namespace, name }, { signal, uid });
  }
}
