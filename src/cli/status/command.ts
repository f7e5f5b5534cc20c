import { resources } from "../../kube/resources.ts";
import { isKubeError } from "../../ports/kube-api.ts";
import { pollInstances } from "../cluster/instances.ts";
import { getCluster, orIfDenied, type Session } from "../cluster/session.ts";
import type { Terminal } from "../terminal.ts";
import { poolerProblems, readPoolers, renderPoolers } from "./poolers.ts";
import { findProblems } from "./problems.ts";
import { renderStatus } from "./render.ts";
import { buildReport } from "./report.ts";

export interface StatusFlags {
  output: "text" | "json";
  watch?: boolean;
}

const watchIntervalMs = 2_000;

/** Prints the status once, or until the process is interrupted. */
export async function runStatus(
  session: Session,
  terminal: Terminal,
  name: string,
  flags: StatusFlags,
): Promise<number> {
  const show = async () => {
    const text = await describeCluster(session, name, flags);
    if (flags.watch && flags.output === "text") (terminal.clear ?? (() => terminal.out("")))();
    terminal.out(text);
  };
  await show();
  while (flags.watch) {
    await session.clock.sleep(watchIntervalMs);
    await show().catch((error: unknown) => {
      if (!isKubeError(error, "unavailable")) throw error;
      terminal.err(`The API server is unreachable, retrying: ${error.message}`);
    });
  }
  return 0;
}

async function describeCluster(session: Session, name: string, flags: StatusFlags): Promise<string> {
  const { api, namespace, clock } = session;
  const cluster = await getCluster(session, name);
  const [instances, backups, stores, drills] = await Promise.all([
    pollInstances(session, name),
    orIfDenied(api.list(resources.backups, { namespace }), []),
    orIfDenied(api.list(resources.objectStores, { namespace }), []),
    orIfDenied(api.list(resources.restoreDrills, { namespace }), []),
  ]);
  const facts = { cluster, instances, backups, stores, drills, now: new Date(clock.now()) };
  const report = buildReport(facts);
  const poolers = await readPoolers(session, name);
  const problems = [...findProblems(facts, report), ...poolerProblems(poolers, namespace)];
  if (flags.output === "text") return renderStatus(report, problems, renderPoolers(poolers)).join("\n");
  const healthy = problems.every((it) => it.severity !== "error");
  return JSON.stringify({ healthy, ...report, poolers, problems }, null, flags.watch ? undefined : 2);
}
