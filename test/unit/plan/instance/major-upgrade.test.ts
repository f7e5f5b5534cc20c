import { describe, expect, test } from "vitest";
import {
  planUpgradeStep,
  type UpgradeDisk,
  type UpgradeGoal,
  type UpgradeStep,
} from "../../../../src/plan/instance/major-upgrade.ts";

const directory = (major, more = {}) => ({ major, isDisabled: false, wasStarted: false, ...more });
const space = (major) => ({ path: `PG_${major}`, major });
const convert = (to): UpgradeGoal => ({ kind: "convert", from: 17, to });
const run = (major): UpgradeGoal => ({ kind: "run", major });

function aDisk(hasWalVolume = true, data = {}): UpgradeDisk {
  return {
    record: undefined,
    data: { current: directory(17, { wasStarted: true }), staged: undefined, retired: undefined, ...data },
    wal: { current: hasWalVolume, staged: false, retired: false },
    linksStagedWal: false,
    tablespaces: [space(17)],
    abandoned: [],
  };
}

/** Directories on the WAL volume hold their version, and `links` says which data directory points to the staged one. */
function observe(disk): UpgradeDisk {
  return { ...disk, linksStagedWal: Boolean(disk.data.current?.links) };
}

/** The states that a step can leave: those of a kill within it, and last its result. */
function outcomes(before, step: UpgradeStep, goal): UpgradeDisk[] {
  const disk = structuredClone(before);
  const states = [];
  const change = (edit) => {
    edit();
    states.push(structuredClone(disk));
  };
  if (step.kind === "record") change(() => (disk.record = step.record));
  if (step.kind === "forget") change(() => (disk.record = undefined));
  if (step.kind === "enableOld") change(() => (disk.data.current.isDisabled = false));
  if (step.kind === "relinkWal") change(() => (disk.data.current.links = false));
  if (step.kind === "removeTablespace")
    change(() => (disk.tablespaces = disk.tablespaces.filter((it) => it.path !== step.path)));
  if (step.kind === "rename") {
    const place = disk[step.what];
    expect(place[step.to]).toBeFalsy();
    change(() => Object.assign(place, { [step.to]: place[step.from], [step.from]: undefined }));
  }
  if (step.kind === "remove") {
    if (step.what === "data") change(() => (disk.data[step.slot].isPartial = true));
    if (step.what === "data") change(() => (disk.data[step.slot].major = undefined));
    change(() => (disk[step.what][step.slot] = undefined));
  }
  if (step.kind === "convert") {
    const { from, to } = goal;
    change(() => (disk.record = { from, to, stage: "converting" }));
    change(() => (disk.data.staged = directory(to, { isPartial: true, links: Boolean(disk.wal.current) })));
    change(() => (disk.wal.staged = disk.wal.current && to));
    change(() => disk.tablespaces.push(space(to)));
    change(() => (disk.data.current.isDisabled = true));
    change(() => (disk.data.staged.isPartial = false));
    change(() => (disk.record = { from, to, stage: "converted" }));
  }
  return states;
}

function finish(start, goal: UpgradeGoal) {
  let disk = start;
  for (let steps = 0; steps < 40; steps++) {
    const step = planUpgradeStep(observe(disk), goal);
    if (step.kind === "done" || step.kind === "refuse") return { disk, step, steps };
    disk = outcomes(disk, step, goal).at(-1);
  }
  throw new Error(`no end from ${JSON.stringify(start)}`);
}

function expectOnly(major: number, { disk, step }, hasWalVolume: boolean): void {
  expect(step).toEqual({ kind: "done" });
  expect(disk).toMatchObject({ record: undefined, tablespaces: [space(major)] });
  expect(Object.values(disk.data).filter(Boolean)).toEqual([disk.data.current]);
  expect(disk.data.current).toMatchObject({ major, isDisabled: false });
  expect(disk.data.current.isPartial || disk.data.current.links).toBeFalsy();
  expect(Object.values(disk.wal).filter(Boolean)).toEqual(hasWalVolume ? [major] : []);
}

describe.each([true, false])("with a WAL volume %s, after any series of kills and changes of mind", (hasWalVolume) => {
  const start = aDisk(hasWalVolume);
  const reachable = new Map([["", { ...start, wal: { ...start.wal, current: hasWalVolume && 17 } }]]);
  const explore = (goals) => {
    for (const disk of reachable.values())
      for (const goal of goals)
        for (const next of outcomes(disk, planUpgradeStep(observe(disk), goal), goal))
          reachable.set(JSON.stringify(next), next);
  };

  test("the old version gets its data back whole, and the new one gets a whole conversion", () => {
    explore([convert(18), convert(19), run(17)]);
    expect(reachable.size).toBeGreaterThan(20);
    for (const disk of reachable.values()) {
      expectOnly(17, finish(disk, run(17)), hasWalVolume);
      expectOnly(18, finish(finish(disk, convert(18)).disk, run(18)), hasWalVolume);
    }
  });

  test("the old version is refused without a change once the new one has claimed the data", () => {
    explore([convert(18), run(17), run(18)]);
    const committed = [...reachable.values()].filter(({ record }) => record?.stage === "committed");
    expect(committed.length).toBeGreaterThan(3);
    for (const disk of committed) {
      expect(finish(disk, run(17))).toMatchObject({ steps: 0, step: { kind: "refuse" } });
      expectOnly(18, finish(disk, run(18)), hasWalVolume);
    }
  });
});

describe("nothing is touched", () => {
  const converting = { from: 17, to: 18, stage: "converting" } as const;
  const disabled = directory(17, { isDisabled: true });

  test.each<[string, UpgradeDisk, UpgradeGoal, string]>([
    [
      "beside a data directory that can run",
      aDisk(true, { staged: directory(18), retired: directory(16) }),
      run(17),
      "done",
    ],
    ["when a person's pgdata.old is in the way", aDisk(true, { retired: directory(16) }), convert(18), "refuse"],
    ["after CloudNativePG's failed swap", { ...aDisk(), abandoned: ["pgdata.old.failed_1"] }, convert(18), "refuse"],
    ["when the data is of a third version", aDisk(true, { current: directory(16) }), convert(18), "refuse"],
    ["when the volume is empty", aDisk(true, { current: undefined }), convert(18), "refuse"],
    [
      "when a person has started the new directory",
      aDisk(true, { current: disabled, staged: directory(18, { wasStarted: true }) }),
      run(17),
      "refuse",
    ],
    [
      "by the new version after an unfinished conversion",
      { ...aDisk(true, { staged: directory(18) }), record: converting },
      run(18),
      "refuse",
    ],
    [
      "when the converted directory is gone",
      { ...aDisk(true, { current: undefined, retired: disabled }), record: { ...converting, stage: "converted" } },
      run(18),
      "refuse",
    ],
  ])("%s", (_name, disk, goal, kind) => {
    expect(planUpgradeStep(disk, goal).kind).toBe(kind);
  });
});
