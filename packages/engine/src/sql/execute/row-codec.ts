import { assert } from "#base/assert.ts";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { pooledConcat } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { bucketBytes, bucketOf, setBucket } from "#base/key-bucket.ts";
import { KeyReader, KeyWriter } from "#base/key-encoding.ts";
import { indexPrefix, keyBytesMax } from "#base/keys.ts";
import type { Steps } from "#base/steps.ts";
import { tieBreakerIds } from "#catalog/covered-columns.ts";
import { expressionAt, placeOfExpression } from "#catalog/descriptor.ts";
import type { ColumnDescriptor, IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Evaluation } from "./frame.ts";
import { TermEntries } from "./gin/term-entries.ts";
import { indexValues } from "./index-values.ts";
import type { IndexValues } from "./index-values.ts";
import { keyDatum, orderedKeyDatum, writeKeyColumn } from "./key-datum.ts";
import type { KeyDatum } from "./key-datum.ts";
import { isLongDatum, skipPayload, storedDatum, wire } from "./stored-datum.ts";
import type { StoredDatum } from "./stored-datum.ts";

/** First byte of every row value. */
export const rowFormat = 1;

/**
 * A row travels whole, in one entry of its range's log. While nodes pass a larger one on they are late for all
 * else, and beyond what one message may have, the stream between them breaks.
 */
const rowBytesMax = 16 * 1024 * 1024;
/** A row is not written further just to learn its size. With one long value in many columns, that would take gigabytes. */
const hopelessBytes = 2 * rowBytesMax;

const emptyValue: Uint8Array = new Uint8Array(0);

export interface StoredColumn {
  readonly id: number;
  readonly typeOid: number;
  /** Position in the descriptor's column list, which is the layout of a table row. */
  readonly slot: number;
  readonly stored: StoredDatum;
  /** Kept in the key alone. */
  readonly isKeyOnly: boolean;
  /** The value that rows from before the column show. */
  readonly missing: Datum;
  /** The same as the descriptor has it. */
  readonly missingValue: string | undefined;
  /** Null must be told apart from "older than the column". */
  readonly writesNull: boolean;
}

export interface ReadableColumn {
  readonly id: number;
  readonly read: (reader: KeyReader) => Datum;
}

/** One index of a table: the shape of its keys. */
export class IndexCodec {
  readonly index: IndexDescriptor;
  readonly prefix: Uint8Array;
  /** The prefix of the keys, with space for the bucket if there is one. */
  readonly start: Uint8Array;
  /** 0: the keys are in one order. */
  readonly buckets: number;
  /**
   * Slots of the key columns in a table row, and how each is written. Expressions have theirs behind the table's, as in
   * the rows of `values`.
   */
  readonly columns: readonly {
    readonly slot: number;
    readonly id: number;
    readonly typeOid: number;
    readonly codec: KeyDatum;
  }[];
  /** How the parts of a key are written that a bound may have: the columns, and the primary key where that follows them in order. */
  readonly boundParts: readonly KeyDatum[];
  /** Its entries have a copy of the key's columns and of those that it includes. */
  readonly covers: boolean;
  /** Of a GIN index, whose keys are made by this instead. */
  readonly terms: TermEntries | undefined;
  /** Undefined: the index has all rows, and its keys are made of columns. */
  readonly computed: IndexValues | undefined;

  constructor(table: TableDescriptor, index: IndexDescriptor) {
    this.index = index;
    this.prefix = indexPrefix(table.id, index.id);
    this.buckets = index.hashBuckets ?? 0;
    this.start =
      this.buckets === 0 ? this.prefix : Buffer.concat([this.prefix, new Uint8Array(bucketBytes)]);
    this.computed = indexValues(table, index);
    this.covers = index.includedColumnIds !== undefined;
    const datumOf = (typeOid: number, at: number): KeyDatum => {
      const order = index.storesOrder === true ? index.columnOrders?.[at] : undefined;
      return order === undefined ? keyDatum(typeOid) : orderedKeyDatum(typeOid, order);
    };
    this.columns = index.columnIds.map((id, at) => {
      const expression = expressionAt(index, id);
      if (expression !== undefined) {
        const typeOid = expression.type.oid;
        return {
          slot: table.columns.length + placeOfExpression(id),
          id,
          typeOid,
          codec: datumOf(typeOid, at),
        };
      }
      const slot = table.columns.findIndex((column) => column.id === id);
      const column = table.columns[slot];
      assert(column !== undefined, "index % has no column %", index.name, id);
      const typeOid = column.type.oid;
      return { slot, id, typeOid, codec: datumOf(typeOid, at) };
    });
    const ties = tieBreakerIds(table, index).flatMap(
      (id) => table.columns.find((column) => column.id === id) ?? [],
    );
    this.boundParts = [
      ...this.columns.map(({ codec }) => codec),
      ...ties.map(({ type }) => keyDatum(type.oid)),
    ];
    this.terms = index.method === "gin" ? new TermEntries(index, this.columns) : undefined;
  }

