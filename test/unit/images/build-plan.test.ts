import { expect, it } from "vitest";
import { hostArchitecture } from "../../../images/architecture.ts";
import { operatorImage, pluginImage, postgresImage } from "../../../images/archives.ts";
import { type BuildFlags, planBuild } from "../../../images/build-plan.ts";
import { parseImageSettings, readImageSettings } from "../../../images/dockerfile.ts";
import { isLoopback } from "../../../images/push.ts";

const programs = [operatorImage, pluginImage];
const postgres = [postgresImage("17"), postgresImage("18"), "localhost/pgbouncer:1"];
const both = ["amd64", "arm64"];
const plan = (flags: BuildFlags, env = {}, postgresObstacle?: string) =>
  planBuild(flags, { env, version: "1.2.3", postgresObstacle });

it("without a registry keeps all images local", () => {
  expect(plan({}, { CNPG_TS_REGISTRY: "", CNPG_TS_TAG: "9" })).toEqual({ programs, postgres, notes: [] });
});

it("pushes the operator and the plugin to CNPG_TS_REGISTRY, under one tag", () => {
  const push = { registry: "r.test/team", tags: ["1.2.3"], architectures: both };
  expect(plan({}, { CNPG_TS_REGISTRY: "r.test/team/" })).toEqual({ programs, postgres: [], push, notes: [] });
  expect(plan({}, { CNPG_TS_REGISTRY: "r.test", CNPG_TS_TAG: "abc" }).push?.tags).toEqual(["abc"]);
});

it("with --registry also pushes what old scripts expect, and says what the PostgreSQL images are for", () => {
  expect(plan({ registry: "r.test" }, { CNPG_TS_REGISTRY: "other.test" })).toEqual({
    programs,
    postgres,
    push: { registry: "r.test", tags: ["1.2.3", "dev"], architectures: both },
    notes: [expect.stringMatching(/for local use.*CloudNativePG's/)],
  });
  expect(plan({ registry: "r.test" }, { CNPG_TS_TAG: "dev" }).push?.tags).toEqual(["dev"]);
});

it("skips the PostgreSQL images where they cannot be built, unless one is asked for by name", () => {
  expect(plan({}, {}, "no root")).toEqual({ programs, postgres: [], notes: [expect.stringContaining("no root")] });
  expect(plan({ only: [postgresImage("17")] }, {}, "no root").postgres).toEqual([postgresImage("17")]);
});

it("builds for the platforms that are named", () => {
  expect(plan({ registry: "r.test", platform: "linux/arm64/v8" }).push?.architectures).toEqual(["arm64"]);
  expect(plan({ registry: "r.test", platform: "arm64, linux/amd64" }).push?.architectures).toEqual(both);
  expect(plan({ platform: `linux/${hostArchitecture}` }).push).toBeUndefined();
});

it.each<[BuildFlags, object, RegExp]>([
  [{}, { CNPG_TS_REGISTRY: "https://r.test" }, /CNPG_TS_REGISTRY takes .*without a scheme/],
  [{ registry: "" }, {}, /--registry takes/],
  [{ registry: "r.test/Team" }, {}, /--registry takes/],
  [{ registry: "r.test" }, { CNPG_TS_TAG: "1.0+x" }, /"1.0\+x" is not an image tag.*CNPG_TS_TAG/],
  [{ registry: "r.test", platform: "windows/amd64" }, {}, /--platform takes/],
  [{ platform: "amd64,arm64" }, {}, /go to a registry/],
])("refuses %j with %j", (flags, env, message) => {
  expect(() => plan(flags, env)).toThrow(message);
});

it("allows plain HTTP to loopback only", () => {
  expect(["localhost:5000/a:1", "127.0.0.1/a:1", "[::1]:5000/a:1"].filter((it) => !isLoopback(it))).toEqual([]);
  expect(["localhost.example.com/a:1", "127.example.com/a:1", "r.test/localhost/a:1"].filter(isLoopback)).toEqual([]);
});

it("takes an image's settings from the last stage of its Dockerfile, and refuses what it cannot apply", async () => {
  expect(await readImageSettings("operator")).toEqual({ user: "10001:10001", env: {}, entrypoint: ["/manager"] });
  const text = "FROM a AS build\nENV X=1\nFROM b\nENV A=b=c \\\n  D=e\n";
  expect(parseImageSettings(text).env).toEqual({ A: "b=c", D: "e" });
  for (const line of ["WORKDIR /x", "COPY x /x", 'ENV A="b c"']) {
    expect(() => parseImageSettings(`${text}${line}\n`)).toThrow(line);
  }
});
