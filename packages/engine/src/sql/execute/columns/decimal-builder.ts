import { assert } from "#base/assert.ts";
import { readSmallNumeric } from "#sql/types/builtin/numeric.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { Numeric } from "#sql/types/numeric.ts";
import {
  datumAt,
  exactMax,
  NumberBuilder,
  type BuiltColumn,
  type ColumnBuilder,
} from "./column.ts";
import { StoredBuilder } from "./stored-builder.ts";

/** For numerics. They are numbers as long as all have one scale, and coefficients that a double has exactly. */
export class DecimalBuilder implements ColumnBuilder {
  readonly #coefficients = new NumberBuilder("bigint", false);
  readonly #read = { coefficient: 0.5, scale: 0 };
  #scale: number | undefined;
  /** All values, from the first other one on. */
  #stored: StoredBuilder | undefined;
  count = 0;

  datum(datum: Datum): void {
    if (datum === null) (this.#stored ?? this.#coefficients).datum(null);
    else {
      const isFinite = datum instanceof Numeric && datum.kind === "finite";
      if (!isFinite || !this.#add(Number(datum.coefficient), datum.scale))
        this.#asStored().datum(datum);
    }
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
      readSmallNumeric(bytes, start, end, read) && this.#add(read.coefficient, read.scale);
    if (!isAdded) this.#asStored().bytes(bytes, start, end);
    this.count++;
  }

  finish(): BuiltColumn {
    if (this.#stored !== undefined) return this.#stored.finish();
    const coefficients = this.#coefficients.finish();
    assert(coefficients.kind === "numbers", "a coefficient is too large");
    return { kind: "decimals", coefficients, scale: this.#scale ?? 0, bytes: coefficients.bytes };
  }

  #add(coefficient: number, scale: number): boolean {
    const fits =
      this.#stored === undefined &&
      Math.abs(coefficient) <= exactMax &&
      scale === (this.#scale ??= scale);
    if (fits) this.#coefficients.integer(coefficient);
    return fits;
  }

  #asStored(): StoredBuilder {
    if (this.#stored !== undefined) return this.#stored;
    const before = this.finish();
    const stored = new StoredBuilder(oids.numeric, "nested");
    for (let row = 0; row < this.count; row++) stored.datum(datumAt(before, row));
    return (this.#stored = stored);
  }
}
