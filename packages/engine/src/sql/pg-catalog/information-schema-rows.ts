import { databaseName, roleName } from "#catalog/builtin-objects.ts";
import { isPrimaryKey } from "#catalog/descriptor.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { createdExtensions } from "#catalog/extension.ts";
import { namesOf } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { constraintsOf, type Constraint } from "#catalog/table-constraints.ts";
import { functionsWithOids } from "#sql/execute/function-oids.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { findType, formatType, type SqlType, itemTypeOf } from "#sql/types/type.ts";
import { intervalTypmod, lengthOfTypmod, numericTypmod } from "#sql/types/typmod-packing.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { compositeRelationRows } from "./composite-rows.ts";
import { domainCheckClauses, domainOf, domainRelationRows } from "./domain-rows.ts";
import { arrayNameOf } from "./type-row.ts";
import { actionWords, withNames } from "./definition-text.ts";
import { functionResultOid } from "./type-rows.ts";
import { visibleColumns } from "./relation-rows.ts";
import { identityFacts, sequenceRows } from "./sequence-rows.ts";
import { viewColumns, viewInformationRows, viewTableRows } from "./view-information.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

function yesNo(value: boolean): string {
  return value ? "YES" : "NO";
}

function* schemataRows(source: RowSource): Generator<NamedRow> {
  for (const schema of source.snapshot.schemas) {
    yield {
      catalog_name: databaseName,
      schema_name: schema.name,
      schema_owner: schema.owner,
    };
  }
}

function* tableRows(source: RowSource): Generator<NamedRow> {
  const row = (schema: string, name: string, isView: boolean): NamedRow => ({
    table_catalog: databaseName,
    table_schema: schema,
    table_name: name,
    table_type: isView
      ? "VIEW"
      : source.snapshot.findSchema(schema)?.temporaryOn === undefined
        ? "BASE TABLE"
        : "LOCAL TEMPORARY",
    is_insertable_into: yesNo(!isView),
    is_typed: "NO",
  });
  for (const table of source.tables) {
    if (table.materialized === undefined) yield row(table.schemaName, table.name, false);
  }
  yield* viewTableRows(source);
  for (const table of source.virtualTables) {
    yield row(table.schemaName, table.name, table.isView);
  }
}

/** Bits and digits of exact and approximate numbers, as the standard counts them. */
const numberFacts: ReadonlyMap<
  number,
  readonly [precision: number, radix: number, scale: number | null]
> = new Map([
  [oids.int2, [16, 2, 0]],
  [oids.int4, [32, 2, 0]],
  [oids.int8, [64, 2, 0]],
  [oids.float4, [24, 2, null]],
  [oids.float8, [53, 2, null]],
]);

const timeTypes: ReadonlySet<number> = new Set([
  oids.time,
  oids.timetz,
  oids.timestamp,
  oids.timestamptz,
]);
const characterTypes: ReadonlySet<number> = new Set([oids.varchar, oids.bpchar]);
const bitTypes: ReadonlySet<number> = new Set([oids.bit, oids.varbit]);
const octetsPerCharacter = 4;
const textOctetsMax = 1_073_741_824;

/** A type that a user has made, or that of a relation's rows. */
function namedTypeOf(
  snapshot: CatalogSnapshot,
  id: number,
): { readonly schemaName: string; readonly name: string } | undefined {
  const relation = snapshot.findRelationById(id);
  if (relation === undefined) return snapshot.findTypeById(id);
  const { schema: schemaName, name } = namesOf(relation);
  return { schemaName, name };
}

