import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsKey, holdsAll, spansOverlap, type SpanList } from "#base/spans.ts";
import type { PagedWrites } from "./paged-writes.ts";
import type { PendingCommit } from "./pending-commit.ts";
import { hasKey, spanMeetsKeys } from "./sorted-keys.ts";

const none: readonly never[] = [];

/** Ends a wait for a latch when the requests before it make no progress. */
export class LatchesStuck extends Error {
  override readonly name = "LatchesStuck";
}

/** The keys that a request latches; each part may be absent. */
export interface LatchSpans {
  /** In key order, without repetition. */
  readonly writeKeys?: readonly Uint8Array[];
  /** More such keys. */
  readonly paged?: PagedWrites | undefined;
  /** Latched as if every key in them were written. */
  readonly writeSpans?: readonly Span[];
  readonly reads?: readonly SpanList[];
  /** Once the request is evaluated, it blocks all readers of what it writes, whatever their timestamp. */
  readonly stopsReaders?: boolean;
  /** It conflicts with those that stop readers, whatever their keys: they are the ones that take keys away from the range. */
  readonly keepsBounds?: boolean;
  /** Whether the request need not wait for an earlier one that is in the log already. */
  readonly buildsOn?: ((earlier: PendingCommit) => boolean) | undefined;
}

/**
 * Holds the keys that one request reads and writes, from its arrival until it is applied.
 *
 *   acquired ─ granted ─ evaluated (timestamp is set, read keys are released) ─ applied: released
 */
export class Latch {
  readonly writeKeys: readonly Uint8Array[];
  readonly paged: PagedWrites | undefined;
  readonly writeSpans: readonly Span[];
  readonly stopsReaders: boolean;
  readonly keepsBounds: boolean;
  /** Set once a small commit is proposed. */
  pending: PendingCommit | undefined;
  #reads: readonly SpanList[];
  #timestamp: Timestamp | undefined;
  /** Latches that wait for this one. Those that wait for its reads only wait until they are released. */
  readonly #waiters: Latch[] = [];
  #readWaiters: Latch[] = [];
  #blockerCount = 0;
  #isReleased = false;
  #granted: PromiseWithResolvers<void> | undefined;
  #released: PromiseWithResolvers<void> | undefined;

  constructor({
    writeKeys = none,
    paged,
    writeSpans = none,
    reads = none,
    stopsReaders = false,
    keepsBounds = false,
  }: LatchSpans) {
    this.keepsBounds = keepsBounds;
    this.stopsReaders = stopsReaders;
    this.writeKeys = writeKeys;
    this.paged = paged;
    this.writeSpans = writeSpans;
    this.#reads = reads;
  }

  get reads(): readonly SpanList[] {
    return this.#reads;
  }

  /** The timestamp of the request's writes; undefined before it is evaluated. */
  get timestamp(): Timestamp | undefined {
    return this.#timestamp;
  }

  get isGranted(): boolean {
    return this.#blockerCount === 0;
  }

  /**
   * Resolves when no earlier latch is in the way; rejects with LatchesStuck. Call it only while the latch is
   * not granted.
   */
  granted(): Promise<void> {
    assert(!this.isGranted, "a granted latch needs no wait");
    this.#granted ??= Promise.withResolvers();
    return this.#granted.promise;
  }

  /** Resolves when the latch is released; rejects with LatchesStuck. */
  released(): Promise<void> {
    this.#released ??= Promise.withResolvers();
    return this.#released.promise;
  }

