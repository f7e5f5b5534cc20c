// Real pg_upgrade from the 17 image to the 18 image, which has another libc and ICU, killed at each step.

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { writeProgram } from "../../../images/bundle.ts";
import { dropColumnVersions } from "../../support/column-versions.ts";
import { unpackImageRoots } from "./image-roots.ts";

type Major = "17" | "18";
let roots: Awaited<ReturnType<typeof unpackImageRoots>>;
/** Volumes of a cleanly stopped cluster of version 17. */
let original: string;
let rows: string;
let copies = 0;

const killed = 137;
const everyStep = "^[a-z][A-Za-z]+$";
const digest = "select md5(string_agg(a::text || b, '' order by a)) from (table plain union all table spaced) t";

async function shell(major: Major, volumes: string, script: string): Promise<string> {
  const { code, stdout, stderr } = await roots.run(major, volumes, ["sh", "-ec", script]);
  if (code !== 0) throw new Error(`${script}: ${stdout} ${stderr}`);
  return stdout;
}

async function sql(major: Major, volumes: string, statements: string[], stop = "fast"): Promise<string> {
  writeFileSync(join(roots.scratch, "statements.sql"), statements.map((it) => `${it};\n`).join(""));
  const options = "-c listen_addresses= -c ssl=off -c logging_collector=off -c archive_command=true -c fsync=off";
  return shell(
    major,
    volumes,
    `pg_ctl -s -w -l /controller/tmp/log -o "${options} -k /controller/run" start || { tail /controller/tmp/log; exit 1; }
     psql -XAtq -U postgres -v ON_ERROR_STOP=1 -f /controller/statements.sql; pg_ctl -s -w -m ${stop} stop`,
  );
}

function copyOf(volumes: string): string {
  const copy = join(roots.folder, `volumes-${copies++}`);
  execFileSync("cp", ["-a", volumes, copy]);
  return copy;
}

const extensions = [{ name: "moved", image: { reference: "moved:18" } }];
const images = { 17: { image: "pg:17", majorVersion: 17 }, 18: { image: "pg:18", majorVersion: 18, extensions } };

function child(major: Major, volumes: string, args: string[], status = {}, postgresql = {}) {
  const spec = {
    backup: { barmanObjectStore: {} },
    postgresql: { shared_preload_libraries: ["auto_explain"], ...postgresql },
  };
  const cluster = { metadata: { name: "c" }, spec, status: { currentPrimary: "c-1", timelineID: 3, ...status } };
  writeFileSync(join(roots.scratch, "cluster.json"), JSON.stringify(cluster));
  return roots.run(major, volumes, ["/controller/node", "/controller/child.cjs", ...args]);
}

const job = (volumes: string, killAt = "", postgresql = {}) =>
  child(
    "18",
    volumes,
    ["execute", killAt],
    { pgDataImageInfo: images[17], targetPgDataImageInfo: images[18] },
    postgresql,
  );
const settle = (major: Major, volumes: string, killAt = "") =>
  child(major, volumes, ["settle", killAt], { pgDataImageInfo: images[major] });

/** Runs a program again for as long as it is killed; gives the number of kills. */
async function stepwise(run: () => ReturnType<typeof child>, afterKill = async () => {}): Promise<number> {
  for (let kills = 0; kills < 30; kills++) {
    const result = await run();
    if (result.code === 0) return kills;
    expect(result).toMatchObject({ stdout: "", code: killed });
    await afterKill();
  }
  throw new Error("it does not come to an end");
}

function layout(volumes: string): string[] {
  const list = (path: string) => readdirSync(join(volumes, path)).filter((name) => !/analyze|output/.test(name));
  return [...list("data"), ...list("wal"), ...list("tablespaces/t/data").map((name) => name.slice(0, 5))];
}

/** Takes a copy of the volumes back to 17, itself killed after each step. */
async function expectWayBack(volumes: string, killAt = everyStep): Promise<void> {
  const copy = copyOf(volumes);
  await stepwise(() => settle("17", copy, killAt));
  expect(layout(copy)).toEqual(["pgdata", "pg_wal", "PG_17"]);
  expect(await sql("17", copy, [digest])).toBe(rows);
  rmSync(copy, { recursive: true });
}

