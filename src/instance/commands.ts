import { readFile, writeFile } from "node:fs/promises";
import type { Cluster } from "../api/generated/cluster.ts";
import { formatUpgradeReport } from "../api/major-upgrade.ts";
import type { DrillRequest } from "../api/restore-drill.ts";
import { parseRedoEnd } from "../plan/instance/recovery-end.ts";
import type { PostmasterHost } from "../ports/postmaster-host.ts";
import { DirectHost } from "../process/direct-host.ts";
import { createFiles } from "../process/files.ts";
import { openLauncherChannel } from "../process/launcher-channel.ts";
import { createProcesses } from "../process/processes.ts";
import { collectAtOnce, keepHeapSmall } from "../runtime/garbage-collection.ts";
import { profiled } from "../runtime/profiled.ts";
import { systemClock } from "../runtime/system-clock.ts";
import type { InitOptions } from "./bootstrap/init.ts";
import { withRecoveryReport } from "./bootstrap/report-recovery.ts";
import type { SnapshotOptions } from "./bootstrap/restore-snapshot.ts";
import { quitSidecars } from "./bootstrap/sidecars.ts";
import { writeTerminationMessage } from "./bootstrap/termination-message.ts";
import type { InstanceContext } from "./instance-context.ts";
import { createInstanceContext, waitForCluster } from "./kube/connect.ts";
import { createLogPipes } from "./log/log-pipes.ts";
import { createLogOutput, type LogFlags, type LogOutput } from "./log/logging.ts";
import { compileInstanceSettings, type InstanceFlags, type InstanceSettings } from "./settings.ts";

/** The postmaster's parent: the launcher when it handed over its channel, else this very process. */
function openHost(settings: InstanceSettings, output: LogOutput): PostmasterHost {
  const fd = settings.environment["CNPG_LAUNCHER_FD"];
  if (fd) return openLauncherChannel(Number(fd));
  const postgres = output.logger.child({ logger: "postgres" });
  return new DirectHost(
    (pipe, line) => postgres.info(line, { pipe }),
    (code) => process.exit(code),
  );
}

/** `instance run` */
export async function runCommand(flags: InstanceFlags & LogFlags): Promise<void> {
  const settings = compileInstanceSettings(flags, process.env);
  const output = createLogOutput(flags, settings.podName);
  const { runInstance } = await import("./run.ts");
  const { pprofPort: port } = settings;
  const logger = output.logger.child({ logger: "pprof" });
  // The original listens on all interfaces, where anyone in the cluster can slow an instance down.
  const profiler = port === undefined ? undefined : { host: "127.0.0.1", port, clock: systemClock, logger };
  await profiled(profiler, () => runInstance(settings, openHost(settings, output), output));
}

interface JobOptions {
  /** @default - read from the API server */
  cluster?: Cluster;
  /** Sees each record of PostgreSQL's log. */
  onLog?: (line: string) => void;
  messageLimit?: number | undefined;
}

/** Runs a bootstrap job: its PostgreSQL logs through the same pipes as an instance's. */
async function withJobContext(
  flags: InstanceFlags & LogFlags,
  work: (context: InstanceContext, cluster: Cluster) => Promise<void>,
  options: JobOptions = {},
): Promise<void> {
  const settings = compileInstanceSettings(flags, process.env);
  const output = createLogOutput(flags, settings.podName);
  const context = await createInstanceContext(settings, output.logger);
  const cluster = options.cluster ?? (await waitForCluster(context));
  context.state.cluster = cluster;
  await context.files.makeDirectory(context.paths.log, 0o700);
  await context.files.makeDirectory(context.paths.tmp);
  const stop = new AbortController();
  const pipes = createLogPipes({
    logDir: context.paths.log,
    logger: output.logger,
    write: (line, stream) => {
      context.state.redoEnd ??= parseRedoEnd(line);
      options.onLog?.(line);
      return output.writeLine(line, stream);
    },
    format: output.format,
    signal: stop.signal,
  });
  await pipes.start();
  try {
    await work(context, cluster);
  } catch (error) {
    output.logger.error("The job failed", { error });
    await writeTerminationMessage(error, undefined, options.messageLimit);
    throw error;
  } finally {
    stop.abort();
    await pipes.done;
    output.flush();
    await context.kube.close();
  }
}

