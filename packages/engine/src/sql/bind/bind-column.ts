import { SqlError, notSupported } from "#base/errors.ts";
import type { ColumnRef } from "#sql/parse/ast.ts";
import { rowTypeOid } from "#sql/types/user-type.ts";
import { nameParts } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { liftExpression } from "./expression-walk.ts";
import { callOf, ifCallable } from "./functional-notation.ts";
import { invalidFromReference, missingColumn } from "./missing-name.ts";
import { valueWherePresent } from "./row-presence.ts";
import type { Scope, ScopeColumn, ScopeRelation } from "./scope.ts";
import type { BindContext } from "./bind-context.ts";
import { hasSystemColumn, refuseInDefinition, systemColumn } from "./system-column.ts";
import { attributesOf } from "./row-attributes.ts";
import { recordRef, typeRef } from "./type-ref.ts";
import { candidatesFor } from "./name-search.ts";

interface QualifiedColumnName {
  readonly schema: string | undefined;
  readonly relation: string | undefined;
  readonly column: string;
}

/** A column of the query or of one around it; a bare relation name is its whole row. */
export function bindColumnReference(context: BindContext, node: ColumnRef): Expression {
  const position = context.environment.position(node.location);
  const parts = nameParts(node.fields);
  if (context.clause.name === "DEFAULT expressions") {
    throw new SqlError(
      "feature_not_supported",
      "cannot use column reference in DEFAULT expression",
      { position },
    );
  }
  if (parts.at(-1) === "*" && "A_Star" in (node.fields?.at(-1) ?? {})) {
    // f(t.*) gets the row as one value.
    const [alias, ...others] = parts.slice(0, -1).toReversed();
    const schema = others[0];
    const row = alias === undefined ? undefined : findWholeRow(context, alias, schema, position);
    if (row !== undefined) return row;
    throw alias === undefined
      ? new SqlError("syntax_error", 'row expansion via "*" is not supported here', { position })
      : invalidFromReference(context.scope, alias, position);
  }
  const name = splitName(parts, position, context.environment.catalog.snapshot.database.name);
  refuseInDefinition(context.clause, name.column);
  return name.relation === undefined
    ? bindUnqualified(context, name.column, position)
    : (bindQualified(context, { ...name, relation: name.relation }, position) ??
        bindCallOnRow(context, node, name));
}

/** `t.count` is count(t) where t has no such column. */
function bindCallOnRow(
  context: BindContext,
  { fields = [], location = -1 }: ColumnRef,
  { relation, column }: QualifiedColumnName,
): Expression {
  const { environment } = context;
  const row = { ColumnRef: { fields: [...fields.slice(0, -1), { A_Star: {} }], location } };
  const call = { FuncCall: callOf(column, row, location) };
  const found = environment.isFunctionName(column)
    ? ifCallable(() => environment.bindExpression(context, call))
    : undefined;
  if (found !== undefined) return found;
  throw missingColumn(context.scope, relation, column, environment.position(location));
}

function splitName(
  parts: readonly string[],
  position: number | undefined,
  databaseName: string,
): QualifiedColumnName {
  const column = parts.at(-1) ?? "";
  const relation = parts.length > 1 ? parts.at(-2) : undefined;
  const schema = parts.length > 2 ? parts.at(-3) : undefined;
  if (parts.length > 4) {
    throw new SqlError(
      "syntax_error",
      `improper qualified name (too many dotted names): ${parts.join(".")}`,
      { position },
    );
  }
  if (parts.length === 4 && parts[0] !== databaseName) {
    throw new SqlError(
      "feature_not_supported",
      `cross-database references are not implemented: ${parts.join(".")}`,
      { position },
    );
  }
  return { schema, relation, column };
}

function bindUnqualified(
  context: BindContext,
  name: string,
  position: number | undefined,
): Expression {
  let depth = 0;
  for (let scope: Scope | undefined = context.scope; scope !== undefined; scope = scope.parent) {
    const found = findColumn(scope.columns, name, position);
    if (found !== undefined) return columnFromScope(context, scope, depth, found, position);
    const { snapshot } = context.environment.catalog;
    const [relation, other] = scope.relations.filter((one) => hasSystemColumn(snapshot, one, name));
    if (other !== undefined) throw ambiguousColumn(name, position);
    if (relation !== undefined) {
      const column = systemColumn(relation, name, position);
      return systemColumnFromScope(context, scope, depth, relation, { name, column });
    }
    depth++;
  }
  const row = findWholeRow(context, name, undefined, position);
  if (row !== undefined) return row;
  throw missingColumn(context.scope, undefined, name, position);
}

