import type { StoreConfiguration } from "../../barman/store-configuration.ts";
import { compressionLevelOf, parseToolArguments } from "../../barman/tool-arguments.ts";
import { defaultConnections } from "./ranged-download.ts";
import type { ArchivePlace, BaseBackupRequest, BaseRestoreRequest } from "./types.ts";

/** What a store's configuration asks of a base backup. Fields take precedence over additional arguments. */
export function backupOptions({
  data,
  tags,
}: StoreConfiguration): Omit<BaseBackupRequest, keyof ArchivePlace | "backupName"> {
  const extra = parseToolArguments(data?.additionalCommandArgs);
  return {
    immediateCheckpoint: data?.immediateCheckpoint || extra.immediateCheckpoint,
    compression: data?.compression,
    compressionLevel: compressionLevelOf(data?.compression, extra),
    jobs: data?.jobs ?? extra.jobs,
    tags,
    maxArchiveBytes: extra.maxArchiveBytes,
    minPartBytes: extra.minChunkBytes,
    maxBandwidthBytes: extra.maxBandwidthBytes,
    keepaliveMs: extra.keepaliveMs,
  };
}

/** What it asks of a restore. `data.jobs` is chosen for a running server's sake, so it only ever raises the connections. */
export function restoreOptions({ data }: StoreConfiguration): Pick<BaseRestoreRequest, "jobs" | "connections"> {
  const { jobs } = parseToolArguments(data?.restoreAdditionalCommandArgs);
  return { jobs, connections: jobs ?? Math.max(defaultConnections, data?.jobs ?? 0) };
}
