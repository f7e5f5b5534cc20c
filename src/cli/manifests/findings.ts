import { buildSamplePod } from "../../build/sample-pod.ts";
import { checkObjects, type Finding, formatFinding } from "../../schema/check-objects.ts";
import { apiVersionOf, isCrdKind } from "../../schema/crd/index.ts";
import { describeObject, type Manifest, ownKind, type SourceManifest } from "./manifest.ts";

export interface LocatedFinding extends Finding {
  /** `file:line`. */
  location: string;
  object: string;
}

/** The checks of synth, each finding with the line of its field. */
export function checkManifests(manifests: readonly SourceManifest[], strict = false): LocatedFinding[] {
  const objects = manifests.map((it) => it.object);
  const findings = checkObjects(objects, { strict, buildPod: buildSamplePod });
  const reported = new Set(findings.map((it) => it.index));
  findings.push(...objects.flatMap((object, index) => (reported.has(index) ? [] : mistypedGroup(object, index))));
  return findings
    .sort((a, b) => a.index - b.index)
    .map((finding) => {
      const { object, locate } = manifests[finding.index] as SourceManifest;
      // An unquoted on or off is a boolean to kubectl, which surprises whoever copies from postgresql.conf.
      const hint = /must be string, not (boolean|integer|number)$/.test(finding.message) ? ". Put it in quotes" : "";
      return {
        ...finding,
        message: finding.message + hint,
        location: locate(finding.path),
        object: describeObject(object),
      };
    });
}

/** Such an object would pass unchecked, as one of another operator. */
function mistypedGroup(object: Manifest, index: number): Finding[] {
  const { apiVersion, kind } = object;
  if (!isCrdKind(kind) || ownKind(object) || !/cnpg|^v1$/i.test(apiVersion)) return [];
  return [
    {
      index,
      severity: "error",
      path: "apiVersion",
      message: `${kind} is not in ${apiVersion}. Write "${apiVersionOf(kind)}"`,
    },
  ];
}

export function formatLocated(finding: LocatedFinding): string {
  return `${finding.location}: ${finding.severity}: ${finding.object}: ${formatFinding(finding)}`;
}
