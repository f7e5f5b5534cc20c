import { setTimeout as sleep } from "node:timers/promises";
import { nodeAddresses } from "../../local/cluster/addresses.ts";
import type { Lease } from "../../src/api/generated/kubernetes.ts";
import { parseLeaseVoters } from "../../src/api/lease-voters.ts";
import { freezeApiServer } from "../e2e/support/control-plane.ts";
import { getObject, kubectl } from "../e2e/support/kubectl.ts";
import { waitFor } from "../e2e/support/wait.ts";
import { type Fault, nothing } from "./fault.ts";
import { deleteByForce, renewPod } from "./in-instance.ts";

/** Faults of what PostgreSQL has to live without for a time. */
export const controlPlaneFaults: Readonly<Record<string, Fault>> = {
  "api-server-slow": {
    about: "for a minute the API server answers only every 3 s",
    holdSeconds: 0,
    controlPlane: true,
    survived: true,
    make: async () => {
      for (const end = Date.now() + 60_000; Date.now() < end; await sleep(200)) await freezeApiServer(3_000);
      return nothing;
    },
  },
  "api-server-away": {
    about: "the API server is frozen for two minutes",
    holdSeconds: 0,
    controlPlane: true,
    survived: true,
    make: async () => {
      await freezeApiServer(120_000);
      return nothing;
    },
  },
  "api-server-away-degraded": {
    about: "the API server is frozen for two minutes, with a standby Pending and a custom replication certificate",
    holdSeconds: 0,
    scene: "certificate",
    controlPlane: true,
    survived: true,
    make: async ({ cluster, primary, standbys: [standby = primary] }) => {
      const { name: node } = nodeAddresses(standby.node);
      const uncordon = () => kubectl(["uncordon", node]);
      await kubectl(["cordon", node]);
      try {
        await renewPod(cluster.namespace, standby.name);
        await waitFor(`${standby.name} to lose its vote`, 120_000, async () => {
          const lease = await getObject<Lease>(cluster.namespace, "lease", cluster.name);
          return lease && parseLeaseVoters(lease)?.voters.includes(standby.name) === false;
        });
        await freezeApiServer(120_000);
      } catch (error) {
        await uncordon();
        throw error;
      }
      return uncordon;
    },
  },
  "operator-killed": {
    about: "the operator's and the primary's pods are force-deleted together",
    holdSeconds: 0,
    controlPlane: true,
    make: async ({ cluster, primary }) => {
      await Promise.all([
        deleteByForce("cnpg-system", "-l", "app.kubernetes.io/name=cloudnative-pg"),
        deleteByForce(cluster.namespace, primary.name),
      ]);
      return nothing;
    },
  },
};
