import { SqlError } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import { formatType } from "#sql/types/type.ts";
import { bindExpression } from "./expression-binding.ts";
import { resolveUnknown } from "./coerce.ts";
import { nameParts } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { mapColumns } from "./expression-walk.ts";
import { findNamedTarget } from "./order-by.ts";
import { isOrderable } from "./orderable.ts";
import { ownPlace, placeOfSame } from "./same-items.ts";
import type { BindContext } from "./bind-context.ts";
import type { Target } from "./target-list.ts";
import { startOf } from "./start-of.ts";

export interface GroupBy {
  readonly groups: Expression[];
  /** Undefined when there is one set of all groups. */
  readonly sets: readonly (readonly number[])[] | undefined;
}

/** As many sets as PostgreSQL allows. */
const groupingSetsMax = 4096;

/** GROUP BY with expressions, aliases, positions, ROLLUP, CUBE and GROUPING SETS. */
export function bindGroupBy(
  context: BindContext,
  clause: { readonly nodes: readonly Node[]; readonly isDistinct: boolean },
  targets: Target[],
): GroupBy {
  const { nodes, isDistinct } = clause;
  const groups: Expression[] = [];
  if (!nodes.some((node) => "GroupingSet" in node)) {
    for (const node of nodes) bindItem(context, node, targets, groups);
    return { groups, sets: undefined };
  }
  let sets: readonly (readonly number[])[] = [[]];
  for (const node of nodes) {
    const alternatives = bindItem(context, node, targets, groups);
    if (sets.length * alternatives.length > groupingSetsMax) {
      throw new SqlError(
        "statement_too_complex",
        `too many grouping sets present (maximum ${groupingSetsMax})`,
      );
    }
    sets = sets.flatMap((set) => alternatives.map((other) => [...new Set([...set, ...other])]));
  }
  return { groups, sets: isDistinct ? withoutRepeats(sets) : sets };
}

/** GROUP BY DISTINCT: sets of the same groups count once. */
function withoutRepeats(sets: readonly (readonly number[])[]): readonly (readonly number[])[] {
  const byMembers = new Map<string, readonly number[]>();
  for (const set of sets) {
    const key = set.toSorted((a, b) => a - b).join();
    if (!byMembers.has(key)) byMembers.set(key, set);
  }
  return [...byMembers.values()];
}

/** The sets an item stands for: one for an expression, several for ROLLUP and its kin. */
function bindItem(
  context: BindContext,
  node: Node,
  targets: Target[],
  groups: Expression[],
): readonly (readonly number[])[] {
  if ("RowExpr" in node && node.RowExpr.row_format === "COERCE_IMPLICIT_CAST") {
    return [(node.RowExpr.args ?? []).map((arg) => addGroup(context, arg, targets, groups))];
  }
  if (!("GroupingSet" in node)) return [[addGroup(context, node, targets, groups)]];
  const { kind, content = [] } = node.GroupingSet;
  const inner = content.map((item) => bindItem(context, item, targets, groups));
  switch (kind) {
    case "GROUPING_SET_SETS":
      return inner.flat();
    case "GROUPING_SET_ROLLUP": {
      const parts = inner.map((alternatives) => alternatives[0] ?? []);
      return Array.from({ length: parts.length + 1 }, (_, dropped) =>
        parts.slice(0, parts.length - dropped).flat(),
      );
    }
    case "GROUPING_SET_CUBE": {
      const parts = inner.map((alternatives) => alternatives[0] ?? []);
      if (parts.length > 12) {
        throw new SqlError("too_many_columns", "CUBE is limited to 12 elements", {
          position: context.environment.position(node.GroupingSet.location),
        });
      }
      return Array.from({ length: 2 ** parts.length }, (_, mask) =>
        parts.flatMap((part, index) =>
          (mask & (1 << (parts.length - 1 - index))) === 0 ? part : [],
        ),
      );
    }
    default:
      return [[]];
  }
}

function addGroup(
  context: BindContext,
  node: Node,
  targets: Target[],
  groups: Expression[],
): number {
  const written = bindGroup(context, node, targets);
  // Another grouping set may mean the target that is written alike by its name or number.
  const target = targets[ownPlace(targets, written)];
  const expression = target?.expression ?? written;
  context.environment.notes?.groups.set(node, expression);
  const position = startOf(written);
  // An aggregate of this query may stand in a subquery.
  const pendingKinds = new Set<string | undefined>();
  mapColumns(expression, ({ slot }) => {
    pendingKinds.add(context.scope.pendingOf(slot)?.kind);
    return undefined;
  });
  if (pendingKinds.has("aggregate") || pendingKinds.has("grouping")) {
    throw new SqlError("grouping_error", "aggregate functions are not allowed in GROUP BY", {
      position,
    });
  }
  if (pendingKinds.has("window")) {
    throw new SqlError("windowing_error", "window functions are not allowed in GROUP BY", {
      position,
    });
  }
  const oid = expression.result.type.oid;
  if (!isOrderable(oid)) {
    throw new SqlError(
      "undefined_function",
      `could not identify an equality operator for type ${formatType(oid)}`,
      { position },
    );
  }
  // Two targets of one text are two groups: a grouping set may hold one of them and not the other.
  const existing =
    target === undefined ? placeOfSame(groups, expression) : groups.indexOf(expression);
  if (existing !== -1) return existing;
  groups.push(expression);
  return groups.length - 1;
}

/** A bare name is a column of FROM if there is one, and only then an output name. */
function bindGroup(context: BindContext, node: Node, targets: Target[]): Expression {
  const parts = "ColumnRef" in node ? nameParts(node.ColumnRef.fields) : [];
  const isFromColumn =
    parts.length === 1 &&
    context.scope.columns.some((column) => column.name === parts[0] && !column.hidden);
  const target = isFromColumn ? undefined : findNamedTarget(context, node, targets, "GROUP BY");
  return target?.expression ?? resolveUnknown(context.environment, bindExpression(context, node));
}
