import { equalBytes, isKeyAfter } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import { containsKey, containsSpan } from "#base/spans.ts";
import type { CommitWrite, Expectation, TransactionId } from "#range/range-requests.ts";
import type { CommitPlan, Conflict } from "./commit-plan.ts";
import type { RangePart } from "./over-ranges.ts";
import { lowerBound } from "./sorted-writes.ts";
import type { Router } from "./router.ts";

/** They are all checked in one turn of the event loop. */
const checksMax = 64;

/** A span that must be unchanged, in another range of this node. */
interface Check extends Expectation {
  readonly rangeId: RangeId;
}

/**
 * Lets a transaction commit with one log entry although it has read in other ranges than the one that it writes to, as an insert
 * with a foreign key has. That works where this node holds all of their leases.
 *
 * The other ranges refresh the reads up to the commit's timestamp, in the turn in which it gets that. So the commit is atomic
 * with its checks, as in one range: what they write afterwards is later, and whoever checks its keys meets its latch.
 */
export class NeighbourChecks {
  /** Without what is checked here. */
  readonly ownPlan: CommitPlan;
  readonly #router: Router;
  readonly #checks: readonly Check[];
  /** Of the transaction's own intents, if it has any. */
  readonly #transactionId: TransactionId | undefined;
  #isClosed = false;
  /** What `holdAt` has found changed. */
  conflict: Conflict | undefined;

  private constructor(
    router: Router,
    ownPlan: CommitPlan,
    checks: readonly Check[],
    transactionId: TransactionId | undefined,
  ) {
    this.#transactionId = transactionId;
    this.#router = router;
    this.ownPlan = ownPlan;
    this.#checks = checks;
  }

  /** Undefined unless the plan writes to one range, has a few checks in others, and all these are known to be served here. */
  static of(router: Router, plan: CommitPlan): NeighbourChecks | undefined {
    const { writes } = plan;
    const [first, last] = [writes[0], writes.at(-1)];
    const home = first && router.find(first.key);
    if (home === undefined || last === undefined || !router.isHere(home)) return undefined;
    if (!containsKey(home.descriptor.span, last.key)) return undefined;
    const found = NeighbourChecks.atAnchor(router, plan, { location: home, items: writes });
    return found?.isEmpty === false ? found : undefined;
  }

  /**
   * For the commit of these writes, when the plan's other writes are intents with this id. Undefined unless all checks in other ranges
   * are made by those intents, or are a few, and in ranges that are known to be served here as the commit's is.
   */
  static atAnchor(
    router: Router,
    plan: CommitPlan,
    { location: home, items: writes }: RangePart<CommitWrite>,
    transactionId?: TransactionId,
  ): NeighbourChecks | undefined {
    const { readTimestamp } = plan;
    const checks: Check[] = [];
    /** The spans of the commit's own range; undefined if another cannot be checked here. */
    const divide = ({ since, spans, onlyRemovals }: Expectation): readonly Span[] | undefined => {
      const own: Span[] = [];
      for (const span of spans) {
        if (containsSpan(home.descriptor.span, span)) {
          own.push(span);
          continue;
        }
        if (transactionId !== undefined && isKeptByIntent(plan, span, since)) continue;
        const mayCheck = checks.length < checksMax && router.isHere(home);
        const other = mayCheck ? router.find(span.start) : undefined;
        if (other === undefined || !router.isHere(other)) return undefined;
        if (!containsSpan(other.descriptor.span, span)) return undefined;
        checks.push({ rangeId: other.descriptor.rangeId, since, spans: [span], onlyRemovals });
      }
      return own;
    };
    const readSpans =
      readTimestamp === undefined
        ? plan.readSpans
        : divide({ since: readTimestamp, spans: plan.readSpans, onlyRemovals: false });
    if (readSpans === undefined) return undefined;
    const expected: Expectation[] = [];
    for (const each of plan.expected) {
      const spans = divide(each);
      if (spans === undefined) return undefined;
      if (spans.length > 0)
        expected.push({ since: each.since, spans, onlyRemovals: each.onlyRemovals });
    }
    const ownPlan = { ...plan, writes, readSpans, expected };
    return new NeighbourChecks(router, ownPlan, checks, transactionId);
  }

  /** Nothing is checked here, so the commit may take place on any node. */
  get isEmpty(): boolean {
    return this.#checks.length === 0;
  }

  /** False also where a range cannot tell at once, as when a write is under way there. */
  readonly holdAt = (to: Timestamp): boolean => {
    const { guard, label } = this.ownPlan;
    if (this.#isClosed || (guard !== undefined && isBefore(guard.until, to))) return false;
    for (const { rangeId, since: from, spans, onlyRemovals } of this.#checks) {
      const answer = this.#router.executeHere(rangeId, {
        kind: "refresh",
        spans,
        from,
        to,
        transactionId: this.#transactionId,
        label,
        onlyRemovals,
      });
      if (answer?.kind === "conflict") this.conflict = answer;
      if (answer?.kind !== "refreshed") return false;
    }
    return true;
  };

  /** A request that still waits somewhere on this node can no longer commit. */
  close(): void {
    this.#isClosed = true;
  }
}

/**
 * Whether the span is one key whose intent is laid only if it is unchanged since that time. Nobody writes the key from then on. A key
 * that must be absent may have come and gone.
 */
function isKeptByIntent(
  { writes, readTimestamp }: CommitPlan,
  span: Span,
  since: Timestamp,
): boolean {
  const write = writes[lowerBound(writes, span.start)];
  if (write === undefined || write.mustBeAbsent || span.end === undefined) return false;
  if (!equalBytes(write.key, span.start) || !isKeyAfter(span.end, write.key)) return false;
  const checkedSince = write.since ?? readTimestamp;
  return checkedSince !== undefined && !isBefore(since, checkedSince);
}
