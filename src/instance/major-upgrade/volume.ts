// Reads the state of a major upgrade from the volumes, and carries out its steps durably.
import { basename, dirname } from "node:path";
import {
  type DataDirectory,
  planUpgradeStep,
  type Slot,
  type UpgradeDisk,
  type UpgradeGoal,
  type UpgradeRecord,
  type UpgradeStep,
} from "../../plan/instance/major-upgrade.ts";
import { parsePgVersionFile } from "../../postgres/pg-version.ts";
import { syncFolder } from "../../process/files.ts";
import type { InstanceContext } from "../instance-context.ts";

type Volumes = Pick<InstanceContext, "files" | "paths" | "logger">;

/** The volumes are in a state that only a person can resolve. */
export class UpgradeRefusal extends Error {
  override readonly name = "UpgradeRefusal";
}

const suffixes: Readonly<Record<Slot, string>> = { current: "", staged: "-new", retired: ".old" };

export function slotPath({ paths }: Volumes, what: "data" | "wal", slot: Slot): string {
  return `${what === "data" ? paths.pgData : `${paths.walVolume}/pg_wal`}${suffixes[slot]}`;
}

function recordPath({ paths }: Volumes): string {
  return `${dirname(paths.pgData)}/.cnpg-ts.upgrade`;
}

export async function readUpgradeRecord(context: Volumes): Promise<UpgradeRecord | undefined> {
  const text = await context.files.read(recordPath(context));
  return text === undefined ? undefined : (JSON.parse(text) as UpgradeRecord);
}

export async function writeUpgradeRecord(context: Volumes, record: UpgradeRecord): Promise<void> {
  await context.files.writeAtomic(recordPath(context), JSON.stringify(record), 0o600);
}

async function readDataDirectory({ files }: Volumes, path: string): Promise<DataDirectory | undefined> {
  if (!(await files.exists(path))) return undefined;
  const control = `${path}/global/pg_control`;
  const lastCommand = await files.read(`${path}/postmaster.opts`);
  return {
    major: parsePgVersionFile((await files.read(`${path}/PG_VERSION`)) ?? ""),
    isDisabled: !(await files.exists(control)) && (await files.exists(`${control}.old`)),
    // pg_upgrade starts every server in binary upgrade mode.
    wasStarted: Boolean(lastCommand) && !lastCommand?.includes('"-b"'),
  };
}

async function readTablespaces({ files, paths }: Volumes): Promise<UpgradeDisk["tablespaces"]> {
  const found: { path: string; major: number }[] = [];
  const links = `${paths.pgData}/pg_tblspc`;
  for (const oid of await files.list(links)) {
    for (const name of await files.list(`${links}/${oid}`)) {
      const major = /^PG_(\d+)_\d+$/.exec(name)?.[1];
      if (major) found.push({ path: `${links}/${oid}/${name}`, major: Number(major) });
    }
  }
  return found;
}

async function readAbandoned({ files }: Volumes, path: string): Promise<string[]> {
  const names = await files.list(dirname(path));
  return names
    .filter((name) => name.startsWith(basename(path)) && name.includes(".failed_"))
    .map((name) => `${dirname(path)}/${name}`);
}

async function readDisk(context: Volumes): Promise<UpgradeDisk> {
  const { files, paths } = context;
  const data = (slot: Slot) => readDataDirectory(context, slotPath(context, "data", slot));
  const wal = (slot: Slot) => files.exists(slotPath(context, "wal", slot));
  return {
    record: await readUpgradeRecord(context),
    data: { current: await data("current"), staged: await data("staged"), retired: await data("retired") },
    wal: { current: await wal("current"), staged: await wal("staged"), retired: await wal("retired") },
    linksStagedWal: (await files.readLink(paths.pgWal)) === slotPath(context, "wal", "staged"),
    tablespaces: await readTablespaces(context),
    abandoned: [
      ...(await readAbandoned(context, paths.pgData)),
      ...(await readAbandoned(context, slotPath(context, "wal", "current"))),
    ],
  };
}

export interface StepHooks {
  convert?: () => Promise<void>;
  /** Called after each step, where a test ends the process. */
  failpoint?: ((step: string) => void) | undefined;
}

/** Takes steps until the goal is reached. The caller holds the volume lock, and no server runs. */
export async function reachGoal(context: Volumes, goal: UpgradeGoal, hooks: StepHooks = {}): Promise<void> {
  for (;;) {
    const step = planUpgradeStep(await readDisk(context), goal);
    if (step.kind === "done") return;
    if (step.kind === "refuse") throw new UpgradeRefusal(step.reason);
    context.logger.info("Major upgrade step", { step });
    if (step.kind !== "convert") await takeStep(context, step);
    else if (hooks.convert) await hooks.convert();
    else throw new Error("only the major upgrade Job converts a data directory");
    hooks.failpoint?.(step.kind);
  }
}

/** Each step is on disk before the next begins: the volumes are separate file systems, with no order between them. */
async function takeStep(
  context: Volumes,
  step: Exclude<UpgradeStep, { kind: "done" | "refuse" | "convert" }>,
): Promise<void> {
  const { files, paths } = context;
  const rename = async (from: string, to: string) => {
    await files.rename(from, to);
    await syncFolder(dirname(to));
  };
  const remove = async (path: string) => {
    await files.remove(path, { recursive: true });
    await syncFolder(dirname(path));
  };
  switch (step.kind) {
    case "record":
      return writeUpgradeRecord(context, step.record);
    case "forget":
      return remove(recordPath(context));
    case "rename":
      return rename(slotPath(context, step.what, step.from), slotPath(context, step.what, step.to));
    case "remove":
      return remove(slotPath(context, step.what, step.slot));
    case "removeTablespace":
      return remove(step.path);
    case "enableOld":
      return rename(`${paths.controlFile}.old`, paths.controlFile);
    case "relinkWal": {
      const link = `${paths.pgWal}.link`;
      await files.remove(link);
      await files.symlink(slotPath(context, "wal", "current"), link);
      return rename(link, paths.pgWal);
    }
  }
}
