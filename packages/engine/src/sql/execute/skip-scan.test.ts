import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareBytes } from "#base/bytes.ts";
import { scanOfKeys } from "#testing/scan-of-keys.ts";
import { skipThrough, type GroupReader } from "./skip-scan.ts";

/** The first byte of a key is its group, and the second one its place in that. */
const whole = { start: new Uint8Array(0), end: undefined };

async function given(
  keys: readonly Uint8Array[],
  chunkRows: number,
  {
    passes,
    ...reader
  }: Pick<GroupReader, "reverse" | "count" | "within"> & {
    readonly passes: ((key: Uint8Array) => boolean) | undefined;
  },
): Promise<{ readonly keys: readonly Uint8Array[]; readonly readCount: number }> {
  const scan = scanOfKeys(keys, chunkRows);
  const found: Uint8Array[] = [];
  let readCount = 0;
  const batches = skipThrough(whole, {
    ...reader,
    prefixLength: () => 1,
    keepsAll: passes === undefined,
    scan: (span, rowsMax) => (readCount++, scan(span, { rowsMax, reverse: reader.reverse })),
    async *rowsOf(entries) {
      yield await Promise.resolve(
        entries.flatMap(({ key }) => (passes?.(key) === false ? [] : [[key]])),
      );
    },
  });
  for await (const rows of batches)
    found.push(...rows.flat().filter((key) => key instanceof Uint8Array));
  return { keys: found, readCount };
}

test("each group gives its first keys within the bounds that pass the filter, in order", async () => {
  const byte = fc.nat(255);
  const stored = fc.uniqueArray(fc.tuple(fc.constantFrom(0, 1, 1, 1, 2, 7, 255, 255), byte), {
    selector: String,
    maxLength: 200,
    size: "max",
  });
  const wanted = fc.record({
    reverse: fc.boolean(),
    count: fc.constantFrom(1, 2, 9, Infinity),
    low: fc.oneof(fc.constant(0), byte),
    high: fc.option(byte, { nil: undefined }),
    divisor: fc.constantFrom(1, 2, 30),
  });
  await fc.assert(
    fc.property(stored, wanted, fc.integer({ min: 1, max: 40 }), async (pairs, one, chunkRows) => {
      const { reverse, count, low, high, divisor } = one;
      const keys = pairs.map((pair) => Uint8Array.from(pair)).sort(compareBytes);
      const passes = ([, place = 0]: Uint8Array) => place % divisor === 0;
      const within = {
        start: Uint8Array.of(low),
        end: high === undefined ? high : Uint8Array.of(high),
      };
      const found = await given(keys, chunkRows, {
        reverse,
        count,
        within,
        passes: divisor === 1 ? undefined : passes,
      });
      const passing = (reverse ? keys.toReversed() : keys).filter(
        (key) => passes(key) && (key[1] ?? 0) >= low && (key[1] ?? 0) < (high ?? 256),
      );
      const heads = (all: readonly Uint8Array[]) =>
        all.filter((key, at) => at < count || all[at - count]?.[0] !== key[0]);
      expect(heads(found.keys)).toEqual(heads(passing));
      expect(found.keys).toEqual(passing.filter((key) => found.keys.includes(key)));
    }),
    { numRuns: 400 },
  );
});

test("large groups take a read each, and small ones are read through", async () => {
  const keysOf = (groups: number, size: number) =>
    Array.from({ length: groups * size }, (_, at) =>
      Uint8Array.of(Math.floor(at / size), at % size),
    );
  const first = { reverse: false, count: 1, within: undefined, passes: undefined };
  expect((await given(keysOf(10, 200), Infinity, first)).readCount).toBe(11);
  expect((await given(keysOf(250, 3), Infinity, first)).readCount).toBe(4);
});
