import { SqlError } from "#base/errors.ts";
import { deparse } from "./deparse.ts";
import type { Expression, SortKey } from "./expression.ts";
import { someExpression } from "./expression-walk.ts";
import { slotOf, sorted } from "./plan-steps.ts";
import type { OutputColumn, QueryPlan } from "./query-plan.ts";
import { hasSame, placeOfSame } from "./same-items.ts";
import type { Scope } from "./scope.ts";
import { asOutput, outputColumn } from "./type-ref.ts";

/** Sorted by the ON expressions first, so that equal ones come together; the first of each stays. */
export function distinctOnPlan(
  input: QueryPlan,
  on: readonly Expression[],
  orderBy: readonly SortKey[],
  place: (expression: Expression) => Expression,
): QueryPlan {
  const isOn = (key: SortKey): boolean => hasSame(on, key.expression);
  const leading = orderBy.slice(0, on.length);
  const misplaced =
    orderBy.length > 0 &&
    (leading.some((key, index) => !isOn(key) && index < on.length) ||
      orderBy.slice(leading.length).some(isOn));
  const outOfOrder = leading.find((key) => !isOn(key));
  if (misplaced) {
    throw new SqlError(
      "invalid_column_reference",
      "SELECT DISTINCT ON expressions must match initial ORDER BY expressions",
      {
        position: (on.find((one) => !hasSame(leading, one)) ?? outOfOrder?.expression)?.position,
      },
    );
  }
  const missing = on.filter((one) => !hasSame(orderBy, one));
  const keys: readonly SortKey[] = [
    ...orderBy.slice(0, on.length - missing.length),
    ...missing.map((expression) => ({ expression, descending: false, nullsFirst: false })),
    ...orderBy.slice(on.length - missing.length),
  ];
  const plan = sorted(
    input,
    keys.map((key) => ({ ...key, expression: place(key.expression) })),
  );
  return {
    kind: "distinct",
    input: plan,
    on: on.map(place),
    columns: plan.columns,
  };
}

/**
 * Whether the set-returning functions of the select list are unrolled for the rows that DISTINCT ON has left. PostgreSQL puts
 * them off until after ORDER BY, unless a key needs one of them. `rewrite` has placed all that is pending but these.
 */
export function unrollsLast(
  scope: Scope,
  on: readonly Expression[],
  orderBy: readonly SortKey[],
  rewrite: (expression: Expression) => Expression,
): boolean {
  if (orderBy.length === 0 || !scope.pending.some(({ kind }) => kind === "set")) return false;
  return !keysOf(on, orderBy).some((key) =>
    someExpression(rewrite(key), (one) => one.kind === "column" && one.slot < 0),
  );
}

/** DISTINCT ON over the row from which the select list is yet to be computed. The keys stand behind its columns. */
export function distinctOnBelowSets(
  input: QueryPlan,
  on: readonly Expression[],
  orderBy: readonly SortKey[],
  rewrite: (expression: Expression) => Expression,
): QueryPlan {
  const keys = keysOf(on, orderBy);
  const computed = keys.map(rewrite);
  const withKeys: QueryPlan = {
    kind: "project",
    input,
    expressions: [...input.columns.map(slotOf), ...computed],
    columns: [...input.columns, ...computed.map(keyColumn)],
  };
  return distinctOnPlan(withKeys, on, orderBy, (expression) => {
    const at = placeOfSame(keys, expression);
    return slotOf(keyColumn(rewrite(expression)), input.columns.length + at);
  });
}

function keysOf(on: readonly Expression[], orderBy: readonly SortKey[]): readonly Expression[] {
  return [...new Set([...on, ...orderBy.map(({ expression }) => expression)])];
}

function keyColumn(key: Expression): OutputColumn {
  return outputColumn(asOutput(key.result), deparse(key));
}
