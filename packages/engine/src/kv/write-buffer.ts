import { assert } from "#base/assert.ts";
import { compareBytes, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import { sortedBy } from "#base/sorted-by.ts";
import type { CommitWrite } from "#range/range-requests.ts";

/** So few writes are sorted anew for each read. */
const fewWritesMax = 32;

interface Undo {
  readonly name: string;
  /** The previous write of the key; undefined if there was none. */
  readonly before: CommitWrite | undefined;
}

/**
 * The writes of a transaction before its commit: the last one for each key.
 *
 * - They are sorted only on demand, which costs little for rows written in key order. A transaction that reads spans
 *   between its many writes keeps them in order from then on.
 * - After the first savepoint, every change is recorded so that it can be undone.
 */
export class WriteBuffer {
  /** By the key's bytes as a latin1 string, whose order is that of the bytes. */
  #byName: Map<string, CommitWrite> = noWrites;
  #sorted: CommitWrite[] | undefined;
  #ordered: OrderedMap<CommitWrite> | undefined;
  #bytes = 0;
  #undo: Undo[] | undefined;

  get count(): number {
    return this.#byName.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  find(key: Uint8Array): CommitWrite | undefined {
    return this.#byName.size === 0 ? undefined : this.#byName.get(keyString(key));
  }

  /** A key keeps `mustBeAbsent` and its first `since`, whatever is written to it later. */
  set(
    key: Uint8Array,
    value: Uint8Array | undefined,
    mustBeAbsent: boolean,
    since?: Timestamp,
  ): void {
    const name = keyString(key);
    const before = this.#byName.get(name);
    this.#undo?.push({ name, before });
    this.#replace(name, before, {
      key,
      value,
      mustBeAbsent: mustBeAbsent || before?.mustBeAbsent === true,
      since: before === undefined ? since : before.since,
    });
  }

  savepoint(): number {
    this.#undo ??= [];
    return this.#undo.length;
  }

  rollbackTo(savepoint: number): void {
    const undo = this.#undo;
    assert(undo !== undefined && savepoint <= undo.length, "no such savepoint");
    while (undo.length > savepoint) {
      const last = undo.pop();
      if (last !== undefined) this.#replace(last.name, this.#byName.get(last.name), last.before);
    }
  }

  clear(): void {
    this.#byName = noWrites;
    this.#sorted = undefined;
    this.#ordered = undefined;
    this.#undo = undefined;
    this.#bytes = 0;
  }

  /** All writes in key order. */
  sorted(): readonly CommitWrite[] {
    this.#sorted ??= sortedBy(this.#byName.values(), (a, b) => compareBytes(a.key, b.key));
    return this.#sorted;
  }

  /** The writes inside the span, in key order. */
  within(span: Span): readonly CommitWrite[] {
    if (this.#byName.size === 0) return [];
    if (this.#sorted !== undefined || this.count <= fewWritesMax) return this.#sortedWithin(span);
    const writes: CommitWrite[] = [];
    const end = span.end === undefined ? undefined : keyString(span.end);
    for (const cursor = this.#inOrder().from(keyString(span.start)); cursor.next();) {
      if (end !== undefined && cursor.key >= end) break;
      writes.push(cursor.value);
    }
    return writes;
  }

  #inOrder(): OrderedMap<CommitWrite> {
    if (this.#ordered === undefined) {
      this.#ordered = new OrderedMap();
      for (const [name, write] of this.#byName) this.#ordered.set(name, write);
    }
    return this.#ordered;
  }

  #sortedWithin(span: Span): readonly CommitWrite[] {
    const sorted = this.sorted();
    const from = lowerBound(sorted, span.start);
    const to = span.end === undefined ? sorted.length : lowerBound(sorted, span.end);
    return sorted.slice(from, to);
  }

  /**
   * Removes and returns the writes inside the span, in key order. Earlier savepoints can no longer be
   * restored.
   */
  take(span: Span): readonly CommitWrite[] {
    const taken = this.#sortedWithin(span);
    if (taken.length === this.count) this.clear();
    else for (const write of taken) this.#replace(keyString(write.key), write, undefined);
    this.#undo = undefined;
    return taken;
  }

  #replace(name: string, before: CommitWrite | undefined, after: CommitWrite | undefined): void {
    this.#bytes += bytesOf(after) - bytesOf(before);
    this.#sorted = undefined;
    if (after === undefined) {
      this.#byName.delete(name);
      this.#ordered?.delete(name);
      return;
    }
    // Most transactions only read, so they get no map of their own.
    if (this.#byName === noWrites) this.#byName = new Map();
    this.#byName.set(name, after);
    this.#ordered?.set(name, after);
  }
}

const noWrites = new Map<string, CommitWrite>();

function bytesOf(write: CommitWrite | undefined): number {
  return write === undefined ? 0 : write.key.length + (write.value?.length ?? 0);
}

/** The place of the first write at or above the key. Writes are in key order. */
export function lowerBound(writes: readonly CommitWrite[], key: Uint8Array): number {
  let low = 0;
  let high = writes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const write = writes[middle];
    if (write !== undefined && compareBytes(write.key, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
