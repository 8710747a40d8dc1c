import { rangeCountOf, type ClusterView } from "../../cluster/view.ts";

interface FailureGroup {
  readonly left: number | undefined;
  readonly count: number;
  readonly isAtLeast: boolean;
}

/** Worst first; what is unknown comes before what is well. Ranges that are not listed are only counted, and taken for well if a listed one is. */
export function groupsOf(view: Pick<ClusterView, "ranges" | "totals">): FailureGroup[] {
  const counts = new Map<number | undefined, number>();
  for (const { failuresLeft } of view.ranges) {
    counts.set(failuresLeft, (counts.get(failuresLeft) ?? 0) + 1);
  }
  const isUnknown = counts.has(undefined);
  const unlisted = rangeCountOf(view) - view.ranges.length;
  const groups = [...counts]
    .map(([left, count]) => ({ left, count, isAtLeast: false }))
    .sort((a, b) => (a.left ?? -0.5) - (b.left ?? -0.5));
  if (unlisted === 0) return groups;
  if (isUnknown) return [{ left: undefined, count: rangeCountOf(view), isAtLeast: false }];
  const well = groups.filter(({ left }) => (left ?? 0) >= 1);
  // The list may have been cut among those that are in danger.
  if (well.length === 0) return [...groups, { left: undefined, count: unlisted, isAtLeast: false }];
  const count = unlisted + well.reduce((sum, group) => sum + group.count, 0);
  return [
    ...groups.filter(({ left }) => (left ?? 0) < 1),
    {
      left: Math.min(...well.map(({ left }) => left ?? 1)),
      count,
      isAtLeast: true,
    },
  ];
}
