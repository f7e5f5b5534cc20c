/** Problems reported as a Cluster condition, present only while the problem lasts, and as a Warning event of that name. */
export const healthProblems = [
  "FailoverBlocked",
  "MultiplePrimaries",
  "DataDamaged",
  "StandbyStale",
  "ConfigurationRejected",
  "InstanceCrashing",
  "InstanceUnresponsive",
  "InstanceNotReady",
  "StandbyNotStreaming",
  "MajorUpgradeFailed",
  "MajorUpgradeBlocked",
] as const;

export type HealthProblem = (typeof healthProblems)[number];

/** Risks that are reported in the same way, while the cluster still counts as healthy. */
export const healthWarnings = [
  "PeersUnreachable",
  "VolumeGrowthInvalid",
  "VolumeGrowthBlocked",
  "VolumeAtMaximum",
] as const;

export type HealthWarning = (typeof healthWarnings)[number];

export function healthConditionType(problem: HealthProblem | HealthWarning): string {
  return `cnpg-ts.dev/${problem}`;
}
