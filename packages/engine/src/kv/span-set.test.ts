import * as fc from "fast-check";
import { expect, test } from "vitest";
import { indexPrefix, tableSpan } from "#base/keys.ts";
import { containsKey, spansOverlap } from "#base/spans.ts";
import { SpanSet } from "./span-set.ts";

const span = fc
  .tuple(fc.nat(20), fc.integer({ min: 1, max: 5 }))
  .map(([start, length]) => ({ start, end: start + length }));
const toKeys = ({ start, end }: { readonly start: number; readonly end: number }) => ({
  start: Uint8Array.of(start),
  end: Uint8Array.of(end),
});

test("it holds exactly what was added, and claims nothing when it has joined neighbours", async () => {
  await fc.assert(
    fc.property(
      fc.array(span, { maxLength: 12 }),
      fc.array(span, { minLength: 1, maxLength: 3 }),
      fc.constantFrom(4, 100),
      (added, asked, spansMax) => {
        const set = new SpanSet(spansMax);
        for (const each of added) set.add(toKeys(each));
        const isAdded = (key: number) => added.some(({ start, end }) => start <= key && key < end);
        const areAdded = asked.every(({ start, end }) =>
          Array.from({ length: end - start }, (_, at) => start + at).every(isAdded),
        );
        const isHeld = set.holds(asked.map(toKeys));
        if (spansMax === 100) expect(isHeld).toBe(areAdded);
        else if (isHeld) expect(areAdded).toBe(true);
      },
    ),
  );
});

test("it takes in other tables only if it would have too many spans without them", () => {
  const spansOf = (tableIds: readonly number[]) => {
    const set = new SpanSet(16);
    const keys = tableIds.map((id, row) => Buffer.concat([indexPrefix(id, 1), Uint8Array.of(row)]));
    for (const key of keys) set.addKey(key);
    const spans = set.condensed();
    expect(spans.length).toBeLessThanOrEqual(16);
    expect(keys.every((key) => spans.some((one) => containsKey(one, key)))).toBe(true);
    return spans;
  };
  const ofTwo = spansOf([1, ...Array.from({ length: 100 }, () => 3)]);
  expect(ofTwo.some((one) => spansOverlap(one, tableSpan(2)))).toBe(false);
  spansOf(Array.from({ length: 100 }, (_, at) => at + 1));
});

test("it leaves out the end of an index, where new rows come", () => {
  const keyIn = (indexId: number, row: number) =>
    Buffer.concat([indexPrefix(1, indexId), Uint8Array.of(row)]);
  const set = new SpanSet(16);
  for (let row = 0; row < 99; row++) for (const indexId of [1, 2]) set.addKey(keyIn(indexId, row));
  expect(set.condensed().some((one) => containsKey(one, keyIn(1, 200)))).toBe(false);
});
