import { assert } from "#base/assert.ts";
import { keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { tableIdOf, tableSpan } from "#base/keys.ts";
import { findWrite } from "#storage/write-batch.ts";
import type { WriteRun } from "#storage/write-run.ts";
import type { CheckedWrite, EncodedWrites } from "./encoded-writes.ts";

/** Writes whose keys must all be unchanged since one time; undefined stands for the commit's snapshot. */
export interface WritesSince {
  readonly writes: EncodedWrites;
  readonly since: Timestamp | undefined;
}

interface WriteSince extends CheckedWrite {
  readonly since: Timestamp | undefined;
}

/**
 * The writes of a large commit to tables, in key order and in the bytes of its log entry. Objects for each would live as long as the
 * commit, and so be copied by every collection of garbage.
 *
 * Invariant: there is a page, and each has writes to one table.
 */
export class PagedWrites {
  readonly pages: readonly WritesSince[];
  readonly length: number;
  readonly bytes: number;
  /** For each page, how many writes lie before it. */
  readonly #starts: readonly number[];

  constructor(pages: readonly WritesSince[]) {
    assert(pages.length > 0, "a commit without writes");
    this.pages = pages.flatMap((page) => [...byTable(page)]);
    let length = 0;
    this.#starts = this.pages.map(({ writes }) => (length += writes.length) - writes.length);
    this.length = length;
    this.bytes = this.pages.reduce((sum, { writes }) => sum + writes.run.encodedBytes, 0);
  }

  at(index: number): WriteSince | undefined {
    const at = firstWhere(this.#starts, (start) => start > index) - 1;
    const page = index < this.length ? this.pages[at] : undefined;
    return page && writeAt(page, index - (this.#starts[at] ?? 0));
  }

  /** The first write of each page, and the last of all. They show the bounds, the tables and the times of all writes. */
  samples(): readonly WriteSince[] {
    const firsts = this.pages.map((page) => writeAt(page, 0));
    const last = this.pages.at(-1);
    if (last === undefined || last.writes.length === 1) return firsts;
    return [...firsts, writeAt(last, last.writes.length - 1)];
  }

  has(key: Uint8Array): boolean {
    const name = keyString(key);
    return (this.#runFrom(name)?.indexOf(name) ?? -1) !== -1;
  }

  /** The writes of those among these keys that it has. */
  find(keys: readonly Uint8Array[]): readonly WriteSince[] {
    return keys.flatMap((key) => findWrite(this, key) ?? []);
  }

  hasKeyIn({ start, end }: Span): boolean {
    const name = keyString(start);
    const run = this.#runFrom(name);
    if (run === undefined) return false;
    return end === undefined || run.compareKey(run.from(name), end, 0, end.length) < 0;
  }

  /** Whether both write to some key. */
  meets(other: PagedWrites): boolean {
    let [at, otherAt] = [0, 0];
    for (;;) {
      const [run, otherRun] = [this.pages[at]?.writes.run, other.pages[otherAt]?.writes.run];
      if (run === undefined || otherRun === undefined) return false;
      if (runsMeet(run, otherRun)) return true;
      if (run.last < otherRun.last) at++;
      else otherAt++;
    }
  }

  /** The first one that ends at or behind the key. */
  #runFrom(name: string): WriteRun | undefined {
    return this.pages[firstWhere(this.pages, ({ writes }) => writes.run.last >= name)]?.writes.run;
  }
}

/** An object for each write. */
export function listWrites(page: WritesSince): readonly WriteSince[] {
  return Array.from({ length: page.writes.length }, (_, index) => writeAt(page, index));
}

function writeAt({ writes, since }: WritesSince, index: number): WriteSince {
  const { run } = writes;
  const mustBeAbsent = writes.mustBeAbsent(index);
  return { key: run.keyAt(index), value: run.valueAt(index), mustBeAbsent, since };
}

function* byTable({ writes, since }: WritesSince): Generator<WritesSince> {
  for (let from = 0; from < writes.length;) {
    const tableId = tableIdOf(writes.run.keyAt(from));
    assert(tableId !== undefined, "pages have writes to tables");
    const { end } = tableSpan(tableId);
    const to = end === undefined ? writes.length : writes.countBelow(end);
    yield { writes: writes.slice(from, to), since };
    from = to;
  }
}

function runsMeet(one: WriteRun, other: WriteRun): boolean {
  const { source } = other;
  let [at, otherAt] = [one.from(other.first), other.from(one.first)];
  while (at < one.count && otherAt < other.count) {
    const order = one.compareKey(at, source, other.keyStart(otherAt), other.keyLength(otherAt));
    if (order === 0) return true;
    if (order < 0) at++;
    else otherAt++;
  }
  return false;
}

/** The place of the first item that passes the test, as all behind it do. */
function firstWhere<Item>(items: readonly Item[], test: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item === undefined || test(item)) high = middle;
    else low = middle + 1;
  }
  return low;
}
