/*
 * Counts of rows that the optimiser derives from a statement's own. None of them can fail: a count that is wrong is for its
 * LIMIT or OFFSET to refuse.
 */

import type { Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import type { LimitPlan, WindowPlan } from "#sql/bind/query-plan.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { commuted, isComparison } from "./key-comparisons.ts";

const countMax = 2n ** 63n - 1n;

/** The rows that a limit takes from below, the skipped ones included; undefined where that cannot be computed twice. */
export function rowsTaken({ limit, offset, tieKeys }: LimitPlan): Expression | undefined {
  if (limit === undefined || tieKeys !== undefined) return undefined;
  if (offset === undefined) return isVolatile(limit) ? undefined : limit;
  return isFixed(limit) && isFixed(offset) ? rowCount(limit, offset) : undefined;
}

/** Of a filter with `row_number() OVER (ORDER BY a) <= 10`, the 10. Or the same for another call. */
export function lastRowNumber(
  filter: Expression,
  window: WindowPlan,
  call: "row_number" | "rank" = "row_number",
): Expression | undefined {
  const [last] = conjunctsOf(filter).flatMap((one) => rowNumberBound(one, window, call) ?? []);
  return last && rowCount(last);
}

function rowNumberBound(
  condition: Expression,
  window: WindowPlan,
  call: string,
): Expression | undefined {
  if (condition.kind !== "call" || condition.syntax !== "operator") return undefined;
  const { name } = condition.fn;
  const [left, right] = condition.args;
  if (!isComparison(name) || left === undefined || right === undefined) return undefined;
  const [number, operator, bound] =
    left.kind === "column" ? [left, name, right] : [right, commuted[name], left];
  if (number.kind !== "column" || operator === ">" || operator === ">=") return undefined;
  const fn = window.calls[number.slot - window.input.columns.length]?.fn;
  const isRowNumber = fn?.kind === "window" && fn.name === call;
  return isRowNumber && isInteger(bound.result.type.oid) && isFixed(bound) ? bound : undefined;
}

/** Whether the value is the same wherever in the statement it is computed. */
export function isFixed(expression: Expression): boolean {
  const varies = ({ kind }: Expression): boolean =>
    kind === "column" || kind === "outer" || kind === "subquery";
  return !isVolatile(expression) && !someExpression(expression, varies);
}

/** A count for LIMIT: the sum of integers, of which negative ones count as 0. It is null, for all rows, if the first one is. */
export function rowCount(...args: readonly Expression[]): Expression {
  const result = typeRef(oids.int8);
  const values = args.flatMap((arg) => (arg.kind === "constant" ? [arg.value] : []));
  if (values.length === args.length) return { kind: "constant", value: sum(values), result };
  const fn: ScalarFunction = {
    kind: "scalar",
    name: "row_count",
    argTypes: args.map((arg) => arg.result.type.oid),
    variadic: false,
    defaults: [],
    returnType: oids.int8,
    strict: false,
    volatility: "immutable",
    evaluate: sum,
    unary: undefined,
    binary: undefined,
    specialise: undefined,
  };
  return { kind: "call", fn, args, syntax: "operator", result };
}

function sum(counts: readonly Datum[]): Datum {
  if (counts[0] === null) return null;
  let total = 0n;
  for (const count of counts) {
    if ((typeof count === "number" || typeof count === "bigint") && count > 0)
      total += BigInt(count);
  }
  return total < countMax ? total : countMax;
}
