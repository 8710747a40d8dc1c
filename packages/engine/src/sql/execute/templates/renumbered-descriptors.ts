import { InvariantViolation } from "#base/assert.ts";
import type {
  CheckDescriptor,
  ColumnDescriptor,
  DeferrableKey,
  ForeignKeyDescriptor,
  IndexColumnOrder,
  IndexDescriptor,
  IndexExpression,
  MaterializedQuery,
  SchemaDescriptor,
  StoredExpression,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import type { ExtensionDescriptor } from "#catalog/extension.ts";
import type { SequenceDescriptor, SequenceOwner } from "#catalog/sequence.ts";
import type { TypeRefData } from "#catalog/type-ref.ts";
import type {
  AttributeDescriptor,
  CompositeDescriptor,
  DomainCheck,
  DomainDescriptor,
  EnumDescriptor,
  EnumValueDescriptor,
  TypeDescriptor,
} from "#catalog/user-type.ts";
import type { RelationUse, StoredQuery, ViewColumn, ViewDescriptor } from "#catalog/view.ts";
import { encodeMissing, missingDatum } from "#sql/execute/row-codec.ts";
import { renumberedSql, type TextRenumbering } from "./renumbered-sql.ts";
import { mayHoldOids, renumberedValue } from "./renumbered-values.ts";
import { renumberedType, type Renumbering } from "./renumbering.ts";

/*
 * What becomes of each field of each descriptor in the copy of a database. The type checker asks for a rule for every field, so
 * whoever adds one has to say here whether it holds an oid.
 */

export interface DescriptorRenumbering extends TextRenumbering {
  /** For the oid of the object itself, or of a part of it, where `renumber` is for those that it refers to. */
  readonly renumberOwn: Renumbering;
}

type Rule<Value> = (value: Value, how: DescriptorRenumbering) => Value;

type Rules<Descriptor> = {
  readonly [Field in keyof Descriptor]-?: Rule<NonNullable<Descriptor[Field]>>;
};

/** Absent fields stay absent. */
function fields<Descriptor extends object>(rules: Rules<Descriptor>): Rule<Descriptor> {
  return (descriptor, how) => {
    const copy = { ...descriptor };
    for (const name of Object.keys(rules) as (keyof Descriptor)[]) {
      const value = descriptor[name];
      if (value !== undefined && value !== null) copy[name] = rules[name](value, how);
    }
    return copy;
  };
}

function each<Item>(rule: Rule<Item>): Rule<readonly Item[]> {
  return (items, how) => items.map((item) => rule(item, how));
}

/** It takes no objects, since these may get fields. Ids of columns and indexes count within their table, and stay. */
function same<Value extends string | number | boolean | readonly (string | number)[]>(
  value: Value,
): Value {
  return value;
}

/** The job would not know of the copy. `isUnderJob` has to find each field with this rule. */
function ofJob(): never {
  throw new InvariantViolation("a table is copied while a job works on it");
}

export function isUnderJob(table: TableDescriptor): boolean {
  const { successor, columns, secondaryIndexes, checks, foreignKeys = [] } = table;
  return (
    successor !== undefined ||
    columns.some(({ isCheckingNulls }) => isCheckingNulls) ||
    secondaryIndexes.some(({ isBuilding }) => isBuilding) ||
    [...checks, ...foreignKeys].some(({ isChecking }) => isChecking)
  );
}

const ownOid: Rule<number> = (oid, { renumberOwn }) => (oid === 0 ? 0 : renumberOwn(oid));
const otherOid: Rule<number> = (oid, { renumber }) => renumber(oid);
const typeOid: Rule<number> = (oid, { renumber }) => renumberedType(oid, renumber);
const sql: Rule<string> = renumberedSql;
const type = fields<TypeRefData>({ oid: typeOid, typmod: same });

const head = {
  id: ownOid,
  schemaId: otherOid,
  schemaName: same,
  name: same,
  owner: same,
  comment: same,
};

export const renumberedSchema = fields<SchemaDescriptor>({
  id: ownOid,
  // The catalog sets it when it adds the database.
  databaseId: same,
  name: same,
  owner: same,
  comment: same,
  temporaryOn: same,
  extensions: each(
    fields<ExtensionDescriptor>({ oid: ownOid, name: same, version: same, comment: same }),
  ),
});

export const renumberedSequence = fields<SequenceDescriptor>({
  ...head,
  typeOid,
  start: same,
  increment: same,
  min: same,
  max: same,
  cache: same,
  cycle: same,
  ownedBy: fields<SequenceOwner>({ tableId: otherOid, columnId: same, isIdentity: same }),
  restarts: same,
});

const enumType = fields<EnumDescriptor>({
  ...head,
  kind: same,
  values: each(fields<EnumValueDescriptor>({ oid: ownOid, rank: same, label: same })),
});

const domainType = fields<DomainDescriptor>({
  ...head,
  kind: same,
  over: type,
  base: type,
  notNull: same,
  defaultSql: sql,
  checks: each(
    fields<DomainCheck>({
      oid: ownOid,
      name: same,
      conditionSql: sql,
      validated: same,
      comment: same,
    }),
  ),
});

const attribute = { id: same, name: same, type, domain: typeOid, comment: same };

const compositeType = fields<CompositeDescriptor>({
  ...head,
  kind: same,
  attributes: each(fields<AttributeDescriptor>(attribute)),
  lastAttributeId: same,
});

export const renumberedUserType: Rule<TypeDescriptor> = (descriptor, how) => {
  switch (descriptor.kind) {
    case "enum":
      return enumType(descriptor, how);
    case "domain":
      return domainType(descriptor, how);
    case "composite":
      return compositeType(descriptor, how);
  }
};

const query: Rules<StoredQuery> = {
  sql,
  reads: each(
    fields<RelationUse>({
      relationId: otherOid,
      name: same,
      columns: each(fields<RelationUse["columns"][number]>({ id: same, name: same })),
      columnIds: same,
    }),
  ),
};

export const renumberedView = fields<ViewDescriptor>({
  ...head,
  columns: each(fields<ViewColumn>({ ...attribute, defaultSql: sql })),
  query: fields<StoredQuery>(query),
  checkOption: same,
  options: same,
});

const expression = fields<StoredExpression>({ sql, columnIds: same });

const columnFields = fields<ColumnDescriptor>({
  ...attribute,
  notNull: same,
  isCheckingNulls: ofJob,
  defaultSql: sql,
  // It takes the column's type to read this, which `column` has.
  missingValue: same,
  identity: same,
  generated: expression,
  hidden: same,
});

const column: Rule<ColumnDescriptor> = (descriptor, how) => {
  const copy = columnFields(descriptor, how);
  const { oid } = descriptor.type;
  if (!mayHoldOids(oid)) return copy;
  const missing = renumberedValue(oid, missingDatum(descriptor), how.renumber);
  return { ...copy, missingValue: encodeMissing(copy.type.oid, missing) };
};

const index = fields<IndexDescriptor>({
  id: same,
  oid: ownOid,
  constraintOid: ownOid,
  name: same,
  unique: same,
  method: same,
  declaredMethod: same,
  columnIds: same,
  expressions: each(fields<IndexExpression>({ sql, columnIds: same, name: same, type })),
  predicate: expression,
  columnOrders: each(
    fields<IndexColumnOrder>({ descending: same, nullsFirst: same, operatorClass: same }),
  ),
  storesOrder: same,
  includedColumnIds: same,
  deferrable: fields<DeferrableKey>({ initiallyDeferred: same, isPrimaryKey: same }),
  nullsNotDistinct: same,
  hashBuckets: same,
  isBuilding: ofJob,
  isConstraint: same,
  isPrimary: same,
});

const check = fields<CheckDescriptor>({
  oid: ownOid,
  name: same,
  conditionSql: sql,
  columnIds: same,
  validated: same,
  isChecking: ofJob,
});

const foreignKey = fields<ForeignKeyDescriptor>({
  oid: ownOid,
  name: same,
  columnIds: same,
  parentId: otherOid,
  parentIndexOid: otherOid,
  parentColumnIds: same,
  match: same,
  onUpdate: same,
  onDelete: same,
  deleteSetColumnIds: same,
  deferrable: same,
  initiallyDeferred: same,
  validated: same,
  isChecking: ofJob,
});

export const renumberedTable = fields<TableDescriptor>({
  ...head,
  version: same,
  columns: each(column),
  nextColumnId: same,
  primaryIndex: index,
  secondaryIndexes: each(index),
  nextIndexId: same,
  checks: each(check),
  foreignKeys: each(foreignKey),
  ignoresForeignKeys: same,
  onCommit: same,
  isUnlogged: same,
  materialized: fields<MaterializedQuery>({ ...query, isPopulated: same }),
  partComments: (comments, { renumber }) =>
    Object.fromEntries(
      Object.entries(comments).map(([oid, text]) => [renumber(Number(oid)), text]),
    ),
  successor: ofJob,
});
