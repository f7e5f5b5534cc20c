import { Chart, Cron, Duration, Size, Testing } from "cdk8s";
import { Deployment, Namespaces, NetworkPolicyIpBlock } from "cdk8s-plus-28";
import { describe, expect, test } from "vitest";
import {
  Backup,
  barmanPluginName,
  Cluster,
  ClusterImageCatalog,
  ObjectStore,
  ScheduledBackup,
} from "../../../constructs/index.ts";
import { aStore, strictChart, synth } from "./synth.ts";

const storage = "1Gi";
const byPlugin = { method: "plugin", pluginConfiguration: { name: barmanPluginName } };
const plugin = (isWALArchiver, parameters) => ({ name: barmanPluginName, enabled: true, isWALArchiver, parameters });
const secretKey = (name, key) => ({ valueFrom: { secretKeyRef: { name, key } } });

function specOf(props) {
  const chart = strictChart();
  new Cluster(chart, "db", { storage, ...props });
  return synth(chart)["Cluster/db"].spec;
}

describe("props and spec", () => {
  const old = { externalClusters: [{ name: "old", connectionParameters: { host: "old" } }] };

  // biome-ignore format: a table
  test.each([
    [{ spec: { storage: { storageClass: "fast" } } }, "storage", { size: "1Gi", storageClass: "fast" }],
    [{ walStorage: Size.gibibytes(1.5), spec: { walStorage: { storageClass: "fast" } } }, "walStorage", { size: "1536Mi", storageClass: "fast" }],
    [{ storage: { size: Size.mebibytes(2048), storageClass: "fast" } }, "storage", { size: "2Gi", storageClass: "fast" }],
    [{ owner: "clerk", spec: { bootstrap: { initdb: { database: "orders" } } } }, "bootstrap", { initdb: { database: "orders", owner: "clerk" } }],
    [{ database: "orders", spec: { bootstrap: { initdb: { owner: "clerk" } } } }, "bootstrap", { initdb: { database: "orders", owner: "clerk" } }],
    [{ owner: "clerk" }, "bootstrap", { initdb: { database: "clerk", owner: "clerk" } }],
    [{ database: "orders", spec: { ...old, bootstrap: { recovery: { source: "old" } } } }, "bootstrap", { recovery: { source: "old", database: "orders", owner: "orders" } }],
    [{ database: "orders", spec: { ...old, bootstrap: { pg_basebackup: { source: "old" } } } }, "bootstrap", { pg_basebackup: { source: "old", database: "orders", owner: "orders" } }],
    [{ resources: { cpu: 0.5, memory: Size.gibibytes(1), limits: { cpu: 2 } }, spec: { resources: { limits: { "ephemeral-storage": "1Gi" } } } }, "resources", { requests: { cpu: "500m", memory: "1Gi" }, limits: { cpu: "2", memory: "1Gi", "ephemeral-storage": "1Gi" } }],
    [{ parameters: { shared_buffers: Size.mebibytes(256), statement_timeout: Duration.minutes(1), lock_timeout: Duration.millis(250) } }, "postgresql", { parameters: { shared_buffers: "256MB", statement_timeout: "60s", lock_timeout: "250ms" } }],
    [{ instances: 3, synchronous: true }, "postgresql", { synchronous: { method: "any", number: 1 } }],
    [{ instances: 3, synchronous: { failoverQuorum: true }, spec: { postgresql: { synchronous: { number: 2 } } } }, "postgresql", { synchronous: { method: "any", number: 2, failoverQuorum: true } }],
    [{ backup: { store: "s" }, spec: { plugins: [{ name: "other" }, { name: barmanPluginName, parameters: { serverName: "v2" } }] } }, "plugins", [{ name: "other" }, plugin(true, { barmanObjectName: "s", serverName: "v2" })]],
  ])("%j gives its %s", (props, field, expected) => {
    expect(specOf(props)[field]).toEqual(expected);
  });

  test.each([
    [{ instance: 3 }, 'instance: there is no such prop, so it is ignored. Did you mean "instances"?'],
    [{ affinity: {} }, "Write spec: { affinity: … }"],
    [{ backup: { store: "s", shedule: "@daily" } }, 'Did you mean "schedule"?'],
    [{ backup: {} }, '"store" is required'],
    [{ backup: { store: "s", schedule: Cron.daily().expressionString } }, 'write "0 0 0 * * *"'],
    [{ synchronous: true }, "With 3 instances"],
    [{ recovery: { from: { store: "s" } } }, '"serverName" is required'],
    [{ recovery: { from: { store: "s", serverName: "a" }, targetTime: new Date("never") } }, "is not a time"],
    [{ recovery: { from: { store: "s", serverName: "a" }, targetTime: "" } }, "is not a time"],
    [{ networkPolicy: { allowFrom: [{}] } }, "needs either pods or a range"],
    [{ monitoring: true, spec: { monitoring: { enablePodMonitor: true } } }, "the same PodMonitor"],
    [{ poolers: { rw: {} } }, 'Rename the Pooler, like "db-pooler-rw"'],
  ])("%j is refused", (props, remedy) => {
    expect(() => specOf(props)).toThrow(remedy);
  });

  test("an image comes from a catalog construct", () => {
    const chart = new Chart(Testing.app(), "test");
    const catalog = new ClusterImageCatalog(chart, "pg", { spec: { images: [{ major: 17, image: "pg:17" }] } });
    new Cluster(chart, "db", { namespace: "shop", storage, imageCatalog: { catalog, major: 17 } });
    expect(synth(chart)["Cluster/db"].spec.imageCatalogRef).toEqual({
      apiGroup: "postgresql.cnpg.io",
      kind: "ClusterImageCatalog",
      name: "pg",
      major: 17,
    });
  });
});

