import { getBucket } from "#base/key-bucket.ts";
import { KeyReader, KeyWriter } from "#base/key-encoding.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { indexPartText } from "#sql/bind/index-text.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { writeKeyColumn } from "./key-datum.ts";
import { tableCodec } from "./row-codec.ts";

/**
 * The prefix of an index's keys whose leading columns have these values. Undefined if there is no single
 * prefix: with USING HASH, the place depends on all columns.
 */
export function indexPlace(
  table: TableDescriptor,
  index: IndexDescriptor,
  values: readonly Datum[],
): Uint8Array | undefined {
  const codec = tableCodec(table).indexCodec(index.id);
  const isWhole = values.length === codec.columns.length;
  if (codec.buckets > 0 && !isWhole) return undefined;
  const writer = new KeyWriter().reset(codec.start);
  for (const [at, value] of values.entries()) {
    const column = codec.columns[at];
    if (column !== undefined) writeKeyColumn(writer, column.codec, value);
  }
  return codec.finish(writer);
}

/** The bucket that begins with this key; undefined when none does. */
export function bucketAt(
  key: Uint8Array,
  table: TableDescriptor,
  index: IndexDescriptor,
): number | undefined {
  const { buckets, start, prefix } = tableCodec(table).indexCodec(index.id);
  return buckets > 0 && key.length === start.length ? getBucket(key, prefix.length) : undefined;
}

export interface PlaceColumn {
  readonly name: string;
  readonly typeOid: number;
  readonly value: Datum;
}

/**
 * The leading columns that a key of the index contains: all of them for a whole key, fewer for a prefix.
 * Stops before a column whose bytes cannot be decoded.
 */
export function placeColumns(
  key: Uint8Array,
  table: TableDescriptor,
  index: IndexDescriptor,
): readonly PlaceColumn[] {
  const codec = tableCodec(table).indexCodec(index.id);
  const columns: PlaceColumn[] = [];
  // The keys of a GIN index have parts of values.
  if (codec.terms !== undefined || key.length <= codec.start.length) return columns;
  const reader = new KeyReader(key, codec.start.length);
  try {
    for (const [at, { typeOid, codec: column }] of codec.columns.entries()) {
      if (column.readEqual === undefined || reader.isAtEnd) break;
      columns.push({
        name: indexPartText(table, index, at, true),
        typeOid,
        value: reader.takeNull() ? null : column.readEqual(reader),
      });
    }
  } catch {
    // Cut within a column: what came before it stands.
  }
  return columns;
}

/** Where a UNIQUE constraint that is looked at later has the entries that may not repeat; undefined: it lets the row be. */
export function placeOfDeferrable(
  table: TableDescriptor,
  index: IndexDescriptor,
  row: Row,
): Uint8Array | undefined {
  if (index.deferrable === undefined) return undefined;
  const values = index.columnIds.map(
    (id) => row[table.columns.findIndex((column) => column.id === id)] ?? null,
  );
  const isFree = values.includes(null) && index.nullsNotDistinct !== true;
  return isFree ? undefined : indexPlace(table, index, values);
}
