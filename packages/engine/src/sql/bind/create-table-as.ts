import { SqlError, notSupported } from "#base/errors.ts";
import type { IntoClause, Node, SelectStmt } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import { onCommitOf, placeNewTable } from "./new-relation.ts";
import { bindQueryStatement, isQueryNode } from "./query-statement.ts";
import type { CreateTableAsStatement } from "./statement.ts";
import type { ColumnDefinition } from "./table-elements.ts";
import { textType, typeOfColumn } from "./type-ref.ts";
import { requireColumnCount } from "./table-definition.ts";

/** The INTO of a UNION stands in its first query. */
export function intoOf(select: SelectStmt): IntoClause | undefined {
  let first = select;
  while (first.larg !== undefined) first = first.larg;
  return first.intoClause;
}

/** Attempts at a long statement know its queries by their nodes, so each has to get the same copy. */
const copiesWithoutInto = new WeakMap<SelectStmt, SelectStmt>();

function withoutInto(select: SelectStmt): SelectStmt {
  const known = copiesWithoutInto.get(select);
  if (known !== undefined) return known;
  const copy = { ...select };
  copiesWithoutInto.set(select, copy);
  let first = copy;
  while (first.larg !== undefined) first = first.larg = { ...first.larg };
  delete first.intoClause;
  return copy;
}

/** CREATE TABLE … AS query, SELECT … INTO. */
export function bindCreateTableAs(
  environment: Environment,
  query: Node,
  into: IntoClause,
  ifNotExists: boolean,
): CreateTableAsStatement {
  if (into.rel === undefined) throw notSupported("INTO without a table");
  if (!isQueryNode(query) || !("SelectStmt" in query)) {
    throw notSupported("CREATE TABLE AS from a statement other than a query");
  }
  const place = placeNewTable(environment, into.rel, ifNotExists);
  const select = withoutInto(query.SelectStmt);
  const { plan, isReadOnly, lockingPhrase } = bindQueryStatement(environment, {
    SelectStmt: select,
  });
  const names = nameParts(into.colNames);
  if (names.length > plan.columns.length) {
    throw new SqlError("syntax_error", "too many column names were specified");
  }
  requireColumnCount(plan.columns.length);
  const columns = plan.columns.map((column, index): ColumnDefinition => ({
    name: names[index] ?? column.name,
    type: column.type.oid === oids.unknown ? textType : typeOfColumn(column),
    notNull: false,
    defaultSql: undefined,
    defaultValue: undefined,
  }));
  const seen = new Set<string>();
  for (const column of columns) {
    const { type } = column.type;
    if (type.kind === "pseudo") {
      throw new SqlError(
        "invalid_table_definition",
        `column "${column.name}" has pseudo-type ${formatType(type.oid)}`,
      );
    }
    if (seen.has(column.name)) {
      throw new SqlError("duplicate_column", `column "${column.name}" specified more than once`);
    }
    seen.add(column.name);
  }
  return {
    kind: "createTableAs",
    ...place,
    ifNotExists,
    columns,
    onCommit: onCommitOf(environment, into.rel, into.onCommit),
    isUnlogged: into.rel.relpersistence === "u",
    plan,
    withData: into.skipData !== true,
    holdsRows: !isReadOnly || lockingPhrase !== undefined,
  };
}
