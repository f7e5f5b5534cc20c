import { describe, expect, test } from "vitest";
import { alterSubscription } from "../../../src/postgres/declarative-sql.ts";
import { changeInheritance } from "../../../src/postgres/role-sql.ts";

describe("inherit", () => {
  const grants = [
    { group: 'a"b', grantor: "postgres" },
    { group: "leaving", grantor: "postgres" },
  ];
  const role = { name: "r", inherit: true, grants };

  test("is applied to the memberships that stay", () => {
    expect(changeInheritance(role, { inherit: false, inRoles: ['a"b', "new"] })).toEqual([
      'GRANT "a""b" TO "r" WITH INHERIT false GRANTED BY "postgres"',
    ]);
  });

  test("touches no grant while it does not change, or before PostgreSQL 16", () => {
    expect(changeInheritance(role, { inRoles: ['a"b'] })).toEqual([]);
    expect(changeInheritance({ ...role, grants: [] }, { inherit: false, inRoles: ['a"b'] })).toEqual([]);
  });
});

describe("a subscription that exists", () => {
  const plain = { major: 18, enabled: true, publications: ["p"], failover: false, twoPhase: false };
  const changes = (parameters, known) =>
    alterSubscription({ name: "s", publicationName: "p", parameters }, "host='h'", { ...plain, ...known }).map((sql) =>
      sql.replace('ALTER SUBSCRIPTION "s" ', ""),
    );
  const [refresh, connection] = ['SET PUBLICATION "p"', "CONNECTION 'host=''h'''"];

  test.each([
    [
      "gets the options that can change",
      { binary: "true", copy_data: "false" },
      {},
      [refresh, connection, `SET ("binary" = 'true')`],
    ],
    ["is not given the failover that it has", { failover: "on" }, { failover: true }, [refresh, connection]],
    ["is given another failover", { failover: "on" }, {}, [refresh, connection, `SET ("failover" = 'on')`]],
    ["is given two_phase on 18", { two_phase: "on" }, {}, [refresh, connection, `SET ("two_phase" = 'on')`]],
    ["is not given two_phase on 17", { two_phase: "on" }, { major: 17 }, [refresh, connection]],
    ["is not refreshed with two_phase", { two_phase: "on" }, { twoPhase: true }, [connection]],
    ["is not refreshed while disabled", {}, { enabled: false }, [connection]],
    ["is always given another publication", {}, { enabled: false, publications: ["old"] }, [refresh, connection]],
  ])("%s", (_, parameters, known, wanted) => {
    expect(changes(parameters, known)).toEqual(wanted);
  });
});
