import type { Cluster } from "../../api/generated/cluster.ts";
import type { ObservedControlData } from "../../plan/cluster/observed.ts";
import { wantsControlData } from "../../plan/cluster/replica-cluster.ts";
import { askForText, callsTo, type InstanceCallOptions, observeControlData } from "../instances/instance-calls.ts";

/** How long the archiving of one segment may take, in milliseconds: the store may be slow, and nobody waits for it but a person. */
const archiveLimitMs = 120_000;

/** What a demotion needs from the primary that has been stopped (reference: cluster controller §6.8). */
export interface DemotedPrimary {
  /** Its control data when the next step needs them; `undefined` else. */
  observe(cluster: Cluster, signal: AbortSignal): Promise<ObservedControlData | undefined>;
  /** Has it archive the segment in which it stopped, and makes sure that it was the one of this name. */
  archivePartialWal(cluster: Cluster, instance: string, wal: string, signal: AbortSignal): Promise<void>;
}

/** Talks to the demoted primary by the client that the status calls use. */
export function createDemotedPrimary(options: InstanceCallOptions): DemotedPrimary {
  return {
    async observe(cluster, signal) {
      const instance = wantsControlData(cluster);
      if (instance === undefined) return undefined;
      return await observeControlData(callsTo(options, cluster, instance), signal);
    },

    async archivePartialWal(cluster, instance, wal, signal) {
      const request = { method: "POST", path: "/pg/archive/partial", timeoutMs: archiveLimitMs } as const;
      const archived = await askForText(callsTo(options, cluster, instance), request, signal);
      if (archived === wal) return;
      throw new Error(`${instance} archived ${archived} as its last segment, but stopped in ${wal}`);
    },
  };
}
