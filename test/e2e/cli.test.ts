import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { alertRules } from "../../constructs/index.ts";
import { ensureAptPackages } from "../../images/apt.ts";
import { runCommand } from "../../images/command.ts";
import { applyMergePatch } from "../../src/build/merge-patch.ts";
import { needsRestart } from "../../src/cli/plan/restart-settings.ts";
import { loadKubeconfigConnection } from "../../src/kube/kubeconfig.ts";
import { builtCli } from "../support/built-cli.ts";
import { synthesize } from "../support/imported-program.ts";
import { archivedBy, createObjectStore, createStoreKeys } from "./support/archive.ts";
import { createClusterIn, createNamespace, isHealthy, type TestCluster } from "./support/cluster.ts";
import { dashboardSeries } from "./support/dashboard-series.ts";
import { apply, getObject, localInfo } from "./support/kubectl.ts";
import { startPrometheus } from "./support/prometheus.ts";
import { waitFor } from "./support/wait.ts";

describe("the cnpg-ts command and the alerts, on a cluster of two", () => {
  const folder = mkdtempSync(join(tmpdir(), "cli-e2e-"));
  const spec = {
    instances: 2,
    plugins: archivedBy(),
    primaryUpdateMethod: "switchover",
    monitoring: { metricsQueriesTTL: "1s" },
    postgresql: { parameters: { work_mem: "8MB" } },
  };
  let namespace: string;
  let db: TestCluster;
  let cli: Awaited<ReturnType<typeof builtCli>>;
  let prometheus: Awaited<ReturnType<typeof startPrometheus>>;

  async function run(args: string[], input?: string) {
    const { code, out, err } = await cli.run(args, input);
    expect(code, `${out}${err}`).toBe(0);
    return out;
  }
  const status = async () => JSON.parse(await run(["status", "db", "-o", "json"]));
  const psql = async (sql: string, ...flags: string[]) =>
    (await run(["psql", "db", ...flags, "--", "-qAtc", sql])).trim();
  const manifest = (change: object) => ({
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "Cluster",
    metadata: { name: "db", namespace },
    spec: applyMergePatch({ imageName: "localhost/postgresql:17", storage: { size: "1Gi" }, ...spec }, change),
  });
  const plan = async (...objects: object[]) => {
    const { out } = await cli.run(["plan", "-", "-o", "json"], JSON.stringify({ kind: "List", items: objects }));
    const effects = JSON.parse(out).objects.flatMap((it) => it.effects);
    return effects.map((it) => it.kind).filter((kind) => kind !== "warning");
  };

  /** Every command logs in through an exec plugin, which hands out the administrator's certificate. */
  async function writeKubeconfig() {
    const { server, ca, clientCert, clientKey } = loadKubeconfigConnection((await localInfo()).kubeconfig);
    const credential = join(folder, "credential.json");
    writeFileSync(
      credential,
      JSON.stringify({ status: { clientCertificateData: clientCert, clientKeyData: clientKey } }),
    );
    const config = {
      "current-context": "local",
      contexts: [{ name: "local", context: { cluster: "local", user: "me", namespace } }],
      clusters: [{ name: "local", cluster: { server, "certificate-authority-data": btoa(ca) } }],
      users: [{ name: "me", user: { exec: { command: "cat", args: [credential] } } }],
    };
    writeFileSync(join(folder, "kubeconfig"), JSON.stringify(config));
    return join(folder, "kubeconfig");
  }

  beforeAll(async () => {
    namespace = await createNamespace("cli");
    await createObjectStore(namespace);
    db = await createClusterIn(namespace, "db", spec);
    cli = await builtCli(folder, { KUBECONFIG: await writeKubeconfig() });
    await db.healthy(2);
    prometheus = await startPrometheus(folder, namespace, ["db-1", "db-2"], alertRules({ name: "db", namespace }));
  });
  afterAll(async () => {
    await prometheus?.stop();
    await db?.remove();
    rmSync(folder, { recursive: true });
  });

  test("psql runs arguments and scripts, and returns psql's exit code", async () => {
    const rows = Array.from({ length: 200_000 }, (_, n) => `${n}\n`).join("");
    const script = `create table t (id int);\ncopy t from stdin;\n${rows}\\.\nselect id from t order by 1;`;
    expect((await run(["psql", "db", "--", "-qAt"], script)) === rows).toBe(true);
    expect(await psql("select current_database(), pg_is_in_recovery()")).toBe("app|f");
    expect(await psql("select pg_is_in_recovery()", "--replica")).toBe("t");
    const failed = await cli.run(["psql", "db", "--", "-v", "ON_ERROR_STOP=1"], "select 1/0;");
    expect(failed).toMatchObject({ code: 3, err: expect.stringContaining("division by zero") });
  });

  test("psql is interactive on a terminal", async () => {
    await ensureAptPackages(["bsdutils"]);
    const command = `${cli.node} ${cli.entry} psql db --kubeconfig ${join(folder, "kubeconfig")} -- -P pager=off`;
    const screen = await runCommand("script", ["-qec", command, "/dev/null"], { input: "select 6 * 7;\n\\q\n" });
    expect(screen).toMatch(/app=# .* 42\r/s);
  });

  test("status and Prometheus report the missing backup until backup has taken one", async () => {
    expect((await status()).problems).toContainEqual(
      expect.objectContaining({ remedy: expect.stringContaining("cnpg-ts backup db") }),
    );
    await prometheus.expectAlerts("CnpgBackupTooOld");
    const output = await run(["backup", "db", "--name", "first"]);
    const backup = await getObject(namespace, "backups.postgresql.cnpg.io", "first");
    expect(backup).toMatchObject({ spec: { method: "plugin" }, status: { phase: "completed" } });
    expect(output).toContain(`ID ${backup.status.backupId}`);
    await prometheus.expectAlerts();
    const report = await waitFor("a recovery window", 60_000, async () => {
      const found = await status();
      return found.recovery.to !== null && found.instances[1].lagBytes === 0 && found;
    });
    expect(report).toMatchObject({
      healthy: true,
      problems: [],
      instances: [
        { name: "db-1", role: "primary" },
        { name: "db-2", role: "standby", replication: "streaming" },
      ],
      archive: { state: "working" },
      recovery: { backups: [{ name: "first", phase: "completed" }] },
    });
    expect(await run(["status", "db"])).toMatch(/^db-2 +standby +ready +streaming.*^Recovery window +\d{4}-/ms);
  });

  test("Prometheus has every series of CloudNativePG's dashboard and of the alerts", async () => {
    const { rules } = (await prometheus.api("rules")).groups[0];
    expect(rules.filter((it) => it.health !== "ok")).toEqual([]);
    const used = rules.flatMap((it) => it.query.match(/\bcnpg_\w+(?=\{)/g) ?? []);
    const missing = async (names: string[]) => {
      const scraped = await prometheus.api("label/__name__/values");
      return names.filter((name) => !scraped.includes(name));
    };
    const isComplete = async () => (await missing(dashboardSeries)).length === 0;
    await waitFor("the dashboard's series", 30_000, isComplete, async () => `${await missing(dashboardSeries)}`);
    // The operator exports the series of drills, and restore-drill.test.ts looks for them there.
    expect(await missing(used.filter((name) => !name.startsWith("cnpg_ts_restore_drill_")))).toEqual([]);
  });

  test("status and Prometheus report a failing archive", async () => {
    await apply({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { namespace, name: "archive-keys" },
      stringData: { ACCESS_KEY_ID: "wrong", ACCESS_SECRET_KEY: "wrong" },
    });
    const report = await waitFor("a failing archive", 120_000, async () => {
      await psql("insert into t values (-1); delete from t where id < 0; select pg_switch_wal()");
      const found = await status();
      return found.archive.state === "failing" && found;
    });
    expect(report).toMatchObject({
      healthy: false,
      problems: [{ cause: expect.stringContaining("archiving is failing") }],
    });
    await prometheus.expectAlerts("CnpgArchiveFailing");
    await createStoreKeys(namespace);
    await prometheus.expectAlerts();
    await prometheus.stop();
  });

  test("promote refuses an unknown instance, and switches over with every row", async () => {
    expect(await cli.run(["promote", "db", "7"])).toMatchObject({
      code: 1,
      err: "error: there is no instance db-7. Standbys: db-2\n",
    });
    expect(await run(["promote", "db"])).toContain("db-2 is the primary");
    expect(await psql("select count(*), pg_is_in_recovery() from t")).toBe("200000|f");
    await db.healthy(2);
  });

  test("import gives a program that changes nothing when it is applied", async () => {
    await run(["import", "--cluster", "db", "--out", "main.ts"]);
    const objects = synthesize(readFileSync(join(folder, "main.ts"), "utf8"));
    expect(objects.map((it) => it.kind)).toEqual(["ObjectStore", "Cluster"]);
    expect(objects[1].spec.postgresql).toEqual({ parameters: { work_mem: "8MB" } });
    expect(await plan(...objects)).toEqual([]);
    const before = (await db.get()).spec;
    await apply(...objects);
    expect((await db.get()).spec).toEqual(before);
  });

  test("plan knows which settings need a restart", async () => {
    const rows = (await psql("select name, context = 'postmaster' from pg_settings"))
      .split("\n")
      .map((it) => it.split("|"));
    expect(rows.length).toBeGreaterThan(300);
    expect(rows.filter(([name, restarts]) => needsRestart(name, 17) !== (restarts === "t"))).toEqual([]);
  });

  test("plan predicts a refusal, a reload and a switchover, and each then happens", async () => {
    const smaller = manifest({ storage: { size: "500Mi" } });
    expect(await plan(smaller)).toEqual(["refusal"]);
    await expect(apply(smaller)).rejects.toThrow("can't shrink");

    const startedAt = await psql("select pg_postmaster_start_time()");
    const reloaded = manifest({ postgresql: { parameters: { work_mem: null } } });
    expect(await plan(reloaded)).toEqual(["reload"]);
    await apply(reloaded);
    await waitFor("the reload", 60_000, async () => (await psql("show work_mem")) === "4MB");
    expect(await psql("select pg_postmaster_start_time()")).toBe(startedAt);

    const restarted = manifest({ postgresql: { parameters: { shared_buffers: "64MB" } } });
    expect((await plan(restarted)).filter((it) => it !== "reload")).toEqual([
      "restart",
      "restart",
      "switchover",
      "restart",
    ]);
    await apply(restarted);
    await waitFor("the switchover", 240_000, async () => {
      const cluster = await db.get();
      return cluster.status.currentPrimary === "db-1" && isHealthy(cluster, 2);
    });
    expect(await psql("select count(*), current_setting('shared_buffers') from t")).toBe("200000|64MB");
  });
});
