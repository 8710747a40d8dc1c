import { ByteReader } from "#base/byte-reader.ts";
import { bigintOf } from "#base/int64.ts";
import { textOfUtf8 } from "#base/utf8-text.ts";
import type { BlockColumn } from "#kv/api.ts";
import type { Datum } from "#sql/types/datum.ts";
import { finiteNumeric, truncateToScale } from "#sql/types/numeric.ts";
import { ShortTexts, shortTextBytesMax } from "./short-texts.ts";

/**
 * What stands for a datum among numbers: it itself; a bigint near zero, or a boolean as 0 or 1.
 */
export type NumberForm = "number" | "bigint" | "boolean";

/** Values of a type whose datums are numbers, or nearly so. */
export interface NumberColumn {
  readonly kind: "numbers";
  readonly form: NumberForm;
  /** Anything where the value is null. */
  readonly values: Int32Array | Float64Array;
  /** 1 where the value is null; undefined: none is. */
  readonly nulls: Uint8Array | undefined;
}

/** For values that repeat: the texts of a block, the results of an expression, a column of a join's right side. */
export interface CodedColumn {
  readonly kind: "coded";
  /** It may serve many blocks and grow between them, but no entry changes. A value may be there more than once. */
  readonly dictionary: readonly Datum[];
  /** For each row, where its value is. */
  readonly codes: Uint16Array | Uint32Array;
}

/** Numerics as whole multiples of one power of ten. */
export interface DecimalColumn {
  readonly kind: "decimals";
  readonly coefficients: NumberColumn;
  readonly scale: number;
  /** For each row, its digits behind the point, of which those beyond `scale` are zeros, and the other way round. Undefined: all have `scale`. */
  readonly shownScales: Uint8Array | undefined;
}

/** Values of all other types as they are stored, one behind the other. */
export interface StoredValues {
  readonly kind: "stored";
  readonly payloads: Uint8Array;
  /** For each row, where its payload ends. */
  readonly ends: Uint32Array;
  readonly nulls: Uint8Array | undefined;
  readonly read: (reader: ByteReader, length: number) => Datum;
  /** The payload of a value, where payloads compare as their values do. */
  readonly orderedBytes: ((datum: Datum) => Uint8Array) | undefined;
}

/** Numbers that no double has exactly, and values that came in rows. */
export interface DatumColumn {
  readonly kind: "datums";
  readonly datums: readonly Datum[];
}

export type Column = NumberColumn | CodedColumn | DecimalColumn | StoredValues | DatumColumn;

/** One that the store may keep. */
export type BuiltColumn = Column & BlockColumn;

export function datumAt(column: Column, row: number): Datum {
  switch (column.kind) {
    case "numbers":
      if (column.nulls !== undefined && column.nulls[row] === 1) return null;
      return datumOf(column.values[row] ?? 0, column.form);
    case "coded":
      return column.dictionary[column.codes[row] ?? 0] ?? null;
    case "decimals": {
      const { values, nulls } = column.coefficients;
      if (nulls?.[row] === 1) return null;
      const numeric = finiteNumeric(bigintOf(values[row] ?? 0), column.scale);
      const shownScale = column.shownScales?.[row];
      return shownScale === undefined ? numeric : truncateToScale(numeric, shownScale);
    }
    case "stored": {
      const { payloads, ends, nulls } = column;
      if (nulls?.[row] === 1) return null;
      const start = row === 0 ? 0 : (ends[row - 1] ?? 0);
      return column.read(new ByteReader(payloads, start), (ends[row] ?? 0) - start);
    }
    case "datums":
      return column.datums[row] ?? null;
  }
}

const zeros = new Uint32Array(2_048);

export function fixedColumn(value: Datum, rowCount: number): Column {
  const codes = rowCount <= zeros.length ? zeros : new Uint32Array(rowCount);
  return { kind: "coded", dictionary: [value], codes };
}

/** The value of all rows, where the column's form shows that they have but one. */
export function onlyValueOf(column: Column): Datum | undefined {
  return column.kind === "coded" && column.dictionary.length === 1
    ? column.dictionary[0]
    : undefined;
}

export function datumOf(value: number, form: NumberForm): Datum {
  return form === "number" ? value : form === "bigint" ? bigintOf(value) : value !== 0;
}

/** Takes the values of one column, in the order of the rows. */
export interface ColumnBuilder {
  readonly count: number;
  datum(datum: Datum): void;
  /** From a stored row, by the wire of its tag. */
  integer(value: number): void;
  fixed(bytes: Uint8Array, at: number): void;
  bytes(bytes: Uint8Array, start: number, end: number): void;
  finish(): BuiltColumn;
}

/** A patch or a small table has few rows, and so short an array is made many times sooner. */
const fewRows = 8;
const grownLength = (length: number): number => length * (length < 2_048 ? 16 : 2);
/** No integer or coefficient among numbers is further from zero, so two of them still add up exactly. */
export const exactMax = 2 ** 52;
const double = new DataView(new ArrayBuffer(8));

export class NumberBuilder implements ColumnBuilder {
  readonly #form: NumberForm;
  /** The eight bytes of the fixed wire are a double, and not a whole number. */
  readonly #hasDoubles: boolean;
  #values = new Float64Array(fewRows);
  #nulls: Uint8Array | undefined;
  /** All values so far, when one of them is too large. */
  #datums: Datum[] | undefined;
  count = 0;

