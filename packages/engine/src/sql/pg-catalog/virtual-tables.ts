import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import type { StatementRun, VirtualRows } from "#sql/execute/statement-run.ts";
import type { Row } from "#sql/types/datum.ts";
import { analysisRows, countedRows, readSummaries } from "./analysis-rows.ts";
import { conversionRelationRows } from "./conversion-rows.ts";
import { dependRelationRows } from "./depend-rows.ts";
import { extensionRelationRows } from "./extension-rows.ts";
import { allObjects, objectSearch } from "./few-objects.ts";
import { informationSchemaRows } from "./information-schema-rows.ts";
import { lockRelationRows } from "./lock-rows.ts";
import { operatorClassRelationRows } from "./operator-class-rows.ts";
import { relationRows } from "./relation-rows.ts";
import { sequenceRelationRows } from "./sequence-rows.ts";
import { serverRows } from "./server-rows.ts";
import { statisticsRows } from "./statistics-rows.ts";
import { typeRelationRows } from "./type-rows.ts";
import { userTypeRelationRows } from "./user-type-rows.ts";
import { viewRelationRows } from "./view-rows.ts";
import { placeRows, virtualDescriptors } from "./virtual-relation.ts";
import type { CatalogObjects, RelationRows, RowSource } from "./virtual-relation.ts";

export const virtualTableDescriptors: readonly VirtualTableDescriptor[] = virtualDescriptors();

const pgCatalogRows: RelationRows = {
  ...relationRows,
  ...dependRelationRows,
  ...conversionRelationRows,
  ...sequenceRelationRows,
  ...typeRelationRows,
  ...userTypeRelationRows,
  ...operatorClassRelationRows,
  ...extensionRelationRows,
  ...serverRows,
  ...lockRelationRows,
  ...statisticsRows,
  ...analysisRows,
  ...viewRelationRows,
};

/** Functions that a statement calls change these while it runs. */
const changing: ReadonlySet<string> = new Set(["pg_locks", "pg_settings", "pg_sequences"]);

interface MadeRows {
  readonly snapshot: CatalogSnapshot;
  readonly byTable: Map<number, readonly Row[]>;
  /** By relation, for how many values rows were made of a few objects. */
  readonly searchCounts: Map<number, number>;
}

/** After so many searches in a relation, a statement makes all of its rows. */
const searchesMax = 64;

/** A subquery may read a relation once for each outer row. */
const madeRows = new WeakMap<StatementRun, MadeRows>();

function madeBy(run: StatementRun): MadeRows {
  const { snapshot } = run.catalog;
  let made = madeRows.get(run);
  if (made?.snapshot !== snapshot) {
    made = { snapshot, byTable: new Map(), searchCounts: new Map() };
    madeRows.set(run, made);
  }
  return made;
}

/** Rows of pg_catalog and information_schema. A relation nothing is said of has none: no triggers, no views. */
export const virtualRows: VirtualRows = {
  rowsAround(wanted, table, run) {
    const { snapshot, byTable, searchCounts } = madeBy(run);
    const isSequence = snapshot.findSequenceById(table.id) !== undefined;
    const search = isSequence || byTable.has(table.id) ? undefined : objectSearch(wanted, table);
    const count = (searchCounts.get(table.id) ?? 0) + (search?.values.length ?? 0);
    if (search === undefined || count > searchesMax) return undefined;
    searchCounts.set(table.id, count);
    return makeRows(table, run, search.narrowing(snapshot, search.values));
  },

  async rows(table, run) {
    const { snapshot } = run.catalog;
    const sequence = snapshot.findSequenceById(table.id);
    if (sequence !== undefined) {
      const states = await run.sequences.read([sequence], run);
      return states.map(({ last, isCalled }) => [last, 0n, isCalled]);
    }
    if (changing.has(table.name)) return makeRows(table, run);
    const made = madeBy(run);
    const rows = made.byTable.get(table.id) ?? (await keptRows(table, run));
    made.byTable.set(table.id, rows);
    return rows;
  },
};

/**
 * These grow with the database, and ORMs read them once for each table as they start. They depend on the catalog and on their
 * `scope` alone, so statements share them until the garbage collector wants the room.
 */
const shared: ReadonlySet<string> = new Set([
  "pg_attrdef",
  "pg_attribute",
  "pg_class",
  "pg_constraint",
  "pg_depend",
  "pg_description",
  "pg_index",
  "pg_indexes",
  "pg_type",
  "columns",
  "constraint_column_usage",
  "key_column_usage",
  "referential_constraints",
  "table_constraints",
  "tables",
]);
const sharedRows = new WeakMap<CatalogSnapshot, Map<number, SharedRows>>();

interface SharedRows {
  /** The styles of constants, the user, the search path, and the temporary schema, which comes first in it. For pg_class also the counts of rows. */
  readonly scope: string;
  readonly rows: WeakRef<readonly Row[]>;
}

async function keptRows(table: VirtualTableDescriptor, run: StatementRun): Promise<readonly Row[]> {
  if (!shared.has(table.name)) return makeRows(table, run);
  const { snapshot } = run.catalog;
  const { currentUser, searchPath } = run.context.session;
  const temporarySchema = run.context.catalog.findNamespace("pg_temp");
  const summaries = table.name === "pg_class" ? await readSummaries(sourceOf(run)) : undefined;
  const counts = summaries && snapshot.tables.map((one) => countedRows(summaries, one));
  const scope = JSON.stringify([
    currentUser,
    temporarySchema,
    searchPath,
    run.context.format,
    counts,
  ]);
  const byTable = sharedRows.get(snapshot) ?? new Map<number, SharedRows>();
  sharedRows.set(snapshot, byTable);
  const kept = byTable.get(table.id);
  const rows = (kept?.scope === scope && kept.rows.deref()) || (await makeRows(table, run));
  byTable.set(table.id, { scope, rows: new WeakRef(rows) });
  return rows;
}

async function makeRows(
  table: VirtualTableDescriptor,
  run: StatementRun,
  objects?: CatalogObjects,
): Promise<readonly Row[]> {
  const all = table.schemaName === "pg_catalog" ? pgCatalogRows : informationSchemaRows;
  const maker = all[table.name];
  if (maker === undefined) return [];
  const source = sourceOf(run, objects);
  const rows: Row[] = [];
  for (const row of placeRows(table, await maker(source), source.snapshot.database.name)) {
    rows.push(row);
    // One row may take long, as that of a view whose query is bound for it.
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  return rows;
}

function sourceOf(run: StatementRun, objects = allObjects(run.catalog.snapshot)): RowSource {
  const { snapshot } = run.catalog;
  const context = statementContext(run.context);
  const sequences = objects.sequences.filter(({ ownedBy }) => {
    const owner = ownedBy && snapshot.findTableById(ownedBy.tableId);
    return owner?.columns.some(({ id }) => id === ownedBy?.columnId) !== false;
  });
  return { context, snapshot, run, ...objects, sequences };
}
