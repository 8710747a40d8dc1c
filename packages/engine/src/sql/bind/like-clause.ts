import { SqlError, notSupported } from "#base/errors.ts";
import { expressionAt, isPrimaryKey, hasHiddenKey } from "#catalog/descriptor.ts";
import type {
  ColumnDescriptor,
  IndexDescriptor,
  StoredExpression,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import type { Constraint, Node, TableLikeClause } from "#sql/parse/ast.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import type { Environment } from "./environment.ts";
import { findRelation, lookupRelation } from "./lookup-relation.ts";
import { chooseRelationName } from "./new-relation.ts";
import type { NewIndexDefinition } from "./statement.ts";
import type { CheckDefinition, ColumnDefinition, ColumnNumbering } from "./table-elements.ts";
import { typeRef } from "./type-ref.ts";

/** The grammar's bits for what INCLUDING names. Statistics, storage and compression have nothing to copy. */
const including = {
  comments: 1,
  constraints: 4,
  defaults: 8,
  generated: 16,
  identity: 32,
  indexes: 64,
} as const;

/** What LIKE copies. */
export interface CopiedTable {
  /** Undefined: it is a view or a system table, of which there are only columns. */
  readonly table: TableDescriptor | undefined;
  readonly columns: readonly ColumnDefinition[];
  readonly checks: readonly CheckDefinition[];
  /** PRIMARY KEY and UNIQUE, as if they were written behind the columns. */
  readonly keys: readonly Constraint[];
  readonly hashBuckets: number | undefined;
  readonly indexes: readonly IndexDescriptor[];
}

/** LIKE source [INCLUDING | EXCLUDING …] in CREATE TABLE. */
export function bindLike(
  environment: Environment,
  { relation, options = 0 }: TableLikeClause,
  names: ConstraintNames,
): CopiedTable {
  if (relation === undefined) throw notSupported("LIKE without a table");
  const has = (what: keyof typeof including): boolean => (options & including[what]) !== 0;
  const named = findRelation(environment, relation);
  if (named?.kind === "composite") return copyOf(named.type.attributes, has);
  const found = lookupRelation(environment, relation);
  if (found.kind === "index" || found.kind === "sequence") {
    const kind = found.kind === "index" ? "indexes" : "sequences";
    throw new SqlError(
      "wrong_object_type",
      `relation "${relation.relname ?? ""}" is invalid in LIKE clause`,
      {
        detail: `This operation is not supported for ${kind}.`,
        position: environment.position(relation.location),
      },
    );
  }
  if (found.kind !== "table") {
    return copyOf(found.kind === "view" ? found.view.columns : found.table.columns, has);
  }
  const { table } = found;
  const { primaryIndex, secondaryIndexes } = table;
  const keys = hasHiddenKey(table)
    ? secondaryIndexes.filter((index) => index.isConstraint)
    : [primaryIndex, ...secondaryIndexes.filter((index) => index.isConstraint)];
  return {
    table,
    columns: table.columns
      .filter((column) => !column.hidden)
      .map((column) => {
        const { identity, generated } = column;
        return {
          ...copiedColumn(column, has),
          ...(identity !== undefined &&
            has("identity") && { numbering: copiedNumbering(environment, table, column, names) }),
          ...(generated !== undefined &&
            has("generated") && {
              generated: { sql: generated.sql, columns: namesOf(table, generated.columnIds) },
            }),
        };
      }),
    checks: has("constraints")
      ? table.checks.map(({ name, conditionSql, columnIds }) => {
          return { name, conditionSql, columns: namesOf(table, columnIds) };
        })
      : [],
    keys: has("indexes") ? keys.map((index) => asConstraint(table, index)) : [],
    hashBuckets: has("indexes") ? primaryIndex.hashBuckets : undefined,
    indexes: has("indexes") ? secondaryIndexes.filter((index) => !index.isConstraint) : [],
  };
}

/** Of what has columns and nothing else. */
function copyOf(
  columns: readonly Parameters<typeof copiedColumn>[0][],
  has: Parameters<typeof copiedColumn>[1],
): CopiedTable {
  return {
    table: undefined,
    columns: columns.map((column) => copiedColumn(column, has)),
    checks: [],
    keys: [],
    hashBuckets: undefined,
    indexes: [],
  };
}

/** A column without what numbers or computes its values. */
function copiedColumn(
  column: Pick<ColumnDescriptor, "name" | "type"> & Partial<ColumnDescriptor>,
  has: (what: "comments" | "defaults") => boolean,
): ColumnDefinition {
  const { name, type, domain, notNull = false, identity, generated, defaultSql, comment } = column;
  const isPlain = identity === undefined && generated === undefined;
  return {
    name,
    type: { ...typeRef(type.oid, type.typmod), ...(domain !== undefined && { domain }) },
    notNull,
    defaultSql: has("defaults") && isPlain ? defaultSql : undefined,
    defaultValue: undefined,
    comment: has("comments") ? comment : undefined,
  };
}

function namesOf({ columns }: TableDescriptor, ids: readonly number[]): readonly string[] {
  return ids.map((id) => columns.find((column) => column.id === id)?.name ?? "");
}

/** A sequence of its own that numbers in the same way. */
function copiedNumbering(
  environment: Environment,
  table: TableDescriptor,
  { id, name, identity }: ColumnDescriptor,
  names: ConstraintNames,
): ColumnNumbering | undefined {
  const sequence = environment.catalog.snapshot.identitySequenceOf(table.id, id);
  if (sequence === undefined) return undefined;
  const { typeOid, start, increment, min, max, cache, cycle } = sequence;
  const base = [names.table, name, "seq"] as const;
  const sequenceName = chooseRelationName(environment, names.schema, base, names.taken);
  names.taken.add(sequenceName);
  return { sequenceName, rules: { typeOid, start, increment, min, max, cache, cycle }, identity };
}

function asConstraint(table: TableDescriptor, index: IndexDescriptor): Constraint {
  const list = (ids: readonly number[]): Node[] =>
    namesOf(table, ids).map((sval) => ({ String: { sval } }));
  return {
    contype: isPrimaryKey(index) ? "CONSTR_PRIMARY" : "CONSTR_UNIQUE",
    keys: list(index.columnIds),
    including: list(index.includedColumnIds ?? []),
    nulls_not_distinct: index.nullsNotDistinct === true,
    deferrable: index.deferrable !== undefined,
    initdeferred: index.deferrable?.initiallyDeferred === true,
    location: -1,
  };
}

/** The indexes that are no constraints, for the columns of the new table, whose ids are their places from 1. */
export function copiedIndexes(
  environment: Environment,
  { table, indexes }: CopiedTable,
  columns: readonly ColumnDefinition[],
  names: ConstraintNames,
): readonly NewIndexDefinition[] {
  if (table === undefined) return [];
  const newId = (id: number): number => {
    const name = table.columns.find((column) => column.id === id)?.name;
    return id < 0 ? id : columns.findIndex((column) => column.name === name) + 1;
  };
  const moved = <Stored extends StoredExpression>(stored: Stored): Stored => {
    return { ...stored, columnIds: stored.columnIds.map(newId) };
  };
  return indexes.map((index) => {
    const { unique, method, columnIds, includedColumnIds, expressions, predicate } = index;
    const attributes = [...columnIds, ...(includedColumnIds ?? [])].map(
      (id) => expressionAt(index, id)?.name ?? namesOf(table, [id])[0] ?? "",
    );
    const base = [names.table, attributes.join("_"), "idx"] as const;
    const name = chooseRelationName(environment, names.schema, base, names.taken);
    names.taken.add(name);
    return {
      name,
      definition: {
        unique,
        method,
        declaredMethod: index.declaredMethod,
        columnIds: columnIds.map(newId),
        includedColumnIds: includedColumnIds?.map(newId),
        nullsNotDistinct: index.nullsNotDistinct,
        expressions: expressions?.map(moved),
        predicate: predicate && moved(predicate),
        columnOrders: index.columnOrders,
        storesOrder: index.storesOrder,
      },
    };
  });
}
