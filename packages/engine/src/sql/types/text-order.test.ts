import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareText } from "./text-order.ts";

test("texts are in the order of their bytes, however long the beginning is that they share", async () => {
  const ends = fc.string({ unit: fc.constantFrom("a", "b", "\uffee", "😀"), maxLength: 4 });
  const lengths = fc.constantFrom(0, 510, 511, 512, 513, 1_023, 1_024, 3_000);
  await fc.assert(
    fc.property(lengths, ends, ends, (length, one, other) => {
      const [left, right] = ["x".repeat(length) + one, "x".repeat(length) + other];
      expect(Math.sign(compareText(left, right))).toBe(
        Buffer.compare(Buffer.from(left), Buffer.from(right)),
      );
    }),
  );
});
