import * as fc from "fast-check";
import { expect, test } from "vitest";
import { keyAfter } from "#base/bytes.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsKey, containsSpan, holdsAll } from "#base/spans.ts";
import { expectationsOf } from "./expectations.ts";

const byte = fc.integer({ min: 0, max: 60 });
const bytes = fc.uniqueArray(byte, { minLength: 1, maxLength: 40, size: "max" });
const spanOf = (start: number, length: number): Span => ({
  start: Uint8Array.of(start),
  end: Uint8Array.of(start + length),
});
const onlyKey = (key: Uint8Array): Span => ({ start: key, end: keyAfter(key) });

/** Whether the test holds for all that is expected, and how often it was asked. */
function ask(
  spans: readonly Span[],
  kind: Parameters<typeof expectationsOf>[1],
  holds: (span: Span) => boolean,
): { readonly answer: boolean; readonly looks: number } {
  let looks = 0;
  const seen = spans.map((span) => ({ span, since: zeroTimestamp }));
  const answer = expectationsOf(seen, kind).every((each) =>
    holdsAll(each, (span) => {
      looks++;
      return holds(span);
    }),
  );
  return { answer, looks };
}

test("locked keys lie in a range just if each of them does", async () => {
  await fc.assert(
    fc.property(bytes, fc.nat(4), fc.integer({ min: 54, max: 62 }), (keys, start, length) => {
      const spans = keys.map((each) => onlyKey(Uint8Array.of(each)));
      const holds = (span: Span): boolean => containsSpan(spanOf(start, length), span);
      expect(ask(spans, "locked", holds).answer).toBe(spans.every(holds));
    }),
    { numRuns: 300 },
  );
});

test("a write meets locked keys just if it is to one of them", async () => {
  await fc.assert(
    fc.property(bytes, byte, (keys, written) => {
      const spans = keys.map((each) => onlyKey(Uint8Array.of(each)));
      const { answer } = ask(spans, "kept", (span) => !containsKey(span, Uint8Array.of(written)));
      expect(answer).toBe(!keys.includes(written));
    }),
    { numRuns: 300 },
  );
});

test("a write between 10,000 locked keys is compared with few of them", () => {
  const keyOf = (number: number): Uint8Array => Uint8Array.of(number >> 8, number & 0xff);
  const spans = Array.from({ length: 10_000 }, (_, at) => onlyKey(keyOf(2 * at)));
  const { answer, looks } = ask(spans, "locked", (span) => !containsKey(span, keyOf(7_777)));
  expect(answer).toBe(true);
  expect(looks).toBeLessThan(32);
});

test("a watched span counts in full, also where those that start later end sooner", () => {
  const spans = [spanOf(0, 50), ...Array.from({ length: 20 }, (_, at) => spanOf(at + 1, 1))];
  expect(ask(spans, "watched", (span) => containsSpan(spanOf(0, 40), span)).answer).toBe(false);
});

test("an empty span at the end of a list hides none of the others", () => {
  const spans = [...Array.from({ length: 20 }, (_, at) => spanOf(2 * at, 1)), spanOf(50, -45)];
  const spares = (span: Span): boolean => !containsKey(span, Uint8Array.of(30));
  expect(holdsAll({ spans, areApart: true }, spares)).toBe(false);
});
