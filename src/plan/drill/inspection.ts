// What a drill's throwaway server runs with, and how its answers are judged.
import type { DrillCheck } from "../../api/restore-drill.ts";

const mebibyte = 1024 * 1024;

/** Keeps the restored database from doing anything on its own. Its preloaded libraries stay, because its data may need them. */
export function drillServerSettings(memoryBytes: number): Record<string, string> {
  const share = (part: number): string => `${Math.min(Math.floor(memoryBytes / part / mebibyte), 2_000_000)}MB`;
  return {
    listen_addresses: "",
    archive_mode: "off",
    archive_cleanup_command: "",
    recovery_end_command: "",
    synchronous_standby_names: "",
    // No worker of an extension or a subscription can start. A hot standby would insist on as many slots as its primary.
    hot_standby: "off",
    max_worker_processes: "0",
    max_logical_replication_workers: "0",
    max_wal_senders: "0",
    autovacuum: "off",
    // The source's sizes are for another machine.
    huge_pages: "off",
    shared_buffers: share(4),
    wal_buffers: "-1",
    maintenance_work_mem: share(8),
    work_mem: "4MB",
    // Damage must not be passed over.
    ignore_checksum_failure: "off",
    ignore_invalid_pages: "off",
    zero_damaged_pages: "off",
  };
}

/** Overrides what ALTER DATABASE and ALTER ROLE have set for the source's sessions, and turns its event triggers off. */
export function drillAdminSettings(major: number): Record<string, string> {
  return {
    default_transaction_read_only: "off",
    session_replication_role: "replica",
    statement_timeout: "0",
    lock_timeout: "0",
    idle_session_timeout: "0",
    ...(major >= 17 ? { transaction_timeout: "0" } : {}),
  };
}

/** Text of a FATAL or PANIC record, in PostgreSQL's own format or in ours. */
export function parseFatal(line: string): string | undefined {
  if (!/FATAL|PANIC/.test(line)) return undefined;
  const text = /"error_severity":"(?:FATAL|PANIC)".*?"message":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1];
  const message = text === undefined ? /\b(?:FATAL|PANIC): +(.*)/.exec(line)?.[1] : (JSON.parse(`"${text}"`) as string);
  // A refused connection is no cause, and a failed restore_command is explained by the recovery itself.
  return /^(the database system is|could not restore file)/.test(message ?? "") ? undefined : message;
}

const booleanType = 16;

/** Why the answer fails the check; `undefined` when it passes. */
export function judgeCheck(
  { expect }: Pick<DrillCheck, "expect">,
  { columns, rows }: { columns: readonly { typeId: number }[]; rows: readonly (readonly (string | null)[])[] },
): string | undefined {
  const isBoolean = (at: number): boolean => columns[at]?.typeId === booleanType;
  const text = (value: string | null, at: number): string | null =>
    isBoolean(at) && value !== null ? String(value === "t") : value;
  const show = (value: string | null): string => (value === null ? "NULL" : JSON.stringify(value.slice(0, 100)));
  if (expect === undefined) {
    if (!columns.some((_, at) => isBoolean(at))) return undefined;
    if (rows.length === 0) return "expected true, got no rows";
    const wrong = rows.flatMap((row) => row.filter((value, at) => isBoolean(at) && value !== "t"));
    return wrong.length === 0 ? undefined : `expected true, got ${wrong[0] === null ? "NULL" : "false"}`;
  }
  if (rows.length !== 1 || columns.length !== 1)
    return `expected one value, got ${rows.length} rows of ${columns.length} columns`;
  const value = rows[0]?.[0] ?? null;
  return value === expect || text(value, 0) === expect
    ? undefined
    : `expected ${show(expect)}, got ${show(text(value, 0))}`;
}
