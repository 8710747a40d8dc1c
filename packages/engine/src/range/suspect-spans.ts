import { compareBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { SpanList } from "#base/spans.ts";
import type { TransactionId } from "#storage/intent.ts";
import type { Store } from "#storage/store.ts";

/** Fewer spans are quicker to look at one by one. */
const stretchSpansMin = 256;
const stretchSpansMax = 1_024;
/** To pass a version in memory takes a small part of the time of a search for a key. */
const looksPerSpan = 8;

/**
 * Those of the spans that may have a version after the timestamp, or an intent of a transaction that is not passed over. A
 * large transaction has read or locked thousands of rows among which mostly nobody has written, and one look shows that for a
 * whole stretch of them.
 */
export function suspectSpans(
  store: Store,
  { spans, areApart }: SpanList,
  after: Timestamp,
  passedOver: readonly TransactionId[] = [],
): readonly Span[] {
  if (spans.length < stretchSpansMin) return spans;
  const suspects: Span[] = [];
  for (let at = 0; at < spans.length; at += stretchSpansMax) {
    const stretch = spans.slice(at, at + stretchSpansMax);
    const hull = (areApart === true ? ends(stretch) : stretch).reduce(around);
    const isQuiet =
      store.changes.isQuiet(hull, after, looksPerSpan * stretch.length) &&
      (store.intentCount === 0 || store.intentsIn(hull, 1, passedOver).length === 0);
    if (!isQuiet) suspects.push(...stretch);
  }
  return suspects;
}

function ends(spans: readonly Span[]): readonly Span[] {
  return [...spans.slice(0, 1), ...spans.slice(-1)];
}

function around(one: Span, other: Span): Span {
  const start = compareBytes(one.start, other.start) <= 0 ? one.start : other.start;
  if (one.end === undefined || other.end === undefined) return { start, end: undefined };
  return { start, end: compareBytes(one.end, other.end) >= 0 ? one.end : other.end };
}
