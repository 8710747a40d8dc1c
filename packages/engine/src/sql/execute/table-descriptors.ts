import { assert } from "#base/assert.ts";
import type {
  CheckDescriptor,
  ColumnDescriptor,
  IndexDescriptor,
  SchemaDescriptor,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import { expressionAt, indexesOf } from "#catalog/descriptor.ts";
import { hiddenRowId, roleName } from "#catalog/builtin-objects.ts";
import { withSuccessor } from "#catalog/successor.ts";
import type { NewIndexDefinition } from "#sql/bind/statement.ts";
import type { CheckDefinition, ColumnDefinition, KeyDefinition } from "#sql/bind/table-elements.ts";
import { keyDatum } from "./key-datum.ts";
import { storedDatum } from "./stored-datum.ts";

/** Gives out oids, in order. */
export type OidSource = () => number;

export interface TableDefinition {
  readonly schema: SchemaDescriptor;
  readonly name: string;
  readonly columns: readonly ColumnDefinition[];
  readonly primaryKey: KeyDefinition | undefined;
  readonly uniques: readonly KeyDefinition[];
  readonly checks: readonly CheckDefinition[];
  readonly indexes?: readonly NewIndexDefinition[];
  readonly onCommit?: TableDescriptor["onCommit"];
  readonly isUnlogged?: boolean | undefined;
}

/** How many oids a new table takes. */
export function oidsNeeded(definition: TableDefinition): number {
  const { uniques, checks, indexes = [] } = definition;
  return 3 + uniques.length * 2 + checks.length + indexes.length;
}

/** The first version of a table. 0A000 for types that cannot be stored or be keys. */
export function newTable(definition: TableDefinition, nextOid: OidSource): TableDescriptor {
  const id = nextOid();
  const keyNames = new Set(definition.primaryKey?.columns);
  const plain = definition.columns.map((column, at) =>
    columnDescriptor(column, at + 1, column.notNull || keyNames.has(column.name)),
  );
  const columns = definition.columns.map((column, at) =>
    withGeneration(plain[at] ?? hiddenRowId, column, plain),
  );
  const base: TableDescriptor = {
    id,
    schemaId: definition.schema.id,
    schemaName: definition.schema.name,
    name: definition.name,
    version: 0,
    owner: roleName,
    columns: definition.primaryKey === undefined ? [...columns, hiddenRowId] : columns,
    nextColumnId: columns.length + 1,
    primaryIndex: {
      id: 1,
      oid: nextOid(),
      constraintOid: nextOid(),
      name: definition.primaryKey?.name ?? hiddenRowId.name,
      unique: true,
      columnIds: columnIdsOf(columns, definition.primaryKey?.columns, [hiddenRowId.id]),
      hashBuckets: definition.primaryKey?.hashBuckets,
      isConstraint: true,
      isPrimary: true,
    },
    secondaryIndexes: [],
    nextIndexId: 2,
    checks: [],
    comment: undefined,
    onCommit: definition.onCommit,
    ...(definition.isUnlogged === true && { isUnlogged: true }),
  };
  checkKey(base, base.primaryIndex);
  // In the order in which they take their oids.
  const uniques = definition.uniques.map((key) => uniqueIndex(base, key, nextOid));
  const checks = definition.checks.map((check) => checkDescriptor(base, check, nextOid));
  const others = (definition.indexes ?? []).map((index) => plainIndex(index, nextOid()));
  return withIndexes({ ...base, checks }, [...uniques, ...others]);
}

function columnDescriptor(
  column: ColumnDefinition,
  id: number,
  notNull: boolean,
): ColumnDescriptor {
  const { type, typmod } = column.type;
  storedDatum(type.oid);
  return {
    id,
    name: column.name,
    type: { oid: type.oid, typmod },
    domain: column.type.domain,
    notNull,
    defaultSql: column.defaultSql,
    missingValue: undefined,
    hidden: false,
    comment: column.comment,
  };
}

/** With the expression of a generated column, whose neighbours have their ids by now. */
function withGeneration(
  column: ColumnDescriptor,
  { generated }: ColumnDefinition,
  columns: readonly ColumnDescriptor[],
): ColumnDescriptor {
  if (generated === undefined) return column;
  const columnIds = columnIdsOf(columns, generated.columns, []);
  return { ...column, generated: { sql: generated.sql, columnIds } };
}

function columnIdsOf(
  columns: readonly ColumnDescriptor[],
  names: readonly string[] | undefined,
  otherwise: readonly number[],
): readonly number[] {
  if (names === undefined) return otherwise;
  return names.map((name) => {
    const column = columns.find((one) => one.name === name);
    assert(column !== undefined, `key column ${name} was not checked by the binder`);
    return column.id;
  });
}

/** 0A000 for a column whose type cannot be part of a key. */
function checkKey(table: TableDescriptor, index: IndexDescriptor): void {
  for (const id of index.columnIds) {
    const part = expressionAt(index, id) ?? table.columns.find((column) => column.id === id);
    keyDatum(part?.type.oid ?? 0);
  }
}

type NewIndex = Omit<IndexDescriptor, "id">;

export function withUnique(
  table: TableDescriptor,
  key: KeyDefinition,
  nextOid: OidSource,
): TableDescriptor {
  return withIndexes(withoutReplaced(table, key), [uniqueIndex(table, key, nextOid)]);
}

function uniqueIndex(table: TableDescriptor, key: KeyDefinition, nextOid: OidSource): NewIndex {
  return {
    oid: key.replacesOid ?? nextOid(),
    constraintOid: nextOid(),
    name: key.name,
    unique: key.deferrable === undefined,
    deferrable: key.deferrable,
    columnIds: columnIdsOf(table.columns, key.columns, []),
    includedColumnIds: key.included && columnIdsOf(table.columns, key.included, []),
    nullsNotDistinct: key.nullsNotDistinct === true ? true : undefined,
    isConstraint: true,
    isPrimary: false,
  };
}

function withoutReplaced(table: TableDescriptor, key: KeyDefinition | undefined): TableDescriptor {
  const secondaryIndexes = table.secondaryIndexes.filter(({ oid }) => oid !== key?.replacesOid);
  return { ...table, secondaryIndexes };
}

/** One that is no constraint. */
export function withPlainIndex(
  table: TableDescriptor,
  index: NewIndexDefinition,
  oid: number,
): TableDescriptor {
  return withIndexes(table, [plainIndex(index, oid)]);
}

function plainIndex({ name, definition }: NewIndexDefinition, oid: number): NewIndex {
  return { oid, constraintOid: 0, name, ...definition, isConstraint: false, isPrimary: false };
}

/** Secondary indexes, under the next index ids; their entries are the caller's to write. */
function withIndexes(table: TableDescriptor, indexes: readonly NewIndex[]): TableDescriptor {
  // Not a spread, which would give each index a hidden class of its own.
  const added = indexes.map((index, at) =>
    Object.assign({}, index, { id: table.nextIndexId + at }),
  );
  for (const index of added) checkKey(table, index);
  return {
    ...table,
    secondaryIndexes: [...table.secondaryIndexes, ...added],
    nextIndexId: table.nextIndexId + added.length,
  };
}

export function withCheck(
  table: TableDescriptor,
  check: CheckDefinition,
  nextOid: OidSource,
): TableDescriptor {
  return { ...table, checks: [...table.checks, checkDescriptor(table, check, nextOid)] };
}

function checkDescriptor(
  table: TableDescriptor,
  check: CheckDefinition,
  nextOid: OidSource,
): CheckDescriptor {
  return {
    oid: nextOid(),
    name: check.name,
    conditionSql: check.conditionSql,
    columnIds: columnIdsOf(table.columns, check.columns, []),
    ...(check.validated === false ? { validated: false } : {}),
  };
}

/** The hidden row id stays last. */
export function withColumn(
  table: TableDescriptor,
  column: ColumnDefinition,
  missingValue: string | undefined,
): TableDescriptor {
  const plain = columnDescriptor(column, table.nextColumnId, column.notNull);
  const descriptor = { ...withGeneration(plain, column, table.columns), missingValue };
  return {
    ...table,
    columns: [
      ...table.columns.filter((one) => !one.hidden),
      descriptor,
      ...table.columns.filter((one) => one.hidden),
    ],
    nextColumnId: table.nextColumnId + 1,
  };
}

/** Under another primary key: undefined for the hidden one. All index ids are new. */
export function withPrimaryKey(
  table: TableDescriptor,
  key: KeyDefinition | undefined,
  nextOid: OidSource,
): TableDescriptor {
  const visible = table.columns.filter((column) => !column.hidden);
  const columnIds = columnIdsOf(visible, key?.columns, [hiddenRowId.id]);
  const keyed = visible.map((column) =>
    // All rows are looked at here, whatever a job that began to do so comes to.
    columnIds.includes(column.id)
      ? { ...column, notNull: true, isCheckingNulls: undefined }
      : column,
  );
  const renewed = withNewIndexIds({
    ...withoutReplaced(table, key),
    columns: key === undefined ? [...visible, hiddenRowId] : keyed,
    primaryIndex: {
      ...table.primaryIndex,
      oid: key?.replacesOid ?? nextOid(),
      constraintOid: nextOid(),
      name: key?.name ?? hiddenRowId.name,
      columnIds,
      hashBuckets: key?.hashBuckets,
    },
  });
  checkKey(renewed, renewed.primaryIndex);
  return renewed;
}

/** The same indexes with new ids, for rewriting all rows and for TRUNCATE. */
export function withNewIndexIds(table: TableDescriptor): TableDescriptor {
  let nextId = table.nextIndexId;
  const renew = (index: IndexDescriptor): IndexDescriptor => ({ ...index, id: nextId++ });
  const primaryIndex = renew(table.primaryIndex);
  const secondaryIndexes = table.secondaryIndexes.map(renew);
  return { ...table, primaryIndex, secondaryIndexes, nextIndexId: nextId };
}

/** The table without its rows, and without the copies that a job has made of them. */
export function truncated(table: TableDescriptor): TableDescriptor {
  const renewed = withNewIndexIds(table);
  const { successor } = table;
  if (successor === undefined) return renewed;
  const { nextIndexId } = renewed;
  const apart = withNewIndexIds({ ...successor.table, nextIndexId });
  // What the table and its successor have in common, they still have.
  const shared = (index: IndexDescriptor): IndexDescriptor => {
    const old = indexesOf(successor.table).find(({ oid }) => oid === index.oid);
    const at = indexesOf(table).findIndex(({ id }) => id === old?.id);
    return { ...index, id: indexesOf(renewed)[at]?.id ?? index.id };
  };
  const copies = {
    ...apart,
    primaryIndex: shared(apart.primaryIndex),
    secondaryIndexes: apart.secondaryIndexes.map(shared),
  };
  return withSuccessor(renewed, { ...successor, table: copies });
}
