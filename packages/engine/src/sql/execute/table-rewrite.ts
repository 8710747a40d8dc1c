import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { indexesOf } from "#catalog/descriptor.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { hasOpenParts } from "#catalog/successor.ts";
import type { Row } from "#sql/types/datum.ts";
import { decodeInSteps } from "#sql/types/undecoded.ts";
import { rowBytes } from "./memory-account.ts";
import { inSteps } from "./pacer.ts";
import { KeptEntries } from "./rewrite/kept-entries.ts";
import type { NewEntries } from "./rewrite/new-entries.ts";
import { JobInTheWay } from "./rewrite/rewrite-by-job.ts";
import { StagedEntries, type StagedEntriesOptions } from "./rewrite/staged-entries.ts";
import { tableCodec } from "./row-codec.ts";
import type { IndexCodec, StoredEntry } from "./row-codec.ts";
import { rowsByKey } from "./rows-by-key.ts";
import type { SchemaChangeOptions } from "./schema-change.ts";
import type { StatementRun } from "./statement-run.ts";
import { isLarger, passOver, type PassWork, type Size, type TableRow } from "./table-rows.ts";
import { rowTicks } from "./ticks.ts";
import type { RowReader } from "./unlocked/row-reader.ts";

/** Less is not worth staging, however much the transaction has written. */
const stagedBytesMin = 64 * 1024;

/** How the rows of a table become those of its next version. */
export interface Conversion {
  readonly convert: (row: Row) => Row | Promise<Row>;
  /**
   * What of the new row follows from the old one alone. With the key, the copy of a row that others change can be found again, so they
   * need not wait.
   */
  readonly follows: "row" | "key" | "nothing";
  /** Such as numbers taken from a sequence. Rows are then converted by this statement only. */
  readonly hasEffects?: boolean;
}

/** Stores a version whose last index is new, with that index's entries. 23505 when a unique one cannot be. */
export function fillLastIndex(
  changed: TableDescriptor,
  options: SchemaChangeOptions,
): Promise<TableDescriptor> {
  return fillIndexes(changed, changed.secondaryIndexes.slice(-1), options);
}

/** The same for any of its secondary indexes. */
export async function fillIndexes(
  changed: TableDescriptor,
  fresh: readonly IndexDescriptor[],
  options: SchemaChangeOptions,
): Promise<TableDescriptor> {
  const { run } = options;
  const place = await placeBeside(changed, { from: changed, fresh, mayFollow: true }, options);
  const { table } = place;
  const codecs = table.secondaryIndexes
    .filter(({ oid }) => fresh.some((one) => one.oid === oid))
    .map(({ id }) => tableCodec(table).indexCodec(id));
  const put = (row: TableRow, target: Place) => putEntries(row, codecs, target);
  await passOver(table, putting(place, put), run);
  if (run.unlocked?.has(table) !== true) return table;
  run.unlocked.follow(table, async (changes) => {
    await putAll(changes.rows("before", table), again(place, "remove"), put);
    await putAll(changes.rows("after", table), again(place, "add"), put);
  });
  return table;
}

/**
 * Stores a version of a table whose indexes all have new ids, and copies every row to it. The garbage collector removes the
 * old keys.
 */
export async function rewriteTable(
  from: TableDescriptor,
  to: TableDescriptor,
  { convert, follows, hasEffects = false }: Conversion,
  options: SchemaChangeOptions,
): Promise<TableDescriptor> {
  const { run } = options;
  const mayFollow = follows !== "nothing";
  const place = await placeBeside(to, { from, fresh: indexesOf(to), mayFollow }, options);
  await options.spread(place.table);
  const putCopy = ({ row }: TableRow, target: Place) =>
    andThen(convert(row), (copy) => putRow(copy, target));
  await passOver(from, putting(place, putCopy), run);
  for (const { id } of indexesOf(from)) run.catalog.addGarbage(from.id, id);
  const { unlocked } = run;
  if (unlocked?.has(from) !== true) return place.table;
  unlocked.follow(from, async (changes) => {
    const copies = stagedCopies(changes.rows("before", from), convert, place.table, unlocked);
    await putAll(copies, again(place, "remove"), ({ row }, target) => putRow(row, target));
    await putAll(changes.rows("after", from), again(place, "add"), putCopy);
  });
  if (hasEffects) unlocked.lockAfterStatement();
  return place.table;
}

