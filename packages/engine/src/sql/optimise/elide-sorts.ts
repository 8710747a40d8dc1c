import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, LimitPlan, ProjectPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { givesRowsEarly, windowOrder } from "#sql/bind/window-reach.ts";
import { hasSubquery } from "./expression-facts.ts";
import { orderedScan } from "./index-order.ts";
import { rowsTaken } from "./row-counts.ts";

/**
 * Removes sorts whose order an index already gives. Tells the remaining sorts how many rows are needed, and
 * scans under a limit where to stop.
 */
export function elideSorts(plan: QueryPlan): QueryPlan {
  if (plan.kind === "limit") return elideUnderLimit(plan);
  if (plan.kind === "sort") {
    const ordered = provideOrder(plan.input, plan.keys, false);
    if (ordered !== undefined) return elideSorts(ordered);
  }
  if (plan.kind === "window" && plan.presortedCount === undefined) {
    const keys = windowOrder(plan);
    const ordered = keys.length > 0 ? provideOrder(plan.input, keys, false) : undefined;
    if (ordered !== undefined) {
      return { ...plan, input: elideSorts(ordered), presortedCount: keys.length };
    }
  }
  return mapInputs(plan, elideSorts);
}

/** What a LIMIT takes of the rows below it. */
interface Taken {
  readonly isLimited: boolean;
  /** Undefined: all of them, or an unknown number. */
  readonly count: Expression | undefined;
  /** It may take more: it has WITH TIES, or SKIP LOCKED lies between. */
  readonly mayTakeMore: boolean;
}

function elideUnderLimit(limit: LimitPlan): QueryPlan {
  const taken = {
    isLimited: limit.limit !== undefined,
    count: rowsTaken({ ...limit, tieKeys: undefined }),
    mayTakeMore: limit.tieKeys !== undefined,
  };
  return { ...limit, input: withTies(elideForFirstRows(limit.input, taken), limit, taken) };
}

/** The input of a limit WITH TIES, whose sort is told of it. */
function withTies(plan: QueryPlan, limit: LimitPlan, taken: Taken): QueryPlan {
  if (limit.tieKeys === undefined) return plan;
  if (plan.kind === "project") return { ...plan, input: withTies(plan.input, limit, taken) };
  const isOwn = plan.kind === "sort" && plan.keys.length === limit.tieKeys.length;
  if (!isOwn || (plan.presortedCount ?? plan.limitHint) !== undefined) return plan;
  return { ...plan, limitHint: taken.count, keepsTies: true };
}

function elideForFirstRows(plan: QueryPlan, taken: Taken): QueryPlan {
  if (plan.kind === "sort") return sortUnderLimit(plan, taken);
  if (plan.kind === "lockRows") {
    const mayTakeMore = taken.mayTakeMore || plan.locks.some(({ conflict }) => conflict === "skip");
    return { ...plan, input: elideForFirstRows(plan.input, { ...taken, mayTakeMore }) };
  }
  // A projection gives as many rows as it gets.
  if (plan.kind === "project" && (plan.input.kind === "sort" || plan.input.kind === "lockRows")) {
    return { ...plan, input: elideForFirstRows(plan.input, taken) };
  }
  const input = elideSorts(plan);
  return taken.count === undefined ? input : hintScan(input, taken.count);
}

function sortUnderLimit(
  sort: QueryPlan & { readonly kind: "sort" },
  { isLimited, count, mayTakeMore }: Taken,
): QueryPlan {
  const ordered = provideOrder(sort.input, sort.keys, isLimited);
  if (ordered === undefined) {
    const input = elideSorts(sort.input);
    const stopsEarly = sort.presortedCount !== undefined && count !== undefined;
    const limitHint = mayTakeMore ? undefined : count;
    return { ...sort, input: stopsEarly ? hintScan(input, count) : input, limitHint };
  }
  const inner = elideSorts(ordered);
  return count === undefined ? inner : hintScan(inner, count);
}

/** Passes the limit to a scan through nodes that seldom drop rows. */
function hintScan(plan: QueryPlan, count: Expression): QueryPlan {
  if (
    plan.kind === "project" ||
    (plan.kind === "aggregate" && plan.presortedGroup !== undefined) ||
    (plan.kind === "window" && plan.presortedCount !== undefined && givesRowsEarly(plan))
  ) {
    return { ...plan, input: hintScan(plan.input, count) };
  }
  if (plan.kind === "join" && (plan.algorithm === "lookup" || probesRowByRow(plan))) {
    return { ...plan, left: hintScan(plan.left, count) };
  }
  return plan.kind === "scan" ? { ...plan, limitHint: count } : plan;
}

/** A hash join whose left rows come from a secondary index. Those of a whole table would lose their columns by a hint. */
function probesRowByRow({ algorithm, keepsOrder, left }: JoinPlan): boolean {
  if (algorithm !== "hash" || keepsOrder !== true) return false;
  const input = left.kind === "project" ? left.input : left;
  if (input.kind === "join") return input.algorithm === "lookup" || probesRowByRow(input);
  return input.kind === "scan" && input.indexId !== input.table.primaryIndex.id;
}

/**
 * The plan giving its rows in this order without sorting, or undefined. `isLimited`: only the
 * first rows will be read, which makes an index worth its second reads.
 */
export function provideOrder(
  plan: QueryPlan,
  keys: readonly SortKey[],
  isLimited: boolean,
): QueryPlan | undefined {
  if (keys.length === 0) return plan;
  switch (plan.kind) {
    case "scan":
      return orderedScan(plan, keys, isLimited);
    case "filter": {
      const input = provideOrder(plan.input, keys, isLimited);
      return input === undefined ? undefined : { ...plan, input };
    }
    case "project": {
      const below = keysBelow(plan, keys);
      const input = below && provideOrder(plan.input, below, isLimited);
      return input === undefined ? undefined : { ...plan, input };
    }
    case "join": {
      if (plan.type === "right" || plan.type === "full") return undefined;
      const width = plan.left.columns.length;
      const isLeft = keys.every(
        ({ expression }) => expression.kind === "column" && expression.slot < width,
      );
      const left = isLeft ? provideOrder(plan.left, keys, isLimited) : undefined;
      return left === undefined ? undefined : { ...plan, left, keepsOrder: true };
    }
    case "limit": {
      const given = plan.input.kind === "sort" ? plan.input.keys : [];
      return keys.every((key, at) => isSameKey(key, given[at])) ? plan : undefined;
    }
    case "window": {
      const given = windowOrder(plan);
      return keys.every((key, at) => isSameKey(key, given[at])) ? plan : undefined;
    }
    default:
      return undefined;
  }
}

export function isSameKey(key: SortKey, other: SortKey | undefined): boolean {
  return (
    key.descending === other?.descending &&
    key.nullsFirst === other.nullsFirst &&
    sameExpression(key.expression, other.expression) &&
    !isVolatile(key.expression)
  );
}

/** Keys over a projection's row as keys over its input; undefined if one of them is not to be computed twice. */
export function keysBelow(
  plan: Pick<ProjectPlan, "expressions">,
  keys: readonly SortKey[],
): readonly SortKey[] | undefined {
  const below: SortKey[] = [];
  for (const key of keys) {
    const { expression } = key;
    const source = expression.kind === "column" ? plan.expressions[expression.slot] : undefined;
    if (source === undefined || isVolatile(source) || hasSubquery(source)) return undefined;
    below.push({ ...key, expression: source });
  }
  return below;
}
