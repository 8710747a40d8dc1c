import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { Selection } from "#sql/execute/columns/selection.ts";
import { FewGroups } from "./few-groups.ts";

const groupCount = 3;

/** Some rows of a block of these values, with or without gaps. */
function randomBlock(random: SimRandom, choices: readonly number[]) {
  const length = 60 + random.integer(8);
  const values = Float64Array.from({ length }, () => random.pick(choices));
  const groupOf = Uint32Array.from({ length }, () => random.integer(groupCount));
  const selection = Selection.ofAll(length);
  const gapShare = random.pick([0, 0.02, 0.2]);
  selection.keepWhere(
    Uint8Array.from({ length }, () => Number(random.chance(gapShare))),
    "zero",
  );
  const rows = [...selection.rows.subarray(0, selection.count)];
  const byGroup = Array.from({ length: groupCount }, (_, group) =>
    rows.filter((row) => groupOf[row] === group).map((row) => values[row] ?? NaN),
  );
  return { values, groupOf, selection, byGroup };
}

test("floats are added in the order of their rows, unless a sum leaves the finite numbers", () => {
  const random = new SimRandom(1);
  const few = new FewGroups();
  const outcomes = new Set<boolean>();
  for (let round = 0; round < 200; round++) {
    const rare = random.pick([1, 1, 1e308, NaN]);
    const { values, groupOf, selection, byGroup } = randomBlock(random, [0.1, -0.7, 1e16, rare]);
    const before = [0.3, 0, -1e16];
    const sums = byGroup.map((own, group) => own.reduce((a, b) => a + b, before[group] ?? NaN));
    few.begin(selection, groupOf, groupCount);
    const found = few.finiteSums(values, before);
    expect(found && [...found]).toEqual(sums.every(Number.isFinite) ? sums : undefined);
    expect([...few.sizes]).toEqual(byGroup.map(({ length }) => length));
    outcomes.add(found === undefined);
  }
  expect(outcomes.size).toBe(2);
});

test("a sum of whole numbers is exact, or there is none", () => {
  const random = new SimRandom(2);
  const few = new FewGroups();
  const outcomes = new Set<boolean>();
  for (let round = 0; round < 200; round++) {
    const large = 2 ** random.pick([30, 47, 52]) - 1;
    const { values, groupOf, selection, byGroup } = randomBlock(random, [1, -3, large, -large]);
    few.begin(selection, groupOf, groupCount);
    const found = few.exactSums(values, 2 ** 52);
    outcomes.add(found === undefined);
    if (found === undefined) continue;
    const sums = byGroup.map((own) => own.reduce((sum, value) => sum + BigInt(value), 0n));
    expect(Array.from(found, BigInt)).toEqual(sums);
  }
  expect(outcomes.size).toBe(2);
});

test("they stand only for the block's own selection, and only while groups are few", () => {
  const { groupOf, selection } = randomBlock(new SimRandom(3), [1]);
  const few = new FewGroups();
  few.begin(selection, groupOf, groupCount);
  expect([few.ofRows(selection), few.ofRows(selection.copy())]).toEqual([few, undefined]);
  few.begin(selection, groupOf, selection.count);
  expect(few.ofRows(selection)).toBeUndefined();
});
