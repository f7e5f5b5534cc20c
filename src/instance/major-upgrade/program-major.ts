import type { InstanceContext } from "../instance-context.ts";

/** The major version of the image's PostgreSQL, whatever its tag says. */
export async function readProgramMajor({ processes, settings }: InstanceContext): Promise<number> {
  const { stdout, stderr } = await processes.run("pg_controldata", ["--version"], { env: { ...settings.environment } });
  const major = /\(PostgreSQL\) (\d+)/.exec(stdout)?.[1];
  if (major === undefined) throw new Error(`cannot tell the version of PostgreSQL in this image: ${stderr.trim()}`);
  return Number(major);
}
