import { appendFile, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { ensurePostgresBase, type PostgresMajor } from "../../../images/base.ts";
import { runCommand } from "../../../images/command.ts";
import { claimFolder, removeAbandoned } from "../../../local/control-plane/abandoned.ts";
import { spawnContained } from "../../support/contained.ts";

/** The mounts end with the process namespace. */
const enter = `root=$1; volumes=$2; scratch=$3; shift 3
  mount --bind "$volumes" "$root/var/lib/postgresql" && mount --bind "$scratch" "$root/controller" &&
  mount --rbind /dev "$root/dev" && mount -t tmpfs shm "$root/dev/shm" && mount -t proc proc "$root/proc" &&
  exec unshare --ipc chroot --userspec=26:26 "$root" "$@"`;

/** The root file systems of the PostgreSQL images, to run programs in as a pod's containers would. */
export async function unpackImageRoots(majors: readonly PostgresMajor[]) {
  removeAbandoned(tmpdir(), "roots-");
  const folder = await mkdtemp(join(tmpdir(), "roots-"));
  claimFolder(folder);
  const scratch = join(folder, "controller");
  for (const name of ["tmp", "run"]) await mkdir(join(scratch, name), { recursive: true });
  await runCommand("cp", [process.execPath, join(scratch, "node")]);
  await runCommand("chown", ["-R", "26:26", scratch]);
  for (const major of majors) {
    const root = join(folder, major);
    await mkdir(join(root, "controller"), { recursive: true });
    await runCommand("tar", ["-xf", await ensurePostgresBase(major, () => {}), "-C", root, "--exclude=./dev/*"]);
    await appendFile(join(root, "etc/passwd"), "operand:x:26:26::/tmp:/bin/sh\n");
  }
  return {
    folder,
    scratch,
    /** Runs a command with `volumes` at /var/lib/postgresql. Whatever it leaves running is killed. */
    async run(major: PostgresMajor, volumes: string, command: readonly string[]) {
      const env = {
        PATH: `/usr/lib/postgresql/${major}/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
        PGDATA: "/var/lib/postgresql/data/pgdata",
        PGHOST: "/controller/run",
        LANG: "C.UTF-8",
      };
      // As in a new pod, no socket is left.
      await runCommand("find", [join(scratch, "run"), "-mindepth", "1", "-delete"]);
      const started = spawnContained(["sh", "-c", enter, "sh", join(folder, major), volumes, scratch, ...command], {
        env,
        stdio: ["ignore", "pipe", "pipe"],
      });
      const streams = [started.process.stdout, started.process.stderr];
      const [stdout = "", stderr = ""] = await Promise.all(streams.map((it) => (it ? text(it) : "")));
      return { code: await started.exit, stdout: stdout.trim(), stderr };
    },
    remove: () => rm(folder, { recursive: true, force: true }),
  };
}
