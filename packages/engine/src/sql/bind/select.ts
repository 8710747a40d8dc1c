import { SqlError } from "#base/errors.ts";
import type { Node, SelectStmt } from "#sql/parse/ast.ts";
import { AggregateStage } from "./aggregate-stage.ts";
import { bindCondition } from "./expression-binding.ts";
import { resolveUnknown } from "./coerce.ts";
import { convertColumns } from "./coerce-columns.ts";
import { addCursorKeys } from "./cursor-keys.ts";
import { deparse } from "./deparse.ts";
import { distinctOnBelowSets, distinctOnPlan, unrollsLast } from "./distinct-on.ts";
import type { QueryLevel } from "./environment.ts";
import type { Expression, SortKey } from "./expression.ts";
import { bindFrom } from "./from.ts";
import { bindGroupBy } from "./group-by.ts";
import { limited } from "./limit.ts";
import { bindLocking } from "./locking.ts";
import type { LockingClause } from "./locking.ts";
import { addTarget, bindOrderBy, findNamedTarget } from "./order-by.ts";
import { isOrderable } from "./orderable.ts";
import { filtered, slotOf, sorted } from "./plan-steps.ts";
import type { QueryPlan } from "./query-plan.ts";
import { refuseAggregatedRounds } from "./recursion-rules.ts";
import { hasSame, ownPlace } from "./same-items.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { BindContext } from "./bind-context.ts";
import { bindTargetList, targetColumn } from "./target-list.ts";
import type { Target } from "./target-list.ts";
import { bindWindowClause } from "./bind-window-call.ts";
import { groupedSets, setStage, windowStage } from "./window-stage.ts";
import { formatType } from "#sql/types/type.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { textType } from "./type-ref.ts";
import { startOf } from "./start-of.ts";

/**
 * Binds one SELECT. Everything is bound over FROM's row first; then the nodes are stacked, and
 * each expression is rewritten to the row it will see:
 *
 *   FROM → WHERE → groups → HAVING → windows → sets → target list → DISTINCT → ORDER BY → LIMIT
 */
export function bindSelect(
  level: QueryLevel,
  select: SelectStmt,
  locking: readonly LockingClause[],
): QueryPlan {
  const { environment, request } = level;
  const scope = new Scope(request.parent, request.ctes ?? request.parent?.ctes);
  const context = (clause: BindContext["clause"]): BindContext => ({ environment, scope, clause });
  scope.unreachable = request.unreachable ?? [];
  collectWindows(scope, select);

  let plan = bindFrom(environment, scope, select.fromClause ?? [], locking);
  const where =
    select.whereClause === undefined
      ? undefined
      : bindCondition(context(clauses.where), select.whereClause, "WHERE");

  const distinctOn = distinctOnItems(select);
  const isDistinct = select.distinctClause !== undefined;
  const keepUnknown = request.keepUnknown === true && (!isDistinct || distinctOn.length > 0);
  const targets = bindTargetList(
    context(clauses.select),
    select.targetList ?? [],
    plan.columns,
    keepUnknown,
  );
  const having =
    select.havingClause === undefined
      ? undefined
      : bindCondition(context(clauses.having), select.havingClause, "HAVING");
  const orderBy = bindOrderBy(context(clauses.orderBy), select.sortClause ?? [], targets);
  const groupBy = bindGroupBy(
    context(clauses.groupBy),
    { nodes: select.groupClause ?? [], isDistinct: select.groupDistinct === true },
    targets,
  );
  const on = [
    ...new Set(
      distinctOn.map((item) => bindDistinctOn(context(clauses.distinctOn), item, targets)),
    ),
  ];
  const limit = limited(context(clauses.limit), select);
  if (isDistinct && on.length === 0) checkDistinct(targets, orderBy);
  environment.notes?.selects.set(select, {
    scope,
    targets,
    where,
    having,
    distinctOn: on,
    orderBy,
    windows: bindWindowClause(context(clauses.select)),
  });
  const locks = bindLocking(context(clauses.select), select, locking);
  for (const { key } of locks) for (const column of key) addKeyTarget(targets, column);
  const { cursorQuery } = environment;
  if (cursorQuery?.select === select) addCursorKeys(cursorQuery, scope, locks, targets);

  plan = filtered(plan, where);
  let rewrite = (expression: Expression): Expression => expression;
  const isGrouped =
    select.groupClause !== undefined ||
    having !== undefined ||
    scope.pending.some((pending) => pending.kind === "aggregate" || pending.kind === "grouping");
  let setsPlaced: ReadonlySet<number> = new Set();
  if (isGrouped) {
    const computed = [...targets.map(({ expression }) => expression), ...(having ? [having] : [])];
    refuseAggregatedRounds(environment, scope, select.fromClause ?? [], computed);
    const sets = groupedSets(scope, plan, groupBy.groups);
    const stage = new AggregateStage(scope, groupBy);
    plan = stage.plan(sets.plan, sets.place);
    rewrite = (expression) => stage.rewrite(expression);
    setsPlaced = sets.onlyGrouped(
      targets.map((target) => target.expression),
      rewrite,
    );
    if (having !== undefined) plan = filtered(plan, rewrite(having));
  }
  ({ plan, rewrite } = windowStage(scope, plan, rewrite));
  const isDistinctEarly =
    setsPlaced.size === 0 && on.length > 0 && unrollsLast(scope, on, orderBy, rewrite);
  if (isDistinctEarly) plan = distinctOnBelowSets(plan, on, orderBy, rewrite);
  ({ plan, rewrite } = setStage(scope, plan, rewrite, setsPlaced));

  const computed = targets.map((target) =>
    isUntyped(target) ? { ...target, expression: placeholder } : target,
  );
  plan = {
    kind: "project",
    input: plan,
    expressions: computed.map((target) => rewrite(target.expression)),
    columns: computed.map(targetColumn),
  };
  if (on.length > 0) {
    const place = (expression: Expression): Expression => targetSlot(targets, expression);
    if (!isDistinctEarly) plan = distinctOnPlan(plan, on, orderBy, place);
  } else {
    if (isDistinct) plan = { kind: "distinct", input: plan, on: undefined, columns: plan.columns };
    plan = sorted(plan, overTargets(targets, orderBy));
  }
  if (locks.length > 0) {
    const placed = locks.map((lock) => ({
      ...lock,
      isOrdered: orderBy.length > 0,
      key: lock.key.map((column) => targetSlot(targets, column)),
    }));
    plan = { kind: "lockRows", input: plan, locks: placed, columns: plan.columns };
  }
  plan = limit(plan, overTargets(targets, orderBy));
  const output = withoutJunk(plan, targets);
  return targets.some(isUntyped) ? withUntyped(output, targets) : output;
}

