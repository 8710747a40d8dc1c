import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import type { WantedValues } from "#sql/execute/statement-run.ts";
import type { Datum } from "#sql/types/datum.ts";
import { builtinTypes } from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { arrayNameOf } from "./type-row.ts";
import type { CatalogObjects } from "./virtual-relation.ts";

/*
 * A migration asks the catalog about one table after each of its steps, and the rows of all others would have to be made anew each time.
 * So where a scan wants a few values in a column that says whose row it is, rows are made of those objects alone. That may give
 * more rows than are wanted, but leaves none of them out.
 */

/** The objects come in the order of `allObjects`. */
type Narrowing = (
  snapshot: CatalogSnapshot,
  values: readonly (string | number)[],
) => CatalogObjects;

const nothing: CatalogObjects = {
  tables: [],
  sequences: [],
  views: [],
  virtualTables: [],
  types: [],
  builtinTypes: [],
};

/** An index stands for its table. */
function ofRelation(snapshot: CatalogSnapshot, oid: number): CatalogObjects {
  const relation = snapshot.findRelationById(oid);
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
}

function ofType(snapshot: CatalogSnapshot, oid: number): CatalogObjects {
  const id = userTypeOf(oid)?.id ?? 0;
  const type = snapshot.findTypeById(id);
  return {
    ...ofRelation(snapshot, id),
    types: type === undefined ? [] : [type],
    builtinTypes: builtinTypes.filter((one) => one.oid === oid),
  };
}

function byOid(objectsOf: (snapshot: CatalogSnapshot, oid: number) => CatalogObjects): Narrowing {
  return (snapshot, values) => {
    const each = values.map((oid) => objectsOf(snapshot, Number(oid)));
    if (each.length <= 1) return each[0] ?? nothing;
    const found = new Set(each.flatMap((objects) => Object.values(objects).flat()));
    const isFound = (object: unknown): boolean => found.has(object);
    const all = allObjects(snapshot);
    return {
      tables: all.tables.filter(isFound),
      sequences: all.sequences.filter(isFound),
      views: all.views.filter(isFound),
      virtualTables: all.virtualTables.filter(isFound),
      types: all.types.filter(isFound),
      builtinTypes: all.builtinTypes.filter(isFound),
    };
  };
}

const byRelationOid = byOid(ofRelation);
const byTypeOid = byOid(ofType);

/** Also the objects whose arrays have the name, and the tables whose indexes do. */
const byName: Narrowing = (snapshot, values) => {
  const names = new Set(values);
  const mayBeArray = values.some((name) => String(name).startsWith("_"));
  const hasName = ({ name }: { readonly name: string }): boolean =>
    names.has(name) || (mayBeArray && names.has(arrayNameOf(name)));
  const isWanted = (table: TableDescriptor) =>
    hasName(table) || hasName(table.primaryIndex) || table.secondaryIndexes.some(hasName);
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
  pg_class: { oid: byRelationOid, relname: byName, reltype: byTypeOid },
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
  pg_type: { oid: byTypeOid, typname: byName, typrelid: byRelationOid },
  pg_views: { viewname: byName },
  columns: { table_name: byName },
  key_column_usage: { table_name: byName },
  sequences: { sequence_name: byName },
  table_constraints: { table_name: byName },
  table_privileges: { table_name: byName },
  tables: { table_name: byName },
  views: { table_name: byName },
};

/** A search that tells whose rows are wanted. */
export interface ObjectSearch {
  readonly narrowing: Narrowing;
  readonly values: readonly (string | number)[];
}

/** The one with the fewest values. Undefined if none tells. */
export function objectSearch(
  wanted: readonly WantedValues[],
  table: VirtualTableDescriptor,
): ObjectSearch | undefined {
  let best: ObjectSearch | undefined;
  for (const { slot, values } of wanted) {
    const column = table.columns[slot]?.name ?? "";
    const narrowing = narrowings[table.name]?.[column];
    // Rows of many objects have 0 for the oid of another that they lack.
    const isOfOne = (value: Datum): value is string | number =>
      typeof value === "string" || (typeof value === "number" && (value !== 0 || column === "oid"));
    if (narrowing === undefined || !values.every(isOfOne)) continue;
    if (values.length < (best?.values.length ?? Infinity)) best = { narrowing, values };
  }
  return best;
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
