import { SqlError, notSupported } from "#base/errors.ts";
import { isPrimaryKey, isReferable, hasHiddenKey } from "#catalog/descriptor.ts";
import type { ForeignKeyAction, TableDescriptor } from "#catalog/descriptor.ts";
import type { StoredRelation } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { constraintsOf } from "#catalog/table-constraints.ts";
import type { Constraint, RangeVar } from "#sql/parse/ast.ts";
import { canReferTo } from "#sql/types/equal-value.ts";
import { formatType } from "#sql/types/type.ts";
import { freeName, type ConstraintNames } from "./constraint-name.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import type { Neighbour } from "./generated-column.ts";
import { lookupRelation, withoutPosition } from "./lookup-relation.ts";
import { isTemporary } from "./new-relation.ts";
import type { ForeignKeyDefinition, KeyDefinition } from "./table-elements.ts";
import { systemColumns } from "./system-column.ts";
import { takeName } from "./table-definition.ts";
import { typeRef } from "./type-ref.ts";

/** As many columns as PostgreSQL's indexes have. */
const keyColumnsMax = 32;

/** What a foreign key has to know of either of its tables, of which one may not exist yet. */
export interface KeyedTable {
  readonly name: string;
  readonly columns: readonly Neighbour[];
  readonly primaryKey: readonly string[] | undefined;
  /** The columns of each unique index. */
  readonly uniques: readonly (readonly string[])[];
  /** Those of UNIQUE constraints that rows may break for a while. */
  readonly deferrable: readonly (readonly string[])[];
  /** Whether one of them is the primary key. */
  readonly defersPrimaryKey: boolean;
}

/** The constraint's own table, of which an existing one is known by its id, too. */
export interface ReferringTable extends KeyedTable {
  readonly id: number | undefined;
  readonly schema: string;
}

export function keyedTable(table: TableDescriptor): KeyedTable {
  const columns = table.columns.filter((column) => !column.hidden);
  const namesOf = (ids: readonly number[]): readonly string[] =>
    ids.map((id) => columns.find((column) => column.id === id)?.name ?? "");
  return {
    name: table.name,
    columns: columns.map(({ name, type, generated }) => {
      return { name, type: typeRef(type.oid, type.typmod), generated };
    }),
    primaryKey: hasHiddenKey(table) ? undefined : namesOf(table.primaryIndex.columnIds),
    uniques: table.secondaryIndexes.filter(isReferable).map((index) => namesOf(index.columnIds)),
    deferrable: table.secondaryIndexes
      .filter(({ deferrable }) => deferrable !== undefined)
      .map((index) => namesOf(index.columnIds)),
    defersPrimaryKey: table.secondaryIndexes.some(isPrimaryKey),
  };
}

/** A table that the same statement makes. */
export function newKeyedTable(
  { schema, name }: { readonly schema: string; readonly name: string },
  columns: readonly Neighbour[],
  keys: {
    readonly primaryKey: KeyDefinition | undefined;
    readonly uniques: readonly KeyDefinition[];
  },
): ReferringTable {
  return {
    id: undefined,
    schema,
    name,
    columns,
    primaryKey: keys.primaryKey?.columns,
    uniques: keys.uniques.filter((key) => !key.deferrable).map((key) => key.columns),
    deferrable: keys.uniques.filter((key) => key.deferrable).map((key) => key.columns),
    defersPrimaryKey: keys.uniques.some((key) => key.deferrable?.isPrimaryKey === true),
  };
}

/**
 * FOREIGN KEY and REFERENCES; the latter names no columns but stands with one. Checks are in PostgreSQL's order, so that
 * of several mistakes the same one is reported.
 */
