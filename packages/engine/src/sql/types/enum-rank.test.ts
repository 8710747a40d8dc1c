import * as fc from "fast-check";
import { expect, test } from "vitest";
import { firstRanks, rankBetween } from "./enum-rank.ts";

function expectOrdered(ranks: readonly string[]): void {
  expect(ranks).toEqual([...new Set(ranks)].sort());
  for (const rank of ranks) expect(rank).toMatch(/^[0-9a-z]*[1-9a-z]$/);
}

test("new types have short ranks, in order", () => {
  for (const count of [0, 1, 2, 35, 36, 37, 1_295, 1_296, 5_000]) {
    const ranks = firstRanks(count);
    expect(ranks).toHaveLength(count);
    expectOrdered(ranks);
  }
  expect(Math.max(...firstRanks(35).map((rank) => rank.length))).toBe(1);
});

test("there is a rank for a new value at any place, however many come there", async () => {
  const places = fc.array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 60 })), { maxLength: 10 });
  await fc.assert(
    fc.property(fc.nat({ max: 40 }), places, (count, insertions) => {
      const ranks = [...firstRanks(count)];
      for (const [seed, times] of insertions) {
        const at = seed % (ranks.length + 1);
        for (let time = 0; time < times; time++) {
          ranks.splice(at, 0, rankBetween(ranks[at - 1], ranks[at]));
        }
      }
      expectOrdered(ranks);
    }),
  );
});

test("ranks stay short when values are added at the end", () => {
  let rank: string | undefined;
  for (let count = 0; count < 1_000; count++) rank = rankBetween(rank, undefined);
  expect(rank?.length).toBeLessThan(40);
});
