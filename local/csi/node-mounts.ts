import { type BigIntStatsFs, readFileSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { readRecord } from "../cluster/inside/record.ts";
import { firstMounts, loopDevicesUnder } from "../cluster/loop-devices.ts";
import { isAlive } from "../process/identity.ts";
import { enterArguments } from "../process/namespaces.ts";
import { run } from "../process/run.ts";
import { CsiError } from "./csi-error.ts";
import { findMount, type MountEntry, parseMountTable } from "./mount-table.ts";

const commandTimeoutMs = 30_000;

/** The mounts of one node, looked at and changed from beside the control plane. */
export class NodeMounts {
  /** `recordFile` notes the node's first process, another one after each start of the node. */
  constructor(private readonly recordFile: string) {}

  /** What is mounted there. */
  at(path: string): MountEntry | undefined {
    return findMount(parseMountTable(this.mountInfo()), path);
  }

  /** Does the work while the filesystem in that file is written out and stands still. */
  async whileFrozen(file: string, work: () => Promise<void>): Promise<void> {
    const devices = loopDevicesUnder(dirname(file)).flatMap((it) => (it.file === file ? [it.device] : []));
    const [mount] = firstMounts(this.mountInfo(), devices);
    if (!mount) return work();
    await this.command("fsfreeze", ["--freeze", mount.path]);
    try {
      await work();
    } finally {
      await this.command("fsfreeze", ["--unfreeze", mount.path]);
    }
  }

  /** Runs a program among the node's mounts. */
  async command(name: string, args: readonly string[]): Promise<void> {
    await run("nsenter", enterArguments(this.pid(), [name, ...args]), { timeoutMs: commandTimeoutMs });
  }

  /** Unmounts what is there; nothing being there is as good. */
  async remove(path: string): Promise<void> {
    while (this.at(path)) await this.command("umount", [path]);
  }

  /** Sizes of a mounted filesystem. */
  statfs(path: string): Promise<BigIntStatsFs> {
    return statfs(`/proc/${this.pid()}/root${path}`, { bigint: true });
  }

  private mountInfo(): string {
    return readFileSync(`/proc/${this.pid()}/mountinfo`, "utf8");
  }

  private pid(): number {
    const record = readRecord(this.recordFile);
    if (!record || !isAlive(record)) throw new CsiError("UNAVAILABLE", "the node is not running");
    return record.pid;
  }
}
