import { roles } from "../../api/constants.ts";
import { pauseChannel, pauseSessions } from "../../api/pooler-pause.ts";
import type { StopStep } from "../../plan/instance/shutdown.ts";
import { planPauseRequest } from "../../plan/pooler/pause.ts";
import type { SqlSession } from "../../ports/sql-session.ts";
import { within } from "../../runtime/within.ts";
import type { InstanceContext } from "../instance-context.ts";
import { withSession } from "../local-sql.ts";

const drainPollMs = 10;
const sessionPollMs = 250;

/** Our own sessions end with the shutdown, and those of standbys are short. */
const clientSessions = `
  SELECT coalesce(host(client_addr), '') AS address, application_name = $1 AS "isPooler",
         coalesce(extract(epoch FROM clock_timestamp() - xact_start), 0)::float8 * 1000 AS "transactionMs"
    FROM pg_stat_activity
   WHERE backend_type = 'client backend' AND usename <> $2
     AND NOT (client_addr IS NULL AND application_name LIKE 'cnpg%')`;

/** The primary's side of a pause of the poolers, for one stop. Nothing here can fail the stop. */
export class PoolerPause {
  readonly #context: InstanceContext;
  readonly #drainMs: number;
  readonly #cancel = new AbortController();
  readonly #ready = Promise.withResolvers<void>();
  readonly #signalled = Promise.withResolvers<void>();

  constructor(context: InstanceContext, drainMs: number) {
    this.#context = context;
    this.#drainMs = drainMs;
  }

  /** Resolves when the shutdown may begin: the poolers have paused, will do so later, or their time is up. */
  async prepare(first: StopStep): Promise<void> {
    const { clock, logger } = this.#context;
    const { signal } = this.#cancel;
    withSession(this.#context, "postgres", (session) => this.#run(session, first), { signal })
      .catch((error: unknown) => {
        if (!signal.aborted) logger.warning("Could not pause the poolers", { error });
      })
      .finally(() => this.#ready.resolve());
    // The second is for a server that does not answer; a slow pooler is given up sooner.
    await within(clock, this.#drainMs + 1_000, this.#ready.promise, undefined);
  }

  /** The postmaster has been told to stop and accepts no connection, so poolers cannot take it for its successor. */
  signalled(): void {
    this.#signalled.resolve();
  }

  /** The stop has become urgent, or is over. */
  cancel(): void {
    this.#cancel.abort();
    this.#ready.resolve();
    this.#signalled.resolve();
  }

  async #run(session: SqlSession, { mode, limitMs = 0 }: StopStep): Promise<void> {
    const { clock, logger } = this.#context;
    const decide = async () => {
      const rows = await session.query<{ address: string; isPooler: boolean; transactionMs: number }>(clientSessions, [
        pauseSessions.pooler,
        roles.replication,
      ]);
      return planPauseRequest(rows, { isSmart: mode === "smart", drainMs: this.#drainMs });
    };
    let decision = await decide();
    if (decision === "later") {
      logger.info("Poolers are paused once the other sessions have ended");
      await session.query(`SET application_name = '${pauseSessions.announced}'`);
      this.#ready.resolve();
      const latestMs = clock.monotonicMs() + limitMs - this.#drainMs;
      while (decision === "later" && clock.monotonicMs() < latestMs) {
        await clock.sleep(sessionPollMs, this.#cancel.signal);
        decision = await decide();
      }
    }
    if (decision === "never") return;
    await this.#request(session);
    this.#ready.resolve();
    await this.#signalled.promise;
  }

  async #request(session: SqlSession): Promise<void> {
    const { clock, logger } = this.#context;
    const beganMs = clock.monotonicMs();
    const unpaused = "FROM pg_stat_activity WHERE application_name = $1";
    logger.info("Pausing the poolers");
    await session.query(`SET application_name = '${pauseSessions.requested}'`);
    await session.query(`NOTIFY ${pauseChannel}`);
    while ((await session.query(`SELECT 1 ${unpaused}`, [pauseSessions.pooler])).length > 0) {
      if (clock.monotonicMs() - beganMs >= this.#drainMs) {
        // A smart shutdown would wait for the session of a pod that is unreachable.
        const ended = `SELECT host(client_addr) AS address, pg_terminate_backend(pid) ${unpaused}`;
        const pods = (await session.query(ended, [pauseSessions.pooler])).map((it) => it["address"]);
        logger.warning("Some poolers have not finished their transactions in time; stopping anyway", { pods });
        return;
      }
      await clock.sleep(drainPollMs, this.#cancel.signal);
    }
    logger.info("The poolers are paused", { tookMs: Math.round(clock.monotonicMs() - beganMs) });
  }
}
