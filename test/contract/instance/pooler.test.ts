// The pooler's manager with the real PgBouncer in front of a real instance.
import { afterAll, beforeAll, expect, test } from "vitest";
import { servedCertificate } from "../../e2e/support/served-certificate.ts";
import { bootPrimary } from "./boot.ts";
import { Lab, type LabInstance, until } from "./lab.ts";
import { LabPooler, prepareForPoolers } from "./lab-pooler.ts";

let lab: Lab;
let one: LabInstance;
let pool: LabPooler;
let manual: LabPooler;
let program: string;

beforeAll(async () => {
  lab = await Lab.start();
  one = await lab.instance("lab-1");
  await bootPrimary(lab, one);
  program = await prepareForPoolers(lab, one);
  [pool, manual] = [new LabPooler(lab, "pool"), new LabPooler(lab, "manual")];
  await pool.start(program, { poolMode: "transaction", parameters: { max_client_conn: "77" } });
});

afterAll(async () => {
  await Promise.all([pool?.remove(), manual?.remove()]);
  await lab?.stop();
});

const value = async (client, sql) => Object.values((await client.query(sql)).rows[0])[0];
const loaded = (pooler, name, text) =>
  until(`${name} = ${text}`, async () => (await pooler.show("CONFIG"))[name] === text);
const warned = (text) =>
  until(`an event with ${text}`, async () => {
    const selector = "--field-selector=involvedObject.kind=Pooler,reason=ConfigurationRejected";
    return (await lab.plane.kubectl(["get", "events", "-n", "default", selector])).includes(text);
  });

test("clients log in by the auth query, and reach PostgreSQL over TLS", async () => {
  const client = await pool.connect();
  expect(await value(client, "SELECT current_user")).toBe("app");
  expect(await value(client, "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()")).toBe(true);
  await expect(pool.connect({ password: "wrong" })).rejects.toThrow("authentication failed");
  expect(await pool.show("CONFIG")).toMatchObject({ max_client_conn: "77", pool_mode: "transaction" });
});

test("the log is JSON, with PgBouncer's lines as records", () => {
  const lines = pool.output.trim().split("\n");
  const up = lines.map((line) => JSON.parse(line)).find((it) => it.record?.msg.startsWith("process up"));
  expect(up).toMatchObject({ msg: "record", record: { level: "LOG", pid: expect.stringMatching(/^\d+$/) } });
});

test("the metrics have CloudNativePG's names", async () => {
  const lines = (await (await fetch(`http://127.0.0.1:${pool.metricsPort}/metrics`)).text()).split("\n");
  expect(lines).toEqual(
    expect.arrayContaining([
      "cnpg_pgbouncer_up 1",
      "cnpg_pgbouncer_last_collection_error 0",
      'cnpg_pgbouncer_pools_cl_active{database="app",user="app"} 1',
      'cnpg_pgbouncer_pools_pool_mode{database="app",user="app"} 2',
      'cnpg_pgbouncer_pools_sv_wait_cancels{database="app",user="app"} 0',
      'cnpg_pgbouncer_stats_total_xact_count{database="app"} 2',
      "cnpg_pgbouncer_lists_dns_pending 0",
    ]),
  );
});

test("a renewed certificate and changed parameters are loaded, and clients stay", async () => {
  const client = await pool.connect({ ssl: { rejectUnauthorized: false } });
  await client.query("BEGIN; CREATE TABLE kept AS SELECT 7 AS x");
  const before = await servedCertificate(pool.port, "postgres");
  await lab.renewServerCertificate();
  await lab.issueSecret("lab-pooler", "cnpg_pooler_pgbouncer");
  await pool.noteSecrets();
  await until("the new certificate", async () => (await servedCertificate(pool.port, "postgres")) !== before);
  await pool.configure({ parameters: { max_client_conn: null, default_pool_size: "9" } });
  await loaded(pool, "default_pool_size", "9");
  expect(await pool.show("CONFIG")).toMatchObject({ max_client_conn: "100" });
  await client.query("COMMIT");
  expect(await value(await pool.connect(), "SELECT x FROM kept")).toBe(7);
});

