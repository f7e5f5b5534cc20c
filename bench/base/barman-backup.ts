import { createReadStream, existsSync } from "node:fs";
import { mkdir, readdir, rename, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { readCatalog } from "../../src/archive/archive-reader.ts";
import { serverKeys } from "../../src/barman/object-keys.ts";
import { listAll } from "../../src/ports/object-store.ts";
import { cachedDataDirectory } from "./data-directory.ts";
import type { Lab } from "./lab.ts";
import { backupByBarman } from "./passes.ts";

/** Puts a gzip backup that Barman wrote into the archive and returns its ID. Barman takes minutes for it, so it is cached. */
export async function stockBarmanBackup(lab: Lab): Promise<string> {
  const { store, source } = lab;
  const keys = serverKeys(source.place.path, source.place.serverName);
  const folder = `${await cachedDataDirectory(lab.sizeMb)}-barman-gzip`;
  if (existsSync(folder)) {
    const [id = ""] = await readdir(folder);
    for (const name of await readdir(join(folder, id))) {
      // In parts of Barman's size, since a store may keep an object's parts apart.
      const bytes = createReadStream(join(folder, id, name), { highWaterMark: 1 << 20 });
      await store.putStream(keys.backupFolder(id) + name, bytes, { partBytes: 21_474_836 });
    }
    return id;
  }
  await backupByBarman(await lab.barman(), source, lab.destination, "by-barman", "gzip");
  const id = (await readCatalog(store, keys)).backups.find(({ info }) => info.backupName === "by-barman")?.id;
  if (id === undefined) throw new Error("Barman's backup is not in the catalog");
  const partial = `${folder}.partial`;
  await rm(partial, { recursive: true, force: true });
  await mkdir(join(partial, id), { recursive: true });
  for (const { key } of (await listAll(store, keys.backupFolder(id))).objects) {
    await writeFile(join(partial, id, basename(key)), (await store.get(key)).chunks);
  }
  await rename(partial, folder);
  return id;
}
