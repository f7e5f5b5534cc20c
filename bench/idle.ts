import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { nodeArgs } from "../images/runtime.ts";
import { childrenOf } from "../local/process/processes.ts";
import { Lab, type LabInstance } from "../test/contract/instance/lab.ts";
import { listProcesses } from "../test/contract/instance/processes.ts";
import { cpuSeconds } from "./process-usage.ts";
import { type Bench, peerOrigin, report } from "./report.ts";

/** The default period of both probes, and the operator's of a healthy cluster. */
const probeMs = 10_000;
const statusMs = 60_000;
/** Code that runs once in ten seconds takes minutes to be compiled as it is in a pod that has run for days. */
const warmUpMs = 300_000;

/** CPU time of idle instance managers. `BENCH_NODE_ARGS` adds options of node. */
export const idleBench: Bench = {
  about: "CPU time of an idle primary's instance manager and launcher, over one minute",
  async run() {
    const lab = await Lab.start({ instances: 3 });
    try {
      const instances = await startInstances(lab);
      await visit(instances, warmUpMs);
      const sample = () => ({ atMs: performance.now(), cpu: instances.map((it) => cpuOf(lab, it)) });
      const before = sample();
      await visit(instances, statusMs);
      const after = sample();
      const seconds = (after.atMs - before.atMs) / 1_000;
      const millicores = (index: number, part: "manager" | "launcher"): number =>
        (((after.cpu[index]?.[part] ?? Number.NaN) - (before.cpu[index]?.[part] ?? Number.NaN)) / seconds) * 1_000;
      for (const [index, role] of ["primary", "standby"].entries()) {
        const [manager, launcher] = [millicores(index, "manager"), millicores(index, "launcher")];
        report({
          bench: "idle",
          metric: `instance manager and launcher of a ${role}`,
          ours: manager + launcher,
          unit: "millicores",
          ...(role === "primary" ? { peer: 3, goal: { most: 5 } } : { peer: Number.NaN }),
          context: { manager, launcher, seconds, peer: peerOrigin },
        });
      }
    } finally {
      await lab.stop();
    }
  },
};

/** A primary and two standbys under the launcher, with the image's options of node. */
async function startInstances(lab: Lab): Promise<LabInstance[]> {
  const instances = [await lab.instance("lab-1"), await lab.instance("lab-2"), await lab.instance("lab-3")];
  const peers = instances.map((it) => `${it.name}=127.0.0.1:${it.ports.status}`).join();
  const options = [...nodeArgs, process.env["BENCH_NODE_ARGS"] ?? ""].join(" ");
  for (const [index, instance] of instances.entries()) {
    const script = `#!/bin/sh\nshift\nexec "${lab.node}" ${options} "${lab.bundle}" "$@"\n`;
    writeFileSync(join(instance.scratch, "runtime", "node"), script);
    const job =
      index === 0
        ? instance.job("initdb", ["--app-db-name=app", "--app-user=app"])
        : instance.job("join", ["--parent-node", "127.0.0.1"]);
    if ((await job.exit) !== 0) throw new Error(`${instance.name} got no data: ${instance.output.slice(-2_000)}`);
    if (index === 0) lab.route(instance);
    instance.run({ launcher: true, environment: { CNPG_TS_PEER_ADDRESSES: peers } });
    await instance.ready();
  }
  return instances;
}

/** Plays the kubelet and the operator for that long; each request has a TLS connection of its own, as theirs have. */
async function visit(instances: readonly LabInstance[], ms: number): Promise<void> {
  const ask = async (path: string): Promise<void> => {
    const pause = delay(probeMs / 2);
    for (const instance of instances) {
      const { status, body } = await instance.get(path, { operator: path === "/pg/status" });
      if (status !== 200) throw new Error(`${instance.name} answered ${path} with ${status}: ${body}`);
    }
    await pause;
  };
  const status = ask("/pg/status");
  for (let left = ms; left > 0; left -= probeMs) {
    await Promise.all([status, ask("/readyz")]);
    await ask("/healthz");
  }
}

/** The launcher's part includes its helpers, which probe the volumes. */
function cpuOf(lab: Lab, instance: LabInstance): { manager: number; launcher: number } {
  const launchers = listProcesses().filter(({ program }) => program === join(instance.scratch, "manager"));
  const children = instance.launcherPids().flatMap(childrenOf);
  const managers = listProcesses().filter(({ pid, command }) => children.includes(pid) && command.includes(lab.bundle));
  if (managers.length !== 1) throw new Error(`${instance.name} runs ${managers.length} instance managers`);
  const sum = (processes: readonly { pid: number }[]): number =>
    processes.reduce((total, { pid }) => total + cpuSeconds(pid), 0);
  return { manager: sum(managers), launcher: sum(launchers) };
}
