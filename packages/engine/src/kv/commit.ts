import { assert } from "#base/assert.ts";
import { compareBytes, keyAfter } from "#base/bytes.ts";
import { isBefore } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { catalogSpan } from "#base/keys.ts";
import { containsKey, containsSpan, holdsAll, holdsEnds } from "#base/spans.ts";
import type { PagedWrites } from "#range/paged-writes.ts";
import { promiseMsMax, type CommitWrite } from "#range/range-requests.ts";
import type { IntentsResponse } from "#range/range-responses.ts";
import { labelOfWriter } from "#range/writer-labels.ts";
import { shortFrameBytesMax } from "#runtime/frame-limit.ts";
import { commitAcrossRanges } from "./commit-across-ranges.ts";
import { commitAtAnchor } from "./commit-at-anchor.ts";
import type { CommitDependencies } from "./commit-dependencies.ts";
import {
  lockBlocked,
  type CommitPlan,
  type CommitResult,
  type TransactionNode,
} from "./commit-plan.ts";
import {
  commitRequest,
  findEarlier,
  firstWrite,
  onlyReads,
  type LocalParts,
} from "./commit-request.ts";
import { NeighbourChecks } from "./neighbour-checks.ts";
import { refreshBasis } from "./refresh.ts";
import { lowerBound } from "./sorted-writes.ts";

const longPlanWrites = 10_000;

/** A commit gives up after meeting others' intents so many times. */
const waitsMax = 64;

/**
 * A commit that meets a long row of intents has them resolved for this many of its further writes, too, and for twice as
 * many each time that it meets more. After a load there may be one at every key.
 */
const writesInReach = 64;

/**
 * How often the promise on the catalog is renewed for a commit: once for a statement that took longer than a promise
 * lasts, and once more when the commit itself did.
 */
const renewalsMax = 2;

/**
 * Commits a transaction: with one request and one log entry if a single range holds all its writes and all reads that no
 * promise covers, or if this node serves that range and those of the other reads. Otherwise across ranges. Splits and
 * merges can change this on the way.
 */
export async function commitTransaction(
  node: TransactionNode,
  plan: CommitPlan,
): Promise<CommitResult> {
  const isStale = plan.guard !== undefined && isBefore(plan.guard.until, node.hlc.present);
  let current = isStale ? { ...plan, ...(await plan.renewBasis()) } : plan;
  for (let renewals = isStale ? 1 : 0; ;) {
    const { key } = firstWrite(plan.writes);
    const location = node.router.find(key) ?? (await node.router.locate(key, plan.signal));
    const { span } = location.descriptor;
    if (!liesWithin(current, span)) {
      // A promise can only replace checks of the catalog.
      if (renewals++ >= renewalsMax || !liesWithin(current, span, catalogSpan)) break;
      current = { ...current, ...(await current.renewBasis()) };
      if (!liesWithin(current, span)) break;
    }
    // To look through thousands of writes took a while, and so will to encode them.
    if (plan.writes.length > longPlanWrites) await node.runtime.clock.yield();
    const result = await commitInOneRange(node, current);
    if (result.kind === "pushed") break;
    if (result.kind === "tooLate") {
      if (renewals++ >= renewalsMax || outlastsPromises(node, current)) break;
      current = { ...current, ...(await current.renewBasis()) };
    } else if (result.kind !== "moved") return result;
  }
  const result =
    (await commitAmongNeighbours(node, current)) ?? (await commitAtAnchor(node, current));
  return result ?? commitAcrossRanges(node, current);
}

/** For a commit that was too late: whether its writes are long, and take longer to their leaseholder than any promise lasts. */
function outlastsPromises(
  { hlc, router }: TransactionNode,
  { guard, writes }: CommitPlan,
): boolean {
  if (guard === undefined || hlc.present.wallMs - guard.until.wallMs <= promiseMsMax) return false;
  const location = router.find(firstWrite(writes).key);
  if (location === undefined || router.isHere(location)) return false;
  let bytes = 0;
  for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0);
  return bytes > shortFrameBytesMax;
}

/**
 * Commits a transaction that has built on pending commits. It goes into the log right behind them if it lies in their range.
 * A small one across ranges lays its intents meanwhile. Every other way waits for their outcome first.
 */
export async function commitDependent(
  node: TransactionNode,
  plan: CommitPlan,
  dependencies: CommitDependencies,
): Promise<CommitResult> {
  const { writes } = plan;
  const location = node.router.find(firstWrite(writes).key);
  if (
    location !== undefined &&
    writes.some(({ key }) => !containsKey(location.descriptor.span, key))
  ) {
    const result = await commitAtAnchor(node, plan, dependencies);
    if (result !== undefined) return result;
    await dependencies.settle();
    return commitAcrossRanges(node, plan);
  }
  if (
    location !== undefined &&
    node.router.isHere(location) &&
    liesWithin(plan, location.descriptor.span)
  ) {
    const result = await commitHere(node, plan, dependencies.commits);
    if (result.kind === "committed") return result;
  }
  await dependencies.settle();
  return commitTransaction(node, plan);
}

/**
 * Commits writes that are in their bytes, if one range holds them. What is to be checked lies there too, or in other ranges of this node. The plan has their
 * samples. Undefined: it has not taken place in this way, and will not.
 */