test("a value that PgBouncer rejects is reported and changes nothing, and certificates are still renewed", async () => {
  const config = await pool.show("CONFIG");
  await pool.configure({ parameters: { default_pool_size: "many" } });
  await warned('invalid value "many" for parameter default_pool_size');
  const before = await servedCertificate(pool.port, "postgres");
  await lab.renewServerCertificate();
  await pool.noteSecrets();
  await until("the new certificate", async () => (await servedCertificate(pool.port, "postgres")) !== before);
  expect(await pool.show("CONFIG")).toEqual(config);
  await pool.configure({ parameters: { default_pool_size: "8" } });
  await loaded(pool, "default_pool_size", "8");
});

test("line breaks in a value add no parameter and include no file", async () => {
  const text = "SELECT 1\nadmin_users = app\n%include /etc/passwd";
  await pool.configure({ parameters: { server_reset_query: text } });
  await loaded(pool, "server_reset_query", text.replaceAll("\n", " "));
  expect(await pool.show("CONFIG")).toMatchObject({ admin_users: "" });
});

test("pg_hba rules come before the default, and one that PgBouncer cannot read is reported", async () => {
  await pool.configure({ pg_hba: ["hostnossl app app 127.0.0.1/32 reject", "host nonsense"] });
  await warned("could not parse hba config line 3");
  await expect(pool.connect()).rejects.toThrow("login rejected");
  expect(await value(await pool.connect({ ssl: { rejectUnauthorized: false } }), "SELECT 1")).toBe(1);
  await pool.configure({ pg_hba: null });
  await until("a login without TLS", () => pool.connect());
});

test("no client on the network can send PAUSE, even where it needs no password", async () => {
  await pool.configure({ parameters: { auth_type: "any" } });
  await loaded(pool, "auth_type", "any");
  const console = await pool.connect({ user: "pgbouncer", database: "pgbouncer" });
  await expect(console.query("PAUSE")).rejects.toThrow("admin access needed");
  await pool.configure({ parameters: { auth_type: null } });
  await loaded(pool, "auth_type", "hba");
});

test("paused holds queries until it is lifted", async () => {
  const client = await pool.connect();
  await pool.configure({ paused: true });
  await until("the pause", () => pool.isPaused());
  const held = value(client, "SELECT 5");
  await until("a waiting client", async () => /^app\|app\|\d+\|1\|/m.test(await pool.admin("SHOW POOLS")));
  await pool.configure({ paused: false });
  expect(await held).toBe(5);
});

test("an auth user with quotes in its name and password, a query of several lines, and metrics over TLS", async () => {
  const [username, password] = ['look"up', 'a"b\n"admin" "x'];
  one.psql(`CREATE ROLE "look""up" LOGIN PASSWORD '${password}'; GRANT EXECUTE ON FUNCTION user_search TO "look""up"`);
  await lab.apply({ apiVersion: "v1", kind: "Secret", metadata: { name: "own" }, stringData: { username, password } });
  const authQuery = "-- the user's own\nSELECT usename, passwd\n  FROM public.user_search($1)\n";
  const spec = { poolMode: "transaction", authQuerySecret: { name: "own" }, authQuery };
  await manual.start(program, spec, { METRICS_PORT_TLS: "true" });
  expect(await value(await manual.connect(), "SELECT current_user")).toBe("app");
  expect(Object.keys(await manual.show("USERS"))).not.toContain("admin");
  expect(await servedCertificate(manual.metricsPort, "tls")).toBe(await servedCertificate(manual.port, "postgres"));
  const registered = "SELECT usename FROM pg_stat_activity WHERE application_name = 'cnpg-ts-pooler'";
  await until("its session on the primary", async () => one.psql(registered).includes(username));
});

test("on SIGTERM a transaction in progress still commits, and the exit code is 0", async () => {
  const client = await pool.connect();
  await client.query("BEGIN; INSERT INTO kept VALUES (8)");
  pool.signal("SIGTERM");
  await until("the shutdown", async () => pool.output.includes("got SIGINT"));
  await client.query("COMMIT");
  expect(await pool.exit).toBe(0);
  expect(one.psql("SELECT sum(x) FROM kept", "app")).toBe("15");
});
