import { App, Testing } from "cdk8s";
import { describe, expect, it } from "vitest";
import { setDefaults } from "../../../constructs/index.ts";
import { upgradableCluster } from "../../../examples/major-upgrade.ts";
import { applyMergePatch } from "../../../src/build/merge-patch.ts";
import { parseManifests } from "../../../src/cli/manifests/parse-yaml.ts";
import { applyManifest, previouslyApplied } from "../../../src/cli/plan/apply.ts";
import { cli, file, shop } from "./support.ts";

const [store, cluster] = parseManifests("a", shop).manifests.map((it) => it.object);
const withSpec = (spec, object = cluster) => applyMergePatch(object, { spec });
const parameters = (parameters) => ({ postgresql: { parameters } });
const image = (tag) => ({ imageName: `ghcr.io/cloudnative-pg/postgresql:${tag}` });

function plan(before, after, ...flags) {
  const write = (name, objects) => file(name, objects.map((it) => JSON.stringify(it)).join("\n---\n"));
  return cli("plan", write("new.yaml", after), "--from", write("old.yaml", before), ...flags);
}

async function effects(before, after) {
  const { out, err } = await plan(before, after, "-o", "json");
  expect(err).toBe("");
  return JSON.parse(out).objects.flatMap((it) => it.effects.map(({ kind, text }) => `${kind}: ${text}`));
}

/** Effects of a change to the sample cluster, which already has `base`. */
const change = (spec, base = {}) => effects([store, withSpec(base)], [store, withSpec(spec, withSpec(base))]);
const like = (...patterns: RegExp[]) => patterns.map((it) => expect.stringMatching(it));
const newPods = [/^restart: standby orders-3 gets a new pod/, /^restart: standby orders-2 gets a new pod/];

