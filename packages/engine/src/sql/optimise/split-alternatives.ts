import { indexesOf, type IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapChildren, someExpression } from "#sql/bind/expression-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { boolType, typeRef } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { indexMatches, useIndex, withNullSearch } from "./choose-index.ts";
import { allOf, alternativesOf, conjunctsOf } from "./conjuncts.ts";
import { hasSubquery, isTooDeepToRepeat } from "./expression-facts.ts";
import { comparisonsOf } from "./implied-bounds.ts";
import { keyParts } from "./key-parts.ts";
import type { IndexMatch } from "./match-index.ts";
import { searchTerms } from "./term-searches.ts";

/** Each further alternative also has to leave out the rows of all before it. */
const scansMax = 64;
/** More alternatives than these are gathered by the index that serves each best. */
const ungatheredMax = 16;
const gatheredMax = 2_000;
/** Subqueries stand in the filters of all scans, and are planned for each. */
export const besideSubqueriesMax = 8;
/** Of more ORs and lists in one filter, the later ones are not tried. */
const choicesMax = 8;
/** How often one split may compare a condition, or an alternative of one, with an index. */
const comparisonsMax = 30_000;

/**
 * `a = 1 OR b = 2`, where each side has an index of its own: one read after the other. A row comes from the first
 * alternative that it satisfies, so none comes twice. Undefined where one side would read the whole table anyway.
 * `takesRanges` is false where the reader may stop early: ranges can be long, and their rows would come in no order.
 * `findsFew` is asked about searches for null.
 */
export function splitAlternatives(
  scan: ScanPlan,
  takesRanges: boolean,
  findsFew: (scan: ScanPlan) => boolean,
): QueryPlan | undefined {
  // No estimate knows how long a range up to the value of a subquery is.
  const mayBeRange = takesRanges && !conjunctsOf(scan.filter).some(hasSubquery);
  return splitByIndexes(scan, (own, matches) => {
    const [match] = matches;
    const byTerms = match?.equalityCount === 0 ? searchTerms(own) : undefined;
    if (byTerms !== undefined) return byTerms;
    return match?.constraint !== undefined && (match.equalityCount > 0 || mayBeRange)
      ? useIndex(own, match)
      : matches
          .flatMap((one) => withNullSearch(own, one) ?? [])
          .map((one) => useIndex(own, one))
          .find(findsFew);
  });
}

/** Gives the scan of one alternative its index; undefined if none will do. */
type Narrow = (scan: ScanPlan, matches: readonly IndexMatch[]) => ScanPlan | undefined;

/** The same with another choice of indexes. */
export function splitByIndexes(scan: ScanPlan, narrow: Narrow): QueryPlan | undefined {
  const written = conjunctsOf(scan.filter);
  const hasSubqueries = written.some(hasSubquery);
  if (hasSubqueries && !written.every(mayShareSubqueries)) return undefined;
  const conditions = hasSubqueries ? written.map(withSharedSubqueries) : written;
  const choices = conditions.flatMap((condition) => {
    const alternatives =
      condition.kind === "or" ? alternativesOf(condition) : forEachItem(condition);
    const countMax = hasSubqueries ? besideSubqueriesMax : gatheredMax;
    const isChoice = alternatives !== undefined && alternatives.length <= countMax;
    return isChoice ? [{ condition, alternatives }] : [];
  });
  if (choices.length === 0) return undefined;
  // The first that serves is taken, and an OR has more to gain than a list.
  choices.sort((one, other) => +(other.condition.kind === "or") - +(one.condition.kind === "or"));
  if (conditions.some(isVolatile)) return undefined;
  const match = boundedMatcher();
  for (const { condition, alternatives } of choices.slice(0, choicesMax)) {
    const others = conditions.filter((one) => one !== condition);
    const branches = branchesOf(scan, alternatives, others, match);
    const scans = branches && scansOf(scan, branches, others, match, narrow);
    if (scans !== undefined) return scans.reduce(append);
  }
  return undefined;
}

function mayShareSubqueries(condition: Expression): boolean {
  const isCorrelated = (one: Expression) => one.kind === "subquery" && one.isCorrelated;
  return !someExpression(condition, isCorrelated) && !isTooDeepToRepeat(condition, 1);
}

/** All scans have to see the same result, or a row could come twice, or not at all. */
function withSharedSubqueries(expression: Expression): Expression {
  const mapped = mapChildren(expression, withSharedSubqueries);
  if (mapped.kind !== "subquery") return mapped;
  return { ...mapped, identity: mapped.identity ?? expression };
}

/** `indexMatches`; undefined once too much has been compared. */
type Matcher = (scan: ScanPlan) => readonly IndexMatch[] | undefined;

