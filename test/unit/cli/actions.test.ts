import { describe, expect, it } from "vitest";
import { buildBackup, runBackup } from "../../../src/cli/backup.ts";
import { choosePrimary, runPromote } from "../../../src/cli/promote.ts";
import { choosePsqlPod, psqlCommand } from "../../../src/cli/psql.ts";
import { resources } from "../../../src/kube/resources.ts";
import {
  aCluster,
  aHealthyCluster,
  annotated,
  answered,
  aPod,
  aStatus,
  now,
  silent,
} from "../plan/cluster/fixtures.ts";
import { aSession, aTerminal } from "./support.ts";

const world = aHealthyCluster();
const { cluster, observed } = world;
const [primary, second, third] = observed.instances;
const key = { namespace: "ns", name: "c" };
const wait = { wait: true, timeout: 10_000 };
const setStatus = (api, type, name, status) =>
  api.patch(type, { namespace: "ns", name }, { type: "merge", body: { status } }, { subresource: "status" });

describe("promote", () => {
  const choose = (change, wish = { instance: "2" }) =>
    choosePrimary(
      { cluster, instances: [primary, change.standby ?? second, third], lease: undefined, ...change },
      wish,
    );
  const standby = (status) => ({ standby: answered(second.pod, aStatus(status)) });
  const fenced = (name) => ({ cluster: annotated(cluster, "cnpg.io/fencedInstances", `["${name}"]`) });
  const voters = annotated({ metadata: {} }, "cnpg-ts.dev/voters", '{"voters":["c-1","c-3"],"holderUID":"u"}');

  it("picks the most advanced standby that is fit", () => {
    expect(choose({}, {})).toBe("c-2");
    expect(choose(standby({ receivedLsn: "0/1", replayLsn: "0/1" }), {})).toBe("c-3");
    expect(choose(fenced("c-2"), {})).toBe("c-3");
  });

  it.each([
    [standby({ isWalReceiverActive: false }), "not streaming"],
    [standby({ replayPaused: true }), "paused"],
    [{ standby: silent(second.pod) }, "state is unknown"],
    [{ standby: answered(aPod(cluster, 2, "unready")) }, "not ready"],
  ])("needs --force for doubtful standby %#", (change, message) => {
    expect(() => choose(change)).toThrow(message);
    expect(choose(change, { instance: "c-2", force: true })).toBe("c-2");
  });

  it.each([
    [fenced("c-2"), "it is fenced"],
    [fenced("c-1"), "the primary c-1 is fenced"],
    [standby({ isPgRewindRunning: true }), "being rewound"],
    [{ standby: silent(aPod(cluster, 2, "terminating")) }, "not running"],
    [{ lease: voters }, "voter"],
    [{ instances: [primary, third] }, "no instance c-2. Standbys: c-3"],
    [{ instances: [primary] }, "no standby"],
    [{ cluster: { ...cluster, status: { ...cluster.status, targetPrimary: "pending" } } }, "already changing"],
  ])("refuses case %# even with --force", (change, message) => {
    expect(() => choose(change, { instance: "2", force: true })).toThrow(message);
  });

  it("writes nothing for the current primary", async () => {
    const session = aSession(world);
    const { terminal, text } = aTerminal();
    await runPromote(session, terminal, "c", { instance: "1", ...wait });
    expect(text.out).toBe("c-1 is already the primary\n");
    expect(session.api.requests.filter((it) => it.verb === "patch")).toEqual([]);
  });

  it("does not overwrite a failover that begins while it decides", async () => {
    const session = aSession(world);
    const poll = async (pod) => {
      await setStatus(session.api, resources.clusters, "c", { targetPrimary: "pending" });
      return session.poll(pod);
    };
    await expect(runPromote({ ...session, poll }, aTerminal().terminal, "c", wait)).rejects.toThrow("already changing");
    expect(session.api.peek(resources.clusters, key).status.targetPrimary).toBe("pending");
  });

  it.each([
    [{ targetPrimary: "c-1" }, "c-2 was not promoted"],
    [{}, "timed out, but the switchover to c-2 continues"],
  ])("fails when the switchover does not complete", async (status, message) => {
    const session = aSession(world, () => setStatus(session.api, resources.clusters, "c", status));
    await expect(runPromote(session, aTerminal().terminal, "c", wait)).rejects.toThrow(message);
  });
});

