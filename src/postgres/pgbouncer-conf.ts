// The configuration files of PgBouncer.
import type { Pooler } from "../api/generated/pooler.ts";
import { pauseLimitMs } from "../api/pooler-pause.ts";

export interface KeyPair {
  cert: string;
  key: string;
}

/** What a pooler's Secrets hold. */
export interface PoolerCredentials {
  /** Who runs the auth query. */
  authUser: string;
  authPassword: string | undefined;
  /** Shown to PostgreSQL. */
  serverTls: KeyPair | undefined;
  serverCa: string;
  /** Shown to clients. */
  clientTls: KeyPair;
  clientCa: string;
}

export interface PgbouncerPlaces {
  folder: string;
  socketDir: string;
  listenPort: number;
  host: string;
  port: number;
}

export const pgbouncerIni = "pgbouncer.ini";
export const authDatabase = "postgres";

const defaultAuthQuery = "SELECT usename, passwd FROM public.user_search($1)";
const ignoredAtStartup: readonly string[] = ["extra_float_digits", "options"];

/** The files by their path below `places.folder`. Throws for text that the formats cannot hold. */
export function renderPgbouncerFiles(
  pooler: Pooler,
  credentials: PoolerCredentials,
  places: PgbouncerPlaces,
): Record<string, string> {
  const { serverTls, clientTls } = credentials;
  return {
    "server-tls/ca.crt": credentials.serverCa,
    ...(serverTls ? { "server-tls/tls.crt": serverTls.cert, "server-tls/tls.key": serverTls.key } : {}),
    "client-ca/ca.crt": credentials.clientCa,
    "client-tls/tls.crt": clientTls.cert,
    "client-tls/tls.key": clientTls.key,
    "userlist.txt": renderUserList(credentials),
    "pg_hba.conf": renderHba(pooler.spec.pgbouncer.pg_hba ?? []),
    [pgbouncerIni]: renderIni(pooler, credentials, places),
  };
}

function renderIni(pooler: Pooler, credentials: PoolerCredentials, places: PgbouncerPlaces): string {
  const { poolMode = "session", authQuery, parameters: given = {} } = pooler.spec.pgbouncer;
  const { folder } = places;
  if (/[\0\n\r]|^\s|\s$/.test(credentials.authUser)) {
    throw new Error(`the auth user ${JSON.stringify(credentials.authUser)} has a line break or a space at an end`);
  }
  const ignored = (given["ignore_startup_parameters"] ?? "").split(",").map((it) => it.trim());
  const parameters: Record<string, string> = {
    auth_type: "hba",
    client_tls_sslmode: "prefer",
    log_stats: "0",
    server_tls_sslmode: "verify-ca",
    // After one refused connection PgBouncer would otherwise turn clients away for 15 s, also past a pause.
    ...(pauseLimitMs(pooler) > 0 ? { server_login_retry: "1" } : {}),
    // Not admin_users: with auth_type=any or a trust rule, anyone could send PAUSE. The socket needs no entry.
    stats_users: "pgbouncer",
    auth_user: credentials.authUser,
    ...given,
    ignore_startup_parameters: [...new Set([...ignoredAtStartup, ...ignored])].filter(Boolean).join(","),
    pool_mode: poolMode,
    auth_query: authQuery || defaultAuthQuery,
    auth_dbname: authDatabase,
    auth_file: `${folder}/userlist.txt`,
    auth_hba_file: `${folder}/pg_hba.conf`,
    listen_addr: "*",
    listen_port: String(places.listenPort),
    unix_socket_dir: places.socketDir,
    client_tls_ca_file: `${folder}/client-ca/ca.crt`,
    client_tls_cert_file: `${folder}/client-tls/tls.crt`,
    client_tls_key_file: `${folder}/client-tls/tls.key`,
    server_tls_ca_file: `${folder}/server-tls/ca.crt`,
    ...(credentials.serverTls && {
      server_tls_cert_file: `${folder}/server-tls/tls.crt`,
      server_tls_key_file: `${folder}/server-tls/tls.key`,
    }),
  };
  const lines = Object.keys(parameters)
    .sort()
    .map((name) => {
      if (!/^[a-z0-9_]+$/.test(name)) throw new Error(`${JSON.stringify(name)} is not the name of a parameter`);
      const value = parameters[name] ?? "";
      return `${name} = ${oneLine(name.endsWith("_query") ? withoutSqlComments(value) : value)}`;
    });
  return ["[databases]", `* = host=${places.host} port=${places.port}`, "", "[pgbouncer]", ...lines, ""].join("\n");
}

/** A value reaches to the end of its line and has no escapes; a NUL would end the whole file. */
function oneLine(value: string): string {
  return value.replace(/[\0\n\r]+/g, " ").trim();
}

/** On one line, a `--` comment would swallow the rest of the statement. */
function withoutSqlComments(sql: string): string {
  const tokens = /\b[eE]'(?:\\.|[^'\\])*'|'[^']*'|"[^"]*"|\$([A-Za-z_]\w*|)\$.*?\$\1\$|\/\*.*?\*\/|--[^\n]*/gs;
  return sql.replace(tokens, (token) => (token.startsWith("--") ? "" : token));
}

/** Between its quotes a password may hold anything but NUL, also line breaks. */
function renderUserList({ authUser, authPassword }: PoolerCredentials): string {
  if (authPassword === undefined) return "";
  if (authPassword.includes("\0")) throw new Error("the password of the auth user has a NUL character");
  const quote = (text: string) => `"${text.replaceAll('"', '""')}"`;
  return `${quote(authUser)} ${quote(authPassword)}\n`;
}

/** As in a Cluster, an entry may hold several rules. A line that is a directive becomes a comment. */
function renderHba(entries: readonly string[]): string {
  const rules = entries
    .flatMap((entry) => entry.split(/[\n\r]+/))
    .map(oneLine)
    .map((line) => (/^"?(%|include)/.test(line) ? `# not a rule: ${line}` : line));
  const defaults = ["host all all 0.0.0.0/0 md5", "host all all ::/0 md5"];
  return ["local pgbouncer pgbouncer peer", ...rules, ...defaults, ""].join("\n");
}