const moveToImageVolume = `to=new-extensions/moved; mkdir -p $to/lib $to/share/extension
  mv usr/lib/postgresql/18/lib/auto_explain.so usr/lib/postgresql/18/lib/isn.so $to/lib
  mv usr/share/postgresql/18/extension/isn* $to/share/extension`;

beforeAll(async () => {
  roots = await unpackImageRoots(["17", "18"]);
  await writeProgram(join(roots.scratch, "child.cjs"), join(import.meta.dirname, "major-upgrade-child.ts"));
  // The new version has an extension and a preloaded library only as an image volume.
  execFileSync("sh", ["-ec", moveToImageVolume], { cwd: join(roots.folder, "18") });
  original = join(roots.folder, "original");
  for (const name of ["data", "wal", "tablespaces/t/data"]) mkdirSync(join(original, name), { recursive: true });
  execFileSync("chown", ["-R", "26:26", original]);
  await shell(
    "17",
    original,
    `initdb -U postgres -A trust -N --wal-segsize=1 -X /var/lib/postgresql/wal/pg_wal --locale=C -E LATIN1 -T german
     printf '%s\\n' "archive_mode=on" "wal_level=logical" "shared_preload_libraries=auto_explain" "ssl=on" \
       "synchronous_standby_names=gone" "synchronous_commit=local" "min_wal_size=2MB" >> $PGDATA/postgresql.conf`,
  );
  rows = await sql("17", original, [
    "create tablespace t location '/var/lib/postgresql/tablespaces/t/data'",
    "create extension pg_stat_statements",
    "create extension isn",
    "create table plain as select a, md5(a::text) b from generate_series(1, 2000) a",
    "create table spaced tablespace t as select -a a, b from plain",
    "create index on spaced (b)",
    "alter system set work_mem = '7MB'",
    "alter role postgres set statement_timeout = '1min'",
    "do $$ begin perform pg_create_physical_replication_slot('theirs'); end $$",
    dropColumnVersions,
    digest,
  ]);
  expect(await child("17", original, ["prepare"])).toMatchObject({ code: 0 });
}, 600_000);

afterAll(() => roots?.remove());

