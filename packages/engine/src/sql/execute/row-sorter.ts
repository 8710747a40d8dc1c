import { sortStepLength, sortSteps, sortStepsByNumber } from "#base/sort-steps.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { Numeric } from "#sql/types/numeric.ts";
import type { OrderNumbers } from "#sql/types/order-numbers.ts";
import { KeptBytes } from "./kept-bytes.ts";
import { bytesBehind, rowBytes } from "./memory-account.ts";
import { batchesOf, type Batch } from "./operator.ts";
import { inSteps } from "./pacer.ts";
import type { SlotOrder } from "./row-order.ts";
import { mergeRuns, type MergeOrder } from "./spill/merge-runs.ts";
import type { SpillFile, SpillSpace } from "#runtime/spill-space.ts";
import { SpilledRows } from "./spill/spilled-rows.ts";
import type { StatementRun } from "./statement-run.ts";
import { longRowBytes } from "./ticks.ts";

/** For each row beside its values: its places in the lists, and its number, while it is sorted. */
const entryBytes = 40;

/** Several small runs are sorted in no more time than a large one, and leave memory to others. */
const memoryShareMax = 0.25;

/**
 * So many short rows make a run, however much memory there is. As bytes they take a tenth of the room, and to encode and
 * decode them costs less than the garbage collector spends on rows that live long.
 */
const runRows = 16_384;
const shortRowBytesMax = 512;

/** Of long rows that are sorted in one step. They may differ only at their ends. */
const stepBytes = 2 * 2 ** 20;

/** Runs that are merged in one go, each with a block in memory. More of them are first merged into fewer. */
const mergedRunsMax = 512;

/**
 * Sorts any number of rows, stably. They are kept as they are, then in sorted runs of bytes, and once memory is short these
 * go to disk. With a limit it keeps no more than about twice as many rows.
 */
export class RowSorter {
  readonly #order: MergeOrder;
  readonly #numbers: OrderNumbers<Row> | undefined;
  readonly #run: StatementRun;
  readonly #limit: number;
  readonly #memory: KeptBytes;
  #rows: Row[] = [];
  #rowsBytes = 0;
  #longestBytes = 0;
  /** As bytes, each row would have a copy of them. */
  #hasSharedValues = false;
  #runs: SpilledRows[] = [];
  /** Once there is one, all runs are in it. */
  #file: SpillFile | undefined;

  /** `limit`: only so many first rows are wanted; some more may come. */
  constructor(order: SlotOrder, run: StatementRun, limit = Infinity) {
    const numbers = order.newNumbers?.();
    this.#numbers = numbers;
    this.#order = { compare: order.compare, numberOf: numbers?.numberOf.bind(numbers) };
    this.#run = run;
    this.#limit = limit;
    this.#memory = new KeptBytes(run, memoryShareMax);
  }

  /** Whether the rows that come out are copies, which this does not count as its memory. */
  get hasRuns(): boolean {
    return this.#runs.length > 0;
  }

  async add(rows: Batch): Promise<void> {
    for (const row of rows) {
      const bytes = rowBytes(row) + entryBytes;
      const ownBytes = bytes < longRowBytes ? bytes : keptBytes(row, this.#rows.at(-1));
      this.#hasSharedValues ||= ownBytes < bytes;
      this.#rows.push(row);
      this.#numbers?.learn(row);
      this.#rowsBytes += ownBytes;
      this.#memory.grow(ownBytes);
      const space = this.#memory.spillSpace();
      if (space !== undefined) await this.#spill(space);
      if (bytes < longRowBytes) continue;
      this.#longestBytes = Math.max(this.#longestBytes, bytes);
      await this.#run.pacer.pace();
    }
    const { length } = this.#rows;
    if (length > 2 * this.#limit + 1_024) await this.#cut();
    else if (length >= runRows && this.#limit === Infinity && this.#areShort()) await this.#pack();
  }

  /** Call it once, after the last row. */
  async *sorted(): AsyncGenerator<Batch> {
    const { pacer } = this.#run;
    if (this.hasRuns) {
      await this.#pack();
      while (this.#runs.length > mergedRunsMax) await this.#mergeSome();
      yield* mergeRuns(this.#runs, this.#order, pacer);
      return;
    }
    for (const batch of batchesOf(await this.#takeSorted())) {
      yield batch;
      const pause = pacer.pace();
      if (pause !== undefined) await pause;
    }
  }

  async close(): Promise<void> {
    this.#memory.release();
    await this.#file?.close();
  }

  async #takeSorted(): Promise<readonly Row[]> {
    const { compare, numberOf } = this.#order;
    const rows = this.#rows;
    this.#rows = [];
    const stepLength = Math.min(sortStepLength, Math.ceil(stepBytes / this.#longestBytes));
    const steps =
      numberOf === undefined
        ? sortSteps(rows, compare, stepLength)
        : sortStepsByNumber(rows, numberOf, compare, stepLength);
    const sorted = await inSteps(steps, this.#run.pacer);
    return sorted.length > this.#limit ? sorted.slice(0, this.#limit) : sorted;
  }

  async #cut(): Promise<void> {
    this.#rows = [...(await this.#takeSorted())];
    const bytes = this.#rows.reduce((sum, row, at, rows) => sum + keptBytes(row, rows[at - 1]), 0);
    this.#memory.shrink(this.#rowsBytes - bytes);
    this.#rowsBytes = bytes;
  }

  #areShort(): boolean {
    const isPlain = (datum: Datum): boolean =>
      typeof datum !== "object" || datum === null || datum instanceof Numeric;
    const rows = this.#rows;
    if (this.#hasSharedValues) return false;
    return this.#rowsBytes <= rows.length * shortRowBytesMax && rows[0]?.every(isPlain) === true;
  }

  async #spill(space: SpillSpace): Promise<void> {
    this.#file ??= await space.createFile();
    for (const run of this.#runs) await run.moveTo(this.#file);
    await this.#pack();
    this.#memory.release();
  }

  async #pack(): Promise<void> {
    const sorted = await this.#takeSorted();
    this.#memory.shrink(this.#rowsBytes);
    this.#rowsBytes = 0;
    this.#runs.push(await this.#write([sorted]));
  }

  async #mergeSome(): Promise<void> {
    const merged: SpilledRows[] = [];
    const before = this.#runs;
    const bytes = this.#memory.bytes;
    for (const some of batchesOf(before, mergedRunsMax)) {
      merged.push(await this.#write(mergeRuns(some, this.#order, this.#run.pacer)));
    }
    this.#runs = merged;
    this.#memory.shrink(bytes);
  }

  async #write(batches: Iterable<Batch> | AsyncIterable<Batch>): Promise<SpilledRows> {
    const run = new SpilledRows();
    const endBlock = async (isLast: boolean): Promise<void> => {
      const bytes = run.endBlock(isLast);
      if (this.#file === undefined) this.#memory.grow(bytes);
      else await run.moveTo(this.#file);
      await this.#run.pacer.pace();
    };
    for await (const batch of batches) {
      for (const row of batch) if (run.add(row)) await endBlock(false);
    }
    await endBlock(true);
    return run;
  }
}

function keptBytes(row: Row, before: Row | undefined): number {
  return bytesBehind(row, before) + entryBytes;
}
