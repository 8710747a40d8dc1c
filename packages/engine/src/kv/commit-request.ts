import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import { addMs, isBefore, zeroTimestamp } from "#base/hlc.ts";
import { clockOffsetMsMax, type HlcClock } from "#range/hlc-clock.ts";
import { commitTagBytes, type CommitRequest, type CommitWrite } from "#range/range-requests.ts";
import type { IntentsResponse } from "#range/range-responses.ts";
import type { CommitPlan, CommitResult, TransactionNode } from "./commit-plan.ts";
import type { CommitFence } from "./lock-options.ts";
import { isMoved, partsOfKeys } from "./over-ranges.ts";
import { outcomeUnknown } from "./router.ts";
import { lowerBound } from "./sorted-writes.ts";

/** What only a leaseholder on this node can be given. */
export type LocalParts = Pick<CommitRequest, "mayCommitAt" | "dependencies">;

/**
 * Finds the outcome of an unanswered commit whose range has since been split. The repeated commit has a
 * deadline that rules out executing it, so it only looks for the earlier one. A part of its writes is enough
 * for that.
 */
export async function findEarlier(
  node: TransactionNode,
  plan: CommitPlan,
): Promise<CommitResult | { readonly kind: "moved" }> {
  const { router } = node;
  for (;;) {
    const [part] = await partsOfKeys(router, plan.writes, ({ key }) => key);
    assert(part !== undefined, "a commit without writes");
    const inquiry: CommitRequest = {
      ...commitRequest(node, plan),
      readSpans: [],
      expected: [],
      writes: part.items,
      paged: undefined,
      held: undefined,
      isRepeated: true,
      notAfter: zeroTimestamp,
    };
    const { signal } = plan;
    const answer = await router
      .execute(firstWrite(part.items).key, inquiry, { untilSent: signal })
      .catch(() => {
        throw outcomeUnknown();
      });
    if (isMoved(answer)) continue;
    switch (answer.kind) {
      case "committed":
      case "keyExists":
      case "conflict":
        return answer;
      case "tooLate":
      case "intents":
      case "blocked":
        // It did not take place, and can no longer.
        return { kind: "moved" };
      default:
        throw outcomeUnknown();
    }
  }
}

export function commitRequest(
  { hlc }: TransactionNode,
  plan: CommitPlan,
  local?: LocalParts,
): CommitRequest {
  const request = unfencedRequest(plan, local);
  return plan.fence === undefined ? request : fenced(request, plan.fence, hlc);
}

/** Whoever acts after the fence's end does so at a later timestamp than this request can get, by whatever clock. */
function fenced(request: CommitRequest, { leftMs }: CommitFence, hlc: HlcClock): CommitRequest {
  const until = addMs(hlc.present, Math.floor(leftMs) - clockOffsetMsMax);
  const { notAfter, mayCommitAt } = request;
  return {
    ...request,
    notAfter: notAfter !== undefined && isBefore(notAfter, until) ? notAfter : until,
    mayCommitAt:
      mayCommitAt && ((timestamp) => !isBefore(until, timestamp) && mayCommitAt(timestamp)),
  };
}

function unfencedRequest(plan: CommitPlan, local: LocalParts | undefined): CommitRequest {
  return {
    kind: "commit",
    tag: plan.id.subarray(0, commitTagBytes),
    startTimestamp: plan.startTimestamp,
    readTimestamp: plan.readTimestamp,
    readSpans: plan.readSpans,
    expected: plan.expected,
    writes: plan.writes,
    deadline: plan.startTimestamp,
    isRepeated: false,
    label: plan.label,
    notAfter: local === undefined ? plan.guard?.until : zeroTimestamp,
    mayCommitAt: local?.mayCommitAt,
    dependencies: local?.dependencies,
    paged: plan.paged,
    held: plan.held,
    restsOnGuess: plan.restsOnGuess,
  };
}

/**
 * Whether all intents in the way are on keys that the transaction only read. A single request cannot commit
 * below a running bulk insert; a commit across ranges can.
 */
export function onlyReads(
  { writes, paged }: Pick<CommitRequest, "writes" | "paged">,
  { intents }: IntentsResponse,
): boolean {
  return !intents.some(({ key }) => {
    if (paged !== undefined) return paged.has(key);
    const write = writes[lowerBound(writes, key)];
    return write !== undefined && compareBytes(write.key, key) === 0;
  });
}

export function firstWrite(writes: readonly CommitWrite[]): CommitWrite {
  const first = writes[0];
  assert(first !== undefined, "a commit without writes");
  return first;
}
