import { isSqlError } from "#base/errors.ts";
import type { EncodedWrites } from "#kv/api.ts";
import { EntrySorter, fetchLength } from "#kv/entry-sorter.ts";
import { FillBuilder, type EntryPlace } from "#kv/fill-builder.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { StoredEntry, WrittenEntry } from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SpillFile } from "#runtime/spill-space.ts";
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

  addWritten(entry: WrittenEntry): void {
    this.#sorter.addWritten(entry);
    this.count++;
  }

  /** Whether a piece may go on that has also written so much without sorting. */
  hasRoomBeside(writtenBytes: number): boolean {
    // Where nothing is sorted, a larger piece gains nothing.
    return writtenBytes < this.#bytesMax * (this.count === 0 ? 1 : spillsMax + 1);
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

  /** All of them in the order of their keys, in parts that each make one request. Once. */
  async *requests(): AsyncGenerator<EncodedWrites> {
    const builder = new FillBuilder();
    const full: EncodedWrites[] = [];
    const keep = (writes: EncodedWrites | undefined): void => {
      if (writes !== undefined) full.push(writes);
    };
    if (this.#spilled.length === 0) {
      const places = await inSteps(this.#sorter.sort(), this.#run.pacer);
      const add = (entry: EntryPlace): void => keep(builder.add(entry));
      for (let from = 0; from < places.length; from += fetchLength) {
        this.#sorter.visit(places.subarray(from, from + fetchLength), add);
        if (full.length > 0) yield* full.splice(0);
      }
    } else {
      for await (const block of mergeEntries([
        ...this.#spilled,
        blocksOf(await this.#inMemory()),
      ])) {
        for (const entry of block) {
          const writes = builder.addEntry(entry);
          if (writes !== undefined) yield writes;
        }
      }
    }
    keep(builder.take());
    yield* full;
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
