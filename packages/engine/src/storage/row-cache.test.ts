import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { RowCache } from "./row-cache.ts";

const keyOf = (number: number) => Buffer.from(`key ${number}`);

test("a cache gives the row that was last kept, or none", () => {
  const random = new SimRandom(1);
  const cache = new RowCache(64 * 1024);
  const rows = new Map<number, Buffer>();
  let foundCount = 0;
  for (let step = 0; step < 20_000; step++) {
    const number = random.integer(1_500);
    const found = cache.find(keyOf(number));
    if (found === undefined) {
      const row = Buffer.alloc(random.chance(0.02) ? 1_020 + random.integer(8) : 9, step);
      cache.keep(keyOf(number), row);
      rows.set(number, row);
      continue;
    }
    foundCount++;
    expect(rows.get(number)?.equals(found)).toBe(true);
    if (random.chance(0.3)) {
      cache.forget(keyOf(number));
      rows.delete(number);
    }
  }
  expect(foundCount).toBeGreaterThan(3_000);
});

test("a cache grows until it has nearly all rows that are read, but not beyond its limit", () => {
  const foundInLastRound = (cache: RowCache): number => {
    const keys = Array.from({ length: 5_000 }, (_, number) => keyOf(number));
    for (const key of [...keys, ...keys, ...keys]) {
      if (cache.find(key) === undefined) cache.keep(key, Buffer.alloc(100));
    }
    return keys.filter((key) => cache.find(key) !== undefined).length;
  };
  expect(foundInLastRound(new RowCache())).toBeGreaterThan(4_950);
  expect(foundInLastRound(new RowCache(64 * 1024))).toBeLessThan((64 * 1024) / 100);
});

test("a staged row of any length is found once it is settled, unless it was forgotten", () => {
  const random = new SimRandom(2);
  const cache = new RowCache(16 * 1024);
  const anyRow = () => Buffer.from(random.bytes(random.pick([8, 9, 40, 1_030])));
  const rows = Array.from({ length: 50 }, anyRow);
  let foundCount = 0;
  for (let write = 0; write < 1_000; write++) {
    const numbers = Array.from({ length: 10 }, () => random.integer(rows.length));
    for (const number of numbers) {
      const row = (rows[number] = anyRow());
      if (random.chance(0.2)) cache.forget(keyOf(number));
      else cache.stage(keyOf(number), row);
    }
    expect(numbers.filter((number) => cache.find(keyOf(number)) !== undefined)).toEqual([]);
    cache.settle();
    foundCount += numbers.filter((number) => cache.find(keyOf(number)) !== undefined).length;
    const wrong = rows.filter((row, number) => {
      const found = cache.find(keyOf(number));
      if (found === undefined) cache.keep(keyOf(number), row);
      return found?.equals(row) === false;
    });
    expect(wrong).toEqual([]);
  }
  expect(foundCount).toBeGreaterThan(4_000);
});
