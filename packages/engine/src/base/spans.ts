import { assert } from "./assert.ts";
import { compareBytes } from "./bytes.ts";
import type { Span } from "./ids.ts";

export function containsKey(span: Span, key: Uint8Array): boolean {
  return (
    compareBytes(span.start, key) <= 0 &&
    (span.end === undefined || compareBytes(key, span.end) < 0)
  );
}

export function isEmptySpan({ start, end }: Span): boolean {
  return end !== undefined && compareBytes(start, end) >= 0;
}

/** Whether `inner` lies within `outer`. */
export function containsSpan(outer: Span, inner: Span): boolean {
  if (compareBytes(outer.start, inner.start) > 0) return false;
  if (outer.end === undefined) return true;
  return inner.end !== undefined && compareBytes(inner.end, outer.end) <= 0;
}

/** Whether keys that are in order lie in a span, by the first and the last of them. */
export function holdsEnds(
  items: readonly { readonly key: Uint8Array }[],
  holds: (key: Uint8Array) => boolean,
): boolean {
  const first = items[0];
  const last = items[items.length - 1];
  if (first === undefined || last === undefined) return true;
  return holds(first.key) && (last === first || holds(last.key));
}

export interface SpanList {
  /** In the order of their starts. */
  readonly spans: readonly Span[];
  /** None of them overlaps another, so a span around any stretch of them is known by its first and its last. */
  readonly areApart?: boolean;
}

/** Up to so many spans are looked at one by one. */
const fewSpansMax = 8;

/** `holds` must be true of the parts of any span of which it is true. A long list then takes few looks where its spans are apart. */
export function holdsAll({ spans, areApart }: SpanList, holds: (span: Span) => boolean): boolean {
  if (areApart !== true || spans.length <= fewSpansMax) return spans.every(holds);
  const holdsBetween = (from: number, to: number): boolean => {
    const [first, last] = [spans[from], spans[to - 1]];
    assert(first !== undefined && last !== undefined, "a stretch without spans");
    if (to - from === 1) return holds(first);
    // An empty span may end before the others do.
    if (!isEmptySpan(last) && holds({ start: first.start, end: last.end })) return true;
    const middle = (from + to) >>> 1;
    return holdsBetween(from, middle) && holdsBetween(middle, to);
  };
  return holdsBetween(0, spans.length);
}

/** What `find` gives for the first span in which it finds something. It must find that in any span around that one, too. */
export function findInSpans<Found>(
  list: SpanList,
  find: (span: Span) => Found | undefined,
): Found | undefined {
  let found: Found | undefined;
  return holdsAll(list, (span) => (found = find(span)) === undefined) ? undefined : found;
}

/** The part of the span that lies within the bounds. */
export function clip(span: Span, bounds: Span): Span {
  const start = compareBytes(span.start, bounds.start) < 0 ? bounds.start : span.start;
  if (bounds.end === undefined) return { start, end: span.end };
  const isShorter = span.end !== undefined && compareBytes(span.end, bounds.end) <= 0;
  return { start, end: isShorter ? span.end : bounds.end };
}

export function spansOverlap(a: Span, b: Span): boolean {
  return (
    (a.end === undefined || compareBytes(b.start, a.end) < 0) &&
    (b.end === undefined || compareBytes(a.start, b.end) < 0)
  );
}
