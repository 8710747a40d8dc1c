import { isSqlError } from "#base/errors.ts";
import { EntrySorter } from "#sql/execute/entry-sorter.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { StoredEntry } from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SpillFile } from "./spill-space.ts";
import { blocksOf, mergeEntries, spillEntries, type EntryBlocks } from "./spilled-entries.ts";

/** So many times the memory may be moved to the disk. That bounds what a job has to do again after a crash. */
const spillsMax = 15;

/** Entries of one index that are sorted in memory, and in a temporary file beyond that. Call `close` at the end. */
export class SortedEntries {
  readonly #run: StatementRun;
  readonly #bytesMax: number;
  #sorter = new EntrySorter();
  /** Of the sorter's bytes, those that the run's memory has counted. */
  #countedBytes = 0;
  readonly #spilled: EntryBlocks[] = [];
  #file: SpillFile | undefined;
  count = 0;

  constructor(run: StatementRun, bytesMax: number) {
    this.#run = run;
    this.#bytesMax = bytesMax;
  }

  /** Copies the entry. */
  add(entry: StoredEntry): void {
    this.#sorter.add(entry);
    this.count++;
  }

  /** To be asked after some entries. False: no more should be added. */
  async makeRoom(): Promise<boolean> {
    const { bytes } = this.#sorter;
    try {
      const added = bytes - this.#countedBytes;
      this.#countedBytes = bytes;
      this.#run.memory.grow(added);
      return bytes < this.#bytesMax || (await this.#spill());
    } catch (error) {
      // Others need the room. What is here already can be written.
      const lacks = ["out_of_memory", "disk_full", "configuration_limit_exceeded"];
      if (isSqlError(error) && lacks.includes(error.condition)) return false;
      throw error;
    }
  }

  /** All of them in the order of their keys, some at a time. Once. */
  async *blocks(): AsyncGenerator<readonly StoredEntry[]> {
    yield* mergeEntries([...this.#spilled, blocksOf(await this.#inMemory())]);
  }

  async close(): Promise<void> {
    this.#forget();
    await this.#file?.close();
  }

  async #spill(): Promise<boolean> {
    const { spill, pacer } = this.#run;
    if (spill?.isOpen !== true || this.#spilled.length >= spillsMax) return false;
    this.#file ??= await spill.createFile();
    this.#spilled.push(await spillEntries(await this.#inMemory(), this.#file, pacer));
    this.#forget();
    return true;
  }

  async #inMemory(): Promise<Iterable<StoredEntry>> {
    return this.#sorter.inOrder(await inSteps(this.#sorter.sort(), this.#run.pacer));
  }

  #forget(): void {
    this.#run.memory.shrink(this.#countedBytes);
    this.#countedBytes = 0;
    this.#sorter = new EntrySorter();
  }
}
