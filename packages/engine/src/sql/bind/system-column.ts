import { notSupported, SqlError } from "#base/errors.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { rowVersionFunction } from "#sql/types/row-version.ts";
import { clauses, type Clause } from "./bind-context.ts";
import type { Expression } from "./expression.ts";
import { rowPlace } from "./row-place.ts";
import type { ScopeRelation } from "./scope.ts";
import { typeRef } from "./type-ref.ts";

const versionColumns: ReadonlySet<string> = new Set(["xmin", "xmax", "cmin", "cmax"]);

/** Names that no column of a table can have. */
export const systemColumns: ReadonlySet<string> = new Set(["tableoid", "ctid", ...versionColumns]);

export function refuseSystemName(name: string): void {
  if (!systemColumns.has(name)) return;
  throw new SqlError(
    "duplicate_column",
    `column name "${name}" conflicts with a system column name`,
  );
}

/** Whether the relation has the column without declaring it. Views have none but tableoid. */
export function hasSystemColumn(
  snapshot: CatalogSnapshot,
  { relationOid }: ScopeRelation,
  name: string,
): boolean {
  if (relationOid === undefined || !systemColumns.has(name)) return false;
  const found = snapshot.findRelationById(relationOid);
  const isView = found?.kind === "view" || (found?.kind === "virtual" && found.table.isView);
  return !isView || name === "tableoid";
}

/** What is stored with a table may not depend on when a row was written. */
export function refuseInDefinition(clause: Clause, name: string): void {
  if (!versionColumns.has(name)) return;
  if (clause === clauses.indexExpression || clause === clauses.indexPredicate) {
    throw notSupported("index creation on system columns");
  }
  if (clause !== clauses.check && clause !== clauses.generated) return;
  const message =
    clause === clauses.check
      ? `system column "${name}" reference in check constraint is invalid`
      : `cannot use system column "${name}" in column generation expression`;
  throw new SqlError("invalid_column_reference", message);
}

/** One that the relation has. No row is seen that is being deleted, so xmax is 0 except in what an upsert returns. */
export function systemColumn(
  relation: ScopeRelation,
  name: string,
  position: number | undefined,
): Expression {
  const constant = (value: number, typeOid: number): Expression => {
    return { kind: "constant", value, result: typeRef(typeOid), position };
  };
  const { table, xmaxSlot: slot } = relation;
  switch (name) {
    case "tableoid":
      return constant(relation.relationOid ?? 0, oids.oid);
    case "ctid":
      if (table !== undefined) return rowPlace(relation, table, position);
      throw notSupported("system column ctid of a catalog", { position });
    case "xmin":
      return rowVersion(relation, position);
    case "xmax":
      if (slot === undefined) return constant(0, oids.xid);
      return { kind: "column", slot, name, result: typeRef(oids.xid), position };
    default:
      return constant(0, oids.cid);
  }
}

function rowVersion({ columns, table }: ScopeRelation, position: number | undefined): Expression {
  const args = columns.map(({ expression }) => expression);
  const fn = rowVersionFunction(
    args.map(({ result }, at) => ({ id: table?.columns[at]?.id ?? at, typeOid: result.type.oid })),
  );
  return { kind: "call", fn, args, syntax: "function", result: typeRef(oids.xid), position };
}
