import { andThen } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { changeColumn } from "#catalog/changed-table.ts";
import type { TableDescriptor, TableSuccessor } from "#catalog/descriptor.ts";
import { roleName, virtualSchemas } from "#catalog/builtin-objects.ts";
import type { StagedIds, Staging } from "#catalog/staging.ts";
import { copiedIndexes } from "#catalog/successor.ts";
import type {
  CommentStatement,
  CreateIndexStatement,
  CreateSchemaStatement,
  CreateTableAsStatement,
  CreateTableStatement,
  TruncateStatement,
} from "#sql/bind/statement.ts";
import type { Row } from "#sql/types/datum.ts";
import { compilePlan } from "./compile-plan.ts";
import { putForeignKey } from "./foreign-keys/define-key.ts";
import { finishWrites } from "./foreign-keys/enforce.ts";
import { tablesToTruncate } from "./foreign-keys/truncated-tables.ts";
import { Frame } from "./frame.ts";
import type { StatementRun } from "./statement-run.ts";
import { numberColumns, restartSequence } from "./sequences/change-sequences.ts";
import { newTable, oidsNeeded, truncated, withPlainIndex } from "./table-descriptors.ts";
import type { OidSource, TableDefinition } from "./table-descriptors.ts";
import { fillFromQuery, fillLastIndex } from "./table-rewrite.ts";
import { hasRows } from "./table-rows.ts";
import { TableWriter } from "./table-writer.ts";

/** What a schema change may do, and whom it tells of what it left out. */
export interface SchemaChangeOptions {
  readonly run: StatementRun;
  /** Without a stage, one change may write no more rows. */
  readonly rewriteRowsMax: number;
  /** Absent: all that the change writes has to wait in memory for the commit. */
  readonly stage?: Stage | undefined;
  /** Spreads a table that has no rows over the cluster, when its primary key is USING HASH. */
  readonly spread: (table: TableDescriptor) => Promise<void>;
  /** Absent: the statement has to do everything itself, because it is not all of its transaction. */
  readonly jobs?: SchemaJobs | undefined;
  readonly notice: (
    message: string,
    condition?:
      | "duplicate_table"
      | "duplicate_schema"
      | "duplicate_object"
      | "successful_completion",
    detail?: string,
  ) => void;
}

/** Where a transaction puts the rows and entries that are too many for its commit. */
export interface Stage {
  /** Those of a table with no more rows wait for the commit, unless they are large. */
  readonly keptRowsMax: number;
  /** What all schema changes of a transaction together leave for its commit to carry. */
  readonly keptBytesMax: number;
  /** How much is sorted and written at a time. */
  readonly sortBytesMax: number;
  /** Takes ids for so many indexes of the table. */
  begin(tableId: number, count: number): Promise<Staging>;
  /** See `Staging.takeOver`. */
  takeOver(ids: StagedIds): Promise<Staging | undefined>;
}

/** A constraint that rows from before it may not satisfy. */
export type NewConstraint =
  | { readonly kind: "notNull"; readonly columnId: number }
  /** One that was NOT VALID stays so if a row does not satisfy it. */
  | { readonly kind: "check"; readonly oid: number }
  /** Not new: it was NOT VALID, and stays so if a row does not satisfy it. */
  | { readonly kind: "foreignKey"; readonly oid: number; readonly isNew: boolean };

/** Has jobs do for large tables what would make writers wait. Each call ends when its job does, and fails as that does. */
export interface SchemaJobs {
  /** Any node may go on with a job, so it does only what all of them can. */
  readonly clusterVersion: number;
  /** Whether the table is large enough. */
  suit(table: TableDescriptor): Promise<boolean>;
  /** Stores the table, whose last index is new, and has the index filled. */
  fillIndex(table: TableDescriptor): Promise<void>;
  /** Stores the table, which says that the constraint is not checked yet, and has all rows looked at. */
  checkRows(table: TableDescriptor, constraint: NewConstraint): Promise<void>;
  /** Stores the table with this successor, and has all rows copied to it. Then it takes the table's place. */
  copyRows(table: TableDescriptor, successor: TableSuccessor): Promise<void>;
}

/** Oids, allocated in one go. */
export async function takeOids(run: StatementRun, count: number): Promise<OidSource> {
  let next = await run.reserveOids(count);
  return () => next++;
}

export async function createTable(
  statement: CreateTableStatement | CreateTableAsStatement,
  options: SchemaChangeOptions,
): Promise<TableDescriptor | undefined> {
  const { run } = options;
  if (statement.alreadyExists) {
    options.notice(`relation "${statement.name}" already exists, skipping`, "duplicate_table");
    return undefined;
  }
  const schema = run.catalog.snapshot.findSchema(statement.schema);
  assert(schema !== undefined, `schema ${statement.schema} was not checked by the binder`);
  const definition: TableDefinition =
    statement.kind === "createTable"
      ? { ...statement, schema }
      : {
          schema,
          name: statement.name,
          columns: statement.columns,
          primaryKey: undefined,
          uniques: [],
          checks: [],
          onCommit: statement.onCommit,
          isUnlogged: statement.isUnlogged,
        };
  const foreignKeys = statement.kind === "createTable" ? statement.foreignKeys : [];
  const nextOid = await takeOids(run, oidsNeeded(definition) + foreignKeys.length);
  const materialized = statement.kind === "createTableAs" ? statement.materialized : undefined;
  let table = run.catalog.putTable({
    ...(await numberColumns(newTable(definition, nextOid), definition.columns, run)),
    ...(materialized && { materialized }),
  });
  for (const key of foreignKeys) {
    await run.pacer.pace();
    table = putForeignKey(run, table, key, nextOid);
  }
  await options.spread(table);
  return table;
}

