import { App, Duration, Testing } from "cdk8s";
import { expect, it } from "vitest";
import { Cluster, ClusterAlerts } from "../../../constructs/index.ts";
import { drilledCluster } from "../../../examples/restore-drill.ts";

const backup = { store: "archive" };

function synth(props) {
  const chart = Testing.chart();
  new ClusterAlerts(chart, "alerts", { cluster: new Cluster(chart, "db", { storage: "1Gi", ...props }) });
  App.of(chart).synthYaml();
  return Object.fromEntries(Testing.synth(chart).map((it) => [it.kind, it]));
}

it("one prop adds a weekly drill, makes its absence an alert, and leaves the Cluster as it is", () => {
  const [plain, drilled] = [synth({ backup }), synth({ backup, restoreDrill: true })];
  expect(plain).not.toHaveProperty("RestoreDrill");
  expect(drilled.Cluster).toEqual(plain.Cluster);
  expect(drilled.RestoreDrill).toEqual({
    apiVersion: "cnpg-ts.dev/v1",
    kind: "RestoreDrill",
    metadata: { name: "db-drill" },
    spec: { cluster: { name: "db" }, schedule: "0 0 3 * * 0", immediate: true },
  });
  const overdue = ({ PrometheusRule }) =>
    PrometheusRule.spec.groups[0].rules.find((it) => it.alert === "CnpgRestoreDrillOverdue").expr;
  expect(overdue(drilled)).toContain("absent(");
  expect(overdue(plain)).not.toContain("absent(");
});

it("synthesizes the example", () => {
  const drill = Testing.synth(drilledCluster(Testing.app())).find((it) => it.kind === "RestoreDrill");
  expect(drill).toMatchObject({
    metadata: { namespace: "shop", name: "orders-drill" },
    spec: { schedule: "0 0 4 * * *", timeoutSeconds: 7200, checks: [{ name: "recent orders" }, { expect: "0" }] },
  });
});

const check = { name: "a", query: "SELECT 1" };

it.each([
  [{ restoreDrill: true }, "nowhere to put a backup"],
  [{ backup, restoreDrill: { shedule: "@daily" } }, 'Did you mean "schedule"'],
  [{ backup, restoreDrill: { schedule: "0 3 * * 0" } }, "needs six fields"],
  [{ backup, restoreDrill: { schedule: "0 0 25 * * *" } }, "spec.schedule"],
  [{ backup, restoreDrill: { timeout: "1h" } }, "Duration.hours(2)"],
  [{ backup, restoreDrill: { timeout: Duration.seconds(1) } }, "spec.timeoutSeconds"],
  [{ backup, restoreDrill: { checks: [check, check] } }, "spec.checks"],
  [
    { backup, restoreDrill: { spec: { resources: { requests: { cpu: "2" }, limits: { cpu: "1" } } } } },
    "must not exceed",
  ],
  [{ backup, restoreDrill: { spec: { resources: { claims: [{ name: "gpu" }] } } } }, "has no resourceClaims"],
])("refuses %j", (props, message) => expect(() => synth(props)).toThrow(message));
