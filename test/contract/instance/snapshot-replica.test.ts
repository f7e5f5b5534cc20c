// Replicas from copies of a volume, and what an instance reports of its volumes. A copy of the directory stands in for a snapshot.
import { execFileSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseVolumeUsage, volumeUsagePath } from "../../../src/api/volume-usage.ts";
import { bootPrimary } from "./boot.ts";
import { Lab, type LabInstance, until } from "./lab.ts";

let lab: Lab;
let one: LabInstance;
let two: LabInstance;
let three: LabInstance;
let four: LabInstance;

const count = "SELECT count(*) FROM numbered";
const write = (primary = one) => primary.psql("INSERT INTO numbered SELECT generate_series(1, 100)");
const restore = (instance: LabInstance) => instance.job("snapshot-recovery", ["--immediate"]).exit;

function copy(from: LabInstance, to: LabInstance): void {
  rmSync(to.pgData, { recursive: true, force: true });
  execFileSync("cp", ["-a", from.pgData, to.pgData]);
}

async function stop(instance: LabInstance): Promise<void> {
  instance.signal("SIGTERM");
  await instance.exit;
}

beforeAll(async () => {
  lab = await Lab.start({ instances: 4, spec: { postgresql: { parameters: { wal_keep_size: "128MB" } } } });
  one = await lab.instance("lab-1");
  [two, three, four] = [await lab.instance("lab-2"), await lab.instance("lab-3"), await lab.instance("lab-4")];
  await bootPrimary(lab, one);
  one.psql("CREATE TABLE numbered (id int)");
  write();
  await stop(one);
  copy(one, two);
  copy(one, three);
  one.run();
  await one.ready(60_000);
  write();
});

afterAll(() => lab?.stop());

test("a replica from a copy answers queries, but is not ready before it has streamed", async () => {
  expect(await restore(two), two.output.slice(-2000)).toBe(0);
  lab.proxy.cut();
  two.run();
  await until("it is open", async () => two.psql(count) === "100", 60_000);
  expect(await two.get("/readyz")).toMatchObject({ status: 500, body: expect.stringContaining("catching up") });
  lab.route(one);
  await two.ready(60_000);
  expect(two.psql(count)).toBe("200");
  expect(two.volumeEntries()).not.toContain(".cnpg-ts.catching-up");
  lab.proxy.cut();
  expect((await two.get("/readyz")).status).toBe(200);
  lab.route(one);
}, 180_000);

test("a copy of another system is refused, and not made a standby", async () => {
  expect(await four.job("initdb", ["--initdb-flags=--locale=C"]).exit).toBe(0);
  expect(await restore(four)).toBe(1);
  expect(four.output).toContain("cannot follow the primary: it has system identifier");
  expect(existsSync(join(four.pgData, "standby.signal"))).toBe(false);
}, 120_000);

test("the usage names a slot that retains WAL, and none that keeps up", async () => {
  const usage = async () => parseVolumeUsage((await one.get(volumeUsagePath)).body);
  one.psql("SELECT pg_create_physical_replication_slot('forgotten', true)");
  for (let round = 0; round < 3; round += 1) {
    write();
    one.psql("SELECT pg_switch_wal()");
  }
  const behind = "SELECT restart_lsn = pg_current_wal_lsn() FROM pg_replication_slots WHERE slot_name = '_cnpg_lab_2'";
  await until("the standby keeps up", async () => one.psql(behind) === "t", 60_000);
  one.psql("CHECKPOINT");
  const retained = one.psql(
    "SELECT redo_lsn - restart_lsn FROM pg_control_checkpoint(), pg_replication_slots WHERE slot_name = 'forgotten'",
  );
  const { volumes, wal } = (await usage()) ?? {};
  expect(wal?.slots.filter((it) => it.bytes > 2 ** 20)).toEqual([{ name: "forgotten", bytes: Number(retained) }]);
  const total = execFileSync("df", ["--output=size", "-B1", one.volume]).toString().split("\n")[1];
  expect(volumes).toEqual({ storage: expect.objectContaining({ total: Number(total) }) });
  one.psql("SELECT pg_drop_replication_slot('forgotten')");
}, 120_000);

test("after a switchover a copy of the old timeline follows, unless it goes beyond the switch point", async () => {
  await stop(one);
  await lab.patchStatus({ targetPrimary: "lab-2" });
  await until("promoted", async () => (await lab.cluster()).status?.currentPrimary === "lab-2", 90_000);
  lab.route(two);
  write(two);
  const points = await until("history", async () => (await two.status()).cnpgTs?.switchPoints);
  expect(Object.keys(points)).toEqual(["1"]);

  expect(await restore(three), three.output.slice(-2000)).toBe(0);
  three.run();
  await three.ready(60_000);
  expect(three.psql(count)).toBe(two.psql(count));

  copy(one, four);
  const single = ["--single", "-D", four.pgData, "-c", "archive_mode=off", "-c", "ssl=off", "postgres"];
  execFileSync(join(lab.binDir, "postgres"), single, { ...lab.user, cwd: "/", input: "CREATE TABLE astray ()\n" });
  expect(await restore(four)).toBe(1);
  expect(four.output).toContain(`it goes beyond ${points[1]}`);
}, 240_000);
