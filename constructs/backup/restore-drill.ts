import type { Construct } from "constructs";
import type { RestoreDrill as RestoreDrillObject } from "../../src/api/generated/restoredrill.ts";
import { ownApiVersion } from "../../src/api/restore-drill.ts";
import { CustomResource, type ResourceProps } from "../base/custom-resource.ts";
import { type Schedule, withScheduleText } from "../base/values.ts";

/** The whole `spec` of a RestoreDrill, as the API has it. */
export type RestoreDrillSpec = RestoreDrillObject["spec"];

export interface RestoreDrillProps extends ResourceProps {
  /** The object's `spec`; `schedule` may be a cdk8s `Cron`. */
  readonly spec: Omit<RestoreDrillSpec, "schedule"> & { schedule: Schedule };
}

/** Restores a cluster's latest backup into a throwaway instance on a schedule, and checks it. */
export class RestoreDrill extends CustomResource {
  constructor(scope: Construct, id: string, props: RestoreDrillProps) {
    super(scope, id, props, { apiVersion: ownApiVersion, kind: "RestoreDrill", spec: withScheduleText(props.spec) });
  }
}
