import { SqlError, notSupported } from "#base/errors.ts";
import { expressionAt, hasHiddenKey } from "#catalog/descriptor.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Node } from "#sql/parse/ast.ts";
import type { RangeStatement, RangeTarget } from "#sql/parse/range-statement.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { assignTo } from "./assign-to.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { bindExpression } from "./expression-binding.ts";
import { lookupRelation, lookupTable, shownName } from "./lookup-relation.ts";
import type { OutputColumn } from "./query-plan.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import { startOf } from "./start-of.ts";
import type {
  ConfigureZoneStatement,
  ShowRangesStatement,
  ShowZoneStatement,
  SplitAtStatement,
} from "./statement.ts";
import { outputColumn, typeRef } from "./type-ref.ts";

/** What SPLIT AT answers: one row a split. */
export const splitColumns: readonly OutputColumn[] = [
  column("key", oids.text),
  column("left_range_id", oids.int8),
  column("range_id", oids.int8),
];

/** What SHOW RANGES answers: one row a range, in the order of the keys. */
export const rangeColumns: readonly OutputColumn[] = [
  column("start_key", oids.text),
  column("end_key", oids.text),
  column("range_id", oids.int8),
  column("replicas", oids.text),
  column("lease_holder", oids.int8),
  column("record_count", oids.int8),
  column("range_size_bytes", oids.int8),
  column("reads_per_second", oids.float8),
  column("writes_per_second", oids.float8),
  column("problems", oids.text),
];

/** What SHOW ZONE CONFIGURATION answers: the zone is NULL where the table is kept as the rest of the cluster. */
export const zoneColumns: readonly OutputColumn[] = [
  column("table_name", oids.text),
  column("zone", oids.text),
  column("replication_factor", oids.int8),
];

function column(name: string, typeOid: number): OutputColumn {
  return outputColumn(typeRef(typeOid), name);
}

/** Statements about ranges. `node` is the VALUES with what they say of rows. */
export function bindRangeStatement(
  environment: Environment,
  node: Node,
  statement: RangeStatement,
): SplitAtStatement | ShowRangesStatement | ConfigureZoneStatement | ShowZoneStatement {
  switch (statement.kind) {
    case "splitAt": {
      const subject = statement.target.kind === "index" ? "INDEX" : "TABLE";
      const { table, index } = indexOf(environment, statement.target);
      const rows = rowsOf(environment, node, { table, index, subject: "SPLIT AT" });
      return { kind: "splitAt", subject, table, index, rows };
    }
    case "showRanges": {
      const { target, database } = statement;
      if (database !== undefined && database !== environment.catalog.snapshot.database.name) {
        throw new SqlError("invalid_catalog_name", `database "${database}" does not exist`);
      }
      if (target === undefined) return { kind: "showRanges", of: undefined, row: undefined };
      const { table, index } = indexOf(environment, target);
      const of = { table, index: target.kind === "index" ? index : undefined };
      return { kind: "showRanges", of, row: undefined };
    }
    case "configureZone": {
      const { table } = indexOf(environment, statement.target);
      return { kind: "configureZone", table, zone: statement.zone };
    }
    case "showZone":
      return { kind: "showZone", table: indexOf(environment, statement.target).table };
    case "showRange": {
      const { table, index } = indexOf(environment, statement.target);
      const [row] = rowsOf(environment, node, { table, index, subject: "FOR ROW" });
      return { kind: "showRanges", of: { table, index }, row };
    }
  }
}

interface IndexPlace {
  readonly table: TableDescriptor;
  readonly index: IndexDescriptor;
}

/** The index of that name, or the primary key of the table of that name. */
function indexOf(environment: Environment, target: RangeTarget): IndexPlace {
  const name = {
    relname: target.name,
    location: target.location,
    ...(target.schema === undefined ? {} : { schemaname: target.schema }),
  };
  if (target.kind === "table") {
    const table = lookupTable(environment, name);
    return { table, index: table.primaryIndex };
  }
  const relation = lookupRelation(environment, name);
  if (relation.kind !== "index") {
    throw new SqlError("wrong_object_type", `"${shownName(name)}" is not an index`);
  }
  environment.tables.add(relation.table);
  return { table: relation.table, index: relation.index };
}

function rowsOf(
  environment: Environment,
  node: Node,
  { table, index, subject }: IndexPlace & { readonly subject: string },
): readonly (readonly Expression[])[] {
  if (index.isPrimary && hasHiddenKey(table)) {
    throw new SqlError(
      "wrong_object_type",
      `table "${table.name}" has no primary key that ${subject} could name`,
      { hint: "Its rows are ordered by a hidden number; name an index of it instead." },
    );
  }
  if (index.method === "gin") throw notSupported(`${subject} of a GIN index`);
  const lists = "SelectStmt" in node ? (node.SelectStmt.valuesLists ?? []) : [];
  const context = { environment, scope: new Scope(undefined, undefined), clause: clauses.execute };
  return lists.map((list) => {
    const items = "List" in list ? (list.List.items ?? []) : [];
    if (items.length > index.columnIds.length) {
      throw new SqlError(
        "syntax_error",
        `${subject} has more values than index "${index.name}" has columns`,
        { detail: `${items.length} values, ${index.columnIds.length} columns.` },
      );
    }
    return items.map((item, at) => {
      const id = index.columnIds[at] ?? 0;
      const descriptor = expressionAt(index, id) ?? table.columns.find((one) => one.id === id);
      const value = bindExpression(context, item);
      if (descriptor === undefined) {
        throw new SqlError("undefined_column", `index "${index.name}" has no such column`, {
          position: startOf(value),
        });
      }
      return assignTo(environment, descriptor, value);
    });
  });
}
