// The reference's tables against the code.
import { expect, it } from "vitest";
import { pluginHealthPort, pluginPort } from "../../../constructs/plugin/names.ts";
import { backupPhases } from "../../../src/api/backup-phases.ts";
import { ports } from "../../../src/api/constants.ts";
import { healthConditionType, healthProblems, healthWarnings } from "../../../src/api/health-conditions.ts";
import { annotations } from "../../../src/api/labels.ts";
import { phases } from "../../../src/api/phases.ts";
import { snapshotAnnotations } from "../../../src/api/volume-snapshot.ts";
import { compileSettings } from "../../../src/operator/settings.ts";
import { read, sourceText } from "./pages.ts";

const source = sourceText();
const sorted = (values) => [...new Set(values)].sort();

/** The cells of the table rows on a page, or in one of its sections, without the headers. */
function rows(name, heading) {
  const text = read(`docs/reference/${name}.md`);
  const part = heading ? text.split(/^## /m).find((section) => section.startsWith(`${heading}\n`)) : text;
  return [...part.matchAll(/^\| (.*) \|$(?!\n\|-)/gm)].map((match) => match[1].split(" | "));
}

/** The code spans in the first column. */
const names = (name, heading) =>
  sorted(rows(name, heading).flatMap(([cell]) => [...cell.matchAll(/`(.+?)`/g)].map((match) => match[1])));

it("lists every setting that the operator reads", () => {
  const asked = [];
  compileSettings([new Proxy({}, { get: (_, name) => void asked.push(name) })]);
  expect(names("settings")).toEqual(sorted(asked));
});

it("gives the settings' real defaults", () => {
  const literal = rows("settings").filter(([, , value]) => /^(\d+|true|false|`[^`]+`(, `[^`]+`)*)$/.test(value));
  expect(literal.length).toBeGreaterThan(10);
  const given = Object.fromEntries(literal.map((row) => [row[0], row[2]].map((cell) => cell.replaceAll("`", ""))));
  // This default is the instance's, so the operator has none.
  const { STANDBY_TCP_USER_TIMEOUT: _, ...own } = given;
  expect(compileSettings([own])).toEqual(compileSettings([]));
});

it("lists every annotation of ours", () => {
  const all = [...Object.values(annotations), ...Object.values(snapshotAnnotations)];
  expect(names("annotations")).toEqual(sorted(all.filter((name) => name.startsWith("cnpg-ts.dev/"))));
});

it("lists every phase", () => {
  expect(names("status", "Phases")).toEqual(sorted(Object.values(phases)));
  expect(names("status", "Backup phases")).toEqual(sorted(Object.values(backupPhases)));
});

it("lists every health condition, and only conditions and events that exist", () => {
  const health = [...healthProblems, ...healthWarnings].map(healthConditionType);
  const conditions = names("status", "Conditions");
  expect(conditions).toEqual(expect.arrayContaining(health));
  const others = [...conditions.filter((type) => !health.includes(type)), ...names("status", "Events")];
  expect(others.filter((name) => !source.includes(`"${name}"`))).toEqual([]);
});

it("lists every metric of ours", () => {
  expect(names("metrics", "Added by cnpg-ts")).toEqual(sorted(source.match(/(?<=name: ")cnpg_ts_\w+/g)));
});

it("lists every port", () => {
  const listed = rows("ports").flatMap(([, cell]) => cell.split(", ").map(Number));
  expect(sorted(listed)).toEqual(sorted([...Object.values(ports), pluginPort, pluginHealthPort]));
});

it("names only requests and notifications that the launcher knows", () => {
  const launcher = sourceText("launcher");
  const verbs = names("launcher", "Control channel");
  expect(verbs).toContain("hello");
  expect(verbs.filter((verb) => !launcher.includes(`"${verb}`))).toEqual([]);
});