describe("plan", () => {
  it("finds nothing in equal manifests or a default that is spelled out", async () => {
    expect(await change({ logLevel: "info", enablePDB: true })).toEqual([]);
  });

  it("shows the field and a reload", async () => {
    const after = withSpec({ postgresql: { parameters: { work_mem: "16MB" }, pg_hba: null } });
    expect((await plan([cluster], [after])).out).toBe(`Cluster shop/orders
  spec.postgresql.parameters.work_mem: "8MB" -> "16MB"
  spec.postgresql.pg_hba: ["hostssl orders all 10.0.0.0/8 scram-sha-256"] -> (unset)
  RELOAD  work_mem, pg_hba
`);
  });

  it.each([
    [
      "a raised setting",
      parameters({ max_connections: "300" }),
      {},
      [/needed for max_connections/, ...newPods, /^restart: primary orders-1 restarts in place/],
    ],
    [
      "a lowered setting",
      parameters({ max_connections: null }),
      {},
      [/needed for/, /^restart: primary .* first/, ...newPods],
    ],
    ["a minor version", image("17.6"), {}, [...newPods, /^restart: primary orders-1 gets a new pod.*17.5 -> .*17.6/]],
    [
      "a switchover",
      image("17.6"),
      { primaryUpdateMethod: "switchover" },
      [...newPods, /^switchover/, /^restart: standby orders-1/],
    ],
    [
      "supervision",
      image("17.6"),
      { primaryUpdateStrategy: "supervised" },
      [...newPods, /^manual: primary orders-1 waits/],
    ],
    [
      "a single instance",
      { resources: { limits: { cpu: "2" } } },
      { instances: 1, primaryUpdateMethod: "switchover" },
      [/^restart: primary .*resources/],
    ],
    [
      "a major version",
      image("18.1"),
      {},
      [/^major-upgrade: PostgreSQL 17 to 18: every instance stops.*cloned again.*Take a backup/],
    ],
    [
      "a blocked major upgrade",
      image("18.1"),
      { postgresql: { parameters: { old_snapshot_threshold: "1" } } },
      [/^major-upgrade: .*does not begin.*old_snapshot_threshold/],
    ],
    ["scaling down", { instances: 2 }, {}, [/^scale: 3 to 2 instances: standbys are deleted/]],
    ["a larger volume", { storage: { size: "30Gi" } }, { instances: 1 }, [/^volume: .* from 20Gi to 30Gi/]],
    ["a field without a rollout", { failoverDelay: 5 }, {}, [/^update: applied without a restart/]],
    [
      "removing the archive",
      { plugins: null },
      { instances: 1 },
      [/^archive: archiving to s3:..shop-backups.orders stops/, /^restart: .*/],
    ],
    ["a downgrade", image("16.4"), {}, [/^refusal: new.yaml:3: .*can't downgrade from major 17 to 16/]],
    ["a smaller volume", { storage: { size: "1Gi" } }, {}, [/^refusal: .*can't shrink/]],
    ["a wrong field", { instances: "3" }, {}, [/^refusal: .*spec.instances/]],
  ])("predicts %s", async (_name, spec, base, expected) => {
    const found = (await change(spec, base)).filter((it) => !it.startsWith("warning"));
    expect(found).toEqual(like(...expected));
  });

  it("predicts the upgrade of the example", async () => {
    const [before, after] = ([17, 18] as const).map((major) => {
      const app = new App();
      setDefaults(app, { strict: true });
      upgradableCluster(app, major);
      return app.charts.flatMap((chart) => Testing.synth(chart));
    });
    const found = (await effects(before, after)).filter((it) => !it.startsWith("warning"));
    expect(found).toEqual(like(/^major-upgrade: PostgreSQL 17 to 18/, /^archive: .*orders-pg17 to .*orders-pg18/));
  });

  it("follows an ObjectStore to its cluster", async () => {
    const moved = (configuration) => effects([store, cluster], [withSpec({ configuration }, store), cluster]);
    expect(await moved({ destinationPath: "s3://other/" })).toEqual(
      like(/^update/, /^archive: the archive moves from s3:..shop-backups.orders to s3:..other.orders/),
    );
    expect(await moved({ destinationPath: "s3://shop-backups" })).toEqual(like(/^update/));
  });

  it("follows a catalog to its cluster, and refuses one without the major version", async () => {
    const catalog = (major, tag) => ({
      ...cluster,
      kind: "ImageCatalog",
      spec: { images: [{ major, image: `pg:${tag}` }] },
    });
    const imageCatalogRef = { apiGroup: "postgresql.cnpg.io", kind: "ImageCatalog", name: "orders", major: 17 };
    const user = withSpec({ instances: 1, imageName: null, imageCatalogRef });
    const to = (next) => effects([catalog(17, "17.5"), user], [next, user]);
    expect(await to(catalog(17, "17.6"))).toContainEqual(expect.stringMatching(/^restart: .*pg:17.5 -> pg:17.6/));
    expect(await to(catalog(18, "18.1"))).toContainEqual(
      expect.stringMatching(/^refusal: .*not available in the catalog/),
    );
    expect(await effects([user], [user])).toEqual(like(/^warning: catalog .* not found in these files/));
  });

  it("shows a renamed cluster as a new one and a deletion", async () => {
    const renamed = applyMergePatch(cluster, { metadata: { name: "sales" } });
    expect(await effects([cluster], [renamed])).toEqual(like(/^create: instances: 3/, /^delete: .* with its volumes/));
  });

  it("shows hibernation as a stop", async () => {
    const asleep = applyMergePatch(cluster, { metadata: { annotations: { "cnpg.io/hibernation": "on" } } });
    expect(await effects([cluster], [asleep])).toEqual(like(/^stop: /));
  });

  it("exits with 1 on a refusal and with 3 on an unwanted effect", async () => {
    const code = async (spec) => (await plan([cluster], [withSpec(spec)], "--fail-on", "restart,archive")).code;
    expect([await code({ instances: 4 }), await code(image("16.1")), await code(image("17.6"))]).toEqual([0, 1, 3]);
  });
});

describe("applying to a live object", () => {
  const manifest = { ...cluster, spec: { instances: 2 } };
  const applied = (metadata) => {
    const live = { ...cluster, metadata, spec: { instances: 3, imageName: "default:17", stopDelay: 5 } };
    return applyManifest(live, previouslyApplied(live), manifest).spec;
  };
  const fieldsV1 = { "f:spec": { "f:stopDelay": {} } };

  it.each([
    { annotations: { "kubectl.kubernetes.io/last-applied-configuration": '{"spec":{"stopDelay":5}}' } },
    { managedFields: [{ manager: "kustomize-controller", operation: "Apply", fieldsV1 }] },
  ])("removes what the last manifest set, and keeps the defaulted image", (metadata) => {
    expect(applied(metadata)).toEqual({ instances: 2, imageName: "default:17" });
  });

  it("keeps what somebody else set", () => {
    expect(applied({ managedFields: [{ manager: "kubectl-edit", operation: "Update", fieldsV1 }] }).stopDelay).toBe(5);
  });
});
