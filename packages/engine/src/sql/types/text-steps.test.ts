import * as fc from "fast-check";
import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import type { Datum } from "./datum.ts";
import type { EvalContext } from "./function.ts";
import { oids } from "./builtin-types.ts";
import { byteFunctions } from "./functions-bytes.ts";
import { textFunctions } from "./functions-text.ts";
import { stepPieceLength } from "./text-steps.ts";

const context = {} as EvalContext;
/** Those on arrays are in nested-steps.test.ts. */
const stepped = [...textFunctions, ...byteFunctions].filter(
  ({ steps, argTypes }) => steps !== undefined && argTypes[0] !== oids.anyarray,
);
const texts = (maxLength: number) =>
  fc.string({ unit: fc.constantFrom("a", "a", "B", " ", "Σ", "ß", "'", "😀", "𐐀"), maxLength });

test.each(stepped)(
  "$name gives the same in steps, whatever stands where a piece ends",
  async (fn) => {
    await fc.assert(
      fc.property(texts(12), fc.nat(8), texts(2), texts(2), (around, before, second, third) => {
        const text = "-".repeat(stepPieceLength - before) + around;
        const first = fn.argTypes[0] === oids.bytea ? Buffer.from(text) : text;
        const args: Datum[] = [first, second, third].slice(0, fn.argTypes.length);
        expect(fn.steps && allSteps(fn.steps(args, context))).toEqual(fn.evaluate(args, context));
      }),
      { numRuns: fn.name.startsWith("sha") ? 3 : 25 },
    );
  },
);
