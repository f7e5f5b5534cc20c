import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { buildSamplePod } from "../../../src/build/sample-pod.ts";
import { backupWarnings, clusterUpdateWarnings, clusterWarnings } from "../../../src/schema/admission/index.ts";
import { checkObjects, formatFinding } from "../../../src/schema/check-objects.ts";

const barman = "barman-cloud.cloudnative-pg.io";
const object = (kind, name, spec, metadata = {}) => ({
  apiVersion: kind === "ObjectStore" ? "barmancloud.cnpg.io/v1" : "postgresql.cnpg.io/v1",
  kind,
  metadata: { name, namespace: "shop", ...metadata },
  spec,
});
const cluster = (spec = {}, metadata = {}) =>
  object("Cluster", "db", { instances: 1, storage: { size: "1Gi" }, ...spec }, metadata);
const pooler = (name, spec = {}) => object("Pooler", name, { cluster: { name: "db" }, pgbouncer: {}, ...spec });
const bucket = { destinationPath: "s3://bucket/", s3Credentials: { inheritFromIAMRole: true } };
const store = (configuration = {}, metadata = {}) =>
  object("ObjectStore", "store", { configuration: { ...bucket, ...configuration } }, metadata);
const archiving = (parameters = {}) => ({
  plugins: [{ name: barman, isWALArchiver: true, parameters: { barmanObjectName: "store", ...parameters } }],
});
const inTree = (more = {}) => ({ backup: { barmanObjectStore: { ...bucket, ...more } } });
const recovering = (parameters = {}) => ({
  bootstrap: { recovery: { source: "old" } },
  externalClusters: [
    { name: "old", plugin: { name: barman, parameters: { barmanObjectName: "store", ...parameters } } },
  ],
});
const backup = (spec = {}) => object("Backup", "now", { cluster: { name: "db" }, ...spec });
const byPlugin = { method: "plugin", pluginConfiguration: { name: barman } };
const schedule = (text) => object("ScheduledBackup", "nightly", { cluster: { name: "db" }, schedule: text });
const catalog = (kind, metadata = {}) => object(kind, "pg", { images: [{ major: 17, image: "pg:17" }] }, metadata);
const fromCatalog = (kind, major) =>
  cluster({ imageCatalogRef: { apiGroup: "postgresql.cnpg.io", kind, name: "pg", major } });
const patched = (...operations) => cluster({}, { annotations: { "cnpg.io/podPatch": JSON.stringify(operations) } });
const withParameters = (parameters, major?) =>
  cluster({ postgresql: { parameters }, ...(major && { imageName: `pg:${major}` }) });

/** The findings as lines, without the notice that the in-tree store is deprecated. */
const lines = (...objects) =>
  checkObjects(objects, { buildPod: buildSamplePod })
    .filter(({ message }) => !message.startsWith("barmanObjectStore is deprecated"))
    .map((it) => `${it.index} ${it.rule ?? it.severity} ${formatFinding(it)}`);

test("a finding has the object's index, the field, a severity and a message; strict makes it an error", () => {
  const objects = [cluster(archiving()), store(), backup()];
  const finding = { index: 2, path: "spec.method", rule: "backup-method", message: expect.stringContaining(barman) };
  expect(checkObjects(objects)).toEqual([{ ...finding, severity: "warning" }]);
  expect(checkObjects(objects, { strict: true })).toEqual([{ ...finding, severity: "error" }]);
});

