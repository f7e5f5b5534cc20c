import { cpSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hostArchitecture, spellings } from "../../images/architecture.ts";
import { unpackPgbouncer } from "../../images/pgbouncer.ts";

/** Copies the local image's PgBouncer into a folder, where any user can run it with its own libraries; gives its path. */
export async function installPgbouncer(folder: string): Promise<string> {
  const root = await unpackPgbouncer();
  const [program, lib] = [join(folder, "pgbouncer"), join(folder, "pgbouncer-lib")];
  const filter = (path: string) => !path.endsWith("/gconv");
  cpSync(join(root, "usr/lib", spellings[hostArchitecture].gnu), lib, {
    recursive: true,
    verbatimSymlinks: true,
    filter,
  });
  cpSync(join(root, "usr/sbin/pgbouncer"), join(lib, "pgbouncer"));
  const loader = readdirSync(lib).find((name) => name.startsWith("ld-linux"));
  writeFileSync(program, `#!/bin/sh\nexec ${lib}/${loader} --library-path ${lib} ${lib}/pgbouncer "$@"\n`, {
    mode: 0o755,
  });
  return program;
}
