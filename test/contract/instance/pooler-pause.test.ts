// Planned stops of a real primary behind the real PgBouncer. No operator runs: the test names the primary.
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { annotations } from "../../../src/api/labels.ts";
import { phases } from "../../../src/api/phases.ts";
import { bootPrimary, bootStandby } from "./boot.ts";
import { Lab, type LabInstance, until } from "./lab.ts";
import { LabPooler, prepareForPoolers } from "./lab-pooler.ts";

let lab: Lab;
let primary: LabInstance;
let standby: LabInstance;
let pool: LabPooler;

const pausing = "Pausing for a planned stop";
const sessions = (where) => Number(primary.psql(`SELECT count(*) FROM pg_stat_activity WHERE ${where}`));
const registered = (count) => until("the pooler's session", async () => sessions(isPooler) === count);
const isPooler = "application_name = 'cnpg-ts-pooler'";
const drainFor = (seconds) =>
  lab.patchCluster({ metadata: { annotations: { [annotations.poolerDrainSeconds]: seconds } } });

/** Without its Pod, an instance takes SIGTERM for a forced deletion, which waits for nothing. */
async function keepInPod(instance: LabInstance) {
  const spec = { containers: [{ name: "postgres", image: "none" }] };
  await lab.apply({ apiVersion: "v1", kind: "Pod", metadata: { name: instance.name }, spec });
  const uid = await lab.plane.kubectl(["get", "pod", instance.name, "-n", "default", "-o", "jsonpath={.metadata.uid}"]);
  instance.keep({ podUid: uid });
}

beforeAll(async () => {
  lab = await Lab.start({ instances: 2 });
  [primary, standby] = [await lab.instance("lab-1"), await lab.instance("lab-2")];
  await bootPrimary(lab, primary, { start: keepInPod });
  await bootStandby(standby, keepInPod);
  const program = await prepareForPoolers(lab, primary);
  pool = new LabPooler(lab, "pool");
  await pool.start(program, { poolMode: "transaction" });
  await (await pool.connect()).query("CREATE TABLE rows (id int PRIMARY KEY)");
  await drainFor("30");
  await registered(1);
});

afterEach(({ task }) => {
  if (task.result?.state !== "fail") return;
  for (const it of [primary, standby, pool]) process.stderr.write(`--- ${it.name}\n${it.output.slice(-6_000)}\n`);
});

afterAll(async () => {
  await pool?.remove();
  await lab?.stop();
});

/** Changes the primary as the operator would; gives what the old one logged meanwhile. */
async function changePrimary(begin = () => lab.patchStatus({ targetPrimary: standby.name }), beforeRouting?) {
  const from = primary.output.length;
  await begin();
  await until("the new primary", async () => (await lab.cluster()).status?.currentPrimary === standby.name);
  [primary, standby] = [standby, primary];
  await beforeRouting?.();
  lab.route(primary);
  const streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'";
  await until("the old primary to follow", async () => primary.psql(streaming) === "1");
  return standby.output.slice(from);
}

async function restartInPlace() {
  await lab.patchStatus({ phase: phases.inPlacePrimaryRestart });
  await until("the restart", async () => (await lab.cluster()).status?.phase === phases.healthy);
}

let lastRow = 0;

/** Runs an action while three clients write, one of them with a new connection each time. None may see an error. */
async function withoutErrors(action) {
  let isOver = false;
  const written = [0, 0, 0];
  const write = async (at) => {
    let client = await pool.connect();
    while (!isOver) {
      await client.query("BEGIN");
      await client.query("INSERT INTO rows VALUES ($1)", [++lastRow]);
      await client.query("SELECT pg_sleep(0.03); COMMIT");
      written[at] += 1;
      if (at > 0) continue;
      await client.end();
      client = await pool.connect();
    }
  };
  const progress = () => {
    const before = [...written];
    return until("every client to write", async () => written.every((count, at) => count > before[at] + 1));
  };
  const acting = (async () => {
    await progress();
    await action();
    await progress();
  })().finally(() => (isOver = true));
  await Promise.all([acting, ...written.map((_, at) => write(at))]);
  expect(primary.psql("SELECT count(*) FROM rows", "app")).toBe(String(lastRow));
}

test("clients see no error in a switchover", async () => {
  const verifier = () => primary.psql("SELECT rolpassword FROM pg_authid WHERE rolname = 'app'");
  const before = verifier();
  await withoutErrors(async () => expect(await changePrimary()).toContain("The poolers are paused"));
  expect(verifier()).toBe(before);
});

test("nor in a restart in place", async () => {
  const before = pool.count(pausing);
  await withoutErrors(restartInPlace);
  expect(pool.count(pausing)).toBe(before + 1);
});

test("nor when the primary's container is replaced", async () => {
  await withoutErrors(async () => {
    const { exit } = primary;
    primary.signal("SIGTERM");
    expect(await exit).toBe(0);
    await primary.ready();
  });
});

