import { assert } from "#base/assert.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import { KeyReader } from "#base/key-encoding.ts";
import type {
  BlockBuilder,
  BlockColumn,
  RowBlock,
  RowExtractor,
  ScanChunk,
  Splice,
} from "#kv/api.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Row } from "#sql/types/datum.ts";
import { getType } from "#sql/types/type.ts";
import {
  rowFormat,
  type ReadableColumn,
  type StoredColumn,
  type TableCodec,
} from "#sql/execute/row-codec.ts";
import { wire } from "#sql/execute/stored-datum.ts";
import type { ColumnBlock } from "./block.ts";
import {
  type BuiltColumn,
  NumberBuilder,
  TextBuilder,
  type Column,
  type ColumnBuilder,
} from "./column.ts";
import { compressed, expanded, type CompressedColumn } from "./compressed-column.ts";
import { DecimalBuilder } from "./decimal-builder.ts";
import { spliceColumns } from "./splice-columns.ts";
import { StoredBuilder } from "./stored-builder.ts";

/** Reads the wanted columns of a table, without a row in between. */
export class TableColumns implements RowExtractor {
  readonly names: readonly string[];
  readonly isPartial: boolean;
  readonly followingMax: number;
  readonly #columns: readonly StoredColumn[];
  readonly #keyColumns: readonly ReadableColumn[];
  readonly #keyOffset: number;