  /** The first key columns, up to one whose value cannot be decoded from its bytes. */
  get readableColumns(): readonly ReadableColumn[] {
    const readable: ReadableColumn[] = [];
    for (const { id, codec } of this.columns) {
      if (codec.read === undefined) break;
      readable.push({ id, read: codec.read });
    }
    return readable;
  }

  /** The key that was written behind `start`, in its bucket. All columns must be there. */
  finish(writer: KeyWriter): Uint8Array {
    return this.#inBucket(writer.finishPooled());
  }

  /** The same without a copy: valid until the writer is used again. */
  lend(writer: KeyWriter): Uint8Array {
    return this.#inBucket(writer.lend());
  }

  #inBucket(key: Uint8Array): Uint8Array {
    if (this.buckets > 0) {
      setBucket(key, this.prefix.length, bucketOf(key, this.start.length, this.buckets));
    }
    return key;
  }

  /** The prefix of all keys in a bucket. */
  bucketStart(bucket: number): Uint8Array {
    const start = Uint8Array.from(this.start);
    setBucket(start, this.prefix.length, bucket);
    return start;
  }

  /** Whether greater values of the column come first. */
  isDescending(at: number): boolean {
    const { storesOrder, columnOrders } = this.index;
    return storesOrder === true && columnOrders?.[at]?.descending === true;
  }

  /** Whether the column's nulls come before its values. */
  hasNullsFirst(at: number): boolean {
    const { storesOrder, columnOrders } = this.index;
    return storesOrder === true && columnOrders?.[at]?.nullsFirst === true;
  }

  /** The row with all that the keys are made of; undefined: the index has no entry for it. */
  valuesOf(row: Row, run: Evaluation): Row | undefined {
    return this.computed === undefined ? row : this.computed.of(row, run);
  }

  /** Null in any column: such entries of a unique index never collide. */
  hasNull(row: Row): boolean {
    for (const { slot } of this.columns) if ((row[slot] ?? null) === null) return true;
    return false;
  }

  writeColumns(writer: KeyWriter, row: Row): void {
    for (const { slot, codec } of this.columns) writeKeyColumn(writer, codec, row[slot] ?? null);
  }
}

/** An index's entry for a row. */
export interface StoredEntry extends StoredRow {
  /** No other row may have this key. */
  readonly isUnique: boolean;
}

export interface EntryWriters {
  readonly key: KeyWriter;
  readonly value: ByteWriter;
}

/** An entry that is still in its writers: valid until they get another key or value. */
export interface WrittenEntry extends EntryWriters {
  readonly isUnique: boolean;
}

/** A row as two byte strings. */
export interface StoredRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/**
 * Keys and values of one table version.
 *
 *   primary index    prefix ‖ [bucket ‖] key columns             → the other columns, by id
 *   secondary index  prefix ‖ columns [‖ primary key]            → primary key
 *                    (its columns may be expressions, and a partial index has entries for some rows only)
 *   with INCLUDE     the same                                    → its length ‖ primary key ‖ covered columns, by id
 *   GIN              see `gin/term-entries.ts`
 *
 * - The bucket is there for a key USING HASH alone, and a secondary index has it with the primary key.
 * - A table row has one slot per column of the descriptor, in its order.
 * - A secondary key carries the primary key unless the index is unique and no column is null:
 *   that is how a unique index allows many nulls and no other duplicate.
 * - Columns that the descriptor no longer has are passed over; columns that a row is too old for
 *   get their missing value.
 */
export class TableCodec {
  readonly table: TableDescriptor;
  readonly primary: IndexCodec;
  readonly secondary: readonly IndexCodec[];
  readonly #columns: readonly StoredColumn[];
  /** Those whose values may be long. */
  readonly #longColumns: readonly StoredColumn[];
  readonly #keyWriter = new KeyWriter();
  readonly #valueWriter = new ByteWriter(256);
  readonly #writers: EntryWriters = { key: this.#keyWriter, value: this.#valueWriter };
  /** By index, what its entries have a copy of. */
  readonly #covered = new Map<number, readonly StoredColumn[]>();
  readonly #decoders = new Map<string, RowDecoder>();
  #rowDecoder: RowDecoder | undefined;