/** What the columns of `columns` and `parameters` that describe a type say. */
export function typeFacts(snapshot: CatalogSnapshot, typeOid: number, typmod: number): NamedRow {
  const type = findType(typeOid);
  const user = userTypeOf(typeOid);
  const userType = user && namedTypeOf(snapshot, user.id);
  const isArray = user?.isArray ?? (type?.category === "A" && type.name.startsWith("_"));
  const isBuiltIn = userType === undefined && type?.extension === undefined;
  const numbers = numberFacts.get(typeOid);
  const decimal = typeOid === oids.numeric ? numericTypmod(typmod) : undefined;
  const length = characterTypes.has(typeOid) ? lengthOfTypmod(typmod) : undefined;
  const bits = bitTypes.has(typeOid) && typmod > 0 ? typmod : undefined;
  const octets =
    length !== undefined
      ? length * octetsPerCharacter
      : characterTypes.has(typeOid) || typeOid === oids.text
        ? textOctetsMax
        : null;
  return {
    data_type: isArray ? "ARRAY" : isBuiltIn ? formatType(typeOid) : "USER-DEFINED",
    character_maximum_length: length ?? bits ?? null,
    character_octet_length: octets,
    numeric_precision: numbers?.[0] ?? decimal?.precision ?? null,
    numeric_precision_radix: numbers?.[1] ?? (typeOid === oids.numeric ? 10 : null),
    numeric_scale: numbers?.[2] ?? decimal?.scale ?? null,
    datetime_precision: datetimePrecision(typeOid, typmod),
    interval_type: typeOid === oids.interval ? intervalFields(typmod) : null,
    udt_catalog: databaseName,
    udt_schema: userType?.schemaName ?? schemaOfExtension(snapshot, type) ?? "pg_catalog",
    udt_name:
      userType === undefined
        ? (type?.name ?? null)
        : isArray
          ? arrayNameOf(userType.name)
          : userType.name,
  };
}

function schemaOfExtension(
  snapshot: CatalogSnapshot,
  type: SqlType | undefined,
): string | undefined {
  return createdExtensions(snapshot).find(({ extension }) => extension.name === type?.extension)
    ?.schema.name;
}

/** `DAY TO SECOND(2)`; null for an interval that has all fields. */
function intervalFields(typmod: number): string | null {
  return /^interval (.*)/.exec(formatType(oids.interval, typmod))?.[1]?.toUpperCase() ?? null;
}

function datetimePrecision(typeOid: number, typmod: number): number | null {
  if (typeOid === oids.date) return 0;
  if (timeTypes.has(typeOid)) return typmod < 0 ? 6 : typmod;
  if (typeOid === oids.interval) return intervalTypmod(typmod)?.precision ?? 6;
  return null;
}

function columnRow(
  snapshot: CatalogSnapshot,
  schema: string,
  table: string,
  position: number,
  column: Pick<ColumnDescriptor, "name" | "type" | "notNull" | "domain">,
): NamedRow {
  const domain = domainOf(snapshot, column.domain);
  const shown = domain?.over ?? {
    oid: column.domain ?? column.type.oid,
    typmod: column.type.typmod,
  };
  return {
    table_catalog: databaseName,
    table_schema: schema,
    table_name: table,
    column_name: column.name,
    ordinal_position: position,
    is_nullable: yesNo(!column.notNull && domain?.notNull !== true),
    ...typeFacts(snapshot, shown.oid, shown.typmod),
    ...(domain && {
      domain_catalog: databaseName,
      domain_schema: domain.schemaName,
      domain_name: domain.name,
    }),
    dtd_identifier: String(position),
    is_self_referencing: "NO",
    is_identity: "NO",
    identity_cycle: "NO",
    is_generated: "NEVER",
    is_updatable: "YES",
  };
}

