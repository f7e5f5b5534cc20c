// Carries the old version's programs from its image into the new one, where pg_upgrade needs both.
import { existsSync } from "node:fs";
import { cp } from "node:fs/promises";
import { basename, dirname } from "node:path";
import type { InstanceContext } from "../instance-context.ts";

type Tools = Pick<InstanceContext, "files" | "processes">;

/** Versions of the libraries that decide how text sorts; empty when the image does not tell. */
export interface CollationLibraries {
  libc: string;
  icu: string;
}

interface OldImage extends CollationLibraries {
  /** The copies of what pg_upgrade runs or loads. */
  binaries: string[];
}

/** LLVM is larger than all the rest, and no query of an upgrade is compiled. */
const jit = /^(bitcode|llvmjit.*)$/;
const usedPrograms: readonly string[] = ["postgres", "pg_ctl", "pg_controldata", "pg_resetwal"];

/** Where the image's PostgreSQL has its programs, its modules and its other files. */
export async function readInstallation({ processes }: Tools): Promise<Record<"bin" | "lib" | "share", string>> {
  const { code, stdout, stderr } = await processes.run("pg_config", ["--bindir", "--pkglibdir", "--sharedir"]);
  const [bin, lib, share] = stdout.split("\n");
  if (code !== 0 || !bin || !lib || !share) throw new Error(`pg_config failed: ${stderr.trim()}`);
  return { bin, lib, share };
}

/** `instance upgrade prepare`, in the old image. PostgreSQL finds its files relative to its programs, so the layout is kept. */
export async function copyOldPrograms(tools: Tools, target: string): Promise<void> {
  const { files } = tools;
  const { bin, lib, share } = await readInstallation(tools);
  await files.remove(target, { recursive: true });
  await files.makeDirectory(`${target}/libraries`, 0o750);
  const filter = (path: string) => !jit.test(basename(path)) && existsSync(path);
  for (const folder of [bin, lib, share])
    await cp(folder, `${target}${folder}`, { recursive: true, dereference: true, filter });
  const modules = (await files.list(lib)).filter((name) => name.endsWith(".so") && !jit.test(name));
  const binaries = [...usedPrograms.map((name) => `${bin}/${name}`), ...modules.map((name) => `${lib}/${name}`)];
  for (const [name, path] of await linkedLibraries(tools, binaries))
    if (path) await cp(path, `${target}/libraries/${name}`, { dereference: true });
  const image: OldImage = {
    ...(await readCollationLibraries(tools, `${bin}/postgres`)),
    binaries: binaries.map((path) => `${target}${path}`),
  };
  await files.writeAtomic(`${target}/image.json`, JSON.stringify(image));
  await files.writeAtomic(`${target}/bindir.txt`, `${target}${bin}`);
}

export interface OldPrograms {
  binDir: string;
  /** Holds the shared libraries that the old programs need and the new image lacks, and no others. */
  libraryDir: string;
  collation: CollationLibraries;
}

/** Makes the copied programs runnable in this image. */
export async function openOldPrograms(tools: Tools, bindirFile: string): Promise<OldPrograms> {
  const { files } = tools;
  const root = dirname(bindirFile);
  const [binDir, text] = [await files.read(bindirFile), await files.read(`${root}/image.json`)];
  if (!binDir || !text) throw new Error(`${root} lacks the old programs, which the init container "prepare" copies`);
  const { binaries, ...collation } = JSON.parse(text) as OldImage;
  const libraryDir = `${root}/missing`;
  await files.remove(libraryDir, { recursive: true });
  await files.makeDirectory(libraryDir);
  const carried = new Set(await files.list(`${root}/libraries`));
  // A library's own needs show only once it is found.
  for (let isComplete = false; !isComplete; ) {
    isComplete = true;
    for (const [name, path] of await linkedLibraries(tools, binaries, libraryDir)) {
      if (path || !carried.delete(name)) continue;
      await files.symlink(`${root}/libraries/${name}`, `${libraryDir}/${name}`);
      isComplete = false;
    }
  }
  return { binDir: binDir.trim(), libraryDir, collation };
}

export async function readCollationLibraries(tools: Tools, postgres: string): Promise<CollationLibraries> {
  const libc = await tools.processes.run("getconf", ["GNU_LIBC_VERSION"]).catch(() => undefined);
  const names = [...(await linkedLibraries(tools, [postgres])).keys()];
  return { libc: libc?.stdout.trim() ?? "", icu: names.find((name) => name.startsWith("libicui18n")) ?? "" };
}

/** Paths of shared libraries by name, `undefined` for one that is not found. An image without ldd tells of none. */
async function linkedLibraries(
  { processes }: Tools,
  binaries: readonly string[],
  libraryDir?: string,
): Promise<Map<string, string | undefined>> {
  const searched = [process.env["LD_LIBRARY_PATH"], libraryDir].filter(Boolean).join(":");
  const env = { PATH: process.env["PATH"] ?? "", LD_LIBRARY_PATH: searched, LC_ALL: "C" };
  const result = await processes.run("ldd", binaries, { env }).catch(() => undefined);
  const lines = (result?.stdout ?? "").matchAll(/^\s+([^\s/]+) => (?:(\/\S+)|not found)/gm);
  return new Map([...lines].map(([, name = "", path]) => [name, path]));
}
