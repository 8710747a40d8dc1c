import type { ColumnStatistics } from "#catalog/statistics.ts";
import { comparatorFor, hashKeyFor } from "#sql/types/compare.ts";
import type { Datum } from "#sql/types/datum.ts";
import { Numeric, numericToNumber } from "#sql/types/numeric.ts";

/** One end of a range of values. */
export interface ValueBound {
  readonly value: Datum;
  readonly inclusive: boolean;
}

/** With fewer bounds than this, what holds for them says little of the values between them. */
const testedBoundsMin = 10;

const commonByKey = new WeakMap<ColumnStatistics, ReadonlyMap<unknown, number>>();

/** Which share of a table's rows has certain values in one column. Values are of the column's type. */
export class ValueShares {
  readonly tableRows: number;
  readonly #column: ColumnStatistics;
  /** Of the rows whose value is neither null nor a common one. */
  readonly #otherShare: number;
  readonly #within = new Map<ValueShares, number>();

  constructor(column: ColumnStatistics, tableRows: number) {
    this.#column = column;
    this.tableRows = tableRows;
    const taken = column.commonShares.reduce((sum, share) => sum + share, column.nullShare);
    this.#otherShare = Math.max(0, 1 - taken);
  }

  get nulls(): number {
    return this.#column.nullShare;
  }

  /** False for types without an order, of which only the nulls are counted. */
  get hasValues(): boolean {
    return this.#column.distinct !== 0 || this.nulls === 1;
  }

  /** How many different values there are; one at least. */
  get distinct(): number {
    const { distinct } = this.#column;
    return Math.max(1, distinct < 0 ? -distinct * this.tableRows : distinct);
  }

  /** Of the value that most rows have. */
  get greatest(): number {
    return this.#column.commonShares.reduce((a, b) => Math.max(a, b), this.#ofOtherValue);
  }

  /** Undefined: a value that is not known yet. */
  equalTo(value: Datum | undefined): number {
    if (value === null) return 0;
    if (value === undefined) return (1 - this.nulls) / this.distinct;
    const { typeOid, commonValues } = this.#column;
    const common = commonValues.length === 0 ? undefined : this.#common;
    return common?.get(hashKeyFor(typeOid)(value)) ?? this.#ofOtherValue;
  }

  /** An end that is undefined is open. */
  between(lower: ValueBound | undefined, upper: ValueBound | undefined): number {
    if (lower?.value === null || upper?.value === null) return 0;
    const { typeOid, bounds } = this.#column;
    const compare = comparatorFor(typeOid);
    const passes = (order: number, { inclusive }: ValueBound): boolean =>
      order > 0 || (order === 0 && inclusive);
    const isWithin = (value: Datum): boolean =>
      (lower === undefined || passes(compare(value, lower.value), lower)) &&
      (upper === undefined || passes(compare(upper.value, value), upper));
    if (bounds.length === 0) return this.#commonWhere(isWithin) + this.#otherShare / 2;
    const from = lower === undefined ? 0 : this.#place(lower.value);
    const to = upper === undefined ? 1 : this.#place(upper.value);
    const others = Math.max((to - from) * this.#otherShare, this.#ofOtherValue);
    return this.#commonWhere(isWithin) + others;
  }

  /** Those from the least to the greatest value of another column; all, if that has another type. */
  within(other: ValueShares): number {
    let share = this.#within.get(other);
    if (share === undefined) {
      const { typeOid, bounds, commonValues } = other.#column;
      const known = typeOid === this.#column.typeOid ? [...bounds, ...commonValues] : [];
      const [least, greatest] = [0, -1].map((at) => known.sort(comparatorFor(typeOid)).at(at));
      share =
        least === undefined || greatest === undefined
          ? 1
          : this.between({ value: least, inclusive: true }, { value: greatest, inclusive: true });
      this.#within.set(other, share);
    }
    return share;
  }

  /** For any condition, by trying it on the values that are known. `guess` is for where these are too few. */
  where(test: (value: Datum) => boolean, guess: number): number {
    const { bounds } = this.#column;
    const passed = bounds.filter(test).length;
    // What no bound satisfies, a value between two of them still may.
    const others = bounds.length < testedBoundsMin ? guess : Math.max(passed, 0.25) / bounds.length;
    return this.#commonWhere(test) + others * this.#otherShare;
  }

  get #ofOtherValue(): number {
    return this.#otherShare / Math.max(1, this.distinct - this.#column.commonValues.length);
  }

  get #common(): ReadonlyMap<unknown, number> {
    const column = this.#column;
    let common = commonByKey.get(column);
    if (common === undefined) {
      const key = hashKeyFor(column.typeOid);
      common = new Map(
        column.commonValues.map((value, at) => [key(value), column.commonShares[at] ?? 0]),
      );
      commonByKey.set(column, common);
    }
    return common;
  }

  #commonWhere(test: (value: Datum) => boolean): number {
    const { commonValues, commonShares } = this.#column;
    return commonShares.reduce(
      (sum, share, at) => (test(commonValues[at] ?? null) ? sum + share : sum),
      0,
    );
  }

  /** The share of the histogram that lies below the value. Numbers are taken to be spread evenly between two bounds. */
  #place(value: Datum): number {
    const { bounds, typeOid } = this.#column;
    const compare = comparatorFor(typeOid);
    const above = bounds.findIndex((bound) => compare(bound, value) > 0);
    if (above <= 0) return above === 0 ? 0 : 1;
    const [low, high] = [numberOf(bounds[above - 1] ?? null), numberOf(bounds[above] ?? null)];
    const within = (numberOf(value) - low) / (high - low);
    return (above - 1 + (within >= 0 && within <= 1 ? within : 0.5)) / (bounds.length - 1);
  }
}

/** NaN for values that are no numbers. */
function numberOf(value: Datum): number {
  if (typeof value === "number" || typeof value === "bigint") return Number(value);
  return value instanceof Numeric ? numericToNumber(value) : NaN;
}
