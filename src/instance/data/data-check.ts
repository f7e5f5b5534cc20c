import { roles } from "../../api/constants.ts";
import { describeDataDamage, isLastingDamage } from "../../plan/instance/data-damage.ts";
import type { InstanceContext } from "../instance-context.ts";
import type { LocalSql } from "../local-sql.ts";
import { clearDamageRecord, writeDamageRecord } from "./damage-record.ts";

/** Well within the kubelet's patience with a probe. */
const connectLimitMs = 2_000;

/**
 * Opens a session like a client's. The ones that we keep have all they need in memory and go on when the files below are gone,
 * while the server answers every new client with an error; to somebody who only knocks it still seems to be well.
 */
export async function lookForDataDamage(context: InstanceContext): Promise<string | undefined> {
  const { sql, paths, settings, state, logger } = context;
  const before = state.dataDamage;
  try {
    const session = await sql.connect({
      host: paths.socketDir,
      port: settings.postgresPort,
      user: roles.superuser,
      database: "postgres",
      applicationName: "cnpg-instance-manager",
      connectTimeoutMs: connectLimitMs,
    });
    state.dataDamage = undefined;
    await session.close();
    await clearDamageRecord(context);
  } catch (error) {
    // What says nothing about the files is no reason to think otherwise than before.
    const damage = describeDataDamage(error ?? {});
    if (damage !== undefined) state.dataDamage = damage;
    if (damage !== undefined && isLastingDamage(error ?? {})) {
      await writeDamageRecord(context, damage).catch((cause) =>
        logger.warning("Could not record the damage on the volume", { error: cause }),
      );
    }
  }
  if (state.dataDamage !== undefined && before === undefined) {
    logger.error("PostgreSQL lets nobody in, as files of its data folder are gone or cannot be read", {
      pgdata: paths.pgData,
      reason: state.dataDamage,
    });
  }
  return state.dataDamage;
}

/** 1663 is the default tablespace; a connection limit of -2 marks a database that is being dropped. */
const missingDatabasesSql = `
  SELECT datname::text AS name FROM pg_catalog.pg_database
   WHERE datconnlimit <> -2 AND (pg_catalog.pg_stat_file(
     CASE dattablespace WHEN 1663 THEN 'base' ELSE format('pg_tblspc/%s/PG_%s_%s', dattablespace,
       current_setting('server_version_num')::int / 10000, (pg_catalog.pg_control_system()).catalog_version_no)
     END || '/' || oid || '/PG_VERSION', true)).size IS NULL
   ORDER BY 1`;

/** Databases that the catalog lists and whose directory is gone or emptied. A failed check finds none. */
export async function findMissingDatabases(sql: Pick<LocalSql, "query">): Promise<string[]> {
  const ask = async () => (await sql.query(missingDatabasesSql).catch(() => [])).map((row) => String(row["name"]));
  const suspects = await ask();
  // A database that was dropped or moved during the first query is no longer listed so in the second.
  return suspects.length === 0 ? [] : (await ask()).filter((name) => suspects.includes(name));
}
