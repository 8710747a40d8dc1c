import type { Row } from "#sql/types/datum.ts";
import type { Pacer } from "./pacer.ts";

/** Rows between two looks at the clock, once the first ones have turned out to be quick. */
const strideMax = 64;

/**
 * Visits the rows in turn, and lets others have theirs in between. No plan can tell how long a row takes: `md5(body)` is done in
 * a microsecond or in 50 ms. So the clock is asked after one row, after two more, after four, and anew after each pause.
 * Undefined: there was no pause, and all rows are done.
 */
export function eachPaced(
  rows: readonly Row[],
  pacer: Pick<Pacer, "pace">,
  visit: (row: Row, at: number) => void,
  from = 0,
): Promise<void> | undefined {
  for (let at = from, stride = 1; ; stride = Math.min(2 * stride, strideMax)) {
    for (const end = Math.min(at + stride, rows.length); at < end; at++) visit(rows[at] ?? [], at);
    if (at === rows.length) return undefined;
    const pause = pacer.pace();
    if (pause !== undefined) return pause.then(() => eachPaced(rows, pacer, visit, at));
  }
}
