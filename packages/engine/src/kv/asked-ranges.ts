import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import type { RangeId, Span } from "#base/ids.ts";
import { containsSpan } from "#base/spans.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import { spanCovering } from "./over-ranges.ts";

interface Asked {
  /** The range may change later. The locks that were asked of it are within these bounds. */
  readonly span: Span;
  /** No lock that it may still hold is from a later savepoint. */
  savepoints: number;
}

/** The ranges that a transaction has asked for locks, and so has to tell when it gives them up. */
export class AskedRanges {
  readonly #ranges = new Map<RangeId, Asked>();
  /** The greatest `savepoints` among them, or more; -1 for none. */
  #savepoints = -1;

  /** In key order. */
  get spans(): readonly Span[] {
    return spansOf([...this.#ranges.values()]);
  }

  note({ rangeId, span }: RangeDescriptor, keys: readonly Uint8Array[], savepoints: number): void {
    const known = this.#ranges.get(rangeId)?.span;
    const bounds =
      known === undefined ? spanCovering(keys.map((key) => ({ key }))) : widened(span, known);
    assert(bounds !== undefined, "no keys to lock");
    this.#ranges.set(rangeId, { span: bounds, savepoints });
    this.#savepoints = savepoints;
  }

  /** The spans of those that were asked since the mark, in key order. They count as told. */
  takeSince(savepoints: number): readonly Span[] {
    if (this.#savepoints < savepoints) return [];
    this.#savepoints = savepoints - 1;
    const since = [...this.#ranges.values()].filter((asked) => asked.savepoints >= savepoints);
    for (const asked of since) asked.savepoints = savepoints - 1;
    return spansOf(since);
  }
}

function spansOf(ranges: readonly Asked[]): readonly Span[] {
  const spans = ranges.map(({ span }) => span);
  return spans.length > 1 ? spans.sort((a, b) => compareBytes(a.start, b.start)) : spans;
}

/** A range keeps its start, but earlier locks may lie in a half that it has lost since. */
function widened(range: Span, earlier: Span): Span {
  if (range === earlier || containsSpan(range, earlier)) return range;
  return { start: range.start, end: earlier.end };
}
