import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import { compareQuantities } from "../../api/quantity.ts";
import { checkSchedule } from "./cron-syntax.ts";
import { type FieldIssue, forbidden, invalid } from "./field-issue.ts";
import { when } from "./rule.ts";

/** The instance manager and a PostgreSQL server have to fit. */
const leastMemory = "256Mi";

/** What the CRD's own rules cannot tell. There is no webhook for this kind: the operator reports these in the status. */
export function validateRestoreDrill({ spec }: RestoreDrill): FieldIssue[] {
  const problem = checkSchedule(spec.schedule);
  const { requests = {}, limits = {}, claims = [] } = spec.resources ?? {};
  return [
    ...when(problem !== null, invalid("spec.schedule", spec.schedule, problem ?? "")),
    ...when(
      compareQuantities(limits["memory"] ?? leastMemory, leastMemory) === -1,
      invalid("spec.resources.limits.memory", limits["memory"], `a drill needs at least ${leastMemory}`),
    ),
    ...when(
      claims.length > 0,
      forbidden("spec.resources.claims", "a drill's pod has no resourceClaims to refer to. Remove the field"),
    ),
    ...Object.entries(requests).flatMap(([name, amount]) =>
      when(
        compareQuantities(amount, limits[name] ?? amount) === 1,
        invalid(`spec.resources.requests.${name}`, amount, `must not exceed the limit of ${limits[name]}`),
      ),
    ),
  ];
}