/** A literal or a parameter that INSERT or a set operation has yet to give a type. */
function isUntyped({ expression: { kind, result } }: Target): boolean {
  return result.type.oid === oids.unknown && (kind === "constant" || kind === "parameter");
}

const placeholder: Expression = { kind: "constant", value: null, result: textType };

/** Puts the untyped targets into the topmost node, above ORDER BY and LIMIT, where `convertColumns` finds them. */
function withUntyped(plan: QueryPlan, targets: readonly Target[]): QueryPlan {
  return convertColumns(plan, (expression, at) => {
    const target = targets[at];
    return target !== undefined && isUntyped(target) ? target.expression : expression;
  });
}

/** The definitions of the WINDOW clause, for what is computed over them. */
export function collectWindows(scope: Scope, select: SelectStmt): void {
  for (const node of select.windowClause ?? []) {
    if (!("WindowDef" in node) || node.WindowDef.name === undefined) continue;
    if (scope.windows.has(node.WindowDef.name)) {
      throw new SqlError("windowing_error", `window "${node.WindowDef.name}" is already defined`);
    }
    scope.windows.set(node.WindowDef.name, node.WindowDef);
  }
}

/** The grammar gives SELECT DISTINCT as a list of one empty node. */
function distinctOnItems(select: SelectStmt): readonly Node[] {
  return (select.distinctClause ?? []).filter((item) => Object.keys(item).length > 0);
}

/** Keys bound over FROM's row, as slots of the target list. */
function overTargets(targets: readonly Target[], keys: readonly SortKey[]): readonly SortKey[] {
  return keys.map((key) => ({ ...key, expression: targetSlot(targets, key.expression) }));
}

function targetSlot(targets: readonly Target[], expression: Expression): Expression {
  return {
    kind: "column",
    slot: ownPlace(targets, expression),
    name: expression.kind === "column" ? expression.name : deparse(expression),
    table: expression.kind === "column" ? expression.table : undefined,
    result: expression.result,
    position: expression.position,
  };
}

/** A column of a primary key whose row is to be locked: computed, and not shown. */
function addKeyTarget(targets: Target[], expression: Expression): void {
  if (hasSame(targets, expression)) return;
  const name = `key ${targets.length}`;
  targets.push({ name, expression, tableId: 0, attributeNumber: 0, isJunk: true });
}

function withoutJunk(plan: QueryPlan, targets: readonly Target[]): QueryPlan {
  if (!targets.some((target) => target.isJunk)) return plan;
  const kept = plan.columns
    .map((column, slot) => ({ column, slot }))
    .filter(({ slot }) => targets[slot]?.isJunk === false);
  return {
    kind: "project",
    input: plan,
    expressions: kept.map(({ column, slot }) => slotOf(column, slot)),
    columns: kept.map(({ column }) => column),
  };
}

function checkDistinct(targets: readonly Target[], orderBy: readonly SortKey[]): void {
  const visible = targets.filter((target) => !target.isJunk);
  for (const key of orderBy) {
    if (hasSame(visible, key.expression)) continue;
    throw new SqlError(
      "invalid_column_reference",
      "for SELECT DISTINCT, ORDER BY expressions must appear in select list",
      { position: startOf(key.expression) },
    );
  }
  for (const { expression } of visible) checkComparable(expression);
}

function checkComparable(expression: Expression): void {
  const oid = expression.result.type.oid;
  if (isOrderable(oid)) return;
  throw new SqlError(
    "undefined_function",
    `could not identify an equality operator for type ${formatType(oid)}`,
    { position: startOf(expression) },
  );
}

function bindDistinctOn(context: BindContext, item: Node, targets: Target[]): Expression {
  const expression =
    findNamedTarget(context, item, targets, "DISTINCT ON")?.expression ??
    addTarget(context, item, targets);
  checkComparable(expression);
  return resolveUnknown(context.environment, expression);
}