describe("backup and recovery", () => {
  test("a store is enough for archiving, a first backup and one every night", () => {
    const chart = strictChart();
    new Cluster(chart, "db", { storage, backup: { store: aStore(chart) } });
    new Cluster(chart, "weekly", { storage, backup: { store: "backups", schedule: Cron.weekly(), immediate: false } });
    new Cluster(chart, "never", { storage, backup: { store: "backups", schedule: false } });
    const objects = synth(chart);
    expect(objects["Cluster/db"].spec.plugins).toEqual([plugin(true, { barmanObjectName: "backups" })]);
    expect(objects["ScheduledBackup/db-backup"].spec).toEqual({
      cluster: { name: "db" },
      schedule: "0 0 0 * * *",
      immediate: true,
      ...byPlugin,
    });
    expect(objects["ScheduledBackup/weekly-backup"].spec).toMatchObject({ schedule: "0 0 0 * * 0", immediate: false });
    expect(objects).not.toHaveProperty("ScheduledBackup/never-backup");
  });

  test("a restored cluster reads its source's folder, keeps its image and database, and does not archive there", () => {
    const chart = strictChart();
    const tablespaces = [{ name: "cold", storage: { size: "1Gi" } }];
    const backup = { store: aStore(chart), serverName: "db-v2" };
    const db = new Cluster(chart, "db", {
      storage,
      image: "pg:16",
      database: "orders",
      owner: "clerk",
      backup,
      spec: { tablespaces },
    });
    new Cluster(chart, "copy", { storage, recovery: { from: db, targetTime: new Date("2026-01-31T06:30:00Z") } });
    new Cluster(chart, "newer", { storage, image: "pg:16.9", recovery: { from: db } });
    const objects = synth(chart);
    expect(objects["Cluster/copy"].spec).toEqual({
      instances: 1,
      imageName: "pg:16",
      storage: { size: "1Gi" },
      tablespaces,
      bootstrap: {
        recovery: {
          source: "recovery-source",
          database: "orders",
          owner: "clerk",
          recoveryTarget: { targetTime: "2026-01-31T06:30:00.000Z" },
        },
      },
      externalClusters: [
        { name: "recovery-source", plugin: plugin(false, { barmanObjectName: "backups", serverName: "db-v2" }) },
      ],
    });
    expect(objects["Cluster/newer"].spec.imageName).toBe("pg:16.9");
    expect(objects["Cluster/newer"].spec.bootstrap.recovery).not.toHaveProperty("recoveryTarget");
  });

  test("a source with the in-tree store is read and backed up that way", () => {
    const chart = strictChart({ ignoreWarnings: ["admission"] });
    const barmanObjectStore = { destinationPath: "s3://db/", s3Credentials: { inheritFromIAMRole: true } };
    const db = new Cluster(chart, "db", { storage, spec: { backup: { barmanObjectStore } } });
    db.addBackup("now");
    new Cluster(chart, "copy", { storage, recovery: { from: db } });
    const objects = synth(chart);
    expect(objects["Cluster/copy"].spec.externalClusters[0].barmanObjectStore).toEqual({
      ...barmanObjectStore,
      serverName: "db",
    });
    expect(objects["Backup/db-now"].spec).toEqual({ cluster: { name: "db" }, method: "barmanObjectStore" });
  });

  test("what cannot be reached is refused", () => {
    const chart = strictChart();
    const plain = new Cluster(chart, "plain", { storage });
    const store = aStore(chart);
    const db = new Cluster(chart, "db", { storage, backup: { store } });
    expect(() => new Cluster(chart, "a", { storage, recovery: { from: plain } })).toThrow("has no archive to restore");
    expect(() => plain.addBackup("now")).toThrow("nowhere to put a backup");
    expect(() => new Cluster(chart, "b", { storage, recovery: { from: store } })).toThrow("must be a Cluster");
    expect(() => new Cluster(chart, "c", { storage, namespace: "x", recovery: { from: db } })).toThrow(
      'serverName: "db"',
    );
    expect(() => new Cluster(chart, "d", { storage, namespace: "x", backup: { store } })).toThrow(
      "cannot cross namespaces",
    );
  });

  test("without a namespace of its own an object follows the one it refers to", () => {
    const chart = new Chart(Testing.app(), "test");
    const store = ObjectStore.s3(chart, "s", { namespace: "shop", bucket: "db" });
    const db = new Cluster(chart, "db", { storage, backup: { store } });
    new Cluster(chart, "copy", { storage, recovery: { from: db } });
    new Backup(chart, "now", { spec: { cluster: db, ...byPlugin } });
    new ScheduledBackup(chart, "hourly", { spec: { cluster: db, schedule: Cron.hourly(), ...byPlugin } });
    const objects = synth(chart);
    expect(Object.values(objects).map(({ metadata }) => metadata.namespace)).toEqual(Array(6).fill("shop"));
    expect(objects["ScheduledBackup/hourly"].spec).toMatchObject({ cluster: { name: "db" }, schedule: "0 0 * * * *" });
  });
});

