import type { Steps } from "#base/steps.ts";
import type { LongList } from "#sql/parse/long-list.ts";
import { ChunkedList } from "#sql/types/chunked-list.ts";
import type { Datum } from "#sql/types/datum.ts";
import { unify } from "./bind-conditional.ts";
import type { BindContext } from "./bind-context.ts";
import { resolveUnknown } from "./coerce.ts";
import { bindExpression } from "./expression-binding.ts";
import type { Expression, TypeRef } from "./expression.ts";
import { callsVolatile } from "./expression-walk.ts";
import { LongRows } from "./long-rows.ts";
import { callsFunction, computedValue } from "./long-values.ts";
import { sameType } from "./type-ref.ts";

/** The rows of VALUES, each value in the type of its column. */
export interface SettledRows {
  readonly rows: readonly (readonly Expression[])[];
  readonly types: readonly TypeRef[];
}

/** VALUES with very many rows, as in `UPDATE … FROM (VALUES …)`. With `keepsUnknown`, a column of untyped values stays so. */
export function* settleLongRows(
  context: BindContext,
  list: LongList,
  keepsUnknown: boolean,
): Steps<SettledRows> {
  const { width, length } = list;
  const rows: Expression[][] = [];
  /** The first row of each step. */
  const stepRows = [0];
  /** For each column, the first value of each type. These decide its own. */
  const samples = Array.from({ length: width }, (): Expression[] => []);
  for (let at = 0; at < length; at++) {
    if (list.beginsStep(at)) {
      yield;
      const row = Math.floor(at / width);
      if (row > (stepRows.at(-1) ?? 0)) stepRows.push(row);
    }
    if (at % width === 0) rows.push([]);
    const value = withArrayMade(context, bindExpression(context, list.node(at)));
    rows.at(-1)?.push(value);
    const own = samples[at % width] ?? [];
    const isLike = ({ result }: Expression): boolean =>
      sameType(result, value.result) && result.isUnlimited === value.result.isUnlimited;
    if (!own.some(isLike)) own.push(value);
  }
  const types: TypeRef[] = [];
  for (const [column, own] of samples.entries()) {
    const [first] = own;
    if (keepsUnknown && own.length === 1 && first?.result.type.category === "X") {
      types.push(first.result);
      continue;
    }
    types.push(unify(context, own, "VALUES").result);
    for (const [step, start] of stepRows.entries()) {
      const some = rows.slice(start, stepRows[step + 1]);
      const { expressions } = unify(
        context,
        [...own, ...some.flatMap((row) => row[column] ?? [])],
        "VALUES",
      );
      for (const [at, row] of some.entries()) {
        const value = expressions[own.length + at];
        if (value !== undefined) row[column] = resolveUnknown(context.environment, value);
      }
      yield;
    }
  }
  return { rows, types };
}

/** An array of constants as one constant, so that the expressions of its items are not kept for all rows. */
function withArrayMade({ environment }: BindContext, expression: Expression): Expression {
  if (expression.kind !== "array") return expression;
  const value = computedValue(expression, environment.catalog.evalContext);
  const { result, position } = expression;
  return value === undefined ? expression : { kind: "constant", value, result, position };
}

/** The same rows out of the planner's sight. Undefined if a value is volatile, which it has to know. */
export function* hideRows(
  { environment }: BindContext,
  list: LongList,
  { rows, types }: SettledRows,
): Steps<LongRows | undefined> {
  const values = new ChunkedList<Datum | undefined>();
  const expressions = new Map<number, Expression>();
  for (const row of rows) {
    for (const expression of row) {
      if (list.beginsStep(values.length)) yield;
      const value = computedValue(expression, environment.catalog.evalContext);
      if (value === undefined && callsVolatile(expression)) return undefined;
      if (value === undefined) expressions.set(values.length, expression);
      else if (callsFunction(expression)) yield;
      values.push(value);
    }
  }
  return new LongRows(types.length, values, expressions);
}
