// What the constructs synthesize, sent to a real API server with the operator's webhooks.
import { App, Chart, Cron, Duration, Size, Testing } from "cdk8s";
import { Deployment, Namespaces } from "cdk8s-plus-28";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  barmanPluginName,
  Cluster,
  Database,
  ImageCatalog,
  ObjectStore,
  setDefaults,
} from "../../../constructs/index.ts";
import { archivedCluster } from "../../../examples/archived-cluster.ts";
import { orders } from "../../../examples/orders.ts";
import { pooledCluster } from "../../../examples/pooled-cluster.ts";
import { siteOf } from "../../../examples/two-sites.ts";
import { choosePort } from "../../../local/process/free-port.ts";
import { waitFor } from "../../../local/process/wait.ts";
import { ApiServer } from "../../reference/api-server.ts";
import { installOperator } from "./least-privilege.ts";
import { buildOperatorProgram } from "./operator-process.ts";
import { installPodMonitors } from "./pod-monitor-crd.ts";
import { startWorld } from "./world.ts";

const cleanups = [];
let server: ApiServer;

beforeAll(async () => {
  const world = await startWorld();
  cleanups.push(() => world.stop());
  server = new ApiServer(world.controlPlane);
  cleanups.push(() => server.close());
  await installPodMonitors(world);
  const program = await buildOperatorProgram(world);
  cleanups.push(() => program.remove());
  const webhookPort = await choosePort();
  const { namespace, kubeconfig, remove } = await installOperator(world, { webhookPort });
  cleanups.push(remove);
  const env = { OPERATOR_NAMESPACE: namespace, MONITORING_QUERIES_CONFIGMAP: "cnpg-default-monitoring" };
  const operator = await program.start({ namespace: "none", env, kubeconfig, webhookPort });
  cleanups.push(() => operator.stop());
  const [probe] = synthesize((chart) => new Cluster(chart, "probe", { storage: "1Gi" }));
  const isDefaulted = async () => (await dryRun(probe)).body.spec?.imageName !== undefined;
  await waitFor("the webhooks", isDefaulted, { timeoutMs: 90_000 });
}, 180_000);

afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

function synthesize(define) {
  const app = new App();
  setDefaults(app, { strict: true });
  define(new Chart(app, "test", { namespace: "default" }), app);
  return app.charts.flatMap((chart) => Testing.synth(chart));
}

function dryRun(object) {
  const plural = `${object.kind.toLowerCase().replace(/y$/, "ie")}s`;
  const path = `/apis/${object.apiVersion}/namespaces/${object.metadata.namespace}/${plural}`;
  return server.send("POST", `${path}?dryRun=All&fieldValidation=Strict`, object);
}

/** The stored value without the fields that were not written. Lists stay whole, as GitOps tools compare them. */
function writtenPart(stored, written) {
  if (typeof written !== "object" || Array.isArray(written)) return stored;
  return Object.fromEntries(Object.keys(written).map((key) => [key, writtenPart(stored?.[key], written[key])]));
}

async function expectStoredAsWritten(objects) {
  for (const object of objects) {
    const { status, message, body } = await dryRun(object);
    expect({ status, message }).toEqual({ status: 201, message: "" });
    if (object.kind !== "Deployment") expect(writtenPart(body, object)).toEqual(object);
  }
}

