import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parseManifests } from "../../../local/quickstart/manifests.ts";
import { resources } from "../../../src/kube/resources.ts";
import { buildOperatorProgram, type OperatorProgram } from "../operator/operator-process.ts";
import { openScene, startEmptyWorld, type World } from "../operator/world.ts";
import { runDeployment } from "./deployed-operator.ts";
import { type Helm, helmFor } from "./helm.ts";

let world: World;
let program: OperatorProgram;
let helm: Helm;

beforeAll(async () => {
  world = await startEmptyWorld();
  [program, helm] = await Promise.all([buildOperatorProgram(world), helmFor(world.controlPlane.kubeconfig)]);
});
afterAll(async () => {
  program?.remove();
  await world?.stop();
});

const render = async (chart: string, values = {}) =>
  parseManifests(
    await helm(["template", "r", `helm/${chart}`, "--namespace=cnpg-system"], { crds: { create: false }, ...values }),
  );
const ofKind = (manifests, kind: string) => manifests.filter((it) => it.kind === kind);
const podOf = (manifests) => ofKind(manifests, "Deployment")[0].spec.template;

describe("the Helm charts", () => {
  it.each([
    ["cnpg-ts", "operator"],
    ["plugin-barman-cloud", "barman-cloud-plugin"],
  ])("%s gives by default what dist/%s.k8s.yaml has", async (chart, file) => {
    const synthesized = parseManifests(readFileSync(`dist/${file}.k8s.yaml`, "utf8"));
    const rendered = await render(chart, { crds: { create: true } });
    // Names follow the release, and the probes go by the port's name.
    const bodies = (manifests) =>
      manifests
        .filter(({ kind }) => !["Namespace", "Deployment", "Service"].includes(kind))
        .map(({ metadata, roleRef, subjects, ...body }) => body);
    expect(bodies(rendered)).toEqual(expect.arrayContaining(bodies(synthesized)));
    const pod = (manifests) =>
      JSON.parse(JSON.stringify(podOf(manifests).spec).replaceAll('"port":"webhook-server"', '"port":9443'));
    expect(pod(rendered)).toEqual({ ...pod(synthesized), serviceAccountName: expect.stringMatching(/^r-/) });
  });

  it("carry values to the pod as they are", async () => {
    const text = 'a: "b" {{ c }}\n- d';
    const placement = {
      imagePullSecrets: [{ name: "pull" }],
      nodeSelector: { pool: "true" },
      tolerations: [{ key: "system", operator: "Exists" }],
      affinity: { nodeAffinity: {} },
      topologySpreadConstraints: [{ maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule" }],
      priorityClassName: "high",
    };
    const resources = { requests: { memory: "1Gi" } };
    const manifests = await render("cnpg-ts", {
      ...placement,
      resources,
      podLabels: { team: "data", "app.kubernetes.io/name": "other" },
      podAnnotations: { note: text },
      config: { data: { INHERITED_LABELS: text } },
      additionalEnv: [{ name: "MONITORING_QUERIES_CONFIGMAP", value: "{{ .Release.Name }}-queries" }],
      monitoring: { podMonitorEnabled: true, podMonitorAdditionalLabels: { release: "prometheus" } },
      rbac: { aggregateClusterRoles: true },
    });
    const { metadata, spec } = podOf(manifests);
    expect(spec).toMatchObject(placement);
    expect(spec.containers[0].resources).toEqual(resources);
    expect(spec.containers[0].env.filter(({ name }) => name === "MONITORING_QUERIES_CONFIGMAP")).toEqual([
      { name: "MONITORING_QUERIES_CONFIGMAP", value: "r-queries" },
    ]);
    expect(metadata).toMatchObject({
      labels: { team: "data", "app.kubernetes.io/name": "cloudnative-pg" },
      annotations: { note: text },
    });
    expect(ofKind(manifests, "ConfigMap").map(({ data }) => data)).toContainEqual({ INHERITED_LABELS: text });
    expect(ofKind(manifests, "PodMonitor")).toMatchObject([{ metadata: { labels: { release: "prometheus" } } }]);
    const aggregated = manifests.filter((it) => it.metadata.labels["rbac.authorization.k8s.io/aggregate-to-view"]);
    expect(aggregated.map((it) => it.metadata.name)).toEqual(["r-cloudnative-pg-view"]);
  });

  it("let cert-manager make the plugin's certificates, and keep another sidecar", async () => {
    const sidecarImage = { registry: "example.org", repository: "sidecar", tag: "v1" };
    const manifests = await render("plugin-barman-cloud", { certificates: "cert-manager", sidecarImage });
    const issuer = ofKind(manifests, "Issuer")[0].metadata.name;
    expect(ofKind(manifests, "Certificate").map(({ spec }) => spec.issuerRef.name)).toEqual([issuer, issuer]);
    expect(ofKind(manifests, "Deployment")).toHaveLength(1);
    const { volumes, containers } = podOf(manifests).spec;
    expect(volumes[0].secret).toEqual({ secretName: "barman-cloud-server-tls" });
    expect(containers[0].env[0]).toEqual({ name: "SIDECAR_IMAGE", value: "example.org/sidecar:v1" });
  });

  it.each([
    [{ config: { clusterWide: false } }, "clusterWide"],
    [{ monitoring: { grafanaDashboard: { create: true } } }, "grafanaDashboard"],
    [{ replicas: 2 }, "replicas"],
  ])("refuse %j instead of ignoring it", async (values, name) => {
    await expect(render("cnpg-ts", values)).rejects.toThrow(name);
  });

  it("install an operator that runs a cluster, and leave the CRDs at uninstall", async () => {
    const place = ["--namespace=databases", "--create-namespace"];
    const image = { repository: "registry.example.com/team/cnpg-ts", tag: "1.2.3" };
    const config = { data: { INHERITED_LABELS: "team" } };
    expect(await helm(["install", "cnpg", "helm/cnpg-ts", ...place], { image, config })).not.toContain("WARNING");
    expect(await helm(["install", "barman", "helm/plugin-barman-cloud", ...place])).toContain(
      "WARNING: the image is localhost/plugin-barman-cloud:dev",
    );
    const scene = await openScene(world);
    const operator = await runDeployment(world, program, { namespace: "databases", name: "cnpg-cloudnative-pg" });
    try {
      await world.api.create(resources.clusters, {
        apiVersion: "postgresql.cnpg.io/v1",
        kind: "Cluster",
        metadata: { namespace: scene.namespace, name: "db", labels: { team: "data" } },
        spec: { instances: 1, imageName: "example.org/postgresql:17.2", storage: { size: "1Gi" } },
      });
      await scene.waitHealthy("db", 1, 120_000);
      expect(await scene.find(resources.pods, "db-1")).toMatchObject({
        metadata: { labels: { team: "data" } },
        spec: { initContainers: [{ image: "registry.example.com/team/cnpg-ts:1.2.3" }] },
      });
      expect(operator.log()).not.toMatch(/forbidden/i);
    } finally {
      await operator.stop();
      await scene.stop();
    }
    await helm(["uninstall", "cnpg", "barman", "--namespace=databases"]);
    expect(await world.api.list(resources.deployments, { namespace: "databases" })).toEqual([]);
    const crds = await world.api.list(resources.customResourceDefinitions, {});
    expect(crds.filter(({ metadata }) => !metadata.deletionTimestamp)).toHaveLength(13);
    expect((await scene.cluster("db")).metadata.deletionTimestamp).toBeUndefined();
  });
});
