import { randomUUID } from "node:crypto";
import { chmod, copyFile, mkdir, readFile, realpath, rename, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { hashManagerArchive, openManagerArchive } from "../src/manager-archive/manager-archive.ts";
import { type Architecture, hostArchitecture, spellings } from "./architecture.ts";
import { programs, writePrograms } from "./bundle.ts";
import { cacheFolder, hashFile, hashText, repository } from "./cache.ts";
import { commitOfBuild, statedCommit } from "./commit.ts";
import { shipLbzip2 } from "./lbzip2.ts";
import { npmPackage } from "./npm-package.ts";
import { type Toolchain, toolchainFor } from "./toolchain.ts";
import { packageVersion } from "./version.ts";

/** What `/runtime/manifest.json` says; the hash is that of the archive in which an operator sends launcher and runtime. */
export interface RuntimeManifest {
  version: string;
  arch: string;
  hash: string;
  /** What it was built from. Not in what is hashed: a commit that changes no program replaces none. */
  commit: string;
}

export interface RuntimeOptions {
  /** Entry files by the name of their bundle. */
  programs?: Readonly<Record<string, string>>;
  /** @default build/image/runtime in the repository */
  output?: string;
  /** @default this machine's */
  arch?: Architecture;
}

/**
 * Options for node itself, which the launcher passes on. A small young generation keeps bursts of garbage small; the
 * middle compiler costs 3 MB of resident code and only shortens the warm-up, the optimizing one stays.
 */
export const nodeArgs = ["--max-semi-space-size=1", "--no-maglev"];

/**
 * The operator's instead. The garbage of ten reconciles must fit into the young generation: what outlives it costs collections of
 * a heap that holds the whole fleet. The young generation grows only under such load.
 */
export const operatorArgs = ["--max-semi-space-size=16", "--heap-growing-percent=50"];

/**
 * Assembles the runtime that the launcher starts: node, its loader and libraries, the bundled programs and their codecs.
 *
 * Gives the folder. Unchanged inputs leave the folder as it is.
 */
export async function buildRuntime(options: RuntimeOptions = {}): Promise<string> {
  const toolchain = await toolchainFor(options.arch ?? hostArchitecture);
  const output = options.output ?? runtimeFolder("runtime", toolchain.arch);
  const draft = `${output}.${randomUUID()}`;
  await mkdir(join(draft, "lib"), { recursive: true });
  try {
    await fill(draft, options.programs ?? programs, toolchain);
    const manifest = await describe(draft, toolchain);
    const present = await readManifest(output).catch(() => undefined);
    if (present && isSameRelease(present, manifest)) return output;
    await writeFile(join(draft, "manifest.json"), `${JSON.stringify(manifest)}\n`);
    await replaceFolder(draft, output);
    return output;
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

/** Where a runtime is assembled. */
export function runtimeFolder(name: string, arch: Architecture): string {
  return join(repository, "build", "image", arch === hostArchitecture ? name : `${name}-${arch}`);
}

/** A later commit that changes no program makes no other release, unless it is said to. */
function isSameRelease(present: RuntimeManifest, built: RuntimeManifest): boolean {
  if (present.hash !== built.hash || present.version !== built.version) return false;
  return statedCommit() === undefined ? Boolean(present.commit) : present.commit === built.commit;
}

/** Reads the manifest of an assembled runtime folder. */
export async function readManifest(folder: string): Promise<RuntimeManifest> {
  return JSON.parse(await readFile(join(folder, "manifest.json"), "utf8")) as RuntimeManifest;
}

async function fill(folder: string, entries: Readonly<Record<string, string>>, toolchain: Toolchain): Promise<void> {
  const node = await strippedNode(toolchain);
  await copyFile(node, join(folder, "node"));
  const binaries = [
    node,
    await shipLbzip2(folder, toolchain.arch),
    ...(await writePrograms(folder, entries, toolchain.arch)),
  ];
  const libraries = await Promise.all(binaries.map(toolchain.sharedLibraries));
  for (const library of new Set(libraries.flat())) {
    const place = join(folder, "lib", basename(library));
    await copyFile(await realpath(library), place);
    await chmod(place, 0o755);
  }
  await writeFile(join(folder, "node-args"), nodeArgs.map((arg) => `${arg}\n`).join(""));
  await writeFile(join(folder, "operator-args"), operatorArgs.map((arg) => `${arg}\n`).join(""));
}

/** The package's node without its symbol tables: 18 MB less to copy at each pod start, same behaviour. */
async function strippedNode({ arch, strip }: Toolchain): Promise<string> {
  const original = await realpath(join(await npmPackage(`node-linux-${spellings[arch].npm}`), "bin", "node"));
  const key = hashText("strip", await hashFile(original)).slice(0, 16);
  const output = cacheFolder("node", key, "node");
  const known = await hashFile(output).catch(() => undefined);
  const recorded = await readFile(`${output}.sha256`, "utf8").catch(() => "");
  if (known && known === recorded) return output;
  await mkdir(cacheFolder("node", key), { recursive: true });
  const unfinished = `${output}.${randomUUID()}`;
  await strip(original, unfinished);
  await chmod(unfinished, 0o755);
  await writeFile(`${output}.sha256`, await hashFile(unfinished));
  await rename(unfinished, output);
  return output;
}

async function describe(folder: string, { arch, buildLauncher }: Toolchain): Promise<RuntimeManifest> {
  const version = await packageVersion();
  const launcher = await buildLauncher();
  const archive = await openManagerArchive({ launcher, runtimeFolder: folder, release: { version, arch } });
  return { version, arch, hash: await hashManagerArchive(archive), commit: await commitOfBuild() };
}

async function replaceFolder(draft: string, place: string): Promise<void> {
  const old = `${place}.${randomUUID()}`;
  await rename(place, old).catch(() => {});
  await rename(draft, place);
  await rm(old, { recursive: true, force: true });
}
