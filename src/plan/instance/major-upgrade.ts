// The steps of a major upgrade on the primary's volumes. Each follows from what is on disk alone, so that a process may be
// killed after any of them. `pg_upgrade --link` shares the user's files between both data directories: the old one stays usable
// until a server is started on the new one, and that waits for the stage `committed`.

export interface UpgradeRecord {
  from: number;
  to: number;
  /** `converting` and `undoing`: the new data directory is worthless. `committed`: the old one is. */
  stage: "converting" | "converted" | "undoing" | "committed";
}

/** `current` is where PostgreSQL runs, `staged` is `-new` and `retired` is `.old`, as CloudNativePG names them. */
export type Slot = "current" | "staged" | "retired";

export interface DataDirectory {
  major: number | undefined;
  /** pg_upgrade has renamed its control file. */
  isDisabled: boolean;
  /** The last server on it was not one of pg_upgrade's. */
  wasStarted: boolean;
}

export interface UpgradeDisk {
  record: UpgradeRecord | undefined;
  data: Record<Slot, DataDirectory | undefined>;
  /** Directories on the WAL volume. */
  wal: Record<Slot, boolean>;
  /** `pg_wal` of the current data directory points to the staged WAL directory. */
  linksStagedWal: boolean;
  /** The directories that each major version keeps in the tablespaces. */
  tablespaces: readonly { path: string; major: number }[];
  /** Directories that CloudNativePG moved aside after a failed swap. */
  abandoned: readonly string[];
}

export type UpgradeGoal =
  /** The Job's: the new data directory in place, the old one kept. */
  | { kind: "convert"; from: number; to: number }
  /** An instance's: only the data directory of its own version is left. */
  | { kind: "run"; major: number };

export type UpgradeStep =
  | { kind: "record"; record: UpgradeRecord }
  | { kind: "forget" }
  /** initdb and pg_upgrade, between the stages `converting` and `converted`. */
  | { kind: "convert" }
  | { kind: "rename"; what: "data" | "wal"; from: Slot; to: Slot }
  | { kind: "remove"; what: "data" | "wal"; slot: "staged" | "retired" }
  | { kind: "removeTablespace"; path: string }
  | { kind: "relinkWal" }
  | { kind: "enableOld" }
  | { kind: "done" }
  | { kind: "refuse"; reason: string };

const done: UpgradeStep = { kind: "done" };
const refuse = (reason: string): UpgradeStep => ({ kind: "refuse", reason });

export function planUpgradeStep(disk: UpgradeDisk, goal: UpgradeGoal): UpgradeStep {
  return goal.kind === "convert" ? planConversion(disk, goal) : planRun(disk, goal.major);
}

function planConversion(disk: UpgradeDisk, { from, to }: { from: number; to: number }): UpgradeStep {
  const { record, data, wal, abandoned } = disk;
  if (abandoned.length > 0) {
    return refuse(
      `found failed upgrade directories: ${abandoned.join(", ")}. Find out which holds the data, and move the others away`,
    );
  }
  if (record?.stage === "committed") return swap(disk, record) ?? (record.to === to ? done : discardOld(disk, record));
  if (record?.stage === "converted" && record.to === to) return swap(disk, record) ?? done;
  if (!record) {
    // CloudNativePG keeps no record. It renames only after pg_upgrade has succeeded, and then deletes the old data.
    if (data.current?.major === to) return { kind: "record", record: { from, to, stage: "committed" } };
    if (!data.current && data.retired && data.staged?.major === to)
      return { kind: "record", record: { from, to, stage: "converted" } };
    if (data.retired || wal.retired) return refuse("pgdata.old or pg_wal.old is in the way. Move it off the volume");
  }
  return undo(disk, record ?? { from, to }) ?? { kind: "convert" };
}

function planRun(disk: UpgradeDisk, major: number): UpgradeStep {
  const { record, data } = disk;
  if (!record) {
    // Without a record the directories may be a person's, and stay unless they keep this version from starting.
    const old = data.current ?? data.retired;
    const to = data.staged?.major;
    if (to === undefined || old?.major !== major || (data.current && !old.isDisabled)) return done;
    return undo(disk, { from: major, to }) ?? done;
  }
  if (record.stage === "committed") {
    if (major === record.to) return swap(disk, record) ?? discardOld(disk, record);
    return refuse(
      `the data was upgraded to PostgreSQL ${record.to}, and ${major} cannot run on it. Set an image of ${record.to}`,
    );
  }
  if (major === record.from) return undo(disk, record) ?? { kind: "forget" };
  if (major === record.to && record.stage === "converted")
    return swap(disk, record) ?? { kind: "record", record: { ...record, stage: "committed" } };
  return refuse(
    `the data is of PostgreSQL ${record.from}, and its upgrade is unfinished, so ${major} cannot run on it`,
  );
}

/** The next step that puts the new directories in place. */
function swap({ data, wal, linksStagedWal }: UpgradeDisk, record: UpgradeRecord): UpgradeStep | undefined {
  if ((data.staged ?? data.current)?.major !== record.to)
    return refuse(`the data directory of PostgreSQL ${record.to} that the upgrade made is missing`);
  if (data.staged) return replace("data", Boolean(data.current), "staged", "retired");
  if (wal.staged) return replace("wal", wal.current, "staged", "retired");
  return linksStagedWal ? { kind: "relinkWal" } : undefined;
}

function replace(what: "data" | "wal", isOccupied: boolean, incoming: Slot, aside: Slot): UpgradeStep {
  return isOccupied
    ? { kind: "rename", what, from: "current", to: aside }
    : { kind: "rename", what, from: incoming, to: "current" };
}

function discardOld({ data, wal, tablespaces }: UpgradeDisk, record: UpgradeRecord): UpgradeStep {
  if (data.retired) return { kind: "remove", what: "data", slot: "retired" };
  if (wal.retired) return { kind: "remove", what: "wal", slot: "retired" };
  const old = tablespaces.find(({ major }) => major === record.from);
  return old ? { kind: "removeTablespace", path: old.path } : { kind: "forget" };
}

/** The next step back to the old data directory alone. */
function undo(disk: UpgradeDisk, { from, to }: { from: number; to: number }): UpgradeStep | undefined {
  const { record, data } = disk;
  const old = data.retired ?? data.current;
  if (old?.major !== from) return refuse(`there is no data directory of PostgreSQL ${from} on the volume`);
  const converted = data.retired && data.current ? data.current : data.staged;
  if (converted?.wasStarted) {
    return refuse(
      `a server was started on the upgraded data directory, which shares its files with that of PostgreSQL ${from}. ` +
        "Use the new version, or restore a backup",
    );
  }
  const step = undoStep(disk, old, from);
  const isAnnounced = record?.stage === "converting" || record?.stage === "undoing";
  return step && !isAnnounced ? { kind: "record", record: { from, to, stage: "undoing" } } : step;
}

function undoStep({ data, wal, tablespaces }: UpgradeDisk, old: DataDirectory, from: number): UpgradeStep | undefined {
  if (wal.retired) return replace("wal", wal.current, "retired", "staged");
  if (data.retired) return replace("data", Boolean(data.current), "retired", "staged");
  if (data.staged) return { kind: "remove", what: "data", slot: "staged" };
  if (wal.staged) return { kind: "remove", what: "wal", slot: "staged" };
  const newer = tablespaces.find(({ major }) => major > from);
  if (newer) return { kind: "removeTablespace", path: newer.path };
  // Last, so that there are never two data directories that a server would start on.
  return old.isDisabled ? { kind: "enableOld" } : undefined;
}
