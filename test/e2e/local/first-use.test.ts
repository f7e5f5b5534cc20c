import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ensureImageArchives } from "../../../images/archives.ts";
import { pgbouncerImage } from "../../../images/pgbouncer.ts";
import { readRecord } from "../../../local/cluster/inside/record.ts";
import { isAlive } from "../../../local/process/identity.ts";
import { run } from "../../../local/process/run.ts";
import { waitFor } from "../../../local/process/wait.ts";
import { definitionsPath, ensureTools, toolPath } from "../../../local/tools/build.ts";
import { coreTools } from "../../../local/tools/catalogue.ts";
import { linkCacheWithout } from "../../support/partial-cache.ts";
import { ownCluster } from "./own-cluster.ts";

const cluster = ownCluster(`/var/lib/cnpg-ts/first-use-${process.pid}`);
const { folders, kubectl } = cluster;
const cache = mkdtempSync(join(tmpdir(), "cnpg-ts-first-use-"));
const has18 = () => readdirSync(join(cache, "cnpg-ts", "images")).some((name) => /^postgresql-18.*tar$/.test(name));
const isWatching = () => {
  const watcher = readRecord(folders.firstUse);
  return watcher !== undefined && isAlive(watcher);
};

async function start() {
  const { code, output } = await cluster.command("start", ["--no-quickstart"]);
  expect(code, output).toBe(0);
  return output;
}

beforeAll(async () => {
  await ensureTools(coreTools);
  // The process that waits ends only when nothing is left to build.
  await ensureImageArchives({ only: [pgbouncerImage] });
  await linkCacheWithout(cache, /^bin\/csi-|^images\/postgresql-18/);
  process.env["GOCACHE"] = (await run("go", ["env", "GOCACHE"])).trim();
  process.env["XDG_CACHE_HOME"] = cache;
}, 1_800_000);

afterAll(async () => {
  await cluster.command("stop");
  for (const folder of [folders.root, cache]) rmSync(folder, { recursive: true, force: true });
});

it("npm start builds neither the CSI programs nor PostgreSQL 18, and npm stop ends the process that waits to", async () => {
  expect(await start()).toContain("Built on first use: StorageClass csi-loop and localhost/postgresql:18");
  expect(await kubectl.run(["get", "volumesnapshotclass", "-o", "name"])).toContain("csi-loop");
  expect(existsSync(definitionsPath("snapshot-controller"))).toBe(true);
  expect([existsSync(toolPath("csi-provisioner")), has18(), isWatching()]).toEqual([false, false, true]);
  await cluster.command("stop");
  expect(isWatching()).toBe(false);
  expect(cluster.processes()).toEqual([]);
}, 900_000);

it("a pod that needs both gets both", async () => {
  await start();
  const claim = {
    accessModes: ["ReadWriteOnce"],
    storageClassName: "csi-loop",
    resources: { requests: { storage: "320Mi" } },
  };
  const container = {
    name: "main",
    image: "localhost/postgresql:18",
    command: ["sh", "-c", "postgres --version > /data/version && cat /data/version"],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const pod = { restartPolicy: "Never", securityContext: { fsGroup: 26 }, containers: [container], volumes };
  const items = [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec: claim },
    { apiVersion: "v1", kind: "Pod", metadata: { name: "user" }, spec: pod },
  ];
  await kubectl.run(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  const log = () => readFileSync(join(folders.logs, "first-use.log"), "utf8");
  await waitFor(
    "the pod's output",
    async () => (await kubectl.try(["logs", "user"])).stdout.includes("(PostgreSQL) 18."),
    {
      timeoutMs: 800_000,
      everyMs: 2_000,
      failure: () => (log().includes("✗") ? log() : undefined),
    },
  );
  await expect.poll(isWatching, { timeout: 60_000 }).toBe(false);
}, 900_000);
