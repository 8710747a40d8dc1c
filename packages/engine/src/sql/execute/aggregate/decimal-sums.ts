import type { Datum, Row } from "#sql/types/datum.ts";
import { NumericSum } from "#sql/types/functions-aggregate.ts";
import { finiteNumeric, type Numeric } from "#sql/types/numeric.ts";
import type { GroupStates, NumberRows, PartialStates } from "./group-states.ts";

/** Two numbers up to this size add up exactly. */
const exactMax = 2 ** 52;

/** Sums of numerics: in a double while they have one scale and it is exact, in a `NumericSum` beyond. */
export class DecimalSums implements GroupStates {
  readonly groupBytes = 160;
  readonly #finish: (sum: Numeric, count: number) => Datum;
  readonly #counts: number[] = [];
  readonly #small: number[] = [];
  /** Of `small`; -1: it has nothing. */
  readonly #scales: number[] = [];
  readonly #large: (NumericSum | undefined)[] = [];
  readonly parts: PartialStates = {
    of: (group) => [this.#sumOf(group), this.#counts[group] ?? 0],
    add: (group, [sum, count]) => {
      this.#counts[group] = (this.#counts[group] ?? 0) + count;
      if (count > 0) this.#largeOf(group).add(sum as Numeric);
    },
  };

  constructor(finish: (sum: Numeric, count: number) => Datum) {
    this.#finish = finish;
  }

  addGroup(): void {
    this.#counts.push(0);
    this.#small.push(0);
    this.#scales.push(-1);
    this.#large.push(undefined);
  }

  add(group: number, args: Row): void {
    const value = args[0] as Numeric | null;
    if (value === null) return;
    const coefficient = Number(value.coefficient);
    if (value.kind === "finite" && Math.abs(coefficient) <= exactMax) {
      this.#addDecimal(group, coefficient, value.scale);
      return;
    }
    this.#counts[group] = (this.#counts[group] ?? 0) + 1;
    this.#largeOf(group).add(value);
  }

  addNumbers({ rows, count, groupOf, values, scale }: NumberRows): void {
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      this.#addDecimal(groupOf[row] ?? 0, values[row] ?? 0, scale);
    }
  }

  #addDecimal(group: number, coefficient: number, scale: number): void {
    this.#counts[group] = (this.#counts[group] ?? 0) + 1;
    if (this.#scales[group] !== scale || Math.abs(this.#small[group] ?? 0) > exactMax) {
      this.#moveSmall(group);
      this.#scales[group] = scale;
    }
    this.#small[group] = (this.#small[group] ?? 0) + coefficient;
  }

  result(group: number): Datum {
    const count = this.#counts[group] ?? 0;
    return count === 0 ? null : this.#finish(this.#sumOf(group), count);
  }

  #sumOf(group: number): Numeric {
    this.#moveSmall(group);
    return this.#largeOf(group).total;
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
