import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Steps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import { Jsonb, SqlArray } from "./datum.ts";
import type { Datum, JsonValue } from "./datum.ts";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { formatArray } from "./array-text.ts";
import { textFunctions } from "./functions-text.ts";
import { formatJson, jsonObject, jsonObjectSteps } from "./json-text.ts";
import { largeTextSteps } from "./large-text.ts";
import { numericFromInteger } from "./numeric.ts";

const context = fixedContext({ timeZone: "UTC" });
const formatPart = (datum: Datum): string => String(datum);

/** The result, and how many steps it took. */
function run<Result>(steps: Steps<Result>): { readonly result: Result; readonly steps: number } {
  for (let count = 1; ; count++) {
    const step = steps.next();
    if (step.done === true) return { result: step.value, steps: count };
  }
}

const { document } = fc.letrec<{ document: JsonValue; leaf: JsonValue }>((tie) => ({
  document: fc.oneof(
    { maxDepth: 3 },
    tie("leaf"),
    fc.array(tie("document"), { maxLength: 8 }),
    fc
      .tuple(fc.nat(3_000), tie("leaf"))
      .map(([length, item]) => Array.from({ length }, () => item)),
    fc
      .array(fc.tuple(fc.string(), tie("document")), { maxLength: 8 })
      .map((entries) => jsonObject(entries)),
    fc
      .tuple(fc.nat(3_000), tie("leaf"))
      .map(([length, item]) => jsonObject(Array.from({ length }, (_, at) => [`k${at}`, item]))),
  ),
  leaf: fc.oneof(fc.string(), fc.boolean(), fc.constant(null), fc.nat().map(numericFromInteger)),
}));

test("documents in steps have the text that they have in one go", async () => {
  await fc.assert(
    fc.property(document, (value) => {
      const steps = largeTextSteps(oids.jsonb, new Jsonb(value), context);
      if (steps !== undefined) expect(run(steps).result).toBe(formatJson(value));
    }),
    { numRuns: 60 },
  );
});

test("arrays in steps have the text that they have in one go", async () => {
  const dimensions = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(dimensions, fc.integer({ min: 0, max: 1 }), (lengths, lowerBound) => {
      const count = lengths.reduce((product, length) => product * length, 1);
      const items = Array.from({ length: count }, (_, at) => (at % 7 === 0 ? null : `a ${at}`));
      const bounds = lengths.map((length) => ({ length, lowerBound }));
      const array = new SqlArray(oids.text, items, bounds);
      const steps = largeTextSteps(oids.textArray, array, context);
      if (steps !== undefined) expect(run(steps).result).toBe(formatArray(array, formatPart));
    }),
    { numRuns: 60 },
  );
});

test("what is small takes no steps; what is large takes many, also deep inside", () => {
  const numbers = Array.from({ length: 100_000 }, (_, at) => numericFromInteger(at));
  expect(largeTextSteps(oids.jsonb, new Jsonb(numbers.slice(0, 1_000)), context)).toBeUndefined();
  const inside = new Jsonb(jsonObject([["rows", [jsonObject([["ids", numbers]])]]]));
  const steps = largeTextSteps(oids.jsonb, inside, context);
  expect(steps === undefined ? 0 : run(steps).steps).toBeGreaterThan(70);
});

test("an object of very many entries is the same in steps", async () => {
  const entries = fc.array(fc.tuple(fc.string({ maxLength: 3 }), fc.boolean()), {
    maxLength: 4_000,
    size: "max",
  });
  await fc.assert(
    fc.property(entries, (given) => {
      expect([...run(jsonObjectSteps(given)).result]).toEqual([...jsonObject(given)]);
    }),
    { numRuns: 30 },
  );
});

test("a text is filled up to any length at once", () => {
  const lpad = textFunctions.find(({ name, argTypes }) => name === "lpad" && argTypes.length === 3);
  const filled = lpad?.evaluate(["ab", 60_000_000, "xyz"], context);
  expect(String(filled).slice(-6)).toBe("xyzxab");
});
