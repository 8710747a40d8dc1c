import type { RangeId } from "#base/ids.ts";
import { assert } from "#base/assert.ts";
import { EntryBlock } from "./entry-block.ts";
import {
  emptyHardState,
  logEntryBytes,
  logStart,
  type LogEntry,
  type LogHardState,
  type LogPosition,
} from "./log-entry.ts";

/**
 * One range's part of the shared log, in memory: all entries that are not truncated, the hard state, and the
 * position where the log was cut. Answers without I/O, and implements Raft's LogStorage except `snapshot`,
 * which the replica adds.
 *
 *   truncated.index │ firstIndex … lastIndex
 *
 * - Entries are contiguous; firstIndex = truncated.index + 1.
 * - Entries appear here before they are durable. Only the promise of SharedLog.append tells when they are.
 * - Only SharedLog changes it.
 */
export class RangeLog {
  readonly rangeId: RangeId;
  /** Each has an entry of the log. The first may also have truncated ones. */
  #blocks: EntryBlock[] = [];
  #lastIndex = 0;
  #truncated: LogPosition = logStart;
  #hardState: LogHardState = emptyHardState;
  #bytes = 0;

  constructor(rangeId: RangeId) {
    this.rangeId = rangeId;
  }

  get firstIndex(): number {
    return this.#truncated.index + 1;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  get truncated(): LogPosition {
    return this.#truncated;
  }

  get hardState(): LogHardState {
    return this.#hardState;
  }

  /** Bytes of the entries held, by `logEntryBytes`: what truncation policy looks at. */
  get bytes(): number {
    return this.#bytes;
  }

  /** True when nothing was ever written for the range. */
  get isEmpty(): boolean {
    return this.lastIndex === 0 && this.#hardState.term === 0;
  }

  /** The term of an entry, from firstIndex - 1 to lastIndex; undefined outside. */
  term(index: number): number | undefined {
    if (index === this.#truncated.index) return this.#truncated.term;
    if (index < this.firstIndex || index > this.#lastIndex) return undefined;
    return this.#blockOf(index).term;
  }

  /** Entries of [low, high), as many from the front as fit in bytesMax, but at least one. */
  entries(low: number, high: number, bytesMax: number): readonly LogEntry[] {
    assert(
      this.firstIndex <= low && low <= high && high <= this.lastIndex + 1,
      "entries [%, %) are not in the log",
      low,
      high,
    );
    const entries: LogEntry[] = [];
    let bytes = 0;
    let block: EntryBlock | undefined;
    for (let index = low; index < high; index++) {
      if (block === undefined || index === block.endIndex) block = this.#blockOf(index);
      const entry = block.entry(index);
      bytes += logEntryBytes(entry);
      if (bytes > bytesMax && index > low) break;
      entries.push(entry);
    }
    return entries;
  }

  /** Puts entries at the end, after dropping whatever stood at their indexes or above. */
  append(entries: readonly LogEntry[], hardState: LogHardState | undefined): void {
    if (hardState !== undefined) this.#hardState = hardState;
    const first = entries[0];
    if (first === undefined) return;
    assert(
      first.index >= this.firstIndex && first.index <= this.lastIndex + 1,
      "append at % is outside of the log, which ends at %",
      first.index,
      this.lastIndex,
    );
    if (first.index <= this.#lastIndex) this.#dropFrom(first.index);
    for (const entry of entries) {
      assert(entry.index === this.lastIndex + 1, "appended entries are not contiguous");
      const isAdded = this.#blocks.at(-1)?.add(entry) === true;
      if (!isAdded) this.#blocks.push(new EntryBlock(entry, this.#bytes));
      this.#lastIndex++;
      this.#bytes += logEntryBytes(entry);
    }
  }

  /** Drops entries up to and including index. */
  truncate(index: number): void {
    if (index <= this.#truncated.index) return;
    const term = this.term(index);
    assert(term !== undefined, "truncation at % is beyond %", index, this.lastIndex);
    this.#keepOnly(index + 1, this.#lastIndex + 1);
    this.#truncated = { index, term };
  }

  /** The log after a snapshot: no entries, and everything up to `truncated` is gone. */
  reset(truncated: LogPosition): void {
    this.#blocks = [];
    this.#lastIndex = truncated.index;
    this.#bytes = 0;
    this.#truncated = truncated;
  }

  #dropFrom(index: number): void {
    this.#keepOnly(this.firstIndex, index);
    this.#blocks.at(-1)?.dropFrom(index);
    this.#lastIndex = index - 1;
  }

  #keepOnly(low: number, high: number): void {
    this.#blocks = this.#blocks.filter((block) => block.bytesOf(low, high) > 0);
    this.#bytes = this.#blocks.reduce((sum, block) => sum + block.bytesOf(low, high), 0);
  }

  #blockOf(index: number): EntryBlock {
    const blocks = this.#blocks;
    let low = 0;
    let high = blocks.length - 1;
    // The search begins with the last block, which has nearly all that is asked for.
    for (let at = high; ; at = (low + high) >>> 1) {
      const block = blocks[at];
      assert(block !== undefined && low <= high, "range log has a hole");
      if (index < block.firstIndex) high = at - 1;
      else if (index >= block.endIndex) low = at + 1;
      else return block;
    }
  }
}
