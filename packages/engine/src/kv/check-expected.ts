import { compareBytes } from "#base/bytes.ts";
import { isBefore } from "#base/hlc.ts";
import type { Expectation } from "#range/range-requests.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Conflict } from "./commit-plan.ts";
import { sortedSpans } from "./span-set.ts";

/** Up to so many expectations are sent at once, each by itself. */
export const fewExpectationsMax = 16;
const batchExpectationsMax = 128;
const batchSpansMax = 1_000;
const batchesUnderWayMax = 8;

type Batch = [Expectation, ...Expectation[]];
type Check = (expected: Expectation) => Promise<Conflict | undefined>;

/**
 * Each statement that locks a row adds an expectation with a time of its own, and a request for each of them would flood
 * the leaseholder. So a batch is checked since its earliest time, and only if that finds a change, one by one.
 */
export async function checkInBatches(
  expected: readonly Expectation[],
  check: Check,
  clock: Pick<Clock, "yield">,
): Promise<Conflict | undefined> {
  const batches = batchesOf(expected);
  for (let at = 0; at < batches.length; at += batchesUnderWayMax) {
    // A range of this node answers without a turn of the event loop.
    if (at > 0) await clock.yield();
    const some = batches.slice(at, at + batchesUnderWayMax);
    const change = await firstChange(some.map((batch) => checkBatch(batch, check)));
    if (change !== undefined) return change;
  }
  return undefined;
}

async function checkBatch(batch: Batch, check: Check): Promise<Conflict | undefined> {
  if (batch.length === 1) return check(batch[0]);
  const { since, onlyRemovals } = batch.reduce((a, b) => (isBefore(b.since, a.since) ? b : a));
  const all = batch.flatMap((each) => each.spans);
  // A removal is only looked for at the start of a span, so these must stay single keys.
  const spans = onlyRemovals
    ? all.sort((a, b) => compareBytes(a.start, b.start))
    : sortedSpans(all);
  if ((await check({ since, spans, onlyRemovals })) === undefined) return undefined;
  return firstChange(batch.map(check));
}

async function firstChange(checks: readonly ReturnType<Check>[]): ReturnType<Check> {
  return (await Promise.all(checks)).find((change) => change !== undefined);
}

function batchesOf(expected: readonly Expectation[]): readonly Batch[] {
  const batches: Batch[] = [];
  let spanCount = 0;
  for (const each of expected) {
    const last = batches.at(-1);
    spanCount += each.spans.length;
    const hasRoom =
      last !== undefined && last.length < batchExpectationsMax && spanCount <= batchSpansMax;
    if (hasRoom && last[0].onlyRemovals === each.onlyRemovals) {
      last.push(each);
    } else {
      batches.push([each]);
      spanCount = each.spans.length;
    }
  }
  return batches;
}