export function bindForeignKey(
  environment: Environment,
  constraint: Constraint,
  child: ReferringTable,
  names: ConstraintNames,
  column?: string,
): ForeignKeyDefinition {
  const { pktable, conname } = constraint;
  if (pktable === undefined) throw notSupported("FOREIGN KEY without REFERENCES");
  if (constraint.fk_with_period === true || constraint.pk_with_period === true)
    throw notSupported("PERIOD");
  const columns = column === undefined ? nameParts(constraint.fk_attrs) : [column];
  const { snapshot } = environment.catalog;
  const name = conname ?? chooseName(snapshot, names, columns);
  takeName(names, name, conname !== undefined);
  const parent = findParent(environment, pktable, child);
  requireColumns(child, columns);
  const setColumns = nameParts(constraint.fk_del_set_cols);
  requireColumns(child, setColumns);
  for (const each of setColumns) {
    if (columns.includes(each)) continue;
    throw new SqlError(
      "invalid_column_reference",
      `column "${each}" referenced in ON DELETE SET action must be part of foreign key`,
    );
  }
  const isGenerated = ({ name: each, generated }: Neighbour): boolean =>
    generated !== undefined && columns.includes(each);
  if (child.columns.some(isGenerated)) refuseChanges(constraint);
  const parentColumns = referencedColumns(parent.table, nameParts(constraint.pk_attrs));
  if (columns.length !== parentColumns.length) {
    throw new SqlError(
      "invalid_foreign_key",
      "number of referencing and referenced columns for foreign key disagree",
    );
  }
  for (const [at, own] of columns.entries()) {
    const other = parentColumns[at] ?? "";
    requireReferable(
      name,
      { name: own, oid: typeOf(child, own) },
      { name: other, oid: typeOf(parent.table, other) },
    );
  }
  return {
    name,
    columns,
    parentId: parent.id,
    parentColumns,
    match: matchOf(constraint.fk_matchtype),
    onUpdate: actionOf(constraint.fk_upd_action),
    onDelete: actionOf(constraint.fk_del_action),
    deleteSetColumns: setColumns.length === 0 ? undefined : setColumns,
    deferrable: constraint.deferrable === true,
    initiallyDeferred: constraint.initdeferred === true,
    validated: constraint.skip_validation !== true,
  };
}

/** The value of a generated column follows from its row alone. */
function refuseChanges({ fk_upd_action, fk_del_action }: Constraint): void {
  const changes: readonly ForeignKeyAction[] = ["cascade", "setNull", "setDefault"];
  const isUpdate = changes.includes(actionOf(fk_upd_action));
  const isDelete = changes.slice(1).includes(actionOf(fk_del_action));
  if (!isUpdate && !isDelete) return;
  throw new SqlError(
    "syntax_error",
    `invalid ${isUpdate ? "ON UPDATE" : "ON DELETE"} action for foreign key constraint containing generated column`,
  );
}

function findParent(
  environment: Environment,
  name: RangeVar,
  child: ReferringTable,
): { readonly id: number | undefined; readonly table: KeyedTable } {
  if (meansNewTable(environment, name, child)) return { id: undefined, table: child };
  const relation = lookupRelation(environment, withoutPosition(name));
  switch (relation.kind) {
    case "index":
      throw new SqlError("wrong_object_type", `"${name.relname ?? ""}" is an index`);
    case "sequence":
      throw notTable(relation.sequence.name);
    case "view":
      throw notTable(relation.view.name);
    case "virtual":
      if (relation.table.isView) throw notTable(relation.table.name);
      throw new SqlError(
        "insufficient_privilege",
        `permission denied: "${relation.table.name}" is a system catalog`,
      );
    case "table": {
      const { table } = relation;
      if (table.materialized !== undefined) throw notTable(table.name);
      requireSameLife(environment, child.schema, table.schemaName);
      return table.id === child.id
        ? { id: table.id, table: child }
        : { id: table.id, table: keyedTable(table) };
    }
  }
}

/** A temporary table goes with its session, and would take the constraint with it. */
function requireSameLife(environment: Environment, child: string, parent: string): void {
  const kind = isTemporary(environment, child) ? "temporary" : "permanent";
  if (isTemporary(environment, parent) === (kind === "temporary")) return;
  throw new SqlError(
    "invalid_table_definition",
    `constraints on ${kind} tables may reference only ${kind} tables`,
  );
}

function notTable(name: string): SqlError {
  return new SqlError("wrong_object_type", `referenced relation "${name}" is not a table`);
}

/** Whether the name is that of the table which the statement makes, and which may hide others. */
function meansNewTable(
  { catalog }: Environment,
  { schemaname, relname = "" }: RangeVar,
  { id, name, schema }: ReferringTable,
): boolean {
  if (id !== undefined || relname !== name) return false;
  const { snapshot, searchPath, temporarySchema } = catalog;
  if (schemaname === "pg_temp") return schema === temporarySchema;
  if (schemaname !== undefined) return schemaname === schema;
  const place = searchPath.indexOf(schema);
  const before = place === -1 ? searchPath : searchPath.slice(0, place);
  return snapshot.resolveRelation(relname, before) === undefined;
}

