import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { indexesOf } from "#catalog/descriptor.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Steps } from "#sql/types/steps.ts";
import { termsPerStep } from "./index-entries.ts";
import { inSteps } from "./pacer.ts";
import { KeptEntries } from "./rewrite/kept-entries.ts";
import type { NewEntries } from "./rewrite/new-entries.ts";
import { StagedEntries } from "./rewrite/staged-entries.ts";
import { tableCodec } from "./row-codec.ts";
import type { IndexCodec, StoredEntry } from "./row-codec.ts";
import type { SchemaChangeOptions } from "./schema-change.ts";
import type { StatementRun } from "./statement-run.ts";
import { holdOffSchemaChanges, isLarger, tableRows } from "./table-rows.ts";

/** What all schema changes of a transaction together should leave for its commit to carry. */
const keptBytesMax = 16 * 1024 * 1024;
/** Less is not worth staging, however much the transaction has written. */
const stagedBytesMin = 64 * 1024;

/** Stores a version whose last index is new, with that index's entries. 23505 when a unique one cannot be. */
export async function fillLastIndex(
  changed: TableDescriptor,
  options: SchemaChangeOptions,
): Promise<TableDescriptor> {
  const { run } = options;
  const fresh = changed.secondaryIndexes.slice(-1);
  const { table, entries } = await putWithPlace(changed, { source: changed, fresh }, options);
  const indexCodec = tableCodec(table).secondary.at(-1);
  assert(indexCodec !== undefined, "an index was added");
  for await (const rows of tableRows(table, run)) {
    for (const row of rows) {
      const writing = putEntries(row, { table, indexCodec, entries, run });
      if (writing !== undefined) await writing;
      const sending = entries.endRow();
      if (sending !== undefined) await sending;
    }
  }
  await entries.finish();
  return table;
}

/**
 * Stores a version of a table whose indexes all have new ids, and copies every row to it. The garbage collector removes the
 * old keys.
 */
export async function rewriteTable(
  from: TableDescriptor,
  to: TableDescriptor,
  convert: (row: Row) => Row | Promise<Row>,
  options: SchemaChangeOptions,
): Promise<TableDescriptor> {
  const { run } = options;
  const { table, entries } = await putWithPlace(
    to,
    { source: from, fresh: indexesOf(to) },
    options,
  );
  await options.spread(table);
  const codec = tableCodec(table);
  for await (const rows of tableRows(from, run)) {
    for (const { row: old } of rows) {
      const result = convert(old);
      const row = result instanceof Promise ? await result : result;
      requireKeyValues(table, row);
      const key = codec.primaryKey(row);
      entries.add(codec.primary, { key, value: codec.value(row), isUnique: true }, row);
      for (const indexCodec of codec.secondary) {
        const writing = putEntries({ key, row }, { table, indexCodec, entries, run });
        if (writing !== undefined) await writing;
      }
      const sending = entries.endRow();
      if (sending !== undefined) await sending;
    }
  }
  await entries.finish();
  for (const { id } of indexesOf(from)) run.catalog.addGarbage(from.id, id);
  return table;
}

/**
 * Stores the table, and chooses where the entries of its `fresh` indexes go, which follow from the rows of `source`. Staged
 * indexes get other ids.
 */
async function putWithPlace(
  changed: TableDescriptor,
  {
    source,
    fresh,
  }: { readonly source: TableDescriptor; readonly fresh: readonly IndexDescriptor[] },
  { run, stage, rewriteRowsMax }: SchemaChangeOptions,
): Promise<{ readonly table: TableDescriptor; readonly entries: NewEntries }> {
  const kept = run.catalog.putTable(changed);
  if (stage === undefined) {
    return { table: kept, entries: new KeptEntries(kept, run, rewriteRowsMax) };
  }
  const room = Math.max(stagedBytesMin, keptBytesMax - run.transaction.writeBytes);
  const limit = { rows: stage.keptRowsMax, bytes: room / fresh.reduce(addWeight, 0) };
  if (!(await isLarger(source, limit, run))) {
    return { table: kept, entries: new KeptEntries(kept, run, Infinity) };
  }
  await holdOffSchemaChanges(kept, run);
  const staging = await stage.begin(kept.id, fresh.length);
  const staged = (index: IndexDescriptor): IndexDescriptor => {
    const id = staging.indexIds[fresh.findIndex((one) => one.id === index.id)];
    return id === undefined ? index : { ...index, id };
  };
  const table = run.catalog.putTable({
    ...kept,
    primaryIndex: staged(kept.primaryIndex),
    secondaryIndexes: kept.secondaryIndexes.map(staged),
  });
  const { sortBytesMax } = stage;
  return { table, entries: new StagedEntries(table, { staging, run, sortBytesMax }) };
}

/** About how many times the bytes of its rows an index may take. Each part of a value has a key in a GIN index. */
function addWeight(sum: number, { method }: IndexDescriptor): number {
  return sum + (method === "gin" ? 16 : 1);
}

interface EntryPlace {
  readonly table: TableDescriptor;
  readonly indexCodec: IndexCodec;
  readonly entries: NewEntries;
  readonly run: StatementRun;
}

/** Writes a row's entries in one index. Returns a promise only for those of a GIN index, which may be very many. */
function putEntries(
  { key, row }: { readonly key: Uint8Array; readonly row: Row },
  { table, indexCodec, entries, run }: EntryPlace,
): Promise<void> | undefined {
  const values = indexCodec.valuesOf(row, run);
  if (values === undefined) return undefined;
  const codec = tableCodec(table);
  const add = (entry: StoredEntry): void => entries.add(indexCodec, entry, row);
  if (indexCodec.terms !== undefined) {
    return inSteps(putTerms(codec.termEntries(indexCodec, values, key), add), run.pacer);
  }
  add(codec.indexEntry(indexCodec, values, key));
  return undefined;
}

function* putTerms(
  entries: Iterable<StoredEntry | undefined>,
  add: (entry: StoredEntry) => void,
): Steps<void> {
  let count = 0;
  for (const entry of entries) {
    if (count++ % termsPerStep === 0) yield;
    if (entry !== undefined) add(entry);
  }
}

function requireKeyValues(table: TableDescriptor, row: Row): void {
  for (const id of table.primaryIndex.columnIds) {
    const slot = table.columns.findIndex((column) => column.id === id);
    const column = table.columns[slot];
    if (column !== undefined && (row[slot] ?? null) === null) {
      throw containsNulls(table, column.name);
    }
  }
}

export function containsNulls(table: TableDescriptor, column: string): SqlError {
  return new SqlError(
    "not_null_violation",
    `column "${column}" of relation "${table.name}" contains null values`,
    { schema: table.schemaName, table: table.name, column },
  );
}
