import type { ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import type { KeyReader, KeyWriter } from "#base/key-encoding.ts";
import type { Steps } from "#base/steps.ts";
import type { BinaryReader } from "./binary-reader.ts";
import type { CastRow } from "./cast-table.ts";
import type { Datum, JsonValue, SqlArray } from "./datum.ts";
import type { CatalogLookup, InputContext } from "./format-settings.ts";
import type { ScalarFunction, SqlFunction } from "./function.ts";

/**
 * Everything the engine knows of a data type: a row of pg_type, and what can be done with its values. Each type has
 * a file in `builtin/` and a line in `type-list.ts`; no other code has a case for it. Types that users make have a
 * record for each kind instead (`user-type.ts`).
 *
 * - Values given to its parts are never null.
 * - Look a type up once per column or expression and keep the part you need, not once per value.
 */
export interface SqlType<T extends Datum = Datum> {
  readonly oid: number;
  /** pg_type.typname, as in `int4` and `_text`. */
  readonly name: string;
  /** What format_type gives without a modifier, as in `integer` and `text[]`. */
  readonly displayName: string;
  /** Other names that SQL has for it, as `int`. */
  readonly aliases: readonly string[];
  /** Bytes of a fixed-length type; -1 for varlena, -2 for a C string. */
  readonly length: number;
  readonly byValue: boolean;
  readonly kind: "base" | "enum" | "composite" | "range" | "pseudo";
  /** Tables may have columns of it from this version of the cluster on. Absent: from the first. */
  readonly sinceClusterVersion?: number | undefined;
  /** It is there when this extension is. Absent: always. */
  readonly extension?: string | undefined;
  /** pg_type.typcategory: N numeric, S string, D date and time, A array, P pseudo … */
  readonly category: string;
  /** Preferred within its category when a choice is open. */
  readonly preferred: boolean;
  /** What subscripting gives: not 0 for arrays, int2vector, oidvector and name. */
  readonly elementOid: number;
  /** The type of arrays of this one, or 0. */
  readonly arrayOid: number;
  /** pg_type.typalign and typstorage, for the catalog's sake. */
  readonly alignment: string;
  readonly storage: string;
  /** How the names of its input and output functions begin: `int4` of `int4in`, `uuid_` of `uuid_in`. */
  readonly ioPrefix: string;
  /** Of a record whose fields are known where it is used: a relation's row, or one of a function. */
  readonly fields?: readonly RecordField[];

  readonly text: TextForm<T>;
  /** Undefined: clients can neither send nor get it in binary. */
  readonly binary: BinaryForm<T> | undefined;
  /** Undefined: no ORDER BY, no comparisons. */
  readonly order: TypeOrder<T> | undefined;
  /** Undefined: no DISTINCT, GROUP BY or hash join. */
  readonly hash: TypeHash<T> | undefined;
  /** Undefined: no column of a key can have the type. */
  readonly key: KeyForm<T> | undefined;
  /** How values stand in rows' other columns, arrays and records. Undefined: no column can have the type. */
  readonly value: ValueCodec<T> | undefined;
  readonly column: ColumnLayout;
  /** Undefined: `type(n)` is an error. */
  readonly modifier: TypeModifier<T> | undefined;
  /** What subscripts find in a value of fixed length. Undefined: they find nothing, or it is an array. */
  readonly parts: ((datum: T) => SqlArray) | undefined;
  /** Undefined: JSON has its text as a string. */
  readonly json: JsonForm<T> | undefined;

  /** Casts, operators and functions that come with the type, beyond what follows from the above. */
  readonly casts: readonly CastRow[];
  readonly operators: readonly ScalarFunction[];
  readonly functions: readonly SqlFunction[];
}

export interface RecordField {
  readonly name: string;
  readonly typeOid: number;
  /** Absent: -1. */
  readonly typmod?: number;
  /** The oid of the domain that it has, or of arrays of it. */
  readonly domain?: number | undefined;
}

/** What those types ask that speak of others: records and arrays of any type, regtype. */
export interface TypeDirectory {
  find(oid: number): SqlType | undefined;
  /** The same for a type that there must be. */
  get(oid: number): SqlType;
  /** What format_type gives. */
  nameOf(oid: number): string;
  /** The oid of the type that a user names, a relation's rows among them. */
  findByText(text: string, catalog: CatalogLookup): number | undefined;
}

export interface TextForm<T extends Datum> {
  /** The type's input function. Only interval heeds the modifier here; see TypeModifier for the others. */
  parse(text: string, context: InputContext, typmod: number): T;
  /** The same for long texts; undefined when this one has to be read in one go. */
  parseInSteps?(text: string, context: InputContext): Steps<T | undefined>;
  /** The output function under fixed settings. */
  formatter(context: InputContext): (datum: T) => string;
  /** The same in steps, of a type whose values are held as documents, and are not written as JSON. */
  formatInSteps?(datum: T): Steps<string>;
  /**
   * What the text depends on besides the value. `settings` are the session's; names in the `catalog` may change
   * between two statements; those in the `schema` are of tables, types or schemas, which no plan may outlive. `labels`
   * are those of an enum, or the attributes of a composite type: they may change, but what they stand for stays.
   */
  readonly dependsOn: "nothing" | "settings" | "catalog" | "schema" | "labels";
  /** Whether a text means another value at another time, as 'today' does. */
  isTimeDependent?(text: string): boolean;
  /** Whether values may have so many parts that their text is to be made in steps; see large-text.ts. */
  readonly mayBeLarge?: boolean;
  /** A form that goes to the client without a string being made of it. */
  readonly direct?: "boolean" | "integer" | "bigint" | "string";
  /** How a column's value gets there without being decoded either; see stored-text.ts. Not for types whose datums are numbers. */
  readonly stored?: StoredTextForm;
}

export interface StoredTextForm {
  /** Longer values are decoded. */
  readonly bytesMax?: number;
  /** Undefined: there is none under these settings. */
  printer(context: InputContext): StoredPrinter | undefined;
}

/**
 * Writes the text of the value at a place of a stored row, in UTF-8, from `at` on, where `out` has room for `printedBytesExpected`.
 * Returns where the text ends, or -1 if it gives up.
 */
export type StoredPrinter = (stored: Uint8Array, place: number, out: Buffer, at: number) => number;

export interface BinaryForm<T extends Datum> {
  /** The type's recv function. */
  read(reader: BinaryReader, context: InputContext): T;
  /** The same for long values. */
  readInSteps?(reader: BinaryReader, context: InputContext): Steps<T>;
  /** Its send function. */
  write(datum: T, context: InputContext): Uint8Array;
  /** The same for values with very many parts. `depth`: how many arrays and rows lie around it. */
  writeInSteps?(datum: T, context: InputContext, depth?: number): Steps<Uint8Array>;
  /** The same from the value's text, where that takes most of the time. */
  ofText?(text: string): Uint8Array;
  /** Where the bytes have texts, which clients have in their own encoding; see binary-texts.ts. */
  readonly texts?: "whole" | "behindVersion" | "pairs" | "items" | "fields";
  /** A form that goes to the client without a buffer being made of it. */
  readonly direct?: "boolean" | "int32" | "bigint" | "timestamp" | "float64" | "string";
}

export interface TypeOrder<T extends Datum> {
  /** The btree order: negative, zero or positive. */
  compare(left: T, right: T): number;
  /**
   * What makes = <> < <= > >= of two values: JavaScript's own operators, or `compare`. Types without operators are
   * cast to one that has them, as varchar is to text.
   */
  readonly operators: "native" | "compare" | "none";
  /** Whether there are min and max. */
  readonly hasExtremes: boolean;
}

export interface TypeHash<T extends Datum> {
  /** Something a Map can hold that is the same for two values exactly when they are equal. */
  key(datum: T): string | number | bigint | boolean;
  /** For a long value: afterwards `key` has it at once. */
  keepKey?(datum: T): Steps<void>;
}

export interface KeyForm<T extends Datum> {
  /** Appends the value to a key; the order of the bytes is the type's btree order. */
  write(writer: KeyWriter, datum: T): void;
  /** Reads back what was written. Absent when keys lose something of it. */
  read?(reader: KeyReader): T;
  /** Reads an equal value, though it may be written in another way: 1.5 for 1.50. */
  readEqual?(reader: KeyReader): T;
}

/**
 * How values are kept inside others: compact, not ordered, without their type or length where the format says it
 * anyway. Values read own their memory.
 */
export interface ValueCodec<T extends Datum = Datum> {
  write(writer: ByteWriter, datum: T): void;
  /** The same in steps, for types whose values may have very many parts. */
  writeSteps?(writer: ByteWriter, datum: T): Steps<void>;
  read(reader: ByteReader): T;
  /** The same for a caller that knows the value's length, as a row does. It may put off the decoding. */
  readWhole?(reader: ByteReader, length: number): T;
}

/** How a column's value stands in a row; `nested`: its codec's bytes behind their length. */
export type ColumnLayout =
  | "boolean"
  | "integer"
  | "bigint"
  | "int64"
  | "float"
  | "date"
  | "text"
  | "bytes"
  | "nested";

export interface TypeModifier<T extends Datum> {
  /** The modifier that `type(arguments…)` gives; there is at least one argument. */
  pack(modifierArguments: readonly number[]): number;
  /** What format_type gives. */
  format(typmod: number): string;
  /**
   * Fits values to the modifier; undefined when there is nothing to do. An explicit cast cuts long text; any other
   * coercion refuses it (22001) unless only spaces are lost.
   */
  fit(typmod: number, isExplicit: boolean): ((datum: T) => T) | undefined;
}

export interface JsonForm<T extends Datum> {
  /** A number's text in JSON is the type's own; any other value is quoted. */
  readonly isNumber: boolean;
  toJson(datum: T, context: InputContext): JsonValue;
}

type WithDefault =
  | "displayName"
  | "aliases"
  | "kind"
  | "preferred"
  | "elementOid"
  | "ioPrefix"
  | "modifier"
  | "parts"
  | "json"
  | "casts"
  | "operators"
  | "functions";

/** What a type's file says. The compiler asks for everything that has no default. */
export type TypeDefinition<T extends Datum> = Omit<SqlType<T>, WithDefault | "fields"> &
  Partial<Pick<SqlType<T>, WithDefault>>;

/**
 * Completes a definition. Here its values' form, which only its own code knows, becomes any Datum. Each property is
 * written out so that all types have one shape for V8.
 */
export function defineType<T extends Datum>(definition: TypeDefinition<T>): SqlType {
  const { name } = definition;
  const type: SqlType<T> = {
    oid: definition.oid,
    name,
    displayName: definition.displayName ?? name,
    aliases: definition.aliases ?? [],
    length: definition.length,
    byValue: definition.byValue,
    kind: definition.kind ?? "base",
    sinceClusterVersion: definition.sinceClusterVersion,
    extension: definition.extension,
    category: definition.category,
    preferred: definition.preferred ?? false,
    elementOid: definition.elementOid ?? 0,
    arrayOid: definition.arrayOid,
    alignment: definition.alignment,
    storage: definition.storage,
    ioPrefix: definition.ioPrefix ?? `${name}_`,
    text: definition.text,
    binary: definition.binary,
    order: definition.order,
    hash: definition.hash,
    key: definition.key,
    value: definition.value,
    column: definition.column,
    modifier: definition.modifier,
    parts: definition.parts,
    json: definition.json,
    casts: definition.casts ?? [],
    operators: definition.operators ?? [],
    functions: definition.functions ?? [],
  };
  return type as unknown as SqlType;
}