  constructor(table: TableDescriptor) {
    this.table = table;
    this.primary = new IndexCodec(table, table.primaryIndex);
    this.secondary = table.secondaryIndexes.map((index) => new IndexCodec(table, index));
    this.#columns = table.columns
      .map((column, slot): StoredColumn => {
        const stored = storedDatum(column.type.oid);
        return {
          id: column.id,
          typeOid: column.type.oid,
          missingValue: column.missingValue,
          slot,
          stored,
          isKeyOnly: this.primary.readableColumns.some((one) => one.id === column.id),
          missing: missingDatum(column),
          writesNull: column.missingValue !== undefined,
        };
      })
      .sort((one, other) => one.id - other.id);
    this.#longColumns = this.#columns.filter(
      ({ isKeyOnly, stored }) => !isKeyOnly && stored.writeSteps !== undefined,
    );
  }

  indexCodec(indexId: number): IndexCodec {
    if (indexId === this.primary.index.id) return this.primary;
    const codec = this.secondary.find((one) => one.index.id === indexId);
    assert(codec !== undefined, "table % has no index %", this.table.name, indexId);
    return codec;
  }

  primaryKey(row: Row): Uint8Array {
    const writer = this.#keyWriter.reset(this.primary.start);
    this.primary.writeColumns(writer, row);
    return finishKey(writer, this.primary);
  }

  value(row: Row): Uint8Array {
    const writer = this.#valueWriter.reset();
    this.#writeValue(writer, row, this.#columns);
    return this.#finishValue(writer);
  }

  /** `primaryKey` and `value` without a copy, and so without the key's bucket. Not for rows with long values. */
  writeRow(row: Row, { key, value }: EntryWriters): void {
    this.#writeValue(value.reset(), row, this.#columns);
    this.#requireValueFits(value);
    this.primary.writeColumns(key.reset(this.primary.start), row);
    requireKeyFits(key, this.primary);
  }

  #writeValue(writer: ByteWriter, row: Row, columns: readonly StoredColumn[]): void {
    writer.u8(rowFormat);
    let previousId = 0;
    for (const column of columns) {
      if (column.isKeyOnly) continue;
      const datum = row[column.slot] ?? null;
      if (datum === null && !column.writesNull) continue;
      const tag = (column.id - previousId) * 8;
      if (datum === null) writer.varint(tag + wire.null);
      else column.stored.write(writer, tag, datum);
      if (writer.length > hopelessBytes) throw rowTooLarge(this.table);
      previousId = column.id;
    }
  }

  /** As `value`, in steps, for a row with long values; undefined: it has none. */
  valueSteps(row: Row): Steps<Uint8Array> | undefined {
    return this.hasLongValues(row) ? this.#valueSteps(row) : undefined;
  }

  hasLongValues(row: Row): boolean {
    for (const { slot } of this.#longColumns) if (isLongDatum(row[slot] ?? null)) return true;
    return false;
  }

  *#valueSteps(row: Row): Steps<Uint8Array> {
    const writer = new ByteWriter(bytesExpected(row)).u8(rowFormat);
    const requireRoom = (bytes: number): void => {
      if (writer.length + bytes > hopelessBytes) throw rowTooLarge(this.table);
    };
    let previousId = 0;
    for (const { id, slot, stored, isKeyOnly, writesNull } of this.#columns) {
      if (isKeyOnly) continue;
      const datum = row[slot] ?? null;
      if (datum === null && !writesNull) continue;
      const tag = (id - previousId) * 8;
      if (datum === null) writer.varint(tag + wire.null);
      else if (stored.writeSteps === undefined || !isLongDatum(datum)) {
        stored.write(writer, tag, datum);
      } else yield* stored.writeSteps(writer, tag, datum, requireRoom);
      requireRoom(0);
      previousId = id;
    }
    return this.#finishValue(writer);
  }

  #finishValue(writer: ByteWriter): Uint8Array {
    this.#requireValueFits(writer);
    return writer.finishPooled();
  }

  #requireValueFits(writer: ByteWriter): void {
    if (writer.length > rowBytesMax) throw rowTooLarge(this.table, writer.length);
  }

  /**
   * The entries of a GIN index for a row: perhaps so many that others need their turn in between. Undefined stands for
   * work without an entry. Arguments: as `indexEntry`.
   */
  *termEntries(
    codec: IndexCodec,
    values: Row,
    primaryKey: Uint8Array,
  ): Generator<StoredEntry | undefined> {
    const suffix = primaryKey.subarray(this.primary.prefix.length);
    for (const place of codec.terms?.of(values) ?? []) {
      if (place === undefined) {
        yield undefined;
        continue;
      }
      const writer = this.#keyWriter.reset(codec.start).raw(place).raw(suffix);
      yield { key: finishKey(writer, codec), value: suffix, isUnique: false };
    }
  }

  /** The entry of a secondary index for a row whose primary key this is. `values`: from `IndexCodec.valuesOf`. */
  indexEntry(codec: IndexCodec, values: Row, primaryKey: Uint8Array): StoredEntry {
    const { key, value, isUnique } = this.writeEntry(codec, values, primaryKey);
    return { key: codec.finish(key), value: value.finishPooled(), isUnique };
  }

  /** The same without any copy. The key of an index with buckets lacks its bucket. */
  writeEntry(
    codec: IndexCodec,
    values: Row,
    primaryKey: Uint8Array,
    writers = this.#writers,
  ): WrittenEntry {
    const start = Math.min(this.primary.prefix.length, primaryKey.length);
    const key = writers.key.reset(codec.start);
    codec.writeColumns(key, values);
    const { unique, nullsNotDistinct } = codec.index;
    const isUnique = unique && (nullsNotDistinct === true || !codec.hasNull(values));
    if (!isUnique) key.rawFrom(primaryKey, start);
    // With INCLUDE: the primary key with its length, and a row's value that has the covered columns alone.
    const value = writers.value.reset();
    if (codec.covers) value.varint(primaryKey.length - start);
    value.rawPart(primaryKey, start, primaryKey.length);
    if (codec.covers) this.#writeValue(value, values, this.#coveredBy(codec));
    this.#requireValueFits(value);
    requireKeyFits(key, codec);
    return { key, value, isUnique };
  }

  #coveredBy({ index }: IndexCodec): readonly StoredColumn[] {
    let covered = this.#covered.get(index.id);
    if (covered === undefined) {
      const ids = new Set([...index.columnIds, ...(index.includedColumnIds ?? [])]);
      covered = this.#columns.filter(({ id }) => ids.has(id));
      this.#covered.set(index.id, covered);
    }
    return covered;
  }

  /** What an entry of an index that covers them says of a row's columns. */
  coveredRow(value: Uint8Array): StoredRow {
    const reader = new ByteReader(value);
    const suffix = reader.raw(reader.varint());
    return {
      key: pooledConcat(this.primary.prefix, suffix),
      value: value.subarray(reader.offset),
    };
  }

  /** The primary key that a secondary entry's value names. */
  primaryKeyOfEntry({ covers }: IndexCodec, value: Uint8Array): Uint8Array {
    if (covers) return this.coveredRow(value).key;
    return pooledConcat(this.primary.prefix, value);
  }

  storedColumn(columnId: number): StoredColumn {
    const column = this.#columns.find(({ id }) => id === columnId);
    assert(column !== undefined, "table % has no column %", this.table.name, columnId);
    return column;
  }

  /** A decoder of these columns, in this order. Decoders are kept. */
  decoder(columnIds: readonly number[]): RowDecoder {
    const name = columnIds.join();
    let decoder = this.#decoders.get(name);
    if (decoder === undefined) {
      decoder = new RowDecoder(this.primary, this.#columns, columnIds);
      this.#decoders.set(name, decoder);
    }
    return decoder;
  }

  /** A decoder of the whole table row. */
  get rowDecoder(): RowDecoder {
    return (this.#rowDecoder ??= this.decoder(this.table.columns.map((column) => column.id)));
  }
}

/** A size for the buffer to begin with, so that long values are not copied each time that it grows. */
function bytesExpected(row: Row): number {
  let bytes = 1_024;
  for (const datum of row) {
    if (typeof datum === "string") bytes += Buffer.byteLength(datum) + 8;
    else if (datum instanceof Uint8Array) bytes += datum.length + 8;
    if (bytes > hopelessBytes) return hopelessBytes;
  }
  return bytes;
}

function rowTooLarge({ name }: TableDescriptor, bytes?: number): SqlError {
  const size = bytes === undefined ? "row size" : `row size ${bytes}`;
  return new SqlError(
    "program_limit_exceeded",
    `${size} exceeds maximum ${rowBytesMax} for table "${name}"`,
    { hint: "Divide large values over several rows." },
  );
}

/** Reads the wanted columns of rows of one table version. */
export class RowDecoder {
  readonly #keyOffset: number;
  /** Key columns up to the last wanted one; slot -1 is read and dropped. */
  readonly #keyColumns: readonly {
    readonly read: (reader: KeyReader) => Datum;
    readonly slot: number;
  }[];
  /** By column id. */
  readonly #slots: readonly (number | undefined)[];
  readonly #stored: readonly (StoredDatum | undefined)[];
  readonly #template: readonly Datum[];
  readonly #readsValue: boolean;
  readonly #lastId: number;
  readonly #keyReader = new KeyReader(emptyValue);

  constructor(primary: IndexCodec, columns: readonly StoredColumn[], columnIds: readonly number[]) {
    this.#keyOffset = primary.start.length;
    const slots: (number | undefined)[] = [];
    const stored: (StoredDatum | undefined)[] = [];
    const template: Datum[] = columnIds.map(() => null);
    let lastId = -1;
    for (const column of columns) {
      const slot = columnIds.indexOf(column.id);
      if (slot === -1) continue;
      template[slot] = column.missing;
      if (column.isKeyOnly) continue;
      slots[column.id] = slot;
      stored[column.id] = column.stored;
      lastId = Math.max(lastId, column.id);
    }
    const keyColumns = primary.readableColumns.map(({ id, read }) => ({
      read,
      slot: columnIds.indexOf(id),
    }));
    while (keyColumns.at(-1)?.slot === -1) keyColumns.pop();
    this.#keyColumns = keyColumns;
    this.#slots = slots;
    this.#stored = stored;
    this.#template = template;
    this.#readsValue = lastId >= 0;
    this.#lastId = lastId;
  }

  decode(key: Uint8Array, value: Uint8Array): Datum[] {
    const row = this.#template.slice();
    if (this.#keyColumns.length > 0) {
      const reader = this.#keyReader.reset(key, this.#keyOffset);
      for (const { read, slot } of this.#keyColumns) {
        const datum = read(reader);
        if (slot >= 0) row[slot] = datum;
      }
    }
    if (this.#readsValue) this.#decodeValue(value, row);
    return row;
  }

  #decodeValue(value: Uint8Array, row: Datum[]): void {
    const reader = new ByteReader(value, 1);
    assert(value[0] === rowFormat, "row format % is unknown", value[0]);
    let id = 0;
    while (id < this.#lastId && !reader.isAtEnd) {
      const tag = reader.varint();
      id += tag >>> 3;
      const wireType = tag & 7;
      const slot = this.#slots[id];
      if (slot === undefined) skipPayload(reader, wireType);
      else if (wireType === wire.null) row[slot] = null;
      else row[slot] = this.#stored[id]?.read(reader, wireType) ?? null;
    }
  }
}

