import { ApiObject } from "cdk8s";
import type { Construct } from "constructs";
import type { Cluster as ClusterObject } from "../../src/api/generated/cluster.ts";
import { defaultBootstrap } from "../../src/schema/admission/default-bootstrap.ts";

/** A Cluster construct's manifest as it stands now, with its patches and the application database's default names. */
export function currentManifest(cluster: Construct): ClusterObject {
  const manifest = ApiObject.of(cluster).toJson() as ClusterObject;
  defaultBootstrap(manifest.spec);
  return manifest;
}

/** The Cluster constructs that have the `restoreDrill` prop. */
export const drilledClusters: WeakSet<object> = new WeakSet();
