import { SqlError } from "#base/errors.ts";
import { emptyRange, SqlRange } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";

/**
 * A place between the values of a type: just below or just above one of them. With null, below or above all. A range is
 * what lies between two cuts, so bounds of either end and either kind compare alike.
 */
interface Cut {
  readonly value: Datum;
  readonly isAbove: boolean;
}

function startOf({ lower, includesLower }: SqlRange): Cut {
  return { value: lower, isAbove: lower !== null && !includesLower };
}

function endOf({ upper, includesUpper }: SqlRange): Cut {
  return { value: upper, isAbove: upper === null || includesUpper };
}

/** -1 below all values, 1 above all, else 0. */
function infinityOf({ value, isAbove }: Cut): number {
  return value === null ? (isAbove ? 1 : -1) : 0;
}

export interface RangeElements {
  readonly compare: (left: Datum, right: Datum) => number;
  /** Of a discrete type: the next value. Undefined for one that has none, as an infinite date. */
  readonly next?: ((value: Datum) => Datum | undefined) | undefined;
}

/** Makes, compares and combines the ranges over one type. */
export class RangeAlgebra {
  readonly #elements: RangeElements;

  constructor(elements: RangeElements) {
    this.#elements = elements;
  }

  /** The canonical form of bounds as a client gave them. */
  canonical(given: SqlRange): SqlRange {
    const { lower, upper, isEmpty } = given;
    if (isEmpty) return emptyRange;
    if (lower !== null && upper !== null && this.#elements.compare(lower, upper) > 0) {
      throw new SqlError(
        "data_exception",
        "range lower bound must be less than or equal to range upper bound",
      );
    }
    const [start, end] = [startOf(given), endOf(given)];
    // An empty range at the last value has no next one to be written with.
    if (this.#order(start, end) >= 0) return emptyRange;
    return this.#between(this.#belowNext(start), this.#belowNext(end));
  }

  /** The empty range comes first. */
  compare(left: SqlRange, right: SqlRange): number {
    if (left.isEmpty || right.isEmpty) return Number(right.isEmpty) - Number(left.isEmpty);
    return this.compareStarts(left, right) || this.compareEnds(left, right);
  }

  /** Neither may be empty, here and in the next two. */
  compareStarts(left: SqlRange, right: SqlRange): number {
    return this.#order(startOf(left), startOf(right));
  }

  compareEnds(left: SqlRange, right: SqlRange): number {
    return this.#order(endOf(left), endOf(right));
  }

  /** Positive if values lie between the end of the first and the start of the second, 0 if they touch there. */
  gap(first: SqlRange, second: SqlRange): number {
    return this.#order(startOf(second), endOf(first));
  }

  has(range: SqlRange, value: Datum): boolean {
    return this.contains(range, new SqlRange(value, value, true, true));
  }

  contains(outer: SqlRange, inner: SqlRange): boolean {
    if (inner.isEmpty || outer.isEmpty) return inner.isEmpty;
    return this.compareStarts(outer, inner) <= 0 && this.compareEnds(outer, inner) >= 0;
  }

  overlaps(left: SqlRange, right: SqlRange): boolean {
    return (
      !left.isEmpty && !right.isEmpty && this.gap(left, right) < 0 && this.gap(right, left) < 0
    );
  }

  /** The smallest range that contains both. */
  hull(left: SqlRange, right: SqlRange): SqlRange {
    if (left.isEmpty || right.isEmpty) return left.isEmpty ? right : left;
    return this.#between(
      startOf(this.compareStarts(left, right) < 0 ? left : right),
      endOf(this.compareEnds(left, right) > 0 ? left : right),
    );
  }

  union(left: SqlRange, right: SqlRange): SqlRange {
    const areBoth = !left.isEmpty && !right.isEmpty;
    if (areBoth && (this.gap(left, right) > 0 || this.gap(right, left) > 0)) throw torn("union");
    return this.hull(left, right);
  }

  intersection(left: SqlRange, right: SqlRange): SqlRange {
    if (!this.overlaps(left, right)) return emptyRange;
    return this.#between(
      startOf(this.compareStarts(left, right) >= 0 ? left : right),
      endOf(this.compareEnds(left, right) <= 0 ? left : right),
    );
  }

  difference(left: SqlRange, right: SqlRange): SqlRange {
    if (!this.overlaps(left, right)) return left;
    const before = this.#between(startOf(left), startOf(right));
    const after = this.#between(endOf(right), endOf(left));
    if (!before.isEmpty && !after.isEmpty) throw torn("difference");
    return before.isEmpty ? after : before;
  }

  #order(left: Cut, right: Cut): number {
    if (left.value === null || right.value === null) return infinityOf(left) - infinityOf(right);
    const order = this.#elements.compare(left.value, right.value);
    return order || Number(left.isAbove) - Number(right.isAbove);
  }

  #belowNext(cut: Cut): Cut {
    const value = cut.isAbove && cut.value !== null ? this.#elements.next?.(cut.value) : undefined;
    return value === undefined ? cut : { value, isAbove: false };
  }

  #between(start: Cut, end: Cut): SqlRange {
    if (this.#order(start, end) >= 0) return emptyRange;
    return new SqlRange(start.value, end.value, !start.isAbove, end.isAbove);
  }
}

function torn(operation: string): SqlError {
  return new SqlError("data_exception", `result of range ${operation} would not be contiguous`);
}
