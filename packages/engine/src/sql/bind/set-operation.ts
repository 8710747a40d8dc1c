import { SqlError, notSupported } from "#base/errors.ts";
import type { SelectStmt } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import { coerceArgument } from "./coerce.ts";
import { commonDomain, commonType } from "./common-type.ts";
import { coerceColumns } from "./coerce-columns.ts";
import { isOrderable } from "./orderable.ts";
import type { OutputColumn, QueryPlan, SetOperationPlan } from "./query-plan.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { BindContext } from "./bind-context.ts";
import type { Environment, QueryLevel } from "./environment.ts";
import { startOfNode } from "./start-of.ts";
import { outputColumn, sameDeclaredType, sameType, typeOfColumn, typeRef } from "./type-ref.ts";
import { ordered } from "./values.ts";

/** UNION, INTERSECT, EXCEPT, with ORDER BY and LIMIT over the whole. */
export function bindSetOperation(level: QueryLevel, select: SelectStmt): QueryPlan {
  const plan = bindOperation(level, select);
  if (
    select.sortClause === undefined &&
    select.limitCount === undefined &&
    select.limitOffset === undefined
  ) {
    return plan;
  }
  const { environment, request } = level;
  const scope = new Scope(request.parent, request.ctes ?? request.parent?.ctes);
  const context: BindContext = { environment, scope, clause: clauses.orderBy };
  checkOrderBy(context, select, plan);
  return ordered(context, plan, select);
}

function checkOrderBy(context: BindContext, select: SelectStmt, plan: QueryPlan): void {
  for (const item of select.sortClause ?? []) {
    if (!("SortBy" in item) || item.SortBy.node === undefined) continue;
    const node = item.SortBy.node;
    if ("A_Const" in node) continue;
    const last = "ColumnRef" in node ? node.ColumnRef.fields?.at(-1) : undefined;
    const name = last !== undefined && "String" in last ? last.String.sval : undefined;
    const isName = "ColumnRef" in node && node.ColumnRef.fields?.length === 1;
    if (isName && plan.columns.some((column) => column.name === name)) continue;
    if (isName) continue;
    throw new SqlError("feature_not_supported", "invalid UNION/INTERSECT/EXCEPT ORDER BY clause", {
      detail: "Only result column names can be used, not expressions or functions.",
      hint: "Add the expression/function to every SELECT, or move the UNION into a FROM clause.",
      position: startOfNode(context.environment.source, node),
    });
  }
}

/**
 * One operation without the ORDER BY over it; its sides may be operations again. `a UNION b UNION c …` nests to the
 * left, as deep as it is long, and so is bound in a loop.
 */
function bindOperation(level: QueryLevel, outermost: SelectStmt): QueryPlan {
  const outer: SelectStmt[] = [];
  let select = outermost;
  while (select.larg !== undefined && isBareOperation(select.larg)) {
    outer.push(select);
    select = select.larg;
  }
  let plan: SetOperationPlan = combine(
    level,
    select,
    bindSide(level, select.larg),
    bindSide(level, select.rarg),
  );
  for (const next of outer.toReversed()) {
    const left = plan;
    const bind = (): SetOperationPlan => combine(level, next, left, bindSide(level, next.rarg));
    // The outermost is kept by whoever has asked for it, with its ORDER BY.
    plan = next === outermost ? bind() : level.environment.bindOnce(next, level.request, bind);
  }
  return outer.length < longUnionMin ? plan : balanced(plan);
}

/** Without a clause of its own. */
function isBareOperation(select: SelectStmt): boolean {
  return (
    select.op !== undefined &&
    select.op !== "SETOP_NONE" &&
    select.withClause === undefined &&
    select.sortClause === undefined &&
    select.limitCount === undefined &&
    select.limitOffset === undefined &&
    select.lockingClause === undefined &&
    select.intoClause === undefined
  );
}

/** Shorter chains remain as they were written. */
const longUnionMin = 64;

