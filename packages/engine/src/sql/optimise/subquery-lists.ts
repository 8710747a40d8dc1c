/*
 * `owner = 7 OR team IN (SELECT …)` is no join, and as it stands no index serves it. With the subquery's few values in an array,
 * each alternative can search an index of its own.
 */

import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { outputColumn, typeRef } from "#sql/bind/type-ref.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { findEquality } from "#sql/types/functions-comparison.ts";
import { getType, isTrueArrayType } from "#sql/types/type.ts";
import { chooseScan, costOfScans, fullDemand } from "./choose-scan.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { correlatedRows, isMovable } from "./correlated-rows.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, hasSubquery, readsOnly } from "./expression-facts.ts";
import { manyRowsMin, readCost } from "./read-cost.ts";
import { arrayLengthGuess } from "./selectivity.ts";
import { besideSubqueriesMax } from "./split-alternatives.ts";

/** `sought = value` for one of the rows. */
interface Membership {
  /** Over the row of the condition. */
  readonly sought: Expression;
  readonly equals: ScalarFunction;
  /** They do not depend on that row. */
  readonly rows: QueryPlan;
  /** Over each of these. */
  readonly value: Expression;
}

/** Writes IN and EXISTS among the alternatives of an OR as `= ANY (ARRAY(…))`, where indexes then find the rows for far less than a pass. */
export function subqueriesAsLists(plan: QueryPlan, estimator: RowEstimator): QueryPlan {
  const mapped = mapInputs(plan, (input) => subqueriesAsLists(input, estimator));
  if (mapped.kind !== "filter") return mapped;
  const conditions = conjunctsOf(mapped.condition);
  const choice = conditions.find(isChoiceOfSubqueries);
  const listed = choice && withLists(choice.args, mapped.input, estimator);
  if (choice === undefined || listed === undefined) return mapped;
  const condition = allOf(conditions.map((one) => (one === choice ? listed : one)));
  return { ...mapped, condition: condition ?? listed };
}

function isChoiceOfSubqueries(one: Expression): one is Expression & { readonly kind: "or" } {
  return (
    one.kind === "or" &&
    one.args.length <= besideSubqueriesMax &&
    one.args.some((arg) => conjunctsOf(arg).some(({ kind }) => kind === "subquery"))
  );
}

/** Only whether the result is true counts: where EXISTS is false, `= ANY` may be null. */
function withLists(
  alternatives: readonly Expression[],
  input: QueryPlan,
  estimator: RowEstimator,
): Expression | undefined {
  const sources: QueryPlan[] = [];
  const asList = (condition: Expression): Expression => {
    const membership = condition.kind === "subquery" ? membershipOf(condition) : undefined;
    const test = membership && arrayTest(membership, condition);
    if (membership !== undefined && test !== undefined) sources.push(membership.rows);
    return test ?? condition;
  };
  const args = alternatives.map((arg) => allOf(conjunctsOf(arg).map(asList)) ?? arg);
  const [first] = args;
  if (first === undefined || sources.length === 0) return undefined;
  const choice: Expression = { kind: "or", args, result: first.result };
  const scan = scanUnder(choice, input);
  const whole = scan && readCost(scan, estimator);
  if (scan === undefined || whole === undefined || whole.rows < manyRowsMin) return undefined;
  const searching = costOfScans(chooseScan(scan, estimator, fullDemand), estimator);
  // The searches are costed for arrays of a usual length.
  const length = Math.max(arrayLengthGuess, ...sources.map((rows) => estimator.rows(rows)));
  const cost = ((searching?.cost ?? Infinity) * length) / arrayLengthGuess;
  return cost < whole.cost / 2 ? choice : undefined;
}

function membershipOf({
  mode,
  plan,
  operands,
  test,
  isCorrelated,
}: Subquery): Membership | undefined {
  if (mode === "exists") {
    const found =
      plan.kind === "project" && isMovable(plan) ? correlatedRows(plan.input) : undefined;
    const [key, another] = found?.keys ?? [];
    if (found === undefined || key === undefined || another !== undefined) return undefined;
    const { outer: sought, inner: value } = key;
    const equals = findEquality(sought.result.type.oid, value.result.type.oid);
    return equals && { sought, equals, rows: found.input, value };
  }
  if (mode !== "any" || isCorrelated || operands.length !== 1) return undefined;
  if (test?.kind !== "call" || test.fn.name !== "=" || isVolatilePlan(plan)) return undefined;
  const [left, right] = test.args;
  if (left === undefined || right === undefined) return undefined;
  const value = mapColumns(right, ({ expression }) => ({ ...expression, slot: 0 }));
  return { sought: mapColumns(left, () => operands[0]), equals: test.fn, rows: plan, value };
}

function arrayTest(
  { sought, equals, rows, value }: Membership,
  { result }: Expression,
): Expression | undefined {
  const { oid, category } = value.result.type;
  const { arrayOid } = getType(oid);
  if (arrayOid === 0 || isTrueArrayType(oid) || category === "C" || category === "P")
    return undefined;
  if (isVolatile(sought) || hasSubquery(sought) || failsOften(value)) return undefined;
  const columns = [outputColumn(value.result, "value")];
  const array: Subquery = {
    kind: "subquery",
    mode: "array",
    plan: { kind: "project", input: rows, expressions: [value], columns },
    isCorrelated: false,
    operands: [],
    test: undefined,
    result: typeRef(arrayOid),
  };
  return {
    kind: "arrayComparison",
    left: sought,
    array,
    operator: equals,
    quantifier: "any",
    result,
  };
}

/** The scan that a condition over the plan's row will go down to, with that as its only one. */
function scanUnder(condition: Expression, plan: QueryPlan): ScanPlan | undefined {
  switch (plan.kind) {
    case "scan":
      return { ...plan, filter: condition };
    case "filter":
      return scanUnder(condition, plan.input);
    case "project": {
      const { expressions } = plan;
      if (!readsOnly(condition, (slot) => expressions[slot]?.kind === "column")) return undefined;
      return scanUnder(
        mapColumns(condition, ({ slot }) => expressions[slot]),
        plan.input,
      );
    }
    case "join": {
      const width = plan.left.columns.length;
      if (plan.type === "right" || plan.type === "full") return undefined;
      if (readsOnly(condition, (slot) => slot < width)) return scanUnder(condition, plan.left);
      if (plan.type !== "inner" || !readsOnly(condition, (slot) => slot >= width)) return undefined;
      const overRight = mapColumns(condition, ({ slot, expression }) =>
        expression.kind === "column" ? { ...expression, slot: slot - width } : undefined,
      );
      return scanUnder(overRight, plan.right);
    }
    default:
      return undefined;
  }
}
