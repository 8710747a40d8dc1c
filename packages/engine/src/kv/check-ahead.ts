import type { Span } from "#base/ids.ts";
import { tableIdOf } from "#base/keys.ts";
import type { Expectation } from "#range/range-requests.ts";
import type { CommitPlan, Conflict, TransactionNode } from "./commit-plan.ts";
import { refreshBasis, type RefreshOptions } from "./refresh.ts";
import { sortedSpans } from "./span-set.ts";

/** Fewer keys are checked in a few milliseconds anyway. */
const keysMin = 4_096;

/**
 * Checks the many keys that a commit has read or locked up to the present, before it lays the intents that everybody waits for. Mostly nothing is
 * written among them in the moment that is left, and one look at the spans around them shows that.
 */
export async function checkAhead(
  node: TransactionNode,
  plan: CommitPlan,
  holds: RefreshOptions["holds"],
): Promise<CommitPlan | Conflict> {
  const all = [...plan.expected, ...readsByTable(plan)];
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

function readsByTable({ readTimestamp: since, readSpans }: CommitPlan): readonly Expectation[] {
  if (since === undefined) return [];
  const byTable = new Map<number | undefined, Span[]>();
  for (const span of readSpans) {
    const tableId = tableIdOf(span.start);
    if (byTable.get(tableId)?.push(span) === undefined) byTable.set(tableId, [span]);
  }
  return [...byTable.values()].map((spans) => ({
    since,
    spans,
    onlyRemovals: false,
    areApart: true,
  }));
}

/** Undefined unless they begin in one table. */
function spanAround({ spans, areApart }: Expectation): Span | undefined {
  const [first, last] = [spans[0], spans.at(-1)];
  if (areApart !== true || first === undefined || last === undefined) return undefined;
  const tableId = tableIdOf(first.start);
  const isOfOne = tableId !== undefined && tableId === tableIdOf(last.start);
  return isOfOne ? { start: first.start, end: last.end } : undefined;
}
