// What pg_upgrade does not check of the old cluster.
import { archivesWal } from "../../plan/instance/inherited-wal.ts";
import { withSession } from "../local-sql.ts";
import { findProgram } from "../postmaster/postmaster.ts";
import { listByStatus } from "../wal/wal-folder.ts";
import { readCollationLibraries } from "./old-programs.ts";
import { type Conversion, oldData, withOldServer } from "./servers.ts";

/** The old WAL is deleted with the old data directory. Call before any server of the upgrade has run, as those write WAL too. */
export async function requireArchivedPrimary(conversion: Conversion): Promise<void> {
  const { context, cluster } = conversion;
  if ((await context.data.role()) !== "primary") throw new Error("the data directory is a standby's");
  if (!archivesWal(cluster)) return;
  if ((await oldData(conversion).control()).state !== "shut down") {
    throw new Error(
      "the primary did not shut down cleanly, so its last commits are not archived. Check spec.stopDelay",
    );
  }
  const [first, ...others] = await listByStatus(context, "ready");
  if (first === undefined) return;
  throw new Error(
    `${others.length + 1} WAL files, from ${first} on, are not archived. Wait until the condition ContinuousArchiving is True`,
  );
}

/** User indexes whose order comes from libc ($1) or ICU ($2). `datlocprovider` exists from version 15 on. */
const collatedIndexes = `
  SELECT DISTINCT i.indexrelid::regclass::text AS name
    FROM pg_index i
    JOIN pg_collation c ON c.oid = ANY (i.indcollation::oid[])
    JOIN pg_database d ON d.datname = current_database(),
    LATERAL (SELECT
      CASE c.collprovider WHEN 'd' THEN coalesce(to_jsonb(d) ->> 'datlocprovider', 'c') ELSE c.collprovider::text END AS provider,
      CASE c.collprovider WHEN 'd' THEN d.datcollate::text ELSE c.collcollate::text END AS locale) l
   WHERE i.indexrelid >= 16384
     AND (provider = 'c' AND $1::bool AND locale !~* '^(C|POSIX|C[.]utf-?8)$' OR provider = 'i' AND $2::bool)
   ORDER BY 1 LIMIT 3`;

/**
 * Leaves the old cluster cleanly shut down, and refuses one whose indexes would be corrupt in the new image: pg_upgrade keeps
 * their files, and another libc or ICU may sort differently.
 */
export async function checkOldCluster(conversion: Conversion): Promise<void> {
  const { context, old } = conversion;
  const postgres = findProgram("postgres", context.settings.environment["PATH"] ?? "");
  const now = await readCollationLibraries(context, postgres);
  const changed = (["libc", "icu"] as const).filter((it) => old.collation[it] !== now[it]);
  // The volume lock is held, so the file is a killed server's, and its PID may be anybody's by now.
  await context.files.remove(context.paths.postmasterPid);
  if (changed.length === 0 && (await oldData(conversion).control()).state === "shut down") return;
  const indexes = await withOldServer(conversion, () =>
    findCollatedIndexes(conversion, [changed.includes("libc"), changed.includes("icu")]),
  );
  if (indexes.length === 0) return;
  const changes = changed.map((it) => `${old.collation[it]} becomes ${now[it]}`).join(", ");
  throw new Error(
    `the new image may sort text differently (${changes}), which would corrupt indexes such as ${indexes.join(", ")}. ` +
      "Use an image of the same operating system release as the old one",
  );
}

async function findCollatedIndexes({ context }: Conversion, changed: readonly boolean[]): Promise<string[]> {
  const query = (database: string, text: string, values: readonly unknown[] = []) =>
    withSession(context, database, (session) => session.query(text, values), {
      unlimited: true,
      parameters: { search_path: "pg_catalog" },
    });
  const databases = "SELECT datname::text FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1";
  for (const { datname } of await query("template1", databases)) {
    const rows = await query(String(datname), collatedIndexes, changed);
    if (rows.length > 0) return rows.map(({ name }) => `${name} in database ${datname}`);
  }
  return [];
}
