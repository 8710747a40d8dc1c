import { SqlError, notSupported } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CopyStmt, Node, RangeVar, SelectStmt } from "#sql/parse/ast.ts";
import { findTargetColumn } from "./assignment.ts";
import { bindCopyCondition } from "./copy-condition.ts";
import { bindCopyFormat } from "./copy-format.ts";
import { intoOf } from "./create-table-as.ts";
import type { Environment } from "./environment.ts";
import { nameParts } from "./environment.ts";
import { asTable, lookupRelation, withoutPosition } from "./lookup-relation.ts";
import type { InsertPlan } from "./query-plan.ts";
import { bindQueryStatement } from "./query-statement.ts";
import type { CopyFromStatement, CopyToStatement } from "./statement.ts";
import { boundTableExpressions } from "./stored-expression.ts";

/** COPY … FROM STDIN and COPY … TO STDOUT. Files of the server are nobody's to read or write. */
export function bindCopy(
  environment: Environment,
  node: CopyStmt,
): CopyFromStatement | CopyToStatement {
  if (node.is_program === true) throw notSupported("COPY with a program");
  if (node.filename !== undefined) throw notSupported("COPY with a file of the server");
  return node.is_from === true ? bindCopyFrom(environment, node) : bindCopyTo(environment, node);
}

function bindCopyFrom(environment: Environment, node: CopyStmt): CopyFromStatement {
  if (node.relation === undefined) throw notSupported("COPY FROM without a table");
  const name = withoutPosition(node.relation);
  const found = lookupRelation(environment, name);
  if (found.kind === "view") {
    throw new SqlError("wrong_object_type", `cannot copy to view "${found.view.name}"`, {
      hint: "To enable copying to a view, provide an INSTEAD OF INSERT trigger.",
    });
  }
  const table = asTable(environment, name, found);
  if (table.materialized !== undefined) {
    throw new SqlError("wrong_object_type", `cannot copy to materialized view "${table.name}"`);
  }
  const columns = bindColumns(environment, table, node.attlist);
  const names = columns.map((column) => column.name);
  const format = bindCopyFormat(environment, node.options ?? [], { isFrom: true, names });
  const { defaults, checks } = boundTableExpressions(environment, table);
  const given = new Set(columns.map((column) => column.id));
  const plan: InsertPlan = {
    kind: "insert",
    table,
    // The rows come from the client instead.
    source: { kind: "values", rows: [], columns: [] },
    columnIds: columns.map((column) => column.id),
    defaults: table.columns.flatMap((column) => {
      const value = given.has(column.id) ? undefined : defaults.get(column.id);
      return value === undefined ? [] : [{ columnId: column.id, value }];
    }),
    onConflict: undefined,
    checks,
    returning: undefined,
  };
  const { whereClause: where } = node;
  const condition = where && bindCopyCondition(environment, table, columns, where);
  return { kind: "copyFrom", plan, columns, format, condition };
}

/** The columns named, or all in order. */
function bindColumns(
  environment: Environment,
  table: TableDescriptor,
  nodes: readonly Node[] | undefined,
): readonly ColumnDescriptor[] {
  if (nodes === undefined) {
    return table.columns.filter(({ hidden, generated }) => !hidden && generated === undefined);
  }
  const columns: ColumnDescriptor[] = [];
  for (const name of nameParts(nodes)) {
    const column = findTargetColumn(environment, table, { name, location: -1 });
    if (columns.includes(column)) {
      throw new SqlError("duplicate_column", `column "${name}" specified more than once`);
    }
    if (column.generated !== undefined) {
      throw new SqlError(
        "invalid_column_reference",
        `column "${column.name}" is a generated column`,
        { detail: "Generated columns cannot be used in COPY." },
      );
    }
    columns.push(column);
  }
  return columns;
}

function bindCopyTo(environment: Environment, node: CopyStmt): CopyToStatement {
  const query = bindQueryStatement(environment, sourceOf(environment, node));
  if (query.plan.columns.length === 0 && query.command !== "SELECT") {
    throw new SqlError("feature_not_supported", "COPY query must have a RETURNING clause");
  }
  const names = query.plan.columns.map((column) => column.name);
  const format = bindCopyFormat(environment, node.options ?? [], { isFrom: false, names });
  return { kind: "copyTo", query, format };
}

/** COPY of a table is COPY of a query that reads it. */
function sourceOf(environment: Environment, node: CopyStmt): Node {
  const { relation, query, attlist } = node;
  if (query !== undefined) {
    if ("SelectStmt" in query && intoOf(query.SelectStmt) !== undefined) {
      throw new SqlError("feature_not_supported", "COPY (SELECT INTO) is not supported");
    }
    return query;
  }
  if (relation === undefined) throw notSupported("COPY TO without a table");
  const found = lookupRelation(environment, relation);
  const view =
    found.kind === "view"
      ? `view "${found.view.name}"`
      : found.kind === "table" && found.table.materialized !== undefined
        ? `materialized view "${found.table.name}"`
        : undefined;
  if (view !== undefined) {
    throw new SqlError("wrong_object_type", `cannot copy from ${view}`, {
      hint: "Try the COPY (SELECT ...) TO variant.",
    });
  }
  const columns = found.kind === "table" ? bindColumns(environment, found.table, attlist) : [];
  const hasGenerated =
    found.kind === "table" && found.table.columns.some(({ generated }) => generated !== undefined);
  const isWhole = attlist === undefined && !hasGenerated;
  const names = isWhole
    ? undefined
    : hasGenerated
      ? columns.map(({ name }) => name)
      : nameParts(attlist);
  return { SelectStmt: selectFrom(relation, names) };
}

/** Without names, it is of all columns. */
function selectFrom(relation: RangeVar, names: readonly string[] | undefined): SelectStmt {
  const fields = names?.map((sval) => ({ String: { sval } })) ?? [{ A_Star: {} }];
  return {
    targetList: fields.map((field) => ({ ResTarget: { val: { ColumnRef: { fields: [field] } } } })),
    fromClause: [{ RangeVar: relation }],
    limitOption: "LIMIT_OPTION_DEFAULT",
    op: "SETOP_NONE",
  };
}
