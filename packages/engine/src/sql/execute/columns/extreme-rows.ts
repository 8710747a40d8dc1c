import type { DecimalColumn, NumberColumn } from "./column.ts";
import type { Selection } from "./selection.ts";

/** Finds the few rows of each block that `min` or `max` has to see, so that the others need no datum. */
export class ExtremeRows {
  /** Values are multiplied by it, so that the extreme is the largest. */
  readonly #sign: number;
  #scale = 0;
  /** By group, the largest value of a candidate at this scale. NaN: there has been none. */
  #largest = new Float64Array(0);
  /** By group, where its last candidate stood in the list of its block. */
  #candidateAt = new Uint32Array(0);

  constructor(isMax: boolean) {
    this.#sign = isMax ? 1 : -1;
  }

  /** Of each group the first row with the block's extreme, unless an earlier block had that, and all rows that hold NaN. */
  candidates(
    column: NumberColumn | DecimalColumn,
    { rows, count }: Selection,
    groupOf: Uint32Array,
  ): readonly number[] {
    const { values, nulls } = column.kind === "decimals" ? column.coefficients : column;
    if (column.kind === "decimals" && column.scale !== this.#scale) {
      this.#scale = column.scale;
      this.#largest.fill(NaN);
    }
    const sign = this.#sign;
    const found: number[] = [];
    const unordered: number[] = [];
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if (nulls !== undefined && nulls[row] === 1) continue;
      const group = groupOf[row] ?? 0;
      const value = sign * (values[row] ?? 0);
      if (group >= this.#largest.length) this.#grow(2 * group + 1);
      if (value <= (this.#largest[group] ?? 0)) continue;
      if (Number.isNaN(value)) {
        unordered.push(row);
        continue;
      }
      this.#largest[group] = value;
      const place = this.#candidateAt[group] ?? 0;
      const isOfThisBlock = place < found.length && groupOf[found[place] ?? 0] === group;
      if (isOfThisBlock) found[place] = row;
      else this.#candidateAt[group] = found.push(row) - 1;
    }
    return found.concat(unordered);
  }

  #grow(length: number): void {
    const [largest, candidateAt] = [this.#largest, this.#candidateAt];
    (this.#largest = new Float64Array(length).fill(NaN)).set(largest);
    (this.#candidateAt = new Uint32Array(length)).set(candidateAt);
  }
}
