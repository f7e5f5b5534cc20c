import { defaultBuildContext } from "../../../src/build/context.ts";

const apiVersion = "postgresql.cnpg.io/v1";

export const aPooler = (pgbouncer = {}, spec = {}, metadata = {}) => ({
  apiVersion,
  kind: "Pooler",
  metadata: { name: "p", namespace: "ns", uid: "uid-p", ...metadata },
  spec: { cluster: { name: "c" }, pgbouncer, ...spec },
});

export const aCluster = (spec = {}) => ({
  apiVersion,
  kind: "Cluster",
  metadata: { name: "c", namespace: "ns" },
  spec: { instances: 1, storage: { size: "1Gi" }, ...spec },
});

export const observed = (changes = {}) => ({
  cluster: aCluster(),
  hasNamesake: false,
  secretVersions: new Map(["c-ca", "c-server", "c-pooler", "own"].map((name) => [name, "1"])),
  servesPodMonitors: true,
  context: defaultBuildContext,
  ...changes,
});
