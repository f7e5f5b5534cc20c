import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { readdir, readFile, rename, rm, stat, utimes } from "node:fs/promises";
import { join } from "node:path";
import { hostArchitecture } from "./architecture.ts";
import { baseRecipe, ensurePostgresBase, type PostgresMajor, suites } from "./base.ts";
import { cacheFolder, hashFile, hashText, repository } from "./cache.ts";
import { runCommand } from "./command.ts";
import { statedCommit } from "./commit.ts";
import { type ImageContent, operatorContent, pluginContent, trustedCertificates } from "./content.ts";
import { chooseEngine } from "./engine.ts";
import { withFileLock } from "./lock.ts";
import { writeDockerArchive } from "./oci.ts";
import { pgbouncerImage, pgbouncerRecipe } from "./pgbouncer.ts";
import { buildPluginRuntime } from "./plugin-root.ts";
import { buildRuntime, readManifest } from "./runtime.ts";

/** Name of the operator's image in the local cluster. */
export const operatorImage = "localhost/cnpg-ts:dev";

/** Name of the barman-cloud plugin's image, which is also that of its sidecar, in the local cluster. */
export const pluginImage = "localhost/plugin-barman-cloud:dev";

/** Name of the PostgreSQL image of a major version in the local cluster. */
export const postgresImage = (major: PostgresMajor): string => `localhost/postgresql:${major}`;

export interface ImageArchive {
  name: string;
  /** A docker-archive (`docker save` format). */
  path: string;
  /** Digest of the image's configuration, which is its identity. */
  digest: string;
}

export interface ImageArchivesOptions {
  /** Names of the images wanted. @default all */
  only?: readonly string[];
  log?: (line: string) => void;
}

/** How to tell whether an image is up to date, and how to build it. */
interface Recipe {
  name: string;
  key: string;
  build(archive: string): Promise<void>;
}

/**
 * Makes the archives of our images, side by side, and gives them in the order operator, plugin, PostgreSQL 17, PostgreSQL 18.
 *
 * Archives are kept by the hash of what goes in: unchanged inputs cost no build.
 */
export async function ensureImageArchives(options: ImageArchivesOptions = {}): Promise<ImageArchive[]> {
  const log = options.log ?? (() => {});
  const wanted = chooseImages(options.only);
  const recipes = [
    ...(wanted.includes(operatorImage) ? [operatorRecipe()] : []),
    ...(wanted.includes(pluginImage) ? [pluginRecipe()] : []),
    ...majors.filter((major) => wanted.includes(postgresImage(major))).map((major) => postgresRecipe(major, log)),
    ...(wanted.includes(pgbouncerImage) ? [pgbouncerRecipe(log)] : []),
  ];
  const results = await Promise.allSettled(recipes.map(async (recipe) => ensureArchive(await recipe, log)));
  // All have ended before the first failure is told, so that none goes on in the background.
  return results.map((result) => {
    if (result.status === "rejected") throw result.reason;
    return result.value;
  });
}

const majors = Object.keys(suites) as PostgresMajor[];
const known = [operatorImage, pluginImage, ...majors.map(postgresImage), pgbouncerImage];

/** The local names of the images that were asked for, or of all; refuses a name that is none of them. */
export function chooseImages(only: readonly string[] = known): string[] {
  const unknown = only.filter((name) => !known.includes(name));
  if (unknown.length > 0) throw new Error(`No such image: ${unknown.join(", ")}. Known: ${known.join(", ")}.`);
  return known.filter((name) => only.includes(name));
}

/** Whether the archive of a PostgreSQL image is in the cache. */
export async function isPostgresImageBuilt(major: PostgresMajor): Promise<boolean> {
  return existsSync(placeOf(await postgresRecipe(major, () => {})).path);
}

/** Whether the archive of the PgBouncer image is in the cache. */
export async function isPgbouncerImageBuilt(): Promise<boolean> {
  return existsSync(placeOf(await pgbouncerRecipe(() => {})).path);
}

