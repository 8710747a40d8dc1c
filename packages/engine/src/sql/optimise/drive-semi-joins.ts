import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, OutputColumn, QueryPlan } from "#sql/bind/query-plan.ts";
import { outputColumn, typeOfColumn } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { isMadeWhole } from "./carry-conditions.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { readsLargeTable } from "./driven-joins.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, readsAny } from "./expression-facts.ts";
import { joinKey } from "./join-keys.ts";
import { cost, manyRowsMin } from "./read-cost.ts";

/**
 * `id IN (SELECT …)` as a semi join goes through all rows of its table. Where the subquery gives far fewer, this makes it an
 * inner join with the subquery's distinct keys, which may then come first and look the rows up.
 */
export function driveSemiJoins(
  plan: QueryPlan,
  estimator: RowEstimator,
  isLimited = false,
): QueryPlan {
  const stopsEarly = plan.kind === "limit" || (isLimited && plan.kind !== "aggregate");
  const mapped = mapInputs(plan, (input) => driveSemiJoins(input, estimator, stopsEarly));
  if (mapped.kind !== "join" || mapped.type !== "semi" || mapped.isLateral) return mapped;
  return driven(mapped, estimator, isLimited) ?? mapped;
}

function driven(
  join: JoinPlan,
  estimator: RowEstimator,
  isLimited: boolean,
): QueryPlan | undefined {
  const { left, condition } = join;
  // What has stayed above a left join, as `b.id IS NULL` does, may wait for the keys as well.
  if (left.kind === "filter") {
    if (isVolatile(left.condition) || condition === undefined || failsOften(condition))
      return undefined;
    const input = driven({ ...join, left: left.input }, estimator, isLimited);
    return input && { ...left, input };
  }
  if (!hasLargeTable(left, estimator)) return undefined;
  const keyRows = estimator.rows(join.right);
  // Under a limit, the semi join may have its rows long before many keys are even read.
  if (isLimited && keyRows >= manyRowsMin) return undefined;
  const isCheaper = keyRows * cost.fetch < estimator.rows(left) * cost.wholeRow;
  return isCheaper ? withDistinctKeys(join) : undefined;
}

function hasLargeTable(plan: QueryPlan, estimator: RowEstimator): boolean {
  if (plan.kind === "scan") return (estimator.tableRows(plan.table) ?? 0) >= manyRowsMin;
  // A view may be run for each key.
  if (plan.kind === "project") return hasLargeTable(plan.input, estimator);
  if (isMadeWhole(plan)) return readsLargeTable(plan, estimator);
  if (plan.kind !== "join" || plan.isLateral) return false;
  // A left join may wait for the inner ones around it.
  if (plan.type === "left") return hasLargeTable(plan.left, estimator);
  if (plan.type !== "inner") return false;
  return hasLargeTable(plan.left, estimator) || hasLargeTable(plan.right, estimator);
}

/** Undefined unless the join has equalities alone: only then does a left row match one set of keys at most. */
function withDistinctKeys(join: JoinPlan): QueryPlan | undefined {
  const width = join.left.columns.length;
  const expressions: Expression[] = [];
  const columns: OutputColumn[] = [];
  const asKeyColumn = (arg: Expression): Expression => {
    if (!readsAny(arg, (slot) => slot >= width)) return arg;
    const name = arg.kind === "column" ? arg.name : "key";
    expressions.push(
      mapColumns(arg, ({ slot, expression }) =>
        expression.kind === "column" ? { ...expression, slot: slot - width } : undefined,
      ),
    );
    columns.push(outputColumn(arg.result, name));
    return { kind: "column", slot: width + columns.length - 1, name, result: arg.result };
  };
  const conditions: Expression[] = [];
  for (const condition of conjunctsOf(join.condition)) {
    if (condition.kind !== "call" || joinKey(condition, width) === undefined) return undefined;
    conditions.push({ ...condition, args: condition.args.map(asKeyColumn) });
  }
  if (conditions.length === 0) return undefined;
  const keys: QueryPlan = { kind: "project", input: join.right, expressions, columns };
  return {
    kind: "project",
    input: {
      ...join,
      type: "inner",
      right: { kind: "distinct", input: keys, on: undefined, columns },
      condition: allOf(conditions),
      columns: [...join.left.columns, ...columns],
    },
    expressions: join.columns.map((column, slot) => ({
      kind: "column",
      slot,
      name: column.name,
      result: typeOfColumn(column),
    })),
    columns: join.columns,
  };
}
