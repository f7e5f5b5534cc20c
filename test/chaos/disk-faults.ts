import { emptyVolume, fillVolume, freezeVolume, killVolume, thawVolume } from "../../local/cluster/volume-faults.ts";
import { phases } from "../../src/api/phases.ts";
import { volumeHandle } from "../e2e/support/volumes.ts";
import { waitFor } from "../e2e/support/wait.ts";
import type { Fault, PlacedInstance, Scene } from "./fault.ts";
import { inInstance, renewPod } from "./in-instance.ts";

const handle = ({ cluster, primary }: Scene) => volumeHandle(cluster.namespace, primary.name);

/** Faults of the disk under the primary's data. */
export const diskFaults: Readonly<Record<string, Fault>> = {
  "disk-full": {
    about: "the primary's disk is full; space is freed 15 s after PostgreSQL stops",
    holdSeconds: 15,
    scene: "loop",
    make: async (scene) => {
      const volume = await handle(scene);
      await fillVolume(volume);
      try {
        await untilFull(scene);
      } catch (error) {
        await emptyVolume(volume);
        throw error;
      }
      return () => emptyVolume(volume);
    },
  },
  "disk-dead": {
    about: "the primary's disk fails; after 40 s its pod is recreated on a working disk",
    holdSeconds: 40,
    scene: "loop",
    make: async (scene) => {
      await killVolume(await handle(scene));
      return () => renewPod(scene.cluster.namespace, scene.primary.name);
    },
  },
  "disk-hung": {
    about: "the primary's disk hangs for 100 s",
    holdSeconds: 100,
    scene: "loop",
    make: (scene) => hang(scene, [scene.primary]),
    goesOn: async ({ cluster, primary }) => ((await cluster.primary()) === primary.name ? "no failover" : undefined),
  },
  "disk-hung-briefly": {
    about: "the primary's disk hangs for 45 s",
    holdSeconds: 45,
    scene: "loop",
    survived: true,
    make: (scene) => hang(scene, [scene.primary]),
  },
  "all-disks-hung": {
    about: "the disks of all instances hang for 100 s",
    holdSeconds: 100,
    scene: "loop",
    survived: true,
    make: (scene) => hang(scene, [...scene.standbys, scene.primary]),
  },
  "only-disk-hung": {
    about: "the disk of a single instance, without standbys, hangs for 100 s",
    holdSeconds: 100,
    scene: "single",
    survived: true,
    make: (scene) => hang(scene, [scene.primary]),
  },
};

/** Every write to these instances' disks waits, until the end. */
async function hang({ cluster }: Scene, instances: readonly PlacedInstance[]): Promise<() => Promise<unknown>> {
  const volumes = await Promise.all(instances.map(({ name }) => volumeHandle(cluster.namespace, name)));
  for (const volume of volumes) await freezeVolume(volume);
  return async () => {
    for (const volume of volumes) await thawVolume(volume);
  };
}

/** Rows are small: new segments are asked for, which need room that is not there, until the operator says so. */
async function untilFull(scene: Scene): Promise<void> {
  const fill = `psql -X -q -d app -c "select pg_switch_wal(); create table if not exists filler (id int); insert into filler values (1)"`;
  await waitFor("the phase of a full disk", 120_000, async () => {
    // Ends with an error as soon as PostgreSQL does.
    await inInstance(scene, scene.primary, `for i in {1..10}; do timeout 10 ${fill} || break; done`).catch(
      () => undefined,
    );
    return (await scene.cluster.get()).status?.phase === phases.notEnoughDisk;
  });
}
