import { assert } from "#base/assert.ts";
import { isWantOfRoom, type SpillFile } from "#runtime/spill-space.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { bytesBehind, rowBytes } from "#sql/execute/memory-account.ts";
import type { Batch } from "#sql/execute/operator.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { longRowBytes } from "#sql/execute/ticks.ts";
import type { Row } from "#sql/types/datum.ts";
import { readSpilledRow } from "#sql/types/spilled-datum.ts";
import { SpilledRows } from "./spilled-rows.ts";

/** A batch is written in one go. That of a join may repeat a long value a thousand times, and is kept as several. */
const pieceBytesMax = 1024 * 1024;

/** The rows [from, to) of a block. */
interface SpilledBatch {
  readonly block: number;
  readonly from: number;
  readonly to: number;
}

/** Batches that several readers go through, each at its own pace, while more are added. Beyond their memory they wait on disk. */
export class KeptBatches {
  readonly #run: StatementRun;
  readonly #memory: KeptBytes;
  /** These come before those in memory. */
  readonly #spilled: SpilledBatch[] = [];
  #inMemory: Batch[] = [];
  readonly #rows = new SpilledRows();
  #file: SpillFile | undefined;
  #maySpill = true;
  #lastRead: { readonly block: number; readonly rows: readonly Row[] } | undefined;

  constructor(run: StatementRun) {
    this.#run = run;
    this.#memory = new KeptBytes(run);
  }

  get count(): number {
    return this.#spilled.length + this.#inMemory.length;
  }

  /** One call at a time. Returns undefined if there is no need to wait. */
  add(batch: Batch, from = 0): Promise<void> | undefined {
    let before = this.#inMemory.at(-1)?.at(-1);
    let end = from;
    for (let bytes = 0; end < batch.length && bytes < pieceBytesMax; end++) {
      const row = batch[end] ?? [];
      const own = rowBytes(row);
      this.#memory.grow(own < longRowBytes ? own : bytesBehind(row, before));
      bytes += own;
      before = row;
    }
    this.#inMemory.push(end - from === batch.length ? batch : batch.slice(from, end));
    const isFull = this.#maySpill && this.#memory.spillSpace() !== undefined;
    const spilling = isFull ? this.#spill() : undefined;
    if (end === batch.length) return spilling;
    return (spilling ?? Promise.resolve()).then(() => this.add(batch, end));
  }

  at(index: number): Batch | Promise<Batch> {
    const spilled = this.#spilled[index];
    if (spilled !== undefined) return this.#read(spilled);
    const batch = this.#inMemory[index - this.#spilled.length];
    assert(batch !== undefined, "there is no such batch");
    return batch;
  }

  async close(): Promise<void> {
    this.#memory.release();
    await this.#file?.close();
  }

  async #spill(): Promise<void> {
    const { spill, pacer } = this.#run;
    const [rows, moved] = [this.#rows, [] as SpilledBatch[]];
    try {
      const file = (this.#file ??= await spill?.createFile());
      assert(file !== undefined, "rows are spilled without a place for them");
      let from = 0;
      for (const [at, batch] of this.#inMemory.entries()) {
        let isFull = at === this.#inMemory.length - 1;
        for (const row of batch) isFull = rows.add(row) || isFull;
        moved.push({ block: rows.blockCount, from, to: from + batch.length });
        from = isFull ? 0 : from + batch.length;
        if (!isFull) continue;
        rows.endBlock();
        await rows.moveTo(file);
        await pacer.pace();
      }
    } catch (error) {
      if (!isWantOfRoom(error)) throw error;
      this.#maySpill = false;
      return;
    }
    for (const batch of moved) this.#spilled.push(batch);
    this.#inMemory = [];
    this.#memory.release();
  }

  async #read({ block, from, to }: SpilledBatch): Promise<Batch> {
    if (from === to) return [];
    let read = this.#lastRead;
    if (read?.block !== block) {
      const reader = await this.#rows.readBlock(block);
      assert(reader !== undefined, "a block of rows is gone");
      const rows: Row[] = [];
      while (reader.remaining > 0) rows.push(readSpilledRow(reader));
      read = this.#lastRead = { block, rows };
    }
    return read.rows.slice(from, to);
  }
}
