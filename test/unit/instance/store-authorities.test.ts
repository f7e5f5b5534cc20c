import { expect, test } from "vitest";
import type { Cluster } from "../../../src/api/generated/cluster.ts";
import { refreshStoreAuthorities } from "../../../src/instance/configuration/store-authorities.ts";
import type { InstanceContext } from "../../../src/instance/instance-context.ts";
import type { SecretRead, SecretReader } from "../../../src/instance/kube/secret-reader.ts";

const store = (name: string) => ({ destinationPath: "s3://b/", endpointCA: { name, key: "ca.crt" } });

const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "ca" } } as const;

async function filesOf(spec: Partial<Cluster["spec"]>): Promise<Record<string, string>> {
  const written: Record<string, string> = {};
  const context = {
    paths: { certificates: "/controller/certificates" },
    files: {
      writeAtomic: async (path: string, text: string, mode: number) => {
        expect(mode).toBe(0o600);
        written[path] = text;
        return true;
      },
    },
  } as unknown as InstanceContext;
  const known: Record<string, SecretRead> = {
    own: { kind: "found", secret: { ...secret, data: { "ca.crt": Buffer.from("own CA").toString("base64") } } },
    source: { kind: "found", secret: { ...secret, data: { "ca.crt": Buffer.from("source's CA").toString("base64") } } },
    empty: { kind: "found", secret },
  };
  const secrets = { read: async (name: string) => known[name] ?? { kind: "missing" } } as unknown as SecretReader;
  const cluster = { metadata: { name: "c" }, spec: { instances: 1, ...spec } } as unknown as Cluster;
  await refreshStoreAuthorities(context, cluster, secrets, new AbortController().signal);
  return written;
}

test("the CA of each in-tree store has its own file", async () => {
  const written = await filesOf({
    backup: { barmanObjectStore: store("own") },
    replica: { enabled: true, source: "origin" },
    externalClusters: [{ name: "origin", barmanObjectStore: store("source") }],
  });
  expect(written).toEqual({
    "/controller/certificates/backup-barman-ca.crt": "own CA",
    "/controller/certificates/restore-barman-ca.crt": "source's CA",
  });
});

test.each(["missing", "empty"])("a Secret that is %s writes nothing and fails nothing", async (name) => {
  expect(await filesOf({ backup: { barmanObjectStore: store(name) } })).toEqual({});
  expect(await filesOf({})).toEqual({});
});