describe("backup", () => {
  const plugins = [{ name: "other" }, { name: "barman-cloud.cloudnative-pg.io" }];
  const barmanObjectStore = { destinationPath: "s3://b" };
  const specOf = (spec, flags = {}) => buildBackup(aCluster(spec), flags, now).spec;

  it.each([
    [
      { plugins, backup: { volumeSnapshot: {} } },
      { method: "plugin", pluginConfiguration: plugins[1] },
    ],
    [{ plugins, backup: { barmanObjectStore } }, { method: "barmanObjectStore" }],
    [
      { plugins: [plugins[0], { ...plugins[1], enabled: false }], backup: { volumeSnapshot: {} } },
      { method: "volumeSnapshot" },
    ],
  ])("picks the method for %j", (spec, expected) => {
    expect(specOf(spec)).toEqual({ cluster: { name: "c" }, ...expected });
  });

  it("stops an instance for a cold snapshot only when asked by name", () => {
    const cold = { backup: { volumeSnapshot: { online: false } } };
    expect(() => specOf(cold)).toThrow("Confirm with --method volumeSnapshot");
    expect(specOf(cold, { method: "volumeSnapshot" }).method).toBe("volumeSnapshot");
  });

  it("refuses what the cluster cannot do", () => {
    expect(() => specOf({})).toThrow("no backup configuration");
    expect(() => specOf({ plugins }, { method: "volumeSnapshot" })).toThrow("no backup section");
    expect(() => specOf({ plugins }, { plugin: "absent" })).toThrow("not available: absent");
  });

  it("shows each phase, and fails with the Backup's error", async () => {
    const steps = [{ phase: "running", instanceID: { podName: "c-2" } }, {}, { phase: "failed", error: "no space" }];
    const name = "c-20260102030405";
    const session = aSession(aHealthyCluster({ plugins }), () =>
      setStatus(session.api, resources.backups, name, steps.shift()),
    );
    const { terminal, text } = aTerminal();
    await expect(runBackup(session, terminal, "c", wait)).rejects.toThrow(`Backup ${name} failed: no space`);
    expect(text.err).toBe("     0s  pending\n     1s  running on c-2\n");
  });

  it.each([
    ["c", "running", "pending: waiting for Backup first to finish"],
    ["c", "completed", "pending"],
    ["other", "running", "pending"],
  ])("behind a Backup of %s that is %s, says %s", async (owner, phase, line) => {
    const session = aSession(aHealthyCluster({ plugins }), () =>
      setStatus(session.api, resources.backups, "c-20260102030405", { phase: "completed" }),
    );
    const metadata = { namespace: "ns", name: "first" };
    session.api.seed(resources.backups, { metadata, spec: { cluster: { name: owner } }, status: { phase } });
    const { terminal, text } = aTerminal();
    await runBackup(session, terminal, "c", wait);
    expect(text.err).toBe(`     0s  ${line}\n`);
  });

  it("shows the latest progress of its own Backup", async () => {
    const name = "c-20260102030405";
    const steps = [{ phase: "running" }, {}, { phase: "completed" }];
    const session = aSession(aHealthyCluster({ plugins }), async () => {
      await setStatus(session.api, resources.backups, name, steps.shift());
      const { uid } = (await session.api.get(resources.backups, { namespace: "ns", name })).metadata;
      for (const [id, message] of [
        [uid, `${3 - steps.length} GiB of 4 GiB`],
        ["other", "of another"],
      ]) {
        const metadata = { namespace: "ns", name: `e${3 - steps.length}-${message.length}` };
        session.api.seed(resources.events, {
          metadata,
          involvedObject: { uid: id },
          reason: "BackupProgress",
          message,
        });
      }
    });
    const { terminal, text } = aTerminal();
    await runBackup(session, terminal, "c", wait);
    expect(text.err).toBe("     0s  pending\n     1s  running: 1 GiB of 4 GiB\n     2s  running: 2 GiB of 4 GiB\n");
  });
});

describe("psql", () => {
  const pods = [aPod(cluster, 1), aPod(cluster, 2, "unready"), aPod(cluster, 3)];

  it("picks the primary, a ready standby or the named instance", () => {
    expect([{}, { replica: true }, { instance: "2" }].map((it) => choosePsqlPod(cluster, pods, it))).toEqual([
      "c-1",
      "c-3",
      "c-2",
    ]);
  });

  it("never falls back to another role", () => {
    expect(() => choosePsqlPod(cluster, pods.slice(0, 2), { replica: true })).toThrow("no ready standby");
    expect(() => choosePsqlPod(cluster, pods.slice(1), {})).toThrow("c-1 has no running pod");
  });

  it("passes arguments on as they are", () => {
    expect(psqlCommand(cluster, ["-c", "a; $b"])).toEqual([
      "env",
      "PGDATABASE=app",
      "PGUSER=postgres",
      "psql",
      "-c",
      "a; $b",
    ]);
  });
});
