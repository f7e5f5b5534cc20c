// The annotation that lets volumes grow by themselves.

import type { Cluster } from "./generated/cluster.ts";
import { isObject, parseObject } from "./json-object.ts";
import { annotations } from "./labels.ts";
import { parseBytes } from "./quantity.ts";

/** A kind of volume, named as in the annotation. */
export type VolumeKey = "storage" | "walStorage" | `tablespaces.${string}`;

export interface GrowthPolicy {
  thresholdPercent: number;
  step: { percent: number } | { bytes: number };
  maxBytes: number;
}

export interface VolumeGrowth {
  /** A section with an error has no policy; the others still apply. */
  policies: ReadonlyMap<VolumeKey, GrowthPolicy>;
  /** Each names its field and the remedy. */
  errors: readonly string[];
}

type Storage = Cluster["spec"]["storage"];

const example = '{"storage":{"threshold":80,"step":"25%","max":"100Gi"}}';
const mebibyte = 2 ** 20;

/** Whether the Cluster has the annotation at all. */
export function wantsVolumeGrowth(cluster: Cluster): boolean {
  return cluster.metadata.annotations?.[annotations.volumeGrowth] !== undefined;
}

export function volumeKey(volume: { role: string; tablespace?: string }): VolumeKey {
  if (volume.role === "PG_TABLESPACE") return `tablespaces.${volume.tablespace}`;
  return volume.role === "PG_WAL" ? "walStorage" : "storage";
}

/** Never throws, whatever the annotation holds. */
export function parseVolumeGrowth(cluster: Cluster): VolumeGrowth {
  const policies = new Map<VolumeKey, GrowthPolicy>();
  const text = cluster.metadata.annotations?.[annotations.volumeGrowth];
  if (text === undefined) return { policies, errors: [] };
  const settings = parseObject(text);
  if (!settings) return { policies, errors: [`must be a JSON object. Write it like ${example}`] };
  const { storage, walStorage, tablespaces = {}, ...unknown } = settings;
  const errors = Object.keys(unknown).map(
    (key) => `${key}: there is no such section. Use storage, walStorage or tablespaces`,
  );
  const read = (key: VolumeKey, section: unknown, volume: Storage) => {
    if (section === undefined) return;
    const policy = parsePolicy(key, section, volume);
    if (typeof policy === "string") errors.push(policy);
    else policies.set(key, policy);
  };
  const { spec } = cluster;
  read("storage", storage, spec.storage ?? {});
  read("walStorage", walStorage, spec.walStorage);
  if (!isObject(tablespaces)) errors.push('tablespaces: must be an object by name, like {"archive":{"max":"1Ti"}}');
  for (const [name, section] of Object.entries(isObject(tablespaces) ? tablespaces : {}))
    read(`tablespaces.${name}`, section, spec.tablespaces?.find((it) => it.name === name)?.storage);
  return { policies, errors };
}

function parsePolicy(key: VolumeKey, section: unknown, volume: Storage): GrowthPolicy | string {
  if (!volume) return `${key}: the Cluster has no such volume. Add it to the spec, or remove this section`;
  if (!isObject(section)) return `${key}: must be an object, like {"max":"100Gi"}`;
  if (volume.resizeInUseVolumes === false)
    return `${key}: the spec sets resizeInUseVolumes to false for this volume. Remove one of the two`;
  const { threshold = 80, step: given = "25%", max, ...unknown } = section;
  const [other] = Object.keys(unknown);
  if (other !== undefined) return `${key}.${other}: there is no such option. Use threshold, step or max`;
  if (typeof threshold !== "number" || threshold < 1 || threshold > 99)
    return `${key}.threshold: must be a percentage from 1 to 99. Write a number, like 80`;
  const step = parseStep(given);
  if (!step)
    return `${key}.step: must be a percentage from 1% to 1000%, or a size of at least 1Mi. Write "25%" or "10Gi"`;
  const maxBytes = parseSize(max);
  if (maxBytes === undefined) return `${key}.max: must be a size of at least 1Mi. Write it like "100Gi"`;
  return { thresholdPercent: threshold, step, maxBytes };
}

function parseStep(value: unknown): GrowthPolicy["step"] | undefined {
  const percent = typeof value === "string" ? Number(/^(\d+(?:\.\d+)?)%$/.exec(value)?.[1]) : Number.NaN;
  if (percent >= 1 && percent <= 1000) return { percent };
  const bytes = parseSize(value);
  return bytes === undefined ? undefined : { bytes };
}

function parseSize(value: unknown): number | undefined {
  const bytes = typeof value === "string" ? parseBytes(value) : undefined;
  return bytes !== undefined && bytes >= mebibyte && Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** What the operator remembers on a PVC that may grow. */
export interface ResizeNote {
  /** The PVC's capacity and its file system's size, as they were last seen together. */
  capacityBytes?: number;
  filesystemBytes?: number;
  /** When it was last asked to grow, RFC 3339. */
  requestedAt?: string;
  /** Why the API server refused that request. */
  refusal?: string;
}

export function parseResizeNote(volume: { metadata: { annotations?: Record<string, string> } }): ResizeNote {
  return parseObject(volume.metadata.annotations?.[annotations.resize]) ?? {};
}
