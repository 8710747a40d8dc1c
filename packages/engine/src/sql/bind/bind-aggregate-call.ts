import { SqlError, notSupported } from "#base/errors.ts";
import type { FuncCall } from "#sql/parse/ast.ts";
import type { AggregateFunction } from "#sql/types/function.ts";
import { isOrderable } from "./orderable.ts";
import type { ResolvedCall } from "#sql/types/resolve.ts";
import { formatType } from "#sql/types/type.ts";
import { bindCondition } from "./expression-binding.ts";
import { prepareArguments, resultOf } from "./function-call.ts";
import { checkWithinGroup, orderedSetKeys, unifyHypothetical } from "./bind-ordered-set.ts";
import { bindSortKey } from "./bind-sort-key.ts";
import { aggregateLabel } from "./deparse.ts";
import type { AggregateCall, Expression } from "./expression.ts";
import { mapChildren, mapSubquery, sameExpressions, someExpression } from "./expression-walk.ts";
import { visitOuterColumns, visitOuterOfExpression } from "./outer-columns.ts";
import { placeOfSame } from "./same-items.ts";
import type { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { Clause, BindContext } from "./bind-context.ts";
import { startOf } from "./start-of.ts";

/** count(x), sum(DISTINCT x), string_agg(x, ',' ORDER BY y) FILTER (WHERE …). */
export function bindAggregate(
  context: BindContext,
  request: {
    readonly node: FuncCall;
    readonly name: string;
    readonly fn: AggregateFunction;
    readonly resolved: ResolvedCall;
    readonly args: readonly Expression[];
    readonly position: number | undefined;
  },
): Expression {
  const { name, position } = request;
  checkWithinGroup(request);
  refuseSets(context, request.args, "aggregate function calls");
  const levels = levelsOut(request.args);
  if (levels > 0) return bindOuterAggregate(context, request, levels);
  refuseAggregateHere(context.clause, position);
  refuseNested(context, request.args, position);
  const call = aggregateCall(context, request);
  const column = context.scope.addPending(
    { kind: "aggregate", call },
    call.result,
    aggregateLabel(name, call),
    context.clause,
  );
  return { ...column, position };
}

/** The call without its place among the query's aggregates. Also for aggregates over windows. */
export function aggregateCall(
  context: BindContext,
  request: {
    readonly node: FuncCall;
    readonly name: string;
    readonly fn: AggregateFunction;
    readonly resolved: ResolvedCall;
    readonly args: readonly Expression[];
    readonly position: number | undefined;
  },
): AggregateCall {
  const { node, name, fn, resolved, position } = request;
  const inner: BindContext = { ...context, inside: "aggregate" };
  if (node.agg_star === true && request.fn.argTypes.length > 0) {
    throw new SqlError("undefined_function", `function ${name}() does not exist`, { position });
  }
  if (node.agg_star !== true && request.args.length === 0) {
    throw new SqlError(
      "wrong_object_type",
      `${name}(*) must be used to call a parameterless aggregate function`,
      { position },
    );
  }
  const args =
    fn.orderedSet?.directCount === "half"
      ? unifyHypothetical(inner, request.args)
      : prepareArguments(context.environment, resolved, request.args);
  const distinct = node.agg_distinct === true;
  const orderBy =
    fn.orderedSet === undefined
      ? (node.agg_order ?? []).map((item) => {
          // As in PostgreSQL, a key that is an argument has the type that the aggregate takes, such as text for varchar.
          const key = bindSortKey(inner, item, args);
          const argument = args[placeOfSame(request.args, key.expression)];
          return argument === undefined ? key : { ...key, expression: argument };
        })
      : orderedSetKeys(inner, node, args);
  if (distinct) {
    for (const arg of args) {
      if (isOrderable(arg.result.type.oid)) continue;
      throw new SqlError(
        "undefined_function",
        `could not identify an equality operator for type ${formatType(arg.result.type.oid)}`,
        { position: startOf(arg) },
      );
    }
    const keys = orderBy.map((key) => key.expression);
    if (!keys.every((key) => args.some((arg) => sameExpressions([arg], [key])))) {
      throw new SqlError(
        "invalid_column_reference",
        "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list",
        { position: keys[0]?.position },
      );
    }
  }
  const filter =
    node.agg_filter === undefined
      ? undefined
      : bindCondition({ ...context, clause: clauses.filter }, node.agg_filter, "FILTER");
  return { fn, args, distinct, filter, orderBy, result: resultOf(resolved, args) };
}

function refuseAggregateHere(clause: Clause | undefined, position: number | undefined): void {
  if (clause?.aggregates === true) return;
  const place = clause?.name ?? "FROM clause of their own query level";
  throw new SqlError("grouping_error", `aggregate functions are not allowed in ${place}`, {
    position,
  });
}

/** Set-returning functions cannot feed an aggregate or a window function. */
export function refuseSets(context: BindContext, args: readonly Expression[], place: string): void {
  if (!context.scope.hasPending("set")) return;
  const isSet = (one: Expression): boolean =>
    one.kind === "column" && context.scope.pendingOf(one.slot)?.kind === "set";
  for (const arg of args) {
    if (!someExpression(arg, isSet)) continue;
    throw new SqlError(
      "feature_not_supported",
      `${place} cannot contain set-returning function calls`,
      {
        hint: "You might be able to move the set-returning function into a LATERAL FROM item.",
        position: nestedPosition(arg, isSet),
      },
    );
  }
}

/** How far out the innermost row lies that the arguments read: an aggregate belongs to the query of that row. */
function levelsOut(args: readonly Expression[]): number {
  if (args.some((arg) => someExpression(arg, readsOwnRow))) return 0;
  let least = Infinity;
  for (const arg of args) {
    visitOuterOfExpression(arg, (depth) => {
      least = Math.min(least, depth);
    });
  }
  return least === Infinity ? 0 : least;
}

function readsOwnRow(expression: Expression): boolean {
  if (expression.kind !== "subquery") return expression.kind === "column";
  let reads = false;
  // The row just outside a subquery is the aggregate's own.
  visitOuterColumns(expression.plan, (depth) => {
    reads ||= depth === 1;
  });
  return reads;
}

/** An aggregate over rows of an enclosing query: computed there, an outer column here. */
function bindOuterAggregate(
  context: BindContext,
  request: Parameters<typeof bindAggregate>[1],
  levels: number,
): Expression {
  const { node, name, position } = request;
  let scope: Scope | undefined = context.scope;
  for (let level = 0; level < levels; level++) scope = scope?.parent;
  if (scope === undefined) throw notSupported("an aggregate of this kind", { position });
  refuseAggregateHere(scope.clause, position);
  if (node.agg_filter !== undefined || node.agg_order !== undefined) {
    throw notSupported("an aggregate of an outer query with FILTER or ORDER BY", { position });
  }
  const args = request.args.map((arg) => lower(context, arg, levels));
  const outer: BindContext = { ...context, scope };
  refuseNested(outer, args, position);
  const call = aggregateCall(outer, { ...request, args });
  const column = scope.addPending(
    { kind: "aggregate", call },
    call.result,
    aggregateLabel(name, call),
    scope.clause,
  );
  scope.isReferenced = true;
  return { ...liftColumn(column, levels), position };
}

/** The expression as the row `levels` further out sees it, where its columns are own ones. */
function lower(
  context: BindContext,
  expression: Expression,
  levels: number,
  nesting = 0,
): Expression {
  const lowerChild = (child: Expression): Expression => lower(context, child, levels, nesting);
  if (expression.kind === "subquery") {
    const moved = mapSubquery(expression, lowerChild, (inner, depth) =>
      lower(context, inner, levels, nesting + depth),
    );
    // The text of a view finds a subquery by its plan.
    const links = context.environment.notes?.subqueries;
    const link = links?.get(expression.plan);
    if (link !== undefined) links?.set(moved.plan, link);
    return moved;
  }
  if (expression.kind !== "outer") return mapChildren(expression, lowerChild);
  // Rows within the expression's own subqueries move along.
  if (expression.depth <= nesting) return expression;
  if (expression.depth > levels) return { ...expression, depth: expression.depth - levels };
  const { slot, name, table, result, position } = expression;
  return { kind: "column", slot, name, table, result, position };
}

function liftColumn(column: Expression, depth: number): Expression {
  if (column.kind !== "column") return column;
  const { slot, name, result } = column;
  return { kind: "outer", depth, slot, name, result };
}

function refuseNested(
  context: BindContext,
  args: readonly Expression[],
  position: number | undefined,
): void {
  if (!context.scope.hasPending("aggregate")) return;
  for (const arg of args) {
    const isAggregate = (expression: Expression): boolean =>
      expression.kind === "column" &&
      context.scope.pendingOf(expression.slot)?.kind === "aggregate";
    if (someExpression(arg, isAggregate)) {
      throw new SqlError("grouping_error", "aggregate function calls cannot be nested", {
        position: position === undefined ? undefined : nestedPosition(arg, isAggregate),
      });
    }
  }
}

function nestedPosition(
  expression: Expression,
  isAggregate: (expression: Expression) => boolean,
): number | undefined {
  let found: number | undefined;
  someExpression(expression, (one) => {
    if (!isAggregate(one)) return false;
    found = one.position;
    return true;
  });
  return found;
}
