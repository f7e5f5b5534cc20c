// What the quickstart does not need, and so is built only when something in the cluster asks for it.
import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import {
  ensureImageArchives,
  isPgbouncerImageBuilt,
  isPostgresImageBuilt,
  postgresImage,
} from "../../images/archives.ts";
import { pgbouncerImage } from "../../images/pgbouncer.ts";
import type { ClusterFolders } from "../cluster/folders.ts";
import { readRecord, writeRecord } from "../cluster/inside/record.ts";
import { loadImageArchive } from "../cluster/load-image.ts";
import { readState } from "../cluster/state.ts";
import { runInside } from "../cluster/up.ts";
import { expandableStorageClass } from "../csi/names.ts";
import { withFileLock } from "../process/file-lock.ts";
import { identify, isAlive } from "../process/identity.ts";
import { scriptArguments } from "../process/script.ts";
import type { Report } from "../terminal/progress.ts";
import { areBuilt, ensureTools } from "../tools/build.ts";
import { csiTools } from "../tools/catalogue.ts";

export type Extra = "csi" | "postgresql-18" | "pgbouncer";

const titles: Readonly<Record<Extra, string>> = {
  csi: `StorageClass ${expandableStorageClass}`,
  "postgresql-18": postgresImage("18"),
  pgbouncer: pgbouncerImage,
};

/** The extras that are not in the cache. Those that are come up with the cluster. */
export async function unbuiltExtras(): Promise<Extra[]> {
  const missing: Extra[] = [];
  if (!areBuilt(csiTools)) missing.push("csi");
  if (!(await isPostgresImageBuilt("18"))) missing.push("postgresql-18");
  if (!(await isPgbouncerImageBuilt())) missing.push("pgbouncer");
  return missing;
}

/** The images among the extras that come up with the cluster. */
export function extraImages(deferred: readonly Extra[]): string[] {
  return (Object.keys(titles) as Extra[])
    .filter((it) => it !== "csi" && !deferred.includes(it))
    .map((it) => titles[it]);
}

/** The extras that these objects wait for. */
export function wantedExtras(
  claims: readonly { spec?: { storageClassName?: string } }[],
  pods: readonly { spec?: { containers: { image?: string }[]; initContainers?: { image?: string }[] } }[],
): Extra[] {
  const containers = pods.flatMap(({ spec }) => [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]);
  const wanted: Extra[] = [];
  if (claims.some(({ spec }) => spec?.storageClassName === expandableStorageClass)) wanted.push("csi");
  if (containers.some(({ image }) => image === postgresImage("18"))) wanted.push("postgresql-18");
  if (containers.some(({ image }) => image === pgbouncerImage)) wanted.push("pgbouncer");
  return wanted;
}

/** Builds an extra and brings it into the running cluster. */
export async function provideExtra(extra: Extra, folders: ClusterFolders, report: Report): Promise<void> {
  if (extra === "csi") await ensureTools(csiTools, report);
  const archives = extra === "csi" ? [] : await ensureImageArchives({ only: [titles[extra]], log: report });
  const onWait = (): void => report("→ Waiting for `npm start` to finish");
  await withFileLock(folders.lock, onWait, async () => {
    const { machine } = readState(folders.stateFile);
    if (extra === "csi" && machine) await runInside(folders, machine, ["csi"]);
    for (const { path } of archives) await loadImageArchive(path);
  });
}

/** Leaves a process behind that does so on first use. It is outside the cluster's namespaces, because builds need the network. */
export function provideOnFirstUse(folders: ClusterFolders, extras: readonly Extra[], report: Report): void {
  if (extras.length === 0) return;
  const logFile = join(folders.logs, "first-use.log");
  report(`  Built on first use: ${extras.map((it) => titles[it]).join(" and ")}. Progress is in ${logFile}.`);
  const running = readRecord(folders.firstUse);
  if (running && isAlive(running)) return;
  const log = openSync(logFile, "a");
  const args = scriptArguments(join(import.meta.dirname, "main.ts"), extras);
  const child = spawn(process.execPath, args, { detached: true, stdio: ["ignore", log, log] });
  closeSync(log);
  child.unref();
  const started = child.pid === undefined ? undefined : identify(child.pid);
  if (started) writeRecord(folders.firstUse, started);
}
