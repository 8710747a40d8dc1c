import { findKeyColumnDecoder } from "#sql/types/key-codec.ts";
import type { IndexDescriptor, TableDescriptor } from "./descriptor.ts";

/** Whether the entries of a secondary index answer a read of these columns, without the rows. */
export function coversColumns(
  table: TableDescriptor,
  index: IndexDescriptor,
  wanted: readonly number[],
): boolean {
  const { primaryIndex } = table;
  if (index.id === primaryIndex.id || index.method === "gin") return false;
  const { columnIds, includedColumnIds } = index;
  const own =
    includedColumnIds === undefined
      ? readableColumnIds(table, index)
      : [...columnIds, ...includedColumnIds];
  // INCLUDE makes no copy of the primary key's columns, so these have to be read from its bytes.
  const covered = [...own, ...readableColumnIds(table, primaryIndex)];
  return wanted.every((id) => covered.includes(id));
}

/** Entries of a secondary index with equal keys lie in the order of these columns: the primary key, unless its buckets come first. */
export function tieBreakerIds(table: TableDescriptor, index: IndexDescriptor): readonly number[] {
  const { id, hashBuckets, storesOrder, columnIds } = table.primaryIndex;
  return index.id === id || hashBuckets !== undefined || storesOrder === true ? [] : columnIds;
}

/** An index whose keys are what those of this one have behind so many columns. */
export function indexBehind(index: IndexDescriptor, width: number): IndexDescriptor {
  return {
    ...index,
    unique: false,
    columnIds: index.columnIds.slice(width),
    columnOrders: index.columnOrders?.slice(width),
  };
}

/**
 * The first columns of an index, as far as its keys give their values back as they were written. That ends at an expression, and at a
 * type like numeric, whose keys do not tell 1.5 from 1.50. A primary key with an order of its own is not read back.
 */
export function readableColumnIds(
  table: TableDescriptor,
  { id: indexId, columnIds, storesOrder }: IndexDescriptor,
): readonly number[] {
  if (storesOrder === true && indexId === table.primaryIndex.id) return [];
  const end = columnIds.findIndex((id) => {
    const column = table.columns.find((one) => one.id === id);
    return column === undefined || findKeyColumnDecoder(column.type.oid) === undefined;
  });
  return end === -1 ? columnIds : columnIds.slice(0, end);
}