type Put = (row: TableRow, place: Place) => Eventual<void>;

function putting(place: Place, put: Put): Required<PassWork> {
  return {
    async take(rows, done) {
      for (const row of rows) {
        const writing = put(row, place);
        if (writing === undefined) continue;
        await writing;
        if (place.entries.isAllStaged === true) done(row);
      }
    },
    finish: () => place.entries.finish(),
  };
}

async function putAll(
  batches: AsyncIterable<readonly TableRow[]>,
  place: Place,
  put: Put,
): Promise<void> {
  const work = putting(place, put);
  for await (const rows of batches) await work.take(rows, () => {});
  await work.finish();
}

/** The copies that these rows have got. Only their keys can be worked out again. */
async function* stagedCopies(
  batches: AsyncIterable<readonly TableRow[]>,
  convert: Conversion["convert"],
  table: TableDescriptor,
  reader: RowReader,
): AsyncGenerator<readonly TableRow[]> {
  const codec = tableCodec(table);
  for await (const rows of batches) {
    const keys: Uint8Array[] = [];
    for (const { row } of rows) keys.push(codec.primaryKey(await convert(row)));
    for await (const stored of rowsByKey(reader, keys)) {
      yield stored.map(({ key, value }) => {
        if (value !== undefined) return { key, row: codec.rowDecoder.decode(key, value) };
        throw new SqlError(
          "serialization_failure",
          `could not serialize access: the copy of a changed row of "${table.name}" is gone`,
        );
      });
    }
  }
}

/**
 * Gives a query's rows to a table without a primary key, whose indexes are all new. For a statement that cannot write ahead
 * because it is not all of its transaction. Returns how many there were.
 */
export async function fillFromQuery(
  empty: TableDescriptor,
  query: AsyncIterable<readonly Row[]>,
  options: SchemaChangeOptions,
): Promise<number> {
  const { run } = options;
  const batches = query[Symbol.asyncIterator]();
  const first: (readonly Row[])[] = [];
  let firstBytes = 0;
  // Their number does not count: staging takes several commits, and moves the snapshot.
  const isLarge = async (limit: Size): Promise<boolean> => {
    while (firstBytes <= limit.bytes) {
      const next = await batches.next();
      if (next.done === true) return false;
      first.push([...next.value]);
      const bytes = next.value.reduce((sum, row) => sum + rowBytes(row), 0);
      firstBytes += bytes;
      run.memory.grow(bytes);
    }
    return true;
  };
  let count = 0;
  try {
    const place = await putWithPlace(empty, { fresh: indexesOf(empty), isLarge }, options);
    const putRows = async (rows: readonly Row[]): Promise<void> => {
      for (const row of rows) {
        const writing = putRow([...row, run.rowIds.next()], place) ?? run.pacer.pace();
        if (writing !== undefined) await writing;
      }
      count += rows.length;
    };
    for (const rows of first.splice(0)) await putRows(rows);
    run.memory.shrink(firstBytes);
    for await (const rows of { [Symbol.asyncIterator]: () => batches }) await putRows(rows);
    run.transaction.copyFrom(undefined);
    await place.entries.finish();
  } finally {
    await batches.return?.();
  }
  run.usage.table(empty.id).inserted += count;
  return count;
}

interface Place {
  readonly table: TableDescriptor;
  readonly entries: NewEntries;
  readonly run: StatementRun;
  /** Absent: the entries wait for the commit. */
  readonly staged?: StagedEntriesOptions;
}

/** The place for what follows from changed rows, once that of all rows is there. */
function again({ table, run, staged }: Place, change: "add" | "remove"): Place {
  assert(staged !== undefined, "entries beside writers are staged");
  return { table, run, entries: new StagedEntries(table, { ...staged, change }) };
}

/** As `putWithPlace`, for entries that are made of the rows of `from`. That is left to its writers if it can be. */
async function placeBeside(
  changed: TableDescriptor,
  source: {
    readonly from: TableDescriptor;
    readonly fresh: readonly IndexDescriptor[];
    readonly mayFollow: boolean;
  },
  options: SchemaChangeOptions,
): Promise<Place> {
  const { from, fresh, mayFollow } = source;
  const { run, jobs } = options;
  const isBusy = hasOpenParts(from) && from.successor === undefined;
  // It would have to lock the table, where it can just as well wait for the other job.
  if (isBusy && (await jobs?.suit(from)) === true) throw new JobInTheWay(from.id);
  const isUnlocked =
    mayFollow &&
    (await run.unlocked?.admit(run.catalog.snapshot.findTableById(from.id) ?? from, run)) === true;
  if (!isUnlocked && run.unlocked?.has(from) === true) await run.lockTable(from);
  const isLarge = async (limit: Size) => isUnlocked || isLarger(from, limit, run);
  return putWithPlace(changed, { fresh, isLarge }, options);
}

