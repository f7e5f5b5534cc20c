import { secretNames } from "../../api/cluster-facts.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { Secret } from "../../api/generated/kubernetes.ts";
import type { LeafRequest, ObservedCertificate } from "../../build/certificates.ts";
import { inspectAuthority, inspectLeaf, steadyPeriod } from "../../pki/inspect.ts";
import type { ObservedCluster } from "../../plan/cluster/observed.ts";
import { remembered } from "../../runtime/remember.ts";

interface Inspection {
  authority: Secret | undefined;
  period: { fromMs: number; untilMs: number };
  found: ObservedCertificate;
}

// Parsing keys and checking signatures costs more than the rest of a reconcile. A Secret that changes is another object.
const authorityIn = remembered<Secret, ObservedCertificate>(inspectAuthority);
const inspections = { server: new WeakMap<Secret, Inspection>(), client: new WeakMap<Secret, Inspection>() };

/** What the cluster's certificate Secrets hold at this time, by name. */
export function observeCertificates(
  secrets: ObservedCluster["secrets"],
  cluster: Cluster,
  now: number,
): Map<string, ObservedCertificate> {
  const names = secretNames(cluster);
  const serverCa = secrets.get(names.serverCa);
  const clientCa = secrets.get(names.clientCa);
  const authorities = new Map<string, ObservedCertificate>([
    [names.serverCa, serverCa ? authorityIn(serverCa) : { kind: "absent" }],
    [names.clientCa, clientCa ? authorityIn(clientCa) : { kind: "absent" }],
  ]);
  const leaf = (
    name: string,
    signer: Secret | undefined,
    usage: LeafRequest["usage"],
  ): [string, ObservedCertificate] => {
    const found = leafIn(secrets.get(name), signer, usage, now);
    const authority = authorities.get(name);
    if (!authority || found.kind !== "present") return [name, found];
    // A Secret of cert-manager's holds both a leaf and its authority, and the leaf's key signs nothing.
    return [name, { ...found, hasKey: authority.kind === "present" && authority.hasKey }];
  };
  return new Map([
    ...authorities,
    leaf(names.serverTls, serverCa, "server"),
    leaf(names.replicationTls, clientCa, "client"),
    leaf(names.pooler, clientCa, "client"),
  ]);
}

function leafIn(
  secret: Secret | undefined,
  authority: Secret | undefined,
  usage: LeafRequest["usage"],
  now: number,
): ObservedCertificate {
  if (!secret) return { kind: "absent" };
  const known = inspections[usage].get(secret);
  if (known && known.authority === authority && now >= known.period.fromMs && now < known.period.untilMs) {
    return known.found;
  }
  const found = inspectLeaf(secret, authority, usage, now);
  inspections[usage].set(secret, { authority, period: steadyPeriod(secret, authority, now), found });
  return found;
}
