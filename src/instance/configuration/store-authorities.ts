import type { Cluster } from "../../api/generated/cluster.ts";
import { findExternalCluster } from "../../postgres/conninfo.ts";
import type { InstanceContext } from "../instance-context.ts";
import { type SecretReader, secretText } from "../kube/secret-reader.ts";

/** Which file holds the CA of which in-tree object store (reference: instance manager §2.2). */
function authorityFiles(cluster: Cluster) {
  const { backup, replica } = cluster.spec;
  const source = replica?.source === undefined ? undefined : findExternalCluster(cluster, replica.source);
  return [
    { file: "backup-barman-ca.crt", reference: backup?.barmanObjectStore?.endpointCA },
    { file: "restore-barman-ca.crt", reference: source?.barmanObjectStore?.endpointCA },
  ];
}

/**
 * Writes the CAs of the in-tree object stores. Our own engine reads their Secrets; the files are for people who call Barman's tools
 * in a pod whose image brings them. What cannot be read leaves the file as it is.
 */
export async function refreshStoreAuthorities(
  context: InstanceContext,
  cluster: Cluster,
  secrets: SecretReader,
  signal: AbortSignal,
): Promise<void> {
  for (const { file, reference } of authorityFiles(cluster)) {
    if (!reference) continue;
    const read = await secrets.read(reference.name, signal);
    const text = read.kind === "found" ? secretText(read.secret, reference.key) : undefined;
    if (text !== undefined) await context.files.writeAtomic(`${context.paths.certificates}/${file}`, text, 0o600);
  }
}
