import { expect, test } from "vitest";
import { fixedColumn, type Column } from "#sql/execute/columns/column.ts";
import { Selection } from "#sql/execute/columns/selection.ts";
import { compareColumns } from "./comparisons.ts";

const [least, greatest] = [-(2 ** 31), 2 ** 31 - 1];
const values = [least, least + 1, -2, -1, 0, 1, 2, 7, greatest - 1, greatest, 7, least, 0];
const limits = [...values, least - 1, greatest + 1, -0.5, 0.5, 2 ** 40, -Infinity, Infinity];

test.each<[string, (value: number, limit: number) => boolean]>([
  ["=", (value, limit) => value === limit],
  ["<>", (value, limit) => value !== limit],
  ["<", (value, limit) => value < limit],
  ["<=", (value, limit) => value <= limit],
  [">", (value, limit) => value > limit],
  [">=", (value, limit) => value >= limit],
])("%s keeps the right integers, up to the ends of 32 bits and beyond", (symbol, holds) => {
  const rowCount = values.length;
  for (const stored of [Int32Array.from(values), Float64Array.from(values)]) {
    const column: Column = { kind: "numbers", form: "number", values: stored, nulls: undefined };
    for (const limit of limits) {
      const selection = Selection.ofAll(rowCount);
      const block = { rowCount, columns: [column, fixedColumn(limit, rowCount)] };
      expect(compareColumns(symbol, block, selection)).toBe(true);
      const kept = [...selection.rows.subarray(0, selection.count)];
      const expected = values.flatMap((value, row) => (holds(value, limit) ? row : []));
      expect(kept, `${symbol} ${limit}`).toEqual(expected);
    }
  }
});
