// The cause and the remedy of everything that is wrong with a cluster.
import { backupPhases, isBackupDone } from "../../api/backup-phases.ts";
import { type HealthProblem, healthConditionType, healthProblems } from "../../api/health-conditions.ts";
import { annotations } from "../../api/labels.ts";
import { phases } from "../../api/phases.ts";
import { archiveConditionType, reportedGaps } from "../../plan/backup/archive-condition.ts";
import { findCondition } from "../../plan/cluster/conditions.ts";
import type { PolledInstance } from "../../plan/cluster/observed.ts";
import { crashingContainer, isStoppedByFullDisk, startProblem } from "../../plan/cluster/pods.ts";
import { formatBytes, plural } from "../terminal.ts";
import type { DrillReport } from "./drills.ts";
import type { ClusterReport, InstanceReport, StatusFacts } from "./report.ts";

export interface Problem {
  /** Only an error makes the cluster unhealthy. */
  severity: "error" | "warning";
  cause: string;
  remedy: string;
}

const error = (cause: string, remedy: string): Problem => ({ severity: "error", cause, remedy });
const warning = (cause: string, remedy: string): Problem => ({ severity: "warning", cause, remedy });

/** Conditions with this prefix exist only while their problem lasts. */
const ownConditions = "cnpg-ts.dev/";

/** Ten default WAL segments. */
const lagWarningBytes = 160 * 1024 * 1024;
const backlogWarningFiles = 32;

/** Errors first. */
export function findProblems(facts: StatusFacts, report: ClusterReport): Problem[] {
  const all = [
    ...phaseProblems(facts, report),
    ...conditionProblems(facts, report),
    ...facts.instances.flatMap((it, at) => instanceProblem(it, report.instances[at] as InstanceReport, report) ?? []),
    ...archiveProblems(facts, report),
    ...report.drills.flatMap((it) => drillProblems(it, report)),
  ];
  return [...all.filter((it) => it.severity === "error"), ...all.filter((it) => it.severity === "warning")];
}

function phaseProblems({ cluster }: StatusFacts, { name, namespace, instances }: ClusterReport): Problem[] {
  const { phase, phaseReason, conditions = [] } = cluster.status ?? {};
  const annotated = cluster.metadata.annotations ?? {};
  const annotate = `kubectl -n ${namespace} annotate cluster ${name}`;
  if (annotated[annotations.hibernation] === "on") {
    return [error("The cluster is hibernated", `To wake it: ${annotate} ${annotations.hibernation}-`)];
  }
  if (annotated[annotations.reconciliationLoop] === "disabled") {
    return [error("Reconciliation is disabled, failover included", `${annotate} ${annotations.reconciliationLoop}-`)];
  }
  if (!phase) return [error("The operator has not seen this cluster", "Check that it runs and watches this namespace")];
  if (phase === phases.healthy) {
    if (instances.length >= cluster.spec.instances) return [];
    const cause = `Only ${instances.length} of ${cluster.spec.instances} instances have a pod`;
    return [error(cause, "The operator recreates them. If it does not, check that it runs")];
  }
  // The phase then only repeats a condition, which has the better remedy.
  if (conditions.some((it) => it.message === phaseReason && it.type.startsWith(ownConditions))) return [];
  const events = `kubectl -n ${namespace} describe cluster ${name}`;
  const remedies: Record<string, string> = {
    [phases.waitingForUser]: `Switch over: cnpg-ts promote ${name} -n ${namespace}`,
    [phases.notEnoughDisk]: "Raise spec.storage.size or spec.walStorage.size, and fix archiving if it is failing",
    [phases.invalid]: "Correct the named fields; cnpg-ts validate shows them with their line",
    [phases.imageCatalogError]: "Correct spec.imageName, spec.imageCatalogRef or the catalog",
    [phases.cannotCreateObjects]: "Create, rename or remove the named object",
    [phases.unknownPlugin]: "Install the plugin in the operator's namespace, or remove it from spec.plugins",
    [phases.pluginFailure]: "Check the plugin's pod and log",
    [phases.statusExtractionError]: "Allow traffic from the operator to port 8000 of the pods",
    [phases.architectureMissing]: "Use an operator image for this architecture, or turn in-place updates off",
    [phases.unrecoverable]: `Keep the volumes, and read the log of the failed pod or Job: ${events}`,
  };
  const remedy = remedies[phase] ?? `This usually ends by itself. If it does not, see the events: ${events}`;
  return [error(phaseReason ? `${phase}: ${phaseReason}` : phase, remedy)];
}

const conditionRemedies: Partial<Record<HealthProblem, string>> = {
  FailoverBlocked: "Bring the primary back if you can: naming another primary loses transactions",
  DataDamaged: "Clone the instance again from a healthy primary, or restore a backup",
  StandbyStale: "Clone the standby again, unless the archive has the WAL that it needs",
  ConfigurationRejected: "Correct the named setting in spec.postgresql",
  InstanceCrashing: "Read the container's previous log, then correct the spec",
  InstanceUnresponsive: "Check the node, free connection slots, and traffic from the operator to port 8000",
  InstanceNotReady: "Check the failing probe",
  StandbyNotStreaming: "Read the standby's log; check network policies for port 5432",
  MajorUpgradeFailed: "Remove the cause and try again, or set the old image",
  MajorUpgradeBlocked: "Remove the cause, or set the old image",
};

