import type { Numeric } from "./numeric.ts";

/**
 * A SQL value as the engine holds it. Which form a type uses is fixed in its definition (`builtin/`):
 *
 *   bool                    boolean
 *   int2, int4, oid, float4, float8        number (float4 already rounded with Math.fround)
 *   int8                    bigint
 *   numeric                 Numeric (exact, with display scale, NaN and infinities)
 *   text, varchar, char(n), name, "char"   string (well-formed UTF-16; no U+0000)
 *   bytea                   Uint8Array
 *   date                    number: days since 2000-01-01; ±Infinity for the infinities
 *   time                    bigint: microseconds since midnight
 *   timestamp, timestamptz  bigint: microseconds since 2000-01-01 00:00 (UTC for timestamptz);
 *                           timestampInfinity and -timestampInfinity for the infinities
 *   interval                Interval
 *   uuid, macaddr, macaddr8 string, canonical lower case
 *   bit, varbit             string of the digits 0 and 1
 *   enums                   string: the rank of the value (enum-rank.ts)
 *   json                    string, as written
 *   jsonb, hstore           Jsonb
 *   ranges                  SqlRange
 *   jsonpath                string, canonical: `jsonpath/tree.ts` writes it, `jsonpath/compiled.ts` reads it
 *   arrays, int2vector, oidvector   SqlArray
 *   record, composite       SqlRecord
 *   regclass, regtype, regproc …    number (an oid)
 *   SQL NULL of any type    null
 */
export type Datum =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Numeric
  | Interval
  | Jsonb
  | SqlArray
  | SqlRange
  | SqlRecord;

export type Row = readonly Datum[];

/** PostgreSQL's interval: three parts that do not convert into one another. */
export class Interval {
  readonly months: number;
  readonly days: number;
  readonly micros: bigint;

  constructor(months: number, days: number, micros: bigint) {
    this.months = months;
    this.days = days;
    this.micros = micros;
  }
}

declare const keyOrder: unique symbol;

/**
 * Members of a jsonb object: keys are unique and in PostgreSQL's order, by length, then bytewise. Comparison and
 * hashing rely on it, so that only `jsonObject` and its neighbours in json-text.ts make one.
 */
export interface JsonObject extends ReadonlyMap<string, JsonValue> {
  readonly [keyOrder]: true;
}

/** A jsonb document. */
export type JsonValue = null | boolean | string | Numeric | readonly JsonValue[] | JsonObject;

/** Wraps the document so that JSON null and SQL NULL stay two things. */
export class Jsonb {
  protected readonly given: JsonValue;

  constructor(value: JsonValue) {
    this.given = value;
  }

  /** A `StoredJsonb` decodes it when it is first asked for. */
  get value(): JsonValue {
    return this.given;
  }
}

/** An array of any dimension, in row-major order. An empty array has no dimensions. */
export class SqlArray {
  readonly elementTypeOid: number;
  protected readonly given: readonly Datum[];
  readonly dimensions: readonly { readonly length: number; readonly lowerBound: number }[];

  constructor(
    elementTypeOid: number,
    items: readonly Datum[],
    dimensions: readonly { readonly length: number; readonly lowerBound: number }[],
  ) {
    this.elementTypeOid = elementTypeOid;
    this.given = items;
    this.dimensions = dimensions;
  }

  /** A `StoredArray` decodes them when they are first asked for. */
  get items(): readonly Datum[] {
    return this.given;
  }

  /** It is known without the items. */
  get itemCount(): number {
    return this.given.length;
  }
}

/**
 * The values between two bounds. A null bound is infinite, and never included. As a datum, a range is canonical
 * (`ranges/range-algebra.ts`): `emptyRange` if no value lies in it, and over a discrete type of the form `[a,b)`.
 */
export class SqlRange {
  readonly lower: Datum;
  readonly upper: Datum;
  readonly includesLower: boolean;
  readonly includesUpper: boolean;

  constructor(lower: Datum, upper: Datum, includesLower: boolean, includesUpper: boolean) {
    this.lower = lower;
    this.upper = upper;
    this.includesLower = includesLower && lower !== null;
    this.includesUpper = includesUpper && upper !== null;
  }

  get isEmpty(): boolean {
    return this === emptyRange;
  }
}

export const emptyRange: SqlRange = new SqlRange(null, null, false, false);

/**
 * A row value. Names are known when it is a table's row or a subquery's; ROW(…) has none. Of a composite type, `typeOid`
 * says which, and the catalog knows the names. Such a value may be from before the type got its last attributes: then
 * these are not there, and null (`record-fields.ts`).
 */
export class SqlRecord {
  readonly fields: readonly Datum[];
  readonly fieldTypeOids: readonly number[];
  readonly fieldNames: readonly string[] | undefined;
  /** Undefined: it is a record. */
  readonly typeOid: number | undefined;

  constructor(
    fields: readonly Datum[],
    fieldTypeOids: readonly number[],
    fieldNames?: readonly string[],
    typeOid?: number,
  ) {
    this.fields = fields;
    this.fieldTypeOids = fieldTypeOids;
    this.fieldNames = fieldNames;
    this.typeOid = typeOid;
  }
}

/** The bigint that stands for `infinity` in timestamp and timestamptz; its negative for `-infinity`. */
export const timestampInfinity = 2n ** 63n - 1n;
