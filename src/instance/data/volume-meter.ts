import { stat, statfs } from "node:fs/promises";
import { basename } from "node:path";
import type { VolumeKey } from "../../api/volume-growth.ts";
import type { VolumeUsage } from "../../api/volume-usage.ts";
import { planVolumeProbe } from "../../plan/instance/volume-probe.ts";
import type { ControlData } from "../../postgres/control-data.ts";
import { within } from "../../runtime/within.ts";
import { writeTerminationMessage } from "../bootstrap/termination-message.ts";
import type { InstanceContext } from "../instance-context.ts";
import { findRetainedWal } from "./retained-wal.ts";

/** Longest delay of a failed container's end, in milliseconds. */
const exitLimitMs = 2_000;
/** The kubelet keeps this many bytes of a termination message. */
const terminationBytes = 4_096;

/** Measures how full the volumes are, only when asked. */
export class VolumeMeter {
  readonly #context: InstanceContext;
  /** One at a time: calls into a hung file system would use up the thread pool. */
  #reading: Promise<VolumeUsage> | undefined;
  #control: { changedMs: number; data: ControlData } | undefined;

  constructor(context: InstanceContext) {
    this.#context = context;
  }

  async read(): Promise<VolumeUsage> {
    const { silentVolumes, stalledVolumes } = this.#context.state;
    if (silentVolumes || stalledVolumes) throw new Error("a volume takes no writes");
    this.#reading ??= this.#measure().finally(() => {
      this.#reading = undefined;
    });
    return this.#reading;
  }

  /** Leaves a reading in the pod's status, where the operator finds it while the container is down. */
  async leaveLastReading(): Promise<void> {
    const leave = async () => writeTerminationMessage(JSON.stringify(await this.read()), undefined, terminationBytes);
    await within(this.#context.clock, exitLimitMs, leave(), undefined).catch(() => undefined);
  }

  async #measure(): Promise<VolumeUsage> {
    const { files, settings, state } = this.#context;
    const mounts = await files.read("/proc/self/mountinfo").catch(() => undefined);
    const volumes: VolumeUsage["volumes"] = {};
    for (const [at, folder] of planVolumeProbe(state.cluster, settings, mounts).folders.entries()) {
      const other: VolumeKey = folder === settings.walVolume ? "walStorage" : `tablespaces.${basename(folder)}`;
      const { bsize, blocks, bfree, bavail } = await statfs(folder);
      const usage = { total: blocks * bsize, used: (blocks - bfree) * bsize, available: bavail * bsize };
      volumes[at === 0 ? "storage" : other] = usage;
    }
    const wal = await this.#readControl()
      .then((control) => findRetainedWal(this.#context, control))
      .catch(() => undefined);
    return { volumes, ...(wal ? { wal } : {}) };
  }

  async #readControl(): Promise<ControlData> {
    const { paths, data } = this.#context;
    const { mtimeMs: changedMs } = await stat(paths.controlFile);
    if (this.#control?.changedMs !== changedMs) this.#control = { changedMs, data: await data.control() };
    return this.#control.data;
  }
}