function* columnRows(source: RowSource): Generator<NamedRow> {
  for (const table of source.tables) {
    if (table.materialized !== undefined) continue;
    for (const column of visibleColumns(table)) {
      const { defaultSql, identity, generated } = column;
      yield {
        ...columnRow(source.snapshot, table.schemaName, table.name, column.id, column),
        ...(identity === undefined
          ? {
              column_default:
                defaultSql === undefined ? null : withNames(defaultSql, source.context),
            }
          : identityFacts(source.snapshot, table, column)),
        ...(generated && {
          is_generated: "ALWAYS",
          generation_expression: withNames(generated.sql, source.context),
        }),
      };
    }
  }
  for (const { view, column, isUpdatable } of viewColumns(source)) {
    const { defaultSql } = column;
    const { schemaName, name } = view;
    yield {
      ...columnRow(source.snapshot, schemaName, name, column.id, { ...column, notNull: false }),
      column_default: defaultSql === undefined ? null : withNames(defaultSql, source.context),
      is_updatable: yesNo(isUpdatable),
    };
  }
  for (const table of source.virtualTables) {
    for (const [at, column] of table.columns.entries()) {
      yield columnRow(source.snapshot, table.schemaName, table.name, at + 1, column);
    }
  }
}

function* columnColumnRows({ tables }: RowSource): Generator<NamedRow> {
  for (const table of tables) {
    for (const { generated, name } of table.columns) {
      for (const used of table.columns) {
        if (generated?.columnIds.includes(used.id) !== true) continue;
        yield {
          table_catalog: databaseName,
          table_schema: table.schemaName,
          table_name: table.name,
          column_name: used.name,
          dependent_column: name,
        };
      }
    }
  }
}

const constraintWords = { key: "UNIQUE", check: "CHECK", foreignKey: "FOREIGN KEY" } as const;

function constraintName(table: TableDescriptor, name: string): NamedRow {
  return {
    constraint_catalog: databaseName,
    constraint_schema: table.schemaName,
    constraint_name: name,
  };
}

function tableName(table: Pick<TableDescriptor, "schemaName" | "name">): NamedRow {
  return {
    table_catalog: databaseName,
    table_schema: table.schemaName,
    table_name: table.name,
  };
}

/** NOT NULL counts as a check in the standard, with a name made of oids. */
function notNullName(table: TableDescriptor, column: ColumnDescriptor): string {
  return `${table.schemaId}_${table.id}_${column.id}_not_null`;
}

function* tableConstraintRows(source: RowSource): Generator<NamedRow> {
  const common = { is_deferrable: "NO", initially_deferred: "NO", enforced: "YES" };
  for (const constraint of source.tables.flatMap(constraintsOf)) {
    const { kind, name, table } = constraint;
    const isPrimary = kind === "key" && isPrimaryKey(constraint.index);
    const key = kind === "foreignKey" ? constraint.foreignKey : undefined;
    const index = kind === "key" ? constraint.index : undefined;
    yield {
      ...constraintName(table, name),
      ...tableName(table),
      ...common,
      is_deferrable: yesNo(key?.deferrable ?? index?.deferrable !== undefined),
      initially_deferred: yesNo((key ?? index?.deferrable)?.initiallyDeferred === true),
      constraint_type: isPrimary ? "PRIMARY KEY" : constraintWords[kind],
      nulls_distinct:
        index === undefined || isPrimary ? null : yesNo(index.nullsNotDistinct !== true),
    };
  }
  for (const table of source.tables) {
    for (const column of visibleColumns(table)) {
      if (!column.notNull) continue;
      yield {
        ...constraintName(table, notNullName(table, column)),
        ...tableName(table),
        ...common,
        constraint_type: "CHECK",
      };
    }
  }
}

function* keyColumnRows(source: RowSource): Generator<NamedRow> {
  for (const constraint of source.tables.flatMap(constraintsOf)) {
    if (constraint.kind === "check") continue;
    const { table, name } = constraint;
    const foreignKey = constraint.kind === "foreignKey" ? constraint.foreignKey : undefined;
    const { columnIds } = foreignKey ?? (constraint.kind === "key" ? constraint.index : noColumns);
    const parentIndex = foreignKey && source.snapshot.findRelationById(foreignKey.parentIndexOid);
    const uniqueIds = parentIndex?.kind === "index" ? parentIndex.index.columnIds : [];
    for (const [at, id] of columnIds.entries()) {
      const parentId = foreignKey?.parentColumnIds[at] ?? 0;
      yield {
        ...constraintName(table, name),
        ...tableName(table),
        column_name: nameOfColumn(table, id),
        ordinal_position: at + 1,
        position_in_unique_constraint: foreignKey ? uniqueIds.indexOf(parentId) + 1 : null,
      };
    }
  }
}

