// The volume work of a major upgrade, inside an image's root and without an API server. It kills itself at a failpoint.
import { readFileSync } from "node:fs";
import { DataFolder } from "../../../src/instance/data/data-folder.ts";
import type { InstanceContext } from "../../../src/instance/instance-context.ts";
import { instancePaths } from "../../../src/instance/instance-paths.ts";
import { createLogOutput } from "../../../src/instance/log/logging.ts";
import { upgradeDataDirectory } from "../../../src/instance/major-upgrade/job.ts";
import { copyOldPrograms } from "../../../src/instance/major-upgrade/old-programs.ts";
import { settleMajorUpgrade } from "../../../src/instance/major-upgrade/settle.ts";
import { compileInstanceSettings } from "../../../src/instance/settings.ts";
import { createFiles } from "../../../src/process/files.ts";
import { createProcesses } from "../../../src/process/processes.ts";
import { createSqlConnector } from "../../../src/sql/pg-connector.ts";

async function main(command = "", killAt = ""): Promise<unknown> {
  const settings = compileInstanceSettings({ podName: "c-1", clusterName: "c", namespace: "ns" }, process.env);
  const [files, processes, paths] = [createFiles(), createProcesses(), instancePaths(settings)];
  const data = new DataFolder(files, processes, paths, settings.environment);
  const { logger } = createLogOutput({ logLevel: "error" }, "c-1");
  const context = { settings, paths, files, processes, data, logger, sql: createSqlConnector() } as InstanceContext;
  if (command === "prepare") return copyOldPrograms(context, "/controller/old");
  const cluster = JSON.parse(readFileSync("/controller/cluster.json", "utf8"));
  const failpoint = (step: string) => {
    if (killAt !== "" && new RegExp(killAt).test(step)) process.kill(process.pid, "SIGKILL");
  };
  return command === "settle"
    ? settleMajorUpgrade(context, cluster, failpoint)
    : upgradeDataDirectory(context, cluster, "/controller/old/bindir.txt", failpoint);
}

main(...process.argv.slice(2)).then(
  (result) => process.stdout.write(JSON.stringify(result ?? "")),
  (error: Error) => {
    process.stdout.write(error.message);
    process.exitCode = 1;
  },
);
