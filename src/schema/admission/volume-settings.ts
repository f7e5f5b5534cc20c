import type { Cluster } from "../../api/generated/cluster.ts";
import { annotations } from "../../api/labels.ts";
import { parseTimeoutSeconds } from "../../api/snapshot-replica.ts";
import { parseVolumeGrowth } from "../../api/volume-growth.ts";
import { type FieldIssue, invalid } from "./field-issue.ts";
import { when } from "./rule.ts";

/**
 * Our annotations about volumes. Their errors are refused when they are written, but never hold back a cluster that has them:
 * the operator does without the setting.
 */
export function checkVolumeSettings(cluster: Cluster): FieldIssue[] {
  const given = cluster.metadata.annotations ?? {};
  const issue = (key: string, message: string) => invalid(`metadata.annotations.${key}`, given[key], message);
  const use = given[annotations.snapshotReplicas];
  const timeout = given[annotations.snapshotReplicaTimeoutSeconds];
  return [
    ...parseVolumeGrowth(cluster).errors.map((message) => issue(annotations.volumeGrowth, message)),
    ...when(
      use !== undefined && use !== "enabled" && use !== "disabled",
      issue(annotations.snapshotReplicas, 'write "enabled" or "disabled"'),
    ),
    ...when(
      timeout !== undefined && parseTimeoutSeconds(timeout) === undefined,
      issue(annotations.snapshotReplicaTimeoutSeconds, 'write a positive number of seconds, like "900"'),
    ),
  ];
}
