import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Datum } from "#sql/types/datum.ts";
import { tableCodec } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";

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
  const decoder = tableCodec(table).rowDecoder;
  const all = indexSpan(table.id, table.primaryIndex.id);
  await run.lockTable(table);
  let span: Span | undefined = all;
  while (span !== undefined) {
    const chunk = await run.scan(span, { rowsMax: 1_024 });
    if (span === all) run.transaction.watch(all);
    span = chunk.rest;
    const rows = chunk.rows.map(({ key, value }) => ({ key, row: decoder.decode(key, value) }));
    if (rows.length > 0) yield rows;
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
}

export async function hasRows(table: TableDescriptor, run: StatementRun): Promise<boolean> {
  const span = indexSpan(table.id, table.primaryIndex.id);
  const { rows } = await run.scan(span, { rowsMax: 1 });
  run.transaction.watch(span);
  return rows.length > 0;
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