/** Some are constants; one that stands in the scope's row may be read from further in. */
function systemColumnFromScope(
  context: BindContext,
  scope: Scope,
  depth: number,
  relation: ScopeRelation,
  { name, column: expression }: { readonly name: string; readonly column: Expression },
): Expression {
  if (name === "tableoid") return wherePresent(context, scope, depth, relation, expression);
  const { position } = expression;
  if (context.environment.notes !== undefined) {
    throw notSupported(`system column ${name} in a view`, { position });
  }
  if (expression.kind === "constant") {
    return wherePresent(context, scope, depth, relation, expression);
  }
  const column = { name, expression, tableId: 0, attributeNumber: 0, hidden: false };
  return columnFromScope(context, scope, depth, column, position);
}

/** The row of the relation that has this alias, here or further out. */
function findWholeRow(
  context: BindContext,
  alias: string,
  schema: string | undefined,
  position: number | undefined,
): Expression | undefined {
  let depth = 0;
  for (let scope: Scope | undefined = context.scope; scope !== undefined; scope = scope.parent) {
    const relation = findRelation(scope, alias, schema, position);
    if (relation !== undefined) return wholeRow(context, scope, depth, relation, position);
    depth++;
  }
  return undefined;
}

/** Undefined when the relation has no such column. */
function bindQualified(
  context: BindContext,
  name: QualifiedColumnName & { readonly relation: string },
  position: number | undefined,
): Expression | undefined {
  let depth = 0;
  for (let scope: Scope | undefined = context.scope; scope !== undefined; scope = scope.parent) {
    const relation = findRelation(scope, name.relation, name.schema, position);
    if (relation !== undefined) {
      const column = findColumn(relation.columns, name.column, position);
      if (column !== undefined) return columnFromScope(context, scope, depth, column, position);
      if (hasSystemColumn(context.environment.catalog.snapshot, relation, name.column)) {
        const system = { name: name.column, column: systemColumn(relation, name.column, position) };
        return systemColumnFromScope(context, scope, depth, relation, system);
      }
      return undefined;
    }
    depth++;
  }
  throw invalidFromReference(context.scope, name.relation, position);
}

function ambiguousColumn(name: string, position: number | undefined): SqlError {
  return new SqlError("ambiguous_column", `column reference "${name}" is ambiguous`, { position });
}

function findColumn(
  columns: readonly ScopeColumn[],
  name: string,
  position: number | undefined,
): ScopeColumn | undefined {
  let found: ScopeColumn | undefined;
  for (const column of candidatesFor(columns, name)) {
    if (column.name !== name || column.hidden) continue;
    if (found !== undefined) {
      throw ambiguousColumn(name, position);
    }
    found = column;
  }
  return found;
}

function findRelation(
  scope: Scope,
  alias: string,
  schema: string | undefined,
  position: number | undefined,
): ScopeRelation | undefined {
  let found: ScopeRelation | undefined;
  for (const relation of scope.relations) {
    if (relation.alias !== alias || relation.hiddenBy !== undefined) continue;
    if (schema !== undefined && relation.schema !== schema) continue;
    if (found !== undefined) {
      throw new SqlError("ambiguous_alias", `table reference "${alias}" is ambiguous`, {
        position,
      });
    }
    found = relation;
  }
  return found;
}

/** A column that the query mentions, and that a view therefore depends on. */
function columnFromScope(
  context: BindContext,
  scope: Scope,
  depth: number,
  column: ScopeColumn,
  position: number | undefined,
): Expression {
  context.environment.notes?.use(column);
  return seenFrom(context, scope, depth, column, position);
}

/** A scope's column, as seen from the `context` that lies `depth` levels further in. */
function seenFrom(
  context: BindContext,
  scope: Scope,
  depth: number,
  column: ScopeColumn,
  position: number | undefined,
): Expression {
  markReferences(context, scope, depth);
  const lifted = liftExpression(column.expression, depth);
  return { ...lifted, position };
}

function markReferences(context: BindContext, target: Scope, depth: number): void {
  if (depth === 0) return;
  context.environment.kept?.noteTrace();
  target.isReferenced = true;
  for (let scope: Scope | undefined = context.scope; scope !== target; scope = scope?.parent) {
    if (scope !== undefined) scope.isPassed = true;
  }
}

