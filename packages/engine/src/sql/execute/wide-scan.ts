import type { Span } from "#base/ids.ts";
import type { ScanPlan, WideScan } from "#sql/bind/query-plan.ts";
import { boolType } from "#sql/bind/type-ref.ts";
import { countKeys } from "./count-keys.ts";
import type { Frame } from "./frame.ts";

/** To count the keys of more spans would be a large part of what it takes to read them. */
const countedSpansMax = 16;

/** Whether a run that is to read these keys of the scan's index had better read the whole table. A key is counted in a tenth of the time of its row. */
export async function isWide(
  spans: readonly Span[],
  { entriesMin }: WideScan,
  { run }: Frame,
): Promise<boolean> {
  if (spans.length > countedSpansMax) return false;
  let count = 0;
  for (const span of spans) {
    count += await countKeys(run, span, run.pacer, entriesMin - count);
    if (count >= entriesMin) return true;
  }
  return false;
}

/** The same rows in the order of the primary key. */
export function asWholeScan(plan: ScanPlan): ScanPlan {
  const args = [plan.wide?.answered, plan.filter].filter((one) => one !== undefined);
  return {
    ...plan,
    indexId: plan.table.primaryIndex.id,
    constraint: undefined,
    filter: args.length > 1 ? { kind: "and", args, result: boolType } : args[0],
    wide: undefined,
  };
}
