import { describe, expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { SortKey } from "#sql/bind/expression.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { getType } from "#sql/types/type.ts";
import { columnAt, type SelectedRows } from "./block.ts";
import { datumAt, type Column } from "./column.ts";
import { LeadingBlocks } from "./leading-blocks.ts";
import { Selection } from "./selection.ts";

const blockRows = 50;

function keyOf(descending: boolean): SortKey {
  const result = { type: getType(oids.int4), typmod: -1 };
  return {
    expression: { kind: "column", slot: 0, name: "k", result },
    descending,
    nullsFirst: false,
  };
}

function numbers(values: readonly number[]): Column {
  return { kind: "numbers", form: "number", values: Float64Array.from(values), nulls: undefined };
}

/** The places of the values that are passed on, and the memory that this takes. */
function narrow(values: readonly number[], count: number, descending: boolean, bytesMax = 2 ** 30) {
  let peakBytes = 0;
  const memory = {
    bytes: 0,
    bytesMax,
    grow: (bytes: number) => void (peakBytes = Math.max(peakBytes, (memory.bytes += bytes))),
    shrink: (bytes: number) => void (memory.bytes -= bytes),
  };
  const leading = new LeadingBlocks(keyOf(descending), count, memory);
  const places: number[] = [];
  const take = (parts: readonly SelectedRows[]): void => {
    for (const { block, selection } of parts) {
      for (const row of selection.rows.subarray(0, selection.count))
        places.push(Number(datumAt(columnAt(block, 1), row)));
    }
  };
  // As a scan does, this uses one selection for all blocks.
  const selection = new Selection();
  for (let start = 0; start < values.length; start += blockRows) {
    const some = values.slice(start, start + blockRows);
    const columns = [numbers(some), numbers(some.map((_, at) => start + at))];
    const block = { rowCount: some.length, columns };
    selection.takeAll(some.length);
    take(leading.add({ block, selection, keys: columnAt(block, 0) }));
  }
  take(leading.flush());
  return { places, peakBytes, leftBytes: memory.bytes };
}

describe("leading blocks", () => {
  test("leave the first rows of a stable sort as they are, in any memory", () => {
    const random = new SimRandom(1);
    for (let round = 0; round < 300; round++) {
      const [slope, spread] = [random.pick([-1, 0, 1]), random.pick([1, 5, 1_000])];
      const values = Array.from(
        { length: random.integer(600) },
        (_, at) => slope * at + random.integer(spread),
      );
      const count = 1 + random.integer(random.pick([3, 100, 700]));
      const descending = random.chance(0.5);
      const bytesMax = random.pick([1_000, 30_000, 2 ** 30]);
      const firstOf = (places: readonly number[]) =>
        places
          .toSorted((a, b) => (descending ? -1 : 1) * ((values[a] ?? 0) - (values[b] ?? 0)))
          .slice(0, count);
      const { places, peakBytes, leftBytes } = narrow(values, count, descending, bytesMax);
      expect(firstOf(places)).toEqual(firstOf([...values.keys()]));
      expect(peakBytes).toBeLessThanOrEqual(bytesMax);
      expect(leftBytes).toBe(0);
    }
  });

  test.each([10, 400])("pass few more than the %i newest rows of a growing table on", (count) => {
    const ascending = Array.from({ length: 5_000 }, (_, at) => at);
    expect(narrow(ascending, count, true).places.length).toBeLessThanOrEqual(1.125 * count);
  });
});
