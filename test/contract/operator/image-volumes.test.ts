import { afterAll, beforeAll, expect, test } from "vitest";
import { phases } from "../../../src/api/phases.ts";
import { resources } from "../../../src/kube/resources.ts";
import { closeStage, openScene, type Stage, startOperator, startWorld } from "./world.ts";

let stage: Stage;

beforeAll(async () => {
  // The last version in which image volumes are off by default.
  const world = await startWorld({ apiServerFlags: ["--emulated-version=1.34"] });
  const scene = await openScene(world);
  stage = { world, scene, operator: startOperator(world, scene.namespace) };
});
afterAll(() => closeStage(stage ?? {}));

test("on a Kubernetes without image volumes, an extension image is refused and costs no pod", async () => {
  const { scene, world } = stage;
  const pods = async () =>
    (await world.api.list(resources.pods, { namespace: scene.namespace })).map((it) => it.metadata.uid);
  const name = await scene.createHealthy("v", { instances: 1, imageName: "example.org/postgresql:18.1" });
  const before = await pods();
  const extensions = [{ name: "pgvector", image: { reference: "example.org/pgvector:1" } }];
  await scene.patchSpec(name, { postgresql: { extensions } });
  const { status } = await scene.waitStatus(name, "the refusal", (it) => it.phase === phases.imageCatalogError);
  expect(status?.phaseReason).toContain("enable the ImageVolume feature gate");
  expect(status?.pgDataImageInfo?.extensions).toBeUndefined();

  await scene.patchSpec(name, { postgresql: { extensions: null } });
  await scene.waitHealthy(name, 1);
  expect(await pods()).toEqual(before);
});
