import type { PgBackRest } from "../pgbackrest.ts";
import type { Lab } from "./lab.ts";
import { type Cost, costOf, inFolder, storedBytes } from "./passes.ts";

/** A full backup, which like ours ends when its WAL is archived. */
export function backupByPgBackRest(
  { source, store }: Lab,
  tool: PgBackRest,
  flags: readonly string[],
): Promise<{ cost: Cost; storedBytes: number }> {
  return source.archivingBy(tool.archiveCommand, async () => {
    const before = await storedBytes(store, tool.prefixes.backup);
    const [cost] = await costOf(() => tool.run("--type=full", ...flags, "backup"));
    return { cost, storedBytes: (await storedBytes(store, tool.prefixes.backup)) - before };
  });
}

/** Restores the latest backup. pgBackRest always syncs what it restores. */
export function restoreByPgBackRest(tool: PgBackRest, flags: readonly string[] = []): Promise<Cost> {
  return inFolder(
    async (folder) => (await costOf(() => tool.run(`--pg1-path=${folder}/data`, ...flags, "restore")))[0],
  );
}
