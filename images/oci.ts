// Packs root file systems as images (OCI Image Format 1.1). With one layer and no RUN step there is nothing to execute, so
// this needs neither root, nor user namespaces, nor a daemon, as container engines do.
import { randomUUID } from "node:crypto";
import { mkdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { hashFile, repository } from "./cache.ts";
import { runCommand } from "./command.ts";
import type { ImageContent } from "./content.ts";

interface Descriptor {
  mediaType: string;
  digest: string;
  size: number;
}

const types = {
  index: "application/vnd.oci.image.index.v1+json",
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  layer: "application/vnd.oci.image.layer.v1.tar",
} as const;

const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const created = "1970-01-01T00:00:00Z";

/** Writes one image in the format of `docker save`. */
export async function writeDockerArchive(content: ImageContent, name: string, archive: string): Promise<void> {
  await inScratchFolder(async (folder) => {
    const { config, layer } = await addImage(folder, content);
    const manifest = [{ Config: blobPath(config), RepoTags: [name], Layers: [blobPath(layer)] }];
    await writeFile(join(folder, "manifest.json"), JSON.stringify(manifest));
    await writeTar(folder, ["manifest.json", "blobs"], archive);
  });
}

/** Writes a docker-archive of the image in `base` with one more layer, and with other values for some of its variables. */
export async function extendDockerArchive(
  base: string,
  { layOut, env }: { layOut: ImageContent["layOut"]; env: Readonly<Record<string, string>> },
  name: string,
  archive: string,
): Promise<void> {
  await inScratchFolder(async (folder) => {
    await runCommand("tar", ["--extract", "--file", base, "--directory", folder]);
    const read = async (file: string): Promise<unknown> => JSON.parse(await readFile(join(folder, file), "utf8"));
    const [image] = (await read("manifest.json")) as [{ Config: string; Layers: string[] }];
    const old = (await read(image.Config)) as { config: { Env: string[] }; rootfs: { diff_ids: string[] } };
    await layOut(join(folder, "root"));
    const layer = await addBlob(folder, types.layer, (file) => writeTar(join(folder, "root"), ["."], file));
    const kept = old.config.Env.filter((it) => !Object.hasOwn(env, it.slice(0, it.indexOf("="))));
    const config = await addJson(folder, types.config, {
      ...old,
      config: { ...old.config, Env: [...kept, ...Object.entries(env).map((pair) => pair.join("="))] },
      rootfs: { ...old.rootfs, diff_ids: [...old.rootfs.diff_ids, layer.digest] },
      history: undefined,
    });
    const Layers = [...image.Layers, blobPath(layer)];
    await writeFile(
      join(folder, "manifest.json"),
      JSON.stringify([{ Config: blobPath(config), RepoTags: [name], Layers }]),
    );
    await writeTar(folder, ["manifest.json", blobPath(config), ...Layers], archive);
  });
}

/** Writes an OCI layout that holds one manifest list, with an image for each architecture, and lends it to `use`. */
export function withManifestList<T>(
  contents: readonly ImageContent[],
  use: (layout: string, digest: string) => Promise<T>,
): Promise<T> {
  return inScratchFolder(async (folder) => {
    const manifests: object[] = [];
    for (const content of contents) {
      const { config, layer } = await addImage(folder, content);
      const manifest = { schemaVersion: 2, mediaType: types.manifest, config, layers: [layer] };
      const platform = { architecture: content.arch, os: "linux" };
      manifests.push({ ...(await addJson(folder, types.manifest, manifest)), platform });
    }
    const list = await addJson(folder, types.index, { schemaVersion: 2, mediaType: types.index, manifests });
    await writeFile(join(folder, "index.json"), JSON.stringify({ schemaVersion: 2, manifests: [list] }));
    await writeFile(join(folder, "oci-layout"), JSON.stringify({ imageLayoutVersion: "1.0.0" }));
    return use(folder, list.digest);
  });
}

async function addImage(folder: string, content: ImageContent): Promise<{ config: Descriptor; layer: Descriptor }> {
  const root = join(folder, "root");
  await content.layOut(root);
  const layer = await addBlob(folder, types.layer, (file) => writeTar(root, ["."], file));
  await rm(root, { recursive: true });
  const { user, env, entrypoint } = content.settings;
  const variables = Object.entries({ PATH: defaultPath, ...env }).map(([name, value]) => `${name}=${value}`);
  const config = await addJson(folder, types.config, {
    created,
    architecture: content.arch,
    os: "linux",
    config: { User: user, Env: variables, Entrypoint: entrypoint },
    rootfs: { type: "layers", diff_ids: [layer.digest] },
    history: [{ created, created_by: "npm run build" }],
  });
  return { config, layer };
}

function addJson(folder: string, mediaType: string, value: object): Promise<Descriptor> {
  return addBlob(folder, mediaType, (file) => writeFile(file, JSON.stringify(value)));
}

async function addBlob(
  folder: string,
  mediaType: string,
  write: (file: string) => Promise<unknown>,
): Promise<Descriptor> {
  const file = join(folder, "blob");
  await write(file);
  const descriptor = { mediaType, digest: `sha256:${await hashFile(file)}`, size: (await stat(file)).size };
  await rename(file, join(folder, blobPath(descriptor)));
  return descriptor;
}

function blobPath({ digest }: Descriptor): string {
  return `blobs/${digest.replace(":", "/")}`;
}

function writeTar(folder: string, names: readonly string[], file: string): Promise<string> {
  const fixed = ["--format=gnu", "--sort=name", "--mtime=@0", "--owner=0", "--group=0", "--numeric-owner"];
  return runCommand("tar", ["--create", "--file", file, "--directory", folder, ...fixed, ...names]);
}

async function inScratchFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = join(repository, "build", "image", `oci.${randomUUID()}`);
  await mkdir(join(folder, "blobs", "sha256"), { recursive: true });
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
