import * as fc from "fast-check";
import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { cutJson, joinJson } from "./json-pieces.ts";

test("pieces of any length give the value of the whole, with its fields in order", async () => {
  const text = fc.constantFrom("", "a", '\\"', '{"$value":0}', "],[", "😀\\");
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 4 },
      fc.oneof(text, fc.nat(), fc.constant(null)),
      fc.array(tie("value"), { maxLength: 6 }),
      fc.dictionary(text, tie("value")),
    ),
  }));
  await fc.assert(
    fc.property(value, fc.integer({ min: 1, max: 60 }), (whole, lengthMin) => {
      const json = JSON.stringify(whole);
      expect(JSON.stringify(allSteps(joinJson(cutJson(json, lengthMin))))).toBe(json);
    }),
    { numRuns: 500 },
  );
});

test.each([
  ["a long list", JSON.stringify(Array.from({ length: 2_000 }, (_, at) => ({ at })))],
  ["a deep chain", `${'{"left":'.repeat(2_000)}1${"}".repeat(2_000)}`],
])("no piece of %s is much longer than asked for", (_, json) => {
  expect(Math.max(...cutJson(json, 1_000).map(({ length }) => length))).toBeLessThan(1_400);
});
