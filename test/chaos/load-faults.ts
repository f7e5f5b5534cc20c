import { nodeAddresses } from "../../local/cluster/addresses.ts";
import { ports } from "../../src/api/constants.ts";
import type { Backup } from "../../src/api/generated/backup.ts";
import { plugin } from "../e2e/support/archive.ts";
import { apply, getObject, kubectl } from "../e2e/support/kubectl.ts";
import { waitFor } from "../e2e/support/wait.ts";
import { type Fault, nothing, type Scene, type SceneKind } from "./fault.ts";
import { deleteByForce, inInstance } from "./in-instance.ts";

const hog = "for i in {1..32}; do while :; do :; done & done; wait";
const loadSeconds = 300;
const busyQuery = "select count(*) from (select generate_series(1,300000)) s";

/** No fault at all: work that takes all the CPU time that the primary can get. */
export const loadFaults: Readonly<Record<string, Fault>> = {
  "busy-100m": busy(14, "100m", "a CPU limit of 100m"),
  "busy-500m": busy(80, "500m", "a CPU limit of 500m"),
  "busy-unlimited": busy(300, "unlimited", "no CPU limit"),
  "node-saturated": {
    about: "for five minutes 32 busy processes run beside a primary whose Cluster, like them, has no resource requests",
    holdSeconds: loadSeconds,
    scene: "bare",
    survived: true,
    make: (scene) => startPod(scene, "hog", scene.primary.node, hog),
  },
  "node-saturated-requests": {
    about:
      "for five minutes 32 busy processes with a CPU request of 1500m run beside a primary whose Cluster has no requests",
    holdSeconds: loadSeconds,
    scene: "bare",
    survived: true,
    make: (scene) => startPod(scene, "hog", scene.primary.node, hog, { requests: { cpu: "1500m" } }),
  },
  "large-scrape": {
    about: "a scrape of 100,000 series at a CPU limit of 100m",
    holdSeconds: 0,
    scene: "100m",
    survived: true,
    make: async (scene) => {
      const script = `exec 3<>/dev/tcp/${scene.primary.address}/${ports.metrics}
printf 'GET /metrics HTTP/1.0\\r\\n\\r\\n' >&3; grep -c '^cnpg_large_' <&3`;
      const series = Number(await inInstance(scene, scene.standbys[0] ?? scene.primary, script));
      if (series !== 100_000) throw new Error(`the scrape had ${series} series`);
      return nothing;
    },
  },
};

function busy(clients: number, kind: SceneKind, limit: string): Fault {
  return {
    about: `${clients} busy clients for five minutes with ${limit}, while backups of the primary run`,
    holdSeconds: 0,
    scene: kind,
    survived: true,
    make: async (scene) => {
      const target = `"$URI?hostaddr=${scene.primary.address}"`;
      const script = `echo '${busyQuery}' > /tmp/busy.sql; exec pgbench -n -c ${clients} -T 3600 -f /tmp/busy.sql ${target}`;
      const end = await startPod(scene, "pgbench", scene.standbys[0]?.node ?? 1, script);
      await waitFor(`${clients} sessions`, 400_000, async () => (await countClients(scene)) >= clients);
      await backUpUntil(scene, Date.now() + loadSeconds * 1_000);
      return end;
    },
    goesOn: async (scene) => {
      const left = await countClients(scene);
      if (left < clients) return `only ${left} of ${clients} clients are still connected`;
      const phases = await kubectl(["get", "backups", "-n", scene.cluster.namespace, "-o", "jsonpath={..phase}"]);
      return phases.includes("failed") || !/started|running|completed/.test(phases) ? `backups: ${phases}` : undefined;
    },
  };
}

async function countClients({ cluster, primary }: Scene): Promise<number> {
  return Number(
    await cluster.sql(primary.name, "select count(*) from pg_stat_activity where application_name = 'pgbench'"),
  );
}

/** Takes one backup after the other; the last may still run. */
async function backUpUntil({ cluster }: Scene, end: number): Promise<void> {
  const { namespace } = cluster;
  const spec = {
    cluster: { name: cluster.name },
    target: "primary",
    method: "plugin",
    pluginConfiguration: { name: plugin },
  };
  while (Date.now() < end) {
    const name = `under-load-${Date.now()}`;
    await apply({ apiVersion: "postgresql.cnpg.io/v1", kind: "Backup", metadata: { namespace, name }, spec });
    await waitFor(`the end of ${name}`, 2 * loadSeconds * 1_000, async () => {
      const backup = await getObject<Backup>(namespace, "backups.postgresql.cnpg.io", name);
      return Date.now() >= end || ["completed", "failed"].includes(backup?.status?.phase ?? "");
    });
  }
}

/** Runs a script in a pod on a node; resolves once it runs, with what ends it. */
async function startPod(
  { cluster }: Scene,
  name: string,
  node: number,
  script: string,
  resources: object = {},
): Promise<() => Promise<unknown>> {
  const { namespace } = cluster;
  const env = [{ name: "URI", valueFrom: { secretKeyRef: { name: `${cluster.name}-app`, key: "uri" } } }];
  const container = { name, image: "localhost/postgresql:17", command: ["bash", "-c", script], env, resources };
  await apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace, name },
    spec: { nodeName: nodeAddresses(node).name, restartPolicy: "Never", containers: [container] },
  });
  await kubectl(["wait", "-n", namespace, `pod/${name}`, "--for=condition=Ready", "--timeout=120s"]);
  return () => deleteByForce(namespace, name);
}
