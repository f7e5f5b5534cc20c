import { pauseChannel, pauseSessions } from "../../api/pooler-pause.ts";
import type { PrimaryView } from "../../plan/pooler/pause.ts";
import type { SqlSession } from "../../ports/sql-session.ts";
import { authDatabase } from "../../postgres/pgbouncer-conf.ts";
import type { Applied } from "./configuration.ts";
import type { PoolerContext } from "./context.ts";
import { placesOf } from "./settings.ts";

/** The Service may still lead to a pod that is gone, which never answers. */
const connectLimitMs = 2_000;
const queryLimitMs = 3_000;

/** Every role sees these columns of other sessions, and only a superuser can open one as a superuser. */
const viewQuery = `
  WITH asking AS (
    SELECT a.pid, a.application_name FROM pg_stat_activity a JOIN pg_roles r ON r.oid = a.usesysid WHERE r.rolsuper
  )
  SELECT extract(epoch FROM pg_postmaster_start_time())::text AS started, pg_is_in_recovery() AS recovering,
         EXISTS (SELECT FROM asking WHERE application_name = $1) AS announced,
         (SELECT max(pid)::text FROM asking WHERE application_name = $2) AS request`;

/** Connects through the cluster's Service as the auth user, as PgBouncer itself does. */
export function connectToPrimary(
  { sql, settings }: PoolerContext,
  { pooler, credentials }: Applied,
  onActivity: () => void,
  signal: AbortSignal,
): Promise<SqlSession> {
  const { host, port } = placesOf(settings, pooler);
  const usesTls = pooler.spec.pgbouncer.parameters?.["server_tls_sslmode"] !== "disable";
  return sql.connect(
    {
      host,
      port,
      user: credentials.authUser,
      password: credentials.authPassword ?? "",
      database: authDatabase,
      applicationName: pauseSessions.probe,
      connectTimeoutMs: connectLimitMs,
      queryTimeoutMs: queryLimitMs,
      onActivity,
      ...(usesTls ? { tls: { ca: credentials.serverCa, ...credentials.serverTls } } : {}),
    },
    signal,
  );
}

export async function viewPrimary(session: SqlSession): Promise<PrimaryView> {
  const [row = {}] = await session.query(viewQuery, [pauseSessions.announced, pauseSessions.requested]);
  const startedAt = String(row["started"]);
  return {
    startedAt,
    isRecovering: row["recovering"] === true,
    isAnnounced: row["announced"] === true,
    request: row["request"] ? `${startedAt}/${row["request"]}` : undefined,
  };
}

/** From now on the primary waits for this session to close before a planned stop. */
export async function register(session: SqlSession): Promise<void> {
  await session.query(`LISTEN ${pauseChannel}; SET application_name = '${pauseSessions.pooler}'`);
}