function placeOf({ name, key }: Recipe): { folder: string; stem: string; path: string } {
  const folder = cacheFolder("images");
  const stem = name.replace(/^.*\//, "").replace(":", "-");
  return { folder, stem, path: join(folder, `${stem}.${key.slice(0, 16)}.tar`) };
}

async function ensureArchive(recipe: Recipe, log: (line: string) => void): Promise<ImageArchive> {
  const { folder, stem, path } = placeOf(recipe);
  if (!existsSync(path)) {
    await withFileLock(join(folder, `${stem}.lock`), async () => {
      if (!existsSync(path)) await buildArchive(recipe, path, log);
      await removeOlder(folder, stem, 3);
    });
  }
  await utimes(path, new Date(), new Date()); // in use: the last to be removed
  return { name: recipe.name, path, digest: await readDigest(path) };
}

async function buildArchive(recipe: Recipe, path: string, log: (line: string) => void) {
  const unfinished = `${path}.${randomUUID()}.part`;
  const started = Date.now();
  log(`${recipe.name}: building`);
  try {
    await recipe.build(unfinished);
    await rename(unfinished, path);
  } finally {
    await rm(unfinished, { force: true });
  }
  const size = Math.round((await stat(path)).size / 1e6);
  log(`${recipe.name}: ready after ${Math.round((Date.now() - started) / 1000)} s (${size} MB)`);
}

async function postgresRecipe(major: PostgresMajor, log: (line: string) => void): Promise<Recipe> {
  const context = join(repository, "images", "postgresql");
  const dockerfile = join(context, "Dockerfile");
  return {
    name: postgresImage(major),
    key: hashText(await readFile(dockerfile, "utf8"), process.arch, ...baseRecipe(major)),
    async build(archive) {
      const engine = await chooseEngine(log);
      const base = await ensurePostgresBase(major, log);
      const build = { name: postgresImage(major), dockerfile, context, base, args: { MAJOR: major } };
      await engine.buildArchive(build, archive);
    },
  };
}

async function pluginRecipe(): Promise<Recipe> {
  const runtime = await buildPluginRuntime();
  return programRecipe(pluginImage, runtime, await pluginContent(hostArchitecture, runtime));
}

async function operatorRecipe(): Promise<Recipe> {
  const runtime = await buildRuntime();
  return programRecipe(operatorImage, runtime, await operatorContent({ arch: hostArchitecture, runtime }));
}

async function programRecipe(name: string, runtime: string, content: ImageContent): Promise<Recipe> {
  const { hash, version } = await readManifest(runtime);
  const packers = ["content.ts", "plugin-root.ts", "oci.ts"].map((file) => join(repository, "images", file));
  const files = await Promise.all([...packers, await trustedCertificates()].map(hashFile));
  return {
    name,
    key: hashText(JSON.stringify(content.settings), hash, version, statedCommit() ?? "", ...files),
    build: (archive) => writeDockerArchive(content, name, archive),
  };
}

/**
 * Builds an operator's image around a runtime folder that differs from this checkout's, as another release would have it,
 * and gives its archive's path; nothing of it is kept in the cache.
 */
export async function buildOperatorImage(
  { name, runtime, archive }: { name: string; runtime: string; archive: string },
  log: (line: string) => void,
): Promise<string> {
  log(`${name}: building`);
  await writeDockerArchive(await operatorContent({ arch: hostArchitecture, runtime }), name, archive);
  return archive;
}

async function readDigest(archive: string): Promise<string> {
  const text = await runCommand("tar", ["-xOf", archive, "manifest.json"]);
  const [image] = JSON.parse(text) as { Config: string }[];
  // Written as HASH.json by some tools, as blobs/sha256/HASH by others.
  const hash = /([0-9a-f]{64})(\.json)?$/.exec(image?.Config ?? "")?.[1];
  if (!hash) throw new Error(`The archive ${archive} names no image configuration.`);
  return `sha256:${hash}`;
}

async function removeOlder(folder: string, stem: string, keep: number): Promise<void> {
  const names = (await readdir(folder)).filter((name) => name.startsWith(`${stem}.`) && name.endsWith(".tar"));
  const files = await Promise.all(
    names.map(async (name) => ({ path: join(folder, name), at: (await stat(join(folder, name))).mtimeMs })),
  );
  // Another clone may be about to load one that it has just built.
  const inUseSince = Date.now() - 10 * 60_000;
  const old = files.sort((a, b) => b.at - a.at).filter(({ at }, index) => index >= keep && at < inUseSince);
  await Promise.all(old.map(({ path }) => rm(path, { force: true })));
}
