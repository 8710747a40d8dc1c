import { SqlError, notSupported } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import { bindExpression } from "./expression-binding.ts";
import { sortKey } from "./bind-sort-key.ts";
import { resolveUnknown } from "./coerce.ts";
import { nameParts } from "./environment.ts";
import type { Expression, SortKey } from "./expression.ts";
import { sameExpression, someExpression } from "./expression-walk.ts";
import { hasSame, placeOfSame, replaceItem } from "./same-items.ts";
import { sameSyntax } from "./same-syntax.ts";
import type { BindContext } from "./bind-context.ts";
import type { Target } from "./target-list.ts";

/**
 * The target that an item of ORDER BY, GROUP BY or DISTINCT ON names by alias or position, or whose subquery it repeats;
 * undefined when it is an expression of its own.
 */
export function findNamedTarget(
  context: BindContext,
  node: Node,
  targets: Target[],
  word: string,
): Target | undefined {
  const target = lookUpTarget(context, node, targets, word);
  if (target === undefined) return undefined;
  // What is compared cannot wait for INSERT or UNION to give it a type.
  const expression = resolveUnknown(context.environment, target.expression);
  if (expression === target.expression) return target;
  const settled = { ...target, expression };
  replaceItem(targets, target, settled);
  return settled;
}

function lookUpTarget(
  context: BindContext,
  node: Node,
  targets: readonly Target[],
  word: string,
): Target | undefined {
  if ("ColumnRef" in node) {
    const parts = nameParts(node.ColumnRef.fields);
    const [name] = parts;
    if (parts.length !== 1 || name === undefined) return undefined;
    const found = targets.filter((target) => target.name === name && !target.isJunk);
    const [first] = found;
    if (first === undefined) return undefined;
    if (found.some((target) => !sameExpression(target.expression, first.expression))) {
      throw new SqlError("ambiguous_column", `${word} "${name}" is ambiguous`, {
        position: context.environment.position(node.ColumnRef.location),
      });
    }
    return first;
  }
  if ("A_Const" in node && node.A_Const.isnull !== true) {
    const position = context.environment.position(node.A_Const.location);
    if (node.A_Const.ival === undefined) {
      throw new SqlError("syntax_error", `non-integer constant in ${word}`, { position });
    }
    const index = node.A_Const.ival.ival ?? 0;
    const target = targets.filter(({ isJunk }) => !isJunk)[index - 1];
    if (index < 1 || target === undefined) {
      throw new SqlError(
        "invalid_column_reference",
        `${word} position ${index} is not in select list`,
        { position },
      );
    }
    return target;
  }
  // Bound subqueries cannot be compared, so one that is repeated is known by its syntax. So is a parameter, whose
  // target may have no type yet.
  if (!hasSubqueryOrParameter(node)) return undefined;
  return targets.find(
    ({ written, expression }) =>
      written !== undefined &&
      (expression.kind === "parameter" ||
        someExpression(expression, ({ kind }) => kind === "subquery")) &&
      sameSyntax(context.environment.source, written, node),
  );
}

function hasSubqueryOrParameter(part: unknown): boolean {
  if (typeof part !== "object" || part === null) return false;
  return (
    "SubLink" in part || "ParamRef" in part || Object.values(part).some(hasSubqueryOrParameter)
  );
}

/** Binds ORDER BY; expressions that are not in the target list are added to it as junk. */
export function bindOrderBy(
  context: BindContext,
  nodes: readonly Node[],
  targets: Target[],
): readonly SortKey[] {
  const keys: SortKey[] = [];
  for (const node of nodes) {
    if (!("SortBy" in node) || node.SortBy.node === undefined) throw notSupported("ORDER BY item");
    const item = node.SortBy.node;
    const expression =
      findNamedTarget(context, item, targets, "ORDER BY")?.expression ??
      addTarget(context, item, targets);
    const key = sortKey(context, node.SortBy, expression);
    // A key that repeats an earlier one never decides anything.
    if (!hasSame(keys, key.expression)) keys.push(key);
  }
  return keys;
}

/** The expression of a target equal to the item, which is added as junk if there is none. */
export function addTarget(context: BindContext, node: Node, targets: Target[]): Expression {
  const bound = resolveUnknown(context.environment, bindExpression(context, node));
  const existing = targets[placeOfSame(targets, bound)];
  if (existing !== undefined) return existing.expression;
  targets.push({
    name: `sort ${targets.length}`,
    expression: bound,
    written: node,
    tableId: 0,
    attributeNumber: 0,
    isJunk: true,
  });
  return bound;
}