test("what the props synthesize is accepted and stored as written", async () => {
  const objects = synthesize((chart) => {
    setDefaults(chart, { syncWaves: true, deletionProtection: true });
    const store = ObjectStore.s3(chart, "s3", {
      bucket: "db",
      credentials: "keys",
      region: "eu-west-1",
      endpoint: "https://minio:9000",
      endpointCa: { secret: "ca" },
      retention: Duration.days(30),
    });
    ObjectStore.azure(chart, "azure", { account: "shop", container: "db", credentials: "keys" });
    ObjectStore.gcs(chart, "gcs", { bucket: "db" });
    const catalog = new ImageCatalog(chart, "pg", { spec: { images: [{ major: 17, image: "example.org/pg:17" }] } });
    const db = new Cluster(chart, "orders", {
      instances: 3,
      imageCatalog: { catalog, major: 17 },
      storage: Size.gibibytes(20),
      walStorage: Size.gibibytes(5),
      resources: { cpu: 0.5, memory: Size.gibibytes(1) },
      parameters: { shared_buffers: Size.mebibytes(256), statement_timeout: Duration.seconds(30) },
      synchronous: { failoverQuorum: true },
      backup: { store, schedule: Cron.daily() },
      roles: { reader: { password: "reader", inRoles: ["pg_read_all_data"] } },
      poolers: { pool: { instances: 2, poolMode: "transaction" } },
      monitoring: { interval: Duration.seconds(30), queries: [{ configMap: "mine" }] },
      networkPolicy: { allowFrom: [{ cidr: "10.0.0.0/8" }, Namespaces.all(chart, "all")] },
    });
    db.addDatabase("reports", { extensions: ["pg_trgm"], schemas: ["raw"] });
    db.addBackup("before-release");
    db.allowFrom(new Deployment(chart, "api", { containers: [{ image: "api", envVariables: db.connection.env }] }));
    new Cluster(chart, "yesterday", { storage: "20Gi", recovery: { from: db, targetTime: new Date(1e12) } });
  });
  expect(new Set(objects.map(({ kind }) => kind)).size).toBe(11);
  await expectStoredAsWritten(objects);
});

test("so are the examples", async () => {
  const objects = synthesize((_chart, app) => {
    orders(app);
    archivedCluster(app);
    pooledCluster(app);
    for (const site of ["east", "west"]) siteOf(app, site, { primary: "east" });
  });
  expect(objects).toHaveLength(17);
  await expectStoredAsWritten(objects);
});

test("lists in spec are stored as written with writeDefaults, and not without", async () => {
  const plugin = () => ({ name: barmanPluginName, parameters: { barmanObjectName: "store" } });
  const define = (writeDefaults) =>
    synthesize((chart) => {
      new Cluster(chart, "db", {
        writeDefaults,
        storage: "1Gi",
        spec: {
          plugins: [plugin()],
          externalClusters: [{ name: "old", plugin: plugin() }],
          tablespaces: [{ name: "cold", storage: { size: "1Gi" } }],
          monitoring: { customQueriesConfigMap: [{ name: "mine", key: "queries" }] },
          managed: {
            roles: [{ name: "reader" }],
            services: {
              additional: [
                {
                  selectorType: "rw",
                  serviceTemplate: { metadata: { name: "lb" }, spec: { ports: [{ port: 5432 }] } },
                },
              ],
            },
          },
        },
      });
      const members = { schemas: [{ name: "raw" }], extensions: [{ name: "pg_trgm" }] };
      new Database(chart, "d", {
        writeDefaults,
        spec: { cluster: { name: "db" }, name: "d", owner: "app", ...members },
      });
    });
  await expectStoredAsWritten(define(true));
  for (const object of define(false)) expect(writtenPart((await dryRun(object)).body, object)).not.toEqual(object);
});

test.each([
  { name: "My_Cluster" },
  { labels: { team: "Data Platform" } },
  { annotations: { "not a key": "" } },
  { annotations: { "cnpg.io/podPatch": '[{"op":"replace","path":"/spec/nothing/here","value":1}]' } },
  { annotations: { "cnpg.io/podPatch": "[null]" } },
])("%j fails the synth, and the API server refuses it too", async (props) => {
  const define = (validate) =>
    synthesize((chart) => new Cluster(chart, "db", { storage: "1Gi", validate, strict: false, ...props }));
  expect(() => define(true)).toThrow("Validation failed");
  expect((await dryRun(define(false)[0])).status).toBe(422);
});
