import { assert } from "#base/assert.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import { isMoved, overRanges, partsOfSpans } from "./over-ranges.ts";
import type { Router } from "./router.ts";
import { joinRest } from "./scan-rest.ts";

export interface LeaseholderTimes {
  /** Undefined: intents were in the way of all questions. */
  readonly latest: { readonly timestamp: Timestamp; readonly location: RangeLocation } | undefined;
  /** The ranges in which nothing is uncertain at their own time, with their generations. */
  readonly certain: Map<RangeId, number>;
  readonly areAllCertain: boolean;
}

/** A poll of the clocks takes about as long as to ask this many ranges of this node. */
const pollCost = 256;
/** A range of another node counts as this many. */
const remoteCost = 32;

/** Whether the spans have so many ranges that a poll of the nodes' clocks is quicker than `leaseholderTimes`. */
export function isPollQuicker(router: Router, spans: readonly Span[]): boolean {
  let cost = 0;
  let last: RangeId | undefined;
  for (const span of spans) {
    for (let rest: Span | undefined = span; rest !== undefined;) {
      const location = router.find(rest.start);
      if (location === undefined) break;
      const { descriptor } = location;
      if (descriptor.rangeId !== last) cost += router.isHere(location) ? 1 : remoteCost;
      if (cost >= pollCost) return true;
      last = descriptor.rangeId;
      rest = joinRest(span, descriptor.span, undefined, false);
    }
  }
  return false;
}

/** Asks all leaseholders of the spans side by side at what time they would read. */
export async function leaseholderTimes(
  router: Router,
  spans: readonly Span[],
  uncertaintyLimit: Timestamp,
  options: NonNullable<Parameters<Router["execute"]>[2]>,
): Promise<LeaseholderTimes> {
  const times = await overRanges(
    spans,
    (items) => partsOfSpans(router, items, options.signal),
    async ({ location, items: [first] }) => {
      assert(first !== undefined, "nothing to send");
      const keys = [first.start];
      const request = { kind: "get", keys, timestamp: undefined, uncertaintyLimit } as const;
      const answer = await router.execute(first.start, request, { ...options, location });
      return isMoved(answer) ? answer : { answer, location };
    },
  );
  const certain = new Map<RangeId, number>();
  let latest: LeaseholderTimes["latest"];
  for (const { answer, location } of times) {
    // An intent is in the way of the key. The scan will handle it.
    if (answer.kind !== "values") continue;
    const { timestamp, isCertain } = answer;
    if (isCertain) certain.set(location.descriptor.rangeId, location.descriptor.generation);
    if (latest === undefined || isBefore(latest.timestamp, timestamp)) {
      latest = { timestamp, location };
    }
  }
  return { latest, certain, areAllCertain: certain.size === times.length };
}