function conditionProblems({ cluster }: StatusFacts, { name, namespace }: ClusterReport): Problem[] {
  const events = `See the events: kubectl -n ${namespace} describe cluster ${name}`;
  return (cluster.status?.conditions ?? [])
    .filter(({ type, status }) => type.startsWith(ownConditions) && status === "True")
    .map(({ type, reason, message }) => {
      const problem = healthProblems.find((it) => healthConditionType(it) === type);
      const remedy = (problem && conditionRemedies[problem]) ?? events;
      return (problem && reason !== "Suspected" ? error : warning)(message, remedy);
    });
}

function instanceProblem(polled: PolledInstance, it: InstanceReport, report: ClusterReport): Problem | undefined {
  const kubectl = `kubectl -n ${report.namespace}`;
  const describe = `${kubectl} describe pod ${it.name}`;
  const logs = `${kubectl} logs ${it.name}`;
  if (it.fenced) {
    const lift = `${kubectl} annotate cluster ${report.name} ${annotations.fencedInstances}-`;
    return error(`${it.name} is fenced, so PostgreSQL is stopped`, `Unless a cold backup is running: ${lift}`);
  }
  const stuck = startProblem(polled.pod);
  if (stuck) return error(stuck.message, `Correct the spec, or add what it needs: ${describe}`);
  if (isStoppedByFullDisk(polled.pod)) return error(`${it.name} has a full disk`, "Raise the size of its storage");
  const crashing = crashingContainer(polled.pod);
  if (crashing) return error(`Container ${crashing} of ${it.name} keeps crashing`, `${logs} -c ${crashing} --previous`);
  if (!it.ready) return error(`${it.name} is not ready${it.error ? `: ${it.error}` : ""}`, describe);
  if (polled.kind === "silent") {
    const access = "This needs RBAC for pods/proxy, and a route from the API server to port 8000 of the pod";
    const remedy = polled.reason.includes("pods/proxy") ? access : `${logs} -c postgres`;
    return warning(`${it.name} does not report its state: ${polled.reason}`, remedy);
  }
  if (it.role === "standby" && polled.status.isPrimary) {
    return error(`${it.name} runs as a primary, but ${report.primary} is the current one`, `${logs} -c postgres`);
  }
  if (it.replication === "not streaming") return error(`${it.name} is not streaming`, `${logs} -c postgres`);
  if (polled.status.replayPaused)
    return warning(`Replay is paused on ${it.name}`, "SELECT pg_wal_replay_resume() there");
  if ((it.lagBytes ?? 0) <= lagWarningBytes) return undefined;
  return warning(`${it.name} is ${formatBytes(it.lagBytes ?? 0)} behind`, "Check its disk, CPU and long queries");
}

function archiveProblems({ cluster }: StatusFacts, { name, namespace, archive, recovery }: ClusterReport): Problem[] {
  const message = (type: string) => findCondition(cluster.status ?? {}, type)?.message ?? "";
  const backUp = `Take a backup: cnpg-ts backup ${name} -n ${namespace}`;
  const problems: Problem[] = [];
  if (archive.state === "off") {
    const remedy = "Archive to an ObjectStore with spec.plugins";
    problems.push(warning("WAL is not archived, so there is no point-in-time recovery", remedy));
  } else if (archive.state === "failing") {
    const remedy = "Fix the store's address, credentials or serverName. WAL fills the primary's disk until then";
    problems.push(error(`WAL archiving is failing: ${message("ContinuousArchiving")}`, remedy));
  } else if ((archive.waitingFiles ?? 0) > backlogWarningFiles) {
    const cause = `${plural(archive.waitingFiles ?? 0, "WAL file")} wait to be archived`;
    problems.push(warning(cause, "Check the store's speed, or raise wal.maxParallel"));
  }
  const gaps = reportedGaps(cluster.status);
  if (gaps?.needsBackup) problems.push(error(message(archiveConditionType), backUp));
  else if (gaps?.files) problems.push(warning(message(archiveConditionType), "It ends when the older backups expire"));
  const last = recovery.backups.findLast((it) => isBackupDone(it.phase));
  if (last?.phase === backupPhases.failed && (last.at ?? "") >= (recovery.lastBackupAt ?? "")) {
    problems.push(error(`Backup ${last.name} failed: ${last.error ?? "no reason given"}`, `Fix the cause. ${backUp}`));
  } else if (archive.state !== "off" && !recovery.lastBackupAt) {
    problems.push(warning("There is no base backup, so the archive cannot be restored", backUp));
  }
  return problems;
}

function drillProblems(drill: DrillReport, { namespace, observedAt }: ClusterReport): Problem[] {
  const { name, phase, message, lastRun, deadline } = drill;
  const again = `kubectl -n ${namespace} annotate --overwrite restoredrill ${name} ${annotations.runRequest}="$(date)"`;
  const problems: Problem[] = [];
  if (lastRun?.result === "Failed") {
    const cause = `Restore drill ${name} failed (${lastRun.reason}): ${lastRun.message}`;
    problems.push(error(cause, `Fix the cause, then run it again: ${again}`));
  }
  if (phase === "Waiting") {
    problems.push(warning(`Restore drill ${name} cannot start: ${message}`, "It runs as soon as that is fixed"));
  } else if (!phase || (deadline && deadline < observedAt)) {
    const cause = `Restore drill ${name} ${phase ? "is overdue" : "has no status"}`;
    problems.push(warning(cause, "Check that the operator runs and has RBAC for restoredrills.cnpg-ts.dev"));
  }
  return problems;
}
