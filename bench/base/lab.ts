// A store, a database and our engine, for the benches of base backups and restores.
import { randomUUID } from "node:crypto";
import type { CompressionName } from "../../src/barman/compression.ts";
import { serverKeys } from "../../src/barman/object-keys.ts";
import { listAll, type ObjectStore } from "../../src/ports/object-store.ts";
import { type BarmanTools, barmanTools } from "../../test/support/barman.ts";
import { type TlsStore, withTlsStore } from "../tls-store.ts";
import type { EngineOrder, EngineOutcome } from "./engine-program.ts";
import { type Cost, compileEngine, costOf, inFolder, storedBytes } from "./passes.ts";
import { type BaseSource, startBaseSource } from "./source.ts";

export interface Lab {
  sizeMb: number;
  s3: TlsStore;
  store: ObjectStore;
  source: BaseSource;
  /** The archive as Barman's tools name it. */
  destination: readonly string[];
  /** `port` is that of a proxy in front of the store. */
  barman(port?: number): Promise<BarmanTools>;
  engine(order: Omit<EngineOrder, "s3" | "place">, port?: number): Promise<EngineOutcome>;
}

export type Measured = EngineOutcome & { cost: Cost };

export function withLab<T>(sizeMb: number, work: (lab: Lab) => Promise<T>): Promise<T> {
  return withTlsStore(async (s3) => {
    const { server, bucket, store, ca, caFile } = s3;
    const run = await compileEngine(s3.folder);
    const source = await startBaseSource(store, sizeMb);
    const { place } = source;
    const endpoint = (port = s3.port): string => `https://127.0.0.1:${port}`;
    try {
      return await work({
        sizeMb,
        s3,
        store,
        source,
        destination: [`s3://${bucket}/${place.path}`, place.serverName],
        barman: (port) => barmanTools({ ...server, endpoint: endpoint(port) }, { AWS_CA_BUNDLE: caFile }),
        engine: (order, port) =>
          run({ s3: { ...server.options(bucket), endpoint: endpoint(port), ca }, place, ...order }),
      });
    } finally {
      await source.stop();
    }
  });
}

export async function backupByUs(
  lab: Lab,
  compression: CompressionName | undefined,
  { port, jobs }: { port?: number; jobs?: number } = {},
): Promise<Measured> {
  const { server } = lab.source;
  const backup = { name: `ours-${randomUUID()}`, compression, jobs, socketDir: server.socketDir, port: server.port };
  const [cost, outcome] = await costOf(() => lab.engine({ backup }, port));
  return { cost, ...outcome };
}

export function restoreByUs(
  lab: Lab,
  backupId: string,
  { port, sync = true }: { port?: number; sync?: boolean } = {},
): Promise<Measured> {
  return inFolder(async (folder) => {
    const restore = { backupId, dataFolder: `${folder}/data`, sync };
    const [cost, outcome] = await costOf(() => lab.engine({ restore }, port));
    return { cost, ...outcome };
  });
}

/** Removes a backup; returns the bytes that it took. */
export function dropBackup({ store, source: { place } }: Lab, id: string): Promise<number> {
  return dropPrefix(store, serverKeys(place.path, place.serverName).backupFolder(id));
}

export async function dropPrefix(store: ObjectStore, prefix: string): Promise<number> {
  const bytes = await storedBytes(store, prefix);
  await store.remove((await listAll(store, prefix)).objects.map(({ key }) => key));
  return bytes;
}