function requireColumns(table: KeyedTable, names: readonly string[]): void {
  for (const name of names) {
    if (table.columns.some((column) => column.name === name)) continue;
    throw systemColumns.has(name)
      ? new SqlError("feature_not_supported", "system columns cannot be used in foreign keys")
      : new SqlError(
          "undefined_column",
          `column "${name}" referenced in foreign key constraint does not exist`,
        );
  }
  if (names.length <= keyColumnsMax) return;
  throw new SqlError(
    "too_many_columns",
    `cannot have more than ${keyColumnsMax} keys in a foreign key`,
  );
}

/** The columns that are referred to: the primary key's, unless others are named that are unique together. */
function referencedColumns(parent: KeyedTable, named: readonly string[]): readonly string[] {
  if (named.length === 0) {
    if (parent.primaryKey !== undefined) return parent.primaryKey;
    if (parent.defersPrimaryKey) {
      throw new SqlError(
        "object_not_in_prerequisite_state",
        `cannot use a deferrable primary key for referenced table "${parent.name}"`,
      );
    }
    throw new SqlError(
      "undefined_object",
      `there is no primary key for referenced table "${parent.name}"`,
    );
  }
  requireColumns(parent, named);
  if (new Set(named).size < named.length) {
    throw new SqlError(
      "invalid_foreign_key",
      "foreign key referenced-columns list must not contain duplicates",
    );
  }
  const isNamed = (key: readonly string[]): boolean =>
    key.length === named.length && key.every((column) => named.includes(column));
  if ([parent.primaryKey ?? [], ...parent.uniques].some(isNamed)) return named;
  if (parent.deferrable.some(isNamed)) {
    throw new SqlError(
      "object_not_in_prerequisite_state",
      `cannot use a deferrable unique constraint for referenced table "${parent.name}"`,
    );
  }
  throw new SqlError(
    "invalid_foreign_key",
    `there is no unique constraint matching given keys for referenced table "${parent.name}"`,
  );
}

function typeOf(table: KeyedTable, name: string): number {
  return table.columns.find((column) => column.name === name)?.type.type.oid ?? 0;
}

/** `orders_customer_id_fkey`, numbered if a constraint of the schema has that name. */
function chooseName(
  snapshot: CatalogSnapshot,
  names: ConstraintNames,
  columns: readonly string[],
): string {
  const taken = new Set(names.taken);
  const isUsed = (name: string): boolean =>
    taken.has(name) ||
    snapshot
      .tablesBy(constraintNames, name)
      .some((table) => table.schemaName === names.schema && table.name !== names.table);
  return freeName([names.table, columns.join("_"), "fkey"], isUsed);
}

function constraintNames(relation: StoredRelation): readonly string[] {
  return relation.kind === "table" ? constraintsOf(relation.table).map(({ name }) => name) : [];
}

function matchOf(letter: string | undefined): ForeignKeyDefinition["match"] {
  if (letter === "p") throw notSupported("MATCH PARTIAL");
  return letter === "f" ? "full" : "simple";
}

const actions: Readonly<Record<string, ForeignKeyAction>> = {
  a: "noAction",
  r: "restrict",
  c: "cascade",
  n: "setNull",
  d: "setDefault",
};

function actionOf(letter: string | undefined): ForeignKeyAction {
  return actions[letter ?? "a"] ?? "noAction";
}

interface KeyColumn {
  readonly name: string;
  /** Of its type. */
  readonly oid: number;
}

/** 42804 when the one column of a foreign key cannot refer to the other. */
export function requireReferable(keyName: string, from: KeyColumn, to: KeyColumn): void {
  if (canReferTo(from.oid, to.oid)) return;
  throw new SqlError(
    "datatype_mismatch",
    `foreign key constraint "${keyName}" cannot be implemented`,
    {
      detail: `Key columns "${from.name}" and "${to.name}" are of incompatible types: ${formatType(from.oid)} and ${formatType(to.oid)}.`,
    },
  );
}
