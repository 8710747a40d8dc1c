import { assert } from "#base/assert.ts";
import { readShortNumeric, shortScaleMax } from "#sql/types/builtin/short-numeric.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { exactPowersOfTen, Numeric, trimScale } from "#sql/types/numeric.ts";
import {
  datumAt,
  exactMax,
  NumberBuilder,
  type BuiltColumn,
  type ColumnBuilder,
} from "./column.ts";
import { StoredBuilder } from "./stored-builder.ts";

/** For numerics. They are numbers as long as doubles have all of them exactly at one scale, however many zeros each shows. */
export class DecimalBuilder implements ColumnBuilder {
  readonly #coefficients = new NumberBuilder("bigint", false);
  readonly #read = { coefficient: 0.5, scale: 0, shownScale: 0 };
  /** Of the coefficients: the least that all of them need. */
  #scale = 0;
  /** No coefficient is further from zero. */
  #largest = 0;
  /** From which row on the values show how many digits behind the point. */
  readonly #shownFrom: number[] = [];
  readonly #shown: number[] = [];
  #lastShown = -1;
  /** All values, from the first other one on. */
  #stored: StoredBuilder | undefined;
  count = 0;

  datum(datum: Datum): void {
    if (datum === null) (this.#stored ?? this.#coefficients).datum(null);
    else if (this.#stored !== undefined || !this.#addDatum(datum)) this.#asStored().datum(datum);
    this.count++;
  }

  integer(): void {
    throw new TypeError("a numeric is stored as a number");
  }

  fixed(): void {
    throw new TypeError("a numeric is stored as a number");
  }

  bytes(bytes: Uint8Array, start: number, end: number): void {
    const read = this.#read;
    const isAdded =
      this.#stored === undefined &&
      readShortNumeric(bytes, start, end, read) &&
      this.#add(read.coefficient, read.scale, read.shownScale);
    if (!isAdded) this.#asStored().bytes(bytes, start, end);
    this.count++;
  }

  finish(): BuiltColumn {
    if (this.#stored !== undefined) return this.#stored.finish();
    // Most columns have a declared scale, and then need none for each row.
    const [first = 0] = this.#shown;
    const isPlain = this.#shown.length <= 1 && this.#raiseScale(first);
    const shownScales = isPlain ? undefined : this.#shownScales();
    const coefficients = this.#coefficients.finish();
    assert(coefficients.kind === "numbers", "a coefficient is too large");
    const bytes = coefficients.bytes + (shownScales?.length ?? 0);
    return { kind: "decimals", coefficients, scale: this.#scale, shownScales, bytes };
  }

  #addDatum(datum: Datum): boolean {
    if (!(datum instanceof Numeric) || datum.kind !== "finite" || datum.scale > shortScaleMax) {
      return false;
    }
    const isLarge = Math.abs(Number(datum.coefficient)) > exactMax;
    const { coefficient, scale } = isLarge ? trimScale(datum) : datum;
    const number = Number(coefficient);
    return Math.abs(number) <= exactMax && this.#add(number, scale, datum.scale);
  }

  #add(coefficient: number, scale: number, shownScale: number): boolean {
    const value = scale === this.#scale ? coefficient : this.#atOwnScale(coefficient, scale);
    if (!(Math.abs(value) <= exactMax)) return false;
    this.#largest = Math.max(this.#largest, Math.abs(value));
    if (shownScale !== this.#lastShown) {
      this.#shownFrom.push(this.count);
      this.#shown.push((this.#lastShown = shownScale));
    }
    this.#coefficients.integer(value);
    return true;
  }

  /** Raises the scale of all if the value needs that. NaN if it cannot. */
  #atOwnScale(coefficient: number, scale: number): number {
    if (coefficient === 0) return 0;
    if (scale < this.#scale) return coefficient * (exactPowersOfTen[this.#scale - scale] ?? NaN);
    for (let needed = this.#scale; ; needed++) {
      // Up to `exactMax`, no quotient of integers is rounded to the next whole number.
      const value = coefficient / (exactPowersOfTen[scale - needed] ?? NaN);
      if (Number.isInteger(value)) return this.#raiseScale(needed) ? value : NaN;
    }
  }

  #raiseScale(scale: number): boolean {
    if (scale === this.#scale) return true;
    const factor = exactPowersOfTen[scale - this.#scale] ?? NaN;
    if (this.#largest > 0) {
      if (!(this.#largest * factor <= exactMax)) return false;
      this.#largest *= factor;
      this.#coefficients.multiply(factor);
    }
    this.#scale = scale;
    return true;
  }

  #shownScales(): Uint8Array {
    const scales = new Uint8Array(this.count);
    for (let at = 0, row = 0; at < this.#shown.length; at++) {
      const scale = this.#shown[at] ?? 0;
      for (const end = this.#shownFrom[at + 1] ?? this.count; row < end; row++) scales[row] = scale;
    }
    return scales;
  }

  #asStored(): StoredBuilder {
    if (this.#stored !== undefined) return this.#stored;
    const before = this.finish();
    const stored = new StoredBuilder(oids.numeric, "nested");
    for (let row = 0; row < this.count; row++) stored.datum(datumAt(before, row));
    return (this.#stored = stored);
  }
}
