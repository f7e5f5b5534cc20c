import { describe, expect, test } from "vitest";
import { judgeAdmission } from "../../../../src/plan/admission.ts";
import { validateClusterUpdate } from "../../../../src/schema/admission/cluster.ts";
import { clusterUpdateWarnings, clusterWarnings } from "../../../../src/schema/admission/warnings.ts";
import { checkObjects } from "../../../../src/schema/check-objects.ts";
import { aCluster, aDefaultedCluster, refusals, settings } from "./a-cluster.ts";

const key = { name: "keys", key: "k" };
const store = { destinationPath: "s3://bucket/path", s3Credentials: { inheritFromIAMRole: true } };
const inTree = (more) => ({ backup: { barmanObjectStore: { ...store, ...more } } });
const external = (more) => ({ externalClusters: [{ name: "other", connectionParameters: { host: "h" }, ...more }] });
const initdb = (section, more = {}) => ({ bootstrap: { initdb: section }, ...more });
const on = (major) => ({ imageName: `example.org/postgresql:${major}` });
const imported = { type: "microservice", databases: ["a"], source: { externalCluster: "other" } };
const recovery = (recoveryTarget) => ({ bootstrap: { recovery: { backup: { name: "b" }, recoveryTarget } } });
const constraint = { syncReplicaElectionConstraint: { enabled: true, nodeLabelsAntiAffinity: ["zone"] } };
const ldap = (bindPassword) => ({ postgresql: { ldap: { server: "s", bindSearchAuth: { bindPassword } } } });
const decoding = (enabled) => ({
  postgresql: { parameters: { hot_standby_feedback: "on", sync_replication_slots: "on" } },
  replicationSlots: { highAvailability: { enabled, synchronizeLogicalDecoding: true } },
});
const azure = (azureCredentials) => ({
  backup: { barmanObjectStore: { destinationPath: "https://a.blob.core.windows.net/c", azureCredentials } },
});
const queries = { customQueriesConfigMap: [{ name: "cnpg-default-monitoring", key: "queries" }] };
const snapshots = { backup: { volumeSnapshot: { walClassName: "fast" } } };

const pathsIn = (warnings) => warnings.filter((it) => it.includes("has no effect")).map((it) => it.split(": ")[0]);
const atSynth = (object) => checkObjects([object]).flatMap((it) => (it.rule === "no-effect" ? [it.path] : []));

