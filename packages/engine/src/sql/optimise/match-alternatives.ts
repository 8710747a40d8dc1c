import type { Steps } from "#base/steps.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { KeyConstraint } from "#sql/bind/query-plan.ts";
import { alternativesOf, conjunctsOf } from "./conjuncts.ts";
import { hasSubquery, onlySlot } from "./expression-facts.ts";
import { comparisonsOf, pagingAlternativesMax } from "./implied-bounds.ts";
import { arrayKeysMax, type KeyComparison } from "./key-comparisons.ts";
import type { KeyParts } from "./key-parts.ts";
import { matchIndex, matchNull, shortListMax, type IndexMatch } from "./match-index.ts";

const stepAlternatives = 128;

/** The filter of a scan, as one index sees it. */
interface Filter {
  readonly conditions: readonly Expression[];
  readonly comparisons: readonly KeyComparison[];
  readonly parts: KeyParts;
  /** An alternative may be a search for null. */
  readonly takesNulls?: boolean;
}

/**
 * `(a = 1 AND b = 2) OR (a = 3 AND b > 4)`, and `(a, b) IN (…)`: one scan over what each alternative leaves of an index. `plain` is what the
 * index does without them. Undefined unless all alternatives of some OR narrow that further.
 */
export function* matchAlternatives(
  plain: IndexMatch,
  filter: Filter,
): Steps<IndexMatch | undefined> {
  const isOpen = plain.equalityCount < plain.index.columnIds.length;
  if (!isOpen || plain.alternatives > shortListMax) return undefined;
  let best: IndexMatch | undefined;
  for (const choice of filter.conditions) {
    if (choice.kind !== "or" || plain.answered.has(choice)) continue;
    const match = yield* matchChoice(choice, plain, filter);
    if (match !== undefined && match.equalityCount > (best?.equalityCount ?? -1)) best = match;
  }
  return best;
}

function* matchChoice(
  choice: Expression,
  plain: IndexMatch,
  { comparisons, parts, takesNulls = false }: Filter,
): Steps<IndexMatch | undefined> {
  const { index } = plain;
  const alternatives = alternativesOf(choice);
  if (alternatives.length > arrayKeysMax) return undefined;
  // A page behind a key of several columns has its bounds already, and is one span.
  const mayBePage =
    plain.hasRange &&
    alternatives.length <= pagingAlternativesMax &&
    onlySlot(choice) === undefined;
  const nextId = index.columnIds[plain.equalityCount];
  const beside = comparisons.filter((one) => one.condition !== choice && mayRepeat(one));
  const answered = new Set([choice, ...beside.map(({ condition }) => condition)]);
  const constraints: KeyConstraint[] = [];
  let equalityCount = index.columnIds.length;
  let searches = 0;
  for (const alternative of alternatives) {
    if (constraints.length % stepAlternatives === stepAlternatives - 1) yield;
    const conditions = conjunctsOf(alternative);
    const own = comparisonsOf(conditions, parts).filter(mayRepeat);
    const byValues = matchIndex(index, [], [...own, ...beside]);
    const match = (takesNulls ? matchNull(byValues, conditions, parts) : undefined) ?? byValues;
    const isNarrower =
      match.equalityCount > plain.equalityCount ||
      (match.equalityCount === plain.equalityCount &&
        (match !== byValues || (!mayBePage && own.some(({ columnId }) => columnId === nextId))));
    searches += match.alternatives;
    if (match.constraint === undefined || !isNarrower || searches > arrayKeysMax) return undefined;
    constraints.push(match.constraint);
    equalityCount = Math.min(equalityCount, match.equalityCount);
    const isExact = conditions.every((one) => match.answered.has(one));
    for (const one of answered) {
      if (one === choice ? !isExact : !match.answered.has(one)) answered.delete(one);
    }
  }
  const points = asPoints(constraints, equalityCount);
  // Spans of several lengths would have to be looked for in each bucket.
  if (points === undefined && index.hashBuckets !== undefined) return undefined;
  return {
    index,
    constraint: points ? { equalities: [], points } : { equalities: [], alternatives: constraints },
    equalityCount,
    hasRange: equalityCount === plain.equalityCount,
    isUnique: index.unique && points !== undefined && equalityCount === index.columnIds.length,
    alternatives: searches,
    isLooseChoice: !answered.has(choice) && alternatives.length <= shortListMax,
    answered,
  };
}

/** Its values may stand in several alternatives, and in the filter too. A subquery would run for each. */
function mayRepeat({ values }: KeyComparison): boolean {
  return values.every((value) => value.kind === "constant" || !hasSubquery(value));
}

/** Undefined unless they all give the same columns their values, and say no more. */
function asPoints(constraints: readonly KeyConstraint[], width: number): KeyConstraint["points"] {
  const all: (readonly Expression[])[] = [];
  for (const {
    equalities,
    points = [equalities],
    lower,
    upper,
    further,
    anyOf,
    isNull,
  } of constraints) {
    const saysMore = (lower ?? upper ?? further ?? anyOf ?? isNull) !== undefined;
    if (saysMore || points[0]?.length !== width) return undefined;
    for (const point of points) all.push(point);
  }
  return all;
}
