import type { Expression } from "#sql/bind/expression.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, SetOperationPlan } from "#sql/bind/query-plan.ts";
import { boolType } from "#sql/bind/type-ref.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { findEquality } from "#sql/types/functions-comparison.ts";
import { allOf } from "./conjuncts.ts";
import { readsLargeTable } from "./driven-joins.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { isColumnNeverNull } from "./never-null.ts";

/** Whole rows are compared as fast by the set operation itself. */
const columnsMax = 4;

/**
 * `SELECT unnest($1) EXCEPT SELECT id FROM users` asks which of a few keys are missing. As an anti join, or a semi join for
 * INTERSECT, it can look them up.
 */
export function setOperationsAsJoins(plan: QueryPlan, estimator: RowEstimator): QueryPlan {
  const mapped = mapInputs(plan, (input) => setOperationsAsJoins(input, estimator));
  if (mapped.kind !== "setOperation" || mapped.operation === "union" || mapped.all) return mapped;
  const { operation, left, right, columns } = mapped;
  const condition = columns.length <= columnsMax ? equalRows(mapped) : undefined;
  if (condition === undefined || !readsLargeTable(right, estimator) || isVolatilePlan(right)) {
    return mapped;
  }
  const input: QueryPlan = {
    kind: "join",
    type: operation === "except" ? "anti" : "semi",
    left,
    right,
    condition,
    isLateral: false,
    algorithm: "nestedLoop",
    keys: [],
    columns: left.columns,
  };
  return { kind: "distinct", input, on: undefined, columns };
}

/** Undefined where a column may be null on both sides: a set operation takes nulls for equal, and `=` does not. */
function equalRows({ left, right }: SetOperationPlan): Expression | undefined {
  const equalities: Expression[] = [];
  for (const [slot, column] of left.columns.entries()) {
    const other = right.columns[slot];
    const fn = other && findEquality(column.type.oid, other.type.oid);
    if (other === undefined || fn === undefined) return undefined;
    if (!isColumnNeverNull(left, slot) && !isColumnNeverNull(right, slot)) return undefined;
    const args = [slotOf(column, slot), slotOf(other, left.columns.length + slot)];
    equalities.push({ kind: "call", fn, args, syntax: "operator", result: boolType });
  }
  return allOf(equalities);
}