function boundedMatcher(): Matcher {
  let comparisonsLeft = comparisonsMax;
  return (scan) => {
    const parts = conjunctsOf(scan.filter).reduce((sum, one) => sum + partCount(one), 0);
    comparisonsLeft -= parts * indexesOf(scan.table).length;
    return comparisonsLeft < 0 ? undefined : indexMatches(scan);
  };
}

function partCount(condition: Expression): number {
  if (condition.kind === "or") return condition.args.length;
  // An item of a list takes far less than a condition does.
  return condition.kind === "in" ? Math.ceil(condition.items.length / 32) : 1;
}

/** `doc @> ANY (ARRAY[a, b])` is `doc @> a OR doc @> b`. So it is with a list that no index takes as it is, as one of another type. */
function forEachItem(condition: Expression): readonly Expression[] | undefined {
  const each = (fn: ScalarFunction, left: Expression, items: readonly Expression[] | undefined) =>
    items?.map((item): Expression => ({
      kind: "call",
      fn,
      args: [left, item],
      syntax: "operator",
      result: boolType,
    }));
  if (condition.kind === "in" && !condition.negated && isFew(condition.items)) {
    return each(condition.equals, condition.arg, condition.items);
  }
  if (condition.kind !== "arrayComparison" || condition.quantifier !== "any") return undefined;
  return each(condition.operator, condition.left, fewItemsOf(condition.array));
}

function isFew({ length }: readonly unknown[]): boolean {
  return length > 0 && length <= ungatheredMax;
}

function fewItemsOf(array: Expression): readonly Expression[] | undefined {
  const result = typeRef(array.result.type.elementOid);
  if (array.kind === "array") {
    const isFlat = array.items.every((item) => item.result.type.oid === result.type.oid);
    return isFlat && isFew(array.items) ? array.items : undefined;
  }
  const items =
    array.kind === "constant" && array.value instanceof SqlArray ? array.value.items : [];
  return isFew(items) ? items.map((value) => ({ kind: "constant", value, result })) : undefined;
}

/** The alternatives, gathered into few conditions. Undefined if those would still be too many. */
function branchesOf(
  scan: ScanPlan,
  alternatives: readonly Expression[],
  others: readonly Expression[],
  match: Matcher,
): readonly Expression[] | undefined {
  if (alternatives.length <= ungatheredMax) return alternatives;
  if (alternatives.length > gatheredMax) return undefined;
  const groups = new Map<IndexDescriptor | Expression, Expression[]>();
  const parts = keyParts(scan);
  // Alternatives that compare the same columns share one search for their index.
  const byShape = new Map<string, IndexDescriptor | undefined>();
  for (const alternative of alternatives) {
    const conditions = conjunctsOf(alternative);
    const shape = comparisonsOf(conditions, parts)
      .map((one) => one.columnId + one.operator)
      .join();
    if (shape === "" || !byShape.has(shape)) {
      const matches = match({ ...scan, filter: allOf([...conditions, ...others]) });
      if (matches === undefined) return undefined;
      const isOwn = ({ answered }: IndexMatch) => conditions.some((one) => answered.has(one));
      byShape.set(shape, matches.find(isOwn)?.index);
    }
    const key = byShape.get(shape) ?? alternative;
    const group = groups.get(key) ?? [];
    group.push(alternative);
    if (groups.set(key, group).size > scansMax) return undefined;
  }
  return [...groups.values()].map((args): Expression =>
    args.length === 1 && args[0] !== undefined ? args[0] : { kind: "or", args, result: boolType },
  );
}

function scansOf(
  scan: ScanPlan,
  args: readonly Expression[],
  others: readonly Expression[],
  match: Matcher,
  narrow: Narrow,
): readonly QueryPlan[] | undefined {
  const scans: QueryPlan[] = [];
  for (const [at, arg] of args.entries()) {
    const filter = allOf([...conjunctsOf(arg), ...others, ...args.slice(0, at).map(isNotTrue)]);
    const own: ScanPlan = { ...scan, filter };
    const matches = match(own);
    const narrowed = matches && narrow(own, matches);
    if (narrowed === undefined) return undefined;
    scans.push(narrowed);
  }
  return scans;
}

/** Null counts as false here: the row may still satisfy another alternative. */
function isNotTrue(arg: Expression): Expression {
  return { kind: "booleanTest", arg, test: "true", negated: true, result: boolType };
}

export function append(left: QueryPlan, right: QueryPlan): QueryPlan {
  return {
    kind: "setOperation",
    operation: "union",
    all: true,
    left,
    right,
    columns: left.columns,
  };
}
