import { SqlError, notSupported } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Constraint } from "#sql/parse/ast.ts";
import { formatType } from "#sql/types/type.ts";
import { assignTo } from "./assign-to.ts";
import { clauses } from "./bind-context.ts";
import { coerce } from "./coerce.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import { deparse, prettyStyle } from "./deparse.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { bindExpression } from "./expression-binding.ts";
import { someExpression } from "./expression-walk.ts";
import { indexEnvironment } from "./index-binding.ts";
import { isMutable, refuseAttributes } from "./index-expression.ts";
import type { GeneratedDefinition } from "./table-elements.ts";
import { parseStored, tableScope, styleWithNames } from "./stored-expression.ts";
import { newTableScope, storedText, type NamedColumn } from "./table-definition.ts";
import { typeRef } from "./type-ref.ts";

/** A column as the expressions of its neighbours see it. */
export interface Neighbour extends NamedColumn {
  readonly generated?: object | undefined;
}

/** GENERATED ALWAYS AS (…) STORED. `columns` are those of the table, with this one. */
export function bindGenerated(
  environment: Environment,
  column: NamedColumn,
  { raw_expr: node }: Constraint,
  columns: readonly Neighbour[],
  names: ConstraintNames,
): GeneratedDefinition {
  const scope = newTableScope(columns, names);
  const clause = clauses.generated;
  if (node === undefined) throw notSupported("a generated column without an expression");
  const written = bindExpression({ environment, scope, clause }, node);
  const used = new Set<string>();
  someExpression(written, (one) => {
    if (one.kind === "row" && one.names !== undefined) throw wholeRow();
    if (one.kind !== "column") return false;
    const neighbour = columns[one.slot];
    if (neighbour?.generated !== undefined || neighbour?.name === column.name) {
      throw notPossible(
        `cannot use generated column "${one.name}" in column generation expression`,
        {
          detail: "A generated column cannot reference another generated column.",
        },
      );
    }
    used.add(one.name);
    return false;
  });
  refuseAttributes(written, "a generated column");
  // Whoever writes a row checks it against the domains of its columns.
  const { type, typmod } = column.type;
  const value = coerce(environment, written, typeRef(type.oid, typmod), "assignment");
  if (isMutable(written) || (value !== undefined && isMutable(value))) {
    throw notPossible("generation expression is not immutable");
  }
  if (value === undefined) {
    throw new SqlError(
      "datatype_mismatch",
      `column "${column.name}" is of type ${formatType(type.oid)} but default expression is of type ${formatType(written.result.type.oid)}`,
      { hint: "You will need to rewrite or cast the expression." },
    );
  }
  return { sql: storedText(written, value), columns: [...used] };
}

function notPossible(message: string, fields = {}): SqlError {
  return new SqlError("invalid_object_definition", message, fields);
}

function wholeRow(): SqlError {
  return notPossible("cannot use whole-row variable in column generation expression", {
    detail: "This would cause the generated column to depend on its own value.",
  });
}

const known = new WeakMap<TableDescriptor, ReadonlyMap<number, Expression>>();

/** What the generated columns of a table are computed from, over its row, by column id. */
export function generationOf(table: TableDescriptor): ReadonlyMap<number, Expression> {
  let expressions = known.get(table);
  if (expressions === undefined) {
    expressions = bindStored(table);
    known.set(table, expressions);
  }
  return expressions;
}

function bindStored(table: TableDescriptor): ReadonlyMap<number, Expression> {
  const expressions = new Map<number, Expression>();
  for (const column of table.columns) {
    const written = writtenGeneration(table, column);
    if (written === undefined) continue;
    expressions.set(column.id, assignTo(indexEnvironment(), column, written));
  }
  return expressions;
}

/** As its text has it, which may be of another type than the column. */
export function writtenGeneration(
  table: TableDescriptor,
  { generated }: ColumnDescriptor,
): Expression | undefined {
  if (generated === undefined) return undefined;
  const { environment, node } = parseStored(indexEnvironment(), generated.sql);
  const scope = tableScope(environment, table);
  return bindExpression({ environment, scope, clause: clauses.generated }, node);
}

/** For people. */
export function prettyGeneration(
  table: TableDescriptor,
  column: ColumnDescriptor,
): string | undefined {
  const written = writtenGeneration(table, column);
  return written && deparse(written, prettyStyle);
}

/** The columns of a table, with the names that they have in `renamed` in what they are generated from. */
export function columnsWithNames(
  table: TableDescriptor,
  renamed: TableDescriptor,
): readonly ColumnDescriptor[] {
  const style = styleWithNames(renamed);
  return renamed.columns.map((column) => {
    const written = writtenGeneration(table, column);
    return column.generated === undefined || written === undefined
      ? column
      : { ...column, generated: { ...column.generated, sql: deparse(written, style) } };
  });
}
