// The empty data directory of the new version, laid out and configured like the old one.
import { archivesWal } from "../../plan/instance/inherited-wal.ts";
import { stripFixedSettings } from "../../postgres/auto-conf.ts";
import { buildSettings } from "../../postgres/custom-conf.ts";
import { buildInitdbArguments } from "../../postgres/initdb-flags.ts";
import { initdbChoices, upgradeInitdbFlags } from "../../postgres/pg-upgrade.ts";
import { parseUpgradeOrigin, upgradeOriginFile } from "../../postgres/upgrade-origin.ts";
import { syncFolder } from "../../process/files.ts";
import { runTool } from "../bootstrap/run-tool.ts";
import { writeCustomConf, writeEmptyOverride } from "../configuration/configuration-files.ts";
import { ParameterCheck } from "../configuration/parameter-check.ts";
import type { InstanceContext } from "../instance-context.ts";
import { instancePaths } from "../instance-paths.ts";
import { type Conversion, oldData } from "./servers.ts";
import { slotPath } from "./volume.ts";

export async function createNewDirectory(conversion: Conversion): Promise<void> {
  const { context, cluster, to } = conversion;
  const { files, paths } = context;
  const control = await oldData(conversion).control();
  const pgData = slotPath(context, "data", "staged");
  const hasWalVolume = (await files.readLink(paths.pgWal)) !== undefined;
  const location = buildInitdbArguments({
    pgData,
    ...(hasWalVolume && { walDir: slotPath(context, "wal", "staged") }),
  });
  await runTool(context, "initdb", [...location, ...upgradeInitdbFlags(control, to)], { umask: 0o077 });
  if (hasWalVolume) await syncFolder(paths.walVolume);
  const settings = { ...context.settings, pgData };
  await configure(conversion, { ...context, settings, paths: instancePaths(settings) });
  if (!archivesWal(cluster)) return;
  const earlier = parseUpgradeOrigin(await files.read(`${paths.pgData}/${upgradeOriginFile}`));
  const timeline = Math.max(control.timeline ?? 1, cluster.status?.timelineID ?? 1, earlier?.timeline ?? 1);
  await files.writeAtomic(`${pgData}/${upgradeOriginFile}`, JSON.stringify({ systemId: control.systemId, timeline }));
}

async function configure({ context, cluster, to }: Conversion, staged: InstanceContext): Promise<void> {
  const { files, paths, processes, settings } = context;
  const text = async (path: string) => (await files.read(path)) ?? "";
  const check = new ParameterCheck(staged);
  await check.repair(
    buildSettings(cluster, { major: to, mode: "upgrade" }),
    Object.keys(cluster.spec.postgresql?.parameters ?? {}),
  );
  if (check.errors.length > 0) {
    throw new Error(`PostgreSQL ${to} rejects ${check.errors.join("; ")}. Correct spec.postgresql, or the image`);
  }
  const defaults = await text(staged.paths.postgresqlConf);
  await files.writeAtomic(staged.paths.postgresqlConf, defaults + initdbChoices(await text(paths.postgresqlConf)));
  await writeEmptyOverride(staged);
  await writeCustomConf(staged, cluster, { major: to, mode: "upgrade" });
  for (const file of ["hba", "ident"] as const) await files.writeAtomic(staged.paths[file], await text(paths[file]));
  // pg_upgrade leaves the settings of ALTER SYSTEM behind.
  await files.writeAtomic(staged.paths.autoConf, stripFixedSettings(await text(paths.autoConf)).text);
  const args = ["-C", "port", "-D", staged.paths.pgData, "--lc-messages=C", "--log-destination=stderr"];
  const { code, stderr } = await processes.run("postgres", args, { env: { ...settings.environment } });
  if (code === 0) return;
  throw new Error(
    `PostgreSQL ${to} rejects its configuration: ${stderr.trim()}. If the setting is in postgresql.auto.conf, use ALTER SYSTEM RESET`,
  );
}
