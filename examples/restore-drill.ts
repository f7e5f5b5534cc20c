// # A cluster whose backups are restored and checked every night
//
// It needs what archived-cluster.ts needs. The alerts need the Prometheus Operator, and the operator's own PodMonitor.
import { type App, Chart, Cron, Duration } from "cdk8s";
import { Cluster, ClusterAlerts, ObjectStore } from "../constructs/index.ts";

export function drilledCluster(app: App): Chart {
  const chart = new Chart(app, "restore-drill", { namespace: "shop" });
  const store = ObjectStore.s3(chart, "archive", { bucket: "backups", credentials: "archive-keys" });
  const cluster = new Cluster(chart, "orders", {
    instances: 3,
    storage: "20Gi",
    monitoring: true,
    backup: { store, schedule: Cron.schedule({ hour: "1", minute: "0" }) },
    restoreDrill: {
      schedule: Cron.schedule({ hour: "4", minute: "0" }),
      timeout: Duration.hours(2),
      checks: [
        { name: "recent orders", query: "SELECT max(placed_at) > now() - interval '1 day' FROM orders" },
        { name: "no negative totals", query: "SELECT count(*) FROM orders WHERE total < 0", expect: "0" },
      ],
    },
  });
  new ClusterAlerts(chart, "alerts", { cluster });
  return chart;
}
