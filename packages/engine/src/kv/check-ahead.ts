import type { Span } from "#base/ids.ts";
import { tableIdOf } from "#base/keys.ts";
import type { Expectation } from "#range/range-requests.ts";
import type { CommitPlan, Conflict, TransactionNode } from "./commit-plan.ts";
import { refreshBasis, type RefreshOptions } from "./refresh.ts";
import { sortedSpans } from "./span-set.ts";

/** Fewer keys are checked in a few milliseconds anyway. */
const keysMin = 4_096;
/** Others get their turn between the checks of some such slices. */
const sliceSpans = 1_000;

/**
 * Checks the many keys that a commit has read or locked up to the present, before it lays the intents that everybody waits for. Mostly nothing is
 * written among them in the moment that is left, and one look at the spans around them shows that.
 */
export async function checkAhead(
  node: TransactionNode,
  plan: CommitPlan,
  holds: RefreshOptions["holds"],
): Promise<CommitPlan | Conflict> {
  const all = [...plan.expected, ...slicesOfReads(plan)];
  const early = all.filter((each) => spanAround(each) !== undefined);
  if (early.reduce((count, { spans }) => count + spans.length, 0) < keysMin) return plan;
  const since = node.hlc.now();
  const basis = { readTimestamp: undefined, readSpans: [], expected: early, guard: undefined };
  const { label, signal } = plan;
  const change = await refreshBasis(node, basis, { to: since, holds, label, signal });
  if (change !== undefined) return change;
  const around = early.flatMap((each) => spanAround(each) ?? []);
  return {
    ...plan,
    readSpans: [],
    expected: all.filter((each) => spanAround(each) === undefined),
    checkedAhead: {
      around: { since, spans: sortedSpans(around), onlyRemovals: false },
      expected: early.map((each) => ({ ...each, since })),
    },
  };
}

/** Each has spans of one table. */
function slicesOfReads({ readTimestamp: since, readSpans }: CommitPlan): readonly Expectation[] {
  if (since === undefined) return [];
  const slices: Span[][] = [];
  let tableId: number | undefined;
  for (const span of readSpans) {
    const [last, next] = [slices.at(-1), tableIdOf(span.start)];
    if (last !== undefined && next === tableId && last.length < sliceSpans) last.push(span);
    else slices.push([span]);
    tableId = next;
  }
  return slices.map((spans) => ({ since, spans, onlyRemovals: false, areApart: true }));
}

/** Undefined unless they begin in one table. */
function spanAround({ spans, areApart }: Expectation): Span | undefined {
  const [first, last] = [spans[0], spans.at(-1)];
  if (areApart !== true || first === undefined || last === undefined) return undefined;
  const tableId = tableIdOf(first.start);
  const isOfOne = tableId !== undefined && tableId === tableIdOf(last.start);
  return isOfOne ? { start: first.start, end: last.end } : undefined;
}
