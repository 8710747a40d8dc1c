import { assert } from "#base/assert.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { datumAt, type Column } from "./column.ts";
import { Selection } from "./selection.ts";

/** Rows that follow each other, a column at a time. A computed column has values only for the rows that were selected. */
export interface ColumnBlock {
  readonly rowCount: number;
  readonly columns: readonly Column[];
}

export interface SelectedRows {
  readonly block: ColumnBlock;
  /** Not empty. Valid until the next ones are asked for; whoever gets it may narrow it. */
  readonly selection: Selection;
}

type Batch = readonly Row[];

export type Blocks = AsyncIterable<SelectedRows>;

export function columnAt({ columns }: ColumnBlock, slot: number): Column {
  const column = columns[slot];
  assert(column !== undefined, "a block lacks column %", slot);
  return column;
}

export function rowAt(columns: readonly Column[], place: number): Datum[] {
  const row = new Array<Datum>(columns.length);
  for (let slot = 0; slot < row.length; slot++) row[slot] = datumAt(columns[slot] as Column, place);
  return row;
}

/** Some of the selected rows, as other operators know them. */
export function rowsAt(
  { columns }: ColumnBlock,
  { rows }: Selection,
  from: number,
  to: number,
): readonly Row[] {
  const made: Row[] = [];
  for (let at = from; at < to; at++) made.push(rowAt(columns, rows[at] ?? 0));
  return made;
}

/** Puts the values of a block's row where evaluators look for them. */
export function fillRow(
  row: Datum[],
  slots: readonly number[],
  { columns }: ColumnBlock,
  place: number,
): Row {
  for (const slot of slots) {
    const column = columns[slot];
    if (column !== undefined) row[slot] = datumAt(column, place);
  }
  return row;
}

export async function* asBatches(
  parts: AsyncIterable<SelectedRows | Batch>,
  pacer: { readonly batchRows: number },
): AsyncGenerator<Batch> {
  for await (const part of parts) {
    if (!("block" in part)) {
      yield part;
      continue;
    }
    const { block, selection } = part;
    const { batchRows } = pacer;
    for (let at = 0; at < selection.count; at += batchRows) {
      yield rowsAt(block, selection, at, Math.min(at + batchRows, selection.count));
    }
  }
}

export async function* asBlocks(parts: AsyncIterable<SelectedRows | Batch>): Blocks {
  for await (const part of parts) yield "block" in part ? part : blockOfBatch(part);
}

function blockOfBatch(rows: Batch): SelectedRows {
  const columns = Array.from({ length: rows[0]?.length ?? 0 }, (_, slot): Column => ({
    kind: "datums",
    datums: rows.map((row) => row[slot] ?? null),
  }));
  return { block: { rowCount: rows.length, columns }, selection: Selection.ofAll(rows.length) };
}