  /** Ends all waits for this latch, and its own, with LatchesStuck. The latch stays held. */
  endWaits(): void {
    const waits = [this.#granted, this.#released];
    this.#granted = undefined;
    this.#released = undefined;
    for (const wait of waits) wait?.reject(new LatchesStuck("the range gets nothing done"));
  }

  /**
   * Call this when the request is evaluated. Readers at or above the timestamp must now wait for it. The keys
   * that it read may change from now on, because every later write gets a later timestamp.
   */
  evaluatedAt(timestamp: Timestamp): void {
    assert(this.isGranted && !this.#isReleased, "evaluation needs a granted latch");
    this.#timestamp = timestamp;
    this.#reads = none;
    const waiters = this.#readWaiters;
    this.#readWaiters = [];
    for (const waiter of waiters) waiter.#unblock();
  }

  /** Only called by Latches. */
  blockOn(earlier: Latch, conflict: "writes" | "reads"): void {
    this.#blockerCount++;
    (conflict === "writes" ? earlier.#waiters : earlier.#readWaiters).push(this);
  }

  /** Only called by Latches. */
  release(): void {
    assert(!this.#isReleased, "a latch is released once");
    this.#isReleased = true;
    for (const waiter of this.#readWaiters) waiter.#unblock();
    for (const waiter of this.#waiters) waiter.#unblock();
    this.#released?.resolve();
  }

  #unblock(): void {
    this.#blockerCount--;
    if (this.#blockerCount === 0 && !this.#isReleased) this.#granted?.resolve();
  }
}

/**
 * Keeps requests that change the same keys of a range apart. Evaluation is synchronous or holds its latch, so
 * what needs protection is the time from evaluation until the command is applied.
 *
 * - Two requests conflict if one writes what the other reads or writes. The later one waits for the earlier,
 *   in the order of arrival. So there are no cycles, and no request starves.
 * - A commit that has seen what a pending one writes goes on without waiting for it. The log keeps them in order.
 * - Reads take no latch. They wait for latches at or below their timestamp that write what they read.
 * - A request that is never `evaluatedAt` a timestamp changes nothing visible, and blocks no readers.
 */
export class Latches {
  /** In the order of arrival. The tables that a Set outgrows would keep released latches until the next full collection. */
  readonly #latches: Latch[] = [];

  /** Learns of each latch of a write when it is released. */
  onWritten: ((latch: Latch) => void) | undefined;

  /** The latches of the writes that are under way. */
  get evaluated(): readonly Latch[] {
    return this.#latches.filter(({ timestamp }) => timestamp !== undefined);
  }

  get count(): number {
    return this.#latches.length;
  }

  acquire(spans: LatchSpans): Latch {
    const latch = new Latch(spans);
    for (const earlier of this.#latches) {
      if (latch.keepsBounds || earlier.keepsBounds) {
        if (latch.stopsReaders || earlier.stopsReaders) latch.blockOn(earlier, "writes");
      } else if (writesMeet(latch, earlier) || readsMeetWrites(latch, earlier)) {
        const { pending } = earlier;
        if (pending !== undefined && spans.buildsOn?.(pending) === true) continue;
        latch.blockOn(earlier, "writes");
      } else if (readsMeetWrites(earlier, latch)) {
        latch.blockOn(earlier, "reads");
      }
    }
    this.#latches.push(latch);
    return latch;
  }

  /** Also call it for a latch that was never granted, when its request gives up. */
  release(latch: Latch): void {
    latch.release();
    const at = this.#latches.indexOf(latch);
    assert(at !== -1, "a latch of another range is released");
    if (at === 0) this.#latches.shift();
    else this.#latches.splice(at, 1);
    if (latch.timestamp !== undefined) this.onWritten?.(latch);
  }

  /** Ends all waits here with LatchesStuck. */
  endWaits(): void {
    for (const latch of [...this.#latches]) latch.endWaits();
  }

  /** A latch that a read of the keys at this timestamp must wait for. */
  findWriterOfKeys(keys: readonly Uint8Array[], timestamp: Timestamp): Latch | undefined {
    for (const latch of this.#latches) {
      if (!isVisibleAt(latch, timestamp)) continue;
      for (const key of keys) if (writesKey(latch, key)) return latch;
    }
    return undefined;
  }

  /** The commit that writes the key last. Undefined unless all writes of it that are under way are pending commits. */
  findPendingCommit(key: Uint8Array): PendingCommit | undefined {
    let last: PendingCommit | undefined;
    for (const latch of this.#latches) {
      if (latch.timestamp === undefined || !writesKey(latch, key)) continue;
      if (latch.pending?.isPending !== true) return undefined;
      last = latch.pending;
    }
    return last;
  }

  findWriterInSpan(span: Span, timestamp: Timestamp): Latch | undefined {
    for (const latch of this.#latches) {
      if (isVisibleAt(latch, timestamp) && spanMeetsWrites(span, latch)) return latch;
    }
    return undefined;
  }

  /** A latch that writes into the span, evaluated or not. */
  findAnyWriterInSpan(span: Span): Latch | undefined {
    for (const latch of this.#latches) if (spanMeetsWrites(span, latch)) return latch;
    return undefined;
  }

  /** The lowest timestamp of an evaluated request; undefined when there is none. */
  get lowestTimestamp(): Timestamp | undefined {
    let lowest: Timestamp | undefined;
    for (const { timestamp } of this.#latches) {
      if (timestamp === undefined) continue;
      if (lowest === undefined || isBefore(timestamp, lowest)) lowest = timestamp;
    }
    return lowest;
  }
}

function isVisibleAt(latch: Latch, timestamp: Timestamp): boolean {
  if (latch.timestamp === undefined) return false;
  return latch.stopsReaders || !isBefore(timestamp, latch.timestamp);
}

function writesMeet(a: Latch, b: Latch): boolean {
  if (keysMeet(a.writeKeys, b.writeKeys)) return true;
  if (a.paged !== undefined && b.paged !== undefined && a.paged.meets(b.paged)) return true;
  if (pagedMeetKeys(a.paged, b.writeKeys) || pagedMeetKeys(b.paged, a.writeKeys)) return true;
  return spansMeetWrites(a.writeSpans, b) || spansMeetWrites(b.writeSpans, a);
}

function pagedMeetKeys(paged: PagedWrites | undefined, keys: readonly Uint8Array[]): boolean {
  if (paged === undefined) return false;
  for (const key of keys) if (paged.has(key)) return true;
  return false;
}

/** A large commit may have read 100,000 keys, and every write that comes meanwhile is compared with them. */
function readsMeetWrites({ reads }: Latch, writer: Latch): boolean {
  for (const list of reads) {
    if (!holdsAll(list, (span) => !spanMeetsWrites(span, writer))) return true;
  }
  return false;
}

function spansMeetWrites(spans: readonly Span[], writer: Latch): boolean {
  for (const span of spans) if (spanMeetsWrites(span, writer)) return true;
  return false;
}

function spanMeetsWrites(span: Span, { writeKeys, paged, writeSpans }: Latch): boolean {
  if (spanMeetsKeys(span, writeKeys) || paged?.hasKeyIn(span) === true) return true;
  for (const written of writeSpans) if (spansOverlap(span, written)) return true;
  return false;
}

function writesKey({ writeKeys, paged, writeSpans }: Latch, key: Uint8Array): boolean {
  if (hasKey(writeKeys, key) || paged?.has(key) === true) return true;
  for (const span of writeSpans) if (containsKey(span, key)) return true;
  return false;
}

function keysMeet(a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean {
  const only = a.length === 1 ? a[0] : undefined;
  if (only !== undefined) return hasKey(b, only);
  // The parts of a bulk insert mostly follow each other.
  if (endsBefore(a, b) || endsBefore(b, a)) return false;
  const [few, many] = a.length < b.length ? [a, b] : [b, a];
  for (const key of few) if (hasKey(many, key)) return true;
  return false;
}

function endsBefore(a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean {
  const last = a.at(-1);
  const [first] = b;
  return last === undefined || first === undefined || compareBytes(last, first) < 0;
}
