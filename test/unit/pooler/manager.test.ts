import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { encodeData } from "../../../src/build/credentials.ts";
import { SampleSet } from "../../../src/instance/metrics/sample-set.ts";
import { parseCredentials } from "../../../src/instance/pooler/credentials.ts";
import { createRecordParser } from "../../../src/instance/pooler/log-records.ts";
import { addShowSamples } from "../../../src/instance/pooler/metrics.ts";
import { compilePoolerSettings, placesOf } from "../../../src/instance/pooler/settings.ts";
import { type KeyPair, renderPgbouncerFiles } from "../../../src/postgres/pgbouncer-conf.ts";
import { createTestAuthority, type TestAuthority } from "../../support/tls-files.ts";
import { aPooler } from "./fixtures.ts";

const settings = compilePoolerSettings({}, { POOLER_NAME: "p", NAMESPACE: "ns", CNPG_TS_SERVICE_RO: "readers" });
const pair = { cert: "C", key: "K" };
const given = { authUser: "u", serverTls: pair, serverCa: "S", clientTls: pair, clientCa: "A" };
const files = (pooler, credentials = {}) =>
  renderPgbouncerFiles(pooler, { ...given, ...credentials }, placesOf(settings, pooler));
const ini = (...args) => files(...args)["pgbouncer.ini"].split("\n");

describe("pgbouncer.ini", () => {
  test.each([
    [aPooler(), "* = host=c-rw port=5432"],
    [aPooler({}, { type: "r" }), "* = host=c-r port=5432"],
    [aPooler({}, { type: "ro" }), "* = host=readers port=5432"],
    [aPooler(), "server_tls_sslmode = verify-ca"],
    [aPooler({ poolMode: "transaction" }), "server_login_retry = 1"],
    [aPooler({ poolMode: "transaction", parameters: { server_login_retry: "9" } }), "server_login_retry = 9"],
    [aPooler({ parameters: { listen_port: "1" } }), "listen_port = 5432"],
    [
      aPooler({ parameters: { ignore_startup_parameters: "options, a" } }),
      "ignore_startup_parameters = extra_float_digits,options,a",
    ],
    [aPooler({ parameters: { verbose: "1\r\n%include /x\0" } }), "verbose = 1 %include /x"],
    [aPooler({ authQuery: "SELECT 1 -- it's one\nFROM t\n" }), "auth_query = SELECT 1  FROM t"],
    [
      aPooler({ authQuery: `SELECT '--', "--", $a$--$a$, E'\\'--', $1 /* -- */` }),
      `auth_query = SELECT '--', "--", $a$--$a$, E'\\'--', $1 /* -- */`,
    ],
  ])("case %# has its line", (pooler, line) => {
    expect(ini(pooler)).toContain(line);
  });

  test("names no certificate for PostgreSQL when the auth user has a password", () => {
    expect(ini(aPooler(), { serverTls: undefined }).join()).not.toContain("server_tls_cert_file");
  });

  test.each([
    [aPooler({ parameters: { "a = 1\n%include x": "1" } }), {}, "not the name of a parameter"],
    [aPooler(), { authUser: "u\nadmin_users = u" }, "line break"],
    [aPooler(), { authPassword: "a\0b" }, "NUL"],
  ])("text %# is refused", (pooler, credentials, message) => {
    expect(() => files(pooler, credentials)).toThrow(message);
  });
});

test("the user list doubles quotes", () => {
  expect(files(aPooler(), { authUser: 'a"b', authPassword: '"\n' })["userlist.txt"]).toBe('"a""b" """\n"\n');
});

test("pg_hba.conf has the user's rules between ours, and no directive", () => {
  expect(
    files(aPooler({ pg_hba: ['host "a b" all ::/0 reject\n %include /x', "a\0b"] }))["pg_hba.conf"].split("\n"),
  ).toEqual([
    "local pgbouncer pgbouncer peer",
    'host "a b" all ::/0 reject',
    "# not a rule: %include /x",
    "a b",
    "host all all 0.0.0.0/0 md5",
    "host all all ::/0 md5",
    "",
  ]);
});

describe("Secrets", () => {
  const secret = (texts) => ({ metadata: { name: "s" }, data: encodeData(texts) });
  const tls = ({ cert, key }) => secret({ "tls.crt": cert, "tls.key": key });
  const basic = secret({ username: "carol", password: "pw" });
  let authority: TestAuthority;
  let alice: KeyPair;
  let bob: KeyPair;
  const parse = (secrets) => {
    const ca = secret({ "ca.crt": authority.ca });
    return parseCredentials({ clientTLS: tls(alice), clientCA: ca, serverCA: ca, ...secrets });
  };
  beforeAll(async () => {
    authority = await createTestAuthority();
    [alice, bob] = [await authority.issue("alice"), await authority.issue("bob")];
  });
  afterAll(() => authority.remove());

  test("name the auth user, and serverTLSSecret is the certificate that PostgreSQL sees", () => {
    expect(parse({ authQuery: tls(alice) })).toMatchObject({ authUser: "alice", serverTls: alice });
    expect(parse({ serverTLS: tls(bob) })).toMatchObject({ authUser: "bob", serverTls: bob });
    expect(parse({ authQuery: basic })).toMatchObject({ authUser: "carol", authPassword: "pw", serverTls: undefined });
    expect(parse({ authQuery: basic, serverTLS: tls(bob) })).toMatchObject({ authUser: "carol", serverTls: bob });
  });

  test("are refused by name when PgBouncer could not load them", () => {
    expect(() => parse({ authQuery: secret({ token: "x" }) })).toThrow('Secret "s" needs username and password');
    expect(() => parse({ authQuery: tls({ ...alice, key: bob.key }) })).toThrow("is not the key of its tls.crt");
    expect(() => parse({ authQuery: basic, serverCA: basic })).toThrow('Secret "s" has no ca.crt');
  });
});

test("log lines become records, also those that continue one", () => {
  const head = { timestamp: "2026-01-02 03:04:05.678 UTC", pid: "7", level: "WARNING" };
  expect([`${head.timestamp} [7] WARNING first`, "\tsecond", "other", "\tstray"].map(createRecordParser())).toEqual([
    { ...head, msg: "first" },
    { ...head, msg: "second" },
    undefined,
    undefined,
  ]);
});

test("metrics are taken by column name", () => {
  const samples = new SampleSet();
  const columns = ["user", "database", "pool_mode", "load_balance_hosts", "new_text"].map((name) => ({ name }));
  addShowSamples(samples, "pools", { columns, rows: [['a"', "d", "other", null, "text"]] });
  expect(samples.render().match(/^cnpg.*/gm)).toEqual([
    'cnpg_pgbouncer_pools_cl_cancel_req{database="d",user="a\\""} 0',
    'cnpg_pgbouncer_pools_load_balance_hosts{database="d",user="a\\""} 0',
    'cnpg_pgbouncer_pools_pool_mode{database="d",user="a\\""} -1',
  ]);
});
