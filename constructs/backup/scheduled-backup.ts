import type { Construct } from "constructs";
import { cnpgApiVersion } from "../../src/api/constants.ts";
import type { ScheduledBackup as ScheduledBackupObject } from "../../src/api/generated/scheduledbackup.ts";
import { CustomResource, type ResourceProps } from "../base/custom-resource.ts";
import { type Schedule, withScheduleText } from "../base/values.ts";

/** The whole `spec` of a ScheduledBackup, as the API has it. */
export type ScheduledBackupSpec = ScheduledBackupObject["spec"];

export interface ScheduledBackupProps<When extends Schedule = string> extends ResourceProps {
  /** The object's `spec`; `schedule` may be a cdk8s `Cron`. */
  readonly spec: Omit<ScheduledBackupSpec, "schedule"> & { schedule: When };
}

/** Backups by schedule; the schedule has six fields, seconds first. */
export class ScheduledBackup extends CustomResource {
  constructor(scope: Construct, id: string, props: ScheduledBackupProps<Schedule>) {
    const spec = withScheduleText(props.spec);
    super(scope, id, props, { apiVersion: cnpgApiVersion, kind: "ScheduledBackup", spec });
  }
}
