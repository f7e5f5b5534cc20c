// A replica from volume snapshots is as old as they are. It stays unready until it streams: a Ready standby serves reads, and
// commits may wait for it.
import { dirname } from "node:path";
import { type Lsn, parseLsn } from "../../postgres/lsn.ts";
import type { InstanceContext } from "../instance-context.ts";
import type { LocalSql } from "../local-sql.ts";
import { identifyServer } from "../reconcile/source-server.ts";

/** Exists beside PGDATA until the replica has caught up once. */
export function catchUpMarker({ paths }: Pick<InstanceContext, "paths">): string {
  return `${dirname(paths.pgData)}/.cnpg-ts.catching-up`;
}

/** `latest_end_lsn` is null until the primary has really sent something. A delayed standby is not meant to replay it yet. */
const progressFacts = `
  SELECT pg_is_in_recovery() AS recovering,
         EXISTS (SELECT FROM pg_stat_wal_receiver WHERE latest_end_lsn IS NOT NULL) AS streams,
         CASE current_setting('recovery_min_apply_delay') WHEN '0' THEN pg_last_wal_replay_lsn()
              ELSE pg_last_wal_receive_lsn() END::text AS reached`;

export class CatchUp {
  readonly #context: InstanceContext;
  readonly #sql: Pick<LocalSql, "one">;
  #isOver = false;
  /** The primary's position when it first streamed: a moving target might never be reached under load. */
  #target: { primary: string | undefined; position: Lsn } | undefined;

  constructor(context: InstanceContext, sql: Pick<LocalSql, "one">) {
    this.#context = context;
    this.#sql = sql;
  }

  /** Why the instance is not ready yet; `undefined` for good once it has caught up. */
  async check(): Promise<string | undefined> {
    if (this.#isOver) return undefined;
    const { files, state, settings } = this.#context;
    const marker = catchUpMarker(this.#context);
    if (await files.exists(marker)) {
      const row = await this.#sql.one(progressFacts).catch(() => undefined);
      const target = row?.["streams"] === true ? await this.#findTarget() : undefined;
      const hasArrived = target !== undefined && (parseLsn(String(row?.["reached"])) ?? 0n) >= target;
      const leads = row?.["recovering"] === false || state.cluster?.status?.currentPrimary === settings.podName;
      if (!hasArrived && !leads)
        return `the replica is catching up from volume snapshots, now at ${row?.["reached"] ?? "an unknown LSN"}`;
      await files.remove(marker);
    }
    this.#isOver = true;
    return undefined;
  }

  /** Asks the primary, because the stream of an earlier timeline announces only the end of that timeline. */
  async #findTarget(): Promise<Lsn | undefined> {
    const { state, settings } = this.#context;
    const primary = state.cluster?.status?.currentPrimary;
    if (!this.#target || this.#target.primary !== primary) {
      const source = { host: settings.primaryHost, port: settings.primaryPort };
      const position = (await identifyServer(this.#context, source).catch(() => undefined))?.position;
      this.#target = position === undefined ? undefined : { primary, position };
    }
    return this.#target?.position;
  }
}