function wholeRow(
  context: BindContext,
  scope: Scope,
  depth: number,
  relation: ScopeRelation,
  position: number | undefined,
): Expression {
  const { relationOid = 0, joinAlias } = relation;
  const attributes = attributesOf(context.environment.catalog.snapshot, rowTypeOid(relationOid));
  // The row has all columns, also those that a view over it is too old to know. A hidden key has no number.
  const all = relation.columns.filter((column) => column.attributeNumber !== 0);
  const isWhole = attributes?.length === all.length;
  const shown = isWhole ? all : relation.columns.filter((column) => !column.hidden);
  // Such a row follows its relation, so a view that reads it needs none of the columns.
  const read = isWhole ? seenFrom : columnFromScope;
  const fields = shown.map((column) => read(context, scope, depth, column, position));
  // A function that gives one unnamed column is that column, not a row of it.
  const [only] = fields;
  if (fields.length === 1 && only !== undefined && relation.isScalarFunction === true) return only;
  const names = (isWhole ? attributes : shown).map(({ name }) => name);
  const result = isWhole
    ? typeRef(rowTypeOid(relationOid))
    : recordRef(
        fields.map((field, at) => ({ name: names[at] ?? "", typeOid: field.result.type.oid })),
      );
  const row: Expression = { kind: "row", fields, names, joinAlias, result, position };
  return wherePresent(context, scope, depth, relation, row);
}

/** Something of a relation's row, or null where an outer join has no row. */
function wherePresent(
  context: BindContext,
  scope: Scope,
  depth: number,
  relation: ScopeRelation,
  value: Expression,
): Expression {
  const mark = relation.isPadded === true ? relation.presence : undefined;
  if (mark === undefined) return value;
  return valueWherePresent(value, seenFrom(context, scope, depth, mark, value.position));
}

/** `(t).a` or `(t.*).a` where t is a relation in FROM. Undefined when the name is something else. */
export function findWholeRowColumn(
  context: BindContext,
  node: ColumnRef,
  field: string,
): Expression | undefined {
  const parts = nameParts(node.fields);
  const [alias] = parts;
  const hasStar = parts.length === 2 && "A_Star" in (node.fields?.[1] ?? {});
  if ((parts.length !== 1 && !hasStar) || alias === undefined) return undefined;
  const position = context.environment.position(node.location);
  let depth = 0;
  for (let scope: Scope | undefined = context.scope; scope !== undefined; scope = scope.parent) {
    if (!hasStar && findColumn(scope.columns, alias, position) !== undefined) return undefined;
    const relation = findRelation(scope, alias, undefined, position);
    if (relation !== undefined) {
      const column = findColumn(relation.columns, field, position);
      if (column !== undefined) return columnFromScope(context, scope, depth, column, position);
      if (hasStar) return undefined;
      const fields = [...(node.fields ?? []), { String: { sval: field } }];
      const name = { schema: undefined, relation: alias, column: field };
      return bindCallOnRow(context, { ...node, fields }, name);
    }
    depth++;
  }
  return undefined;
}

export interface StarColumn {
  readonly name: string;
  readonly expression: Expression;
  readonly tableId: number;
  readonly attributeNumber: number;
}

function isInStar({ hidden, isUnlisted }: ScopeColumn): boolean {
  return !hidden && isUnlisted !== true;
}

/** The columns of `*` or `t.*`; undefined when the reference is no star. */
export function expandStar(
  context: BindContext,
  node: ColumnRef,
): readonly StarColumn[] | undefined {
  const fields = node.fields ?? [];
  const last = fields.at(-1);
  if (last === undefined || !("A_Star" in last)) return undefined;
  const position = context.environment.position(node.location);
  if (fields.length === 1) {
    if (context.scope.relations.length === 0) {
      throw new SqlError("syntax_error", "SELECT * with no tables specified is not valid", {
        position,
      });
    }
    const columns = context.scope.columns.filter(isInStar);
    context.environment.expansion.addColumns({ made: columns.length });
    for (const column of columns) context.environment.notes?.use(column);
    return columns;
  }
  const parts = nameParts(fields);
  const alias = parts.at(-2) ?? "";
  const schema = parts.length > 2 ? parts.at(-3) : undefined;
  let depth = 0;
  for (let scope: Scope | undefined = context.scope; scope !== undefined; scope = scope.parent) {
    const relation = findRelation(scope, alias, schema, position);
    if (relation !== undefined) {
      const owner = scope;
      const distance = depth;
      context.environment.expansion.addColumns({ made: relation.columns.length });
      return relation.columns.filter(isInStar).map((column) => ({
        ...column,
        expression: columnFromScope(context, owner, distance, column, position),
      }));
    }
    depth++;
  }
  throw invalidFromReference(context.scope, alias, position);
}
