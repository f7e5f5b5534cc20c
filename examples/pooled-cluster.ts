// # A cluster behind PgBouncer, wired into an application
//
// The pooler holds the application's queries during a switchover or a rolling update, so that none of them fails.
import { type App, Chart, Size } from "cdk8s";
import { Deployment } from "cdk8s-plus-28";
import { Cluster } from "../constructs/index.ts";

export function pooledCluster(app: App, image = "registry.example.com/shop/api:1.0"): void {
  const chart = new Chart(app, "pooled", { namespace: "default" });
  const db = new Cluster(chart, "shop", {
    instances: 3,
    storage: Size.gibibytes(20),
    spec: { primaryUpdateMethod: "switchover" },
  });
  const pooler = db.addPooler("pooler", {
    instances: 2,
    poolMode: "transaction",
    parameters: { max_client_conn: 1000, default_pool_size: 20 },
  });
  new Deployment(chart, "api").addContainer({ image, envVariables: db.connectionFor({ via: pooler }).env });
}
