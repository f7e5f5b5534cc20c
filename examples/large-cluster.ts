// # A cluster whose volumes grow, and whose new replicas start from snapshots
//
// It needs a CSI driver with volume expansion and snapshots. On the local Kubernetes both classes are called csi-loop.
import { type App, Chart, Cron, Size } from "cdk8s";
import { Cluster } from "../constructs/index.ts";

export function largeCluster(app: App, className = "csi-loop"): Chart {
  const chart = new Chart(app, "large-cluster", { namespace: "shop" });
  const cluster = new Cluster(chart, "events", {
    instances: 2,
    storage: { size: "2Gi", storageClass: className },
    walStorage: { size: "1Gi", storageClass: className },
    volumeGrowth: {
      storage: { max: Size.gibibytes(20) },
      // WAL can fill a volume within minutes, so it grows earlier and by more.
      walStorage: { threshold: 70, step: "100%", max: "8Gi" },
    },
    // With a `backup` store too, replicas can also use snapshots whose WAL the primary no longer has.
    spec: { backup: { volumeSnapshot: { className } } },
  });
  cluster.addBackupSchedule("snapshots", { schedule: Cron.daily(), spec: { method: "volumeSnapshot" } });
  return chart;
}
