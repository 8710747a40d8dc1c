import { compareBytes, equalBytes, keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { haveSameIndex, keyMin, tableIdOf } from "#base/keys.ts";
import { sortedBy } from "#base/sorted-by.ts";
import { containsSpan } from "#base/spans.ts";

/**
 * The spans that a transaction has read or written. Beyond a limit, neighbouring spans are merged. This makes
 * the checks at its end less precise, but not slower.
 */
export class SpanSet {
  readonly #spansMax: number;
  #spans: Span[] = [];
  /** Neighbours were merged together with the keys between them. */
  #isCoarse = false;

  constructor(spansMax = 16_384) {
    this.#spansMax = spansMax;
  }

  get isEmpty(): boolean {
    return this.#spans.length === 0;
  }

  clear(): void {
    this.#spans = [];
    this.#isCoarse = false;
  }

  /** Whether all keys of the spans were added. Also false if that can no longer be told. */
  holds(spans: readonly Span[]): boolean {
    if (this.#isCoarse) return false;
    const held = this.condensed().values();
    let next = held.next();
    return sortedSpans(spans).every((span) => {
      while (next.done !== true && isBefore(next.value, span)) next = held.next();
      return next.done !== true && containsSpan(next.value, span);
    });
  }

  addKey(key: Uint8Array): void {
    this.add({ start: key, end: keyAfter(key) });
  }

  add(span: Span): void {
    const last = this.#spans.at(-1);
    if (last === undefined) {
      // Most sets get no second one, and a push would make room for sixteen.
      this.#spans = [span];
      return;
    }
    if (last.end !== undefined && equalBytes(last.end, span.start)) {
      // This is the next chunk of the same scan.
      this.#spans[this.#spans.length - 1] = { start: last.start, end: span.end };
      return;
    }
    this.#spans.push(span);
    if (this.#spans.length > this.#spansMax) this.#condense();
  }

  /** Sorted, without overlaps. */
  condensed(): readonly Span[] {
    if (this.#spans.length > 1) this.#spans = sortedSpans(this.#spans);
    return this.#spans;
  }

  /** Merges pairs of neighbours until half of the limit is left. */
  #condense(): void {
    this.#spans = sortedSpans(this.#spans);
    this.#isCoarse = true;
    while (this.#spans.length > this.#spansMax / 2) {
      for (const mayJoin of neighbourhoods) {
        const { length } = this.#spans;
        this.#spans = joinPairs(this.#spans, mayJoin);
        if (this.#spans.length < length) break;
      }
    }
  }
}

/**
 * Which neighbours are merged, until there are none of the kind. Between two indexes lie the ends of both, where new rows come, and
 * between two tables lie others. Their writers would fail a transaction that has never touched them.
 */
const neighbourhoods: readonly ((a: Span, b: Span) => boolean)[] = [
  (a, b) => haveSameIndex(a.start, b.start),
  (a, b) => tableIdOf(a.start) === tableIdOf(b.start),
  () => true,
];

function joinPairs(spans: readonly Span[], mayJoin: (a: Span, b: Span) => boolean): Span[] {
  const joined: Span[] = [];
  let single: Span | undefined;
  for (const span of spans) {
    if (single !== undefined && mayJoin(single, span)) {
      joined[joined.length - 1] = { start: single.start, end: span.end };
      single = undefined;
    } else {
      joined.push(span);
      single = span;
    }
  }
  return joined;
}

/** Whether the first span ends at or before the start of the second. */
function isBefore({ end }: Span, { start }: Span): boolean {
  return end !== undefined && compareBytes(end, start) <= 0;
}

function byStart(a: Span, b: Span): number {
  return compareBytes(a.start, b.start);
}

/** Sorts the spans and merges those that meet, so that none overlap. */
export function sortedSpans(spans: readonly Span[]): Span[] {
  const result: Span[] = [];
  for (const span of sortedBy(spans, byStart)) {
    const last = result.at(-1);
    if (last !== undefined && (last.end === undefined || compareBytes(span.start, last.end) <= 0)) {
      if (last.end === undefined) break;
      const end =
        span.end === undefined || compareBytes(span.end, last.end) > 0 ? span.end : last.end;
      result[result.length - 1] = { start: last.start, end };
    } else {
      result.push(span);
    }
  }
  return result;
}

/** All keys that are in none of these spans, which are in order and apart. */
export function spansBetween(spans: readonly Span[]): readonly Span[] {
  const starts = [keyMin, ...spans.map(({ end }) => end)];
  return starts.flatMap((start, at) =>
    start === undefined ? [] : [{ start, end: spans[at]?.start }],
  );
}
