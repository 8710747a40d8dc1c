import { assert } from "#base/assert.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsSpan } from "#base/spans.ts";
import type { Expectation, TransactionId, TransactionMeta } from "#range/range-requests.ts";
import { labelOfWriter } from "#range/writer-labels.ts";
import { checkInBatches, fewExpectationsMax } from "./check-expected.ts";
import type { CommitBasis, Conflict, TransactionNode } from "./commit-plan.ts";
import { firstOf, isMoved, overRanges, partsOfSpans, type RangePart } from "./over-ranges.ts";
import type { Moved, Router } from "./router.ts";
import type { Waiter } from "./wait-policy.ts";

export interface RefreshOptions {
  /** Sorted, without overlaps. */
  readonly spans: readonly Span[];
  readonly from: Timestamp;
  readonly to: Timestamp;
  /** The committing transaction, whose own intents are not changes; undefined before the commit. */
  readonly holds: TransactionMeta | undefined;
  /** The transaction's id, if it has written intents ahead. */
  readonly own?: TransactionId | undefined;
  /** Describes the transaction, for operators who look at conflicts. */
  readonly label: string;
  readonly signal: AbortSignal | undefined;
  /** Each span is one key, and only its removal is a change. */
  readonly onlyRemovals?: boolean;
}

/**
 * Checks that the spans have not changed in (from, to], and makes sure that nothing is written into them at
 * or below `to` later. Returns undefined on success, otherwise the change.
 */
export async function refreshSpans(
  node: TransactionNode,
  options: RefreshOptions,
): Promise<Conflict | undefined> {
  const { spans, from, to, holds, label, signal, onlyRemovals = false } = options;
  if (spans.length === 0) return undefined;
  assert(isBefore(from, to), "a snapshot moves forward");
  const waiter: Waiter =
    holds === undefined ? { kind: "reader", timestamp: to } : { kind: "writer", holds };
  let isChanged = false;
  const later: TransactionId[] = [];
  const pushAbove = { above: to, onPushed: ({ id }: TransactionMeta) => later.push(id) };
  const refreshPart = async (part: RangePart<Span>): Promise<Answer | Moved> => {
    const { items } = part;
    const transactionId = holds?.id ?? options.own;
    const start = items[0]?.start ?? part.location.descriptor.span.start;
    for (;;) {
      const answer = await node.router.execute(
        start,
        {
          kind: "refresh",
          spans: items,
          from,
          to,
          transactionId,
          label,
          later: [...later],
          onlyRemovals,
        },
        { signal },
      );
      if (isMoved(answer)) return answer;
      switch (answer.kind) {
        case "refreshed":
          return unchanged;
        case "conflict":
          isChanged = true;
          return answer;
        case "intents": {
          const way = await node.resolver.resolveIntents(answer.intents, waiter, {
            signal,
            within: items.at(-1),
            isPointless: () => isChanged,
            goesByOutcome: true,
            pushAbove,
          });
          if (way.kind === "cleared") continue;
          isChanged = true;
          return {
            kind: "conflict",
            key: way.key,
            timestamp: undefined,
            other: labelOfWriter(way.to.label, way.key),
          };
        }
        default:
          assert(false, `a refresh was answered with ${answer.kind}`);
      }
    }
  };
  const answers = await overRanges(
    spans,
    async (items) =>
      (onlyRemovals ? wholeInOneRange(node.router, items) : undefined) ??
      partsOfSpans(node.router, items, signal),
    refreshPart,
  );
  return answers.find((answer) => answer.kind === "conflict");
}

/** For single keys in order. There may be 100,000, and others wait for the commit's intents meanwhile. */
function wholeInOneRange(router: Router, keys: readonly Span[]): [RangePart<Span>] | undefined {
  const location = router.find(firstOf(keys).start);
  const last = keys.at(-1);
  if (location === undefined || last === undefined) return undefined;
  return containsSpan(location.descriptor.span, last) ? [{ location, items: keys }] : undefined;
}

type Answer = Conflict | typeof unchanged;
const unchanged = { kind: "unchanged" } as const;

/** Validates everything that a transaction relies on, from the time when it was read up to the timestamp. */
export async function refreshBasis(
  node: TransactionNode,
  { readTimestamp, readSpans, expected, guard, checkedAhead }: CommitBasis,
  options: Pick<RefreshOptions, "to" | "holds" | "own" | "label" | "signal">,
): Promise<Conflict | undefined> {
  const { to, holds, own, label, signal } = options;
  const refresh = (spans: readonly Span[], from: Timestamp, onlyRemovals = false) =>
    refreshSpans(node, { spans, from, to, holds, own, label, signal, onlyRemovals });
  const check = ({ spans, since, onlyRemovals }: Expectation) =>
    refresh(spans, since, onlyRemovals);
  const isGuarded = guard === undefined || !isBefore(guard.until, to);
  const changes = await Promise.all([
    readTimestamp === undefined ? undefined : refresh(readSpans, readTimestamp),
    isGuarded ? undefined : refresh(guard.spans, guard.until),
    ...(expected.length <= fewExpectationsMax
      ? expected.map(check)
      : [checkInBatches(expected, check, node.runtime.clock)]),
    checkedAhead &&
      check(checkedAhead.around).then(
        (change) => change && checkInBatches(checkedAhead.expected, check, node.runtime.clock),
      ),
  ]);
  return changes.find((change) => change !== undefined);
}