/** Stores the table, and chooses where the entries of its `fresh` indexes go. Staged indexes get other ids. */
async function putWithPlace(
  changed: TableDescriptor,
  source: { readonly fresh: readonly IndexDescriptor[]; isLarge(limit: Size): Promise<boolean> },
  { run, stage, rewriteRowsMax }: SchemaChangeOptions,
): Promise<Place> {
  const { fresh } = source;
  const kept = run.catalog.putTable(changed);
  const keep = (rowsMax: number): Place => {
    return { table: kept, entries: new KeptEntries(kept, run, rowsMax), run };
  };
  if (stage === undefined) return keep(rewriteRowsMax);
  const room = Math.max(stagedBytesMin, stage.keptBytesMax - run.transaction.writeBytes);
  const limit = { rows: stage.keptRowsMax, bytes: room / fresh.reduce(addWeight, 0) };
  if (!(await source.isLarge(limit))) return keep(Infinity);
  const staging = await (run.progress?.checkpoints?.stage(kept, fresh.length, stage, run) ??
    stage.begin(kept.id, fresh.length));
  const staged = (index: IndexDescriptor): IndexDescriptor => {
    const id = staging.indexIds[fresh.findIndex((one) => one.id === index.id)];
    return id === undefined ? index : { ...index, id };
  };
  const table = run.catalog.putTable({
    ...kept,
    primaryIndex: staged(kept.primaryIndex),
    secondaryIndexes: kept.secondaryIndexes.map(staged),
  });
  const reader = run.unlocked?.has(table) === true ? run.unlocked : undefined;
  const options = { staging, run, sortBytesMax: stage.sortBytesMax, reader };
  return { table, entries: new StagedEntries(table, options), run, staged: options };
}

/** About how many times the bytes of its rows an index may take. Each part of a value has a key in a GIN index. */
function addWeight(sum: number, { method }: IndexDescriptor): number {
  return sum + (method === "gin" ? 16 : 1);
}

/** Writes a row with all of its entries. Returns undefined if there is no need to wait. */
export function putRow(row: Row, place: Place): Promise<void> | undefined {
  const { table, entries } = place;
  const codec = tableCodec(table);
  requireKeyValues(table, row);
  const key = codec.primaryKey(row);
  entries.add(codec.primary, { key, value: codec.value(row), isUnique: true }, row);
  return putEntries({ key, row }, codec.secondary, place);
}

/** Writes a row's entries in these indexes, which ends the row. Returns undefined if there is no need to wait. */
function putEntries(
  stored: { readonly key: Uint8Array; readonly row: Row },
  indexCodecs: readonly IndexCodec[],
  place: Place,
): Promise<void> | undefined {
  const { table, entries, run } = place;
  const { key, row } = stored;
  const codec = tableCodec(table);
  for (const [at, indexCodec] of indexCodecs.entries()) {
    const preparing = indexCodec.computed?.prepare(row, run);
    if (preparing !== undefined) {
      return preparing.then(putEntries.bind(undefined, stored, indexCodecs.slice(at), place));
    }
    const values = indexCodec.valuesOf(row, run);
    if (values === undefined) continue;
    const add = (entry: StoredEntry): void => entries.add(indexCodec, entry, row);
    if (indexCodec.terms === undefined) {
      add(codec.indexEntry(indexCodec, values, key));
      continue;
    }
    // Those of a GIN index may be very many.
    const terms = inSteps(
      putTerms(values, codec.termEntries(indexCodec, values, key), add),
      run.pacer,
    );
    return terms.then(() => putEntries(stored, indexCodecs.slice(at + 1), place));
  }
  return entries.endRow() ?? run.pacer.paceAfter(rowTicks);
}

function* putTerms(
  values: Row,
  entries: Iterable<StoredEntry | undefined>,
  add: (entry: StoredEntry) => void,
): Steps<void> {
  yield* decodeInSteps(values);
  for (const entry of entries) {
    yield;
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
