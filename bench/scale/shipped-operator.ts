import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, copyFileSync, mkdirSync, openSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { programs, writeProgram } from "../../images/bundle.ts";
import { operatorArgs } from "../../images/runtime.ts";
import { buildLauncher } from "../../launcher/build.ts";
import { lastLines } from "../../local/process/background.ts";
import { choosePort } from "../../local/process/free-port.ts";
import type { Container, PodSpec } from "../../src/api/generated/kubernetes.ts";
import { parseQuantity } from "../../src/api/quantity.ts";
import { installOperator } from "../../test/contract/operator/least-privilege.ts";
import type { World } from "../../test/contract/operator/world.ts";
import { dieWithParent } from "../../test/support/contained.ts";
import { limitMemory } from "../../test/support/memory-limit.ts";
import type { LeaseRelay } from "./lease-relay.ts";

/** The operator as its Deployment runs it: by the launcher, with the chart's flags, RBAC, webhooks and memory limit. */
export interface ShippedOperator {
  readonly pid: number;
  /** Sum of a metric's samples whose labels hold that text. */
  metric(name: string, labels?: string): Promise<number>;
  /** Why it ended; `undefined` while it runs. */
  failure(): string | undefined;
  stop(): Promise<void>;
}

function chartContainer(): Container {
  const manifests = parseAllDocuments(readFileSync("dist/operator.k8s.yaml", "utf8"));
  const deployment = manifests.find((it) => it.get("kind") === "Deployment")?.toJS() as {
    spec: { template: { spec: PodSpec } };
  };
  return deployment.spec.template.spec.containers[0] as Container;
}

/** The variables that the chart sets; the only one without a value is the pod's namespace. */
export function chartEnvironment(): Record<string, string> {
  return Object.fromEntries((chartContainer().env ?? []).map((it) => [it.name, it.value ?? "cnpg-system"]));
}

/** `moreNodeArgs` follow the image's own, for a profile. */
export async function startShippedOperator(
  world: World,
  relay: LeaseRelay,
  folder: string,
  moreNodeArgs: readonly string[],
): Promise<ShippedOperator> {
  const runtime = join(folder, "runtime");
  mkdirSync(runtime);
  copyFileSync(await buildLauncher(), join(folder, "manager"));
  symlinkSync(process.execPath, join(runtime, "node"));
  writeFileSync(join(runtime, "operator-args"), [...operatorArgs, ...moreNodeArgs].join("\n"));
  await writeProgram(join(runtime, "operator.cjs"), programs["operator.cjs"]);
  const [webhookPort, metricsPort] = [await choosePort(), await choosePort()];
  const installation = await installOperator(world, { webhookPort });
  relay.redirect(installation.kubeconfig);
  const container = chartContainer();
  const [program = "", ...args] = [
    ...dieWithParent(),
    // V8 sizes its heap by the memory limit, so node starts only once that is set.
    ...["sh", "-c", 'read -r _; exec "$@"', "sh", join(folder, "manager")],
    ...(container.args ?? []),
    `--kubeconfig=${installation.kubeconfig}`,
    `--webhook-port=${webhookPort}`,
    `--metrics-bind-address=127.0.0.1:${metricsPort}`,
  ];
  const logFile = join(folder, "operator.log");
  const log = openSync(logFile, "a");
  const env = { PATH: process.env["PATH"] ?? "", ...chartEnvironment() };
  const child = spawn(program, args, { env, stdio: ["pipe", log, log] });
  closeSync(log);
  const ended = once(child, "exit");
  const pid = child.pid ?? 0;
  // Quantities are kept in billionths.
  const bytes = (parseQuantity(String(container.resources?.limits?.["memory"])) ?? 0n) / 1_000_000_000n;
  const limit = limitMemory(pid, Number(bytes));
  child.stdin?.end("\n");
  return {
    pid,
    async metric(name, labels = "") {
      const text = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
      const samples = text.split("\n").filter((it) => it.startsWith(`${name}{`) && it.includes(labels));
      return samples.reduce((sum, it) => sum + Number(it.slice(it.lastIndexOf(" "))), 0);
    },
    failure() {
      const end = child.exitCode ?? child.signalCode;
      return end === null ? undefined : `the operator ended with ${end}: ${lastLines(logFile)}`;
    },
    async stop() {
      child.kill("SIGTERM");
      await ended;
      await limit.remove();
      installation.remove();
    },
  };
}