/** CREATE TABLE … AS: the table, then the rows of its query. Returns how many. */
export async function createTableAs(
  statement: CreateTableAsStatement,
  options: SchemaChangeOptions,
): Promise<number> {
  const table = await createTable(statement, options);
  if (table === undefined || !statement.withData) return 0;
  const { run } = options;
  const batches = rowsOfQuery(statement, run);
  if (run.bulk === undefined && options.stage !== undefined) {
    return fillFromQuery(table, batches, options);
  }
  const writer = new TableWriter(table, [], (expression) => {
    throw new Error(`a new table has no ${expression.kind} to check`);
  });
  let count = 0;
  const { bulk } = run;
  const keep = (row: Row) =>
    andThen(writer.encode(row, run), (encoded) => {
      run.writes.put(encoded.primary, encoded.primary.value);
      bulk?.added([encoded]);
    });
  for await (const found of batches) {
    for (const source of found) {
      const sending = bulk?.makeRoom(run, writer);
      if (sending !== undefined) await sending;
      const row = [...source, run.rowIds.next()];
      const writing = bulk?.isStreaming === true ? bulk.stream(row) : keep(row);
      if (writing !== undefined) await writing;
    }
    count += found.length;
    run.usage.table(table.id).inserted += found.length;
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  await bulk?.finish(run, writer);
  await run.writes.flush(run.transaction, run.pacer);
  return count;
}

/** What the query changes is finished at its own snapshot: staging the new table's rows moves that. */
async function* rowsOfQuery(
  { plan, holdsRows }: CreateTableAsStatement,
  run: StatementRun,
): AsyncGenerator<readonly Row[]> {
  yield* compilePlan(plan).run(new Frame(run, undefined, []));
  if (holdsRows === true) await finishWrites(run);
}

export async function createSchema(
  statement: CreateSchemaStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  if (statement.alreadyExists) {
    options.notice(`schema "${statement.name}" already exists, skipping`, "duplicate_schema");
    return;
  }
  const nextOid = await takeOids(options.run, 1);
  options.run.catalog.putSchema({
    id: nextOid(),
    name: statement.name,
    owner: roleName,
    comment: undefined,
  });
}

export async function createIndex(
  statement: CreateIndexStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  if (statement.alreadyExists) {
    options.notice(`relation "${statement.name}" already exists, skipping`, "duplicate_table");
    return;
  }
  const nextOid = await takeOids(options.run, 1);
  await putWithNewIndex(withPlainIndex(statement.table, statement, nextOid()), options);
}

/** Stores a version whose last index is new, and writes that index's entries. */
export async function putWithNewIndex(
  changed: TableDescriptor,
  options: SchemaChangeOptions,
): Promise<TableDescriptor> {
  const { jobs } = options;
  const isDeferrable = changed.secondaryIndexes.at(-1)?.deferrable !== undefined;
  // A release of before that took the job over would not look for duplicates under a deferrable key.
  const isKnown = jobs !== undefined && (!isDeferrable || jobs.clusterVersion >= 6);
  if (isKnown && (await jobs.suit(changed))) {
    await jobs.fillIndex(changed);
    return changed;
  }
  return fillLastIndex(changed, options);
}

/** The rows stay behind under index ids that nothing names any more. */
export async function truncate(
  statement: TruncateStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  const { catalog } = options.run;
  for (const table of tablesToTruncate(statement, options)) {
    if (statement.restartsSequences) {
      for (const sequence of catalog.snapshot.sequencesOf(table.id)) {
        restartSequence(options.run, sequence);
      }
    }
    // An empty table stays as it is, and so do the plans of all sessions: test suites truncate every table after each test.
    await options.run.lockTable(table);
    if (!(await hasRows(table, options.run))) continue;
    await options.spread(catalog.putTable(truncated(table)));
    catalog.addGarbage(table.id, table.primaryIndex.id);
    for (const index of table.secondaryIndexes) catalog.addGarbage(table.id, index.id);
    for (const { id } of copiedIndexes(table)) catalog.addGarbage(table.id, id);
  }
}

export function comment(statement: CommentStatement, options: SchemaChangeOptions): void {
  const { catalog } = options.run;
  const { target, text } = statement;
  switch (target.kind) {
    case "table":
      catalog.putTable({ ...target.table, comment: text });
      return;
    case "column":
      catalog.putTable(changeColumn(target.table, target.columnId, { comment: text }));
      return;
    case "view":
      catalog.putView({ ...target.view, comment: text });
      return;
    case "part": {
      const { table, oid } = target;
      catalog.putTable({ ...table, partComments: { ...table.partComments, [oid]: text } });
      return;
    }
    case "sequence":
      catalog.putSequence({ ...target.sequence, comment: text });
      return;
    case "type":
      catalog.putType({ ...target.type, comment: text });
      return;
    case "extension": {
      if (target.created === undefined) return;
      const { schema, extension } = target.created;
      const extensions = schema.extensions?.map((one) =>
        one.oid === extension.oid ? { ...one, comment: text } : one,
      );
      catalog.putSchema({ ...schema, extensions });
      return;
    }
    case "database":
      catalog.putDatabase({ ...target.database, comment: text });
      return;
    case "schema": {
      const schema = catalog.snapshot.findSchema(target.name);
      assert(schema !== undefined, `schema ${target.name} was not checked by the binder`);
      // With a record, a system schema would be there twice.
      if (!virtualSchemas.includes(schema)) catalog.putSchema({ ...schema, comment: text });
    }
  }
}
