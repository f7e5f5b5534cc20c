import { pgbouncerName } from "../../api/pooler.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Files } from "../../ports/files.ts";
import type { KubeApi } from "../../ports/kube-api.ts";
import type { Logger } from "../../ports/logger.ts";
import type { Processes } from "../../ports/processes.ts";
import type { SqlRawConnector, SqlRawSession } from "../../ports/sql-session.ts";
import type { PoolerSettings } from "./settings.ts";

/** What every part of a pooler's manager works with. */
export interface PoolerContext {
  settings: PoolerSettings;
  kube: KubeApi;
  sql: SqlRawConnector;
  files: Files;
  processes: Processes;
  clock: Clock;
  logger: Logger;
  /** Records a Warning event on the Pooler. */
  warn(reason: string, message: string): void;
}

/** Runs commands in PgBouncer's admin console, which lets its own system user in on the Unix socket. */
export async function withConsole<T>(
  { sql, settings }: PoolerContext,
  signal: AbortSignal,
  work: (session: SqlRawSession) => Promise<T>,
): Promise<T> {
  const place = { host: settings.socketDir, port: settings.listenPort };
  const session = await sql.connect(
    { ...place, user: pgbouncerName, database: pgbouncerName, applicationName: "cnpg-pooler-manager" },
    signal,
  );
  try {
    return await work(session);
  } finally {
    await session.close();
  }
}
