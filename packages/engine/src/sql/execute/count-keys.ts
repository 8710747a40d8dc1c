import type { Span } from "#base/ids.ts";
import type { KvTransaction, ScanOptions } from "#kv/api.ts";
import type { Pacer } from "./pacer.ts";

/** Where the store gives blocks of no columns, it makes no object for a row. Another node sends so many rows at a time. */
const counting = {
  extractor: {
    names: [],
    begin: () => ({ add: () => undefined, finish: () => [] }),
    splice: (_place, { old }) => old,
  },
  rowsMax: 500,
} as const satisfies ScanOptions;

/** How many keys of the span have a value. It stops soon after `enough`. */
export async function countKeys(
  reader: Pick<KvTransaction, "scan">,
  span: Span,
  pacer: Pacer,
  enough = Infinity,
): Promise<number> {
  let count = 0;
  for (let rest: Span | undefined = span; rest !== undefined && count < enough;) {
    const chunk = await reader.scan(rest, { ...counting, isLong: count > 0 });
    count += chunk.block?.rowCount ?? chunk.rows.length;
    ({ rest } = chunk);
    const pause = pacer.pace();
    if (pause !== undefined) await pause;
  }
  return count;
}
