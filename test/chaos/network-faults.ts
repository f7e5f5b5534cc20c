import { network } from "../../local/cluster/addresses.ts";
import { ports } from "../../src/api/constants.ts";
import { healthConditionType } from "../../src/api/health-conditions.ts";
import { waitFor } from "../e2e/support/wait.ts";
import type { Fault, PlacedInstance, Scene } from "./fault.ts";
import { dropPackets } from "./packet-filter.ts";

const addresses = (instances: readonly PlacedInstance[]) => instances.map(({ address }) => address);

/** Partitions between pods, made where the one side of them runs; what is not named goes on. */
export const networkFaults: Readonly<Record<string, Fault>> = {
  "api-server-unreachable": {
    about: "the primary's node is partitioned from the API server only, for 20 s",
    holdSeconds: 20,
    survived: true,
    make: ({ primary }) => dropPackets(primary.node, { to: [network.controlPlane], port: network.apiPort }),
  },
  "primary-cut-from-standbys": {
    about: "the primary is partitioned from the standbys only, for 30 s",
    holdSeconds: 30,
    make: ({ primary, standbys }) =>
      dropPackets(
        primary.node,
        { from: [primary.address], to: addresses(standbys) },
        { from: addresses(standbys), to: [primary.address] },
      ),
  },
  "primary-unheard": {
    about: "packets from the primary to the standbys are dropped for 30 s",
    holdSeconds: 30,
    make: ({ primary, standbys }) => dropPackets(primary.node, { from: [primary.address], to: addresses(standbys) }),
  },
  "primary-deaf": {
    about: "packets from the standbys to the primary are dropped for 30 s",
    holdSeconds: 30,
    make: ({ primary, standbys }) => dropPackets(primary.node, { from: addresses(standbys), to: [primary.address] }),
  },
  "primary-alone-with-clients": {
    about: "the primary is partitioned from the standbys and the API server for 40 s, but not from its clients",
    holdSeconds: 40,
    make: cutOffButForClients,
  },
  "peer-ports-closed": {
    about: "port 8000 of the standbys is blocked for the primary, until PeersUnreachable is reported",
    holdSeconds: 0,
    survived: true,
    make: ({ primary, standbys }) =>
      dropPackets(primary.node, { from: [primary.address], to: addresses(standbys), port: ports.status }),
    goesOn: ({ cluster }) =>
      waitFor("the condition PeersUnreachable", 90_000, async () => {
        const { status } = await cluster.get();
        return status?.conditions?.some(({ type }) => type === healthConditionType("PeersUnreachable"));
      }).then(() => undefined),
  },
  "standby-cut-off": {
    about: "one standby is partitioned from the other instances for 30 s",
    holdSeconds: 30,
    make: ({ primary, standbys: [standby, ...others] }) => {
      if (!standby) throw new Error("there is no standby to cut off");
      const rest = addresses([primary, ...others]);
      return dropPackets(standby.node, { from: [standby.address], to: rest }, { from: rest, to: [standby.address] });
    },
  },
  "operator-cut-from-primary": {
    about: "the operator is partitioned from the primary for 30 s",
    holdSeconds: 30,
    make: ({ primary, operators }) =>
      dropPackets(primary.node, { from: [primary.address], to: operators }, { from: operators, to: [primary.address] }),
  },
};

/** Cuts the primary off from the standbys and the API server; resolves with what ends that. */
export function cutOffButForClients({ primary, standbys }: Scene): Promise<() => Promise<unknown>> {
  return dropPackets(
    primary.node,
    { from: [primary.address], to: addresses(standbys) },
    { from: addresses(standbys), to: [primary.address] },
    { from: [primary.address], to: [network.controlPlane], port: network.apiPort },
  );
}
