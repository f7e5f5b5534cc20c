// PgBouncer's connections to PostgreSQL fail when a role's unchanged password gets a new salt.
import { expect, test } from "vitest";
import { encodeData } from "../../../src/build/credentials.ts";
import { rolePassword } from "../../../src/instance/declarative/role-password.ts";
import { encodeScramPassword } from "../../../src/postgres/scram.ts";

const [oldSalt, newSalt] = [new Uint8Array(16).fill(1), new Uint8Array(16).fill(2)];
const read = { kind: "found", secret: { metadata: {}, data: encodeData({ username: "r", password: "pw" }) } };

test.each([
  ["the same password", encodeScramPassword("pw", oldSalt), oldSalt],
  ["another password", encodeScramPassword("other", oldSalt), newSalt],
  ["no password", "", newSalt],
  ["rounds that would take hours", encodeScramPassword("pw", oldSalt).replace("$4096:", "$2000000000:"), newSalt],
])("the salt of a role that has %s", (_case, current, salt) => {
  const role = { name: "r", passwordSecret: { name: "s" } };
  const { password } = rolePassword(role, read, { bytes: () => newSalt }, current);
  expect(password.stored).toBe(encodeScramPassword("pw", salt));
});