/** The field, a spec in which it has no effect, and the nearest spec in which it has one. */
const cases = [
  [
    "serviceAccountTemplate.metadata.name",
    { serviceAccountTemplate: { metadata: { name: "other" } } },
    { serviceAccountTemplate: { metadata: { name: "db" } } },
  ],
  [
    "imagePullSecrets",
    { imagePullSecrets: [{ name: "p" }], serviceAccountName: "own" },
    { imagePullSecrets: [{ name: "p" }] },
  ],
  [
    "livenessProbeTimeout",
    { livenessProbeTimeout: 60, probes: { liveness: { failureThreshold: 3 } } },
    { livenessProbeTimeout: 60, probes: { liveness: { periodSeconds: 3 } } },
  ],
  [
    "probes.readiness.maximumLag",
    { probes: { readiness: { maximumLag: "1Mi" } } },
    { probes: { readiness: { maximumLag: "1Mi", type: "streaming" } } },
  ],
  [
    "superuserSecret",
    { superuserSecret: { name: "s" } },
    { superuserSecret: { name: "s" }, enableSuperuserAccess: true },
  ],
  [
    "postgresql.syncReplicaElectionConstraint",
    { postgresql: { ...constraint, synchronous: { method: "any", number: 1, dataDurability: "required" } } },
    { postgresql: constraint, maxSyncReplicas: 1 },
  ],
  ["postgresql.ldap.bindSearchAuth.bindPassword.optional", ldap({ ...key, optional: true }), ldap(key)],
  ["replicationSlots.highAvailability.synchronizeLogicalDecoding", decoding(false), decoding(true)],
  [
    "replica.primary",
    { ...external(), replica: { source: "other", primary: "other", enabled: false } },
    { ...external(), replica: { source: "other", primary: "other" } },
  ],
  [
    "monitoring.disableDefaultQueries",
    { monitoring: { disableDefaultQueries: true, ...queries } },
    { monitoring: { disableDefaultQueries: true } },
  ],
  ["backup.volumeSnapshot.walClassName", snapshots, { ...snapshots, walStorage: { size: "1Gi" } }],
  [
    "bootstrap.recovery.recoveryTarget.exclusive",
    recovery({ exclusive: true }),
    recovery({ exclusive: true, targetLSN: "0/1" }),
  ],
  [
    "bootstrap.initdb.postInitSQLRefs",
    initdb({ import: imported, postInitSQLRefs: { secretRefs: [key] } }, external()),
    initdb({ postInitSQLRefs: { secretRefs: [key] } }),
  ],
  ["bootstrap.initdb.encoding", initdb({ options: ["-k"], encoding: "LATIN1" }), initdb({ options: ["-k"] })],
  [
    "bootstrap.initdb.dataChecksums",
    initdb({ dataChecksums: false }, on(18)),
    initdb({ dataChecksums: false }, on(17)),
  ],
  ["bootstrap.initdb.locale", initdb({ locale: "de_DE.utf8" }), initdb({ locale: "de-DE", localeProvider: "icu" })],
  [
    "externalClusters[0].password.optional",
    external({ password: { ...key, optional: true } }),
    external({ password: key }),
  ],
  [
    "externalClusters[0].plugin.isWALArchiver",
    external({ plugin: { name: "p", isWALArchiver: true } }),
    external({ plugin: { name: "p", isWALArchiver: false } }),
  ],
  [
    "externalClusters[0].barmanObjectStore.wal.compression",
    external({ barmanObjectStore: { ...store, wal: { compression: "gzip" } } }),
    external({ barmanObjectStore: { ...store, wal: { maxParallel: 4 } } }),
  ],
  [
    "backup.barmanObjectStore.data.additionalCommandArgs",
    inTree({ data: { additionalCommandArgs: ["--snapshot-zone=a"] } }),
    inTree({ data: { additionalCommandArgs: ["--max-bandwidth=1MB"] } }),
  ],
  [
    "backup.barmanObjectStore.s3Credentials.sessionToken",
    inTree({ s3Credentials: { inheritFromIAMRole: true, sessionToken: key } }),
    inTree({ s3Credentials: { accessKeyId: key, secretAccessKey: key, sessionToken: key } }),
  ],
  [
    "backup.barmanObjectStore.azureCredentials.storageAccount",
    azure({ inheritFromAzureAD: true, storageAccount: key }),
    azure({ storageKey: key, storageAccount: key }),
  ],
];

test.each(cases)("the webhook and synth warn of spec.%s only where it has no effect", (field, without, within) => {
  for (const [spec, wanted] of [
    [without, [`spec.${field}`]],
    [within, []],
  ]) {
    expect(pathsIn(clusterWarnings(aDefaultedCluster({ spec })))).toEqual(wanted);
    expect(atSynth(aCluster({ spec }))).toEqual(wanted);
  }
});

test("cnpg.io/forceLegacyBackup is warned of", () => {
  const cluster = (value) => aCluster({ annotations: { "cnpg.io/forceLegacyBackup": value } });
  const path = "metadata.annotations.cnpg.io/forceLegacyBackup";
  expect([pathsIn(clusterWarnings(cluster("true"))), atSynth(cluster("true"))]).toEqual([[path], [path]]);
  expect(clusterWarnings(cluster("false"))).toEqual([]);
});

test("an ObjectStore's ignored argument is named with its reason", () => {
  const configuration = { ...store, wal: { archiveAdditionalCommandArgs: ["--jobs=2", "--read-timeout=30"] } };
  const object = {
    apiVersion: "barmancloud.cnpg.io/v1",
    kind: "ObjectStore",
    metadata: { name: "s" },
    spec: { configuration },
  };
  expect(checkObjects([object])).toMatchObject([
    {
      path: "spec.configuration.wal.archiveAdditionalCommandArgs",
      message: '"--jobs=2" has no effect: not supported in this field',
    },
  ]);
});

