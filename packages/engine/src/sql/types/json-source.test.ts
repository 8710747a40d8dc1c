import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sourceAtPath, sourceWithoutNulls } from "./json-source.ts";

const { document } = fc.letrec<{ document: unknown }>((tie) => ({
  document: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom(null, null, true, 1.5, "null", '"],:{', "long".repeat(80)),
    fc.array(tie("document"), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom("a", "0", '"'), tie("document")),
  ),
}));
const indent = fc.constantFrom("", " ", "\t\r");

test("null members go at every depth, and nothing else", async () => {
  await fc.assert(
    fc.property(document, indent, (value, space) => {
      // In an array, JSON.stringify writes null for what is left out.
      const stripped = JSON.stringify([value], (_, inner: unknown) => inner ?? undefined);
      expect(sourceWithoutNulls(JSON.stringify([value], undefined, space))).toBe(stripped);
    }),
    { numRuns: 1_000 },
  );
});

test("a path leads to the text of the value that it leads to in the parsed document", async () => {
  const path = fc.array(fc.constantFrom("a", "0", "1", "-1", '"'), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(document, path, indent, (value, steps, space) => {
      const expected = steps.reduce<unknown>((inner, step) => {
        if (typeof inner !== "object" || inner === null) return undefined;
        if (!Array.isArray(inner)) return Reflect.get(inner, step);
        return /\d/.test(step) ? inner.at(Number(step)) : undefined;
      }, value);
      const found = sourceAtPath(` ${JSON.stringify(value, undefined, space)}`, steps);
      expect(found && JSON.stringify(JSON.parse(found))).toBe(JSON.stringify(expected));
    }),
    { numRuns: 2_000 },
  );
});
