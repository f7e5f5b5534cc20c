// The webhooks' refusals and the warnings, by kind.
import type { Backup } from "../../api/generated/backup.ts";
import type { Cluster } from "../../api/generated/cluster.ts";
import type { ClusterImageCatalog } from "../../api/generated/clusterimagecatalog.ts";
import type { Database } from "../../api/generated/database.ts";
import type { DatabaseRole } from "../../api/generated/databaserole.ts";
import type { FailoverQuorum } from "../../api/generated/failoverquorum.ts";
import type { ImageCatalog } from "../../api/generated/imagecatalog.ts";
import type { ObjectStore } from "../../api/generated/objectstore.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import type { Publication } from "../../api/generated/publication.ts";
import type { RestoreDrill } from "../../api/generated/restoredrill.ts";
import type { ScheduledBackup } from "../../api/generated/scheduledbackup.ts";
import type { Subscription } from "../../api/generated/subscription.ts";
import { annotations } from "../../api/labels.ts";
import type { Advice } from "../admission/advice.ts";
import { archiveAdvice } from "../admission/archive-advice.ts";
import { methodAdvice, scheduleAdvice } from "../admission/backup-advice.ts";
import { destinationAdvice } from "../admission/destination-advice.ts";
import { fieldCause } from "../admission/field-issue.ts";
import {
  type AdmissionSettings,
  applyDefaults,
  databaseWarnings,
  type FieldIssue,
  poolerWarnings,
  validateBackup,
  validateClusterCreate,
  validateDatabase,
  validateMadeBackups,
  validateObjectStore,
  validatePooler,
  validateScheduledBackup,
} from "../admission/index.ts";
import { noEffectAdvice, objectStoreNoEffectAdvice } from "../admission/no-effect-advice.ts";
import { validateRestoreDrill } from "../admission/restore-drill.ts";
import { generalWarnings, validationWarnings } from "../admission/warnings.ts";
import { type CheckOptions, type Problem, refusal, warning } from "./finding.ts";
import { admissionHint } from "./hints.ts";
import { parameterAdvice } from "./parameters.ts";
import { sizeAdvice } from "./sizes.ts";

/** An object of one of our kinds. */
export type OwnObject =
  | Backup
  | Cluster
  | ClusterImageCatalog
  | Database
  | DatabaseRole
  | FailoverQuorum
  | ImageCatalog
  | ObjectStore
  | Pooler
  | Publication
  | RestoreDrill
  | ScheduledBackup
  | Subscription;

/** The settings of an operator that nobody configured; no rule below depends on which image is the default. */
const settings: AdmissionSettings = {
  defaultPostgresImage: "localhost/postgresql:18",
  monitoringQueriesConfigMap: "",
  monitoringQueriesSecret: "",
  includePlugins: [],
};

/** Checks an object that has its kind's shape. A field that is refused gets no warning on top. */
export function checkKind(object: OwnObject, options: CheckOptions): Problem[] {
  const problems = admissionIssues(object, options).map((issue) => toProblem(issue));
  const advice = adviceFor(object).filter(
    ({ path, rule }) => rule === "five-field-schedule" || !problems.some((problem) => problem.path === path),
  );
  return [...problems, ...advice.map(warning)];
}

function toProblem(issue: FieldIssue): Problem {
  const hint = admissionHint(issue);
  const { message } = fieldCause(issue);
  // A test operation compares values that depend on how the operator is configured.
  const isUnsure =
    issue.path.endsWith(annotations.podPatch) && /apply cleanly/.test(message) && /"test"/.test(String(issue.value));
  if (isUnsure) return warning({ rule: "pod-patch", path: issue.path, message });
  return refusal(issue.path, hint ? `${message.replace(/\.$/, "")}${hint}` : message);
}

function admissionIssues(object: OwnObject, { buildPod }: CheckOptions): FieldIssue[] {
  switch (object.kind) {
    case "Cluster": {
      const cluster = applyDefaults(object, { mode: "preserve", settings });
      return validateClusterCreate(cluster, { settings, mayExist: true, ...(buildPod && { buildPod }) });
    }
    case "Backup":
      return validateBackup(object, { volumeSnapshots: true });
    case "ScheduledBackup":
      return [...validateScheduledBackup(object, { volumeSnapshots: true }), ...validateMadeBackups(object)];
    case "Database":
      return validateDatabase(object);
    case "ObjectStore":
      return validateObjectStore(object);
    case "Pooler":
      return validatePooler(object);
    case "RestoreDrill":
      return validateRestoreDrill(object);
    default:
      return [];
  }
}

function adviceFor(object: OwnObject): Advice[] {
  switch (object.kind) {
    case "Cluster":
      return [
        ...generalWarnings(object).map(fromWebhook),
        ...archiveAdvice(object),
        ...noEffectAdvice(object),
        ...parameterAdvice(object),
        ...sizeAdvice(object),
      ];
    case "Backup":
      return [...validationWarnings(object).map(fromWebhook), ...methodAdvice(object.spec)];
    case "ScheduledBackup":
      return [
        ...validationWarnings(object).map(fromWebhook),
        ...scheduleAdvice(object.spec.schedule),
        ...methodAdvice(object.spec),
      ];
    case "Database":
      return databaseWarnings(object).map(fromWebhook);
    case "ObjectStore":
      return [
        ...destinationAdvice("spec.configuration", object.spec.configuration),
        ...objectStoreNoEffectAdvice(object),
      ];
    case "Pooler":
      return poolerWarnings(object).map(fromWebhook);
    default:
      return [];
  }
}

/** A webhook's warning is a sentence, most often with the field as its subject. */
function fromWebhook(text: string): Advice {
  const [, path = "", message = text] = /^(spec\S*) (?!and )(.*)$/.exec(text) ?? [];
  return { rule: "admission", path, message };
}