test("the bootstrap of a cluster that runs is not judged", () => {
  const spec = initdb({ locale: "de_DE.utf8" });
  expect(clusterWarnings(aCluster({ spec, status: { currentPrimary: "db-1" } }))).toEqual([]);
});

test.each([
  ["icuLocale", 15],
  ["icuRules", 16],
  ["builtinLocale", 17],
])("initdb's %s needs PostgreSQL %i", (field, since) => {
  const warnings = (major) => clusterWarnings(aCluster({ spec: initdb({ [field]: "x" }, on(major)) }));
  expect(warnings(since - 1)).toEqual([expect.stringContaining(`${field}: needs PostgreSQL ${since}`)]);
  expect(warnings(since)).toEqual([]);
});

describe("a change that does not reach the instances", () => {
  const changed = (from, to) => pathsIn(clusterUpdateWarnings(aCluster({ spec: to }), aCluster({ spec: from })));
  const volume = (storageClass) => ({ size: "1Gi", storageClass });
  const extension = (reference, more) => ({
    postgresql: { extensions: [{ name: "e", image: { reference }, ...more }] },
  });

  test("is another storage class, unless the volume is new", () => {
    expect(changed({ storage: volume("a") }, { storage: volume("b") })).toEqual(["spec.storage.storageClass"]);
    expect(changed({}, { walStorage: volume("b") })).toEqual([]);
  });

  test("is an extension's environment, unless its image changes too", () => {
    const paths = { ld_library_path: ["system"] };
    expect(changed(extension("e:1"), extension("e:1", paths))).toEqual([
      "spec.postgresql.extensions[0].ld_library_path",
    ]);
    expect(changed(extension("e:1"), extension("e:2", paths))).toEqual([]);
  });
});

describe("what would leave an instance without a pod that starts is refused", () => {
  const extensions = { postgresql: { extensions: [{ name: "e", image: { reference: "e:1" } }] } };
  const catalog = (major) => ({ imageCatalogRef: { kind: "ImageCatalog", name: "c", major } });

  test.each([
    ["postgresql.extensions", { ...extensions, ...on(17) }, { ...extensions, ...on(18) }],
    ["postgresql.extensions", { ...extensions, ...catalog(17) }, { ...extensions, ...catalog(18) }],
    [
      "probes.liveness.successThreshold",
      { probes: { liveness: { successThreshold: 2 } } },
      { probes: { liveness: { successThreshold: 1 }, readiness: { successThreshold: 2 } } },
    ],
    [
      "probes.readiness.terminationGracePeriodSeconds",
      { probes: { readiness: { terminationGracePeriodSeconds: 5 } } },
      { probes: { startup: { terminationGracePeriodSeconds: 5 } } },
    ],
  ])("spec.%s", (field, refused, admitted) => {
    expect(refusals({ spec: refused }).map((it) => it.split(": ")[0])).toEqual([`spec.${field}`]);
    expect(refusals({ spec: admitted })).toEqual([]);
    const stored = aDefaultedCluster({ spec: refused });
    expect(judgeAdmission(stored, { settings })).toEqual({ kind: "admitted" });
    expect(validateClusterUpdate({ ...stored, spec: { ...stored.spec, instances: 5 } }, stored, { settings })).toEqual(
      [],
    );
  });

  test("spec.resources.claims, unless a pod patch may add them to the pod", () => {
    const spec = { resources: { claims: [{ name: "gpu" }] } };
    expect(refusals({ spec })).toEqual([expect.stringContaining("spec.resources.claims: Forbidden")]);
    const patch = JSON.stringify([
      { op: "add", path: "/spec/resourceClaims", value: [{ name: "gpu", resourceClaimName: "c" }] },
    ]);
    expect(refusals({ spec, annotations: { "cnpg.io/podPatch": patch } })).toEqual([]);
  });
});
