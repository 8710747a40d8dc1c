import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { comparatorFor } from "#sql/types/compare.ts";
import type { NumberColumn } from "./column.ts";
import { ExtremeRows } from "./extreme-rows.ts";
import { Selection } from "./selection.ts";

const compare = comparatorFor(oids.float8);

function columnOf(values: readonly (number | null)[]): NumberColumn {
  return {
    kind: "numbers",
    form: "number",
    values: Float64Array.from(values, (value) => value ?? 0),
    nulls: Uint8Array.from(values, (value) => +(value === null)),
  };
}

test.each([1, -1])("the candidates have the extremes of all rows, for the sign %i", (sign) => {
  const keep = (best: Map<number, number>, group = 0, value: number | null = null): void => {
    const before = best.get(group);
    if (value !== null && (before === undefined || sign * compare(value, before) > 0))
      best.set(group, value);
  };
  for (let seed = 0; seed < 200; seed++) {
    const random = new SimRandom(seed);
    const extremes = new ExtremeRows(sign > 0);
    const [ofAll, ofCandidates] = [new Map<number, number>(), new Map<number, number>()];
    for (let block = 0; block < 4; block++) {
      const values = Array.from({ length: 12 }, () =>
        random.chance(0.8)
          ? random.integer(9) - 4
          : random.pick([null, -0, NaN, Infinity, -Infinity]),
      );
      const groupOf = Uint32Array.from(values, () => random.integer(2 + 2 * block));
      for (const [row, value] of values.entries()) keep(ofAll, groupOf[row], value);
      for (const row of extremes.candidates(columnOf(values), Selection.ofAll(12), groupOf))
        keep(ofCandidates, groupOf[row], values[row]);
      expect(ofCandidates).toEqual(ofAll);
    }
  }
});

test("ascending values give one candidate for each group", () => {
  const values = Array.from({ length: 100 }, (_, row) => row);
  const groupOf = Uint32Array.from(values, (row) => row % 2);
  const rows = new ExtremeRows(true).candidates(columnOf(values), Selection.ofAll(100), groupOf);
  expect(rows).toEqual([98, 99]);
});
