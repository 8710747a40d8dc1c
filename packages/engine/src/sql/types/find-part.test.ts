import * as fc from "fast-check";
import { expect, test } from "vitest";
import { findPart, nativePartMax, splitAtParts } from "./find-part.ts";

/** Of few blocks, so that long parts often match, and more often almost do. */
const blocks = (minLength: number, maxLength: number) =>
  fc.string({
    unit: fc.constantFrom(
      "a",
      "b",
      "é",
      ...["aa", "aa", "ab"].map((two) => two.repeat(nativePartMax / 4)),
    ),
    minLength,
    maxLength,
    size: "max",
  });

test("parts are found where indexOf and split find them", async () => {
  await fc.assert(
    fc.property(
      blocks(0, 12),
      blocks(1, 8),
      blocks(0, 12),
      fc.nat(300),
      (left, part, right, from) => {
        for (const text of [left + right, left + part + right, part.slice(0, -1) + part + part]) {
          expect(findPart(text, part, from)).toBe(text.indexOf(part, from));
          expect(splitAtParts(text, part, 3)).toEqual(text.split(part, 3));
        }
      },
    ),
    { numRuns: 1_000 },
  );
});
