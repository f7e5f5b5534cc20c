// How the two servers of an upgrade are configured and run.
import type { Cluster } from "../../api/generated/cluster.ts";
import { buildExtensionEnvironment } from "../../postgres/image-extensions.ts";
import { runTool } from "../bootstrap/run-tool.ts";
import { DataFolder } from "../data/data-folder.ts";
import type { InstanceContext } from "../instance-context.ts";
import type { OldPrograms } from "./old-programs.ts";

/** One conversion. The context's environment serves both versions, because pg_upgrade starts both. */
export interface Conversion {
  context: InstanceContext;
  cluster: Cluster;
  old: OldPrograms;
  from: number;
  to: number;
}

export function upgradeEnvironment(
  base: Readonly<Record<string, string>>,
  { status }: Cluster,
  old: OldPrograms,
): Record<string, string> {
  const target = buildExtensionEnvironment(status?.targetPgDataImageInfo?.extensions ?? [], "/new-extensions", base);
  const source = buildExtensionEnvironment(status?.pgDataImageInfo?.extensions ?? [], "/extensions", {
    ...base,
    ...target,
  });
  // The new version's variables win, and its directories come first in the search paths.
  const merged = { ...base, ...source, ...target };
  const libraries = source["LD_LIBRARY_PATH"] ?? merged["LD_LIBRARY_PATH"];
  return {
    ...merged,
    PATH: source["PATH"] ?? merged["PATH"] ?? "",
    LD_LIBRARY_PATH: [libraries, old.libraryDir].filter(Boolean).join(":"),
    // Messages are parsed.
    LC_ALL: "C",
    // These win over what the user has set for a role or a database.
    PGOPTIONS: "-c statement_timeout=0 -c lock_timeout=0 -c idle_in_transaction_session_timeout=0",
  };
}

/** The data directory in place, as the old programs see it. */
export function oldData({ context, old }: Conversion): DataFolder {
  const { files, processes, paths, settings } = context;
  return new DataFolder(files, processes, paths, { ...settings.environment, PATH: old.binDir });
}

function hbaPath({ paths }: InstanceContext): string {
  return `${paths.tmp}/upgrade_hba.conf`;
}

/** Neither server listens on the network, and the socket is the pod's own. */
export async function prepareSocket(context: InstanceContext): Promise<void> {
  const { files, paths } = context;
  await files.makeDirectory(paths.socketDir);
  await files.writeAtomic(hbaPath(context), "local all all trust\n", 0o600);
}

/** Command line options that keep a server off the pod's certificates, log pipes, archive and standbys. */
export function serverOptions({ context, from, to }: Conversion, which: "old" | "new"): string {
  const major = which === "old" ? from : to;
  const settings = [
    `hba_file=${hbaPath(context)}`,
    "ssl=off",
    "jit=off",
    "logging_collector=off",
    "log_destination=stderr",
    "lc_messages=C",
    "synchronous_standby_names=",
    "temp_tablespaces=",
    "max_slot_wal_keep_size=-1",
    ...(major >= 17 ? ["synchronized_standby_slots="] : ["max_logical_replication_workers=0"]),
    ...(major >= 18 ? ["idle_replication_slot_timeout=0"] : []),
    // The old server keeps its archive_mode: should it run again, its archive must have no gap.
    which === "old" ? "archive_command=" : "archive_mode=off",
  ];
  return settings.map((setting) => `-c ${setting}`).join(" ");
}

/** Starts the old server as pg_upgrade would, which also completes a crash recovery, and shuts it down cleanly. */
export async function withOldServer<T>(conversion: Conversion, work: () => Promise<T>): Promise<T> {
  const { context, old } = conversion;
  const { paths, settings, files } = context;
  const log = `${paths.tmp}/old_server.log`;
  const pgCtl = (...args: string[]) =>
    runTool(context, `${old.binDir}/pg_ctl`, ["-D", paths.pgData, "-w", "-t", "86400", ...args]);
  const listening = `-c listen_addresses= -c port=${settings.postgresPort} -c unix_socket_directories=${paths.socketDir}`;
  await pgCtl("-l", log, "-o", `-b ${listening} ${serverOptions(conversion, "old")}`, "start").catch(async (cause) => {
    const end = (await files.read(log))?.trim().split("\n").slice(-3).join(" ");
    throw new Error(`PostgreSQL ${conversion.from} does not start in the new image: ${end}`, { cause });
  });
  try {
    return await work();
  } finally {
    await pgCtl("-m", "fast", "stop");
  }
}
