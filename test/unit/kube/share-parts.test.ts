import fc from "fast-check";
import { expect, test } from "vitest";
import { shareParts } from "../../../src/kube/share-parts.ts";

test("equal parts are the model's, and the others stay", () => {
  const model = { metadata: { name: "a", labels: { x: "1" } }, spec: { ports: [{ port: 1 }, { port: 2 }] } };
  const shared = shareParts({ metadata: { name: "b", labels: { x: "1" } }, spec: { ports: [{ port: 1 }] } }, model);
  expect(shared).toEqual({ metadata: { name: "b", labels: { x: "1" } }, spec: { ports: [{ port: 1 }] } });
  expect(shared.metadata.labels).toBe(model.metadata.labels);
  expect(shared.spec.ports[0]).toBe(model.spec.ports[0]);
});

test("neither the value nor the model ever changes", () => {
  // Few keys and leaves, so that parts are often equal or nearly so.
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, 0, "0", "", false),
      fc.array(tie("value"), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom("0", "a", "length", "__proto__"), tie("value"), { maxKeys: 2 }),
    ),
  }));
  const text = value.map((it) => JSON.stringify(it));
  fc.assert(
    fc.property(text, text, (freshText, modelText) => {
      const model = JSON.parse(modelText);
      expect(shareParts(JSON.parse(freshText), model)).toEqual(JSON.parse(freshText));
      expect(JSON.stringify(model)).toBe(modelText);
    }),
    { numRuns: 2_000 },
  );
});
