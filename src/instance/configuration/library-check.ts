import type { Settings } from "../../postgres/configuration.ts";
import type { InstanceContext } from "../instance-context.ts";

/** With a missing library in the first PostgreSQL does not start; with one in the second it lets nobody in. */
export const libraryLists = ["shared_preload_libraries", "session_preload_libraries"] as const;

export function splitLibraries(list: string | undefined): string[] {
  return (list ?? "").split(",").flatMap((it) => it.trim() || []);
}

/** Arguments with which `postgres` loads its libraries as a start would, and then ends. */
function loadAndExit(major: number): string[] {
  if (major >= 15) return ["-C", "shared_memory_size"];
  // Older versions have no such mode. They read the certificate right after the libraries, and the stand-in has none.
  return ["--ssl=on", "--listen-addresses=", "--unix-socket-directories="];
}

/**
 * Whether PostgreSQL finds no file for a library.
 * It locks its data directory, so it gets a stand-in. Any other failure proves nothing: the library may need its own settings.
 */
export async function isLibraryMissing(context: InstanceContext, library: string, wanted: Settings): Promise<boolean> {
  const { files, paths, processes, settings } = context;
  const directory = `${paths.tmp}/library-check`;
  const searchPath = wanted.get("dynamic_library_path");
  try {
    await files.makeDirectory(directory, 0o700);
    await files.chmod(directory, 0o700);
    await files.makeDirectory(`${directory}/global`, 0o700);
    await files.writeAtomic(`${directory}/postgresql.conf`, "", 0o600);
    await processes.run("cp", [`${paths.pgData}/PG_VERSION`, directory]);
    await processes.run("cp", [paths.controlFile, `${directory}/global`]);
    const args = [
      ...loadAndExit(await context.data.major()),
      "-D",
      directory,
      "--lc-messages=C",
      `--shared-preload-libraries=${library}`,
    ];
    if (searchPath !== undefined) args.push(`--dynamic-library-path=${searchPath}`);
    const { stderr } = await processes.run(settings.postgresName, args, { env: { ...settings.environment } });
    return stderr.includes(`could not access file "${library.replaceAll('"', "")}"`);
  } finally {
    await files.remove(directory, { recursive: true });
  }
}
