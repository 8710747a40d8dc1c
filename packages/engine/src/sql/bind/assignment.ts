import { SqlError, notSupported } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Node, ResTarget } from "#sql/parse/ast.ts";
import { expandStar } from "./bind-column.ts";
import { bindExpression } from "./expression-binding.ts";
import { bindSubqueryPlan, rowFields } from "./bind-subquery.ts";
import { partTarget, isPartTarget, withPart } from "./assign-part.ts";
import { assignTo } from "./assign-to.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import type { Assignment } from "./query-plan.ts";
import { clauses, type BindContext } from "./bind-context.ts";
import { boundTableExpressions } from "./stored-expression.ts";
import { typeRef } from "./type-ref.ts";
import { startOfNode } from "./start-of.ts";
import { candidatesFor } from "./name-search.ts";

/** What DEFAULT means for a column. */
export function defaultOf(
  environment: Environment,
  table: TableDescriptor,
  column: ColumnDescriptor,
): Expression {
  const { defaults } = boundTableExpressions(environment, table);
  return (
    defaults.get(column.id) ?? {
      kind: "constant",
      value: null,
      result: typeRef(column.type.oid),
    }
  );
}

export function findTargetColumn(
  environment: Environment,
  table: TableDescriptor,
  target: ResTarget,
): ColumnDescriptor {
  const name = target.name ?? "";
  const position = environment.position(target.location);
  const column = candidatesFor(table.columns, name).find((one) => one.name === name && !one.hidden);
  if (column === undefined) {
    throw new SqlError(
      "undefined_column",
      `column "${name}" of relation "${table.name}" does not exist`,
      { position },
    );
  }
  return column;
}

/** The column, or the part of it that is assigned to. */
export function bindTarget(
  context: BindContext,
  table: TableDescriptor,
  target: ResTarget,
): ColumnDescriptor {
  const column = findTargetColumn(context.environment, table, target);
  return (target.indirection ?? []).length === 0 ? column : partTarget(context, column, target);
}

/** What a column is set to: for a part of it, its value with that part replaced. */
function addAssignment(
  context: BindContext,
  table: TableDescriptor,
  assignments: Assignment[],
  column: ColumnDescriptor,
  value: Expression,
): void {
  const assigned = assignTo(context.environment, column, value);
  if (!isPartTarget(column)) {
    assignments.push({ columnId: column.id, value: assigned });
    return;
  }
  const at = assignments.findIndex((other) => other.columnId === column.id);
  const index = table.columns.findIndex((other) => other.id === column.id);
  const container =
    assignments[at]?.value ?? context.scope.relations[0]?.columns[index]?.expression;
  if (container === undefined) throw notSupported("assignment to a part of a column here");
  const made = { columnId: column.id, value: withPart(column, container, assigned) };
  if (at === -1) assignments.push(made);
  else assignments[at] = made;
}

/** The SET list of UPDATE and of ON CONFLICT DO UPDATE. */
export function bindAssignments(
  context: BindContext,
  table: TableDescriptor,
  nodes: readonly Node[],
): readonly Assignment[] {
  const { environment } = context;
  const assignments: Assignment[] = [];
  const whole = new Set<number>();
  const named = new Set<number>();
  let multi: readonly Expression[] = [];
  let items: readonly GivenItem[] = [];
  for (const node of nodes) {
    if (!("ResTarget" in node) || node.ResTarget.val === undefined) {
      throw notSupported("assignment");
    }
    const { val, location } = node.ResTarget;
    const column = bindTarget(context, table, node.ResTarget);
    const isPart = isPartTarget(column);
    // Several parts may be set, but not beside the whole.
    const isTaken = (isPart ? whole : named).has(column.id);
    named.add(column.id);
    if (!isPart) whole.add(column.id);
    if (isTaken) {
      throw new SqlError("syntax_error", `multiple assignments to same column "${column.name}"`);
    }
    let value: Expression | undefined;
    if ("MultiAssignRef" in val) {
      const { source, colno = 1, ncolumns = 1 } = val.MultiAssignRef;
      if (source === undefined) throw notSupported("assignment");
      if ("RowExpr" in source) {
        if (colno === 1)
          items = (source.RowExpr.args ?? []).flatMap((item) => itemsOf(context, item));
        const item = items[colno - 1];
        if (items.length !== ncolumns || item === undefined) {
          throw columnCountMismatch(environment.position(source.RowExpr.location));
        }
        if ("expression" in item && isNeverGiven(column)) throw neverUpdated(column);
        value =
          "expression" in item ? item.expression : bindAssigned(context, table, column, item.node);
      } else {
        // Every column of the group carries the whole source; it is bound once.
        if (colno === 1) multi = bindMultiSource(context, source, ncolumns);
        if (isNeverGiven(column)) throw neverUpdated(column);
        value = multi[colno - 1];
      }
    } else {
      value = bindAssigned(context, table, column, val);
    }
    if (value === undefined) throw columnCountMismatch(environment.position(location));
    addAssignment(context, table, assignments, column, value);
  }
  return assignments;
}

