import type { Pooler } from "../../api/generated/pooler.ts";
import { isKubeError, type Store } from "../../ports/kube-api.ts";
import { backoffDelayMs } from "../../runtime/backoff.ts";
import { SqlError } from "../../sql/sql-error.ts";
import { Alarm } from "../lease/alarm.ts";
import type { LogOutput } from "../log/logging.ts";
import { metricsContentType } from "../metrics/collector.ts";
import { createRemoteServer } from "../web/remote-server.ts";
import { type Applied, PoolerConfiguration } from "./configuration.ts";
import { type PoolerContext, withConsole } from "./context.ts";
import { createPoolerCollector } from "./metrics.ts";
import { PauseSwitch } from "./pause-switch.ts";
import { startPgbouncer } from "./pgbouncer.ts";
import { PrimaryWatch } from "./primary-watch.ts";

/** Secrets are read again after this time even when the Pooler's status shows no change. */
const resyncMs = 300_000;
const retry = { baseMs: 200, maxMs: 30_000 } as const;
/** Services go on sending new clients to a terminating pod for a moment. */
const lingerMs = 2_000;

/** Runs PgBouncer for one Pooler until it exits or `stop` aborts; gives the exit code. */
export async function runPooler(
  context: PoolerContext,
  poolers: Store<Pooler>,
  output: LogOutput,
  stop: AbortSignal,
): Promise<number> {
  const { settings, clock, logger, files } = context;
  const end = new AbortController();
  const configuration = new PoolerConfiguration(context);
  const pauseSwitch = new PauseSwitch(context);
  const collect = createPoolerCollector(context);
  const metrics = createRemoteServer(
    async (_request, url) =>
      url.pathname === "/metrics" ? { status: 200, body: await collect(), contentType: metricsContentType } : undefined,
    { tls: settings.metricsTls },
  );
  const first = Promise.withResolvers<Applied | undefined>();
  const stopped = new Promise<undefined>((resolve) => stop.addEventListener("abort", () => resolve(undefined)));
  let watch: PrimaryWatch | undefined;
  for (const folder of [`${settings.scratch}/tmp`, settings.socketDir]) await files.makeDirectory(folder);
  // Before anything that can fail or wait: a pause does not depend on the rest of the spec.
  const followPause = () => pauseSwitch.set("user", poolers.get(settings)?.spec.pgbouncer.paused ?? false);
  poolers.subscribe(({ type }) => (type === "deleted" ? undefined : followPause()));
  followPause();
  const following = followPooler(context, poolers, end.signal, async (pooler) => {
    try {
      await configuration.refresh(pooler, end.signal);
    } finally {
      const { applied } = configuration;
      if (applied) {
        metrics.setCertificate(applied.credentials.clientTls);
        if (watch && configuration.reloadNeeded) await withConsole(context, end.signal, (it) => it.query("RELOAD"));
        configuration.reloadNeeded = false;
        watch?.follow(applied);
        first.resolve(applied);
      }
    }
  });
  try {
    const applied = stop.aborted ? undefined : await Promise.race([first.promise, stopped]);
    if (!applied) return 0;
    const pgbouncer = startPgbouncer(context, output);
    watch = new PrimaryWatch(context, pauseSwitch, applied);
    const loops = Promise.all([following, pauseSwitch.run(end.signal), watch.run(end.signal)]);
    await metrics.listen(settings.metricsPort);
    await Promise.race([pgbouncer.exited, loops, stopped.then(() => clock.sleep(lingerMs))]);
    end.abort();
    pgbouncer.shutDown();
    const code = await pgbouncer.exited;
    logger.info("PgBouncer has exited", { code });
    return code;
  } finally {
    end.abort();
    await metrics.close();
  }
}

/** Calls `apply` for each change of the Pooler, and again until it succeeds. */
async function followPooler(
  context: PoolerContext,
  poolers: Store<Pooler>,
  signal: AbortSignal,
  apply: (pooler: Pooler) => Promise<void>,
): Promise<void> {
  const alarm = new Alarm(context.clock);
  poolers.subscribe(() => alarm.wake());
  let failures = 0;
  let reported: string | undefined;
  while (!signal.aborted) {
    const pooler = poolers.get(context.settings);
    try {
      if (pooler?.status?.secrets) await apply(pooler);
      failures = 0;
      reported = undefined;
    } catch (error) {
      if (signal.aborted) return;
      failures += 1;
      const message = error instanceof Error ? error.message : String(error);
      // A Secret may not be in the Role yet, or PgBouncer not up. The operator reports a Secret that is missing.
      const passes = isKubeError(error) || error instanceof SqlError;
      if (passes) context.logger.warning("Could not apply the configuration yet", { error });
      else if (message !== reported) context.warn("ConfigurationRejected", message);
      reported = message;
    }
    await alarm.sleep(failures > 0 ? backoffDelayMs(failures, retry) : resyncMs, signal);
  }
}