// biome-ignore format: a table
test.each([
  ["a schedule without method beside the plugin", [cluster(archiving()), schedule("@daily")], /^1 backup-method .*Write method: "plugin"/],
  ["a Backup of a cluster without backups", [cluster(), backup()], /^1 backup-method .*Add plugins/],
  ["a plugin Backup of an in-tree cluster", [cluster(inTree()), backup(byPlugin)], /Write method: "barmanObjectStore"/],
  ["a snapshot Backup without snapshots", [cluster(archiving()), backup({ method: "volumeSnapshot" })], /no spec.backup.volumeSnapshot/],
  ["pluginConfiguration without method", [cluster(archiving()), backup({ pluginConfiguration: { name: barman } })], /^1 backup-method .*has no effect/],
  ["the plugin without a store", [cluster({ plugins: [{ name: barman }] })], /^0 plugin-parameters spec.plugins\[0\].parameters: barmanObjectName is missing/],
  ["a misspelt plugin parameter", [cluster(archiving({ servername: "x" }))], /parameters.servername: has no effect/],
  ["a misspelt store", [store(), cluster(archiving({ barmanObjectName: "stroe" }))], /^1 unknown-reference .*Did you mean "store"/],
  ["a store of another namespace", [store({}, { namespace: "other" }), cluster(archiving())], /It is in "other"/],
  ["a misspelt cluster", [cluster({}, { name: "orders" }), backup({ cluster: { name: "order" } })], /Did you mean "orders"/],
  ["a source without serverName", [cluster(recovering())], /^0 server-name .*folder "db" is read.*serverName: "old"/],
  ["a serverName left in the in-tree store", [cluster({ ...inTree({ serverName: "db-v2" }), plugins: [{ name: barman, parameters: { barmanObjectName: "store" } }] })], /^0 server-name .*write serverName: "db-v2"/],
  ["serverName in the ObjectStore", [store({ serverName: "db-v2" })], /^0 error .*Put it in the Cluster/],
  ["recovery from the own archive", [cluster({ ...archiving(), ...recovering({ serverName: "db" }) })], /^0 shared-archive .*"db-v2"/],
  ["in-tree recovery from the own archive", [cluster({ ...inTree(), bootstrap: { recovery: { source: "db" } }, externalClusters: [{ name: "db", barmanObjectStore: bucket }] })], /^0 shared-archive/],
  ["two clusters with one serverName", [cluster(archiving()), cluster(archiving({ serverName: "db" }), { name: "two" })], /^1 shared-archive .*"shop\/db" also archives/],
  ["one folder through two stores", [store(), cluster(archiving()), store({}, { namespace: "test" }), cluster(archiving(), { namespace: "test" })], /^3 shared-archive .*s3:\/\/bucket\/db.*"test-db"/],
  ["a destination without scheme", [store({ destinationPath: "bucket/x" })], /^0 destination .*"s3:\/\/bucket\/path"/],
  ["credentials of another cloud", [cluster(inTree({ destinationPath: "gs://b" }))], /needs googleCredentials/],
  ["an endpoint without scheme", [store({ endpointURL: "store:9000" })], /Write "https:\/\/store:9000"/],
  ["a crontab schedule", [schedule("0 2 * * *")], /every hour at minute 2.*"0 2 \* \* \* \*".*"0 0 2 \* \* \*"/],
  ["a daily schedule of five fields", [schedule("0 0 4 * *")], /^0 five-field-schedule .*every day at 04:00/],
  ["an upper-case name", [object("ScheduledBackup", "Nightly", schedule("@daily").spec)], /^0 error metadata.name: .*Use "nightly"/],
  ["an underscore in a name", [object("Database", "my_app", { cluster: { name: "db" }, name: "a", owner: "a" })], /^0 error .*Use "my-app"/],
  ["a label with a space", [cluster({}, { labels: { team: "Data Platform" } })], /^0 error metadata.labels.team: .*"data-platform"/],
  ["a label that is a number", [cluster({}, { labels: { tier: 1 } })], /must be a string. Write "1"/],
  ["an annotation key with a space", [cluster({}, { annotations: { "a b": "" } })], /^0 error .*invalid key/],
  ["an upper-case namespace", [cluster({}, { namespace: "Shop" })], /^0 error metadata.namespace: .*Use "shop"/],
  ["a patch of a missing path", [patched({ op: "replace", path: "/spec/nothing/here", value: 1 })], /^0 error .*doesn't apply cleanly/],
  ["a patch that tests a setting", [patched({ op: "test", path: "/spec/initContainers/0/image", value: "mine" })], /^0 pod-patch/],
  ["a duplicate", [cluster(), cluster()], /^1 duplicate/],
  ["a namespace on a cluster-scoped kind", [catalog("ClusterImageCatalog")], /^0 cluster-scoped/],
  ["a major that the catalog lacks", [catalog("ImageCatalog"), fromCatalog("ImageCatalog", 18)], /^1 catalog-major .*major: 17/],
  ["a major that the cluster catalog lacks", [catalog("ClusterImageCatalog", { namespace: undefined }), fromCatalog("ClusterImageCatalog", 18)], /^1 catalog-major/],
  ["a Pooler named like a Service of its cluster", [cluster(), pooler("db-rw")], /^1 pooler .*like "db-pooler-rw"/],
  ["a Pooler for a disabled Service", [cluster({ managed: { services: { disabledDefaultServices: ["ro"] } } }), pooler("pool", { type: "ro" })], /^1 pooler .*no Service of type ro/],
  ["a key that the catalog lacks", [catalog("ImageCatalog"), pooler("pool", { pgbouncer: { imageCatalogRef: { apiGroup: "postgresql.cnpg.io", kind: "ImageCatalog", name: catalog("ImageCatalog").metadata.name, key: "bouncer" } } })], /^1 pooler .*no image with the key "bouncer"/],
  ["a name for a Pooler's Service", [pooler("pool", { serviceTemplate: { metadata: { name: "other" } } })], /^0 admission .*the Service has the Pooler's name/],
  ["an unreadable drain time", [cluster({}, { annotations: { "cnpg-ts.dev/poolerDrainSeconds": "5s" } })], /so 5 is used/],
  ["a size without unit", [cluster({ storage: { size: "10" } })], /^0 quantity .*10 bytes. Use "10Gi"/],
  ["a size in thousandths", [cluster({ storage: { size: "500m" } })], /Use "500Mi"/],
  ["a size in GB", [cluster({ storage: { size: "1GB" } })], /^0 error .*Size value isn't valid. Use "1Gi"/],
  ["a misspelt field", [cluster({ affinity: { nodeSelecter: {} } })], /Did you mean "nodeSelector"/],
  ["a wrong apiVersion", [{ ...store(), apiVersion: "postgresql.cnpg.io/v1" }], /Write "barmancloud.cnpg.io\/v1"/],
  ["a misspelt kind", [{ ...cluster(), kind: "Clustr" }], /Did you mean "Cluster"/],
  ["a Kubernetes unit", [withParameters({ work_mem: "16Mi" })], /^0 parameter-value .*like "16MB"/],
  ["minutes as m", [withParameters({ checkpoint_timeout: "15m" })], /like "15min"/],
  ["a unit on a count", [withParameters({ max_connections: "1k" })], /not a plain number/],
  ["a value out of range", [withParameters({ checkpoint_timeout: "1s" })], /30 to 86400/],
  ["a wrong boolean", [withParameters({ jit: "enabled" })], /"on" or "off"/],
  ["a wrong enum", [withParameters({ log_statement: "every" })], /"none", "ddl", "mod", "all"/],
  ["a misspelt parameter", [withParameters({ max_conections: "9" })], /^0 parameter-name .*Did you mean "max_connections"/],
  ["a misspelt module parameter", [withParameters({ "pg_stat_statements.trak": "all" })], /"pg_stat_statements.track"/],
  ["a parameter that is too new", [withParameters({ transaction_timeout: "1s" }, 16)], /added in 17/],
  ["a parameter that is gone", [withParameters({ old_snapshot_threshold: "1" }, 17)], /removed in 17/],
])("%s is found", (_what, objects, expected) => {
  expect(lines(...objects)).toEqual([expect.stringMatching(expected)]);
});

// biome-ignore format: a table
test.each([
  ["a complete set", [store(), cluster(archiving()), backup(byPlugin)]],
  ["an in-tree Backup", [cluster(inTree()), backup()]],
  ["references to what is defined elsewhere", [cluster(archiving()), backup({ cluster: { name: "db2" } })]],
  ["recovery in place with the check off", [cluster({ ...archiving(), ...recovering({ serverName: "db" }) }, { annotations: { "cnpg.io/skipEmptyWalArchiveCheck": "enabled" } })]],
  ["two clusters in one store", [store(), cluster(archiving()), cluster(archiving(), { name: "two" })]],
  ["one name in two buckets", [store(), cluster(archiving()), store({ destinationPath: "s3://b2" }, { namespace: "test" }), cluster(archiving(), { namespace: "test" })]],
  ["another project's Cluster", [cluster(), { ...cluster({ anything: 1 }), apiVersion: "cluster.x-k8s.io/v1beta1" }]],
  ["placeholders", [store({ destinationPath: "$" + "{BUCKET}" }, { namespace: "{{ .Release.Namespace }}" })]],
  ["a generated name", [object("Backup", undefined, backup().spec, { generateName: "now-" })]],
  ["a patch of an inherited label", [cluster({}, { labels: { "a.io/team": "x" }, annotations: { "cnpg.io/podPatch": '[{"op":"remove","path":"/metadata/labels/a.io~1team"}]' } })]],
  ["every form that PostgreSQL reads", [withParameters({ work_mem: "1.5 GB", TimeZone: "UTC", synchronous_commit: "true", jit: "of", statement_timeout: "0", seq_page_cost: "1e-1", effective_cache_size: "8kB", max_connections: "0x40", log_min_messages: "DEBUG", "my.own": "x", sort_mem: "4MB", wal_compression: "zstd", log_temp_files: "-1" })]],
  ["a version that the table lacks", [withParameters({ brand_new: "1" }, 19)]],
])("%s is not", (_what, objects) => {
  expect(lines(...objects)).toEqual([]);
});

test("no input makes it throw", () => {
  const kinds = fc.constantFrom("Cluster", "Backup", "ObjectStore", "Pooler", "Database", "ScheduledBackup");
  const field = fc.constantFrom("name", "namespace", "labels", "annotations");
  const odd = fc.oneof(
    fc.jsonValue(),
    fc.tuple(kinds, fc.jsonValue()).map(([kind, spec]) => object(kind, "x", spec)),
    fc.tuple(field, fc.jsonValue()).map(([key, value]) => cluster({}, { [key]: value })),
    fc.json().map((text) => cluster({}, { annotations: { "cnpg.io/podPatch": `[${text}]` } })),
    kinds.map((kind) => object(kind, "x", undefined)),
  );
  const isIndexed = (objects) =>
    checkObjects(objects, { buildPod: buildSamplePod }).every(({ index }) => index < objects.length);
  fc.assert(fc.property(fc.array(odd), isIndexed), { seed: 1 });
});

describe("admission", () => {
  const about = (warnings, word) => warnings.filter((text) => text.includes(word));

  test("warns of what one object shows", () => {
    expect(clusterWarnings(cluster({ plugins: [{ name: barman }] }))).toEqual([
      expect.stringMatching(/barmanObjectName/),
    ]);
    expect(clusterWarnings(cluster(recovering()))).toEqual([expect.stringMatching(/serverName: is missing/)]);
    expect(about(clusterWarnings(cluster(inTree({ endpointURL: "s:1" }))), "endpointURL")).toHaveLength(1);
    const unused = backup({ method: "barmanObjectStore", pluginConfiguration: { name: barman } });
    expect(backupWarnings(unused)).toEqual([expect.stringMatching(/Write method: "plugin"/)]);
  });

  test("is silent about the source of a recovery that is over", () => {
    expect(clusterWarnings({ ...cluster(recovering()), status: { currentPrimary: "db-1" } })).toEqual([]);
  });

  test("warns when an update changes the archive's folder, and only then", () => {
    const before = cluster(inTree({ serverName: "db-v2" }));
    expect(clusterUpdateWarnings(cluster(archiving()), before)).toEqual([
      expect.stringMatching(/folder "db".* in "db-v2".*serverName: "db-v2".*take a base backup/),
    ]);
    expect(clusterUpdateWarnings(cluster(archiving({ serverName: "new" })), cluster(archiving()))).toHaveLength(1);
    expect(clusterUpdateWarnings(cluster(archiving({ serverName: "db-v2" })), before)).toEqual([]);
    expect(clusterUpdateWarnings(cluster(archiving()), cluster())).toEqual([]);
  });

  test("warns that a higher major version stops the cluster", () => {
    const running = {
      ...cluster({ imageName: "pg:17.1" }),
      status: { pgDataImageInfo: { image: "pg:17.1", majorVersion: 17 } },
    };
    expect(clusterUpdateWarnings(cluster({ imageName: "pg:18" }), running)).toEqual([
      expect.stringMatching(/stops while pg_upgrade .* 17 to 18/),
    ]);
    expect(clusterUpdateWarnings(cluster({ imageName: "pg:17.2" }), running)).toEqual([]);
  });
});