describe("members", () => {
  test("databases, roles and poolers get the cluster's name, namespace and labels", () => {
    const chart = strictChart({ ignoreWarnings: ["pooler"] });
    const db = new Cluster(chart, "db", {
      storage,
      namespace: "other",
      labels: { team: "data" },
      owner: "clerk",
      roles: { read_only: { inRoles: ["pg_read_all_data"] } },
      poolers: { rw: { instances: 2, poolMode: "transaction", parameters: { max_client_conn: 500 } } },
    });
    const role = db.addRole("Report_User", { password: "pw", spec: { createdb: true } });
    db.addDatabase("reports", { extensions: ["pg_trgm"] });
    db.addDatabase("my_app", { owner: role, schemas: ["raw"] });
    const objects = synth(chart);
    const cluster = { name: "db" };
    expect(objects["Database/db-reports"]).toMatchObject({
      metadata: { namespace: "other", labels: { team: "data" } },
      spec: { cluster, name: "reports", owner: "clerk", extensions: [{ name: "pg_trgm", ensure: "present" }] },
    });
    expect(objects["Database/db-my-app"].spec).toEqual({
      cluster,
      name: "my_app",
      owner: "Report_User",
      schemas: [{ name: "raw", owner: "Report_User", ensure: "present" }],
    });
    expect(objects["DatabaseRole/db-report-user"].spec).toEqual({
      cluster,
      name: "Report_User",
      login: true,
      createdb: true,
      passwordSecret: { name: "pw" },
    });
    expect(objects["DatabaseRole/db-read-only"].spec).toEqual({
      cluster,
      name: "read_only",
      inRoles: ["pg_read_all_data"],
    });
    expect(objects["Pooler/db-rw"].spec).toEqual({
      cluster,
      instances: 2,
      pgbouncer: { poolMode: "transaction", parameters: { max_client_conn: "500" } },
    });
    expect(() => db.addDatabase("my-app")).toThrow("Give one an objectName");
  });

  test("a database can be in another chart", () => {
    const chart = strictChart();
    const other = new Chart(chart.node.root, "app", { namespace: "app" });
    new Cluster(chart, "db", { storage }).addDatabase("reports", { scope: other });
    expect(synth(other)["Database/db-reports"].metadata.namespace).toBe("shop");
  });
});

