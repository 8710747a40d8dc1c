import { SqlError, notSupported } from "#base/errors.ts";
import type { JoinExpr } from "#sql/parse/ast.ts";
import { unify } from "./bind-conditional.ts";
import { bindCondition } from "./expression-binding.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { mapColumns } from "./expression-walk.ts";
import { bindBeside } from "./from-item.ts";
import type { FromItem, FromLevel } from "./from-item.ts";
import { operatorCall } from "./operator-call.ts";
import type { JoinPlan } from "./query-plan.ts";
import { padded } from "./row-presence.ts";
import { Scope } from "./scope.ts";
import type { ScopeColumn } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { BindContext } from "./bind-context.ts";
import { boolType } from "./type-ref.ts";
import { candidatesFor, firstRepeated } from "./name-search.ts";

export function crossJoin(left: FromItem, right: FromItem, isLateral: boolean): FromItem {
  checkAliases(left, right);
  return sideBySide(left, right, isLateral);
}

/** As crossJoin, without objection to an alias on both sides: to mention it is ambiguous then. */
export function sideBySide(left: FromItem, right: FromItem, isLateral: boolean): FromItem {
  const shifted = shift(right, left.plan.columns.length);
  return {
    plan: joinPlan("inner", left, right, undefined, isLateral),
    relations: left.relations.concat(shifted.relations),
    columns: left.columns.concat(shifted.columns),
  };
}

/** A chain of joins lists each column again and again. `concat` is quicker at that than a spread. */
function joinPlan(
  type: JoinPlan["type"],
  left: FromItem,
  right: FromItem,
  condition: Expression | undefined,
  isLateral: boolean,
): JoinPlan {
  return {
    kind: "join",
    type,
    left: left.plan,
    right: right.plan,
    condition,
    isLateral,
    algorithm: "nestedLoop",
    keys: [],
    columns: left.plan.columns.concat(right.plan.columns),
  };
}

/** JOIN … ON, USING, NATURAL, CROSS. */
export function bindJoin(level: FromLevel, node: JoinExpr): FromItem {
  const { larg, rarg } = node;
  if (larg === undefined || rarg === undefined) throw notSupported("join without two sides");
  const type = joinType(node);
  const { environment } = level;
  const first = level.bindItem(level, larg);
  const beside = bindBeside(level, first, rarg);
  const mayReadLeft = type === "inner" || type === "left";
  // What reads rows further out alone stands beside the left rows, not below each of them.
  const isApart = beside.isLateral && !beside.readsLeft && !mayReadLeft;
  const second = isApart ? level.bindItem(level, rarg) : beside.item;
  const isLateral = beside.isLateral && !isApart;
  const left = type === "right" || type === "full" ? padded(environment, first) : first;
  const right = type === "left" || type === "full" ? padded(environment, second) : second;
  if (isLateral && !mayReadLeft) {
    throw new SqlError(
      "invalid_column_reference",
      "invalid reference to FROM-clause entry from a LATERAL item",
      { detail: "The combining JOIN type must be INNER or LEFT for a LATERAL reference." },
    );
  }
  checkAliases(left, right);
  const shifted = shift(right, left.plan.columns.length);
  const names = usingNames(node, left, right);
  const scope = new Scope(level.outer, level.ctes);
  scope.relations = left.relations.concat(shifted.relations);
  scope.columns = left.columns.concat(shifted.columns);
  const context: BindContext = { environment: level.environment, scope, clause: clauses.joinOn };
  if (names === undefined) {
    const condition =
      node.quals === undefined ? undefined : bindCondition(context, node.quals, "JOIN/ON");
    environment.notes?.joins.set(node, { condition, names });
    const item: FromItem = {
      plan: joinPlan(type, left, right, condition, isLateral),
      relations: scope.relations,
      columns: scope.columns,
    };
    return aliased(environment, item, node);
  }
  environment.notes?.joins.set(node, { condition: undefined, names });
  const merged = names.map((name) => mergeColumn(context, { name, type, left, right: shifted }));
  const conditions = merged.map((column) => column.condition);
  const [only] = conditions;
  const condition: Expression | undefined =
    conditions.length > 1 ? { kind: "and", args: conditions, result: boolType } : only;
  const mergedNames = new Set(names);
  const isMerged = (column: ScopeColumn): boolean => !column.hidden && mergedNames.has(column.name);
  const item: FromItem = {
    plan: joinPlan(type, left, right, condition, isLateral),
    relations: scope.relations,
    columns: [
      ...merged.map((column) => column.column),
      ...left.columns.filter((column) => !isMerged(column)),
      ...shifted.columns.filter((column) => !isMerged(column)),
    ],
  };
  return aliased(environment, item, node);
}

function joinType(node: JoinExpr): JoinPlan["type"] {
  switch (node.jointype) {
    case "JOIN_LEFT":
      return "left";
    case "JOIN_RIGHT":
      return "right";
    case "JOIN_FULL":
      return "full";
    default:
      return "inner";
  }
}

/** Names that USING or NATURAL equates; undefined for ON and CROSS. */
function usingNames(
  node: JoinExpr,
  left: FromItem,
  right: FromItem,
): readonly string[] | undefined {
  if (node.isNatural === true) {
    const rightNames = new Set(
      right.columns.filter((column) => !column.hidden).map((column) => column.name),
    );
    return left.columns
      .filter((column) => !column.hidden && rightNames.has(column.name))
      .map((column) => column.name);
  }
  if (node.usingClause === undefined) return undefined;
  const names = nameParts(node.usingClause);
  const repeated = firstRepeated(names);
  if (repeated !== undefined) {
    throw new SqlError(
      "duplicate_column",
      `column name "${repeated}" appears more than once in USING clause`,
    );
  }
  return names;
}

