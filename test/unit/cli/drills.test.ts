import { expect, it } from "vitest";
import { readLiveCluster } from "../../../src/cli/import/live.ts";
import { runStatus } from "../../../src/cli/status/command.ts";
import { resources } from "../../../src/kube/resources.ts";
import { fault } from "../../support/fake-kube-api.ts";
import { aHealthyCluster, now } from "../plan/cluster/fixtures.ts";
import { aSession, aTerminal, cli, file } from "./support.ts";

const inHours = (hours) => new Date(now.getTime() + hours * 3_600_000).toISOString().replace(/\.\d+/, "");
const aDrill = (status, spec = {}) => ({
  apiVersion: "cnpg-ts.dev/v1",
  kind: "RestoreDrill",
  metadata: { namespace: "ns", name: "d", annotations: { "cnpg-ts.dev/runRequest": "once" } },
  spec: { cluster: { name: "c" }, schedule: "@daily", ...spec },
  status,
});
const passed = {
  result: "Passed",
  finishedAt: inHours(-2),
  durationSeconds: 30,
  backup: "b",
  recoveredLSN: "0/9",
  recoveredTime: inHours(-3),
};
const scheduled = { phase: "Scheduled", nextScheduleTime: inHours(5), history: [passed] };

function sessionWith(drill) {
  const session = aSession(aHealthyCluster());
  session.api.seed(resources.restoreDrills, drill);
  return session;
}

async function status(drill, output = "text") {
  const { text, terminal } = aTerminal();
  await runStatus(sessionWith(drill), terminal, "c", { output });
  return text.out;
}

it("status shows the last result, the recovered point and the next run, of this cluster's drills only", async () => {
  const text = await status(aDrill(scheduled));
  expect(text).toMatch(
    new RegExp(
      `Restore drill +d: passed 2.* ago in 30.*; next ${inHours(5)}\n +recovered backup b to 0/9, ${inHours(-3)}`,
    ),
  );
  expect(text).not.toContain(": Restore drill");
  expect(await status(aDrill(scheduled, { cluster: { name: "other" } }))).not.toContain("Restore drill");
});

it.each([
  [
    { ...scheduled, history: [{ ...passed, result: "Failed", reason: "CheckFailed", message: "wrong" }] },
    "error",
    "failed (CheckFailed): wrong",
  ],
  [{ phase: "Waiting", message: "no backup" }, "warning", "cannot start: no backup"],
  [{ ...scheduled, nextScheduleTime: inHours(-5) }, "warning", "is overdue"],
  [undefined, "warning", "has no status"],
])("status reports %j", async (given, severity, cause) => {
  const { problems } = JSON.parse(await status(aDrill(given), "json"));
  expect(problems).toContainEqual(expect.objectContaining({ severity, cause: `Restore drill d ${cause}` }));
});

it("validate checks the kind", async () => {
  const validate = (drill) => cli("validate", file("drill.json", JSON.stringify(drill)));
  expect((await validate(aDrill())).code).toBe(0);
  for (const [drill, message] of [
    [aDrill(undefined, { schedule: "0 3 * * 0" }), "needs six fields"],
    [{ ...aDrill(), apiVersion: "postgresql.cnpg.io/v1" }, 'Write "cnpg-ts.dev/v1"'],
  ]) {
    const { code, out, err } = await validate(drill);
    expect([code, out + err]).toEqual([1, expect.stringContaining(message)]);
  }
});

it("import writes the construct, without the status and the run request", async () => {
  const { out } = await cli("import", file("drill.json", JSON.stringify(aDrill(scheduled))));
  expect(out).toContain('new RestoreDrill(chart, "d", ');
  expect(out).not.toMatch(/runRequest|Scheduled/);
});

it("import of a live cluster takes its drills, and does without them when it may not list them", async () => {
  const session = sessionWith(aDrill(scheduled));
  const kinds = async () => (await readLiveCluster(session, "c")).map(({ object }) => object.kind);
  expect(await kinds()).toEqual(["Cluster", "RestoreDrill"]);
  session.api.intercept(({ plural }) => (plural === "restoredrills" ? fault("forbidden") : undefined));
  expect(await kinds()).toEqual(["Cluster"]);
});
