// Images that only tests need. They take seconds to pack, so they go straight into the nodes and are not cached.
import { cp, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { hostArchitecture } from "../../../images/architecture.ts";
import { ensureImageArchives, postgresImage } from "../../../images/archives.ts";
import { suites } from "../../../images/base.ts";
import { runCommand } from "../../../images/command.ts";
import { withFileLock } from "../../../images/lock.ts";
import { extendDockerArchive, writeDockerArchive } from "../../../images/oci.ts";
import { unpackDebianPackages } from "../../../images/unpack-packages.ts";
import { stateFolder } from "../../../local/cluster/folders.ts";
import { loadImageArchive } from "../../../local/cluster/load-image.ts";
import { condaProgram } from "../../support/conda-program.ts";

/** conda-forge's builds of the major versions that Debian's current suites lack. */
const condaVersions: Readonly<Record<number, string>> = { 14: "14.23", 15: "15.18", 16: "16.14" };

/** Gives the name of a PostgreSQL image that the nodes have: ours for 17 and 18, else conda-forge's build on top of ours. */
export async function loadPostgresImage(major: number): Promise<string> {
  const name = `localhost/postgresql:${major}`;
  const version = condaVersions[major];
  if (version === undefined) return name;
  const bin = dirname(await condaProgram("postgresql", version, "postgres"));
  const [base] = await ensureImageArchives({ only: [postgresImage("17")] });
  // The programs have their prefix compiled in, so it keeps its path.
  const prefix = dirname(bin);
  const layOut = async (root: string): Promise<void> => {
    await mkdir(join(root, prefix), { recursive: true });
    await runCommand("cp", ["-a", ...["bin", "lib", "share", "ssl"].map((it) => join(prefix, it)), join(root, prefix)]);
    await runCommand("chmod", ["-R", "a+rX", root]);
  };
  const env = { PATH: `${bin}:/usr/sbin:/usr/bin:/sbin:/bin` };
  await load((archive) => extendDockerArchive(base?.path ?? "", { layOut, env }, name, archive));
  return name;
}

/** Loads Debian's pgvector for PostgreSQL 18 as an extension image in CloudNativePG's layout. */
export async function loadPgvectorImage(name: string): Promise<string> {
  const debian = await unpackDebianPackages(["postgresql-18-pgvector"], hostArchitecture, suites["18"]);
  const layOut = async (root: string): Promise<void> => {
    await cp(join(debian, "usr/lib/postgresql/18/lib/vector.so"), join(root, "lib/vector.so"));
    await cp(join(debian, "usr/share/postgresql/18/extension"), join(root, "share/extension"), { recursive: true });
    await runCommand("chmod", ["-R", "a+rX", root]);
  };
  const settings = { user: "65532:65532", env: {}, entrypoint: [] };
  await load((archive) => writeDockerArchive({ arch: hostArchitecture, settings, layOut }, name, archive));
  return name;
}

async function load(write: (archive: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "cnpg-ts-image-"));
  try {
    const archive = join(folder, "image.tar");
    await write(archive);
    // Test files run side by side, and each node has one record of its images.
    await withFileLock(join(stateFolder(), "test-images.lock"), () => loadImageArchive(archive));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
