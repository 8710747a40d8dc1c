import type { SetOperationPlan } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { batchBytesMax, leastBytes } from "./batch-bytes.ts";
import { withFewRepeats } from "./columns/block-operators.ts";
import { asBatches } from "./columns/block.ts";
import { distinctRows } from "./distinct-rows.ts";
import type { Frame } from "./frame.ts";
import { KeptBytes } from "./kept-bytes.ts";
import { allKeyColumns, withLongKeys } from "./long-keys.ts";
import { batchRowsMax, keyed } from "./operator.ts";
import type { Batch, Operator, RowMaker } from "./operator.ts";
import type { RowHash } from "./row-hash.ts";
import { RowKey, RowTable } from "./row-table.ts";
import { Partitions } from "./spill/partitions.ts";
import { ticksOfRow } from "./ticks.ts";

type Hasher = (row: Row) => RowHash;

/** Rows not seen before, in the order of their first appearance, as far as memory holds them. */
export class DistinctOperator implements Operator {
  readonly #input: Operator;
  readonly #key: RowKey;

  constructor(input: Operator, key: RowKey) {
    this.#input = input;
    this.#key = key;
  }

  run(frame: Frame): AsyncIterable<Batch> {
    const blocks = this.#input.runBlocks?.(frame);
    const rows = blocks && asBatches(withFewRepeats(blocks, this.#key), frame.run.pacer);
    return distinctRows(rows ?? this.#input.run(frame), this.#key, frame.run);
  }
}

/** The first row of each run of equal keys; the input is sorted by them. */
export class DistinctOnOperator implements Operator {
  readonly #input: Operator;
  readonly #keys: RowMaker;
  readonly #hash: Hasher;

  constructor(input: Operator, keys: RowMaker, hash: Hasher) {
    this.#input = input;
    this.#keys = keys;
    this.#hash = hash;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    let previous: RowHash | undefined;
    for await (const { rows: batch, keys: keyRows } of keyed(
      this.#input.run(frame),
      this.#keys,
      frame,
    )) {
      const fresh: Row[] = [];
      for (let at = 0; at < batch.length; at++) {
        const keys = keyRows[at] ?? [];
        const turn = frame.run.pacer.paceAfter(ticksOfRow(keys));
        if (turn !== undefined) await turn;
        const hash = this.#hash(keys);
        if (hash === previous) continue;
        previous = hash;
        fresh.push(batch[at] ?? []);
      }
      if (fresh.length > 0) yield fresh;
    }
  }
}

/** UNION, INTERSECT and EXCEPT, with ALL or without. */
export class SetOperator implements Operator {
  readonly #plan: SetOperationPlan;
  readonly #left: Operator;
  readonly #right: Operator;
  readonly #key: RowKey;

  constructor(plan: SetOperationPlan, left: Operator, right: Operator) {
    this.#plan = plan;
    const comparesRows = plan.operation !== "union" || !plan.all;
    const typeOids = comparesRows ? plan.columns.map(({ type }) => type.oid) : [];
    this.#left = withLongKeys(left, allKeyColumns(typeOids));
    this.#right = withLongKeys(right, allKeyColumns(typeOids));
    this.#key = new RowKey(typeOids);
  }

  run(frame: Frame): AsyncIterable<Batch> {
    const rows =
      this.#plan.operation === "union"
        ? this.#append(frame)
        : this.#filterLeft(this.#left.run(frame), this.#right.run(frame), frame, 0);
    return this.#plan.all ? rows : distinctRows(rows, this.#key, frame.run);
  }

  async *#append(frame: Frame): AsyncGenerator<Batch> {
    yield* this.#left.run(frame);
    yield* this.#right.run(frame);
  }

  /**
   * Counts the right side's rows, then lets left rows through by what is left of the counts. Once memory is short, the rows
   * of both sides that have no count wait on disk. `depth`: how many times they have been divided like that.
   */
  async *#filterLeft(
    left: AsyncIterable<Batch>,
    right: AsyncIterable<Batch>,
    frame: Frame,
    depth: number,
  ): AsyncGenerator<Batch> {
    const { all, operation } = this.#plan;
    const key = this.#key;
    const memory = new KeptBytes(frame.run);
    let table = new RowTable(key);
    const counts: number[] = [];
    let waitingLeft: Partitions | undefined;
    let waitingRight: Partitions | undefined;
    try {
      for await (const batch of right) {
        for (const row of batch) {
          const turn = frame.run.pacer.paceAfter(ticksOfRow(row));
          if (turn !== undefined) await turn;
          const hash = key.hashOf(row);
          const found = table.find(row, hash);
          if (found >= 0) counts[found] = (counts[found] ?? 0) + 1;
          else if (waitingRight !== undefined) await waitingRight.add(hash, [], row);
          else {
            counts[table.add(row, hash)] = 1;
            memory.grow(table.bytesOf(row) + 8);
            const space = memory.spillSpace();
            if (space === undefined) continue;
            waitingRight = await Partitions.open(space, depth);
            waitingLeft = await Partitions.open(space, depth);
          }
        }
        await frame.run.pacer.pace();
      }
      await waitingRight?.finish();
      for await (const batch of left) {
        const kept: Row[] = [];
        for (const row of batch) {
          const turn = frame.run.pacer.paceAfter(ticksOfRow(row));
          if (turn !== undefined) await turn;
          const hash = key.hashOf(row);
          const found = table.find(row, hash);
          const count = found < 0 ? 0 : (counts[found] ?? 0);
          if (all && count > 0) counts[found] = count - 1;
          if (found < 0 && waitingLeft !== undefined) await waitingLeft.add(hash, [], row);
          else if (count > 0 !== (operation === "except")) kept.push(row);
        }
        if (kept.length > 0) yield kept;
        await frame.run.pacer.pace();
      }
      await waitingLeft?.finish();
      table = new RowTable(key);
      counts.length = 0;
      memory.release();
      for (const [at, part] of waitingLeft?.parts.entries() ?? []) {
        const others = waitingRight?.parts[at];
        if (others === undefined || part.rowCount === 0) continue;
        yield* this.#filterLeft(part.rows(), others.rows(), frame, depth + 1);
      }
    } finally {
      memory.release();
      await waitingLeft?.close();
      await waitingRight?.close();
    }
  }
}

/** A set of rows that knows what it costs. */
export class SeenRows {
  readonly #seen: RowTable;
  readonly #memory: KeptBytes;
  readonly #frame: Frame;

