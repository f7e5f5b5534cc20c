import { dirname } from "node:path";
import { exitCodeDataDamaged, exitCodeVolumeLost } from "../../api/constants.ts";
import type { ControlData } from "../../postgres/control-data.ts";
import { damageRecordPath, readDamageRecord, writeDamageRecord } from "../data/damage-record.ts";
import type { InstanceContext } from "../instance-context.ts";
import { querySource } from "./source-server.ts";

/** Why a data directory must not be rewound, served or promoted; the exit code reports it to the operator. */
export async function findUnusableData(
  context: InstanceContext,
  { lostVolumesOnly = false } = {},
): Promise<{ reason: string; exitCode: number } | undefined> {
  const lost = await findLostVolume(context);
  if (lost !== undefined) {
    // A former primary may hold transactions that nobody else has, so it is not deleted by default.
    const exitCode = (await context.data.role()) === "standby" ? exitCodeVolumeLost : exitCodeDataDamaged;
    return { reason: `${lost} is missing from its volume`, exitCode };
  }
  const damage = lostVolumesOnly ? undefined : await readDamageRecord(context);
  if (damage === undefined) return undefined;
  return { reason: `${damage} (recorded in ${damageRecordPath(context)})`, exitCode: exitCodeDataDamaged };
}

/** A directory that PGDATA links to and that its mounted volume lacks. Nothing links to a volume that was only just added. */
async function findLostVolume({ files, paths }: InstanceContext): Promise<string | undefined> {
  const tablespaces = `${paths.pgData}/pg_tblspc`;
  const links = [paths.pgWal, ...(await files.list(tablespaces)).map((oid) => `${tablespaces}/${oid}`)];
  for (const link of links) {
    const target = await files.readLink(link);
    if (target?.startsWith("/") && (await files.exists(dirname(target))) && !(await files.exists(target)))
      return target;
  }
  return undefined;
}

/** Databases in the default tablespace, except those whose DROP was interrupted. */
const databasesSql =
  "SELECT oid::text, datname::text FROM pg_catalog.pg_database WHERE dattablespace = 1663 AND datconnlimit <> -2";

/**
 * Records damage and throws if a former primary has lost a database that the new one has. Crash recovery would recreate the
 * lost files with only their recently changed pages, and pg_rewind would take those files for complete.
 */
export async function checkDatabasesPresent(
  context: InstanceContext,
  control: ControlData,
  signal: AbortSignal,
): Promise<void> {
  const { files, paths, settings } = context;
  const nextOid = Number(control.fields.get("Latest checkpoint's NextOID") ?? 0);
  const source = { host: settings.primaryHost, port: settings.primaryPort, signal };
  for (const { oid, datname } of await querySource(context, source, databasesSql)) {
    const wasCreatedLater = Number(oid) >= nextOid;
    if (wasCreatedLater || (await files.exists(`${paths.pgData}/base/${oid}/PG_VERSION`))) continue;
    const damage = `the files of database ${JSON.stringify(datname)} are missing from base/${oid}`;
    await writeDamageRecord(context, damage);
    throw new Error(damage);
  }
}