  constructor(
    codec: TableCodec,
    columnIds: readonly number[],
    { isPartial = false, followingMax = 0 } = {},
  ) {
    this.followingMax = followingMax;
    this.isPartial = isPartial;
    this.#columns = columnIds.map((id) => codec.storedColumn(id));
    this.#keyColumns = codec.primary.readableColumns;
    this.#keyOffset = codec.primary.start.length;
    this.names = this.#columns.map(
      ({ id, typeOid, missingValue = "" }) => `${id} ${typeOid} ${missingValue}`,
    );
  }

  begin(places: readonly number[]): BlockBuilder {
    const columns = places.map((place) => this.#columnAt(place));
    return new TableBlockBuilder(columns, this.#keyColumns, this.#keyOffset);
  }

  splice(place: number, { old, fresh, pieces, rowCount }: Splice): BlockColumn {
    const splice = { old: asBuilt(old), fresh: asBuilt(fresh), pieces, rowCount };
    return spliceColumns(splice, () => builderOf(this.#columnAt(place)));
  }

  compress(column: BlockColumn): BlockColumn {
    return compressed(column as BuiltColumn | CompressedColumn);
  }

  /** The rows of a chunk in columns, however they came. Compressed ones are expanded when their turn comes. */
  *blocksOf(chunk: ScanChunk): Generator<ColumnBlock> {
    yield this.blockOf(chunk);
    for (const block of chunk.following ?? []) yield asColumnBlock(block);
  }

  /** Without the following blocks. */
  blockOf({ rows, block }: ScanChunk): ColumnBlock {
    if (block !== undefined) return asColumnBlock(block);
    const builder = this.begin([...this.names.keys()]);
    for (const { key, value } of rows) builder.add(key, value, 0, value.length);
    return asColumnBlock({ rowCount: rows.length, columns: builder.finish() });
  }

  /** The same of rows that are decoded already. */
  blockOfRows(rows: readonly Row[]): ColumnBlock {
    const columns: Column[] = [];
    for (const [slot, column] of this.#columns.entries()) {
      const builder = builderOf(column);
      for (const row of rows) builder.datum(row[slot] ?? null);
      columns[slot] = builder.finish();
    }
    return { rowCount: rows.length, columns };
  }

  typeOidAt(slot: number): number {
    return this.#columnAt(slot).typeOid;
  }

  #columnAt(slot: number): StoredColumn {
    const column = this.#columns[slot];
    assert(column !== undefined, "a block has columns that nobody names");
    return column;
  }
}

function asColumnBlock({ rowCount, columns }: RowBlock): ColumnBlock {
  return { rowCount, columns: columns.map(asBuilt) };
}

/** Columns come back from the store as this module made them. */
function asBuilt(column: BlockColumn): BuiltColumn {
  return expanded(column as BuiltColumn | CompressedColumn);
}

function builderOf({ typeOid }: StoredColumn): ColumnBuilder {
  const { column } = getType(typeOid);
  switch (column) {
    case "boolean":
      return new NumberBuilder("boolean", false);
    case "integer":
      return new NumberBuilder("number", false);
    case "bigint":
    case "int64":
      return new NumberBuilder("bigint", false);
    case "float":
    case "date":
      return new NumberBuilder("number", true);
    case "text":
      return new TextBuilder();
    case "bytes":
    case "nested":
      return typeOid === oids.numeric ? new DecimalBuilder() : new StoredBuilder(typeOid, column);
  }
}

interface KeyTarget {
  readonly read: ReadableColumn["read"];
  /** Undefined: the column is read to get to the next one. */
  readonly builder: ColumnBuilder | undefined;
}

class TableBlockBuilder implements BlockBuilder {
  readonly #builders: readonly ColumnBuilder[];
  readonly #columns: readonly StoredColumn[];
  readonly #keyTargets: readonly KeyTarget[];
  readonly #keyOffset: number;
  readonly #keyReader = new KeyReader(new Uint8Array(0));
  /** By column id. */
  readonly #targets: (ColumnBuilder | undefined)[] = [];
  #lastId = 0;
  #rowCount = 0;

  constructor(
    columns: readonly StoredColumn[],
    keyColumns: readonly ReadableColumn[],
    keyOffset: number,
  ) {
    this.#columns = columns;
    this.#keyOffset = keyOffset;
    this.#builders = columns.map(builderOf);
    const ofKey = (id: number): ColumnBuilder | undefined =>
      this.#builders[columns.findIndex((column) => column.id === id && column.isKeyOnly)];
    const keyTargets = keyColumns.map(({ id, read }) => ({ read, builder: ofKey(id) }));
    this.#keyTargets = keyTargets.slice(
      0,
      keyTargets.findLastIndex(({ builder }) => builder !== undefined) + 1,
    );
    for (const [at, { id, isKeyOnly }] of columns.entries()) {
      if (isKeyOnly) continue;
      this.#targets[id] = this.#builders[at];
      this.#lastId = Math.max(this.#lastId, id);
    }
  }

  add(key: Uint8Array, bytes: Uint8Array, start: number, end: number): void {
    this.#rowCount++;
    if (this.#builders.length === 0) return;
    if (this.#keyTargets.length > 0) {
      const reader = this.#keyReader.reset(key, this.#keyOffset);
      for (const { read, builder } of this.#keyTargets) {
        const datum = read(reader);
        builder?.datum(datum);
      }
    }
    if (this.#lastId > 0) this.#addValue(bytes, start, end);
    for (let at = 0; at < this.#builders.length; at++) {
      const builder = this.#builders[at];
      // The row is from before the column, or has nothing there.
      if (builder !== undefined && builder.count < this.#rowCount) {
        builder.datum(this.#columns[at]?.missing ?? null);
      }
    }
  }

  finish(): readonly BlockColumn[] {
    return this.#builders.map((builder) => builder.finish());
  }

  /** The form of a row is told in `stored-datum.ts`. */
  #addValue(bytes: Uint8Array, start: number, end: number): void {
    assert(bytes[start] === rowFormat, "row format % is unknown", bytes[start]);
    const lastId = this.#lastId;
    const targets = this.#targets;
    let at = start + 1;
    let id = 0;
    while (id < lastId && at < end) {
      let tag = bytes[at++] ?? 0;
      if (tag >= 0x80) {
        tag = longVarint(bytes, at, tag);
        at += longVarintBytes(bytes, at);
      }
      id += tag >>> 3;
      const wireType = tag & 7;
      const target = targets[id];
      if (wireType === wire.integer || wireType === wire.bytes) {
        let value = bytes[at++] ?? 0;
        if (value >= 0x80) {
          value = longVarint(bytes, at, value);
          at += longVarintBytes(bytes, at);
        }
        if (wireType === wire.bytes) {
          target?.bytes(bytes, at, at + value);
          at += value;
        } else if (target !== undefined) {
          target.integer((value & 1) === 0 ? value / 2 : -(value + 1) / 2);
        }
      } else if (wireType === wire.fixed) {
        target?.fixed(bytes, at);
        at += 8;
      } else if (wireType === wire.null) target?.datum(null);
      else if (wireType <= wire.false) target?.integer(wireType === wire.true ? 1 : 0);
      else throw new MalformedBytes(`column wire ${wireType}`);
    }
    if (at > end) throw new MalformedBytes("bytes end early");
  }
}

/** The rest of a varint behind its first byte, which says that there is one. */
function longVarint(bytes: Uint8Array, start: number, first: number): number {
  let value = first & 0x7f;
  let scale = 0x80;
  for (let at = start; ; at++) {
    const byte = bytes[at];
    if (byte === undefined) throw new MalformedBytes("bytes end early");
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
    scale *= 0x80;
  }
}

function longVarintBytes(bytes: Uint8Array, start: number): number {
  let at = start;
  while ((bytes[at] ?? 0) >= 0x80) at++;
  return at + 1 - start;
}
