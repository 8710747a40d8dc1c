import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareBytes, hex } from "#base/bytes.ts";
import { allSteps } from "#base/steps.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { FilledEntry } from "./api.ts";
import { EntrySorter } from "./entry-sorter.ts";

const bytes = (maxLength: number) => fc.uint8Array({ maxLength, max: 3 });

test("entries come in the order of their keys, as they were", async () => {
  const entry = fc.record({ key: bytes(12), value: bytes(4), isUnique: fc.boolean() });
  await fc.assert(
    fc.property(bytes(8), fc.array(entry, { maxLength: 60 }), (start, items) => {
      const entries = items.map((item) => ({ ...item, key: Buffer.concat([start, item.key]) }));
      const sorter = new EntrySorter();
      for (const each of entries) sorter.add(each);
      const sorted = [...sorter.inOrder(allSteps(sorter.sort()))];
      const text = ({ key, value, isUnique }: FilledEntry) =>
        `${hex(key)} ${hex(value)} ${isUnique}`;
      const expected = entries.toSorted((one, other) => compareBytes(one.key, other.key));
      expect(sorted.map(text)).toEqual(expected.map(text));
    }),
  );
});

test.each<[string, (random: SimRandom, number: number) => readonly number[]]>([
  [
    "a few values, each with its rows in order",
    (random, number) => [...padded(random.integer(3), 8), number >> 8, number & 255],
  ],
  ["groups within groups", (random) => [0, 1, 2].flatMap(() => padded(random.integer(2), 9))],
  [
    "more levels than are sorted by their digits",
    (random) => Array.from({ length: 9 }, () => padded(random.chance(0.97) ? 1 : 2, 7)).flat(),
  ],
  [
    "zeros of any length",
    (random) => [...padded(0, random.integer(20)), ...(random.chance(0.1) ? [1] : [])],
  ],
])("thousands of keys that begin alike are sorted stably: %s", (_, keyOf) => {
  const random = new SimRandom(1);
  const entries = Array.from({ length: 10_000 }, (_, number) => ({
    key: Uint8Array.from(keyOf(random, number)),
    value: Buffer.from(String(number)),
    isUnique: false,
  }));
  const sorter = new EntrySorter();
  for (const each of entries) sorter.add(each);
  const sorted = [...sorter.inOrder(allSteps(sorter.sort()))];
  const expected = entries.toSorted((one, other) => compareBytes(one.key, other.key));
  expect(sorted.map(({ value }) => hex(value)).join()).toBe(
    expected.map(({ value }) => hex(value)).join(),
  );
});

function padded(byte: number, length: number): readonly number[] {
  return Array.from({ length }, () => byte);
}

test("entries of any length lie behind each other", () => {
  const sorter = new EntrySorter();
  const lengths = [10, 700_000, 700_000, 3_000_000, 5, 1_048_000, 600, 1];
  for (const [at, length] of lengths.entries()) {
    const key = Uint8Array.of(1, 0, lengths.length - at);
    sorter.add({ key, value: Buffer.alloc(length, at), isUnique: at % 2 === 0 });
  }
  const found = [...sorter.inOrder(allSteps(sorter.sort()))];
  expect(found.map(({ value }) => value.length)).toEqual(lengths.toReversed());
  expect(found.map(({ value }) => value.at(-1))).toEqual([7, 6, 5, 4, 3, 2, 1, 0]);
  expect(found.map(({ isUnique }) => isUnique)).toEqual(lengths.map((_, at) => at % 2 === 1));
});
