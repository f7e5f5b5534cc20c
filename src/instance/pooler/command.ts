import { hostname } from "node:os";
import { poolerIdentity } from "../../api/pooler.ts";
import { createEventSink } from "../../kube/event-sink.ts";
import { resources } from "../../kube/resources.ts";
import { createStore } from "../../kube/store.ts";
import { createFiles } from "../../process/files.ts";
import { createProcesses } from "../../process/processes.ts";
import { runUntilSignal } from "../../runtime/shutdown.ts";
import { systemClock as clock } from "../../runtime/system-clock.ts";
import { createSqlConnector } from "../../sql/pg-connector.ts";
import { connectKube } from "../kube/connect.ts";
import { createLogOutput, type LogFlags } from "../log/logging.ts";
import { runPooler } from "./run.ts";
import { compilePoolerSettings, type PoolerFlags } from "./settings.ts";

/** `pgbouncer run`; gives the exit code. */
export async function poolerCommand(flags: PoolerFlags & LogFlags): Promise<number> {
  const settings = compilePoolerSettings(flags, process.env);
  const { namespace, name } = settings;
  const output = createLogOutput(flags, undefined);
  const logger = output.logger.child({ logger: "pgbouncer-manager" });
  const main = async (stop: AbortSignal): Promise<void> => {
    logger.info("Starting the PgBouncer manager", { pooler: name });
    const kube = await connectKube(clock, settings.environment);
    const fieldSelector = `metadata.name=${name}`;
    const poolers = createStore(kube, resources.poolers, { logger, clock, namespace, fieldSelector });
    const events = createEventSink(kube, { component: "pgbouncer-manager", instance: hostname(), clock, logger });
    const warn = (reason: string, message: string): void => {
      logger.warning(message, { reason });
      const pooler = poolers.get({ namespace, name });
      if (pooler) events.record({ ...poolerIdentity(pooler), namespace }, { type: "Warning", reason, message });
    };
    const adapters = { sql: createSqlConnector(), files: createFiles(), processes: createProcesses() };
    void poolers.run(stop);
    const code = await runPooler({ ...adapters, settings, kube, clock, logger, warn }, poolers, output, stop);
    if (code !== 0) throw new Error(`PgBouncer exited with code ${code}`);
  };
  const code = await runUntilSignal(main, { logger });
  output.flush();
  return code;
}
