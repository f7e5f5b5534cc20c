import { readdirSync } from "node:fs";

/** What `npm run test:full -- AREA` runs: the test files whose path below `test/` starts with one of these. */
export const areas: Readonly<Record<string, readonly string[]>> = {
  unit: ["unit/", "golden/", "property/", "simulation/"],
  stores: ["contract/store/", "contract/barman/", "contract/codec/"],
  backup: ["contract/plugin/", "e2e/backup", "e2e/archive", "e2e/snapshot", "e2e/replica-cluster", "e2e/restore-drill"],
  instance: ["instance", "launcher", "log", "metrics", "postgres", "sql"].map((folder) => `contract/${folder}/`),
  operator: ["operator", "kube", "pki", "rpc", "runtime"].map((folder) => `contract/${folder}/`),
  cluster: ["e2e/cluster-life", "e2e/certificates", "e2e/bad-input", "e2e/pooler", "e2e/volume-growth", "e2e/upgrade"],
  versions: ["e2e/versions", "e2e/extensions", "e2e/major-upgrade"],
  faults: ["e2e/fencing", "e2e/faults", "e2e/node-faults", "e2e/disk"],
  cli: ["contract/cli/", "contract/monitoring/", "e2e/cli"],
  tooling: [
    "contract/crds/",
    "contract/images/",
    "contract/lint/",
    "contract/local/",
    "contract/package/",
    "contract/deploy/",
    "e2e/local/",
  ],
};

/** Matrices, soak tests and further paths through a feature, by folder. */
const long: Readonly<Record<string, readonly string[]>> = {
  "contract/barman": ["base-backup", "base-store-faults", "clouds", "matrix", "newer-barman", "wal"],
  "contract/cli": ["imported-types"],
  "contract/crds": ["generate"],
  "contract/deploy": ["helm-takeover"],
  "contract/images": ["archives", "debian-root", "dockerfiles", "push", "release"],
  "contract/instance": [
    "backlog-switchover",
    "backup-mode",
    "backup-mode-standby",
    "full-disk",
    "held-back",
    "hung-postmaster",
    "hung-volume",
    "isolated-primary",
    "join",
    "last-wal-in-tree",
    "lease-order",
    "lost-database",
    "major-upgrade",
    "outage-in-tree",
    "outage-replica-cluster",
    "pooler",
    "pooler-pause",
    "primary-duties",
    "progress",
    "promotion-check",
    "promotion-limit",
    "recovery",
    "recovery-gap-matrix",
    "recovery-patience",
    "replica-cluster",
    "restore-drill",
    "rewind",
    "runner-killed",
    "runtime-outage",
    "snapshot-replica",
    "standbys",
    "start-without-api",
    "upgrade",
    "wal-plugin",
    "upgrade-statistics",
    "who-may-follow",
  ],
  "contract/operator": [
    "crash",
    "crash-every-write",
    "hung-disk",
    "image-volumes",
    "images-and-certificates",
    "own-certificates",
    "plugin-service",
    "pooler",
    "provided-objects",
    "replica-cluster",
    "waits-for-person",
    "without-drills",
  ],
  "contract/package": ["fresh-clone"],
  "contract/plugin": ["backup-memory", "killed-sidecar", "sidecar-memory"],
  "contract/rpc": ["go-older", "go-patches"],
  "contract/store": ["gcs-multipart", "killed-archiver", "ranged-downloads", "request-sweep"],
  e2e: [
    "backup",
    "cli",
    "disk",
    "extensions",
    "faults",
    "major-upgrade",
    "node-faults",
    "pooler",
    "snapshot-replicas",
    "restore-drill",
    "snapshots-tablespaces",
    "versions",
    "volume-growth",
    "upgrade-from-release",
  ],
  "e2e/local": ["cluster", "first-use", "interrupted", "new-user", "nodes", "user-kubernetes"],
};

/** `npm test` runs every file but these, and has 30 minutes for them on two cores. */
export const longTests: readonly string[] = Object.entries(long).flatMap(([folder, names]) =>
  names.map((name) => `test/${folder}/${name}.test.ts`),
);

/** End-to-end tests that disturb a node, the API server or the operator, so that nothing can run beside them. */
export const disruptive: readonly string[] = [
  "e2e/fencing",
  "e2e/faults",
  "e2e/node-faults",
  "e2e/disk",
  "e2e/upgrade",
];

/** Whether a file's path below `test/` starts with one of the prefixes. */
export function isUnder(file: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => file.startsWith(`test/${prefix}`));
}

/** All test files, relative to the repository. */
export function testFiles(): string[] {
  return readdirSync("test", { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".test.ts"))
    .map((file) => `test/${file}`)
    .sort();
}
