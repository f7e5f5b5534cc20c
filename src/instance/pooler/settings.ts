import { existsSync } from "node:fs";
import { paths, ports } from "../../api/constants.ts";
import type { Pooler } from "../../api/generated/pooler.ts";
import { childNames } from "../../api/names.ts";
import { poolerType, serviceVariable } from "../../api/pooler.ts";
import type { PgbouncerPlaces } from "../../postgres/pgbouncer-conf.ts";
import { childEnvironment } from "../../process/child-environment.ts";
import { portOf, required } from "../settings.ts";

/** Flags of `pgbouncer run`; a flag that is not given falls back to the environment. */
export interface PoolerFlags {
  poolerName?: string;
  namespace?: string;
  metricsPortTls?: boolean;
}

export interface PoolerSettings {
  name: string;
  namespace: string;
  program: string;
  scratch: string;
  configFolder: string;
  socketDir: string;
  listenPort: number;
  metricsPort: number;
  metricsTls: boolean;
  environment: Readonly<Record<string, string>>;
}

/** Where CloudNativePG's images, and then Debian, have the program. */
const programs: readonly string[] = ["/usr/bin/pgbouncer", "/usr/sbin/pgbouncer"];

/** `CNPG_TS_*` variables move what tests on a plain host cannot have at its usual place. */
export function compilePoolerSettings(flags: PoolerFlags, given: NodeJS.ProcessEnv): PoolerSettings {
  const environment = childEnvironment(given);
  const scratch = environment["CNPG_TS_ROOT"] || paths.scratch;
  return {
    name: required(flags.poolerName ?? environment["POOLER_NAME"], "--pooler-name", "POOLER_NAME"),
    namespace: required(flags.namespace ?? environment["NAMESPACE"], "--namespace", "NAMESPACE"),
    program: environment["CNPG_TS_PGBOUNCER"] || (programs.find(existsSync) ?? "pgbouncer"),
    scratch,
    configFolder: `${scratch}/configs`,
    socketDir: `${scratch}/run`,
    listenPort: portOf(environment["CNPG_TS_POOLER_PORT"], ports.postgres),
    metricsPort: portOf(environment["CNPG_TS_METRICS_PORT"], ports.poolerMetrics),
    metricsTls: flags.metricsPortTls ?? environment["METRICS_PORT_TLS"] === "true",
    environment,
  };
}

export function placesOf(settings: PoolerSettings, pooler: Pooler): PgbouncerPlaces {
  const { configFolder: folder, socketDir, listenPort, environment } = settings;
  const type = poolerType(pooler);
  const host = environment[serviceVariable(type)] || childNames(pooler.spec.cluster.name)[type];
  return { folder, socketDir, listenPort, host, port: portOf(environment["CNPG_TS_PRIMARY_PORT"], ports.postgres) };
}
