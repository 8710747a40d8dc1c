import { indexesOf, isNamedIndex, readsColumn } from "#catalog/descriptor.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { TypeDescriptor } from "#catalog/user-type.ts";
import type { StoredQuery, ViewDescriptor } from "#catalog/view.ts";
import { trigramClassName } from "#sql/types/trigram-terms.ts";
import { userArrayOid } from "#sql/types/user-type.ts";
import { needsOfSql, needsOfType, type Need } from "./needs.ts";
import { columnObject, extensionObject, relationObject, typeObject } from "./schema-object.ts";
import type { SchemaObject } from "./schema-object.ts";

/** `dependent` cannot be without `needed`. */
export interface Dependency extends Need {
  readonly dependent: SchemaObject;
  /** It goes along without CASCADE and without a notice, as an index does with its column. */
  readonly isAutomatic: boolean;
}

export type Definition = TableDescriptor | ViewDescriptor | TypeDescriptor;

/** What the objects of one descriptor need, apart from its schema. Nothing is stored: it all follows from the descriptor. */
export function dependenciesOf(definition: Definition): readonly Dependency[] {
  if ("kind" in definition) return [arraysOf(definition), ...ofType(definition)];
  const rows = { kind: "composite", id: definition.id } as const;
  return [
    goesWith(typeObject(rows), relationObject(definition.id)),
    arraysOf(rows),
    ...("query" in definition ? ofView(definition) : ofTable(definition)),
  ];
}

export function goesWith(dependent: SchemaObject, needed: SchemaObject): Dependency {
  return { dependent, needed, member: undefined, isAutomatic: true };
}

export function needing(dependent: SchemaObject, needs: readonly Need[]): readonly Dependency[] {
  return needs.map(({ needed, member }) => ({ dependent, needed, member, isAutomatic: false }));
}

function needsOfColumns(ownerId: number, ids: readonly number[]): readonly Need[] {
  return ids.map((id) => ({ needed: columnObject(ownerId, id) }));
}

function arraysOf(type: Pick<TypeDescriptor, "kind" | "id">): Dependency {
  const id = userArrayOid(type.kind, type.id);
  return goesWith({ kind: "type", ownerId: type.id, id }, typeObject(type));
}

function* ofType(type: TypeDescriptor): Generator<Dependency> {
  const ownerId = type.id;
  if (type.kind === "composite") {
    for (const { id, type: own, domain = own.oid } of type.attributes) {
      yield* needing(columnObject(ownerId, id), needsOfType(domain));
    }
  } else if (type.kind === "domain") {
    // The default is no object of its own: CASCADE drops the domain.
    yield* needing(typeObject(type), [
      ...needsOfType(type.over.oid),
      ...needsOfSql(type.defaultSql),
    ]);
    for (const { oid, conditionSql } of type.checks) {
      yield* needing({ kind: "constraint", ownerId, id: oid }, needsOfSql(conditionSql));
    }
  }
}

function* ofView(view: ViewDescriptor): Generator<Dependency> {
  yield* ofQuery(view.id, view.query);
  for (const { id, defaultSql } of view.columns) {
    yield* needing({ kind: "default", ownerId: view.id, id }, needsOfSql(defaultSql));
  }
}

function ofQuery(ownerId: number, { reads, sql }: StoredQuery): readonly Dependency[] {
  const read = reads.flatMap(({ relationId, columnIds }) => [
    { needed: relationObject(relationId) },
    ...needsOfColumns(relationId, columnIds),
  ]);
  return needing(relationObject(ownerId), [...read, ...needsOfSql(sql)]);
}

function* ofTable(table: TableDescriptor): Generator<Dependency> {
  const ownerId = table.id;
  // A materialized view loses no single column: it goes as a whole with what its query needs.
  yield* table.materialized === undefined ? ofColumns(table) : ofQuery(ownerId, table.materialized);
  for (const index of indexesOf(table)) {
    if (isNamedIndex(table, index)) yield* ofIndex(table, index);
  }
  for (const constraint of [...table.checks, ...(table.foreignKeys ?? [])]) {
    const own: SchemaObject = { kind: "constraint", ownerId, id: constraint.oid };
    for (const id of constraint.columnIds) yield goesWith(own, columnObject(ownerId, id));
    if ("conditionSql" in constraint) yield* needing(own, needsOfSql(constraint.conditionSql));
    else {
      const { parentId, parentColumnIds, parentIndexOid } = constraint;
      yield* needing(own, [
        ...needsOfColumns(parentId, parentColumnIds),
        { needed: { kind: "index", ownerId: parentId, id: parentIndexOid } },
      ]);
    }
  }
}

function* ofColumns({ id: ownerId, columns }: TableDescriptor): Generator<Dependency> {
  for (const { id, type, domain = type.oid, generated, defaultSql, identity } of columns) {
    const column = columnObject(ownerId, id);
    yield* needing(column, needsOfType(domain));
    if (generated !== undefined) {
      yield* needing(column, needsOfColumns(ownerId, generated.columnIds));
      yield* needing(column, needsOfSql(generated.sql));
    } else if (defaultSql !== undefined && identity === undefined) {
      const own: SchemaObject = { kind: "default", ownerId, id };
      yield goesWith(own, column);
      yield* needing(own, needsOfSql(defaultSql));
    }
  }
}

function* ofIndex(table: TableDescriptor, index: IndexDescriptor): Generator<Dependency> {
  const ownerId = table.id;
  const own: SchemaObject = { kind: "index", ownerId, id: index.oid };
  const constraint: SchemaObject = { kind: "constraint", ownerId, id: index.constraintOid };
  if (index.isConstraint) yield goesWith(own, constraint);
  for (const { id } of table.columns) {
    if (!readsColumn(index, id)) continue;
    yield goesWith(index.isConstraint ? constraint : own, columnObject(ownerId, id));
  }
  if (index.columnOrders?.some((one) => one.operatorClass === trigramClassName) === true) {
    const member = `operator class ${trigramClassName} for access method gin`;
    yield* needing(own, [{ needed: extensionObject("pg_trgm"), member }]);
  }
  const parts = [...(index.expressions ?? []), index.predicate];
  yield* needing(own, needsOfSql(parts.map((part) => part?.sql).join(" ")));
}
