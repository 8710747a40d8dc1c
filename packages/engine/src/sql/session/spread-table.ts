import { isSqlError } from "#base/errors.ts";
import { indexSpan } from "#base/keys.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { isInteger } from "#sql/types/builtin-types.ts";
import type { RangePort } from "./range-port.ts";

/** Number of ranges of a new table. Size and load split them further, up to one per bucket. */
const bucketRangesMax = 8;
/** Enough to keep a cluster busy. Size and load make the others again. */
const keptSplitsMax = 32;

/**
 * Cuts a primary index without rows into ranges, so that the cluster has something to spread before the first row comes: at its
 * buckets, or where the index that it replaces was split. The ranges are no part of the transaction: should it not commit, they lie
 * empty. Returns why they are not there; the table is as good without them, and slower at first.
 */
export async function spreadTable(
  table: TableDescriptor,
  ranges: RangePort | undefined,
  run: StatementRun,
): Promise<string | undefined> {
  if (ranges === undefined) return undefined;
  try {
    const keys = bucketStarts(table) ?? (await earlierSplits(table, run));
    return keys.length === 0 ? undefined : await ranges.splitNew(keys);
  } catch (error) {
    if (!isSqlError(error)) throw error;
    return error.message;
  }
}

function bucketStarts(table: TableDescriptor): readonly Uint8Array[] | undefined {
  const { hashBuckets } = table.primaryIndex;
  if (hashBuckets === undefined) return undefined;
  const { primary } = tableCodec(table);
  return evenly(hashBuckets, bucketRangesMax).map((bucket) => primary.bucketStart(bucket));
}

async function earlierSplits(
  table: TableDescriptor,
  run: StatementRun,
): Promise<readonly Uint8Array[]> {
  const before = run.catalog.committedTable(table.id);
  if (before === undefined || !hasSameKeys(before, table)) return [];
  const span = indexSpan(before.id, before.primaryIndex.id);
  const [, ...later] = await run.transaction.divide(span);
  const { prefix } = tableCodec(table).primary;
  const kept = new Set(evenly(later.length, keptSplitsMax));
  return later
    .filter((_, at) => kept.has(at))
    .map(({ span: { start } }) => Buffer.concat([prefix, start.subarray(span.start.length)]));
}

/** Hidden row ids only ascend, so new rows would all lie behind the old splits. */
function hasSameKeys(before: TableDescriptor, table: TableDescriptor): boolean {
  const [old, now] = [tableCodec(before).primary.columns, tableCodec(table).primary.columns];
  const { columnIds, hashBuckets } = before.primaryIndex;
  return (
    hashBuckets === undefined &&
    !before.columns.some(({ id, hidden }) => hidden && columnIds.includes(id)) &&
    columnIds.join() === table.primaryIndex.columnIds.join() &&
    old.every(({ typeOid }, at) => areAlike(typeOid, now[at]?.typeOid))
  );
}

/** Integers of all widths have the same keys. */
function areAlike(typeOid: number, other: number | undefined): boolean {
  return typeOid === other || (isInteger(typeOid) && isInteger(other));
}

/** Up to `countMax` numbers below `count`, at equal distances from 0 on. */
function evenly(count: number, countMax: number): readonly number[] {
  const length = Math.min(count, countMax);
  return Array.from({ length }, (_, at) => Math.floor((at * count) / length));
}