const noColumns = { columnIds: [] } as const;

function nameOfColumn(table: TableDescriptor, id: number): string | null {
  return table.columns.find((column) => column.id === id)?.name ?? null;
}

/** The columns that a constraint speaks of; of a foreign key, those that it refers to. */
function* constraintColumnRows(source: RowSource): Generator<NamedRow> {
  for (const constraint of source.tables.flatMap(constraintsOf)) {
    const name = constraintName(constraint.table, constraint.name);
    const [table, ids] = columnsUsed(source, constraint);
    for (const id of ids)
      yield { ...name, ...tableName(table), column_name: nameOfColumn(table, id) };
  }
}

function columnsUsed(
  { snapshot }: RowSource,
  constraint: Constraint,
): readonly [TableDescriptor, readonly number[]] {
  const { table } = constraint;
  switch (constraint.kind) {
    case "key":
      return [table, constraint.index.columnIds];
    case "check":
      return [table, constraint.check.columnIds];
    case "foreignKey": {
      const { parentId, parentColumnIds } = constraint.foreignKey;
      return [snapshot.findTableById(parentId) ?? table, parentColumnIds];
    }
  }
}

function* referentialRows({ snapshot, tables }: RowSource): Generator<NamedRow> {
  for (const constraint of tables.flatMap(constraintsOf)) {
    if (constraint.kind !== "foreignKey") continue;
    const { table, name, foreignKey } = constraint;
    const parent = snapshot.findRelationById(foreignKey.parentIndexOid);
    // A unique index need not be a constraint.
    const unique = parent?.kind === "index" && parent.index.isConstraint ? parent : undefined;
    yield {
      ...constraintName(table, name),
      unique_constraint_catalog: unique === undefined ? null : databaseName,
      unique_constraint_schema: unique?.table.schemaName ?? null,
      unique_constraint_name: unique?.index.name ?? null,
      match_option: foreignKey.match === "full" ? "FULL" : "NONE",
      update_rule: actionWords[foreignKey.onUpdate],
      delete_rule: actionWords[foreignKey.onDelete],
    };
  }
}

function* checkRows(source: RowSource): Generator<NamedRow> {
  for (const constraint of source.tables.flatMap(constraintsOf)) {
    if (constraint.kind !== "check") continue;
    yield {
      ...constraintName(constraint.table, constraint.check.name),
      check_clause: `(${withNames(constraint.check.conditionSql, source.context)})`,
    };
  }
  yield* domainCheckClauses(source);
  for (const table of source.tables) {
    for (const column of visibleColumns(table)) {
      if (!column.notNull) continue;
      yield {
        ...constraintName(table, notNullName(table, column)),
        check_clause: `${column.name} IS NOT NULL`,
      };
    }
  }
}

function* routineRows(source: RowSource): Generator<NamedRow> {
  for (const [oid, fn] of functionsWithOids(source.context.server.functions)) {
    if (fn.kind === "aggregate" || fn.kind === "window") continue;
    const specific = `${fn.name}_${oid}`;
    const facts = typeFacts(source.snapshot, functionResultOid(fn), -1);
    yield {
      specific_catalog: databaseName,
      specific_schema: "pg_catalog",
      specific_name: specific,
      routine_catalog: databaseName,
      routine_schema: "pg_catalog",
      routine_name: fn.name,
      routine_type: "FUNCTION",
      data_type: facts["data_type"] ?? null,
      type_udt_catalog: databaseName,
      type_udt_schema: "pg_catalog",
      type_udt_name: facts["udt_name"] ?? null,
      routine_body: "EXTERNAL",
      external_language: "INTERNAL",
      is_deterministic: yesNo("volatility" in fn && fn.volatility === "immutable"),
    };
  }
}

