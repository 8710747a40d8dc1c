import { readsColumn, type TableDescriptor } from "#catalog/descriptor.ts";
import { constraintsOf, type Constraint } from "#catalog/table-constraints.ts";
import { definitionsIn, outwardDependencies } from "#sql/execute/dependencies/dependency-graph.ts";
import type { SchemaObject } from "#sql/execute/dependencies/schema-object.ts";
import { findType } from "#sql/types/type.ts";
import { rowArrayOid, rowTypeOid, userTypeOf, userTypeOid } from "#sql/types/user-type.ts";
import { catalogOids, defaultOid } from "./catalog-oids.ts";
import { extensionDependRows } from "./extension-rows.ts";
import { hasDefault, namedIndexes, visibleColumns } from "./relation-rows.ts";
import { typeDependRows } from "./user-type-rows.ts";
import { viewDependRows } from "./view-rows.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

const { pgAttrdef, pgClass, pgConstraint, pgNamespace, pgType } = catalogOids;

/** An object by its catalog and its oid, or a column of it. */
type Address = readonly [catalog: number, oid: number, column?: number];

/** `n`: needs the other; `a`: goes with it; `i`: is a part of it. */
function depends(
  [classid, objid, objsubid = 0]: Address,
  deptype: "n" | "a" | "i",
  [refclassid, refobjid, refobjsubid = 0]: Address,
): NamedRow {
  return { classid, objid, objsubid, refclassid, refobjid, refobjsubid, deptype };
}

/** What DROP … CASCADE would follow. Database browsers show it as the dependencies of an object. */
function* dependRows(source: RowSource): Generator<NamedRow> {
  const { snapshot, tables } = source;
  for (const table of tables) {
    yield depends([pgClass, table.id], "n", [pgNamespace, table.schemaId]);
    for (const { id, type, domain } of visibleColumns(table)) {
      if (domain !== undefined || findType(type.oid)?.extension === undefined) continue;
      yield depends([pgClass, table.id, id], "n", [pgType, type.oid]);
    }
    yield* defaultDependRows(table);
    yield* indexDependRows(table);
    for (const constraint of constraintsOf(table)) yield* constraintDependRows(constraint);
  }
  for (const { id } of [...tables, ...snapshot.views]) {
    yield depends([pgType, rowTypeOid(id)], "i", [pgClass, id]);
    yield depends([pgType, rowArrayOid(id)], "i", [pgType, rowTypeOid(id)]);
  }
  for (const view of snapshot.views) {
    for (const { id, type, domain = type.oid, defaultSql } of view.columns) {
      const column: Address = [pgClass, view.id, id];
      if (userTypeOf(domain) !== undefined) yield depends(column, "n", [pgType, domain]);
      if (defaultSql === undefined) continue;
      yield depends([pgAttrdef, defaultOid(view, { id })], "a", column);
    }
  }
  for (const type of snapshot.types) {
    if (type.kind !== "domain") continue;
    for (const { oid } of type.checks) {
      yield depends([pgConstraint, oid], "a", [pgType, userTypeOid("domain", type.id)]);
    }
  }
  yield* sequenceDependRows(source);
  yield* referenceRows(source);
  yield* typeDependRows(source);
  yield* viewDependRows(source);
  yield* extensionDependRows(source);
}

function* defaultDependRows(table: TableDescriptor): Generator<NamedRow> {
  for (const column of visibleColumns(table).filter(hasDefault)) {
    const own: Address = [pgAttrdef, defaultOid(table, column)];
    yield depends(own, column.generated === undefined ? "a" : "i", [pgClass, table.id, column.id]);
    for (const id of column.generated?.columnIds ?? []) {
      yield depends(own, "n", [pgClass, table.id, id]);
    }
  }
}

function* indexDependRows(table: TableDescriptor): Generator<NamedRow> {
  for (const index of namedIndexes(table)) {
    const own: Address = [pgClass, index.oid];
    if (index.isConstraint) {
      yield depends(own, "i", [pgConstraint, index.constraintOid]);
      continue;
    }
    const read = visibleColumns(table).filter(({ id }) => readsColumn(index, id));
    for (const { id } of read) yield depends(own, "a", [pgClass, table.id, id]);
    // An index of expressions alone goes with its table as well.
    const { columnIds, includedColumnIds = [] } = index;
    if ([...columnIds, ...includedColumnIds].every((id) => id < 0)) {
      yield depends(own, "a", [pgClass, table.id]);
    }
  }
}

function columnsOf(constraint: Constraint): readonly number[] {
  switch (constraint.kind) {
    case "key":
      return [...constraint.index.columnIds, ...(constraint.index.includedColumnIds ?? [])];
    case "check":
      return constraint.check.columnIds;
    case "foreignKey":
      return constraint.foreignKey.columnIds;
  }
}

function* constraintDependRows(constraint: Constraint): Generator<NamedRow> {
  const own: Address = [pgConstraint, constraint.oid];
  const tableId = constraint.table.id;
  const columnIds = new Set(columnsOf(constraint));
  if (columnIds.size === 0) yield depends(own, "a", [pgClass, tableId]);
  for (const id of columnIds) {
    yield depends(own, "a", [pgClass, tableId, id]);
    if (constraint.kind === "check") yield depends(own, "n", [pgClass, tableId, id]);
  }
  if (constraint.kind !== "foreignKey") return;
  const { parentId, parentColumnIds, parentIndexOid } = constraint.foreignKey;
  for (const id of parentColumnIds) yield depends(own, "n", [pgClass, parentId, id]);
  yield depends(own, "n", [pgClass, parentIndexOid]);
}

/** A sequence goes with its column. */
function* sequenceDependRows({ sequences }: RowSource): Generator<NamedRow> {
  for (const { id, schemaId, ownedBy } of sequences) {
    const own: Address = [pgClass, id];
    yield depends(own, "n", [pgNamespace, schemaId]);
    if (ownedBy !== undefined) {
      const { isIdentity, tableId, columnId } = ownedBy;
      yield depends(own, isIdentity ? "i" : "a", [pgClass, tableId, columnId]);
    }
  }
}

/** Types and relations that columns and expressions name. By these, pg_dump knows what to write first. */
function* referenceRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const definition of definitionsIn(snapshot)) {
    const hidden =
      "primaryIndex" in definition ? definition.columns.filter((one) => one.hidden) : [];
    for (const { dependent, needed } of outwardDependencies(definition)) {
      // What a query needs stands under its rule.
      if (dependent.kind === "relation" || hidden.some(({ id }) => id === dependent.id)) continue;
      if (needed.kind !== "type" && needed.kind !== "relation") continue;
      yield depends(addressOf(dependent), "n", addressOf(needed));
    }
  }
}

function addressOf({ kind, ownerId, id }: SchemaObject): Address {
  if (kind === "column") return [pgClass, ownerId, id];
  if (kind === "default") return [pgAttrdef, defaultOid({ id: ownerId }, { id })];
  return [kind === "type" ? pgType : kind === "constraint" ? pgConstraint : pgClass, id];
}

export const dependRelationRows: RelationRows = { pg_depend: dependRows };
