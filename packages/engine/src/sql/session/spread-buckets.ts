import { isSqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { SessionState } from "./session-state.ts";

/** Number of ranges of a new table. Size and load split them further, up to one per bucket. */
const rangesMax = 8;

/**
 * Cuts a table without rows into ranges at its buckets, so that the cluster has something to spread before
 * the first row comes. The ranges are no part of the transaction: should it not commit, they lie empty. Returns
 * why they are not there; the table is as good without them, and slower at first.
 */
export async function spreadBuckets(
  { engine }: SessionState,
  table: TableDescriptor,
): Promise<string | undefined> {
  const { hashBuckets } = table.primaryIndex;
  if (hashBuckets === undefined || engine.ranges === undefined) return undefined;
  const { primary } = tableCodec(table);
  const count = Math.min(hashBuckets, rangesMax);
  const keys = Array.from({ length: count }, (_, at) =>
    primary.bucketStart(Math.floor((at * hashBuckets) / count)),
  );
  try {
    return await engine.ranges.splitNew(keys);
  } catch (error) {
    if (!isSqlError(error)) throw error;
    return error.message;
  }
}
