import type { Cluster } from "../../api/generated/cluster.ts";
import type { ClusterImageCatalog } from "../../api/generated/clusterimagecatalog.ts";
import type { ImageCatalog } from "../../api/generated/imagecatalog.ts";
import type {
  Deployment,
  ObjectMeta,
  Role,
  RoleBinding,
  Secret,
  Service,
  ServiceAccount,
} from "../../api/generated/kubernetes.ts";
import type { BuildContext } from "../../build/context.ts";

/** What exists around one Pooler. Its children are whatever has their name, whoever owns it. */
export interface ObservedPooler {
  cluster: Cluster | undefined;
  /** A Cluster has the Pooler's name, and with it the names of its RBAC objects. */
  hasNamesake: boolean;
  /** The catalog that the Pooler refers to. */
  catalog: ImageCatalog | ClusterImageCatalog | undefined;
  /** Resource versions of the Secrets that it needs and that exist, by name. */
  secretVersions: ReadonlyMap<string, string>;
  deployment: Deployment | undefined;
  service: Service | undefined;
  /** The one that `serviceAccountName` names, if it is set. */
  serviceAccount: ServiceAccount | undefined;
  role: Role | undefined;
  roleBinding: RoleBinding | undefined;
  operatorPullSecret: Secret | undefined;
  pullSecret: Secret | undefined;
  /** Whether the API server knows PodMonitors. */
  servesPodMonitors: boolean;
  podMonitor: { metadata: ObjectMeta; spec?: Record<string, unknown> } | undefined;
  context: BuildContext;
}
