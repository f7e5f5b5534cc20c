// Why `pg_wal` is large, from files alone: the question matters most when PostgreSQL is down.
import { readFile } from "node:fs/promises";
import type { RetainedWal } from "../../api/volume-usage.ts";
import type { ControlData } from "../../postgres/control-data.ts";
import { type Lsn, parseLsn } from "../../postgres/lsn.ts";
import { defaultWalSegmentBytes, parseWalSegment, walSegmentStart } from "../../postgres/wal-name.ts";
import type { InstanceContext } from "../instance-context.ts";

/** A slot's `state` file: four 32-bit words of header, the name in 64 bytes, four more words, then `restart_lsn`. */
const slotMagic = 0x1051ca1;
const restartLsnOffset = 96;
const reportedSlots = 3;

export async function findRetainedWal(
  { files, paths }: Pick<InstanceContext, "files" | "paths">,
  control: ControlData,
): Promise<RetainedWal> {
  const { walSegmentBytes = defaultWalSegmentBytes } = control;
  const ready = (await files.list(`${paths.pgWal}/archive_status`)).filter((name) =>
    /^[0-9A-F]{24}\.ready$/.test(name),
  );
  // A checkpoint saves every slot, so one that keeps up is not behind its redo point.
  const redo = parseLsn(control.redoLsn ?? "") ?? 0n;
  const starts = (await files.list(paths.pgWal))
    .flatMap((name) => parseWalSegment(name) ?? [])
    .map((segment) => walSegmentStart(segment, walSegmentBytes));
  const slots: { name: string; bytes: number }[] = [];
  for (const name of await files.list(`${paths.pgData}/pg_replslot`)) {
    const restart = await readRestartLsn(`${paths.pgData}/pg_replslot/${name}/state`);
    // A slot whose WAL is gone has been invalidated, and retains nothing.
    if (restart && restart < redo && starts.some((start) => start <= restart))
      slots.push({ name, bytes: Number(redo - restart) });
  }
  slots.sort((a, b) => b.bytes - a.bytes);
  return { unarchivedBytes: ready.length * walSegmentBytes, slots: slots.slice(0, reportedSlots) };
}

async function readRestartLsn(path: string): Promise<Lsn | undefined> {
  const state = await readFile(path).catch(() => undefined);
  if (!state || state.length < restartLsnOffset + 8 || state.readUInt32LE(0) !== slotMagic) return undefined;
  return state.readBigUInt64LE(restartLsnOffset);
}
