import type { Eventual } from "#base/and-then.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import type { Batch, Operator, ShortRun } from "./operator.ts";

/*
 * A subquery or the right side of a lateral join runs for each outer row, and mostly finds a few rows in a range of this node. So do most whole queries.
 * Generators would cost more than that search. So operators hand such rows on as a list, and go over to batches where
 * something has to be waited for. No work is done twice.
 */

/** Gives all rows, or `rowsWanted` at least. The work begins at once, so batches are to be taken at once, too. */
export function shortRun(operator: Operator, frame: Frame, rowsWanted = Infinity): ShortRun {
  return operator.runShort?.(frame, rowsWanted) ?? operator.run(frame);
}

export function isAtHand(run: ShortRun): run is readonly Row[] {
  return Array.isArray(run);
}

/** In place of `operator.run`, for a loop that takes the batches at once and mostly gets a few rows. */
export function shortBatches(
  operator: Operator,
  frame: Frame,
): AsyncIterable<Batch> | readonly Batch[] {
  const run = shortRun(operator, frame);
  if (!isAtHand(run)) return run;
  return run.length > 0 ? [run] : [];
}

export function nowOrLater(run: Eventual<ShortRun>): ShortRun {
  if (!(run instanceof Promise)) return run;
  // A statement that is cancelled may never ask for the batches.
  run.catch(() => {});
  return inBatches(run);
}

/** The rows of one after those of the other. */
export async function* inBatches(...runs: readonly Eventual<ShortRun>[]): AsyncGenerator<Batch> {
  for (const coming of runs) {
    const run = coming instanceof Promise ? await coming : coming;
    if (!isAtHand(run)) yield* run;
    else if (run.length > 0) yield run;
  }
}

export function firstRows(rows: readonly Row[], count: number): readonly Row[] {
  return rows.length > count ? rows.slice(0, count) : rows;
}
