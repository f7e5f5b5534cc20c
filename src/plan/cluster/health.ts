import {
  type HealthProblem,
  type HealthWarning,
  healthConditionType,
  healthProblems,
} from "../../api/health-conditions.ts";
import { annotations } from "../../api/labels.ts";
import { phases } from "../../api/phases.ts";
import { type ClusterCondition, findCondition, withCondition, withoutCondition } from "./conditions.ts";
import { lookAgain, type Pass, recordEvent, setPhase } from "./pass.ts";

/** Reason of a condition whose problem may still pass by itself. */
const suspected = "Suspected";

/** Sets a problem's condition, or removes it when there are no messages. One event follows once it has lasted `graceMs`. */
export function reportHealth(
  pass: Pass,
  problem: HealthProblem | HealthWarning,
  messages: readonly string[],
  graceMs = 0,
): void {
  const type = healthConditionType(problem);
  if (messages.length === 0) {
    pass.status = withoutCondition(pass.status, type);
    return;
  }
  const before = findCondition(pass.status, type);
  const ageMs = before ? Math.max(0, pass.now.getTime() - Date.parse(before.lastTransitionTime)) : 0;
  const reason = ageMs < graceMs ? suspected : problem;
  // Each status write triggers a reconcile, so an error text that keeps changing is not followed during the grace period.
  const message = reason === suspected && before ? before.message : [...messages].sort().join(". ");
  if (reason === suspected) lookAgain(pass, graceMs - ageMs);
  else if (before?.reason !== reason) recordEvent(pass, "Warning", problem, message);
  pass.status = withCondition(pass.status, { type, status: "True", reason, message }, pass.now);
}

/** The condition of a problem that has outlasted its grace period. */
export function confirmedProblem(pass: Pass, problem: HealthProblem): ClusterCondition | undefined {
  const condition = findCondition(pass.status, healthConditionType(problem));
  return condition?.reason === problem ? condition : undefined;
}

/** Shows the first confirmed problem in the phase instead of calling the cluster healthy; false when there is none. */
export function showProblemInPhase(pass: Pass): boolean {
  const condition = healthProblems.map((it) => confirmedProblem(pass, it)).find((it) => it !== undefined);
  if (!condition) return false;
  const isUpgrade = condition.reason.startsWith("MajorUpgrade");
  // Hibernation begins in a healthy cluster, which this one is on its old version.
  if (isUpgrade && pass.cluster.metadata.annotations?.[annotations.hibernation] === "on") return false;
  const phase = condition.reason === "ConfigurationRejected" ? phases.invalid : phases.waitingForInstances;
  setPhase(pass, isUpgrade ? phases.upgradeDelayed : phase, condition.message);
  lookAgain(pass, 5_000);
  return true;
}

export function recloneHint(instance: string): string {
  return `To clone it again: kubectl annotate pod ${instance} ${annotations.unrecoverable}=true`;
}
