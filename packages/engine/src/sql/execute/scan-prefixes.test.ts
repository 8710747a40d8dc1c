import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareBytes, keyAfter, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue, ScanChunk } from "#kv/api.ts";
import { scanPrefixes } from "./scan-prefixes.ts";

const value = new Uint8Array(0);

/** Reads sorted keys as a transaction does: in chunks, with what is left of the span. */
function scanOf(keys: readonly Uint8Array[], rowsMax: number, reverse: boolean) {
  return (span: Span): Promise<ScanChunk> => {
    const inside = keys.filter(
      (key) =>
        compareBytes(key, span.start) >= 0 &&
        (span.end === undefined || compareBytes(key, span.end) < 0),
    );
    if (reverse) inside.reverse();
    const found = inside.slice(0, rowsMax);
    const last = found.at(-1);
    const rest: Span | undefined =
      last === undefined || found.length < rowsMax
        ? undefined
        : reverse
          ? { start: span.start, end: last }
          : { start: keyAfter(last), end: span.end };
    return Promise.resolve({ rows: found.map((key): KeyValue => ({ key, value })), rest });
  };
}

test.each([true, false])(
  "what begins with one of many prefixes comes once and in order; whole keys: %s",
  async (areWholeKeys) => {
    const column = fc.oneof(fc.nat(255), fc.nat(20));
    const stored = fc.uniqueArray(fc.tuple(column, fc.nat(3), fc.nat(3)), {
      selector: (bytes) => (areWholeKeys ? bytes.slice(0, 2) : bytes).join(),
      maxLength: 200,
    });
    const wanted = fc.uniqueArray(fc.tuple(column, fc.nat(3)), {
      selector: (bytes) => bytes.join(),
      maxLength: 60,
    });
    await fc.assert(
      fc.property(
        stored,
        wanted,
        fc.integer({ min: 1, max: 40 }),
        fc.integer({ min: 1, max: 9 }),
        fc.boolean(),
        async (rows, some, rowsMax, findMax, reverse) => {
          const keys = rows
            .map((bytes) => Uint8Array.from(areWholeKeys ? bytes.slice(0, 2) : bytes))
            .sort(compareBytes);
          const prefixes = some.map((bytes) => Uint8Array.from(bytes)).sort(compareBytes);
          const of = (prefix: Uint8Array): readonly KeyValue[] => {
            const found = keys.filter((key) => key[0] === prefix[0] && key[1] === prefix[1]);
            return (reverse ? found.reverse() : found).map((key) => ({ key, value }));
          };
          const given: Uint8Array[] = [];
          for await (const entries of scanPrefixes(prefixes.map(keyString), {
            reverse,
            areWholeKeys,
            scan: scanOf(keys, rowsMax, reverse),
            async *find(few) {
              expect(few.length).toBeLessThanOrEqual(findMax);
              yield await Promise.resolve(few.flatMap(of));
            },
            findMax,
          })) {
            given.push(...entries.map(({ key }) => key));
          }
          const expected = (reverse ? [...prefixes].reverse() : prefixes).flatMap(of);
          expect(given).toEqual(expected.map(({ key }) => key));
        },
      ),
      { numRuns: 500 },
    );
  },
);