/** A missing value as the descriptor keeps it. */
export function encodeMissing(typeOid: number, datum: Datum): string | undefined {
  if (datum === null) return undefined;
  const writer = new ByteWriter(32);
  storedDatum(typeOid).write(writer, 0, datum);
  return Buffer.from(writer.view()).toString("base64");
}

/** What rows from before the column have in it. */
export function missingDatum({ type, missingValue }: ColumnDescriptor): Datum {
  if (missingValue === undefined) return null;
  const reader = new ByteReader(Buffer.from(missingValue, "base64"));
  return storedDatum(type.oid).read(reader, reader.varint());
}

function finishKey(writer: KeyWriter, codec: IndexCodec): Uint8Array {
  requireKeyFits(writer, codec);
  return codec.finish(writer);
}

function requireKeyFits(writer: KeyWriter, codec: IndexCodec): void {
  if (writer.length > keyBytesMax) {
    throw new SqlError(
      "program_limit_exceeded",
      `index row size ${writer.length} exceeds maximum ${keyBytesMax} for index "${codec.index.name}"`,
    );
  }
}

const codecs = new WeakMap<TableDescriptor, TableCodec>();

/** The codec of a table version; made once per descriptor object. */
export function tableCodec(table: TableDescriptor): TableCodec {
  let codec = codecs.get(table);
  if (codec === undefined) {
    codec = new TableCodec(table);
    codecs.set(table, codec);
  }
  return codec;
}
