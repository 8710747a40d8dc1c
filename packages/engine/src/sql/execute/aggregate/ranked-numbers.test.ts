import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { RankedNumbers } from "./ranked-numbers.ts";

test("each rank has the number that a sorted list has there", () => {
  for (let seed = 0; seed < 60; seed++) {
    const random = new SimRandom(seed);
    const spread = random.pick([1, 5, 1_000]);
    const values = Array.from({ length: 1 + random.integer(60) }, () =>
      random.chance(0.05) ? random.pick([Infinity, -Infinity]) : random.integer(spread) - 2.5,
    );
    const ranked = new RankedNumbers(random.pick([1, 4, 25]));
    for (const value of values) ranked.add(value);
    expect(values.map((_, rank) => ranked.at(rank))).toEqual([...new Float64Array(values).sort()]);
  }
});