async function runJob(
  flags: InstanceFlags & LogFlags,
  work: Parameters<typeof withJobContext>[1],
  messageLimit?: number,
): Promise<void> {
  await withJobContext(flags, work, { messageLimit });
  await quitSidecars();
}

/** `instance init` */
export function initCommand(flags: InstanceFlags & LogFlags, options: InitOptions): Promise<void> {
  return runJob(flags, async (context, cluster) => {
    const { initializeInstance } = await import("./bootstrap/init.ts");
    await initializeInstance(context, cluster, options);
  });
}

/** `instance join` */
export function joinCommand(flags: InstanceFlags & LogFlags): Promise<void> {
  return runJob(flags, async (context, cluster) => {
    const { joinInstance } = await import("./bootstrap/join.ts");
    await joinInstance(context, cluster);
  });
}

/** `instance pgbasebackup` */
export function pgBaseBackupCommand(flags: InstanceFlags & LogFlags): Promise<void> {
  return runJob(flags, async (context, cluster) => {
    const { copyInstance } = await import("./bootstrap/base-backup.ts");
    await copyInstance(context, cluster);
  });
}

/** `instance restore` */
export function restoreCommand(flags: InstanceFlags & LogFlags): Promise<void> {
  keepHeapSmall();
  collectAtOnce();
  return runJob(flags, async (context, cluster) => {
    const { restoreInstance } = await import("./bootstrap/restore.ts");
    await withRecoveryReport(context, cluster, () => restoreInstance(context, cluster));
  });
}

/** `instance restoresnapshot` */
export function restoreSnapshotCommand(flags: InstanceFlags & LogFlags, options: SnapshotOptions): Promise<void> {
  return runJob(flags, async (context, cluster) => {
    const { restoreSnapshot } = await import("./bootstrap/restore-snapshot.ts");
    const restore = () => restoreSnapshot(context, cluster, options);
    await (options.immediate ? restore() : withRecoveryReport(context, cluster, restore));
  });
}

/** `instance upgrade prepare` */
export async function prepareUpgradeCommand(target: string): Promise<void> {
  const { copyOldPrograms } = await import("./major-upgrade/old-programs.ts");
  await copyOldPrograms({ files: createFiles(), processes: createProcesses() }, target);
}

/** `instance upgrade execute` */
export function upgradeCommand(flags: InstanceFlags & LogFlags, bindirFile: string): Promise<void> {
  // The Job is deleted with its log, so the message has to hold cause and remedy.
  const messageLimit = 2_000;
  return runJob(
    flags,
    async (context, cluster) => {
      const { upgradeDataDirectory } = await import("./major-upgrade/job.ts");
      const report = await upgradeDataDirectory(context, cluster, bindirFile);
      context.logger.info("The data directory is upgraded", { notes: report.notes });
      await writeTerminationMessage({ message: formatUpgradeReport(report) }, undefined, messageLimit);
    },
    messageLimit,
  );
}

/** `instance drill`. The operator deletes its Job as soon as this ends, whatever sidecars still run. */
export async function drillCommand(
  flags: InstanceFlags & LogFlags,
  files: { input: string; outcome: string },
): Promise<void> {
  keepHeapSmall();
  collectAtOnce();
  const request = JSON.parse(await readFile(files.input, "utf8")) as DrillRequest;
  const { DrillRun } = await import("./drill/drill-run.ts");
  const run = new DrillRun(request);
  const work = async (context: InstanceContext) => {
    const outcome = await run.perform(context);
    await writeFile(files.outcome, JSON.stringify(outcome));
    if (outcome.reason) process.exitCode = 1;
    context.logger.info(outcome.reason ? "The restore drill failed" : "The restore drill passed", { outcome });
  };
  await withJobContext(flags, work, { cluster: request.cluster, onLog: (line) => run.onOutput(line) });
}
