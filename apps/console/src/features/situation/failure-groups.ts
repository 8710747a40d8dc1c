import { censusOf, countIn, rangeCountOf, type ClusterView } from "../../cluster/view.ts";

interface FailureGroup {
  readonly left: number | undefined;
  readonly count: number;
  readonly isAtLeast: boolean;
}

/** Worst first; what is unknown comes before what is well. A node of an earlier release only counts the ranges that it does not list: those are taken for well if a listed one is. */
export function groupsOf(
  view: Pick<ClusterView, "ranges" | "totals" | "unlisted">,
): FailureGroup[] {
  const counts = new Map<number | undefined, number>();
  const census = censusOf(view);
  for (const { failuresLeft, count } of census) {
    counts.set(failuresLeft, (counts.get(failuresLeft) ?? 0) + count);
  }
  const isUnknown = counts.has(undefined);
  const untold = rangeCountOf(view) - countIn(census);
  const groups = [...counts]
    .map(([left, count]) => ({ left, count, isAtLeast: false }))
    .sort((a, b) => (a.left ?? -0.5) - (b.left ?? -0.5));
  if (untold === 0) return groups;
  if (isUnknown) return [{ left: undefined, count: rangeCountOf(view), isAtLeast: false }];
  const well = groups.filter(({ left }) => (left ?? 0) >= 1);
  // The list may have been cut among those that are in danger.
  if (well.length === 0) return [...groups, { left: undefined, count: untold, isAtLeast: false }];
  const count = untold + well.reduce((sum, group) => sum + group.count, 0);
  return [
    ...groups.filter(({ left }) => (left ?? 0) < 1),
    {
      left: Math.min(...well.map(({ left }) => left ?? 1)),
      count,
      isAtLeast: true,
    },
  ];
}
