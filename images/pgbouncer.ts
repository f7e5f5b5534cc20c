import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { hostArchitecture } from "./architecture.ts";
import { baseRecipe, ensurePostgresBase } from "./base.ts";
import { hashText, repository } from "./cache.ts";
import { chooseEngine } from "./engine.ts";
import { unpackDebianPackages } from "./unpack-packages.ts";

/** Name of the PgBouncer image in the local cluster. */
export const pgbouncerImage = "localhost/pgbouncer:1";

/** PgBouncer and every library that it loads, so that it also runs outside of an image. */
const packages: readonly string[] = [
  ...["pgbouncer", "libevent-2.1-7t64", "libcares2", "libc6", "libssl3t64", "libpam0g", "libsystemd0"],
  ...["libaudit1", "libcap-ng0", "libcap2", "zlib1g", "libzstd1"],
];

/** Unpacks Debian's PgBouncer into the cache and gives the root directory. */
export function unpackPgbouncer(): Promise<string> {
  return unpackDebianPackages(packages, hostArchitecture);
}

/** The image shares its base layer with the PostgreSQL 17 image, so it costs seconds to build and to load. */
export async function pgbouncerRecipe(
  log: (line: string) => void,
): Promise<{ name: string; key: string; build(archive: string): Promise<void> }> {
  const dockerfile = join(repository, "images", "pgbouncer", "Dockerfile");
  return {
    name: pgbouncerImage,
    key: hashText(await readFile(dockerfile, "utf8"), process.arch, ...baseRecipe("17")),
    async build(archive) {
      const engine = await chooseEngine(log);
      const [base, context] = [await ensurePostgresBase("17", log), await unpackPgbouncer()];
      await engine.buildArchive({ name: pgbouncerImage, dockerfile, context, base }, archive);
    },
  };
}
