import { Testing } from "cdk8s";
import { afterAll, beforeAll, expect, test } from "vitest";
import { vectorSearch } from "../../examples/vector-search.ts";
import type { Pod } from "../../src/api/generated/kubernetes.ts";
import { archivedBy, createObjectStore, recoveredFrom, takeBackup, waitUntilArchived } from "./support/archive.ts";
import { clusterIn, createClusterIn, createNamespace, type TestCluster } from "./support/cluster.ts";
import { declare, patchSpec, waitUntilApplied } from "./support/declared.ts";
import { apply, getObject, kubectl } from "./support/kubectl.ts";
import { loadPgvectorImage } from "./support/test-images.ts";
import { waitFor } from "./support/wait.ts";

const postgresImage = "localhost/postgresql:18";
const [first, second] = ["localhost/pgvector:1", "localhost/pgvector:2"];
const extensions = [{ name: "pgvector", image: { reference: first } }];
const timeout = 1_200_000;
let namespace: string;

beforeAll(async () => {
  for (const image of [first, second]) await loadPgvectorImage(image);
  namespace = await createNamespace("extensions");
});
afterAll(() => kubectl(["delete", "namespace", namespace, "--wait=false", "--ignore-not-found"]));

const fill = `create table points (id int, at vector(2));
  insert into points select i, array[i, i] from generate_series(1, 100) i;
  create index on points using hnsw (at vector_l2_ops)`;

/** The three nearest points, by the index, on every instance. */
async function searchEverywhere(cluster: TestCluster, database: string) {
  const sql = "set enable_seqscan = off; select id from points order by at <-> '[41.9,41.9]' limit 3";
  for (const pod of (await cluster.get()).status?.instanceNames ?? [""]) {
    const found = await waitFor(`a search on ${pod}`, 60_000, () => cluster.sql(pod, sql, database));
    expect(found, pod).toBe("SET\n42\n41\n43");
  }
}

const pod = (name: string) => getObject<Pod>(namespace, "pod", name);
const imagesOf = (spec: Pod["spec"]) => spec?.volumes?.flatMap((it) => it.image?.reference ?? []);

async function rolledTo(cluster: TestCluster, image: string) {
  const names = [1, 2].map((serial) => `${cluster.name}-${serial}`);
  const mounted = () => Promise.all(names.map(async (name) => imagesOf((await pod(name))?.spec)?.join()));
  await waitFor(
    `pods with ${image}`,
    300_000,
    async () => (await mounted()).every((it) => it === image),
    async () => JSON.stringify((await cluster.get()).status),
  );
  await waitFor("both pods to be Ready", 300_000, async () =>
    (await Promise.all(names.map(pod))).every((it) => it?.status?.containerStatuses?.[0]?.ready),
  );
  await cluster.healthy(2, 300_000);
}

test.concurrent("the example takes pgvector from a catalog, and follows the catalog", { timeout }, async () => {
  await apply(...Testing.synth(vectorSearch(Testing.app(), { namespace, postgresImage, pgvectorImage: first })));
  const cluster = clusterIn(namespace, "search");
  const join = await waitFor("the join Job", 400_000, async () =>
    JSON.parse(await kubectl(["get", "job", "search-2-join", "-n", namespace, "-o", "json"])),
  );
  expect(imagesOf(join.spec.template.spec)).toEqual([first]);
  await cluster.healthy(2, 400_000);
  await waitUntilApplied(namespace, "Database", "search-products");
  await cluster.sql(await cluster.primary(), fill, "products");
  await searchEverywhere(cluster, "products");

  const offer = (value: object) => {
    const patch = [{ op: "replace", path: "/spec/images/0/extensions/0/image", value }];
    return kubectl(["patch", "imagecatalog", "images", "-n", namespace, "--type=json", "-p", JSON.stringify(patch)]);
  };
  // An image that cannot be had stops the rollout at the standby.
  const primary = await cluster.primary();
  const before = await pod(primary);
  await offer({ reference: "localhost/pgvector:typo", pullPolicy: "Never" });
  await waitFor(
    "the image in the status",
    180_000,
    async () => /ErrImageNeverPull.*pgvector:typo/.test((await cluster.get()).status?.phaseReason ?? ""),
    async () => `${(await cluster.get()).status?.phaseReason}\n${await kubectl(["describe", "pods", "-n", namespace])}`,
  );
  expect((await pod(primary))?.metadata.uid).toBe(before?.metadata.uid);
  expect(await cluster.sql(primary, "select '[0,3]'::vector <-> '[4,0]'", "products")).toBe("5");

  await offer({ reference: second });
  await rolledTo(cluster, second);
  await searchEverywhere(cluster, "products");
});

test.concurrent("an extension is added and preloaded in one change, and a restore has it", { timeout }, async () => {
  await createObjectStore(namespace);
  const spec = { instances: 2, imageName: postgresImage, plugins: archivedBy() };
  const cluster = await createClusterIn(namespace, "plain", spec);
  await cluster.healthy(2, 400_000);
  await expect(cluster.sql("plain-1", "create extension vector")).rejects.toThrow("is not available");

  const postgresql = { extensions, shared_preload_libraries: ["vector"] };
  await patchSpec(cluster, { postgresql });
  await rolledTo(cluster, first);
  for (const name of ["plain-1", "plain-2"])
    expect(await cluster.sql(name, "show shared_preload_libraries")).toBe("vector");
  await declare(cluster, "Database", { name: "app", owner: "app", extensions: [{ name: "vector" }] });
  await takeBackup(cluster, "base");
  await cluster.sql(await cluster.primary(), fill);
  await searchEverywhere(cluster, "app");
  await waitUntilArchived(cluster);

  // The recovery Job's server does not start without the preloaded library.
  const restored = await createClusterIn(namespace, "restored", {
    instances: 1,
    imageName: postgresImage,
    postgresql,
    ...recoveredFrom("plain"),
  });
  await restored.healthy(1, 400_000);
  await searchEverywhere(restored, "app");
});

test("an extension image is refused for PostgreSQL 17", async () => {
  await expect(createClusterIn(namespace, "old", { instances: 1, postgresql: { extensions } })).rejects.toThrow(
    "extension images need PostgreSQL 18 or later, and this is 17",
  );
});
