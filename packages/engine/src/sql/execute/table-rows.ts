import type { Eventual } from "#base/and-then.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { KvClient, ScanChunk } from "#kv/api.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { Pacer } from "./pacer.ts";
import { tableCodec } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";
import type { PassMarks } from "./unlocked/checkpoints.ts";
import type { RowReader } from "./unlocked/row-reader.ts";

export interface TableRow {
  readonly key: Uint8Array;
  readonly row: Datum[];
}

/**
 * Returns the rows of a table as the transaction sees them, in batches. The result must cover all rows, so
 * transactions that want to change any of them wait. If the lock is lost and the rows have changed, the
 * commit fails at every isolation level.
 */
export async function* tableRows(
  table: TableDescriptor,
  run: StatementRun,
): AsyncGenerator<readonly TableRow[]> {
  await run.lockTable(table);
  let isWatched = false;
  const scan: RowReader["scan"] = async (span, options) => {
    const chunk = await run.scan(span, options);
    if (!isWatched) run.transaction.watch(span);
    isWatched = true;
    return chunk;
  };
  yield* asPass({ scan }, table, run);
}

async function* asPass(
  reader: Pick<RowReader, "scan">,
  table: TableDescriptor,
  { pacer, progress }: StatementRun,
  marks?: PassMarks,
): AsyncGenerator<readonly TableRow[]> {
  const count = progress?.begin(table, pacer);
  if (marks !== undefined) await count?.(marks.rowsDone);
  if (marks !== undefined && marks.rest === undefined) return;
  for await (const rows of rowsBy(reader, table, pacer, marks?.rest)) {
    yield rows;
    await count?.(rows.length);
  }
}

/** The rows of a table as the reader sees them, in batches. */
export async function* rowsBy(
  reader: Pick<RowReader, "scan">,
  table: TableDescriptor,
  pacer: Pacer,
  within: Span = indexSpan(table.id, table.primaryIndex.id),
): AsyncGenerator<readonly TableRow[]> {
  const decoder = tableCodec(table).rowDecoder;
  let span: Span | undefined = within;
  while (span !== undefined) {
    const chunk: ScanChunk = await reader.scan(span, { rowsMax: 1_024 });
    span = chunk.rest;
    const rows = chunk.rows.map(({ key, value }) => ({ key, row: decoder.decode(key, value) }));
    if (rows.length > 0) yield rows;
    const pause = pacer.pace();
    if (pause !== undefined) await pause;
  }
}

/** What is done for all rows of a table. */
export interface PassWork {
  /** Calls `done` for some of the rows, once nothing is left to do for it and those before it. */
  take(rows: readonly TableRow[], done: (row: TableRow) => void): Eventual<void>;
  finish?(): Promise<void>;
}

/** Goes through the rows: those of the present if the table is left to its writers, and else as `tableRows` has them. */
export async function passOver(
  table: TableDescriptor,
  work: PassWork,
  run: StatementRun,
): Promise<void> {
  const pass = run.unlocked?.has(table) === true && (await run.unlocked.beginPass(table, run));
  const marks = pass === false ? undefined : pass.marks;
  const batches = pass === false ? tableRows(table, run) : asPass(pass.reader, table, run, marks);
  let rowCount = marks?.rowsDone ?? 0;
  for await (const rows of batches) {
    const before = rowCount;
    await work.take(rows, (row) => marks?.reached(before + rows.lastIndexOf(row) + 1, row.key));
    rowCount += rows.length;
  }
  await work.finish?.();
  marks?.reached(rowCount);
}

/** Where it says no, the commit fails if the table has got rows. */
export async function hasRows(table: TableDescriptor, run: StatementRun): Promise<boolean> {
  if (run.unlocked?.has(table) === true) {
    const reader = await run.unlocked.readerOf(table, run);
    if ((await rowsBy(reader, table, run.pacer).next()).done !== true) return true;
    await run.lockTable(table);
  }
  const span = indexSpan(table.id, table.primaryIndex.id);
  const { rows } = await run.scan(span, { rowsMax: 1 });
  run.transaction.watch(span);
  return rows.length > 0;
}

/** Counts in a transaction of its own: the statement's could not lock the table later if these rows changed meanwhile. */
export async function hasMoreRows(
  table: TableDescriptor,
  rows: number,
  {
    kv,
    pacer,
    signal,
  }: { readonly kv: KvClient; readonly pacer: Pacer; readonly signal: AbortSignal },
): Promise<boolean> {
  const transaction = kv.begin({ readOnly: true, signal });
  try {
    let left = rows;
    let span: Span | undefined = indexSpan(table.id, table.primaryIndex.id);
    while (span !== undefined) {
      const rowsMax = Math.min(left + 1, 1_000);
      const chunk = await transaction.scan(span, { rowsMax, isCertain: true });
      left -= chunk.rows.length;
      if (left < 0) return true;
      ({ rest: span } = chunk);
      const pause = pacer.pace();
      if (pause !== undefined) await pause;
    }
    return false;
  } finally {
    transaction.rollback();
  }
}

export interface Size {
  readonly rows: number;
  readonly bytes: number;
}

/** Whether the table has more rows or bytes than that. Locks it, as `tableRows` does. */
export async function isLarger(
  table: TableDescriptor,
  limit: Size,
  run: StatementRun,
): Promise<boolean> {
  let { rows, bytes } = limit;
  await run.lockTable(table);
  let span: Span | undefined = indexSpan(table.id, table.primaryIndex.id);
  while (span !== undefined) {
    const chunk = await run.scan(span, { rowsMax: Math.min(rows + 1, 1_024) });
    span = chunk.rest;
    rows -= chunk.rows.length;
    for (const { key, value } of chunk.rows) bytes -= key.length + value.length;
    if (rows < 0 || bytes < 0) return true;
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  return false;
}
