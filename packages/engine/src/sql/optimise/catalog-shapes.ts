/*
 * Nobody collects statistics of pg_catalog and information_schema. Their plans are made for a database of a thousand tables, since
 * in a small one any plan is quick. What matters is which columns name one object, and which only a kind or a schema.
 */

import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import { inputsOf } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, VirtualScanPlan } from "#sql/bind/query-plan.ts";
import { searchesOf } from "#sql/plan/catalog-searches.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { cost } from "./read-cost.ts";
import { arrayLengthGuess } from "./selectivity.ts";
import { ValueShares } from "./value-shares.ts";

/** The rows of a relation, and for the columns that tell objects apart, how many of them have one value. */
type Shape = readonly [rows: number, rowsPerValue: Readonly<Record<string, number>>];

const ofConstraints = { table_name: 3, constraint_name: 1 };

/** Those that grow with the database. */
const largeShapes: Readonly<Record<string, Shape>> = {
  "pg_catalog.pg_attrdef": [2_000, { oid: 1, adrelid: 2 }],
  "pg_catalog.pg_attribute": [24_000, { attrelid: 8, attname: 30 }],
  "pg_catalog.pg_class": [4_000, { oid: 1, relname: 1, reltype: 1 }],
  "pg_catalog.pg_constraint": [
    3_000,
    { oid: 1, conname: 1, conrelid: 3, confrelid: 3, conindid: 2, contypid: 3 },
  ],
  "pg_catalog.pg_depend": [16_000, { objid: 2, refobjid: 8 }],
  "pg_catalog.pg_description": [2_000, { objoid: 2 }],
  "pg_catalog.pg_index": [2_000, { indexrelid: 1, indrelid: 2 }],
  "pg_catalog.pg_indexes": [2_000, { indexname: 1, tablename: 2 }],
  "pg_catalog.pg_sequence": [1_000, { seqrelid: 1 }],
  "pg_catalog.pg_tables": [1_000, { tablename: 1 }],
  "pg_catalog.pg_type": [3_000, { oid: 1, typname: 1, typrelid: 1, typarray: 1, typelem: 1 }],
  "information_schema.columns": [10_000, { table_name: 10, column_name: 20 }],
  "information_schema.constraint_column_usage": [4_000, ofConstraints],
  "information_schema.key_column_usage": [3_000, ofConstraints],
  "information_schema.referential_constraints": [
    1_000,
    { constraint_name: 1, unique_constraint_name: 2 },
  ],
  "information_schema.table_constraints": [6_000, ofConstraints],
  "information_schema.tables": [1_000, { table_name: 1 }],
};

/** Of the other columns of a large relation. */
const fewValues = 4;

/** In the other relations, each row is taken to differ from the others in all columns. */
const otherRows = 200;

/** These have `fewValues` rows, so that a join with a large relation finds one for each of its rows. */
const smallRelations: ReadonlySet<string> = new Set(["pg_namespace", "pg_am", "pg_collation"]);

/** To make a row of the catalog, or to test it if it is kept. */
const rowCost = 4 * cost.kept;

function largeShapeOf({ schemaName, name }: VirtualTableDescriptor): Shape | undefined {
  return largeShapes[`${schemaName}.${name}`];
}

export function catalogRows(table: VirtualTableDescriptor): number {
  return largeShapeOf(table)?.[0] ?? (smallRelations.has(table.name) ? fewValues : otherRows);
}

function distinctOf(table: VirtualTableDescriptor, slot: number): number {
  const shape = largeShapeOf(table);
  if (shape === undefined) return catalogRows(table);
  const rowsPerValue = shape[1][table.columns[slot]?.name ?? ""];
  return rowsPerValue === undefined ? fewValues : shape[0] / rowsPerValue;
}

export function tellsRowsApart(table: VirtualTableDescriptor, slot: number): boolean {
  return largeShapeOf(table) === undefined || distinctOf(table, slot) > fewValues;
}

/** Patterns are tried on these: `LIKE 'order%'` finds few names, and `!~ '^pg_'` nearly all. */
const sampleNames = Array.from({ length: 25 }, (_, at) => `${String.fromCharCode(97 + at)}q`);

const knownShares = new WeakMap<VirtualTableDescriptor, readonly ValueShares[]>();

export function catalogShares(
  table: VirtualTableDescriptor,
  slot: number,
): ValueShares | undefined {
  const isLarge = largeShapeOf(table) !== undefined;
  const sharesOf = () =>
    table.columns.map(({ type }, columnId) => {
      const isName = type.oid === oids.name && isLarge && tellsRowsApart(table, columnId);
      const column = {
        columnId,
        typeOid: type.oid,
        nullShare: 0,
        averageBytes: 0,
        distinct: distinctOf(table, columnId),
        commonValues: [],
        commonShares: [],
        bounds: isName ? sampleNames : [],
      };
      return new ValueShares(column, catalogRows(table));
    });
  return knownShares.getOrInsertComputed(table, sharesOf)[slot];
}

/** Of one run: it reads the rows that its narrowest search finds. */
export function catalogScanCost({ table, filter }: VirtualScanPlan): number {
  const shares = searchesOf(filter).map(({ slot, sources }) => {
    const values = sources.reduce(
      (sum, { result }) => sum + (result.type.category === "A" ? arrayLengthGuess : 1),
      0,
    );
    return values / distinctOf(table, slot);
  });
  return catalogRows(table) * Math.min(1, ...shares) * rowCost;
}

export function readsLargeCatalog(plan: QueryPlan): boolean {
  if (plan.kind === "virtualScan") return largeShapeOf(plan.table) !== undefined;
  return inputsOf(plan).some(readsLargeCatalog);
}
