import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { finiteNumeric, numericNaN } from "#sql/types/numeric.ts";
import { datumAt, NumberBuilder, TextBuilder, type ColumnBuilder } from "./column.ts";
import { DecimalBuilder } from "./decimal-builder.ts";
import { spliceColumns } from "./splice-columns.ts";
import { StoredBuilder } from "./stored-builder.ts";

/** Later values give their column another form. */
const kinds: readonly (readonly [string, () => ColumnBuilder, readonly Datum[]])[] = [
  ["bigints", () => new NumberBuilder("bigint", false), [1n, -7n, 2n ** 40n, 2n ** 60n]],
  ["floats", () => new NumberBuilder("number", true), [1, 0.5, -0, NaN]],
  ["texts", () => new TextBuilder(), ["a", "", "b", "long ".repeat(20)]],
  [
    "numerics",
    () => new DecimalBuilder(),
    [finiteNumeric(5n, 2), finiteNumeric(2n ** 40n, 2), finiteNumeric(5n, 0), numericNaN],
  ],
  [
    "numerics that show many zeros",
    () => new DecimalBuilder(),
    [
      finiteNumeric(125n * 10n ** 29n, 30),
      finiteNumeric(-(10n ** 27n), 30),
      finiteNumeric(0n, 40),
      finiteNumeric(2n ** 51n, 0),
    ],
  ],
  [
    "bytes",
    () => new StoredBuilder(oids.bytea, "bytes"),
    [[1], [], [2, 3], [4, 5, 6]].map((bytes) => Uint8Array.from(bytes)),
  ],
];

test.each(kinds)("a column of %s is spliced as a list is", (_name, newBuilder, values) => {
  const columnOf = (datums: readonly Datum[]) => {
    const builder = newBuilder();
    for (const datum of datums) builder.datum(datum);
    return builder.finish();
  };
  for (let seed = 0; seed < 100; seed++) {
    const random = new SimRandom(seed);
    const some = (length: number) => {
      const choice = [
        ...values.slice(0, random.pick([1, 2, 2, 3, 4])),
        ...random.pick([[], [null]]),
      ];
      return Array.from({ length }, () => random.pick(choice));
    };
    let list = some(random.pick([0, 12]));
    let old = columnOf(list);
    for (let round = 0; round < 4; round++) {
      const added = some(random.integer(3));
      const from = random.integer(list.length + 1);
      const to = Math.min(list.length, from + random.integer(3));
      const pieces = [
        { source: "old", from: 0, to: from },
        { source: "fresh", from: 0, to: added.length },
        { source: "old", from: to, to: list.length },
      ] as const;
      const next = list.toSpliced(from, to - from, ...added);
      const spliced = spliceColumns(
        { old, fresh: columnOf(added), pieces, rowCount: next.length },
        newBuilder,
      );
      expect(next.map((_, row) => datumAt(spliced, row))).toEqual(next);
      expect(list.map((_, row) => datumAt(old, row))).toEqual(list);
      [list, old] = [next, spliced];
    }
  }
});
