import { indexesOf, type TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import type { WantedValue } from "#sql/execute/statement-run.ts";
import { builtinTypes } from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { arrayNameOf } from "./type-row.ts";
import type { CatalogObjects } from "./virtual-relation.ts";

/*
 * A migration asks the catalog about one table after each of its steps, and the rows of all others would have to be made anew each time.
 * So where a scan wants one value in a column that says whose row it is, rows are made of those objects alone. That may give
 * more rows than are wanted, but leaves none of them out.
 */

type Narrowing = (snapshot: CatalogSnapshot, value: string | number) => CatalogObjects;

const nothing: CatalogObjects = {
  tables: [],
  sequences: [],
  views: [],
  virtualTables: [],
  types: [],
  builtinTypes: [],
};

/** An index stands for its table. */
const byRelationOid: Narrowing = (snapshot, oid) => {
  const relation = snapshot.findRelationById(Number(oid));
  switch (relation?.kind) {
    case "table":
    case "index":
      return { ...nothing, tables: [relation.table] };
    case "sequence":
      return { ...nothing, sequences: [relation.sequence] };
    case "view":
      return { ...nothing, views: [relation.view] };
    case "virtual":
      return { ...nothing, virtualTables: [relation.table] };
    case "composite":
      return { ...nothing, types: [relation.type] };
    case undefined:
      return nothing;
  }
};

const byTypeOid: Narrowing = (snapshot, oid) => {
  const id = userTypeOf(Number(oid))?.id ?? 0;
  const type = snapshot.findTypeById(id);
  return {
    ...byRelationOid(snapshot, id),
    types: type === undefined ? [] : [type],
    builtinTypes: builtinTypes.filter((one) => one.oid === oid),
  };
};

/** Also the objects whose arrays have the name, and the tables whose indexes do. */
const byName: Narrowing = (snapshot, wanted) => {
  const mayBeArray = String(wanted).startsWith("_");
  const hasName = ({ name }: { readonly name: string }): boolean =>
    name === wanted || (mayBeArray && arrayNameOf(name) === wanted);
  const isWanted = (table: TableDescriptor) => hasName(table) || indexesOf(table).some(hasName);
  return {
    tables: snapshot.tables.filter(isWanted),
    sequences: snapshot.sequences.filter(hasName),
    views: snapshot.views.filter(hasName),
    virtualTables: snapshot.virtualTables.all.filter(hasName),
    types: snapshot.types.filter(hasName),
    builtinTypes: builtinTypes.filter(hasName),
  };
};

/** By relation and column. */
export const narrowings: Readonly<Record<string, Readonly<Record<string, Narrowing>>>> = {
  pg_attrdef: { adrelid: byRelationOid },
  pg_attribute: { attrelid: byRelationOid },
  pg_class: { oid: byRelationOid, relname: byName },
  pg_constraint: { conrelid: byRelationOid },
  pg_index: { indrelid: byRelationOid, indexrelid: byRelationOid },
  pg_indexes: { tablename: byName, indexname: byName },
  pg_sequence: { seqrelid: byRelationOid },
  pg_sequences: { sequencename: byName },
  pg_stat_all_indexes: { relid: byRelationOid, relname: byName },
  pg_stat_all_tables: { relid: byRelationOid, relname: byName },
  pg_stat_user_indexes: { relid: byRelationOid, relname: byName },
  pg_stat_user_tables: { relid: byRelationOid, relname: byName },
  pg_stats: { tablename: byName },
  pg_tables: { tablename: byName },
  pg_type: { oid: byTypeOid, typname: byName },
  pg_views: { viewname: byName },
  columns: { table_name: byName },
  key_column_usage: { table_name: byName },
  sequences: { sequence_name: byName },
  table_constraints: { table_name: byName },
  table_privileges: { table_name: byName },
  tables: { table_name: byName },
  views: { table_name: byName },
};

/** Undefined if none of the values tells. */
export function objectsWith(
  wanted: readonly WantedValue[],
  table: VirtualTableDescriptor,
  snapshot: CatalogSnapshot,
): CatalogObjects | undefined {
  for (const { slot, value } of wanted) {
    const narrowing = narrowings[table.name]?.[table.columns[slot]?.name ?? ""];
    // Rows of many objects have 0 for an oid that they lack.
    const isOfOne = typeof value === "string" || (typeof value === "number" && value !== 0);
    if (narrowing !== undefined && isOfOne) return narrowing(snapshot, value);
  }
  return undefined;
}

export function allObjects(snapshot: CatalogSnapshot): CatalogObjects {
  const { tables, sequences, views, types } = snapshot;
  return {
    tables,
    sequences,
    views,
    types,
    virtualTables: snapshot.virtualTables.all,
    builtinTypes,
  };
}
