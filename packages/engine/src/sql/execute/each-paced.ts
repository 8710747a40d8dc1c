import type { Pacer } from "./pacer.ts";
import { rowTicks } from "./ticks.ts";

/** Visits the rows in turn, and lets others have theirs in between. Undefined: there was no pause, and all rows are done. */
export function eachPaced<Item>(
  rows: readonly Item[],
  pacer: Pick<Pacer, "paceAfter">,
  visit: (row: Item, at: number) => void,
  from = 0,
): Promise<void> | undefined {
  for (let at = from; at < rows.length; at++) {
    visit(rows[at] as Item, at);
    const pause = pacer.paceAfter(rowTicks);
    if (pause !== undefined) return restAfter(pause, rows, pacer, visit, at + 1);
  }
  return undefined;
}

/** A closure in the loop above would have its variables allocated for each row. */
async function restAfter<Item>(
  pause: Promise<void>,
  ...rest: Parameters<typeof eachPaced<Item>>
): Promise<void> {
  await pause;
  return eachPaced(...rest);
}
