import { SqlError } from "#base/errors.ts";
import type { Node, SelectStmt } from "#sql/parse/ast.ts";
import { unify } from "./bind-conditional.ts";
import { bindExpression } from "./expression-binding.ts";
import { resolveUnknown } from "./coerce.ts";
import type { QueryLevel } from "./environment.ts";
import type { Expression, TypeRef } from "./expression.ts";
import { limited } from "./limit.ts";
import { longListOf } from "./long-values.ts";
import { hideRows, settleLongRows, type SettledRows } from "./long-values-query.ts";
import { bindOrderBy } from "./order-by.ts";
import type { OutputColumn, QueryPlan } from "./query-plan.ts";
import { Scope } from "./scope.ts";
import { slotOf, sorted } from "./plan-steps.ts";
import { clauses } from "./bind-context.ts";
import type { BindContext } from "./bind-context.ts";
import { startOfNode } from "./start-of.ts";
import type { Target } from "./target-list.ts";
import { asOutput, outputColumn } from "./type-ref.ts";

/** VALUES as a query: columns column1, column2 …, of the types their rows have in common. */
export function bindValues(level: QueryLevel, select: SelectStmt): QueryPlan {
  const { environment, request } = level;
  const scope = new Scope(request.parent, request.ctes ?? request.parent?.ctes);
  const context: BindContext = { environment, scope, clause: clauses.values };
  const written = select.valuesLists ?? [];
  const keepsUnknown = request.keepUnknown === true && select.sortClause === undefined;
  const list = longListOf(environment, firstItems(written));
  const name = `query at ${list?.location(0)}, ${keepsUnknown}`;
  const settled =
    list === undefined
      ? settleRows(context, written, keepsUnknown)
      : environment.longResult(name, () => settleLongRows(context, list, keepsUnknown));
  const columns = settled.types.map((type, at): OutputColumn =>
    outputColumn(asOutput(type), `column${at + 1}`),
  );
  environment.notes?.outputs.set(select, { columns, rows: settled.rows });
  const mayHide = list !== undefined && !keepsUnknown && environment.notes === undefined;
  const hidden = mayHide
    ? environment.longResult(`rows of ${name}`, () => hideRows(context, list, settled))
    : undefined;
  const plan: QueryPlan =
    hidden === undefined
      ? { kind: "values", rows: settled.rows, columns }
      : { kind: "longValues", rows: hidden, columns };
  return ordered(context, plan, select);
}

function settleRows(
  context: BindContext,
  written: readonly Node[],
  keepsUnknown: boolean,
): SettledRows {
  const { environment } = context;
  const width = firstItems(written).length;
  const bound = environment.bindList(written, (list) => {
    const row = rowItems(list);
    if (row.length !== width) {
      throw new SqlError("syntax_error", "VALUES lists must all be the same length", {
        position: row[0] === undefined ? undefined : startOfNode(environment.source, row[0]),
      });
    }
    return row.map((item) => bindExpression(context, item));
  });
  const types: TypeRef[] = [];
  const rows: Expression[][] = bound.map(() => []);
  for (let index = 0; index < width; index++) {
    const cells = bound.map((row) => row[index]).filter((cell) => cell !== undefined);
    const unified = unify(context, cells, "VALUES");
    const staysUnknown = keepsUnknown && cells.every((cell) => cell.result.type.category === "X");
    const values = staysUnknown
      ? cells
      : unified.expressions.map((cell) => resolveUnknown(environment, cell));
    values.forEach((value, row) => rows[row]?.push(value));
    types.push((staysUnknown ? cells[0]?.result : undefined) ?? unified.result);
  }
  return { rows, types };
}

function firstItems([first]: readonly Node[]): readonly Node[] {
  return first === undefined ? [] : rowItems(first);
}

export function rowItems(list: Node): readonly Node[] {
  return "List" in list ? (list.List.items ?? []) : [];
}

/** ORDER BY and LIMIT over a plan whose own columns are all there is to name. */
export function ordered(context: BindContext, plan: QueryPlan, select: SelectStmt): QueryPlan {
  const targets: Target[] = plan.columns.map((column, slot) => ({
    name: column.name,
    expression: slotOf(column, slot),
    tableId: 0,
    attributeNumber: 0,
    isJunk: false,
  }));
  const scope = new Scope(context.scope.parent, context.scope.ctes);
  scope.columns = plan.columns.map((column, slot) => ({
    name: column.name,
    expression: slotOf(column, slot),
    tableId: 0,
    attributeNumber: 0,
    hidden: false,
  }));
  const over: BindContext = { environment: context.environment, scope, clause: clauses.orderBy };
  const keys = bindOrderBy(over, select.sortClause ?? [], targets);
  context.environment.notes?.orders.set(select, keys);
  if (targets.length > plan.columns.length) {
    const expressions = targets.map((target) => target.expression);
    const widened: QueryPlan = {
      kind: "project",
      input: plan,
      expressions,
      columns: [
        ...plan.columns,
        ...targets
          .slice(plan.columns.length)
          .map((target) => outputColumn(target.expression.result, target.name)),
      ],
    };
    const placed = keys.map((key) => {
      const slot = targets.findIndex((target) => target.expression === key.expression);
      const column = widened.columns[slot];
      return column === undefined ? key : { ...key, expression: slotOf(column, slot) };
    });
    const result = limited(over, select)(sorted(widened, placed), placed);
    return {
      kind: "project",
      input: result,
      expressions: plan.columns.map(slotOf),
      columns: plan.columns,
    };
  }
  return limited({ ...over, scope: context.scope }, select)(sorted(plan, keys), keys);
}
