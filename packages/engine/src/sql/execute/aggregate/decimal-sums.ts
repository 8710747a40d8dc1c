import type { Datum, Row } from "#sql/types/datum.ts";
import { NumericSum } from "#sql/types/functions-aggregate.ts";
import {
  exactPowersOfTen,
  finiteNumeric,
  truncateToScale,
  type Numeric,
} from "#sql/types/numeric.ts";
import type { GroupStates, NumberRows, PartialStates } from "./group-states.ts";

/** Two numbers up to this size add up exactly. */
const exactMax = 2 ** 52;

/** Sums of numerics: in a double while that is exact, in a `NumericSum` beyond. */
export class DecimalSums implements GroupStates {
  readonly groupBytes = 168;
  readonly #finish: (sum: Numeric, count: number) => Datum;
  readonly #counts: number[] = [];
  readonly #small: number[] = [];
  /** Of `small`; -1: it has nothing. */
  readonly #scales: number[] = [];
  /** Digits behind the point that the sum shows: the most that one of its values did. */
  readonly #shownScales: number[] = [];
  readonly #large: (NumericSum | undefined)[] = [];
  readonly parts: PartialStates = {
    of: (group) => [this.#sumOf(group), this.#counts[group] ?? 0],
    add: (group, [sum, count]) => {
      this.#counts[group] = (this.#counts[group] ?? 0) + count;
      if (count > 0) this.#addLarge(group, sum as Numeric);
    },
  };

  constructor(finish: (sum: Numeric, count: number) => Datum) {
    this.#finish = finish;
  }

  addGroup(): void {
    this.#counts.push(0);
    this.#small.push(0);
    this.#scales.push(-1);
    this.#shownScales.push(0);
    this.#large.push(undefined);
  }

  add(group: number, args: Row): void {
    const value = args[0] as Numeric | null;
    if (value === null) return;
    const coefficient = Number(value.coefficient);
    if (value.kind === "finite" && Math.abs(coefficient) <= exactMax) {
      this.#addDecimal(group, coefficient, value.scale, value.scale);
      return;
    }
    this.#counts[group] = (this.#counts[group] ?? 0) + 1;
    this.#addLarge(group, value);
  }

  addNumbers(numbers: NumberRows): void {
    const { rows, count, groupOf, values, scale, shownScales, few } = numbers;
    if (this.#counts.length === 1 && shownScales === undefined)
      return this.#addToOnlyGroup(numbers);
    const sums = shownScales === undefined ? few?.exactSums(values, exactMax) : undefined;
    if (few !== undefined && sums !== undefined) return this.#addSums(sums, few.sizes, scale);
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      const shownScale = shownScales === undefined ? scale : (shownScales[row] ?? 0);
      this.#addDecimal(groupOf[row] ?? 0, values[row] ?? 0, scale, shownScale);
    }
  }

  #addSums(sums: Float64Array, sizes: Int32Array, scale: number): void {
    for (let group = 0; group < sums.length; group++) {
      const size = sizes[group] ?? 0;
      if (size > 0) this.#addDecimal(group, sums[group] ?? 0, scale, scale, size);
    }
  }

  /** Takes the rows in runs whose sums are exact. */
  #addToOnlyGroup({ rows, count, values, scale }: NumberRows): void {
    for (let at = 0; at < count;) {
      const from = at;
      let sum = values[rows[at++] ?? 0] ?? 0;
      for (; at < count; at++) {
        const next = sum + (values[rows[at] ?? 0] ?? 0);
        if (Math.abs(next) > exactMax) break;
        sum = next;
      }
      this.#addDecimal(0, sum, scale, scale, at - from);
    }
  }

  #addDecimal(
    group: number,
    coefficient: number,
    scale: number,
    shownScale: number,
    rowCount = 1,
  ): void {
    this.#counts[group] = (this.#counts[group] ?? 0) + rowCount;
    if (shownScale > (this.#shownScales[group] ?? 0)) this.#shownScales[group] = shownScale;
    const ownScale = this.#scales[group] ?? -1;
    let value = coefficient;
    if (ownScale !== scale)
      value *= ownScale > scale ? (exactPowersOfTen[ownScale - scale] ?? NaN) : NaN;
    if (!(Math.abs(value) <= exactMax && Math.abs(this.#small[group] ?? 0) <= exactMax)) {
      this.#moveSmall(group);
      this.#scales[group] = scale;
      value = coefficient;
    }
    this.#small[group] = (this.#small[group] ?? 0) + value;
  }

  #addLarge(group: number, value: Numeric): void {
    this.#shownScales[group] = Math.max(this.#shownScales[group] ?? 0, value.scale);
    this.#largeOf(group).add(value);
  }

  result(group: number): Datum {
    const count = this.#counts[group] ?? 0;
    return count === 0 ? null : this.#finish(this.#sumOf(group), count);
  }

  #sumOf(group: number): Numeric {
    this.#moveSmall(group);
    return truncateToScale(this.#largeOf(group).total, this.#shownScales[group] ?? 0);
  }

  #moveSmall(group: number): void {
    const scale = this.#scales[group] ?? -1;
    if (scale >= 0) this.#largeOf(group).add(finiteNumeric(BigInt(this.#small[group] ?? 0), scale));
    this.#small[group] = 0;
    this.#scales[group] = -1;
  }

  #largeOf(group: number): NumericSum {
    return (this.#large[group] ??= new NumericSum());
  }
}