  constructor(key: RowKey, frame: Frame) {
    this.#seen = new RowTable(key);
    this.#memory = new KeptBytes(frame.run);
    this.#frame = frame;
  }

  /** Those of the rows that are new. */
  async take(rows: Batch): Promise<Batch> {
    const seen = this.#seen;
    const fresh: Row[] = [];
    for (const row of rows) {
      const turn = this.#frame.run.pacer.paceAfter(ticksOfRow(row));
      if (turn !== undefined) await turn;
      const { size } = seen;
      if (seen.numberOf(row) < size) continue;
      this.#memory.grow(seen.bytesOf(row));
      fresh.push(row);
    }
    return fresh;
  }

  release(): void {
    this.#memory.release();
  }
}

/** Gathers single rows into batches. */
export class BatchBuilder {
  #rows: Datum[][] = [];
  #bytes = 0;

  add(row: Datum[]): void {
    this.#rows.push(row);
    this.#bytes += leastBytes(row);
  }

  get isFull(): boolean {
    return this.#rows.length >= batchRowsMax || this.#bytes >= batchBytesMax;
  }

  get isEmpty(): boolean {
    return this.#rows.length === 0;
  }

  take(): Batch {
    const rows = this.#rows;
    this.#rows = [];
    this.#bytes = 0;
    return rows;
  }
}