/** An item of ROW(…), or one of the columns that `t.*` stands for there. */
type GivenItem = { readonly node: Node } | { readonly expression: Expression };

function itemsOf(context: BindContext, node: Node): readonly GivenItem[] {
  const star = "ColumnRef" in node ? expandStar(context, node.ColumnRef) : undefined;
  return star ?? [{ node }];
}

function columnCountMismatch(position: number | undefined): SqlError {
  return new SqlError("syntax_error", "number of columns does not match number of values", {
    position,
  });
}

/** DEFAULT or an expression. */
export function bindAssigned(
  context: BindContext,
  table: TableDescriptor,
  column: ColumnDescriptor,
  node: Node,
): Expression {
  if ("SetToDefault" in node && isPartTarget(column)) {
    const part = column.steps.at(-1)?.kind === "field" ? "a subfield" : "an array element";
    throw new SqlError("feature_not_supported", `cannot set ${part} to DEFAULT`, {
      position: context.environment.position(node.SetToDefault.location),
    });
  }
  if ("SetToDefault" in node) return defaultOf(context.environment, table, column);
  if (isNeverGiven(column)) {
    throw context.clause === clauses.update ? neverUpdated(column) : neverInserted(column);
  }
  return bindExpression(context, node);
}

function generatedDetail({ name }: ColumnDescriptor): string {
  return `Column "${name}" is a generated column.`;
}

/** Whether statements may name no value for the column but DEFAULT. */
export function isNeverGiven({ identity, generated }: ColumnDescriptor): boolean {
  return identity === "always" || generated !== undefined;
}

/** 428C9: only the column's sequence, or expression, gives its values. */
export function neverInserted(column: ColumnDescriptor): SqlError {
  const { name } = column;
  if (column.generated !== undefined) {
    const message = `cannot insert a non-DEFAULT value into column "${name}"`;
    return new SqlError("generated_always", message, { detail: generatedDetail(column) });
  }
  return new SqlError(
    "generated_always",
    `cannot insert a non-DEFAULT value into column "${name}"`,
    {
      detail: `Column "${name}" is an identity column defined as GENERATED ALWAYS.`,
      hint: "Use OVERRIDING SYSTEM VALUE to override.",
    },
  );
}

function neverUpdated(column: ColumnDescriptor): SqlError {
  const { name, generated } = column;
  return new SqlError("generated_always", `column "${name}" can only be updated to DEFAULT`, {
    detail:
      generated === undefined
        ? `Column "${name}" is an identity column defined as GENERATED ALWAYS.`
        : generatedDetail(column),
  });
}

/** (a, b) = (SELECT …). */
function bindMultiSource(
  context: BindContext,
  source: Node,
  columnCount: number,
): readonly Expression[] {
  if (!("SubLink" in source)) {
    throw new SqlError(
      "feature_not_supported",
      "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression",
      { position: startOfNode(context.environment.source, source) },
    );
  }
  const position = context.environment.position(source.SubLink.location);
  const plan = bindSubqueryPlan(context, source.SubLink.subselect, position);
  if (plan.columns.length !== columnCount) throw columnCountMismatch(position);
  return rowFields(plan, position, {});
}
