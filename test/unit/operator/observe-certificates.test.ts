import { expect, test } from "vitest";
import { buildAuthoritySecret, buildLeafSecret } from "../../../src/build/certificate-secrets.ts";
import { defaultBuildContext } from "../../../src/build/context.ts";
import { observeCertificates } from "../../../src/operator/cluster/observe-certificates.ts";
import { createAuthority, createLeaf } from "../../../src/pki/issue.ts";
import { aCluster } from "../plan/cluster/fixtures.ts";

const dayMs = 86_400_000;
const now = Date.parse("2026-03-01T00:00:00Z");
const cluster = aCluster();

test("a certificate is inspected once, and again when its CA changes or any of its chain begins or ends", async () => {
  const authority = (durationDays: number) =>
    createAuthority({ commonName: "c", organizationalUnit: "ns" }, { now, durationDays });
  const ca = await authority(10);
  const leaf = await createLeaf(ca, { commonName: "c-rw", usage: "server", dnsNames: [] }, { now, durationDays: 90 });
  const secrets = new Map([
    ["c-ca", buildAuthoritySecret(cluster, "c-ca", ca, defaultBuildContext)],
    ["c-server", buildLeafSecret(cluster, "c-server", leaf, defaultBuildContext)],
  ]);
  const server = (atMs: number) => observeCertificates(secrets, cluster, atMs).get("c-server");
  const first = server(now);
  expect(first).toMatchObject({ kind: "present" });
  expect(first).not.toHaveProperty("problem");
  expect(server(now + 9 * dayMs)).toBe(first);
  expect(server(now + 11 * dayMs)).toMatchObject({ problem: expect.stringContaining("expired") });
  expect(server(now - dayMs)).toMatchObject({ problem: expect.stringContaining("not valid yet") });
  expect(server(now)).toEqual(first);
  secrets.set("c-ca", buildAuthoritySecret(cluster, "c-ca", await authority(90), defaultBuildContext));
  expect(server(now)).toMatchObject({ problem: "is not signed by its certificate authority" });
});
