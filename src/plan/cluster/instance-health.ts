import { exitCodeDataDamaged } from "../../api/constants.ts";
import { hasLostDatabases } from "./election.ts";
import { recloneHint, reportHealth } from "./health.ts";
import type { PolledInstance } from "./observed.ts";
import type { Pass } from "./pass.ts";
import { crashingContainer, hasExitedWith } from "./pods.ts";
import { snapshotNote } from "./replica-volumes.ts";

/** Restarts and instance manager upgrades end well within this time, in milliseconds. */
const graceMs = 30_000;

/** Reports instances that are damaged, keep crashing or fail their status call or a probe. */
export function reportInstanceHealth(pass: Pass, instances: readonly PolledInstance[]): void {
  const damaged: string[] = [];
  const unready: string[] = [];
  const crashing: string[] = [];
  const unresponsive: string[] = [];
  for (const instance of instances) {
    const { name, pod } = instance;
    // It is silent, then unready, for as long as it replays.
    if (snapshotNote(pass, name)) continue;
    const container = crashingContainer(pod);
    if (hasExitedWith(pod, exitCodeDataDamaged)) {
      damaged.push(`The data directory of ${name} is damaged; its log names the files. ${recloneHint(name)}`);
    } else if (instance.kind === "answered" && hasLostDatabases(instance)) {
      const databases = instance.status.cnpgTs?.missingDatabases?.map((it) => JSON.stringify(it)).join(", ");
      const first = name === pass.status.currentPrimary ? "Switch over to an intact standby first. " : "";
      damaged.push(`${name} has lost the files of database ${databases}. ${first}${recloneHint(name)}`);
    } else if (container) {
      crashing.push(
        `Container ${container} of ${name} keeps crashing: see kubectl logs ${name} -c ${container} --previous`,
      );
    } else if (instance.kind === "silent") {
      const why = instance.volumeFailure ? "a volume accepts no writes" : instance.reason;
      unresponsive.push(`${name} does not report its status and cannot be promoted: ${why}`);
    } else if (!instance.ready && !instance.status.mightBeUnavailable && !instance.status.isPgRewindRunning) {
      unready.push(`${name} runs but is not Ready: kubectl describe pod ${name} shows the probe that fails`);
    }
  }
  reportHealth(pass, "DataDamaged", damaged);
  reportHealth(pass, "InstanceCrashing", crashing, graceMs);
  reportHealth(pass, "InstanceUnresponsive", unresponsive, graceMs);
  reportHealth(pass, "InstanceNotReady", unready, graceMs);
}
