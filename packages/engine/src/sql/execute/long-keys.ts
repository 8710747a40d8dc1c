import type { Steps } from "#base/steps.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { AggregatePlan } from "#sql/bind/query-plan.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import { partsOf } from "#sql/types/nested-steps.ts";
import { decodedItemsMax, itemsInSteps } from "#sql/types/stored-array.ts";
import { getType } from "#sql/types/type.ts";
import type { Blocks, SelectedRows } from "./columns/block.ts";
import { datumAt, type Column } from "./columns/column.ts";
import type { Selection } from "./columns/selection.ts";
import type { Frame } from "./frame.ts";
import type { Batch, Operator } from "./operator.ts";
import { inSteps } from "./pacer.ts";
import { isAtHand, shortRun } from "./short-run.ts";

/* Sorts and hash tables take a key in one go. So a long array is decoded and hashed in steps before its row gets there. */

/** A column by which an operator above tells rows apart. */
export interface KeyColumn {
  readonly slot: number;
  readonly typeOid: number;
  readonly use: "order" | "hash";
}

/** Those of the keys that are plain columns. An expression decodes its operands itself. */
export function keyColumnsOf(keys: readonly Expression[], use: KeyColumn["use"]): KeyColumn[] {
  return keys.flatMap((key) =>
    key.kind === "column" ? { slot: key.slot, typeOid: key.result.type.oid, use } : [],
  );
}

export function keyColumnsOfAggregate({
  groups,
  aggregates,
}: Pick<AggregatePlan, "groups" | "aggregates">): KeyColumn[] {
  const hashed = aggregates.flatMap(({ distinct, args }) => (distinct ? args : []));
  const ordered = aggregates.flatMap(({ fn, args, orderBy }) => [
    ...(fn.name === "min" || fn.name === "max" ? args : []),
    ...orderBy.map(({ expression }) => expression),
  ]);
  return [...keyColumnsOf([...groups, ...hashed], "hash"), ...keyColumnsOf(ordered, "order")];
}

/** For an operator that hashes whole rows. */
export function allKeyColumns(typeOids: readonly number[]): KeyColumn[] {
  return typeOids.map((typeOid, slot) => ({ slot, typeOid, use: "hash" }));
}

export function mayBeLongKey({ typeOid }: KeyColumn): boolean {
  return getType(typeOid).category === "A";
}

/** The same rows. It is the input itself unless one of the keys is an array. */
export function withLongKeys(input: Operator, keys: readonly KeyColumn[]): Operator {
  const columns = keys.filter(mayBeLongKey);
  if (columns.length === 0) return input;
  const hasLong = (row: Row): boolean => columns.some(({ slot }) => isLong(row[slot]));

  async function* passOn(
    batches: AsyncIterable<Batch> | readonly Batch[],
    { pacer }: Frame,
  ): AsyncGenerator<Batch> {
    for await (const batch of batches) {
      for (const column of batch.some(hasLong) ? columns : []) {
        const values = batch.map((row) => row[column.slot] ?? null);
        await inSteps(prepare(values, column), pacer);
      }
      yield batch;
    }
  }

  return {
    run: (frame) => passOn(input.run(frame), frame),
    runShort: (frame, rowsWanted) => {
      const run = shortRun(input, frame, rowsWanted);
      if (!isAtHand(run)) return passOn(run, frame);
      return run.some(hasLong) ? passOn([run], frame) : run;
    },
    runBlocks: (frame) => {
      const blocks = input.runBlocks?.(frame);
      return blocks && passBlocksOn(blocks, columns, frame);
    },
  };
}

async function* passBlocksOn(blocks: Blocks, keys: readonly KeyColumn[], frame: Frame): Blocks {
  for await (const rows of blocks) yield await blockWithLongKeys(rows, keys, frame);
}

/** The same rows. A stored column makes a new datum whenever it is asked, so one with a long value is replaced by its datums. */
export async function blockWithLongKeys(
  { block, selection }: SelectedRows,
  keys: readonly KeyColumn[],
  { pacer }: Frame,
): Promise<SelectedRows> {
  let { columns } = block;
  for (const key of keys) {
    const column = columns[key.slot];
    if (column === undefined || !mayHaveLong(column, selection)) continue;
    const datums = new Array<Datum>(block.rowCount).fill(null);
    for (const row of selection.rows.subarray(0, selection.count))
      datums[row] = datumAt(column, row);
    await inSteps(prepare(datums, key), pacer);
    columns = columns.with(key.slot, { kind: "datums", datums });
  }
  return { block: columns === block.columns ? block : { ...block, columns }, selection };
}

function mayHaveLong(column: Column, { rows, count }: Selection): boolean {
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    if (column.kind !== "stored") {
      if (isLong(datumAt(column, row))) return true;
      continue;
    }
    // Each item takes a byte at least.
    const start = row === 0 ? 0 : (column.ends[row - 1] ?? 0);
    if ((column.ends[row] ?? 0) - start > decodedItemsMax) return true;
  }
  return false;
}

function isLong(value: Datum | undefined): boolean {
  return value instanceof SqlArray && partsOf(value, decodedItemsMax) > decodedItemsMax;
}

function* prepare(values: readonly Datum[], { typeOid, use }: KeyColumn): Steps<void> {
  for (const value of values) {
    if (!(value instanceof SqlArray) || !isLong(value)) continue;
    yield* itemsInSteps(value);
    if (use === "hash") yield* getType(typeOid).hash?.keepKey?.(value) ?? [];
  }
}