function* privilegeRows(source: RowSource): Generator<NamedRow> {
  const tables = source.tables.filter(({ materialized }) => materialized === undefined);
  for (const table of [...tables, ...source.views]) {
    for (const privilege of [
      "INSERT",
      "SELECT",
      "UPDATE",
      "DELETE",
      "TRUNCATE",
      "REFERENCES",
      "TRIGGER",
    ]) {
      yield {
        grantor: roleName,
        grantee: roleName,
        ...tableName(table),
        privilege_type: privilege,
        is_grantable: "YES",
        with_hierarchy: yesNo(privilege === "SELECT"),
      };
    }
  }
}

function* columnPrivilegeRows(source: RowSource): Generator<NamedRow> {
  for (const column of columnRows(source)) {
    for (const privilege of ["INSERT", "SELECT", "UPDATE", "REFERENCES"]) {
      const grant = { grantor: roleName, grantee: roleName, is_grantable: "YES" };
      yield { ...column, ...grant, privilege_type: privilege };
    }
  }
}

/** Of keys, their own table; of foreign keys, the one that they refer to. */
function* constraintTableRows(source: RowSource): Generator<NamedRow> {
  for (const constraint of source.tables.flatMap(constraintsOf)) {
    if (constraint.kind === "check") continue;
    const [table] = columnsUsed(source, constraint);
    yield { ...constraintName(constraint.table, constraint.name), ...tableName(table) };
  }
}

/** What the arrays in columns are of. Tools join it to `columns` by the identifier. */
function* elementTypeRows({ snapshot, tables }: RowSource): Generator<NamedRow> {
  for (const { schemaName, name, columns } of [...tables, ...snapshot.views]) {
    for (const { id, type } of columns) {
      const itemOid = itemTypeOf(type.oid);
      if (itemOid === undefined) continue;
      yield {
        ...typeFacts(snapshot, itemOid, -1),
        character_octet_length: null,
        numeric_precision: null,
        numeric_precision_radix: null,
        numeric_scale: null,
        datetime_precision: null,
        object_catalog: databaseName,
        object_schema: schemaName,
        object_name: name,
        object_type: "TABLE",
        collection_type_identifier: String(id),
        dtd_identifier: `a${id}`,
      };
    }
  }
}

function* characterSetRows(): Generator<NamedRow> {
  yield {
    character_set_name: "UTF8",
    character_repertoire: "UCS",
    form_of_use: "UTF8",
    default_collate_catalog: databaseName,
  };
}

function* collationRows(): Generator<NamedRow> {
  for (const name of ["default", "C", "POSIX"]) {
    const place = { collation_catalog: databaseName, collation_schema: "pg_catalog" };
    yield { ...place, collation_name: name, pad_attribute: "NO PAD" };
  }
}

function* enabledRoleRows(): Generator<NamedRow> {
  yield { role_name: roleName };
}

function* catalogNameRows(): Generator<NamedRow> {
  yield { catalog_name: databaseName };
}

export const informationSchemaRows: RelationRows = {
  sequences: sequenceRows,
  schemata: schemataRows,
  tables: tableRows,
  columns: columnRows,
  column_column_usage: columnColumnRows,
  table_constraints: tableConstraintRows,
  key_column_usage: keyColumnRows,
  constraint_column_usage: constraintColumnRows,
  referential_constraints: referentialRows,
  check_constraints: checkRows,
  ...viewInformationRows,
  ...domainRelationRows(typeFacts),
  ...compositeRelationRows(typeFacts),
  routines: routineRows,
  table_privileges: privilegeRows,
  role_table_grants: privilegeRows,
  column_privileges: columnPrivilegeRows,
  role_column_grants: columnPrivilegeRows,
  column_udt_usage: columnRows,
  constraint_table_usage: constraintTableRows,
  element_types: elementTypeRows,
  character_sets: characterSetRows,
  collations: collationRows,
  enabled_roles: enabledRoleRows,
  information_schema_catalog_name: catalogNameRows,
};
