import { parseObject } from "./json-object.ts";
import type { VolumeKey } from "./volume-growth.ts";

/** Answered without PostgreSQL, which may be down or too busy exactly when a volume fills. */
export const volumeUsagePath = "/cnpg-ts/volumes";

/** A file system, in bytes. Blocks that are reserved for root count as neither used nor available. */
export interface FilesystemUsage {
  total: number;
  used: number;
  available: number;
}

/** What keeps PostgreSQL from recycling WAL. */
export interface RetainedWal {
  unarchivedBytes: number;
  /** Slots that are behind the last checkpoint, the furthest first. */
  slots: readonly { name: string; bytes: number }[];
}

/** Body of that path, and termination message of a `postgres` container that failed. */
export interface VolumeUsage {
  volumes: Partial<Record<VolumeKey, FilesystemUsage>>;
  wal?: RetainedWal;
}

/** `undefined` for every other text; entries that make no sense are left out. */
export function parseVolumeUsage(text: string | undefined): VolumeUsage | undefined {
  const { volumes, wal } = (parseObject(text) ?? {}) as Partial<VolumeUsage>;
  if (typeof volumes !== "object" || volumes === null) return undefined;
  const sound = Object.entries(volumes).filter(
    ([, it]) => it && it.total > 0 && [it.total, it.used, it.available].every((n) => Number.isFinite(n) && n >= 0),
  );
  const hasWal = Array.isArray(wal?.slots) && wal.slots.every((it) => typeof it?.name === "string");
  return { volumes: Object.fromEntries(sound), ...(hasWal && wal ? { wal } : {}) };
}
