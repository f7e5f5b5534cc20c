import type { ProgramResources } from "../base/program-resources.ts";
import { compileSecurity, type ProgramSecurity } from "../base/program-security.ts";
import type { InstallationGitOps } from "../install/gitops.ts";
import { type ImageSource, imageName } from "../install/images.ts";
import { checkNamespace, type InstallationChecks } from "../install/option-checks.ts";
import type { ProgramPodOptions } from "../install/program-deployment.ts";

export interface OperatorOptions extends ImageSource, ProgramPodOptions, InstallationGitOps, InstallationChecks {
  /** Image of the operator. @default - `cnpg-ts` in `registry`, else localhost/cnpg-ts:dev */
  readonly image?: string;
  /**
   * Image that instance pods copy their instance manager from; a change replaces every pod. Name CloudNativePG's to take its
   * clusters over without a restart. @default - the operator's own image
   */
  readonly instanceManagerImage?: string;
  /** @default IfNotPresent */
  readonly imagePullPolicy?: string;
  /** Namespace of the operator. @default cnpg-system */
  readonly namespace?: string;
  /** Writes the Namespace; turn it off when something else owns it. @default true */
  readonly createNamespace?: boolean;
  /** Number of operator pods; one is active, the others stand by. @default 1 */
  readonly replicas?: number;
  /** Settings of the operator by name, for example `INHERITED_LABELS`; one replaces a built-in value of the same name. */
  readonly settings?: Readonly<Record<string, string>>;
  /** error, warning, info, debug or trace. @default info */
  readonly logLevel?: string;
  /** Clusters that are reconciled side by side. @default 10 */
  readonly maxConcurrentReconciles?: number;
  /** Serves profiles of the operator on port 6060 of its pod, to whoever reaches it. @default false */
  readonly profiler?: boolean;
  /** Writes a PodMonitor for the operator's metrics, with these labels; needs the Prometheus operator's CRD. @default false */
  readonly podMonitor?: boolean | { readonly labels?: Readonly<Record<string, string>> };
  /** Writes the webhook configurations. Without them the operator still checks each object before it acts. @default true */
  readonly webhooks?: boolean;
  /** Writes the custom resource definitions. @default true */
  readonly crds?: boolean;
  readonly security?: ProgramSecurity;
  /** @default requests 100m CPU and 100Mi memory, limits 1 CPU and 512Mi */
  readonly resources?: ProgramResources;
}

/** Options with nothing left open. */
export interface CompiledOperatorOptions {
  readonly image: string;
  readonly instanceManagerImage: string;
  readonly imagePullPolicy: string;
  readonly namespace: string;
  readonly replicas: number;
  readonly settings: Readonly<Record<string, string>>;
  readonly logLevel: string;
  readonly maxConcurrentReconciles: number;
  readonly profiler: boolean;
  readonly podMonitor: { readonly labels?: Readonly<Record<string, string>> } | undefined;
  readonly pod: ProgramPodOptions;
  readonly webhooks: boolean;
  readonly crds: boolean;
  readonly security: Required<ProgramSecurity>;
  readonly resources: ProgramResources;
}

/** Fills in the defaults and refuses what can't work, naming the option. */
export function compileOperatorOptions(options: OperatorOptions): CompiledOperatorOptions {
  const replicas = options.replicas ?? 1;
  if (!Number.isInteger(replicas) || replicas < 0) {
    throw new Error(`operator option "replicas" is ${replicas}: give a whole number of at least 0`);
  }
  const concurrency = options.maxConcurrentReconciles ?? 10;
  if (!Number.isInteger(concurrency) || concurrency < 1) {
    throw new Error(`operator option "maxConcurrentReconciles" is ${concurrency}: give a whole number of at least 1`);
  }
  const image = options.image ?? imageName("cnpg-ts", options);
  return {
    image,
    instanceManagerImage: options.instanceManagerImage ?? image,
    imagePullPolicy: options.imagePullPolicy ?? "IfNotPresent",
    namespace: checkNamespace("operator", options.namespace),
    replicas,
    settings: options.settings ?? {},
    logLevel: options.logLevel ?? "info",
    maxConcurrentReconciles: concurrency,
    profiler: options.profiler ?? false,
    podMonitor: options.podMonitor === true ? {} : options.podMonitor || undefined,
    pod: options,
    webhooks: options.webhooks ?? true,
    crds: options.crds ?? true,
    security: compileSecurity(options.security),
    resources: options.resources ?? {
      requests: { cpu: "100m", memory: "100Mi" },
      limits: { cpu: "1", memory: "512Mi" },
    },
  };
}
