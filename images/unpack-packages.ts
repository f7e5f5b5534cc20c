// Debian packages without root: apt downloads them with a state of its own, and they are unpacked into the cache.
import { existsSync } from "node:fs";
import { appendFile, mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { debianMirror, missingPackages } from "./apt.ts";
import { type Architecture, hostArchitecture, spellings } from "./architecture.ts";
import { cacheFolder, hashText } from "./cache.ts";
import { doesRun, runCommand } from "./command.ts";
import { debianKey } from "./debian-root.ts";
import { readDistribution } from "./distribution.ts";
import { withFileLock } from "./lock.ts";

/** Packages below one root directory. */
export interface Packages {
  root: string;
  /** What their programs need in order to run from there. */
  env: Record<string, string>;
}

/** In the root of unpacked packages: a line `NAME=SOURCE_VERSION` for each. */
export const versionsFile = "versions";

/** A program of this machine's distribution: the one on PATH, else the package's, unpacked into the cache. */
export async function hostProgram(
  program: string,
  packageName: string = program,
): Promise<{ command: string; env: Record<string, string> }> {
  if (await doesRun(program, ["--version"])) return { command: program, env: {} };
  const { root, env } = await unpackHostPackages([packageName]);
  return { command: join(root, "usr", "bin", program), env };
}

/** Packages of this machine's distribution: `/` if all are installed, else see {@link unpackHostPackages}. */
export async function hostPackages(names: readonly string[], companions?: RegExp): Promise<Packages> {
  return (await missingPackages(names)).length === 0 ? { root: "/", env: {} } : unpackHostPackages(names, companions);
}

/**
 * Unpacks packages of this machine's distribution, and those of their dependencies that are not installed. `companions`
 * matches dependencies that must be under the same root even if they are installed.
 */
export async function unpackHostPackages(names: readonly string[], companions?: RegExp): Promise<Packages> {
  const { name: distribution } = await readDistribution();
  const root = await unpackOnce(names, hostArchitecture, [distribution], async (apt) => {
    const installed = (await readFile("/var/lib/dpkg/status", "utf8")).split("\n\n").filter((stanza) => {
      const name = /^Package: (.*)/m.exec(stanza)?.[1] ?? "";
      return !names.includes(name) && !companions?.test(name);
    });
    await writeFile(join(apt.folder, "status"), installed.join("\n\n"));
    // One unreachable third-party source fails the update; the download says whether that mattered.
    const failure = await apt.get("update").then(() => "", String);
    await apt.get("install", "--download-only", "--fix-broken", ...names).catch((error: unknown) => {
      throw new Error(`${error}\n${failure}`);
    });
  });
  const libraries = ["usr/lib", "lib"].map((folder) => join(root, folder, spellings[hostArchitecture].gnu));
  return { root, env: { LD_LIBRARY_PATH: libraries.join(delimiter) } };
}

const stable = "trixie";

/** Unpacks packages of Debian for any architecture, without their dependencies; gives the root directory. */
export async function unpackDebianPackages(
  names: readonly string[],
  arch: Architecture,
  suite: string = stable,
): Promise<string> {
  // These go into images, so they follow Debian's point releases.
  const month = new Date().toISOString().slice(0, 7);
  return unpackOnce(names, arch, [suite, month], async (apt) => {
    const [sources, key] = [join(apt.folder, "sources.list"), join(apt.folder, "debian.asc")];
    await writeFile(key, await readFile(debianKey));
    await writeFile(sources, `deb [signed-by=${encodeURI(key)}] ${await debianMirror()} ${suite} main\n`);
    await writeFile(join(apt.folder, "status"), "");
    const settings = Object.entries({
      "Dir::Etc::SourceList": sources,
      "Dir::Etc::SourceParts": "/dev/null",
      "Dir::Etc::Preferences": "/dev/null",
      "Dir::Etc::PreferencesParts": "/dev/null",
      "APT::Default-Release": suite,
      // As for the root file systems: a frozen mirror's lists of sid expire. Their signatures are still checked.
      "Acquire::Check-Valid-Until": suite === stable,
      "APT::Architecture": arch,
      "APT::Architectures": arch,
    }).flatMap(([name, value]) => ["-o", `${name}=${value}`]);
    await apt.get("update", "--error-on=any", ...settings);
    await apt.get("download", ...names, ...settings);
  });
}

interface PrivateApt {
  folder: string;
  get(...args: string[]): Promise<string>;
}

async function unpackOnce(
  names: readonly string[],
  arch: Architecture,
  origin: readonly string[],
  download: (apt: PrivateApt) => Promise<void>,
): Promise<string> {
  const root = cacheFolder("packages", `${names[0]}-${arch}-${hashText(...names, ...origin).slice(0, 12)}`);
  if (existsSync(root)) return root;
  const { family, name } = await readDistribution();
  if (family === "other") {
    const remedy = arch === hostArchitecture ? "Install the equivalent, or build" : "Build";
    throw new Error(
      `${names.join(", ")} for ${arch} cannot be downloaded on ${name}, which has no apt. ${remedy} with the Dockerfiles: see docs/guide/images.md.`,
    );
  }
  await withFileLock(`${root}.lock`, async () => {
    if (existsSync(root)) return;
    const draft = `${root}.draft`;
    await rm(draft, { recursive: true, force: true });
    try {
      await download(await createApt(draft));
      const archives = join(draft, "archives");
      for (const file of (await readdir(archives)).filter((it) => it.endsWith(".deb"))) {
        await runCommand("dpkg-deb", ["--extract", join(archives, file), join(draft, "root")]);
        const format = `--showformat=\${Package}=\${source:Version}\\n`;
        const line = await runCommand("dpkg-deb", ["--show", format, join(archives, file)]);
        await appendFile(join(draft, "root", versionsFile), line);
      }
      await rename(join(draft, "root"), root);
    } finally {
      await rm(draft, { recursive: true, force: true });
    }
  });
  return root;
}

/** The machine's apt configuration still applies, for its proxies and credentials, but not its hooks. */
async function createApt(folder: string): Promise<PrivateApt> {
  for (const part of ["lists", "archives"]) await mkdir(join(folder, part, "partial"), { recursive: true });
  const hooks = ["APT::Update::Pre-Invoke", "APT::Update::Post-Invoke", "APT::Update::Post-Invoke-Success"];
  const config = [
    ...[...hooks, "AptCli::Hooks", "Binary::apt-get::AptCli::Hooks"].map((name) => `#clear ${name};`),
    `Dir::State "${folder}"; Dir::State::Lists "${folder}/lists"; Dir::State::Status "${folder}/status";`,
    `Dir::Cache "${folder}"; Dir::Cache::Archives "${folder}/archives"; Dir::Log "${folder}";`,
    'Debug::NoLocking "true"; APT::Sandbox::User "root"; APT::Install-Recommends "false"; Acquire::Languages "none";',
  ];
  await writeFile(join(folder, "apt.conf"), `${config.join("\n")}\n`);
  const options = { cwd: join(folder, "archives"), env: { LC_ALL: "C" } };
  return { folder, get: (...args) => runCommand("apt-get", [...args, "-qy", "-c", join(folder, "apt.conf")], options) };
}
