import { describe, expect, test } from "vitest";
import { InvariantViolation } from "#base/assert.ts";
import { keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { BeginOptions, QuietSpan } from "./api.ts";
import { TransactionReads } from "./transaction-reads.ts";
import { WatchedSpans } from "./watched-spans.ts";

const at = (wallMs: number) => ({ wallMs, logical: 0 });
const key = (name: string) => Buffer.from(name);
const span = (start: string, end: string): Span => ({ start: key(start), end: key(end) });
const only = (name: string): Span => ({ start: key(name), end: keyAfter(key(name)) });
/** Like the catalog for SQL. */
const untracked = span("a", "c");
const written = key("z");

function begun(options: BeginOptions = {}, promise?: QuietSpan): TransactionReads {
  const promises = {
    heldBesides: () => promise,
    latest: () => promise,
    renewed: () => Promise.resolve(),
  };
  return new TransactionReads(new WatchedSpans(promises, untracked), { untracked, ...options });
}

describe("what a transaction has read", () => {
  test("is checked by the commit only among the tracked keys, and all of it when the snapshot moves", () => {
    const reads = begun();
    expect(reads.isEmpty).toBe(true);
    reads.addKeys([key("b"), key("x")]);
    reads.addSpan(span("a", "b"));
    reads.addSpan(span("k", "m"));
    expect(reads.isEmpty).toBe(false);
    expect(reads.forCommit(written, at(10))).toEqual({
      readTimestamp: at(10),
      readSpans: [span("k", "m"), only("x")],
      expected: [],
      guard: undefined,
    });
    expect(reads.spansToMove()).toEqual([
      { start: key("a"), end: keyAfter(key("b")) },
      span("k", "m"),
      only("x"),
    ]);
  });

  test("is tracked if it reaches beyond the untracked keys", () => {
    const reads = begun();
    reads.addSpan(span("b", "d"));
    expect(reads.forCommit(written, at(10)).readSpans).toEqual([span("b", "d")]);
  });

  test("is not checked by the commit if the reader does not mind changes", () => {
    const reads = begun();
    reads.addKeys([key("x")], { isUnchecked: true });
    reads.addSpan(span("k", "m"), { isUnchecked: true });
    expect(reads.forCommit(written, at(10)).readSpans).toEqual([]);
    expect(reads.spansToMove()).toEqual([span("k", "m"), only("x")]);
  });

  test("does not matter in the past", () => {
    const reads = begun({ asOf: at(5) });
    reads.addKeys([key("x")]);
    reads.addSpan(span("k", "m"));
    expect(reads.spansToMove()).toEqual([]);
    expect(reads.forCommit(written, at(5)).readSpans).toEqual([]);
  });

  test("is known again, but not once a span is watched that may be unread", () => {
    const reads = begun();
    reads.addSpan(span("k", "m"));
    reads.addKeys([key("b")]);
    expect(reads.holds([only("l")])).toBe(true);
    expect(reads.holds([only("b")])).toBe(true);
    expect(reads.holds([only("n")])).toBe(false);
    reads.watch(span("n", "o"), at(10));
    expect(reads.holds([only("n")])).toBe(false);
    expect(reads.holds([only("l")])).toBe(false);
  });

  test("was read at some snapshot", () => {
    const reads = begun();
    reads.addKeys([key("x")]);
    expect(() => reads.forCommit(written, undefined)).toThrow(InvariantViolation);
    reads.forget();
    expect(reads.forCommit(written, undefined).readSpans).toEqual([]);
  });
});

describe("what a transaction watches", () => {
  test("is checked by a serializable commit like its reads, also among the untracked keys", () => {
    const reads = begun();
    reads.watch(span("a", "b"), at(10));
    reads.watch(span("k", "m"), at(10));
    const spans = [span("a", "b"), span("k", "m")];
    expect(reads.spansToMove()).toEqual(spans);
    expect(reads.forCommit(written, at(10)).readSpans).toEqual(spans);
  });

  test("is not checked while a promise covers it", () => {
    const promise = { span: untracked, changedAt: at(5), until: at(20) };
    const reads = begun({}, promise);
    reads.watch(span("a", "b"), at(10));
    expect(reads.forCommit(written, at(10))).toMatchObject({
      readSpans: [],
      guard: { until: at(20), spans: [span("a", "b")] },
    });
    expect(reads.forCommit(written, at(21)).readSpans).toEqual([span("a", "b")]);
  });

  test("is checked from its statement on, not from the last change, if a promise replaced all reads", () => {
    const sinceOf = (beganMs: number) => {
      const reads = begun({ isolation: "readCommitted" });
      reads.watched.relyOn({ span: untracked, changedAt: at(5), until: at(20) });
      reads.watch(span("a", "b"), at(beganMs));
      reads.startStatement(undefined);
      return reads.watchedForCommit(written, at(30)).expected[0]?.since;
    };
    expect([4, 10, 21].map(sinceOf)).toEqual([at(5), at(10), at(20)]);
  });

  test("must stay as the first statement that watched it saw it, if each has its own snapshot", () => {
    const reads = begun({ isolation: "readCommitted" });
    reads.watch(span("a", "b"), at(10));
    reads.watch(span("k", "m"), at(10));
    reads.addKeys([key("x")]);
    reads.startStatement(at(10));
    expect(reads.isEmpty).toBe(true);
    reads.watch(span("a", "b"), at(20));
    reads.watch(span("k", "m"), at(20));
    expect(reads.watchedForCommit(written, at(20))).toEqual({
      expected: [
        { since: at(10), spans: [span("a", "b")], onlyRemovals: false, areApart: false },
        { since: at(10), spans: [span("k", "m")], onlyRemovals: false, areApart: false },
      ],
      guard: undefined,
    });
  });
});
