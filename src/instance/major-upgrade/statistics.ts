// pg_upgrade carries no planner statistics over before version 18, and no extended ones from then on.

import { dirname } from "node:path";
import { roles } from "../../api/constants.ts";
import type { InstanceContext } from "../instance-context.ts";
import { withSession } from "../local-sql.ts";

function markerPath({ paths }: InstanceContext): string {
  return `${dirname(paths.pgData)}/.cnpg-ts.analyze`;
}

export async function requestStatistics(context: InstanceContext): Promise<void> {
  await context.files.writeAtomic(markerPath(context), "", 0o600);
}

const retryMs = 300_000;

/** Collects the missing statistics in the background, while the upgraded primary serves. */
export class UpgradeStatistics {
  readonly #context: InstanceContext;
  #dueAtMs = 0;

  constructor(context: InstanceContext) {
    this.#context = context;
  }

  /** Call while this instance is a running primary. */
  follow(): void {
    const { clock, logger } = this.#context;
    if (clock.monotonicMs() < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    this.#analyze().catch((error: unknown) => {
      logger.warning("Could not collect statistics after the major upgrade; it is tried again", { error });
      this.#dueAtMs = clock.monotonicMs() + retryMs;
    });
  }

  async #analyze(): Promise<void> {
    const { files, processes, paths, settings, data, localSessions, logger } = this.#context;
    const marker = markerPath(this.#context);
    if (!(await files.exists(marker))) return;
    // The old version's archive takes no base backup of this system before it holds a segment of it.
    await withSession(this.#context, "postgres", (session) => session.query("SELECT pg_catalog.pg_switch_wal()"));
    const args = [
      ...["--host", paths.socketDir, "--port", String(settings.postgresPort), "--username", roles.superuser],
      ...["--all", "--analyze-in-stages", ...((await data.major()) >= 18 ? ["--missing-stats-only"] : [])],
    ];
    // There is no synchronous standby yet.
    const env = { ...settings.environment, PGOPTIONS: "-c synchronous_commit=local -c statement_timeout=0" };
    // A smart shutdown would wait for its session.
    const stop = new AbortController();
    const session = { close: async () => stop.abort() };
    localSessions.add(session);
    const { code, signal, stderr } = await processes
      .run("vacuumdb", args, { env, signal: stop.signal })
      .finally(() => localSessions.delete(session));
    if (code !== 0) throw new Error(`vacuumdb failed (${code ?? signal}): ${stderr.trim()}`);
    await files.remove(marker);
    logger.info("Collected statistics after the major upgrade");
  }
}
