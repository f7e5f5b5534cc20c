import { expect, it } from "vitest";
import { wantedExtras } from "../../../local/first-use/extras.ts";

const claim = (storageClassName: string) => ({ spec: { storageClassName } });
const pod = (image: string) => ({ spec: { containers: [{ image }] } });

it("the quickstart needs no extra", () => {
  expect(
    wantedExtras([claim("standard"), {}], [pod("localhost/postgresql:17"), pod("other/postgresql:18"), {}]),
  ).toEqual([]);
});

it("a claim of the CSI class, or a container of PostgreSQL 18, asks for its extra", () => {
  expect(wantedExtras([claim("csi-loop")], [])).toEqual(["csi"]);
  expect(wantedExtras([], [pod("localhost/postgresql:18")])).toEqual(["postgresql-18"]);
  expect(wantedExtras([], [pod("localhost/pgbouncer:1")])).toEqual(["pgbouncer"]);
  const initContainers = [{ image: "localhost/postgresql:18" }];
  expect(wantedExtras([], [{ spec: { containers: [], initContainers } }])).toEqual(["postgresql-18"]);
});
