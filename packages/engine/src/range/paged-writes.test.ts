import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareBytes, equalBytes } from "#base/bytes.ts";
import { tableIdOf } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import { EncodedWrites } from "./encoded-writes.ts";
import { Latches, type LatchSpans } from "./latches.ts";
import { PagedWrites } from "./paged-writes.ts";

/** Of three tables with twenty keys each. */
const keyOf = (number: number) => Buffer.of(2, 0x80 + Math.floor(number / 20), number % 20);
const anyNumber = fc.nat(59);

/** The same writes as a list and in pages of any lengths, each of which has a time of its own. */
const anyWrites = fc
  .tuple(fc.uniqueArray(anyNumber, { minLength: 1, maxLength: 20 }), fc.integer({ min: 1, max: 8 }))
  .map(([numbers, pageLength]) => {
    const list = numbers
      .toSorted((one, other) => one - other)
      .map((number, at) => ({
        key: keyOf(number),
        value: number % 3 === 0 ? undefined : Buffer.of(number),
        mustBeAbsent: number % 2 === 0,
        since: { wallMs: Math.floor(at / pageLength), logical: 0 },
      }));
    const pages = list.flatMap(({ since }, at) =>
      at % pageLength === 0
        ? { writes: EncodedWrites.of(list.slice(at, at + pageLength)), since }
        : [],
    );
    return { list, paged: new PagedWrites(pages) };
  });

const anySpan = fc
  .tuple(anyNumber, fc.option(fc.integer({ min: 1, max: 9 }), { nil: undefined }))
  .map(([from, length]) => ({
    start: keyOf(from),
    end: length === undefined ? undefined : keyOf(from + length),
  }));

test("pages answer as the list of their writes does", async () => {
  await fc.assert(
    fc.property(anyWrites, anyNumber, anySpan, ({ list, paged }, number, span) => {
      const all = Array.from({ length: paged.length + 1 }, (_, at) => paged.at(at));
      expect(all).toEqual([...list, undefined]);
      const written = list.filter(({ key }) => equalBytes(key, keyOf(number)));
      expect(paged.find([keyOf(number)])).toEqual(written);
      expect(paged.has(keyOf(number))).toBe(written.length > 0);
      expect(paged.hasKeyIn(span)).toBe(list.some(({ key }) => containsKey(span, key)));
    }),
  );
});

test("their samples are in order, and show their bounds, their tables and their times", async () => {
  const outline = (writes: ReturnType<PagedWrites["samples"]>) => ({
    bounds: [writes[0], writes.at(-1)],
    tables: new Set(writes.map(({ key }) => tableIdOf(key))),
    times: new Set(writes.map(({ since }) => since?.wallMs)),
  });
  await fc.assert(
    fc.property(anyWrites, ({ list, paged }) => {
      const samples = paged.samples();
      expect(outline(samples)).toEqual(outline(list));
      const keys = samples.map(({ key }) => key);
      expect(keys.slice(1).every((key, at) => compareBytes(keys[at]!, key) < 0)).toBe(true);
    }),
  );
});

test("a latch on pages is in the way of just those that one on their keys is", async () => {
  const anyClaim = fc.oneof(
    anyWrites.map(({ list, paged }) => [{ writeKeys: list.map(({ key }) => key) }, { paged }]),
    anySpan.map((span) => [{ writeSpans: [span] }]),
    anySpan.map((span) => [{ reads: [{ spans: [span] }] }]),
  );
  const goTogether = (earlier: LatchSpans, later: LatchSpans) => {
    const latches = new Latches();
    latches.acquire(earlier);
    return latches.acquire(later).isGranted;
  };
  await fc.assert(
    fc.property(anyClaim, anyClaim, (earlier: LatchSpans[], later: LatchSpans[]) => {
      const answers = earlier.flatMap((one) => later.map((other) => goTogether(one, other)));
      expect(new Set(answers).size).toBe(1);
    }),
    { numRuns: 500 },
  );
});