export async function commitPaged(
  node: TransactionNode,
  samplePlan: CommitPlan,
  paged: PagedWrites,
): Promise<CommitResult | undefined> {
  const { router } = node;
  let plan = { ...samplePlan, paged };
  for (let renewals = 0; renewals <= renewalsMax; renewals++) {
    const location = await router.locate(firstWrite(plan.writes).key, plan.signal);
    const { span } = location.descriptor;
    if (!liesWithin(plan, span, catalogSpan)) break;
    // The statement has used up much of its promise, and the range would find that out only after all of its checks.
    if (plan.guard !== undefined || !liesWithin(plan, span))
      plan = { ...plan, ...(await plan.renewBasis()) };
    if (!liesWithin(plan, span)) break;
    const result = await commitInOneRange(node, plan);
    if (result.kind === "moved" || result.kind === "pushed") return undefined;
    if (result.kind !== "tooLate") return result;
  }
  const result = await commitAmongNeighbours(node, plan);
  if (result === undefined && plan.guard === undefined) node.promises.missedByLargeCommit();
  return result;
}

/** One attempt with parts that do not travel. The leaseholder on any other node finds it too late. */
function commitHere(
  node: TransactionNode,
  plan: CommitPlan,
  dependencies: LocalParts["dependencies"],
): Promise<OneRangeResult> {
  const { guard } = plan;
  let isOver = false;
  return commitInOneRange(node, plan, {
    dependencies,
    // A request that still waits somewhere on this node must not commit beside the next one.
    mayCommitAt: (timestamp) =>
      !isOver && (guard === undefined || !isBefore(guard.until, timestamp)),
  }).finally(() => (isOver = true));
}

/** Undefined: it has not taken place in this way, and will not. */
async function commitAmongNeighbours(
  node: TransactionNode,
  plan: CommitPlan,
): Promise<CommitResult | undefined> {
  const checks = NeighbourChecks.of(node.router, plan);
  if (checks === undefined) return undefined;
  try {
    const result = await commitInOneRange(node, checks.ownPlan, { mayCommitAt: checks.holdAt });
    switch (result.kind) {
      case "keyExists": {
        // Report the existing key only if the snapshot is still valid.
        const { label, signal } = plan;
        const options = { to: node.hlc.now(), holds: undefined, label, signal };
        return (await refreshBasis(node, plan, options)) ?? result;
      }
      case "moved":
      case "pushed":
      case "tooLate":
        return checks.conflict;
      default:
        return result;
    }
  } finally {
    checks.close();
  }
}

type OneRangeResult =
  | CommitResult
  | { readonly kind: "moved" }
  /** The promise had ended. */
  | { readonly kind: "tooLate" }
  /** Only a commit across ranges can commit below the transaction that was pushed. */
  | { readonly kind: "pushed" };

async function commitInOneRange(
  node: TransactionNode,
  plan: CommitPlan,
  local?: LocalParts,
): Promise<OneRangeResult> {
  const { router, resolver, hlc } = node;
  const { writes, signal, trace } = plan;
  const first = firstWrite(writes);
  const request = commitRequest(node, plan, local);
  // Each attempt checks all writes again, which costs a long commit more than any intents that it need not have met.
  let reach = writes.length > longPlanWrites ? writes.length : writesInReach;
  for (let waits = 0; ; waits++) {
    const sent = await router.execute(first.key, request, { untilSent: signal, trace });
    const answer = sent.kind === "moved" && sent.mayBeDone ? await findEarlier(node, plan) : sent;
    switch (answer.kind) {
      case "committed":
        hlc.forward(answer.timestamp);
        return answer;
      case "keyExists":
      case "conflict":
      case "tooLate":
      case "moved":
        return answer;
      case "intents": {
        const [met] = answer.intents;
        assert(met !== undefined, "no intents in the way");
        if (waits >= waitsMax) {
          const { key, transaction } = met;
          return {
            kind: "conflict",
            key,
            timestamp: undefined,
            other: labelOfWriter(transaction.label, key),
          };
        }
        const waiter = { kind: "writer", holds: undefined } as const;
        let isBy = false;
        const onPushed = () => {
          isBy = true;
        };
        const pushAbove = onlyReads(request, answer) ? { above: hlc.now(), onPushed } : undefined;
        const within = spanBehind(writes, answer, reach);
        reach *= 2;
        await resolver.resolveIntents(answer.intents, waiter, { signal, pushAbove, within });
        if (isBy) return { kind: "pushed" };
        break;
      }
      case "blocked":
        await lockBlocked(
          { ...plan, writes: plan.paged?.find(answer.keys) ?? writes },
          answer.keys,
        );
        break;
      default:
        assert(false, `a commit was answered with ${answer.kind}`);
    }
  }
}

/** The intents that were found, and as many writes behind them, where there may be more intents. */
function spanBehind(
  writes: readonly CommitWrite[],
  { intents }: IntentsResponse,
  reach: number,
): Span | undefined {
  const [first, last] = [intents[0], intents.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  const behind = writes.at(Math.min(lowerBound(writes, last.key) + reach, writes.length - 1));
  const end = behind !== undefined && compareBytes(behind.key, last.key) > 0 ? behind : last;
  return { start: first.key, end: keyAfter(end.key) };
}

/** Whether the span holds all writes and, with `besides` or by itself, all that the commit checks. */
function liesWithin(
  { writes, readSpans, expected }: CommitPlan,
  span: Span,
  besides?: Span,
): boolean {
  const holds = (checked: Span): boolean =>
    containsSpan(span, checked) || (besides !== undefined && containsSpan(besides, checked));
  if (!holdsEnds(writes, (key) => containsKey(span, key))) return false;
  if (!holdsAll({ spans: readSpans, areApart: true }, holds)) return false;
  for (const each of expected) if (!holdsAll(each, holds)) return false;
  return true;
}