  constructor(form: NumberForm, hasDoubles: boolean) {
    this.#form = form;
    this.#hasDoubles = hasDoubles;
  }

  datum(datum: Datum): void {
    if (datum === null) this.#addNull();
    else if (typeof datum === "bigint" && (datum > exactMax || datum < -exactMax))
      this.#addLarge(datum);
    else this.integer(Number(datum));
  }

  integer(value: number): void {
    if (this.#datums !== undefined) {
      this.#datums.push(datumOf(value, this.#form));
      this.count++;
      return;
    }
    if (this.count === this.#values.length) this.#grow();
    this.#values[this.count++] = value;
  }

  fixed(bytes: Uint8Array, at: number): void {
    for (let byte = 0; byte < 8; byte++) double.setUint8(byte, bytes[at + byte] ?? 0);
    if (this.#hasDoubles) {
      this.integer(double.getFloat64(0));
      return;
    }
    const high = double.getInt32(0);
    if (high < 2 ** 20 && high >= -(2 ** 20)) this.integer(high * 2 ** 32 + double.getUint32(4));
    else this.#addLarge(double.getBigInt64(0));
  }

  bytes(): void {
    throw new TypeError("a number is stored as text");
  }

  /** All values so far. The products must be exact. */
  multiply(factor: number): void {
    const values = this.#values;
    for (let row = 0; row < this.count; row++) values[row] = (values[row] ?? 0) * factor;
  }

  finish(): BuiltColumn {
    const { count } = this;
    if (this.#datums !== undefined) {
      return { kind: "datums", datums: this.#datums, bytes: 64 + 24 * count };
    }
    const nulls = this.#nulls?.slice(0, count);
    const values = this.#hasDoubles ? this.#values.slice(0, count) : packed(this.#values, count);
    const bytes = 200 + values.byteLength + (nulls?.byteLength ?? 0);
    return { kind: "numbers", form: this.#form, values, nulls, bytes };
  }

  #addNull(): void {
    if (this.#datums !== undefined) {
      this.#datums.push(null);
      this.count++;
      return;
    }
    this.integer(0);
    this.#nulls ??= new Uint8Array(this.#values.length);
    this.#nulls[this.count - 1] = 1;
  }

  #addLarge(datum: bigint): void {
    if (this.#datums === undefined) {
      const { values, nulls } = { values: this.#values, nulls: this.#nulls };
      this.#datums = [];
      for (let row = 0; row < this.count; row++) {
        this.#datums.push(nulls?.[row] === 1 ? null : datumOf(values[row] ?? 0, this.#form));
      }
    }
    this.#datums.push(datum);
    this.count++;
  }

  #grow(): void {
    const values = new Float64Array(grownLength(this.count));
    values.set(this.#values);
    this.#values = values;
    if (this.#nulls === undefined) return;
    const nulls = new Uint8Array(values.length);
    nulls.set(this.#nulls);
    this.#nulls = nulls;
  }
}

/** Whole numbers in half the room, if they all have it. */
function packed(values: Float64Array, count: number): Int32Array | Float64Array {
  const small = new Int32Array(count);
  for (let row = 0; row < count; row++) {
    const value = values[row] ?? 0;
    small[row] = value;
    if (small[row] !== value) return values.slice(0, count);
  }
  return small;
}

/** Equal texts get one entry, unless only some of them are stored in their rows. */
export class TextBuilder implements ColumnBuilder {
  readonly #short = new ShortTexts();
  readonly #others: (string | null)[] = [];
  readonly #placeOf = new Map<string | null, number>();
  /** The number of a short text, or the complement of a place among the others. */
  #places = new Int32Array(fewRows);
  count = 0;

  datum(datum: Datum): void {
    const text = datum as string | null;
    let place = this.#placeOf.get(text);
    if (place === undefined) {
      place = this.#others.length;
      this.#others.push(text);
      this.#placeOf.set(text, place);
    }
    this.#add(~place);
  }

  integer(): void {
    throw new TypeError("a text is stored as a number");
  }

  fixed(): void {
    throw new TypeError("a text is stored as a number");
  }

  bytes(bytes: Uint8Array, start: number, end: number): void {
    if (end - start <= shortTextBytesMax) {
      this.#add(this.#short.numberOf(bytes, start, end));
      return;
    }
    const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset);
    this.datum(textOfUtf8(buffer, start, end));
  }

  finish(): BuiltColumn {
    const { count } = this;
    const short: (string | null)[] = this.#short.texts();
    const texts = short.concat(this.#others);
    const places = texts.length <= 2 ** 16 ? new Uint16Array(count) : new Uint32Array(count);
    for (let row = 0; row < count; row++) {
      const place = this.#places[row] ?? 0;
      places[row] = place < 0 ? short.length + ~place : place;
    }
    let bytes = 200 + places.byteLength;
    for (const text of texts) bytes += 32 + (text?.length ?? 0);
    return { kind: "coded", dictionary: texts, codes: places, bytes };
  }

  #add(place: number): void {
    if (this.count === this.#places.length) {
      const places = new Int32Array(grownLength(this.count));
      places.set(this.#places);
      this.#places = places;
    }
    this.#places[this.count++] = place;
  }
}
