import * as fc from "fast-check";
import { expect, test } from "vitest";
import { keyOf } from "./bytes.ts";
import { FlatSpans, type SpanEntry } from "./flat-spans.ts";

const name = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\x80", "\xff"), maxLength: 5 });

function flatOf(spans: readonly SpanEntry<number>[]) {
  const copies = { count: 0 };
  const flat = new FlatSpans({
    count: () => spans.length,
    inOrder() {
      copies.count++;
      return spans;
    },
  });
  return { flat, copies };
}

test("finds what a list has, with gaps, with borders that begin with each other, and without an end", async () => {
  const borders = fc.uniqueArray(name, { minLength: 100, maxLength: 200 });
  await fc.assert(
    fc.property(borders, fc.array(name), fc.nat(4), (starts, others, gap) => {
      starts.sort();
      const spans = starts
        .map((start, value) => ({ start, end: starts[value + 1], value }))
        .filter(({ value }) => value % 5 !== gap);
      const { flat } = flatOf(spans);
      for (const start of starts) flat.find(keyOf(start));
      for (const key of [...starts, ...others]) {
        const around = spans.find(({ start, end }) => start <= key && (!end || key < end));
        expect(flat.find(keyOf(key))).toBe(around?.value);
      }
    }),
    { numRuns: 30 },
  );
});

test("a tree that changes all the time is not copied, and one that stays is copied once", () => {
  const spans = Array.from({ length: 100 }, (_, value) => {
    const start = String.fromCharCode(value);
    return { start, end: `${start}z`, value };
  });
  const { flat, copies } = flatOf(spans);
  for (let search = 0; search < 1_000; search++) {
    if (search % 20 === 0) flat.removed();
    expect(flat.find(keyOf("a"))).toBeUndefined();
  }
  for (let search = 0; search < 1_000; search++) flat.find(keyOf("x"));
  expect([flat.find(keyOf("a")), copies.count]).toEqual([97, 1]);

  spans.push({ start: "x", end: "y", value: 120 });
  flat.added();
  expect(flat.find(keyOf("a"))).toBe(97);
  for (let search = 0; search < 1_000; search++) flat.find(keyOf("x"));
  expect([flat.find(keyOf("x")), copies.count]).toEqual([120, 2]);
});

test("of spans with very long borders, only the first are copied", () => {
  const spans = Array.from({ length: 2_000 }, (_, value) => {
    const start = String(10_000 + value).padEnd(1_500);
    return { start, end: `${start}z`, value };
  });
  const { flat } = flatOf(spans);
  for (const { start } of spans) flat.find(keyOf(start));
  const found = spans.flatMap(({ start }) => flat.find(keyOf(start)) ?? []);
  expect(found).toEqual(Array.from({ length: 350 }, (_, value) => value));
});
