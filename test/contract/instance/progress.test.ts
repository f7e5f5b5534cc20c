// A backup and a restore that the store holds up for over ten seconds report their progress as events.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { barmanPlugin } from "../../support/barman-cloud-objects.ts";
import { answerWith } from "../store/faulty-s3.ts";
import { ArchiveLab } from "./archive-lab.ts";
import { bootPrimary } from "./boot.ts";
import { type LabInstance, until } from "./lab.ts";

const report = /^[\d.]+ [KM]iB of [\d.]+ MiB \(\d+%\) at [\d.]+ [KM]iB\/s, about \w+ left$/;

describe.each(["plugin", "in-tree"] as const)("%s", (path) => {
  const world = new ArchiveLab(path);
  let primary: LabInstance;

  beforeAll(async () => {
    await world.start(1, () => world.archiving);
    primary = await world.lab.instance("lab-1");
    await world.startSidecar(primary);
    await bootPrimary(world.lab, primary);
  }, 300_000);
  afterAll(() => world.stop());

  function holdUpTheTar(): void {
    let endMs: number | undefined;
    world.network.fault = (request, response) => {
      if (!request.url?.includes("/data.tar")) return "pass";
      endMs ??= Date.now() + 10_000;
      return Date.now() < endMs ? answerWith(503, "SlowDown")(request, response) : "pass";
    };
  }

  const get = (...words: string[]) => world.lab.plane.kubectl(["get", "-n", "default", ...words]);
  const firstEvent = (selector: string) =>
    until("the event", () => get("events", `--field-selector=${selector}`, "-o", "jsonpath={.items[0].message}"));

  test("on the Backup", async () => {
    const method = path === "plugin" ? { method: "plugin", pluginConfiguration: { name: barmanPlugin } } : {};
    const spec = { cluster: { name: "lab" }, onlineConfiguration: { immediateCheckpoint: true }, ...method };
    await world.lab.apply({ apiVersion: "postgresql.cnpg.io/v1", kind: "Backup", metadata: { name: "b" }, spec });
    primary.psql("CHECKPOINT");
    holdUpTheTar();
    expect(await primary.runCommand(["backup", "b"])).toBe(0);
    await until(
      "completed",
      async () => (await get("backup/b", "-o", "jsonpath={.status.phase}")) === "completed",
      120_000,
    );
    const uid = await get("backup/b", "-o", "jsonpath={.metadata.uid}");
    expect(await firstEvent(`involvedObject.uid=${uid},reason=BackupProgress`)).toMatch(report);
    expect(primary.output).toContain("base backup in progress");
  });

  test("on the Cluster", async () => {
    const { lab } = world;
    await primary.kill();
    await lab.patchStatus({ currentPrimary: "" });
    const bootstrap = { initdb: null, recovery: { source: "lab" } };
    await lab.patchCluster({
      spec: { bootstrap, externalClusters: [world.external("lab")], plugins: null, backup: null },
    });
    const restored = await lab.instance("lab-2");
    await world.startSidecar(restored, "restore");
    holdUpTheTar();
    expect(await restored.job("full-recovery", []).exit, restored.output.slice(-3000)).toBe(0);
    const { uid } = (await lab.cluster()).metadata;
    expect(await firstEvent(`involvedObject.uid=${uid},reason=RestoreProgress`)).toMatch(report);
  });
});