test("while a smart shutdown waits for a direct session, pooled clients go on", async () => {
  const client = await pool.connect();
  await client.query("SELECT 1");
  const session = primary.session("SELECT pg_sleep(600)");
  await until("the session", async () => sessions("query = 'SELECT pg_sleep(600)'") === 1);
  const [from, before] = [primary.output.length, pool.count(pausing)];
  const restarted = restartInPlace();
  await until("the shutdown", async () => primary.output.slice(from).includes("received smart shutdown request"));
  expect((await client.query("SELECT 1 AS x")).rows).toEqual([{ x: 1 }]);
  expect(pool.count(pausing)).toBe(before);
  session.kill("SIGINT");
  await restarted;
  expect((await client.query("SELECT 2 AS x")).rows).toEqual([{ x: 2 }]);
  expect(pool.count(pausing)).toBe(before + 1);
});

test("a role that is no superuser cannot ask for a pause", async () => {
  const before = pool.count(pausing);
  const name = "cnpg-ts-pause-requested";
  const client = await pool.connect({ port: primary.ports.postgres, database: "postgres", application_name: name });
  const pid = () => primary.psql(`SELECT max(pid) FROM pg_stat_activity WHERE ${isPooler}`);
  await client.query("NOTIFY cnpg_ts_pause");
  // It has looked at the server by the time that it has replaced its session.
  const first = pid();
  await until("the next session", async () => ![first, ""].includes(pid()));
  expect(pool.count(pausing)).toBe(before);
  await client.end();
});

test("a request that no stop follows ends with the session that made it", async () => {
  const asker = primary.session(
    "SET application_name = 'cnpg-ts-pause-requested'; NOTIFY cnpg_ts_pause; COMMIT; SELECT pg_sleep(600)",
  );
  await until("the pause", () => pool.isPaused());
  asker.kill("SIGINT");
  await until("its end", async () => !(await pool.isPaused()));
  expect(pool.output).not.toContain("PauseExpired");
});

test("a pause of the user's outlasts a switchover", async () => {
  await pool.configure({ paused: true });
  await until("the pause", () => pool.isPaused());
  const [resumed, over] = [pool.count("RESUME command"), pool.count("The pause is over")];
  expect(await changePrimary()).toContain("The poolers are paused");
  await until("the end of the primary's pause", async () => pool.count("The pause is over") > over);
  expect([await pool.isPaused(), pool.count("RESUME command")]).toEqual([true, resumed]);
  await pool.configure({ paused: false });
  await until("the resume", async () => !(await pool.isPaused()));
});

test("so does a PAUSE from the admin console", async () => {
  await pool.admin("PAUSE");
  const over = pool.count("The pause is over");
  await restartInPlace();
  await until("the end of the primary's pause", async () => pool.count("The pause is over") > over);
  expect(await pool.isPaused()).toBe(true);
  await pool.admin("RESUME");
});

test("a switchover that turns into a failover stops waiting for a transaction", async () => {
  await (await pool.connect()).query("BEGIN; SELECT 1");
  const log = await changePrimary(async () => {
    await lab.patchStatus({ targetPrimary: standby.name });
    await until("the pause", () => pool.isPaused());
    await lab.patchStatus({ targetPrimary: "pending" });
    await until("the stop", async () => primary.postgresProcesses().length === 0);
    await lab.patchStatus({ targetPrimary: standby.name });
  });
  expect(log).toContain("Pausing the poolers");
  expect(log).not.toMatch(/The poolers are paused|stopping anyway/);
  await until("the resume", async () => !(await pool.isPaused()));
});

test("a failover asks no pooler", async () => {
  await registered(1);
  const log = await changePrimary(async () => {
    await lab.patchStatus({ targetPrimary: "pending" });
    await until("the stop", async () => primary.postgresProcesses().length === 0);
    await lab.patchStatus({ targetPrimary: standby.name });
  });
  expect(log).not.toContain("poolers");
});

test("a long transaction is cut after the drain time, and only its client sees an error", async () => {
  await drainFor("1");
  await registered(1);
  const [long, other] = [await pool.connect(), await pool.connect()];
  await long.query("BEGIN; INSERT INTO rows VALUES (-1)");
  expect(await changePrimary()).toContain("stopping anyway");
  await expect(long.query("COMMIT")).rejects.toThrow();
  expect((await other.query("SELECT id FROM rows WHERE id < 0")).rows).toEqual([]);
});

test("a pooler that does not answer does not block a switchover", async () => {
  await registered(1);
  pool.signal("SIGSTOP");
  try {
    expect(await changePrimary()).toContain("stopping anyway");
  } finally {
    pool.signal("SIGCONT");
  }
  await registered(1);
  expect(await pool.isPaused()).toBe(false);
});

test("a pause ends by itself when the Service never leads to the new primary", async () => {
  await pool.patch({ metadata: { annotations: { [annotations.pauseSeconds]: "2" } } });
  await drainFor("30");
  const log = await changePrimary(
    async () => {
      lab.proxy.target = 0;
      await lab.patchStatus({ targetPrimary: standby.name });
    },
    async () => {
      await until("the limit", async () => pool.output.includes("No primary came back within 2 s"));
      await until("the resume", async () => !(await pool.isPaused()));
    },
  );
  expect(log).toContain("The poolers are paused");
});

test("a pooler in session mode takes no part", async () => {
  await registered(1);
  await pool.configure({ poolMode: "session" });
  await registered(0);
  expect(await changePrimary()).not.toContain("poolers");
});
