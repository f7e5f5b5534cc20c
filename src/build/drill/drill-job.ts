// The Job of one run: a recovery Job that runs `instance drill`, cut off from the cluster whose backup it restores.
import type { Container, Job, PodSpec, Volume } from "../../api/generated/kubernetes.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { annotations, labels } from "../../api/labels.ts";
import { type DrillRequest, drillTimeoutSeconds, ownApiVersion } from "../../api/restore-drill.ts";
import { buildAffinity } from "../affinity.ts";
import type { BuildContext } from "../context.ts";
import { buildJob } from "../jobs.ts";
import { present } from "../present.ts";
import { buildPvcs, type PvcSources } from "../pvcs.ts";
import { type EndpointCa, endpointCaParts } from "../recovery-ca.ts";
import { walFlags } from "../wal-flags.ts";
import { largest } from "./drill-cluster.ts";

/** How long after its deadline a run may take to report that it timed out, before Kubernetes ends it. */
export const drillGraceSeconds = 60;
/** After this, Kubernetes deletes a finished Job with its pod and volumes, even if the operator is down. */
const retentionSeconds = 3600;

export interface DrillJobInput {
  drill: RestoreDrill;
  name: string;
  labels: Record<string, string>;
  annotations: Record<string, string>;
  request: DrillRequest;
  sources: PvcSources | undefined;
  endpointCa: EndpointCa | undefined;
  context: BuildContext;
}

/** The Job as the archive's plugin has to see it to add its sidecar. Not to be created before {@link isolateDrillJob}. */
export function buildDrillRecoveryJob({ request, endpointCa, context }: DrillJobInput): Job {
  const ca = endpointCaParts(endpointCa);
  // In a file, because Kubernetes would expand `$$` and `$(NAME)` in SQL that is an argument or a variable.
  const fieldRef = { fieldPath: `metadata.annotations['${annotations.drillInput}']` };
  return buildJob(request.cluster, 1, context, {
    role: request.snapshot ? "snapshot-recovery" : "full-recovery",
    command: ["drill", "--input=/drill/input.json", ...walFlags(request.cluster)],
    env: ca.env,
    volumes: [...ca.volumes, { name: "drill", downwardAPI: { items: [{ path: "input.json", fieldRef }] } }],
    mounts: [...ca.mounts, { name: "drill", mountPath: "/drill", readOnly: true }],
  });
}

/** Gives the Job its own name, labels, volumes and limits, so that nothing takes it for a part of the cluster. */
export function isolateDrillJob(job: Job, input: DrillJobInput): Job {
  const { drill, request } = input;
  const { metadata = {}, spec = { containers: [] } } = job.spec?.template ?? {};
  const { name = "", namespace = "", uid = "" } = drill.metadata;
  const own = { ...Object.fromEntries(Object.entries(metadata.labels ?? {}).filter(isForeignLabel)), ...input.labels };
  const limits = request.cluster.spec.resources?.limits ?? {};
  const pod = present<PodSpec>({
    ...spec,
    hostname: undefined,
    affinity: buildAffinity(request.cluster),
    volumes: spec.volumes?.map((it) => throwawayVolume(it, input)),
    initContainers: spec.initContainers?.map((it) => withLimits(it, limits)),
    containers: spec.containers.map((it) => withLimits(it, limits)),
    // Nobody sets this condition, so no Service that selects an inherited label sends traffic here.
    readinessGates: [{ conditionType: "cnpg-ts.dev/neverReady" }],
  });
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      name: input.name,
      namespace,
      labels: own,
      annotations: input.annotations,
      ownerReferences: [{ apiVersion: ownApiVersion, kind: "RestoreDrill", name, uid, controller: true }],
    },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: drillTimeoutSeconds(drill) + drillGraceSeconds,
      ttlSecondsAfterFinished: retentionSeconds,
      template: {
        metadata: {
          labels: own,
          annotations: { ...metadata.annotations, [annotations.drillInput]: JSON.stringify(request) },
        },
        spec: pod,
      },
    },
  };
}

/** Inherited labels stay: workload identity and network policies depend on them. */
function isForeignLabel([key]: [string, string]): boolean {
  return !/^(cnpg\.io|app\.kubernetes\.io)\//.test(key) && key !== labels.legacyRole;
}

/** A generic ephemeral volume is created for one pod and deleted with it, and never binds to an existing claim. */
function throwawayVolume(volume: Volume, { request, context, sources, labels: own }: DrillJobInput): Volume {
  const claims = buildPvcs(request.cluster, 1, context, sources);
  const spec = claims.find((it) => it.metadata.name === volume.persistentVolumeClaim?.claimName)?.spec;
  return spec ? { name: volume.name, ephemeral: { volumeClaimTemplate: { metadata: { labels: own }, spec } } } : volume;
}

/** A sidecar without limits gets those of the instance, and a request, which would otherwise default to the limit. */
function withLimits(container: Container, wanted: Record<string, string | number>): Container {
  const [requests, limits] = [{ ...container.resources?.requests }, { ...container.resources?.limits }];
  for (const [name, small] of Object.entries({ cpu: "1m", memory: "128Mi" })) {
    if (limits[name] !== undefined) continue;
    requests[name] ??= small;
    limits[name] = largest([wanted[name], requests[name]]);
  }
  return { ...container, resources: { ...container.resources, requests, limits } };
}