/** The same rows in the same order from a tree that is as deep as the logarithm of its length. */
function balanced(plan: SetOperationPlan): SetOperationPlan {
  const { operation, all } = plan;
  const sides: QueryPlan[] = [];
  let first: QueryPlan = plan;
  while (first.kind === "setOperation" && first.operation === operation && first.all === all) {
    sides.push(first.right);
    first = first.left;
  }
  sides.push(first);
  sides.reverse();
  const tree = (from: number, to: number): QueryPlan => {
    const [only] = sides.slice(from, to);
    if (to - from === 1 && only !== undefined) return only;
    const middle = Math.ceil((from + to) / 2);
    const inner = operation === "except" ? "union" : operation;
    return { ...plan, operation: inner, left: tree(from, middle), right: tree(middle, to) };
  };
  // (a EXCEPT b) EXCEPT c has what a has but for what is in b or c.
  const middle = operation === "except" ? 1 : Math.ceil(sides.length / 2);
  return { ...plan, left: tree(0, middle), right: tree(middle, sides.length) };
}

function bindSide(level: QueryLevel, side: SelectStmt | undefined): QueryPlan {
  if (side === undefined) throw notSupported("set operation");
  if (side.intoClause !== undefined) {
    throw new SqlError(
      "syntax_error",
      "INTO is only allowed on first SELECT of UNION/INTERSECT/EXCEPT",
      {
        position: level.environment.position(side.intoClause.rel?.location),
      },
    );
  }
  return level.environment.bindQuery(side, { ...level.request, isTop: false, keepUnknown: true });
}

/** Brings two bound sides to common types and joins them. */
export function combine(
  level: QueryLevel,
  select: SelectStmt,
  left: QueryPlan,
  right: QueryPlan,
): SetOperationPlan {
  const operation = operationOf(select);
  const word = operation.toUpperCase();
  if (left.columns.length !== right.columns.length) {
    throw new SqlError("syntax_error", `each ${word} query must have the same number of columns`, {
      position: targetPosition(level.environment, select.rarg),
    });
  }
  const all = select.all === true;
  const columns = left.columns.map((leftColumn, index): OutputColumn => {
    const rightColumn = right.columns[index] ?? leftColumn;
    const oid = commonType([leftColumn.type.oid, rightColumn.type.oid], word, () =>
      targetPosition(level.environment, select.rarg, index),
    );
    const settled = oid === oids.unknown ? oids.text : oid;
    if (!all && !isOrderable(settled)) {
      throw new SqlError(
        "undefined_function",
        `could not identify an equality operator for type ${formatType(settled)}`,
        { position: targetPosition(level.environment, select.larg, index) },
      );
    }
    const isSame = sameType(leftColumn, rightColumn) && sameDeclaredType(leftColumn, rightColumn);
    const plain = typeRef(settled, isSame && settled === oid ? leftColumn.typmod : -1);
    const type = commonDomain([leftColumn, rightColumn]) ?? plain;
    return outputColumn(typeOfColumn(type), leftColumn.name);
  });
  for (const side of [select.larg, select.rarg]) settleNotes(level.environment, side, columns);
  return {
    kind: "setOperation",
    operation,
    all,
    left: coerceColumns(level.environment, left, columns),
    right: coerceColumns(level.environment, right, columns),
    columns,
  };
}

/**
 * Literals without a type take that of the other side, which the text of a view says. A side that is an operation has
 * settled its own.
 */
export function settleNotes(
  environment: Environment,
  side: SelectStmt | undefined,
  columns: readonly OutputColumn[],
): void {
  const { notes } = environment;
  if (notes === undefined || side === undefined) return;
  const note = notes.selects.get(side);
  if (note === undefined) return;
  const targets = note.targets.map((target, at) => {
    const { type } = columns[at] ?? target.expression.result;
    const isOpen = target.expression.result.type.oid === oids.unknown;
    return isOpen && !target.isJunk
      ? { ...target, expression: coerceArgument(environment, target.expression, type.oid) }
      : target;
  });
  notes.selects.set(side, { ...note, targets });
}

function operationOf(select: SelectStmt): SetOperationPlan["operation"] {
  switch (select.op) {
    case "SETOP_INTERSECT":
      return "intersect";
    case "SETOP_EXCEPT":
      return "except";
    default:
      return "union";
  }
}

/** Where an error about a column of a query points: at its expression in the first target list. */
export function targetPosition(
  environment: Environment,
  side: SelectStmt | undefined,
  index = 0,
): number | undefined {
  let select = side;
  while (select?.larg !== undefined) select = select.larg;
  const target = select?.targetList?.[index];
  if (target === undefined || !("ResTarget" in target)) return undefined;
  const { val } = target.ResTarget;
  return val === undefined ? undefined : startOfNode(environment.source, val);
}
