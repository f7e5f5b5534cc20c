import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { Lab } from "../../test/contract/instance/lab.ts";
import { buildPluginProgram, spawnSidecar } from "../../test/contract/plugin/sidecar-process.ts";
import { barmanPlugin } from "../../test/support/barman-cloud-objects.ts";
import type { ServerAddress } from "../base/data-directory.ts";
import type { TlsStore } from "../tls-store.ts";

/** The processes of a primary's pod, without a kubelet: launcher, instance manager, PostgreSQL and sidecar. */
export interface ArchivingPod {
  server: ServerAddress & { dataDir: string };
  /** Key prefix of its WAL. */
  prefix: string;
  stop(): Promise<void>;
}

/** Starts an API server and the pod, which archives in zstd with two upload workers. */
export async function startArchivingPod(s3: TlsStore, parameters: Record<string, string>): Promise<ArchivingPod> {
  const plugins = [{ name: barmanPlugin, isWALArchiver: true, parameters: { barmanObjectName: "store" } }];
  const lab = await Lab.start({
    spec: { plugins, postgresql: { parameters, pg_hba: ["local replication postgres peer"] } },
  });
  const undo: (() => unknown)[] = [() => lab.stop()];
  const stop = async (): Promise<void> => {
    for (const step of undo) await step();
  };
  try {
    await lab.apply(...storeObjects(s3));
    const instance = await lab.instance("lab-1");
    if ((await instance.job("initdb", ["--initdb-flags=--encoding=UTF8 --locale=C"]).exit) !== 0) {
      throw new Error(`initdb failed: ${instance.output}`);
    }
    const program = await buildPluginProgram();
    undo.push(program.remove);
    const environment = {
      NAMESPACE: "default",
      CLUSTER_NAME: "lab",
      POD_NAME: instance.name,
      PGDATA: instance.pgData,
      SPOOL_DIRECTORY: join(instance.scratch, "spool"),
      AWS_CA_BUNDLE: s3.caFile,
      AWS_EC2_METADATA_DISABLED: "true",
    };
    const sidecar = await spawnSidecar(program, lab.plane.kubeconfig, environment, instance.pluginFolder);
    undo.unshift(() => sidecar.kill());
    for (const path of [instance.pluginFolder, join(instance.pluginFolder, barmanPlugin)]) await chmod(path, 0o777);
    lab.route(instance);
    instance.run({ launcher: true });
    await instance.ready();
    const address = { binDir: lab.binDir, socketDir: join(instance.scratch, "run"), port: instance.ports.postgres };
    return { server: { ...address, user: lab.user, dataDir: instance.pgData }, prefix: "pod/lab/wals/", stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function storeObjects({ server, bucket, port }: TlsStore): object[] {
  const stringData = { id: server.accessKey, key: server.secretKey };
  const configuration = {
    destinationPath: `s3://${bucket}/pod`,
    endpointURL: `https://127.0.0.1:${port}`,
    s3Credentials: { accessKeyId: { name: "keys", key: "id" }, secretAccessKey: { name: "keys", key: "key" } },
    wal: { compression: "zstd", maxParallel: 2 },
  };
  return [
    { apiVersion: "v1", kind: "Secret", metadata: { name: "keys" }, stringData },
    { apiVersion: "barmancloud.cnpg.io/v1", kind: "ObjectStore", metadata: { name: "store" }, spec: { configuration } },
  ];
}
