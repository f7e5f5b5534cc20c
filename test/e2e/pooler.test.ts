import { afterAll, beforeAll, describe, expect, onTestFailed, test } from "vitest";
import { createClusterIn, createNamespace, type TestCluster } from "./support/cluster.ts";
import { apply, getObject, kubectl } from "./support/kubectl.ts";
import { waitFor } from "./support/wait.ts";

// One pgbench keeps its connections, and one logs in for each transaction. SIGALRM ends them with their reports.
const script = `
printf 'BEGIN;\\nINSERT INTO writes DEFAULT VALUES;\\n\\\\sleep 10 ms\\nCOMMIT;\\n' > /tmp/script
pgbench -n -T 3600 -f /tmp/script -c 4 -R 30 & kept=$!
pgbench -n -T 3600 -f /tmp/script -c 1 -R 3 -C & fresh=$!
until [ -e /tmp/stop ]; do sleep 0.5; done
kill -ALRM $kept $fresh
wait $kept; a=$?; wait $fresh
echo "exit codes $a $?"
`;

describe("a cluster behind poolers", () => {
  let namespace: string;
  let cluster: TestCluster;
  const here = (...args: string[]) => kubectl(["-n", namespace, ...args]);
  const pooler = (name: string, spec: object) => ({
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "Pooler",
    metadata: { name, namespace },
    spec: { cluster: { name: "pool" }, ...spec },
  });
  const status = async (name: string) => JSON.parse(await here("get", "pooler", name, "-o", "json")).status;
  const logs = (selector: string, tail: number) => here("logs", "-l", selector, "--prefix", `--tail=${tail}`);
  const describeAll = async () => `${await here("get", "pods,poolers")}\n${await logs("cnpg.io/poolerName", 40)}`;
  const rolledOut = (name: string) =>
    here("rollout", "status", `deployment/${name}`, "--timeout=240s").catch(async (error) => {
      throw new Error(await describeAll(), { cause: error });
    });
  const through = async (host: string, sql: string) => {
    const { data } = await getObject(namespace, "secret", "pool-app");
    const login = `host=${host} user=app dbname=app connect_timeout=5 sslmode=require password=${atob(data.password)}`;
    return (await here("exec", "pool-1", "-c", "postgres", "--", "psql", "-XAt", login, "-c", sql)).trim();
  };
  const rows = async () => Number(await cluster.sql(await cluster.primary(), "SELECT count(*) FROM writes"));

  /** Runs an action under pgbench, which must see no error and find each of its commits. */
  async function underPgbench(name: string, action: () => Promise<void>) {
    onTestFailed(async () => void process.stderr.write(`${await here("logs", name)}\n${await describeAll()}\n`));
    const before = await rows();
    const env = [
      ...Object.entries({ PGHOST: "writers", PGUSER: "app", PGDATABASE: "app" }).map(([name, value]) => ({
        name,
        value,
      })),
      { name: "PGPASSWORD", valueFrom: { secretKeyRef: { name: "pool-app", key: "password" } } },
    ];
    const containers = [{ name: "pgbench", image: "localhost/postgresql:17", command: ["bash", "-c", script], env }];
    await apply({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, namespace },
      spec: { restartPolicy: "Never", containers },
    });
    const progress = async () => {
      const now = await rows();
      await waitFor("pgbench to write", 90_000, async () => (await rows()) > now + 10);
    };
    await progress();
    await action();
    await progress();
    await here("exec", name, "--", "touch", "/tmp/stop");
    const report = await waitFor("pgbench's report", 60_000, async () => {
      const text = await here("logs", name);
      return text.includes("exit codes") && text;
    });
    expect(report).not.toMatch(/error|abort|FATAL/i);
    expect(report).toContain("exit codes 0 0");
    const [kept, fresh] = [...report.matchAll(/actually processed: (\d+)/g)].map((match) => Number(match[1]));
    expect((await rows()) - before).toBe(kept + fresh);
  }

  beforeAll(async () => {
    namespace = await createNamespace("pool");
  });
  afterAll(() => cluster?.remove());

  test("a Pooler waits for its cluster, and then serves it from the default image", async () => {
    await apply(pooler("writers", { instances: 2, pgbouncer: { poolMode: "transaction" } }));
    const waiting = await waitFor("a status", 60_000, () => status("writers"));
    expect(waiting).toMatchObject({ phase: "inactive", phaseReason: 'Cluster "pool" not found' });
    cluster = await createClusterIn(namespace, "pool", { instances: 2 });
    await cluster.healthy(2);
    await rolledOut("writers");
    expect(await status("writers")).toMatchObject({ phase: "active", instances: 2, image: "localhost/pgbouncer:1" });
    const create = "CREATE TABLE IF NOT EXISTS writes (id bigserial PRIMARY KEY)";
    await waitFor("the pooler's Service", 60_000, () => through("writers", create), describeAll);
    const inPod = ["exec", "deployment/writers", "-c", "pgbouncer", "--"];
    expect(await here(...inPod, "psql", "-XAtc", "SHOW VERSION")).toMatch(/^PgBouncer 1\./);
    expect((await here(...inPod, "id", "-u")).trim()).toBe("998");
  }, 480_000);

  test("clients see no error in rolling updates that restart the primary in place and replace its pod", async () => {
    const update = async (spec: object, sql: string, wanted: string) => {
      await here("patch", "cluster", "pool", "--type=merge", "-p", JSON.stringify({ spec }));
      await waitFor("the primary's turn", 240_000, async () => (await cluster.sql("pool-1", sql)) === wanted);
      await cluster.healthy(2);
    };
    await underPgbench("updates", async () => {
      await update({ postgresql: { parameters: { max_connections: "120" } } }, "SHOW max_connections", "120");
      await update({ env: [{ name: "ROLLED", value: "yes" }] }, "\\! echo $ROLLED", "yes");
    });
    expect(await cluster.primary()).toBe("pool-1");
  }, 600_000);

  test("a read-only Pooler scales up from none, and reads the same rows from the standby", async () => {
    await apply(pooler("readers", { type: "ro", instances: 0, pgbouncer: {} }));
    await here("scale", "pooler", "readers", "--replicas=1");
    await waitFor("a pod", 60_000, async () => (await status("readers")).instances === 1);
    await rolledOut("readers");
    const wanted = `t|${await rows()}`;
    const read = () => through("readers", "SELECT pg_is_in_recovery(), count(*) FROM writes");
    await waitFor("the rows", 60_000, async () => (await read()) === wanted, describeAll);
  }, 300_000);

  test("clients see no error in 20 switchovers", async () => {
    await underPgbench("switchovers", async () => {
      for (let round = 0; round < 20; round += 1) {
        await cluster.switchOver((await cluster.primary()) === "pool-1" ? "pool-2" : "pool-1");
        await cluster.healthy(2);
        expect(await here("logs", "switchovers"), `switchover ${round + 1}`).not.toMatch(/error/);
      }
    });
  }, 900_000);
});
