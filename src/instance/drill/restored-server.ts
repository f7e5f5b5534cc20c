// What a drill does in its promoted copy of the database.
import { roles } from "../../api/constants.ts";
import type { DrillCheck, DrillOutcome } from "../../api/restore-drill.ts";
import { present } from "../../build/present.ts";
import { drillAdminSettings, judgeCheck } from "../../plan/drill/inspection.ts";
import type { SqlRawSession, SqlTarget } from "../../ports/sql-session.ts";
import { quoteIdentifier, quoteLiteral } from "../../postgres/identifiers.ts";
import type { InstanceContext } from "../instance-context.ts";

/** Runs the user's checks. A superuser could reach files, programs and other servers even in a read-only transaction. */
export const checkRole = "cnpg_ts_drill";

type Target = Pick<SqlTarget, "user" | "database" | "parameters" | "statementTimeoutMs" | "queryTimeoutMs">;
type RecoveredPoint = Pick<DrillOutcome, "recoveredLSN" | "recoveredTime">;

async function withSession<T>(
  { sql, paths, settings }: InstanceContext,
  target: Target,
  work: (session: SqlRawSession) => Promise<T>,
): Promise<T> {
  const place = { host: paths.socketDir, port: settings.postgresPort, connectTimeoutMs: 60_000 };
  const session = await sql.connect({ ...place, applicationName: "cnpg-restore-drill", ...target });
  try {
    return await work(session);
  } finally {
    await session.close();
  }
}

async function asSuperuser<T>(
  context: InstanceContext,
  database: string,
  work: (session: SqlRawSession) => Promise<T>,
): Promise<T> {
  const parameters = drillAdminSettings(await context.data.major());
  return withSession(context, { user: roles.superuser, database, parameters }, work);
}

export async function readRecoveredPoint(context: InstanceContext): Promise<RecoveredPoint> {
  const { rows } = await asSuperuser(context, "postgres", (session) =>
    session.queryRaw(
      `SELECT coalesce(pg_last_wal_replay_lsn(), pg_current_wal_lsn()),
              to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')`,
    ),
  );
  const [lsn, time] = rows[0] ?? [];
  return present<RecoveredPoint>({ recoveredLSN: lsn ?? undefined, recoveredTime: time ?? undefined });
}

/** Opens every database to the checks, and gives their number. */
export function openDatabases(context: InstanceContext): Promise<number> {
  return asSuperuser(context, "postgres", async (session) => {
    await session.query(`CREATE ROLE ${checkRole} LOGIN BYPASSRLS IN ROLE pg_read_all_data, pg_monitor`);
    // A limit of -2 marks what an interrupted DROP DATABASE left.
    const databases = await session.query<{ datname: string }>(
      "SELECT datname FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2",
    );
    for (const name of databases.map(({ datname }) => quoteIdentifier(datname))) {
      await session.query(`ALTER DATABASE ${name} ALLOW_CONNECTIONS true CONNECTION LIMIT -1`);
      await session.query(`GRANT CONNECT ON DATABASE ${name} TO ${checkRole}`);
    }
    // Nobody would ever release their locks.
    const prepared = await session.query<{ gid: string; database: string }>(
      "SELECT gid, database FROM pg_prepared_xacts",
    );
    for (const { gid, database } of prepared) {
      await asSuperuser(context, database, (there) => there.query(`ROLLBACK PREPARED ${quoteLiteral(gid)}`));
    }
    return databases.length;
  });
}

/** Runs pg_amcheck on every database; gives its first findings when it fails. */
export async function runAmcheck(
  context: InstanceContext,
  isThorough: boolean,
): Promise<Pick<DrillOutcome, "reason" | "message"> | undefined> {
  const { processes, paths, settings, data } = context;
  const logger = context.logger.child({ logger: "pg_amcheck" });
  const args = [
    ...["--host", paths.socketDir, "--port", String(settings.postgresPort), "--username", roles.superuser],
    ...["--all", "--install-missing", "--no-password"],
    ...(isThorough ? ["--heapallindexed", "--parent-check"] : []),
  ];
  const options = Object.entries(drillAdminSettings(await data.major())).map(([name, value]) => `-c ${name}=${value}`);
  const first: string[] = [];
  const { code, signal } = await processes.run("pg_amcheck", args, {
    env: { ...settings.environment, PGOPTIONS: options.join(" ") },
    onLine(pipe, line) {
      logger.info(line, { pipe });
      if (first.length < 6) first.push(line.trim());
    },
  });
  if (code === 0) return undefined;
  const message = `pg_amcheck: ${first.join(" ") || `ended with ${code ?? signal}`}`;
  return { reason: code === 2 ? "CorruptionFound" : "AmcheckFailed", message };
}

/** Why a check fails; `undefined` when it passes. */
export async function runCheck(context: InstanceContext, check: DrillCheck): Promise<string | undefined> {
  const statementTimeoutMs = (check.timeoutSeconds ?? 60) * 1000;
  const target: Target = {
    user: checkRole,
    database: check.database,
    statementTimeoutMs,
    queryTimeoutMs: statementTimeoutMs + 10_000,
    parameters: { search_path: '"$user", public', default_transaction_read_only: "on" },
  };
  try {
    return await withSession(context, target, async (session) => {
      // After its first query a transaction cannot be made read-write.
      await session.query("BEGIN READ ONLY; SELECT 1");
      const answer = await session.queryRaw(check.query, []);
      return judgeCheck(check, answer);
    });
  } catch (error) {
    return error instanceof Error ? (error.cause instanceof Error ? error.cause : error).message : String(error);
  }
}
