import { compareBytes } from "#base/bytes.ts";
import { containsKey } from "#base/spans.ts";
import type { Clock } from "#runtime/ports.ts";
import type { LockRecord } from "./lock-owner.ts";
import type { LockTable } from "./lock-table.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";

/**
 * Locks in the ranges that a node serves. Keys with waiting transactions come first; then they are in key
 * order. Leaves out locks of ranges that this node served before or will serve later.
 */
export async function lockRecords(
  locks: LockTable,
  served: readonly RangeDescriptor[],
  locksMax: number,
  clock: Pick<Clock, "yield">,
): Promise<{ readonly locks: readonly LockRecord[]; readonly total: number }> {
  if (locks.count === 0) return { locks: [], total: 0 };
  const ranges = [...served].sort((a, b) => compareBytes(a.span.start, b.span.start));
  const spans = ranges.map(({ span }) => span);
  const steps = locks.records(spans, locksMax);
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) await clock.yield();
  const { records, total } = step.value;
  const placed = records
    .slice(0, locksMax)
    .map((record) => ({ rangeId: rangeOf(ranges, record.key)?.rangeId ?? 0, ...record }));
  return { locks: placed, total };
}

/** `ranges` must be in key order. */
function rangeOf(ranges: readonly RangeDescriptor[], key: Uint8Array): RangeDescriptor | undefined {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const range = ranges[middle];
    if (range !== undefined && compareBytes(range.span.start, key) <= 0) low = middle + 1;
    else high = middle;
  }
  const last = ranges[low - 1];
  return last !== undefined && containsKey(last.span, key) ? last : undefined;
}
