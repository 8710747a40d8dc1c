import { compareBytes } from "./bytes.ts";
import type { Span } from "./ids.ts";

export function containsKey(span: Span, key: Uint8Array): boolean {
  return (
    compareBytes(span.start, key) <= 0 &&
    (span.end === undefined || compareBytes(key, span.end) < 0)
  );
}

/** Whether `inner` lies within `outer`. */
export function containsSpan(outer: Span, inner: Span): boolean {
  if (compareBytes(outer.start, inner.start) > 0) return false;
  if (outer.end === undefined) return true;
  return inner.end !== undefined && compareBytes(inner.end, outer.end) <= 0;
}

/** `holds` must be true of the parts of any span of which it is true. */
export function holdsAll(
  { spans, bounds }: { readonly spans: readonly Span[]; readonly bounds?: Span },
  holds: (span: Span) => boolean,
): boolean {
  return (bounds !== undefined && holds(bounds)) || spans.every(holds);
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
