/** What can go wrong. Each class has to come up in the seeds of a run, or the run says nothing about it. */
export const faultClasses = [
  "two instances are partitioned",
  "an instance is partitioned from the API server",
  "an instance is partitioned from the operator",
  "the operator is partitioned from the API server",
  "an instance manager is frozen",
  "a machine is frozen, within its Lease",
  "a machine is frozen past its Lease",
  "clock rates differ by the assumed maximum",
  "clock rates differ by more than is assumed",
  "responses are lost or delayed",
  "PostgreSQL or its manager crashes",
  "a node crashes",
  "a read is stale",
  "status writes are lost",
  "the lease is deleted",
  "a standby has no pod",
  "some launchers kill instead of suspending, as in the first release",
] as const;

export type FaultClass = (typeof faultClasses)[number];

/** The class of a line that is cut. */
export function lineClass(a: string, b: string): FaultClass {
  const ends = [a, b];
  if (ends.includes("op")) {
    return ends.includes("api")
      ? "the operator is partitioned from the API server"
      : "an instance is partitioned from the operator";
  }
  return ends.includes("api") ? "an instance is partitioned from the API server" : "two instances are partitioned";
}
