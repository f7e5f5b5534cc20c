import { statSync } from "node:fs";
import { timestampFromDate } from "@bufbuild/protobuf/wkt";
import { Controller } from "./gen/csi_pb.ts";
import type { NodeMounts } from "./node-mounts.ts";
import type { OneAtATime } from "./one-at-a-time.ts";
import type { Pool } from "./pool.ts";
import { answer, type Handler } from "./serve.ts";
import { checkName, formatVolumeId, parseVolumeId } from "./volume.ts";

/**
 * Takes and removes snapshots; asked by csi-snapshotter. A snapshot is a copy of the volume's file, made while its filesystem
 * stands still. `mountTurns` are those of the nodes, so that no volume is mounted or unmounted meanwhile.
 */
export function snapshotHandlers(
  pool: Pool,
  mounts: ReadonlyMap<string, NodeMounts>,
  mountTurns: OneAtATime,
): Handler[] {
  return [
    answer(Controller.method.createSnapshot, ({ name, sourceVolumeId }) =>
      mountTurns.run(sourceVolumeId, async () => {
        checkName(name);
        const source = parseVolumeId(sourceVolumeId);
        const copy = { node: source.node, name };
        if (!pool.find(name)) {
          const file = pool.require(source);
          await mounts.get(source.node)?.whileFrozen(file, () => pool.create(copy, pool.bytes(source), source));
        }
        const { size: sizeBytes, mtime } = statSync(pool.require(copy), { bigint: true });
        const creationTime = timestampFromDate(mtime);
        return {
          snapshot: { snapshotId: formatVolumeId(copy), sourceVolumeId, sizeBytes, creationTime, readyToUse: true },
        };
      }),
    ),
    answer(Controller.method.deleteSnapshot, ({ snapshotId }) => {
      if (snapshotId.includes(".")) pool.remove(parseVolumeId(snapshotId));
      return {};
    }),
  ];
}
