import { dirname } from "node:path";
import { roles } from "../../api/constants.ts";
import { describePgUpgradeFailure, reportedFiles } from "../../postgres/pg-upgrade.ts";
import { type Conversion, serverOptions } from "./servers.ts";
import { slotPath } from "./volume.ts";

const outputFolder = "pg_upgrade_output.d";

/** Runs pg_upgrade, which begins with the checks of `--check` and ends with a sync of the new data directory. */
export async function runPgUpgrade(conversion: Conversion, onLine?: (line: string) => void): Promise<void> {
  const { context, old } = conversion;
  const { files, paths, processes, settings } = context;
  const staged = slotPath(context, "data", "staged");
  const kept = `${dirname(paths.pgData)}/${outputFolder}`;
  await files.remove(kept, { recursive: true });
  const logger = context.logger.child({ logger: "pg_upgrade" });
  const output: string[] = [];
  const args = [
    ...["--link", "--username", roles.superuser, "--socketdir", paths.socketDir],
    ...["--old-bindir", old.binDir, "--old-datadir", paths.pgData, "--new-datadir", staged],
    ...["--old-options", serverOptions(conversion, "old"), "--new-options", serverOptions(conversion, "new")],
  ];
  const { code, signal } = await processes.run("pg_upgrade", args, {
    cwd: staged,
    env: { ...settings.environment },
    onLine: (pipe, line) => {
      if (line.trim() !== "") logger.info(line, { pipe });
      output.push(line);
      onLine?.(line);
    },
  });
  // The script names the path that the new data directory is about to get.
  if (code === 0) return files.remove(`${staged}/delete_old_cluster.sh`);
  const reports = new Map<string, string>();
  for (const path of reportedFiles(output)) reports.set(path, (await files.read(path)) ?? "");
  // The rest of the new data directory is removed when the old version starts again.
  await files.rename(`${staged}/${outputFolder}`, kept).catch(() => undefined);
  const failure = signal ? `pg_upgrade was ended by ${signal}` : describePgUpgradeFailure(output, reports);
  throw new Error(failure.replaceAll(`${staged}/${outputFolder}`, kept));
}