describe("a conversion", { timeout: 600_000 }, () => {
  let volumes: string;
  let converted: string;

  test.each([
    ["the old server runs", "^Checking database user is the install user"],
    ["the new server has made its tablespace", "^Restoring global objects"],
    ["the files are linked", "^Setting next OID"],
  ])("that is killed while %s can be taken back", async (_name, line) => {
    volumes ??= copyOf(original);
    expect(await job(volumes, line)).toMatchObject({ stdout: "", code: killed });
    expect(existsSync(join(volumes, "data/pgdata/global/pg_control"))).toBe(!line.includes("OID"));
    await expectWayBack(volumes, "");
  });

  test("resumes, and can be taken back after each further step", async () => {
    const kills = await stepwise(
      () => job(volumes, everyStep),
      async () => {
        const isConverted = readFileSync(join(volumes, "data/.cnpg-ts.upgrade"), "utf8").includes("converted");
        if (isConverted) converted ??= copyOf(volumes);
        await expectWayBack(volumes, "");
      },
    );
    // Four steps of cleaning up, the conversion, four renames and the link.
    expect(kills).toBe(10);
    await expectWayBack(volumes);
    const { isReversible, notes } = JSON.parse((await job(volumes)).stdout);
    expect(isReversible).toBe(true);
    expect(notes).toMatch(/update_extensions\.sql\. Create these replication slots again: theirs\./);
  });

  test("is finished by the new version, after which the old one is refused", async () => {
    const early = await child("18", volumes, ["settle"], { pgDataImageInfo: images[17] });
    expect(early).toMatchObject({ code: 1, stdout: expect.stringContaining("status.pgDataImageInfo says 17") });
    expect(await settle("18", volumes, everyStep)).toMatchObject({ code: killed });
    expect(await settle("17", volumes)).toMatchObject({ code: 1, stdout: expect.stringContaining("17 cannot run") });
    await stepwise(() => settle("18", volumes, everyStep));
    expect(layout(volumes)).toEqual(["pgdata", "pg_wal", "PG_18"]);
    const settings = [
      "wal_segment_size",
      "data_checksums",
      "server_encoding",
      "work_mem",
      "default_text_search_config",
    ];
    const script = "\\i /var/lib/postgresql/data/pgdata/update_extensions.sql\n";
    const queries = [digest, "select '9780393040029'::isbn13", ...settings.map((name) => `show ${name}`), script];
    const answers = (await sql("18", volumes, queries)).split("\n");
    expect(answers).toEqual([rows, "978-0-393-04002-9", "1MB", "off", "LATIN1", "7MB", "pg_catalog.german"]);
    const origin = JSON.parse(readFileSync(join(volumes, "data/pgdata/cnpg-ts.upgraded.json"), "utf8"));
    expect(origin).toEqual({ systemId: expect.stringMatching(/^\d{19}$/), timeline: 3 });
  });

  /** What CloudNativePG leaves when it is stopped after so many renames. */
  function leftByCloudNativePG(renames: number): string {
    const left = copyOf(converted);
    rmSync(join(left, "data/.cnpg-ts.upgrade"));
    const moves = [
      ["pgdata", "pgdata.old"],
      ["pgdata-new", "pgdata"],
    ].slice(0, renames);
    for (const [from = "", to = ""] of moves) renameSync(join(left, "data", from), join(left, "data", to));
    return left;
  }

  test.each([0, 1])("that CloudNativePG left after %i renames can be taken back", (renames) =>
    expectWayBack(leftByCloudNativePG(renames), ""),
  );

  test.each([1, 2])("that CloudNativePG left after %i renames is finished", async (renames) => {
    const left = leftByCloudNativePG(renames);
    expect(JSON.parse((await job(left)).stdout).isReversible).toBe(renames === 1);
    expect(await settle("18", left)).toMatchObject({ code: 0 });
    expect(layout(left)).toEqual(["pgdata", "pg_wal", "PG_18"]);
    expect(await sql("18", left, [digest])).toBe(rows);
  });

  test("is not taken back once somebody has started the new version", async () => {
    const started = copyOf(converted);
    await job(started);
    await sql("18", started, ["delete from plain"]);
    expect(await settle("17", started)).toMatchObject({ code: 1, stdout: expect.stringContaining("was started") });
    expect(existsSync(join(started, "data/pgdata.old/global/pg_control"))).toBe(false);
  });
});

describe("an upgrade fails with its cause, and the old version runs again,", { timeout: 600_000 }, () => {
  async function expectFailure(volumes: string, cause: RegExp, postgresql = {}) {
    expect(await job(volumes, "", postgresql)).toMatchObject({ code: 1, stdout: expect.stringMatching(cause) });
    await expectWayBack(volumes, "");
  }

  test.each([
    [
      "for a column that pg_upgrade refuses",
      "create table r (p regproc)",
      /--check failed: .*reg\*.*drop the problem columns.*public\.r\.p/,
    ],
    [
      "for an index that another ICU may corrupt",
      `create index i on plain (b collate "de-x-icu")`,
      /sort text differently.*public\.i in database postgres/,
    ],
  ])("%s", async (_name, statement, cause) => {
    const volumes = copyOf(original);
    await sql("17", volumes, [statement]);
    await expectFailure(volumes, cause);
  });

  test("for a parameter and a library that the new version lacks", async () => {
    const postgresql = { parameters: { old_snapshot_threshold: "1" }, shared_preload_libraries: ["absent"] };
    await expectFailure(copyOf(original), /18 rejects .*old_snapshot_threshold.*no library "absent"/, postgresql);
  });

  test("for WAL that is not archived", async () => {
    const volumes = copyOf(original);
    const [segment] = readdirSync(join(volumes, "wal/pg_wal"));
    writeFileSync(join(volumes, `wal/pg_wal/archive_status/${segment}.ready`), "");
    await expectFailure(volumes, /1 WAL files, from \w{24} on, are not archived/);
  });

  test("for a primary that crashed", async () => {
    const volumes = copyOf(original);
    await sql("17", volumes, ["select 1"], "immediate");
    await expectFailure(volumes, /did not shut down cleanly/);
  });
});
