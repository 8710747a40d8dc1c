import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { compareBytes, keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { Latches, type Latch, type LatchSpans } from "./latches.ts";

const key = (letter: string) => Buffer.from(letter);
const span = (text: string): Span => ({ start: key(text.slice(0, 1)), end: key(text.slice(2)) });
const at = (wallMs: number) => ({ wallMs, logical: 0 });

/** Keys, or spans of the form `a-c`, that are written; then spans that are read. */
function claim(
  writes: string,
  ...reads: string[]
): Required<Omit<LatchSpans, "buildsOn" | "paged">> {
  const isSpan = writes.includes("-");
  return {
    writeKeys: isSpan ? [] : [...writes].map(key),
    writeSpans: isSpan ? [span(writes)] : [],
    reads: [{ spans: reads.map(span) }],
    stopsReaders: false,
    keepsBounds: false,
  };
}

describe("latches", () => {
  test.each([
    ["apart", claim("a", "a-b"), claim("b", "b-c"), true],
    ["the same key", claim("a"), claim("a"), false],
    ["one of several keys", claim("ace"), claim("bcd"), false],
    ["several keys in between", claim("ace"), claim("bd"), true],
    ["reads what the earlier writes", claim("b"), claim("x", "a-c"), false],
    ["reads up to what the earlier writes", claim("c"), claim("x", "a-c"), true],
    ["writes what the earlier reads", claim("x", "a-c"), claim("b"), false],
    ["both read", claim("x", "a-c"), claim("y", "a-c"), true],
    ["a key in a span that the earlier writes", claim("a-c"), claim("b"), false],
    ["a key past a span that the earlier writes", claim("a-c"), claim("c"), true],
    ["a span over a key that the earlier writes", claim("b"), claim("a-c"), false],
    ["spans that overlap", claim("a-c"), claim("b-d"), false],
    ["spans that touch", claim("a-c"), claim("c-d"), true],
    ["reads in a span that the earlier writes", claim("a-c"), claim("x", "b-d"), false],
    ["a span over what the earlier reads", claim("x", "b-d"), claim("a-c"), false],
  ])("%s", (_name, earlier, later, goTogether) => {
    const latches = new Latches();
    expect(latches.acquire(earlier).isGranted).toBe(true);
    expect(latches.acquire(later).isGranted).toBe(goTogether);
  });

  test("are granted in the order of arrival", async () => {
    const latches = new Latches();
    const order: string[] = [];
    const first = latches.acquire(claim("a"));
    const second = latches.acquire(claim("ab"));
    const third = latches.acquire(claim("b"));
    void second.granted().then(() => order.push("second"));
    void third.granted().then(() => order.push("third"));
    latches.release(first);
    await Promise.resolve();
    await Promise.resolve();
    expect(order).toEqual(["second"]);
    latches.release(second);
    await Promise.resolve();
    await Promise.resolve();
    expect(order).toEqual(["second", "third"]);
  });

  test("one that gives up while it waits lets those behind it go", () => {
    const latches = new Latches();
    const first = latches.acquire(claim("a"));
    const second = latches.acquire(claim("ab"));
    const third = latches.acquire(claim("b"));
    expect(third.isGranted).toBe(false);
    latches.release(second);
    expect(third.isGranted).toBe(true);
    latches.release(first);
    expect(latches.count).toBe(1);
  });

  test("an evaluated commit no longer guards what it read", () => {
    const latches = new Latches();
    const reader = latches.acquire(claim("x", "a-c"));
    const writer = latches.acquire(claim("b"));
    expect(writer.isGranted).toBe(false);
    reader.evaluatedAt(at(10));
    expect(writer.isGranted).toBe(true);
    expect(latches.acquire(claim("a")).isGranted).toBe(true);
    expect(latches.acquire(claim("x")).isGranted).toBe(false);
  });

  test("a read waits for evaluated writes at or below its timestamp only", () => {
    const latches = new Latches();
    const writer = latches.acquire(claim("b"));
    expect(latches.findWriterOfKeys([key("b")], at(20))).toBeUndefined();
    writer.evaluatedAt(at(10));
    expect(latches.findWriterOfKeys([key("a"), key("b")], at(10))).toBe(writer);
    expect(latches.findWriterOfKeys([key("b")], at(9))).toBeUndefined();
    expect(latches.findWriterOfKeys([key("a")], at(20))).toBeUndefined();
    expect(latches.findWriterInSpan(span("a-c"), at(10))).toBe(writer);
    expect(latches.findWriterInSpan(span("c-d"), at(10))).toBeUndefined();
    latches.release(writer);
    expect(latches.findWriterInSpan(span("a-c"), at(10))).toBeUndefined();
  });

  test("a read waits for a span that is written as for its keys", () => {
    const latches = new Latches();
    const writer = latches.acquire(claim("b-d"));
    expect(latches.findAnyWriterInSpan(span("c-e"))).toBe(writer);
    expect(latches.findAnyWriterInSpan(span("d-e"))).toBeUndefined();
    expect(latches.findWriterOfKeys([key("b")], at(20))).toBeUndefined();
    expect(latches.lowestTimestamp).toBeUndefined();
    writer.evaluatedAt(at(10));
    expect(latches.lowestTimestamp).toEqual(at(10));
    expect(latches.findWriterOfKeys([key("a"), key("c")], at(10))).toBe(writer);
    expect(latches.findWriterOfKeys([key("d")], at(10))).toBeUndefined();
    expect(latches.findWriterInSpan(span("a-c"), at(10))).toBe(writer);
    expect(latches.findWriterInSpan(span("a-c"), at(9))).toBeUndefined();
  });

  test("one that stops readers does so at whatever time they read", () => {
    const latches = new Latches();
    const writer = latches.acquire({ writeSpans: [span("b-d")], stopsReaders: true });
    expect(latches.findWriterOfKeys([key("b")], at(1))).toBeUndefined();
    writer.evaluatedAt(at(10));
    expect(latches.findWriterOfKeys([key("b")], at(1))).toBe(writer);
    expect(latches.findWriterInSpan(span("a-c"), at(1))).toBe(writer);
    expect(latches.findWriterOfKeys([key("d")], at(1))).toBeUndefined();
  });

  test("agree with a naive twin on who must wait for whom", async () => {
    const keys = fc.subarray([..."abcdef"], { minLength: 1 }).map((all) => all.join(""));
    const read = fc
      .tuple(fc.constantFrom(..."abcde"), fc.constantFrom(..."bcdef"))
      .filter(([from, to]) => from < to)
      .map(([from, to]) => `${from}-${to}`);
    const writes = fc.oneof({ weight: 3, arbitrary: keys }, { weight: 1, arbitrary: read });
    const claims = fc.array(fc.tuple(writes, fc.array(read, { maxLength: 2 })), { maxLength: 8 });
    await fc.assert(
      fc.property(claims, fc.iterator(fc.nat()), (all, picks) => {
        const latches = new Latches();
        const held: { latch: Latch; spans: Required<Omit<LatchSpans, "buildsOn" | "paged">> }[] =
          [];
        for (const [written, reads] of all) {
          const spans = claim(written, ...reads);
          const latch = latches.acquire(spans);
          expect(latch.isGranted).toBe(!held.some((earlier) => conflicts(earlier.spans, spans)));
          held.push({ latch, spans });
          const [pick] = picks.take(1);
          if ((pick ?? 0) % 3 === 0) {
            const [gone] = held.splice((pick ?? 0) % held.length, 1);
            if (gone !== undefined) latches.release(gone.latch);
          }
          held.forEach(({ latch: each, spans: wanted }, place) => {
            const isBlocked = held.slice(0, place).some((other) => conflicts(other.spans, wanted));
            expect(each.isGranted).toBe(!isBlocked);
          });
        }
      }),
    );
  });
});

function conflicts(
  a: Required<Omit<LatchSpans, "buildsOn" | "paged">>,
  b: Required<Omit<LatchSpans, "buildsOn" | "paged">>,
): boolean {
  const points = (keys: readonly Uint8Array[]) =>
    keys.map((each) => ({ start: each, end: keyAfter(each) }));
  const meet = (some: readonly Span[], others: readonly Span[]) =>
    some.some((one) =>
      others.some(
        (other) =>
          (other.end === undefined || compareBytes(one.start, other.end) < 0) &&
          (one.end === undefined || compareBytes(other.start, one.end) < 0),
      ),
    );
  const writesOf = (spans: Required<Omit<LatchSpans, "buildsOn" | "paged">>) => [
    ...points(spans.writeKeys),
    ...spans.writeSpans,
  ];
  const readsOf = ({ reads }: Required<Pick<LatchSpans, "reads">>) =>
    reads.flatMap(({ spans }) => spans);
  return (
    meet(writesOf(a), writesOf(b)) || meet(writesOf(a), readsOf(b)) || meet(writesOf(b), readsOf(a))
  );
}
