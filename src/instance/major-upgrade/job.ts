// `instance upgrade execute`: converts the primary's data directory and puts the result in its place.

import type { Cluster } from "../../api/generated/cluster.ts";
import type { UpgradeReport } from "../../api/major-upgrade.ts";
import { archiveSlotName, slotNameOf } from "../../postgres/slots.ts";
import type { InstanceContext } from "../instance-context.ts";
import { createNewDirectory } from "./new-directory.ts";
import { pathWithExtensions } from "./new-programs.ts";
import { checkOldCluster, requireArchivedPrimary } from "./old-checks.ts";
import { openOldPrograms } from "./old-programs.ts";
import { readProgramMajor } from "./program-major.ts";
import { runPgUpgrade } from "./run-pg-upgrade.ts";
import { type Conversion, prepareSocket, upgradeEnvironment } from "./servers.ts";
import { reachGoal, readUpgradeRecord, type StepHooks, slotPath, writeUpgradeRecord } from "./volume.ts";

/** May be killed at any point. The next run goes on, and an instance of the old version takes everything back. */
export async function upgradeDataDirectory(
  base: InstanceContext,
  cluster: Cluster,
  bindirFile: string,
  failpoint?: StepHooks["failpoint"],
): Promise<UpgradeReport> {
  const from = cluster.status?.pgDataImageInfo?.majorVersion;
  const to = cluster.status?.targetPgDataImageInfo?.majorVersion;
  if (from === undefined || to === undefined || to <= from) throw new Error("the Cluster asks for no major upgrade");
  const old = await openOldPrograms(base, bindirFile);
  const PATH = await pathWithExtensions(base, cluster);
  const environment = upgradeEnvironment({ ...base.settings.environment, PATH }, cluster, old);
  const context = { ...base, settings: { ...base.settings, environment } };
  const found = await readProgramMajor(context);
  if (found !== to)
    throw new Error(`the new image holds PostgreSQL ${found}, not ${to}. Correct its tag or the catalog`);
  const conversion = { context, cluster, old, from, to };
  await reachGoal(context, { kind: "convert", from, to }, { convert: () => convert(conversion, failpoint), failpoint });
  const record = await readUpgradeRecord(context);
  return { isReversible: record?.stage === "converted", notes: (await listFollowUps(conversion)).join(" ") };
}

async function convert(conversion: Conversion, failpoint: StepHooks["failpoint"]): Promise<void> {
  const { context, from, to } = conversion;
  if ((await readUpgradeRecord(context))?.stage !== "converting") await requireArchivedPrimary(conversion);
  await writeUpgradeRecord(context, { from, to, stage: "converting" });
  await context.files.chmod(context.paths.pgData, 0o700);
  await prepareSocket(context);
  await checkOldCluster(conversion);
  await createNewDirectory(conversion);
  await runPgUpgrade(conversion, failpoint);
  await writeUpgradeRecord(context, { from, to, stage: "converted" });
}

async function listFollowUps({ context, cluster }: Conversion): Promise<string[]> {
  const { files, paths } = context;
  const script = `${paths.pgData}/update_extensions.sql`;
  const prefix = cluster.spec.replicationSlots?.highAvailability?.slotPrefix;
  const present = new Set([
    ...(await files.list(`${paths.pgData}/pg_replslot`)),
    ...(cluster.status?.instanceNames ?? []).map((name) => slotNameOf(name, prefix)),
    archiveSlotName,
  ]);
  const before = await files.list(`${slotPath(context, "data", "retired")}/pg_replslot`);
  const lost = before.filter((name) => !present.has(name));
  const primary = `-n ${context.settings.namespace} ${cluster.status?.currentPrimary}`;
  return [
    ...((await files.exists(script)) ? [`Update the extensions: kubectl exec ${primary} -- psql -f ${script}.`] : []),
    ...(lost.length > 0 ? [`Create these replication slots again: ${lost.join(", ")}.`] : []),
  ];
}
