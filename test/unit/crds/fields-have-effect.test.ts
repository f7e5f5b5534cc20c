import { readdirSync, readFileSync } from "node:fs";
import ts from "typescript";
import { expect, test } from "vitest";
import { crdKinds, schemaOf } from "../../../src/schema/crd/kinds.ts";

/** Fields that no program reads, and why that is right. */
const unread = {
  "Cluster.description": "a text for people",
  "Cluster.monitoring.podMonitorRelabelings": "each item is copied whole into the PodMonitor",
  "Cluster.monitoring.podMonitorMetricRelabelings": "each item is copied whole into the PodMonitor",
  "Pooler.monitoring.podMonitorRelabelings": "each item is copied whole into the PodMonitor",
  "Pooler.monitoring.podMonitorMetricRelabelings": "each item is copied whole into the PodMonitor",
};

/** Paths of the fields below a schema. Kubernetes' own types are references here: they go into pods and Services whole. */
function fieldsOf(schema, path) {
  const { properties = {} } = schema.items ?? schema.additionalProperties ?? schema;
  return Object.entries(properties).flatMap(([name, field]) => [
    `${path}.${name}`,
    ...fieldsOf(field, `${path}.${name}`),
  ]);
}

/** Names that a source reads as a property or by destructuring. Types, comments and writes do not count. */
function namesRead(text) {
  const names = new Set();
  const visit = (node) => {
    if (ts.isPropertyAccessExpression(node)) names.add(node.name.text);
    else if (ts.isBindingElement(node) && ts.isObjectBindingPattern(node.parent)) {
      names.add((node.propertyName ?? node.name).text);
    }
    if (!ts.isTypeNode(node)) ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile("source.ts", text, ts.ScriptTarget.Latest, true));
  return names;
}

test("a name counts only where it is read", () => {
  const source =
    "// a.comment\ntype T = A['typed']; const { one, two: renamed } = x; f({ written: x?.three }, 'text');";
  expect([...namesRead(source)]).toEqual(["one", "two", "three"]);
});

// A field that shares its name with another one passes; which combinations have no effect is in no-effect-advice.test.ts.
test("the programs read every spec field of every CRD", () => {
  // Admission and the command line only check and show fields.
  const files = readdirSync("src", { recursive: true, encoding: "utf8" }).filter(
    (file) => file.endsWith(".ts") && !/^(schema|cli|rpc|api\/generated)\//.test(file),
  );
  const read = new Set(files.flatMap((file) => [...namesRead(readFileSync(`src/${file}`, "utf8"))]));
  const fields = crdKinds.flatMap((kind) => fieldsOf(schemaOf(kind).properties?.spec ?? {}, kind));
  expect(fields.length).toBeGreaterThan(400);
  const unused = fields.filter((path) => !read.has(path.split(".").at(-1)));
  const isListed = (path) => Object.keys(unread).some((prefix) => path.startsWith(prefix));
  expect(unused.filter((path) => !isListed(path))).toEqual([]);
  expect(Object.keys(unread).filter((prefix) => !fields.includes(prefix))).toEqual([]);
});
