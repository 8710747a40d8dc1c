import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { bytesIfShared, datumBytes } from "#sql/execute/memory-account.ts";
import { RowTable, type RowKey } from "#sql/execute/row-table.ts";
import type { Datum, Row } from "#sql/types/datum.ts";

/** The right side holds its memory while the operators above work, which need some, too. */
const memoryShareMax = 0.5;
const noNumbers = new Uint32Array(0);

/**
 * The right side of a hash join in memory. Rows are numbered from 1, and those with the same key are chained in their order.
 * Row 0 has only nulls, and stands for no match.
 */
export class RightRows {
  readonly memory: KeptBytes;
  /** By slot and row. */
  readonly values: readonly Datum[][];
  /** By row: the next one with its key. */
  next: Uint32Array = noNumbers;
  readonly keys: RowTable;
  /** By key. */
  first: Uint32Array = noNumbers;
  #last: Uint32Array = noNumbers;
  #lengths: Uint32Array = noNumbers;
  #count = 0;
  #isMatched: Uint8Array | undefined;
  readonly #needsRows: boolean;
  longestChain = 0;
  longestRowBytes = 0;

  /** `width` is undefined if it only matters which keys there are. */
  constructor(key: RowKey, width: number | undefined, frame: Frame) {
    this.memory = new KeptBytes(frame.run, memoryShareMax);
    this.keys = new RowTable(key);
    this.values = Array.from({ length: width ?? 0 }, () => [null]);
    this.#needsRows = width !== undefined;
  }

  get count(): number {
    return this.#count;
  }

  /** By row, 1 once it has been in a pair. Only after the last `add`. */
  get isMatched(): Uint8Array {
    return (this.#isMatched ??= new Uint8Array(this.#count + 1));
  }

  add(keys: Row, hash: number, row: Row): void {
    let key = this.keys.find(keys, hash);
    if (key >= 0 && !this.#needsRows) return;
    const at = ++this.#count;
    if (at >= this.next.length) this.next = doubled(this.next);
    let bytes = 16;
    let sharedBytes = 0;
    for (let slot = 0; slot < this.values.length; slot++) {
      const value = row[slot] ?? null;
      sharedBytes += bytesIfShared(value, this.values[slot]?.[at - 1]);
      this.values[slot]?.push(value);
      bytes += 8 + datumBytes(value);
    }
    this.longestRowBytes = Math.max(this.longestRowBytes, bytes);
    if (key < 0) {
      key = this.keys.add(keys, hash);
      bytes += this.keys.bytesOf(keys) + 32;
      if (key === this.first.length) this.#growKeys();
      this.first[key] = at;
    } else this.next[this.#last[key] ?? 0] = at;
    this.#last[key] = at;
    const length = (this.#lengths[key] = (this.#lengths[key] ?? 0) + 1);
    this.longestChain = Math.max(this.longestChain, length);
    this.memory.grow(bytes - sharedBytes);
  }

  /** The first row with the key. */
  find(keys: Row, hash: number): number {
    const key = this.keys.find(keys, hash);
    return key < 0 ? 0 : (this.first[key] ?? 0);
  }

  /** `left`, followed by the values of a row. */
  joined(left: Row, at: number): Datum[] {
    const { values } = this;
    const joined = new Array<Datum>(left.length + values.length);
    for (let slot = 0; slot < left.length; slot++) joined[slot] = left[slot] ?? null;
    for (let slot = 0; slot < values.length; slot++) {
      joined[left.length + slot] = values[slot]?.[at] ?? null;
    }
    return joined;
  }

  *entries(): Iterable<readonly [keys: Row, row: Row]> {
    for (const [key, first] of this.first.subarray(0, this.keys.size).entries()) {
      const keys = this.keys.copyKey(key, []);
      for (let at = first; at > 0; at = this.next[at] ?? 0) yield [keys, this.joined([], at)];
    }
  }

  #growKeys(): void {
    this.first = doubled(this.first);
    this.#last = doubled(this.#last);
    this.#lengths = doubled(this.#lengths);
  }
}

function doubled(numbers: Uint32Array): Uint32Array {
  const more = new Uint32Array(Math.max(16, 2 * numbers.length));
  more.set(numbers);
  return more;
}
