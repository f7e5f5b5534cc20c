// # A cluster whose major version is one number
//
// Apply it with 17, then with 18: the operator converts the data in place. Each version archives into a folder of its own, so the
// backups of 17 stay as they are. See docs/guide/major-upgrade.md, and examples/archived-cluster.ts for the Secret.
import { type App, Chart } from "cdk8s";
import { Cluster, ImageCatalog, ObjectStore } from "../constructs/index.ts";

export function upgradableCluster(app: App, major: 17 | 18): void {
  const chart = new Chart(app, "major-upgrade", { namespace: "default" });
  const images = [17, 18].map((it) => ({
    major: it,
    image: `ghcr.io/cloudnative-pg/postgresql:${it}-standard-trixie`,
  }));
  const catalog = new ImageCatalog(chart, "postgresql", { spec: { images } });
  const store = ObjectStore.s3(chart, "archive", { bucket: "backups", credentials: "archive-keys" });
  new Cluster(chart, "orders", {
    instances: 3,
    storage: "20Gi",
    imageCatalog: { catalog, major },
    backup: { store, serverName: `orders-pg${major}` },
  });
}
