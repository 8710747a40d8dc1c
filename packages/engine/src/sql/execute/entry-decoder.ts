import { assert } from "#base/assert.ts";
import { KeyReader } from "#base/key-encoding.ts";
import { readableColumnIds } from "#catalog/covered-columns.ts";
import { answersAlone, pinnedValues } from "#sql/bind/pinned-columns.ts";
import type { Datum } from "#sql/types/datum.ts";
import {
  findEqualValueDecoder,
  findKeyColumnDecoder,
  type KeyColumnDecoder,
} from "#sql/types/key-codec.ts";
import { rowFormat } from "./row-codec.ts";
import type { IndexCodec, RowDecoder, TableCodec } from "./row-codec.ts";

/** Makes a row of a key of an index and its value. */
export type EntryDecoder = Pick<RowDecoder, "decode">;

/** The value of a row that has nothing but its key. */
const emptyRow = Uint8Array.of(rowFormat);

/** Undefined if the entries of the index lack one of these columns, so that the rows have to be read. */
export function entryDecoder(
  codec: TableCodec,
  index: IndexCodec,
  columnIds: readonly number[],
  rows: EntryDecoder = codec.decoder(columnIds),
): EntryDecoder | undefined {
  if (index === codec.primary) return rows;
  if (!answersAlone(codec.table, index.index, columnIds)) return undefined;
  const entries: EntryDecoder = index.covers
    ? {
        decode(_, entry) {
          const { key, value } = codec.coveredRow(entry);
          return rows.decode(key, value);
        },
      }
    : new KeysDecoder(codec, index, columnIds);
  const pinned = [...pinnedValues(codec.table, index.index)]
    .map(([id, value]) => ({ slot: columnIds.indexOf(id), value }))
    .filter(({ slot }) => slot !== -1);
  if (pinned.length === 0) return entries;
  return {
    decode(key, entry) {
      const row = entries.decode(key, entry);
      for (const { slot, value } of pinned) row[slot] = value;
      return row;
    },
  };
}

interface KeyColumn {
  readonly read: KeyColumnDecoder;
  readonly nullMarker: number;
  readonly isDescending: boolean;
  /** -1: it is read and dropped. */
  readonly slot: number;
}

/** For an index without INCLUDE: each column is in the entry's key, or in the primary key that it names. */
class KeysDecoder implements EntryDecoder {
  readonly #codec: TableCodec;
  readonly #index: IndexCodec;
  /** Up to the last wanted one. */
  readonly #keyColumns: readonly KeyColumn[];
  /** Undefined: nothing is wanted of the primary key. */
  readonly #primary: RowDecoder | undefined;
  readonly #nulls: readonly Datum[];
  readonly #reader = new KeyReader(emptyRow);

  constructor(codec: TableCodec, index: IndexCodec, columnIds: readonly number[]) {
    const readableIds = readableColumnIds(codec.table, index.index);
    const keyColumns = index.columns.slice(0, readableIds.length).map((column, at): KeyColumn => {
      const read = findKeyColumnDecoder(column.typeOid);
      assert(read !== undefined, "column % of an index cannot be read", column.id);
      const { nullMarker } = column.codec;
      const slot = columnIds.indexOf(column.id);
      return { read, nullMarker, isDescending: index.isDescending(at), slot };
    });
    while (keyColumns.at(-1)?.slot === -1) keyColumns.pop();
    this.#codec = codec;
    this.#index = index;
    this.#keyColumns = keyColumns;
    const needsPrimary = columnIds.some((id) => !readableIds.includes(id));
    this.#primary = needsPrimary ? codec.decoder(columnIds) : undefined;
    this.#nulls = columnIds.map(() => null);
  }

  decode(key: Uint8Array, entry: Uint8Array): Datum[] {
    const row =
      this.#primary?.decode(this.#codec.primaryKeyOfEntry(this.#index, entry), emptyRow) ??
      this.#nulls.slice();
    const reader = this.#reader.reset(key, this.#index.start.length);
    for (const column of this.#keyColumns) {
      const datum = readColumn(reader, key, column);
      if (column.slot >= 0) row[column.slot] = datum;
    }
    return row;
  }
}

/** Finds where so many first columns of a key end. The optimiser has made sure that their types can be read. */
export function columnsEnd(index: IndexCodec, width: number): (key: Uint8Array) => number {
  const columns = index.columns.slice(0, width).map(({ id, typeOid, codec }, at): KeyColumn => {
    const read = findEqualValueDecoder(typeOid);
    assert(read !== undefined, "column % of an index cannot be passed", id);
    return { read, nullMarker: codec.nullMarker, isDescending: index.isDescending(at), slot: -1 };
  });
  const reader = new KeyReader(emptyRow);
  return (key) => {
    reader.reset(key, index.start.length);
    for (const column of columns) readColumn(reader, key, column);
    return reader.offset;
  };
}

function readColumn(
  reader: KeyReader,
  key: Uint8Array,
  { read, nullMarker, isDescending }: KeyColumn,
): Datum {
  const from = reader.offset;
  if (key[from] === nullMarker) {
    reader.u8();
    return null;
  }
  if (!isDescending) return read(reader);
  const datum = read(reader.reset(complementFrom(key, from)));
  reader.reset(key, from + reader.offset);
  return datum;
}

/** The rest of a key, in which a descending column has its ascending form. */
function complementFrom(key: Uint8Array, from: number): Uint8Array {
  const rest = Buffer.allocUnsafe(key.length - from);
  for (let at = 0; at < rest.length; at++) rest[at] = ~(key[from + at] ?? 0);
  return rest;
}
