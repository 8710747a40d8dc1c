import type { Steps } from "#base/steps.ts";
import { exactMax } from "#sql/execute/columns/column.ts";
import type { ScaledNumbers } from "#sql/execute/columns/compute/scaled-numbers.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import type { Datum } from "#sql/types/datum.ts";

const keysPerStep = 8_192;

/** The integers of one key column of a join's right side, in an array with a place for each number between the least and the greatest. */
export class DenseKeys {
  readonly #keys: readonly Datum[];
  #min = Infinity;
  #max = -Infinity;
  #rows: Uint32Array | undefined;

  constructor(keys: readonly Datum[]) {
    this.#keys = keys;
  }

  get isFilled(): boolean {
    return this.#rows !== undefined;
  }

  /** Of the array, once the keys are measured. */
  get bytes(): number {
    if (this.#min > this.#max) return 0;
    return this.#min < -exactMax || this.#max > exactMax
      ? Infinity
      : 4 * (this.#max - this.#min + 1);
  }

  *measure(): Steps<this> {
    for (let from = 0; from < this.#keys.length; from += keysPerStep) {
      this.#measureFrom(from);
      yield;
    }
    return this;
  }

  /** `first` has the first row of each key. */
  *fill(first: Uint32Array): Steps<void> {
    const rows = new Uint32Array(this.bytes / 4);
    for (let from = 0; from < this.#keys.length; from += keysPerStep) {
      this.#fillFrom(from, first, rows);
      yield;
    }
    this.#rows = rows;
  }

  /** Writes a right row with each selected value to `found`, or 0. */
  find({ values, nulls }: ScaledNumbers, { rows, count }: Selection, found: Uint32Array): void {
    const rightRows = this.#rows ?? new Uint32Array(0);
    const min = this.#min;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      const place = (values[row] ?? 0) - min;
      const isThere = place >= 0 && place < rightRows.length && nulls?.[row] !== 1;
      found[row] = isThere ? (rightRows[place | 0] ?? 0) : 0;
    }
  }

  #measureFrom(from: number): void {
    const keys = this.#keys;
    for (let at = from; at < Math.min(keys.length, from + keysPerStep); at++) {
      if (keys[at] === null) continue;
      const key = Number(keys[at]);
      if (key < this.#min) this.#min = key;
      if (key > this.#max) this.#max = key;
    }
  }

  #fillFrom(from: number, first: Uint32Array, rows: Uint32Array): void {
    const keys = this.#keys;
    for (let at = from; at < Math.min(keys.length, from + keysPerStep); at++) {
      if (keys[at] !== null) rows[Number(keys[at]) - this.#min] = first[at] ?? 0;
    }
  }
}
