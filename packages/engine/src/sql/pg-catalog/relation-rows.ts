import { builtinOids, roleName } from "#catalog/builtin-objects.ts";
import type {
  ColumnDescriptor,
  ForeignKeyAction,
  IndexDescriptor,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import { rowTypeOid } from "#sql/types/user-type.ts";
import type { Relation } from "#catalog/relations.ts";
import { sequenceRelation } from "#catalog/sequence.ts";
import {
  expressionAt,
  isPrimaryKey,
  isUniqueIndex,
  indexesOf,
  isNamedIndex,
} from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { indexExpressionsText } from "#sql/bind/index-text.ts";
import { constraintsOf, type Constraint } from "#catalog/table-constraints.ts";
import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { findType } from "#sql/types/type.ts";
import { countedRows, readSummaries, type Summaries } from "./analysis-rows.ts";
import { catalogOids, defaultOid } from "./catalog-oids.ts";
import { compositeClassRows, compositeTypes } from "./composite-rows.ts";
import { domainCheckRows } from "./domain-rows.ts";
import { extensionDescriptionRows } from "./extension-rows.ts";
import { indexDefinition, withNames } from "./definition-text.ts";
import { ginClassOid, ginKeyType, operatorClassOid } from "./operator-class-rows.ts";
import { collationOf } from "./type-row.ts";
import { typeDescriptionRows } from "./user-type-rows.ts";
import {
  classCommon,
  persistenceOf,
  viewClassRows,
  viewDefaultRows,
  viewDescriptionRows,
} from "./view-rows.ts";
import { arrayValue, vector } from "./virtual-relation.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";
import { keyOperators } from "./key-operators.ts";

const accessMethods = {
  btree: builtinOids.accessMethodBtree,
  hash: builtinOids.accessMethodHash,
  gin: builtinOids.accessMethodGin,
  brin: builtinOids.accessMethodBrin,
} as const;

export function visibleColumns(table: TableDescriptor): readonly ColumnDescriptor[] {
  return table.columns.filter((column) => !column.hidden);
}

export function namedIndexes(table: TableDescriptor): readonly IndexDescriptor[] {
  return indexesOf(table).filter((index) => isNamedIndex(table, index));
}

function schemaId(source: RowSource, name: string): number {
  return source.snapshot.findSchema(name)?.id ?? 0;
}

/** Whether the table refers to others, or others to it. */
function hasForeignKeys(
  snapshot: CatalogSnapshot,
  { id, foreignKeys = [] }: TableDescriptor,
): boolean {
  return foreignKeys.length > 0 || snapshot.referrersOf(id).length > 0;
}

/** No row begins with its spread: V8 would give each a hidden class of its own, and migrations read these after every step. */
function* classRows(source: RowSource, summaries: Summaries): Generator<NamedRow> {
  for (const table of source.tables) {
    const indexes = namedIndexes(table);
    const persistence = persistenceOf(source.snapshot, table);
    yield {
      oid: table.id,
      ...classCommon,
      relname: table.name,
      relnamespace: table.schemaId,
      reltype: rowTypeOid(table.id),
      relam: builtinOids.accessMethodHeap,
      relfilenode: table.id,
      reltuples: Math.fround(countedRows(summaries, table) ?? -1),
      relhasindex: indexes.length > 0,
      relpersistence: persistence,
      relkind: table.materialized === undefined ? "r" : "m",
      relhasrules: table.materialized !== undefined,
      relispopulated: table.materialized?.isPopulated ?? true,
      relnatts: lastColumnId(table),
      relchecks: table.checks.length,
      // Foreign keys are kept by triggers in PostgreSQL: clients look for keys where there are some.
      relhastriggers: hasForeignKeys(source.snapshot, table),
    };
    for (const index of indexes) {
      yield {
        oid: index.oid,
        ...classCommon,
        relname: index.name,
        relnamespace: table.schemaId,
        relam: accessMethods[index.method ?? index.declaredMethod ?? "btree"],
        relfilenode: index.oid,
        relpersistence: persistence,
        relkind: "i",
        relreplident: "n",
        relnatts: attributeIds(index).length,
      };
    }
  }
  for (const view of viewClassRows(source)) yield { ...classCommon, ...view };
  for (const type of compositeClassRows(source)) yield { ...classCommon, ...type };
  for (const sequence of source.sequences) {
    yield {
      oid: sequence.id,
      ...classCommon,
      relname: sequence.name,
      relnamespace: sequence.schemaId,
      relfilenode: sequence.id,
      relpersistence: persistenceOf(source.snapshot, {
        ...source.snapshot.findTableById(sequence.ownedBy?.tableId ?? 0),
        schemaId: sequence.schemaId,
      }),
      reltuples: 1,
      relkind: "S",
      relreplident: "n",
      relnatts: 3,
    };
  }
  for (const table of source.virtualTables) {
    yield {
      oid: table.id,
      ...classCommon,
      relname: table.name,
      relnamespace: schemaId(source, table.schemaName),
      reltype: rowTypeOid(table.id),
      relam: table.isView ? 0 : builtinOids.accessMethodHeap,
      relkind: table.isView ? "v" : "r",
      relreplident: "n",
      relnatts: table.columns.length,
      relhasrules: table.isView,
    };
  }
}

function attribute(
  relationOid: number,
  number: number,
  column: {
    readonly name: string;
    readonly type: { readonly oid: number; readonly typmod: number };
    readonly domain?: number | undefined;
    readonly notNull: boolean;
    readonly isCheckingNulls?: true | undefined;
  },
): NamedRow {
  const type = findType(column.type.oid);
  return {
    attrelid: relationOid,
    attname: column.name,
    atttypid: column.domain ?? column.type.oid,
    attstattarget: number < 0 ? 0 : -1,
    attlen: type?.length ?? -1,
    attnum: number,
    attndims: type?.category === "A" ? 1 : 0,
    attcacheoff: -1,
    atttypmod: column.domain === undefined ? column.type.typmod : -1,
    attbyval: type?.byValue ?? false,
    attalign: type?.alignment ?? "i",
    attstorage: type?.storage ?? "x",
    attcompression: "",
    attnotnull: column.notNull && column.isCheckingNulls !== true,
    attislocal: true,
    attcollation: collationOf(column.type.oid),
  };
}

/** Every relation with rows of its own has them in PostgreSQL, by these numbers. Tools that list columns pass over them. */
const systemAttributes = [
  { name: "tableoid", id: -6, oid: oids.oid },
  { name: "cmax", id: -5, oid: oids.cid },
  { name: "xmax", id: -4, oid: oids.xid },
  { name: "cmin", id: -3, oid: oids.cid },
  { name: "xmin", id: -2, oid: oids.xid },
  { name: "ctid", id: -1, oid: oids.tid },
] as const;

function* systemAttributesOf(relationOid: number): Generator<NamedRow> {
  for (const { name, id, oid } of systemAttributes) {
    yield attribute(relationOid, id, { name, type: { oid, typmod: -1 }, notNull: true });
  }
}

/** The names and numbers that a relation has in pg_attribute, without those of dropped columns. */
export function attributesOf(
  relation: Relation,
): readonly { readonly id: number; readonly name: string }[] {
  if (relation.kind === "table") return [...systemAttributes, ...visibleColumns(relation.table)];
  if (relation.kind === "view") return relation.view.columns;
  if (relation.kind === "composite") return relation.type.attributes;
  if (relation.kind === "index") {
    const { index, table } = relation;
    return attributeIds(index).flatMap((id, at) => {
      const column = expressionAt(index, id) ?? table.columns.find((one) => one.id === id);
      return column === undefined ? [] : [{ id: at + 1, name: column.name }];
    });
  }
  const table = relation.kind === "virtual" ? relation.table : sequenceRelation(relation.sequence);
  const own = table.columns.map(({ name }, at) => ({ id: at + 1, name }));
  return table.isView ? own : [...systemAttributes, ...own];
}

/** Ids behind it may have been those of hidden columns, which nobody has dropped. */
function lastColumnId(table: TableDescriptor): number {
  return visibleColumns(table).reduce((last, { id }) => Math.max(last, id), 0);
}

/** The rows of a relation's columns, with one for each that was dropped: pg_dump refuses numbers that have gaps. */
function* withDropped(
  relationOid: number,
  rows: readonly NamedRow[],
  lastId: number,
): Generator<NamedRow> {
  const byNumber = new Map(rows.map((row) => [row.attnum, row]));
  for (let id = 1; id <= lastId; id++) {
    const name = `........pg.dropped.${id}........`;
    yield (
      byNumber.get(id) ?? {
        ...attribute(relationOid, id, { name, type: { oid: 0, typmod: -1 }, notNull: false }),
        attstattarget: 0,
        attisdropped: true,
      }
    );
  }
}

function* attributeRows(source: RowSource): Generator<NamedRow> {
  for (const table of source.tables) {
    yield* systemAttributesOf(table.id);
    const columns = visibleColumns(table).map((column) => ({
      atthasdef: hasDefault(column),
      ...attribute(table.id, column.id, column),
      attidentity: identityLetter(column),
      attgenerated: column.generated === undefined ? "" : "s",
      atthasmissing: column.missingValue !== undefined,
    }));
    yield* withDropped(table.id, columns, lastColumnId(table));
    for (const index of namedIndexes(table)) {
      for (const [at, id] of attributeIds(index).entries()) {
        const column = expressionAt(index, id) ?? table.columns.find((one) => one.id === id);
        if (column === undefined) continue;
        const type =
          index.method === "gin"
            ? {
                oid: ginKeyType(column.type.oid, index.columnOrders?.[at]?.operatorClass),
                typmod: -1,
              }
            : column.type;
        yield attribute(index.oid, at + 1, { name: column.name, type, notNull: false });
      }
    }
  }
  for (const { id, columns } of source.views) {
    for (const column of columns) {
      const atthasdef = column.defaultSql !== undefined;
      yield { ...attribute(id, column.id, { ...column, notNull: false }), atthasdef };
    }
  }
  for (const { id, attributes, lastAttributeId } of compositeTypes(source)) {
    const rows = attributes.map((one) => attribute(id, one.id, { ...one, notNull: false }));
    yield* withDropped(id, rows, lastAttributeId);
  }
  for (const sequence of source.sequences) {
    yield* systemAttributesOf(sequence.id);
    yield* virtualAttributes(sequenceRelation(sequence));
  }
  for (const table of source.virtualTables) {
    if (!table.isView) yield* systemAttributesOf(table.id);
    yield* virtualAttributes(table);
  }
}

/** The numbers of an identity column are no default for PostgreSQL, and the expression of a generated column is. */
export function hasDefault({ defaultSql, identity, generated }: ColumnDescriptor): boolean {
  return (defaultSql !== undefined && identity === undefined) || generated !== undefined;
}

function identityLetter({ identity }: ColumnDescriptor): string {
  if (identity === undefined) return "";
  return identity === "always" ? "a" : "d";
}

function* virtualAttributes(table: VirtualTableDescriptor): Generator<NamedRow> {
  for (const [at, column] of table.columns.entries()) yield attribute(table.id, at + 1, column);
}

function* defaultRows(source: RowSource): Generator<NamedRow> {
  for (const table of source.tables) {
    for (const column of visibleColumns(table)) {
      if (!hasDefault(column)) continue;
      yield {
        oid: defaultOid(table, column),
        adrelid: table.id,
        adnum: column.id,
        adbin: column.defaultSql ?? column.generated?.sql ?? null,
      };
    }
  }
  yield* viewDefaultRows(source);
}

/** Columns and expressions of the keys, then the columns that are included. */
function attributeIds({ columnIds, includedColumnIds = [] }: IndexDescriptor): readonly number[] {
  return [...columnIds, ...includedColumnIds];
}

/** pg_index.indoption: 1 for DESC, 2 for NULLS FIRST. */
function optionBits(index: IndexDescriptor, at: number): number {
  const order = index.columnOrders?.[at];
  return (order?.descending === true ? 1 : 0) + (order?.nullsFirst === true ? 2 : 0);
}

function* indexRows(source: RowSource): Generator<NamedRow> {
  for (const table of source.tables) {
    for (const index of namedIndexes(table)) {
      const types = index.columnIds.map(
        (id) =>
          (expressionAt(index, id) ?? table.columns.find((column) => column.id === id))?.type.oid ??
          0,
      );
      yield {
        indexrelid: index.oid,
        indrelid: table.id,
        indnatts: attributeIds(index).length,
        indnkeyatts: index.columnIds.length,
        indisunique: isUniqueIndex(index),
        indnullsnotdistinct: index.nullsNotDistinct === true,
        indisprimary: isPrimaryKey(index),
        indimmediate: index.deferrable === undefined,
        indisvalid: index.isBuilding !== true,
        indisready: true,
        indislive: true,
        indkey: vector(
          oids.int2,
          attributeIds(index).map((id) => Math.max(id, 0)),
        ),
        indcollation: vector(oids.oid, types.map(collationOf)),
        indclass: vector(
          oids.oid,
          types.map((type, at) => {
            const named = index.columnOrders?.[at]?.operatorClass;
            return index.method === "gin"
              ? ginClassOid(type, named)
              : operatorClassOid(type, named);
          }),
        ),
        indoption: vector(
          oids.int2,
          index.columnIds.map((_id, at) => optionBits(index, at)),
        ),
        indexprs: indexExpressionsText(index) ?? null,
        indpred: index.predicate?.sql ?? null,
      };
    }
  }
}

const actionLetters: Readonly<Record<ForeignKeyAction, string>> = {
  noAction: "a",
  restrict: "r",
  cascade: "c",
  setNull: "n",
  setDefault: "d",
};

function* constraintRows(source: RowSource): Generator<NamedRow> {
  for (const constraint of source.tables.flatMap(constraintsOf)) {
    const { kind, oid, name, table } = constraint;
    yield {
      oid,
      conname: name,
      connamespace: table.schemaId,
      convalidated: true,
      conrelid: table.id,
      confupdtype: " ",
      confdeltype: " ",
      confmatchtype: " ",
      conislocal: true,
      connoinherit: kind !== "check",
      ...kindFacts(constraint),
      ...(kind === "foreignKey" && keyOperators(source.snapshot, table, constraint.foreignKey)),
    };
  }
}

function* allConstraintRows(source: RowSource): Generator<NamedRow> {
  yield* constraintRows(source);
  yield* domainCheckRows(source);
}

function kindFacts(constraint: Constraint): NamedRow {
  const int2s = (ids: readonly number[]) => arrayValue(oids.int2, ids);
  switch (constraint.kind) {
    case "key": {
      const { oid, columnIds, deferrable } = constraint.index;
      return {
        contype: isPrimaryKey(constraint.index) ? "p" : "u",
        condeferrable: deferrable !== undefined,
        condeferred: deferrable?.initiallyDeferred === true,
        conindid: oid,
        conkey: int2s(columnIds),
      };
    }
    case "check": {
      const { columnIds, conditionSql, isChecking, validated } = constraint.check;
      const convalidated = validated !== false && isChecking !== true;
      return { contype: "c", convalidated, conkey: int2s(columnIds), conbin: conditionSql };
    }
    case "foreignKey": {
      const key = constraint.foreignKey;
      return {
        contype: "f",
        condeferrable: key.deferrable,
        condeferred: key.initiallyDeferred,
        convalidated: key.validated,
        conindid: key.parentIndexOid,
        confrelid: key.parentId,
        confupdtype: actionLetters[key.onUpdate],
        confdeltype: actionLetters[key.onDelete],
        confmatchtype: key.match === "full" ? "f" : "s",
        conkey: int2s(key.columnIds),
        confkey: int2s(key.parentColumnIds),
        confdelsetcols: key.deleteSetColumnIds === undefined ? null : int2s(key.deleteSetColumnIds),
      };
    }
  }
}

function* descriptionRows(source: RowSource): Generator<NamedRow> {
  for (const schema of source.snapshot.schemas) {
    if (schema.comment === undefined) continue;
    yield {
      objoid: schema.id,
      classoid: catalogOids.pgNamespace,
      description: schema.comment,
    };
  }
  for (const { id, comment } of source.sequences) {
    if (comment === undefined) continue;
    yield { objoid: id, classoid: catalogOids.pgClass, description: comment };
  }
  yield* typeDescriptionRows(source);
  yield* viewDescriptionRows(source);
  yield* extensionDescriptionRows(source);
  for (const table of source.tables) {
    const common = { objoid: table.id, classoid: catalogOids.pgClass };
    if (table.comment !== undefined) yield { ...common, description: table.comment };
    for (const column of visibleColumns(table)) {
      if (column.comment === undefined) continue;
      yield { ...common, objsubid: column.id, description: column.comment };
    }
    const comments = table.partComments;
    if (comments === undefined) continue;
    for (const { oid } of namedIndexes(table)) {
      const description = comments[oid];
      if (description !== undefined) yield { ...common, objoid: oid, description };
    }
    for (const { oid } of constraintsOf(table)) {
      const description = comments[oid];
      if (description === undefined) continue;
      yield { objoid: oid, classoid: catalogOids.pgConstraint, description };
    }
  }
}

function* namespaceRows(source: RowSource): Generator<NamedRow> {
  for (const schema of source.snapshot.schemas) {
    // pg_dump writes a REVOKE unless a schema of this name has the list that PostgreSQL gives it.
    const items = [`${roleName}=UC/${roleName}`, `=U/${roleName}`];
    const nspacl = schema.name === "public" ? arrayValue(oids.aclitem, items) : null;
    yield { oid: schema.id, nspname: schema.name, nspowner: builtinOids.role, nspacl };
  }
}

function* tableViewRows(source: RowSource): Generator<NamedRow> {
  for (const table of source.tables) {
    if (table.materialized !== undefined) continue;
    yield {
      schemaname: table.schemaName,
      tablename: table.name,
      tableowner: table.owner,
      hasindexes: namedIndexes(table).length > 0,
      hasrules: false,
      hastriggers: hasForeignKeys(source.snapshot, table),
      rowsecurity: false,
    };
  }
  for (const table of source.virtualTables) {
    if (table.isView) continue;
    yield {
      schemaname: table.schemaName,
      tablename: table.name,
      tableowner: source.context.session.currentUser,
      hasindexes: false,
      hasrules: false,
      hastriggers: false,
      rowsecurity: false,
    };
  }
}

function* indexViewRows(source: RowSource): Generator<NamedRow> {
  for (const table of source.tables) {
    for (const index of namedIndexes(table)) {
      yield {
        schemaname: table.schemaName,
        tablename: table.name,
        indexname: index.name,
        indexdef: withNames(indexDefinition(table, index), source.context),
      };
    }
  }
}

export const relationRows: RelationRows = {
  pg_class: async (source) => classRows(source, await readSummaries(source)),
  pg_attribute: attributeRows,
  pg_attrdef: defaultRows,
  pg_index: indexRows,
  pg_constraint: allConstraintRows,
  pg_description: descriptionRows,
  pg_namespace: namespaceRows,
  pg_tables: tableViewRows,
  pg_indexes: indexViewRows,
};
