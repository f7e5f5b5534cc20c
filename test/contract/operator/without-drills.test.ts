import { afterAll, expect, test } from "vitest";
import { waitFor } from "../../../local/process/wait.ts";
import { resources } from "../../../src/kube/resources.ts";
import { closeStage, openScene, type Stage, startOperator, startWorld } from "./world.ts";

const stage: Partial<Stage> = {};
afterAll(() => closeStage(stage));

test("an operator without the RestoreDrill CRD says so and runs its Clusters", { timeout: 300_000 }, async () => {
  stage.world = await startWorld();
  const { api } = stage.world;
  await api.delete(resources.customResourceDefinitions, { name: "restoredrills.cnpg-ts.dev" });
  const isGone = () =>
    api.list(resources.restoreDrills).then(
      () => false,
      () => true,
    );
  await waitFor("the kind is gone", isGone, { timeoutMs: 60_000 });
  stage.scene = await openScene(stage.world);
  stage.operator = startOperator(stage.world, stage.scene.namespace);
  await stage.scene.create("db", { instances: 1 });
  await stage.scene.waitHealthy("db", 1, 120_000);
  expect(stage.operator.logs.records.map(({ message }) => message)).toContain(
    "Restore drills are off until their CRD and RBAC are installed",
  );
});
