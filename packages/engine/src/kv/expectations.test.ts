import fc from "fast-check";
import { expect, test } from "vitest";
import { keyAfter } from "#base/bytes.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsSpan, holdsAll } from "#base/spans.ts";
import { expectationsOf, withBounds } from "./expectations.ts";

const byte = fc.integer({ min: 0, max: 12 });

test("by their bounds, keys lie in a range just if each of them does, which takes one look", () => {
  const keys = fc.uniqueArray(byte, { minLength: 1, maxLength: 5 });
  fc.assert(
    fc.property(keys, byte, byte, (bytes, start, length) => {
      const seen = bytes.map((each) => {
        const key = Uint8Array.of(each);
        return { span: { start: key, end: keyAfter(key) }, since: zeroTimestamp };
      });
      const range = { start: Uint8Array.of(start), end: Uint8Array.of(start + length) };
      let looks = 0;
      const holds = (span: Span): boolean => {
        looks++;
        return containsSpan(range, span);
      };
      const isInside = bytes.every((each) => each >= start && each < start + length);
      const answers = expectationsOf(seen).map((each) => holdsAll(withBounds(each), holds));
      expect(answers).toEqual([isInside]);
      if (isInside) expect(looks).toBe(1);
    }),
    { numRuns: 300 },
  );
});
