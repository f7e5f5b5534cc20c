import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { compileSettings } from "../../src/operator/settings.ts";
import { startEmptyWorld, startWorld, type World } from "../../test/contract/operator/world.ts";
import { startFleet } from "./fleet.ts";
import { seedFleet } from "./seed.ts";
import { chartEnvironment } from "./shipped-operator.ts";

const serviceSubnet = "10.0.0.0/16";

/** An API server that holds a fleet. With `keep`, etcd's data is saved in that folder, and used again when it is there. */
export async function startSeededWorld(count: number, folder: string, keep: string | undefined): Promise<World> {
  const etcdData = keep && join(keep, `etcd-${count}`);
  if (etcdData && existsSync(etcdData)) return startEmptyWorld({ serviceSubnet, etcdData });
  const world = await startWorld({ serviceSubnet });
  try {
    await seedFleet(world.api, count, compileSettings([chartEnvironment()]).context);
    if (!etcdData) return world;
    // So that the saved pods are running.
    await (await startFleet(world, folder)).stop();
    await world.controlPlane.stopApiServer();
    cpSync(world.controlPlane.etcdFolder, etcdData, { recursive: true });
    await world.controlPlane.startApiServer();
    return world;
  } catch (error) {
    await world.stop();
    throw error;
  }
}
