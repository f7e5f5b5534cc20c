import { cp } from "node:fs/promises";
import { dirname } from "node:path";
import type { Cluster } from "../../api/generated/cluster.ts";
import { buildExtensionPaths } from "../../postgres/image-extensions.ts";
import type { InstanceContext } from "../instance-context.ts";
import { readInstallation } from "./old-programs.ts";

/**
 * The PATH for the new programs. pg_upgrade looks for an old function's `$libdir/name` in PostgreSQL's own directory, although
 * the server finds it in an image volume later. So with image extensions, the upgrade runs from a copy that has their modules too.
 */
export async function pathWithExtensions(context: InstanceContext, { status }: Cluster): Promise<string> {
  const { files, paths, settings } = context;
  const path = settings.environment["PATH"] ?? "";
  const searched = buildExtensionPaths(status?.targetPgDataImageInfo?.extensions ?? [], "/new-extensions", {});
  if (!searched) return path;
  const { bin, lib, share } = await readInstallation(context);
  const root = `${paths.scratch}/new`;
  await files.remove(root, { recursive: true });
  await cp(bin, `${root}${bin}`, { recursive: true, dereference: true });
  await files.makeDirectory(`${root}${lib}`);
  for (const folder of searched.dynamic_library_path.split(":").map((it) => (it === "$libdir" ? lib : it))) {
    for (const name of await files.list(folder)) {
      const link = `${root}${lib}/${name}`;
      if (!(await files.exists(link))) await files.symlink(`${folder}/${name}`, link);
    }
  }
  await files.makeDirectory(dirname(`${root}${share}`));
  await files.symlink(share, `${root}${share}`);
  return `${root}${bin}:${path}`;
}