describe("connection", () => {
  test("is a set of cdk8s-plus environment values", () => {
    const chart = strictChart();
    const { connection } = new Cluster(chart, "db", { storage, database: "orders" });
    const api = new Deployment(chart, "api", { metadata: { name: "api" } });
    api.addContainer({ image: "api", envVariables: { URL: connection.uri, CA: connection.ca, ...connection.env } });
    expect(synth(chart)["Deployment/api"].spec.template.spec.containers[0].env).toEqual([
      { name: "URL", ...secretKey("db-app", "uri") },
      { name: "CA", ...secretKey("db-ca", "ca.crt") },
      { name: "PGHOST", value: "db-rw.shop" },
      { name: "PGPORT", value: "5432" },
      { name: "PGDATABASE", value: "orders" },
      { name: "PGUSER", ...secretKey("db-app", "username") },
      { name: "PGPASSWORD", ...secretKey("db-app", "password") },
    ]);
  });

  test("uses the user's own Secret, and promises no key that it may lack", () => {
    const db = new Cluster(strictChart(), "db", {
      storage,
      spec: { bootstrap: { initdb: { secret: { name: "mine" } } } },
    });
    expect(db.applicationSecret).toBe("mine");
    expect(db.connection.password).toEqual(secretKey("mine", "password"));
    expect(() => db.connection.uri).toThrow('your Secret "mine" need not hold one');
  });

  test("leads to other databases, roles and Services, never with the URI of the first", () => {
    const db = new Cluster(strictChart(), "db", { storage });
    const role = db.addRole("reader", { password: "pw" });
    const database = db.addDatabase("my_app");
    expect(db.connectionFor({ database, role, via: "replicas" }).env).toMatchObject({
      PGHOST: { value: "db-ro.shop" },
      PGDATABASE: { value: "my_app" },
      PGPASSWORD: secretKey("pw", "password"),
    });
    expect(db.connectionFor({ via: db.addPooler("pool") }).host).toEqual({ value: "db-pool.shop" });
    const serviceTemplate = { spec: { ports: [{ name: "pgbouncer", port: 6432 }] } };
    const other = db.addPooler("other", { spec: { serviceTemplate } });
    expect(db.connectionFor({ via: other }).port).toEqual({ value: "6432" });
    expect(() => db.connectionFor({ database }).uri).toThrow("connection.env");
    expect(() => db.connectionFor({ role: db.addRole("group") }).password).toThrow("has no password");
  });
});

test("monitoring adds a PodMonitor and the queries", () => {
  const chart = strictChart();
  const monitoring = { labels: { release: "prom" }, interval: Duration.seconds(15), queries: [{ configMap: "mine" }] };
  new Cluster(chart, "db", { storage, monitoring, spec: { monitoring: { tls: { enabled: true } } } });
  const objects = synth(chart);
  expect(objects["PodMonitor/db"]).toMatchObject({
    metadata: { namespace: "shop", labels: { release: "prom" } },
    spec: {
      selector: { matchLabels: { "cnpg.io/cluster": "db", "cnpg.io/podRole": "instance" } },
      podMetricsEndpoints: [{ port: "metrics", interval: "15s", scheme: "https" }],
    },
  });
  expect(objects["Cluster/db"].spec.monitoring.customQueriesConfigMap.map(({ name }) => name)).toEqual([
    "cnpg-default-monitoring",
    "mine",
  ]);
});

describe("networkPolicy", () => {
  const tcp = (...ports) => ports.map((port) => ({ port, protocol: "TCP" }));
  const inNamespace = (name) => ({ matchLabels: { "kubernetes.io/metadata.name": name } });
  const members = { matchLabels: { "cnpg.io/cluster": "db" } };

  test("admits the instances, the operator and scrapers, and no client until one is named", () => {
    const chart = strictChart();
    new Cluster(chart, "db", { storage, networkPolicy: true });
    const operator = {
      namespaceSelector: inNamespace("cnpg-system"),
      podSelector: { matchLabels: { "app.kubernetes.io/name": "cloudnative-pg" } },
    };
    expect(synth(chart)["NetworkPolicy/db"].spec).toEqual({
      podSelector: members,
      policyTypes: ["Ingress"],
      ingress: [
        { from: [{ podSelector: members }, operator], ports: tcp(5432, 8000) },
        { from: [{ namespaceSelector: {} }], ports: tcp(9187) },
      ],
    });
  });

  test("admits clients to PostgreSQL only; an empty list of scrapers admits none", () => {
    const chart = strictChart();
    const db = new Cluster(chart, "db", {
      storage,
      networkPolicy: { allowFrom: [{ namespace: "bi" }, { cidr: "10.0.0.0/8" }], allowMetricsFrom: [] },
    });
    const api = new Deployment(chart, "api", { containers: [{ image: "api" }] });
    db.allowFrom(
      api,
      Namespaces.select(chart, "ns", { labels: { team: "x" } }),
      NetworkPolicyIpBlock.ipv4(chart, "ip", "10.1.0.0/16"),
    );
    expect(synth(chart)["NetworkPolicy/db"].spec.ingress.slice(1)).toEqual([
      {
        from: [
          { namespaceSelector: inNamespace("bi"), podSelector: {} },
          { ipBlock: { cidr: "10.0.0.0/8" } },
          { namespaceSelector: inNamespace("shop"), podSelector: { matchLabels: api.matchLabels } },
          { namespaceSelector: { matchLabels: { team: "x" } }, podSelector: {} },
          { ipBlock: { cidr: "10.1.0.0/16" } },
        ],
        ports: tcp(5432),
      },
    ]);
  });

  test("is not created by allowFrom, which would lock out every other client", () => {
    expect(() => new Cluster(strictChart(), "db", { storage }).allowFrom({ namespace: "bi" })).toThrow(
      "networkPolicy: true",
    );
  });
});
