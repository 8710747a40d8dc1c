import { allSteps, type Steps } from "#base/steps.ts";
import { tieBreakerIds } from "#catalog/covered-columns.ts";
import { indexesOf, type IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { answersAlone } from "#sql/bind/pinned-columns.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { comparisonsOf } from "./implied-bounds.ts";
import { hasAllRows, hasFewRows } from "./index-conditions.ts";
import { isNoList, type KeyComparison } from "./key-comparisons.ts";
import { keyParts } from "./key-parts.ts";
import { matchAlternatives } from "./match-alternatives.ts";
import { isOrdered, matchIndex, matchNull, type IndexMatch } from "./match-index.ts";
import { isFixed } from "./row-counts.ts";
import { searchTerms } from "./term-searches.ts";
import { patternTest, type PatternTest } from "./text-prefixes.ts";

const longChoiceMin = 256;

/** Reads the scan through the index that its conditions narrow most, given its `indexMatches`. */
export function chooseIndex(scan: ScanPlan, [best]: readonly IndexMatch[]): ScanPlan {
  if (best === undefined) return scan;
  const found = best.equalityCount === 0 ? searchTerms(scan) : undefined;
  if (found !== undefined) return found;
  return best.constraint === undefined && !hasFewRows(scan.table, best.index)
    ? scan
    : useIndex(scan, best);
}

/**
 * The indexes of the scan's table, the most useful first. Without GIN indexes, which have no order. Without `takesLists`, IN, ANY
 * and OR stay in the filter, so that each match is one search.
 */
export function indexMatches(scan: ScanPlan, { takesLists = true } = {}): readonly IndexMatch[] {
  const ahead = takesLists && scan.filter !== undefined ? matchedAhead.get(scan.filter) : undefined;
  const isSameScan = ahead?.scan.table === scan.table && ahead.scan.columnIds === scan.columnIds;
  return isSameScan ? ahead.matches : allSteps(matchInSteps(scan, takesLists));
}

/** By the filters of their scans. */
const matchedAhead = new WeakMap<
  Expression,
  { readonly scan: ScanPlan; readonly matches: readonly IndexMatch[] }
>();

/** Has the scan's `indexMatches` ready for whoever cannot pause. */
export function* matchAhead(scan: ScanPlan): Steps<void> {
  if (scan.filter === undefined) return;
  matchedAhead.set(scan.filter, { scan, matches: yield* matchInSteps(scan, true) });
}

export function hasLongChoice({ filter }: ScanPlan): boolean {
  return conjunctsOf(filter).some((one) => one.kind === "or" && one.args.length > longChoiceMin);
}

function* matchInSteps(scan: ScanPlan, takesLists: boolean): Steps<readonly IndexMatch[]> {
  const conditions = conjunctsOf(scan.filter);
  const comparisonsFor = (index?: IndexDescriptor): readonly KeyComparison[] =>
    comparisonsOf(conditions, keyParts(scan, index)).filter((one) => takesLists || isNoList(one));
  const ofColumns = comparisonsFor();
  const hasChoice = takesLists && conditions.some(isChoice);
  const matches: IndexMatch[] = [];
  for (const index of indexesOf(scan.table)) {
    if (index.method === "gin" || !hasAllRows(scan, index)) continue;
    const comparisons = index.expressions === undefined ? ofColumns : comparisonsFor(index);
    // The keys of a unique index end with its own columns.
    const tieIds = index.unique ? [] : tieBreakerIds(scan.table, index);
    const plain = matchIndex(index, tieIds, comparisons);
    const filter = hasChoice && { conditions, comparisons, parts: keyParts(scan, index) };
    matches.push((filter && (yield* matchAlternatives(plain, filter))) || plain);
  }
  if (matches.length < 2) return matches;
  return matches
    .map((match) => ({ match, rank: rank(scan, match) }))
    .sort((one, other) => other.rank - one.rank)
    .map(({ match }) => match);
}

function isChoice({ kind }: Expression): boolean {
  return kind === "or";
}

export function useIndex(scan: ScanPlan, match: IndexMatch): ScanPlan {
  return {
    ...scan,
    indexId: match.index.id,
    constraint: match.constraint,
    mergedFrom: undefined,
    skipping: undefined,
    filter: allOf(conjunctsOf(scan.filter).filter((condition) => !match.answered.has(condition))),
  };
}

/**
 * The match, narrowed by a search for null in the next column of its index; undefined if no condition asks for that, alone or as an
 * alternative. Only statistics can speak for it: `deleted_at IS NULL` holds for nearly all rows.
 */
export function withNullSearch(scan: ScanPlan, match: IndexMatch): IndexMatch | undefined {
  const conditions = conjunctsOf(scan.filter);
  const parts = keyParts(scan, match.index);
  const alone = matchNull(match, conditions, parts);
  if (alone !== undefined || !conditions.some(mayWantNull)) return alone;
  const comparisons = comparisonsOf(
    conditions.filter((one) => !mayWantNull(one)),
    parts,
  );
  return allSteps(matchAlternatives(match, { conditions, comparisons, parts, takesNulls: true }));
}

function mayWantNull(condition: Expression): boolean {
  const hasTest = (one: Expression): boolean =>
    one.kind === "and" || one.kind === "or" ? one.args.some(hasTest) : one.kind === "nullTest";
  return condition.kind === "or" && condition.args.length <= longChoiceMin && hasTest(condition);
}

/** The tests with patterns that are still to come, of a text that is the next part of the keys of some index. */
export function openPatterns(scan: ScanPlan): readonly PatternTest[] {
  const tests = conjunctsOf(scan.filter)
    .flatMap((one) => (one.kind === "or" ? one.args : [one]))
    .flatMap((one) => (one.kind === "call" ? (patternTest(one) ?? []) : []))
    .filter(
      ({ pattern, hasPrefix }) => !hasPrefix && pattern.kind !== "constant" && isFixed(pattern),
    );
  if (tests.length === 0) return tests;
  const matches = indexMatches(scan);
  return tests.filter(({ text }) =>
    matches.some(({ index, equalityCount }) => {
      const id = keyParts(scan, index).idOf(text);
      return id !== undefined && id === index.columnIds[equalityCount] && isOrdered(index);
    }),
  );
}

/** Higher is better. A secondary index costs a second read per row, so it must earn it. */
function rank(scan: ScanPlan, match: IndexMatch): number {
  const isPrimary = match.index.id === scan.table.primaryIndex.id;
  return (
    (match.isUnique ? 1000 : 0) +
    match.equalityCount * 10 +
    (match.hasRange ? 5 : 0) +
    (hasFewRows(scan.table, match.index) ? 3 : 0) +
    (answersAlone(scan.table, match.index, scan.columnIds) ? 2 : 0) +
    (isPrimary ? 1 : 0)
  );
}
