import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { maxTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { wholeSpan } from "#base/keys.ts";
import { containsKey, containsSpan } from "#base/spans.ts";
import { sortedSpans, spansBetween } from "#kv/span-set.ts";
import { WriteBuffer } from "#kv/write-buffer.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import { isWantOfRoom, type SpillSpace } from "#runtime/spill-space.ts";
import type { CompactWrites } from "./compact-writes.ts";
import { hashKey, type KeyHash } from "./key-filter.ts";
import { SpilledWrites } from "./spilled-writes.ts";
import { layerWithin, MergedWrites } from "./write-layer.ts";

type Layer = WriteBuffer | CompactWrites | SpilledWrites;

/** So many layers become one, if that is so many times as large as the largest of them. */
const merging = { layers: 16, growth: 8 } as const;

/** A state of the stack to which a savepoint may return. */
interface Generation {
  readonly top: WriteBuffer;
  readonly layers: readonly Layer[];
  readonly firstSavepoint: number;
}

const none: readonly never[] = [];

/**
 * All writes of a transaction, or those that a statement holds back: the latest in memory, and beneath them layers of earlier ones,
 * which may be in files ([why](../../../../../docs/decisions/0022-large-transactions-wait-on-disk.md)). Nearly all transactions
 * have no layers.
 *
 * - A layer never changes while it is one. So a savepoint needs no more than the list of layers at its time, and its top.
 * - A file is removed as soon as neither the present list nor that of a savepoint has it.
 * - Nothing is written, and no savepoint is taken or left, while `spill` works. Reads go on.
 */
export class WriteStack {
  #top = new WriteBuffer();
  /** The oldest is the first. */
  #layers: readonly Layer[] = none;
  /** The number of a savepoint at the beginning of the top, and of the latest one that may be returned to. */
  #firstSavepoint = 0;
  #lastSavepoint = -1;
  #earlier: readonly Generation[] = none;
  /** All layers and tops that it has besides the present top. */
  #kept: readonly Layer[] = none;
  /** Where writes are not checked. */
  #overruled: Span[] | undefined;
  /** Where writes are committed, if not everywhere. */
  #committed: readonly Span[] | undefined;
  #state: "open" | "spilling" | "closed" = "open";
  /** The first file found no room, so all stays in memory. */
  #isInMemoryOnly = false;

  /** A key that was written in several layers counts for each. */
  get count(): number {
    let { count } = this.#top;
    for (const layer of this.#layers) count += layer.count;
    return count;
  }

  /** Of keys and values in memory, and of what it takes to find the others. */
  get bytes(): number {
    let { bytes } = this.#top;
    for (const kept of this.#kept) {
      bytes += kept instanceof WriteBuffer ? kept.bytes : kept.memoryBytes;
    }
    return bytes;
  }

  /** Of keys and values, wherever they lie. */
  get totalBytes(): number {
    return this.#layers.reduce((sum, { bytes }) => sum + bytes, this.#top.bytes);
  }

  get hasLayers(): boolean {
    return this.#layers.length > 0;
  }

  /** The latest write of the key. */
  find(key: Uint8Array): CommitWrite | undefined {
    const latest = this.#top.find(key);
    if (latest !== undefined || this.#layers.length === 0) return latest;
    let hash: KeyHash | undefined;
    for (let at = this.#layers.length - 1; at >= 0; at--) {
      const write = this.#layers[at]?.find(key, (hash ??= hashKey(key)));
      if (write !== undefined) return write;
    }
    return undefined;
  }

  /** As WriteBuffer has it. */
  set(key: Uint8Array, value: Uint8Array | undefined, isNew: boolean, since?: Timestamp): void {
    assert(this.#state === "open", "a write to a stack that is %", this.#state);
    this.#top.set(key, value, isNew, since);
  }

  hasWithin(span: Span): boolean {
    if (this.#layers.length === 0) return this.#top.hasWithin(span);
    return this.#top.hasWithin(span) || this.#layers.some((layer) => !isEmptyIn(layer, span));
  }

  /** Nothing may be written while it is walked. */
  walk(span: Span, reverse = false): MergedWrites {
    return new MergedWrites([...this.#layers, this.#top], span, reverse);
  }

  /** See KvTransaction.leaveOut. */
  leaveOut(spans: readonly Span[]): void {
    assert(this.#committed === undefined, "writes are left out twice");
    this.#committed = spansBetween(sortedSpans(spans));
  }

  /** The same as `walk`, but for those that are left out. */
  walkToCommit(span: Span): MergedWrites {
    const spans = this.#committed;
    if (spans === undefined) return this.walk(span);
    const layers = [...this.#layers, this.#top].map((layer) => layerWithin(layer, spans));
    return new MergedWrites(layers, span);
  }

  /** The writes to commit in key order, of a stack without layers. */
  sorted(): readonly CommitWrite[] {
    assert(!this.hasLayers, "layers are read part by part");
    if (this.#committed === undefined) return this.#top.sorted();
    return this.walkToCommit(wholeSpan).some(Infinity, Infinity);
  }

  /** See WriteBuffer.take. */
  take(span: Span): readonly CommitWrite[] {
    assert(!this.hasLayers, "writes are taken from among layers");
    this.releaseAfter(undefined);
    return this.#top.take(span);
  }

  /** See KvTransaction.overrule. */
  overrule(span: Span): void {
    this.#overruled ??= [];
    // Under READ COMMITTED, each statement of a long transaction says it again.
    if (!this.#overruled.some((one) => containsSpan(one, span))) this.#overruled.push(span);
  }

  get overrules(): boolean {
    return this.#overruled !== undefined;
  }

  /** The writes as they are sent: where they overrule, nothing that others wrote is too new for them. */
  forCommit(writes: readonly CommitWrite[]): readonly CommitWrite[] {
    const spans = this.#overruled;
    if (spans === undefined) return writes;
    return writes.map((write) =>
      spans.some((span) => containsKey(span, write.key))
        ? { ...write, since: maxTimestamp }
        : write,
    );
  }

  savepoint(): number {
    assert(this.#state === "open", "a savepoint of a stack that is %", this.#state);
    return (this.#lastSavepoint = this.#firstSavepoint + this.#top.savepoint());
  }

  /** False if it has stopped after `writesMax`. */
  rollbackTo(savepoint: number, writesMax?: number): boolean {
    assert(this.#state === "open", "a rollback of a stack that is %", this.#state);
    this.#lastSavepoint = savepoint;
    if (savepoint < this.#firstSavepoint) {
      const at = this.#earlier.findLastIndex(({ firstSavepoint }) => firstSavepoint <= savepoint);
      const generation = this.#earlier[at];
      assert(generation !== undefined, "no such savepoint");
      this.#top = generation.top;
      this.#firstSavepoint = generation.firstSavepoint;
      this.#earlier = this.#earlier.slice(0, at);
      this.#setLayers(generation.layers);
    }
    return this.#top.rollbackTo(savepoint - this.#firstSavepoint, writesMax);
  }

  /** Nobody returns to a later savepoint than this one; undefined: to none. */
  releaseAfter(savepoint: number | undefined): void {
    if (this.#state !== "open") return;
    const last = (this.#lastSavepoint = savepoint ?? -1);
    this.#top.releaseAfter(last < this.#firstSavepoint ? undefined : last - this.#firstSavepoint);
    if ((this.#earlier.at(-1)?.firstSavepoint ?? -1) <= last) return;
    this.#earlier = this.#earlier.filter(({ firstSavepoint }) => firstSavepoint <= last);
    this.#setLayers(this.#layers);
  }

  /** Takes over these writes, as later than its own. They are sorted. */
  push(layer: CompactWrites): void {
    assert(this.#state === "open", "a layer for a stack that is %", this.#state);
    this.#freeze();
    this.#setLayers([...this.#layers, layer]);
  }

  /** Takes over all writes of the other one, as later than its own. The other is closed then. */
  absorb(other: WriteStack): void {
    assert(this.#state === "open" && other.#state === "open", "a stack is absorbed too late");
    other.#freeze();
    const layers = other.#layers;
    other.#kept = none;
    other.close();
    this.#freeze();
    this.#setLayers([...this.#layers, ...layers]);
  }

  /** Whether `spill` is due: its writes take more memory than this, or it has too many layers. */
  needsRoom(memoryBytesMax: number): boolean {
    if (this.#isInMemoryOnly) return false;
    let bytes = this.#top.memoryBytes;
    for (const layer of this.#layers) if (!isOnDisk(layer)) bytes += layer.memoryBytes;
    return bytes >= memoryBytesMax || firstToMerge(this.#layers) !== undefined;
  }

  /**
   * Moves all writes from memory to files. False if there is no room for a first file: what used to fit into memory must not
   * depend on the disk, least of all a DELETE on a full one. Later it throws 53100 or 53400.
   */
  async spill(space: SpillSpace, signal: AbortSignal | undefined): Promise<boolean> {
    assert(this.#state === "open", "a stack is spilled that is %", this.#state);
    if (this.#isInMemoryOnly) return false;
    this.#freeze();
    this.#state = "spilling";
    const goOn = (): void => {
      signal?.throwIfAborted();
      if (this.#state === "closed") throw new SqlError("query_canceled", "the transaction is over");
    };
    const replace = async (from: number, to: number): Promise<void> => {
      const spilled = await SpilledWrites.of(this.#layers.slice(from, to), space, goOn);
      if (this.#state === "closed") await spilled.close();
      else this.#setLayers(this.#layers.toSpliced(from, to - from, spilled));
    };
    try {
      const from = firstToMerge(this.#layers);
      if (from !== undefined) await replace(from, this.#layers.length);
      for (const [at, layer] of this.#layers.entries()) {
        if (!isOnDisk(layer)) await replace(at, at + 1);
      }
      goOn();
      return true;
    } catch (error) {
      if (this.#layers.some(isOnDisk) || !isWantOfRoom(error)) throw error;
      this.#isInMemoryOnly = true;
      return false;
    } finally {
      if (this.#state === "spilling") this.#state = "open";
    }
  }

  /** Gives back memory and files. */
  close(): void {
    this.#state = "closed";
    this.#top.clear();
    this.#earlier = none;
    if (this.#kept.length > 0 || this.hasLayers) this.#setLayers(none);
  }

  /** Makes a layer of the top. */
  #freeze(): void {
    const [top, layers, firstSavepoint] = [this.#top, this.#layers, this.#firstSavepoint];
    if (this.#lastSavepoint >= firstSavepoint) {
      this.#earlier = [...this.#earlier, { top, layers, firstSavepoint }];
      this.#firstSavepoint = this.#lastSavepoint + 1;
    }
    this.#top = new WriteBuffer();
    this.#setLayers(top.count === 0 ? layers : [...layers, top]);
  }

  #setLayers(layers: readonly Layer[]): void {
    this.#layers = layers;
    const kept = new Set([...layers, ...this.#earlier.flatMap((one) => [one.top, ...one.layers])]);
    for (const layer of this.#kept) {
      // A file that cannot be removed now goes at the node's next start.
      if (isOnDisk(layer) && !kept.has(layer)) layer.close().catch(() => undefined);
    }
    this.#kept = [...kept];
  }
}

function isOnDisk(layer: Layer): layer is SpilledWrites {
  return layer instanceof SpilledWrites;
}

function isEmptyIn(layer: Layer, span: Span): boolean {
  return new MergedWrites([layer], span).isDone;
}

/** The layers from here on are to become one. Each write is copied again only when its layer grows severalfold. */
function firstToMerge(layers: readonly Layer[]): number | undefined {
  let first: number | undefined;
  let [sum, largest] = [0, 0];
  for (let at = layers.length - 1; at >= 0 && layers.length >= merging.layers; at--) {
    const { bytes = 0 } = layers[at] ?? {};
    sum += bytes;
    largest = Math.max(largest, bytes);
    if (layers.length - at >= merging.layers && sum >= merging.growth * largest) first = at;
  }
  return first;
}
