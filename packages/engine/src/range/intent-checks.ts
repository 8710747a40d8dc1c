import { compareBytes, equalBytes, keyAfter } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { isAmong, type Intent, type TransactionId } from "#storage/intent.ts";
import type { Store } from "#storage/store.ts";
import { intentsMax, type FoundIntent, type IntentsResponse } from "./range-responses.ts";
import type { FinishedTransactions } from "./finished-transactions.ts";

/**
 * Functions that decide which intents block a request. They are only called while the store has any intents;
 * otherwise, transactions across ranges cost other requests one comparison.
 */

/** The outcomes of transactions that this node knows. For all others, ask their anchors. */
export type KnownOutcomes = Pick<FinishedTransactions, "outcomeOf">;

/** Spans that must not have changed, and since when. */
export interface Unchanged {
  readonly spans: readonly Span[];
  readonly after: Timestamp;
  /** Undefined: up to the time when the transaction commits, which is after every intent. */
  readonly upTo?: Timestamp;
  /** Transactions whose intents do not count as changes. */
  readonly passedOver?: readonly TransactionId[];
  /** Each span is one key, and only its removal is a change. */
  readonly onlyRemovals: boolean;
}

/** A write of a committed transaction that is still an intent. */
interface ChangeByIntent {
  readonly kind: "change";
  readonly key: Uint8Array;
  readonly timestamp: Timestamp;
}

/**
 * Finds changes that are still intents, or intents that may become changes because this node does not know
 * the outcome.
 */
export function changeByIntents(
  store: Store,
  unchanged: Unchanged,
  outcomes: KnownOutcomes,
): ChangeByIntent | IntentsResponse | undefined {
  const { spans, after, upTo, passedOver = [], onlyRemovals } = unchanged;
  let change: ChangeByIntent | undefined;
  const isBeyond = (timestamp: Timestamp) => upTo !== undefined && isBefore(upTo, timestamp);
  const concernOf = ({ key, timestamp: laidAt, transaction }: Intent): Concern => {
    const outcome = outcomes.outcomeOf(transaction.id);
    if (outcome === undefined) return isBeyond(laidAt) ? "no" : "yes";
    if (outcome.kind === "aborted") return "never";
    const { timestamp } = outcome;
    if (!isBefore(after, timestamp) || isBeyond(timestamp)) return "never";
    // An intent above its transaction's commit timestamp was laid after the transaction was over. It will be
    // dropped.
    if (!isBefore(timestamp, laidAt)) change ??= { kind: "change", key, timestamp };
    // One change is enough, and a load has millions.
    return change === undefined ? "no" : "never";
  };
  const found = onlyRemovals
    ? removals(store, spans, passedOver).filter((intent) => concernOf(intent) === "yes")
    : spans.flatMap((span) => intentsInSpan(store, span, concernOf, passedOver));
  return change ?? answer(found.slice(0, intentsMax));
}

function removals(
  store: Store,
  keys: readonly Span[],
  passedOver: readonly TransactionId[],
): readonly Intent[] {
  const found: Intent[] = [];
  for (const { start } of keys) {
    const intent = store.intentAt(start);
    if (intent === undefined || intent.value !== undefined) continue;
    if (!isAmong(passedOver, intent.transaction.id)) found.push(intent);
  }
  return found;
}

/** Any intent in the spans, whatever the outcome of its transaction. */
export function intentsInSpans(store: Store, spans: readonly Span[]): IntentsResponse | undefined {
  for (const span of spans) {
    const found = intentsInSpan(store, span, () => "yes");
    if (found.length > 0) return answer(found);
  }
  return undefined;
}

/** Intents on keys that are to be written, except the writer's own. */
export function intentsOnKeys(
  store: Store,
  writes: readonly { readonly key: Uint8Array }[],
  own: TransactionId | undefined,
): IntentsResponse | undefined {
  const found: Intent[] = [];
  for (const { key } of writes) {
    const intent = store.intentAt(key);
    if (intent === undefined) continue;
    if (own !== undefined && equalBytes(intent.transaction.id, own)) continue;
    found.push(intent);
    if (found.length >= intentsMax) break;
  }
  return answer(found);
}

/** Whether an intent is in the way. `never`: no intent of this transaction is. */
type Concern = "yes" | "no" | "never";

/** The first intents of the span that are in the way, at most intentsMax. */
function intentsInSpan(
  store: Store,
  span: Span,
  concernOf: (intent: Intent) => Concern,
  passedOver: readonly TransactionId[] = [],
): readonly Intent[] {
  const found: Intent[] = [];
  const skipped = [...passedOver];
  let left: Span | undefined = span;
  while (left !== undefined) {
    const some: readonly Intent[] = store.intentsIn(left, intentsMax, skipped);
    const last = some.at(-1);
    for (const intent of some) {
      const concern = concernOf(intent);
      if (concern === "yes") found.push(intent);
      // Skip the whole transaction: it may have a million more intents.
      else if (concern === "never" && intent === last) skipped.push(intent.transaction.id);
    }
    if (found.length >= intentsMax || some.length < intentsMax || last === undefined) break;
    left = { start: keyAfter(last.key), end: left.end };
  }
  return found.slice(0, intentsMax);
}

/**
 * Returns undefined if there are no intents. Sorts them, because the keys may have been checked in any order.
 */
export function answer(intents: readonly Intent[]): IntentsResponse | undefined {
  if (intents.length === 0) return undefined;
  const found: FoundIntent[] = intents.map(({ key, transaction, timestamp }) => ({
    key,
    transaction,
    timestamp,
  }));
  return { kind: "intents", intents: found.sort((a, b) => compareBytes(a.key, b.key)) };
}