/** The one column that USING makes of two, and the equality of the two. */
function mergeColumn(
  context: BindContext,
  request: {
    readonly name: string;
    readonly type: JoinPlan["type"];
    readonly left: FromItem;
    readonly right: FromItem;
  },
): { readonly column: ScopeColumn; readonly condition: Expression } {
  const { name, type } = request;
  const left = sideColumn(request.left, name, "left");
  const right = sideColumn(request.right, name, "right");
  context.environment.notes?.use(left);
  context.environment.notes?.use(right);
  const condition = operatorCall(context.environment, {
    symbol: "=",
    left: left.expression,
    right: right.expression,
    position: undefined,
  });
  const unified = unify(context, [left.expression, right.expression], "JOIN/USING");
  const [leftValue = left.expression, rightValue = right.expression] = unified.expressions;
  // Where both sides have the value, the one that needs no cast gives it.
  const isRight =
    type === "right" ||
    (type === "inner" && leftValue !== left.expression && rightValue === right.expression);
  const source = isRight ? right : left;
  const value: Expression =
    type === "full"
      ? { kind: "coalesce", args: [leftValue, rightValue], result: unified.result }
      : isRight
        ? rightValue
        : leftValue;
  const isPlain = value === source.expression;
  const expression = isPlain ? value : { ...value, mention: { table: undefined, name } };
  return {
    column: {
      name,
      expression,
      tableId: isPlain ? source.tableId : 0,
      attributeNumber: isPlain ? source.attributeNumber : 0,
      hidden: false,
    },
    condition,
  };
}

function sideColumn(item: FromItem, name: string, side: "left" | "right"): ScopeColumn {
  const found = candidatesFor(item.columns, name).filter((one) => one.name === name && !one.hidden);
  const [column] = found;
  if (column === undefined) {
    throw new SqlError(
      "undefined_column",
      `column "${name}" specified in USING clause does not exist in ${side} table`,
    );
  }
  if (found.length > 1) {
    throw new SqlError(
      "ambiguous_column",
      `common column name "${name}" appears more than once in ${side} table`,
    );
  }
  return column;
}

/** (a JOIN b) AS j: the inner names are no longer to be had. */
function aliased({ notes }: Environment, item: FromItem, node: JoinExpr): FromItem {
  if (node.alias === undefined) {
    if (node.join_using_alias === undefined) return item;
    const names = nameParts(node.usingClause);
    const alias = node.join_using_alias.aliasname ?? "";
    // Without the alias, the name of a computed column may mean another one in the text of a view.
    const columns = item.columns.slice(0, names.length).map((column) => {
      const { name, expression } = column;
      if (notes === undefined || expression.mention === undefined) return column;
      return { ...column, expression: { ...expression, mention: { table: alias, name } } };
    });
    const relation = { alias, joinAlias: alias, schema: undefined, columns, table: undefined };
    return { ...item, relations: [...item.relations, relation] };
  }
  const alias = node.alias.aliasname ?? "";
  const aliases = nameParts(node.alias.colnames);
  const table = notes?.newAlias();
  let index = 0;
  const columns = item.columns.map((column) => {
    if (column.hidden) return column;
    const name = aliases[index++] ?? column.name;
    if (table === undefined) return { ...column, name };
    // The stored text names the columns by their places, so none of them may go.
    if (aliases.length > 0) notes?.use(column);
    return { ...column, name, expression: { ...column.expression, mention: { table, name } } };
  });
  if (aliases.length > index) {
    throw new SqlError(
      "invalid_column_reference",
      `join expression "${alias}" has ${index} columns available but ${aliases.length} columns specified`,
    );
  }
  const relation = { alias, joinAlias: table, schema: undefined, columns, table: undefined };
  if (table !== undefined) notes?.keepAlias(relation, table);
  return {
    plan: item.plan,
    relations: [relation, ...item.relations.map((relation) => ({ ...relation, hiddenBy: alias }))],
    columns,
  };
}

/** The names of an item that comes to stand `width` slots further right. */
function shift(item: FromItem, width: number): FromItem {
  const moved = new Map<ScopeColumn, ScopeColumn>();
  const shiftColumn = (column: ScopeColumn): ScopeColumn => {
    let shifted = moved.get(column);
    if (shifted === undefined) {
      shifted = { ...column, expression: shiftExpression(column.expression, width) };
      moved.set(column, shifted);
    }
    return shifted;
  };
  return {
    plan: item.plan,
    relations: item.relations.map((relation) => ({
      ...relation,
      columns: relation.columns.map(shiftColumn),
      presence: relation.presence === undefined ? undefined : shiftColumn(relation.presence),
    })),
    columns: item.columns.map(shiftColumn),
  };
}

function shiftExpression(expression: Expression, width: number): Expression {
  return mapColumns(expression, (reference) =>
    reference.expression.kind === "column"
      ? { ...reference.expression, slot: reference.slot + width }
      : undefined,
  );
}

function checkAliases(left: FromItem, right: FromItem): void {
  for (const relation of right.relations) {
    if (relation.hiddenBy !== undefined) continue;
    const clash = left.relations.find(
      (other) =>
        other.hiddenBy === undefined &&
        other.alias === relation.alias &&
        (other.schema === relation.schema ||
          other.schema === undefined ||
          relation.schema === undefined),
    );
    if (clash === undefined) continue;
    throw new SqlError(
      "duplicate_alias",
      `table name "${relation.alias}" specified more than once`,
    );
  }
}
