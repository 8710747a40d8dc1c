import { assert } from "#base/assert.ts";
import { keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import { SortedWrites } from "./sorted-writes.ts";
import type { WritePage } from "./spill/encoded-page.ts";
import type { WriteLayer } from "./spill/write-layer.ts";

/** What a write takes in memory besides its bytes: two buffers and its object. */
export const writeOverheadBytes = 350;

interface Undo {
  readonly key: Uint8Array;
  /** The previous write of the key; undefined if there was none. */
  readonly before: CommitWrite | undefined;
}

/**
 * Writes of a transaction that wait in memory: the last one for each key. After the first savepoint, changes are
 * recorded so that they can be undone.
 */
export class WriteBuffer implements WriteLayer {
  /** Most transactions only read, and get none. */
  #writes: SortedWrites | undefined;
  #count = 0;
  #bytes = 0;
  #undo: Undo[] | undefined;
  /** Writes that have replaced others since the last savepoint. No rollback returns to them. */
  #passing: Set<CommitWrite> | undefined;
  /** Of the writes that were recorded since `releaseAfter` last thinned them out. */
  #recordedBytes = 0;
  /** The savepoint that it had to stop at then. It goes on once that one is released, too. */
  #thinnedFrom = 0;

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get memoryBytes(): number {
    return this.#bytes + this.#count * writeOverheadBytes;
  }

  find(key: Uint8Array): CommitWrite | undefined {
    return this.#writes?.find(key);
  }

  /** A key keeps `mustBeAbsent` and its first `since`, whatever is written to it later. */
  set(
    key: Uint8Array,
    value: Uint8Array | undefined,
    mustBeAbsent: boolean,
    since?: Timestamp,
  ): void {
    // Most keys are new, and so are looked for only once.
    const before = this.#replace(key, { key, value, mustBeAbsent, since });
    const isPassing = before !== undefined && this.#passing?.delete(before) === true;
    if (!isPassing) this.#undo?.push({ key, before });
    if (before === undefined) return;
    const after = {
      key,
      value,
      mustBeAbsent: mustBeAbsent || before.mustBeAbsent,
      since: before.since,
    };
    this.#replace(key, after);
    if (this.#undo === undefined) return;
    (this.#passing ??= new Set()).add(after);
    if (!isPassing) this.#recordedBytes += bytesOf(before);
  }

  savepoint(): number {
    this.#undo ??= [];
    this.#passing = undefined;
    return this.#undo.length;
  }

  /** False if it has stopped after `writesMax`. */
  rollbackTo(savepoint: number, writesMax = Infinity): boolean {
    const undo = this.#undo;
    assert(undo !== undefined && savepoint <= undo.length, "no such savepoint");
    this.#passing = undefined;
    for (const left = Math.max(savepoint, undo.length - writesMax); undo.length > left;) {
      const last = undo.pop();
      if (last !== undefined) this.#replace(last.key, last.before);
    }
    return undo.length === savepoint;
  }

  /** Nobody returns to a later savepoint than this one, so each key needs only its first record behind it. Undefined: to none. */
  releaseAfter(savepoint: number | undefined): void {
    if (savepoint === undefined) {
      this.#undo = undefined;
      this.#passing = undefined;
      this.#recordedBytes = 0;
      this.#thinnedFrom = 0;
      return;
    }
    const undo = this.#undo;
    // It takes as long as there are keys, and so waits until there is as much to gain.
    const isDue = this.#recordedBytes > this.#bytes || savepoint < this.#thinnedFrom;
    if (undo === undefined || !isDue) return;
    this.#recordedBytes = 0;
    this.#thinnedFrom = savepoint;
    const seen = new Set<string>();
    for (const record of undo.splice(savepoint)) {
      const name = keyString(record.key);
      if (!seen.has(name)) undo.push(record);
      seen.add(name);
    }
  }

  clear(): void {
    this.#writes = undefined;
    this.#passing = undefined;
    this.#undo = undefined;
    this.#count = 0;
    this.#bytes = 0;
  }

  /** All writes in key order. */
  sorted(): readonly CommitWrite[] {
    return this.#writes?.all() ?? [];
  }

  hasWithin(span: Span): boolean {
    return this.#writes?.hasWithin(span) === true;
  }

  pages(span: Span, reverse: boolean): Iterator<WritePage, void> {
    return this.#writes?.pages(span, reverse) ?? [].values();
  }

  /** The writes inside the span, in key order. */
  within(span: Span): readonly CommitWrite[] {
    return this.#writes?.within(span) ?? [];
  }

  /**
   * Removes and returns the writes inside the span, in key order. Earlier savepoints can no longer be
   * restored.
   */
  take(span: Span): readonly CommitWrite[] {
    const taken = this.within(span);
    if (taken.length === this.#count) this.clear();
    else for (const { key } of taken) this.#replace(key, undefined);
    this.releaseAfter(undefined);
    return taken;
  }

  /** Returns what the key had before. */
  #replace(key: Uint8Array, after: CommitWrite | undefined): CommitWrite | undefined {
    this.#writes ??= new SortedWrites();
    const before = after === undefined ? this.#writes.delete(key) : this.#writes.set(after);
    this.#count += Number(after !== undefined) - Number(before !== undefined);
    this.#bytes += bytesOf(after) - bytesOf(before);
    return before;
  }
}

function bytesOf(write: CommitWrite | undefined): number {
  return write === undefined ? 0 : write.key.length + (write.value?.length ?? 0);
}
