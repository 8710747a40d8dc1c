import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { scanOfKeys } from "#testing/scan-of-keys.ts";
import { mergeSearches } from "./merge-searches.ts";

test("entries come in the order of their columns, whatever their buckets and chunks", async () => {
  const row = fc.record({ bucket: fc.nat(4), column: fc.nat(250) });
  const rows = fc.uniqueArray(row, { selector: ({ column }) => column, maxLength: 120 });
  await fc.assert(
    fc.property(
      rows,
      fc.integer({ min: 1, max: 9 }),
      fc.boolean(),
      fc.option(fc.integer({ min: 1, max: 30 }), { nil: undefined }),
      async (stored, chunkRows, reverse, rowsWanted) => {
        const keys = stored
          .map(({ bucket, column }) => Uint8Array.of(bucket, column))
          .sort(compareBytes);
        // Two spans a bucket, with a gap between them.
        const buckets = [0, 1, 2, 3, 4].map((bucket): readonly Span[] => [
          { start: Uint8Array.of(bucket, 0), end: Uint8Array.of(bucket, 100) },
          { start: Uint8Array.of(bucket, 120), end: Uint8Array.of(bucket + 1) },
        ]);
        const given: (number | undefined)[] = [];
        const scan = scanOfKeys(keys, chunkRows);
        for await (const some of mergeSearches(buckets, {
          comparedFrom: () => 1,
          pace: () => undefined,
          reverse,
          rowsWanted,
          scan,
        })) {
          given.push(...some.map(({ key }) => key[1]));
        }
        const expected = stored
          .map(({ column }) => column)
          .filter((column) => column < 100 || column >= 120)
          .sort((one, other) => (reverse ? other - one : one - other));
        expect(given).toEqual(expected);
      },
    ),
  );
});
