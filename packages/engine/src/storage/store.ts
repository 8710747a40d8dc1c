import { assert } from "#base/assert.ts";
import { defaultKnobValues } from "#base/knobs.ts";
import { keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import { wholeSpan } from "#base/keys.ts";
import type { PackedTables } from "#base/storage-format.ts";
import type { Clock, Disk, Runtime } from "#runtime/ports.ts";
import { applyIntents, applyRun } from "./apply-intents.ts";
import { BackendQueue } from "./backend-queue.ts";
import { BlockScans } from "./block-scan.ts";
import { Changes } from "./changes.ts";
import { DeletedHeads } from "./deleted-heads.ts";
import { DiskReserve, type RoomTaker } from "./disk-reserve.ts";
import { FlushedLayers } from "./flushed-layers.ts";
import { readFlushedTimestamp } from "./flushed-timestamp.ts";
import type { Intent, IntentWrite, TransactionId } from "./intent.ts";
import type { IntentRun } from "./intent-runs.ts";
import { Intents, type IntentSlice } from "./intents.ts";
import { Integrity } from "./integrity.ts";
import { hasKeysIn, KeptBlocks } from "./kept-blocks.ts";
import { LayerFlusher } from "./layer-flusher.ts";
import type { OrderedStore } from "./ordered-store.ts";
import { OverlayLayer } from "./overlay.ts";
import type { PackedReader } from "./packed-reader.ts";
import { PackedStore } from "./packed-store.ts";
import {
  newRangeRecord,
  readRangeRecords,
  type RangeRecord,
  type RangeStatistics,
} from "./range-records.ts";
import { isDiskFull, repeatUntilItFits } from "./room.ts";
import type { RunOutline } from "./run-outlines.ts";
import { byIndex } from "./scattered-writes.ts";
import { finishInstallations } from "./snapshot-installation.ts";
import {
  StoreReader,
  type KeyReads,
  type PointRead,
  type ScanRequest,
  type ScanResult,
  type Version,
} from "./store-reader.ts";
import type { StoreOptions } from "./store-options.ts";
import { FlushSchedule } from "./flush-schedule.ts";
import type { RunBatch, TransactionTag, WriteBatch } from "./write-batch.ts";
import { readStepWrites, type WriteRun } from "./write-run.ts";

/** A change of one record of a range's own state; undefined deletes it. */
export interface RangeStateWrite {
  readonly name: string;
  readonly value: Uint8Array | undefined;
}

/** The changes made by applying one log entry. */
export interface Apply {
  readonly rangeId: RangeId;
  /** Index of the entry; greater than any applied before. */
  readonly appliedIndex: number;
  readonly batch?: WriteBatch | undefined;
  /** More versions, as `runBatches` are. No key is in two batches. */
  readonly batches?: readonly WriteBatch[] | undefined;
  readonly runBatches?: readonly RunBatch[] | undefined;
  /** The intents that runs have from the first to the last key of each of these are removed. */
  readonly removedRuns?: readonly WriteRun[] | undefined;
  /** The range is split at this key. */
  readonly splitKey?: Uint8Array | undefined;
  /** Changed in the same step as the versions; no reader sees one without the other. A few thousand at most. */
  readonly intents?: readonly IntentWrite[] | undefined;
  /** Intents that are laid together, and stay so on the disk: only from cluster version 4 on. */
  readonly run?: IntentRun | undefined;
  /** Lease, descriptor and the like: changed in the same step and found again together. */
  readonly state?: readonly RangeStateWrite[] | undefined;
}

/**
 * The state of all ranges on this node: versions of keys, intents, and each range's own small records.
 *
 *   apply ─→ overlay (memory, ordered) ── flush: sorted, with applied indexes, one transaction ─→ backend (LMDB)
 *                 └────────────── every read merges both ──────────────┘
 *
 * - `apply` is synchronous, and the next read sees its result. A later flush makes it durable. Until then the
 *   range's shared log holds the entry: it is truncated only below durableAppliedIndex.
 * - Versions of one key are applied in the order of their timestamps.
 * - Reads see the newest version at or below their timestamp. They do not see intents, so readers must look
 *   for those first.
 * - After a crash, each range has the state of its durableAppliedIndex. Versions of later entries may already
 *   be there; applying those entries again changes nothing. Intents and the ranges' records are exactly as of
 *   that index. So a range may be read only after it has applied everything that was committed before the
 *   crash, as a new leaseholder has.
 */
export class Store {
  readonly #runtime: Runtime;
  readonly #disk: Disk;
  readonly #backend: PackedStore;
  readonly #schedule: FlushSchedule;
  /** How full the disk is, and what that means for writes. */
  readonly reserve: DiskReserve;

  /** Of fewer writes, it is not worth it to make a run. */
  readonly runWritesMin: number;
  readonly readStepWrites: number;

  readonly #ranges: Map<RangeId, RangeRecord>;
  readonly #intents: Intents;
  /** Newest first; only the first one takes writes. */
  #layers: OverlayLayer[] = [new OverlayLayer()];
  readonly #flushed: FlushedLayers;
  readonly #flusher: LayerFlusher;
  readonly #reader: StoreReader;
  readonly #heads: DeletedHeads;
  /** Scans of whole tables, in columns. */
  readonly blocks: BlockScans;
  readonly integrity: Integrity;
  /** Finds what was written since a given time. */
  readonly changes: Changes;

  /** For flushes, and all other work that changes stored rows or must not see half a flush. */
  readonly queue: BackendQueue;
  /** For the chunks of an incoming snapshot. They have a table of their own, so they need not wait for flushes. */
  readonly stagingQueue: BackendQueue;
  #queuedFlush: Promise<void> | undefined;
  #isClosing = false;
  #isClosed = false;
  readonly #flushHandlers: ((rangeIds: readonly RangeId[]) => void)[] = [];

  private constructor(runtime: Runtime, disk: Disk, backend: PackedStore, options: StoreOptions) {
    this.#runtime = runtime;
    this.#disk = disk;
    this.#backend = backend;
    this.queue = new BackendQueue(runtime.clock, backend);
    this.stagingQueue = new BackendQueue(runtime.clock, backend);
    this.#schedule = new FlushSchedule(runtime, options, {
      flush: () => this.flush(),
      isQueued: () => this.#queuedFlush !== undefined,
    });
    const { nodeId, log, knobs = defaultKnobValues() } = options;
    const parts = { runtime, disk, backend, nodeId, log, knobs };
    this.reserve = new DiskReserve(parts, () => this.unflushedBytes);
    this.#ranges = readRangeRecords(backend);
    this.#flushed = new FlushedLayers(runtime.clock, readFlushedTimestamp(backend));
    this.integrity = new Integrity(options.format ?? 1);
    this.#flusher = new LayerFlusher({
      clock: runtime.clock,
      backend,
      ranges: this.#ranges,
      flushed: this.#flushed,
      integrity: this.integrity,
      rowsMax: options.flushRowsMax ?? 3_000,
      pace: () => this.#schedule.paceOf(this.queue),
      expectsKeysIn: (span) =>
        this.#intents.within(span, 1).length > 0 ||
        this.#layers.some((layer) => hasKeysIn(layer, keyString(span.start), keyString(span.end))),
    });
    const kept = new KeptBlocks(
      runtime.clock,
      () => knobs.columnBytesMax ?? defaultKnobValues().columnBytesMax,
      options.blockRowsMax ?? 2_048,
    );
    this.#reader = new StoreReader(backend, this.integrity, kept);
    this.#reader.setLayers(this.#layers);
    this.changes = new Changes({
      clock: runtime.clock,
      reader: this.#reader,
      layers: () => this.#layers,
      flushed: this.#flushed,
    });
    this.#heads = new DeletedHeads(this.#reader, this.changes);
    this.runWritesMin = options.runWritesMin ?? runWritesMin;
    this.readStepWrites = options.readStepWrites ?? readStepWrites;
    this.#intents = new Intents(backend, runtime.clock, {
      bytesMax: options.intentBytesMax ?? 8 * 2 ** 20,
      runCountMax: 8 * this.runWritesMin,
    });
    this.blocks = new BlockScans(this.#reader, kept, this.#intents, this.changes);
  }

  static async open(
    runtime: Runtime,
    disk: Disk,
    tables: OrderedStore,
    options: StoreOptions = {},
  ): Promise<Store> {
    const backend = new PackedStore(tables, Math.ceil((options.runWritesMin ?? runWritesMin) / 8));
    backend.packIn(options.packedTables ?? "none");
    await finishInstallations(runtime, disk, backend);
    const store = new Store(runtime, disk, backend, options);
    await store.#intents.load(wholeSpan);
    await store.reserve.refill();
    return store;
  }

  /** For small batches; use `applySliced` for large ones. */
  apply(apply: Apply): void {
    const { rangeId, appliedIndex, batch, intents, run, removedRuns } = apply;
    const { batches, splitKey, state } = apply;
    this.#advance(rangeId, appliedIndex);
    const runBatches = apply.runBatches?.flatMap(byIndex) ?? none;
    // In a layer of its own, a long run meets nothing. Where tests have short runs, the limit shrinks with them.
    let crowd = 0;
    for (const each of runBatches) crowd += this.#activeLayer().crowdOf(each);
    const isCrowded = crowd > Math.min(sliceWrites, this.runWritesMin ** 2);
    if (isCrowded) this.#setLayers([new OverlayLayer(), ...this.#layers]);
    const layer = this.#activeLayer();
    const { bytes: bytesBefore, runBytes: runBytesBefore, pointBytes: pointBytesBefore } = layer;
    if (batch !== undefined) this.#applyBatch(layer, rangeId, batch);
    for (const each of batches ?? none) this.#applyBatch(layer, rangeId, each);
    for (const each of runBatches) {
      layer.addRun(rangeId, each);
      this.#heads.writtenRun(each.writes);
    }
    const { runs } = this.#intents;
    if (removedRuns !== undefined) for (const each of removedRuns) runs.remove(each, layer);
    if (intents !== undefined) applyIntents(this.#intents, layer, intents);
    if (run !== undefined) applyRun(this.#intents, layer, run, this.runWritesMin);
    if (splitKey !== undefined) runs.divideAt(keyString(splitKey), layer);
    if (state !== undefined) this.#applyState(layer, rangeId, state);
    layer.setApplied(rangeId, appliedIndex);
    const runBytes = layer.runBytes - runBytesBefore;
    const pointBytes = layer.pointBytes - pointBytesBefore;
    const singleBytes = layer.bytes - bytesBefore - runBytes - pointBytes;
    const layerCount = isCrowded ? 1 : 0;
    this.#schedule.grew(layer, { singleBytes, pointBytes, runBytes, layerCount });
  }

  /**
   * Like `apply`, in slices that let other work run. Readers see nothing of the batch until it is complete.
   * No other apply for the range may start until the promise resolves.
   */
  async applySliced(apply: Apply): Promise<void> {
    const { rangeId, appliedIndex, batch, intents, state } = apply;
    if (batch === undefined || batch.writes.length <= sliceWrites) {
      this.apply(apply);
      return;
    }
    const layer = new OverlayLayer();
    for (let from = 0; from < batch.writes.length; from += sliceWrites) {
      layer.add(rangeId, batch, from, Math.min(from + sliceWrites, batch.writes.length));
      await this.#runtime.clock.yield();
    }
    this.#advance(rangeId, appliedIndex);
    this.#heads.clear();
    if (intents !== undefined) applyIntents(this.#intents, layer, intents);
    if (state !== undefined) this.#applyState(layer, rangeId, state);
    layer.setApplied(rangeId, appliedIndex);
    this.#setLayers([new OverlayLayer(), layer, ...this.#layers.filter((l) => !l.isEmpty)]);
    this.#schedule.grew(layer, {
      singleBytes: layer.bytes,
      pointBytes: 0,
      runBytes: 0,
      layerCount: 1,
    });
  }

  /** 0 when nothing was applied. */
  appliedIndex(rangeId: RangeId): number {
    return this.#ranges.get(rangeId)?.appliedIndex ?? 0;
  }

  /** The state that a restart would find. The shared log may be truncated up to here. */
  durableAppliedIndex(rangeId: RangeId): number {
    return this.#ranges.get(rangeId)?.durableAppliedIndex ?? 0;
  }

  /** Called after each flush, with the ranges whose durable applied index has moved. */
  onFlushed(handler: (rangeIds: readonly RangeId[]) => void): void {
    this.#flushHandlers.push(handler);
  }

  /** Ranges that have applied anything here, ascending. */
  rangeIds(): readonly RangeId[] {
    return [...this.#ranges.keys()].sort((a, b) => a - b);
  }

  rangeState(rangeId: RangeId, name: string): Uint8Array | undefined {
    return this.#ranges.get(rangeId)?.state.get(name);
  }

  /** Names of the range's own records that begin with the prefix, in no order. */
  rangeStateNames(rangeId: RangeId, prefix: string): readonly string[] {
    const found: string[] = [];
    for (const name of this.#ranges.get(rangeId)?.state.names() ?? []) {
      if (name.startsWith(prefix)) found.push(name);
    }
    return found;
  }

  /** How many intents all ranges of the store have together. */
  get intentCount(): number {
    return this.#intents.count;
  }

  /** About what the intents take in memory. */
  get intentBytes(): number {
    return this.#intents.bytes;
  }

  intentAt(key: Uint8Array): Intent | undefined {
    return this.#intents.at(key);
  }

  /** In key order, or against it, up to `max` of them, without those of the transactions that are passed over. */
  intentsIn(
    span: Span,
    max: number,
    passedOver?: readonly TransactionId[],
    reverse?: boolean,
  ): readonly Intent[] {
    return this.#intents.within(span, max, passedOver, reverse);
  }

  /** Like `intentsIn`, but no more than about a megabyte of them. */
  intentSlice(
    span: Span,
    max: number,
    passedOver?: readonly TransactionId[],
    reverse?: boolean,
  ): IntentSlice {
    return this.#intents.slice(span, max, passedOver, reverse);
  }

  /** The whole run between whose first and last key this one lies. */
  intentRunAround(key: Uint8Array): IntentRun | undefined {
    return this.#intents.runs.around(keyString(key));
  }

  /** The intents of the span that are in runs, in key order or against it. Nothing may be applied while they are walked. */
  intentRunsIn(span: Span, reverse = false): Iterable<IntentRun> {
    return this.#intents.runs.within(span, [], reverse);
  }

  /** Of the same runs, or of none. */
  runOutlinesIn(span: Span): Iterable<RunOutline> {
    return this.#intents.runs.outlinesWithin(span);
  }

  /** The first of the other intents of the span. Behind the value that passes `bytesMax`, some may be missing. */
  singleIntentsIn(span: Span, max: number, bytesMax = Infinity): readonly Intent[] {
    return this.#intents.singlesWithin(span, max, [], false, bytesMax);
  }

  /** False if the span certainly has no intents. */
  mayHaveIntents(span: Span): boolean {
    return this.#intents.count > 0 && this.#intents.mayHaveSome(span);
  }

  /** All of the range's own records, by name. */
  rangeRecords(rangeId: RangeId): ReadonlyMap<string, Uint8Array> {
    return this.#ranges.get(rangeId)?.state.all() ?? new Map();
  }

  statistics(rangeId: RangeId): RangeStatistics {
    return this.#ranges.get(rangeId)?.statistics ?? { liveKeys: 0, liveBytes: 0 };
  }

  /** Half of what is known of one range is taken for another's, which was split off: until it is counted. */
  divideStatistics(from: RangeId, to: RangeId): void {
    const whole = this.statistics(from);
    const [liveKeys, liveBytes] = [Math.floor(whole.liveKeys / 2), Math.floor(whole.liveBytes / 2)];
    const half = { liveKeys, liveBytes, isGuess: true };
    this.setStatistics(from, half);
    this.setStatistics(to, half);
  }

  /** The range takes over all that the other one counted, until it is counted as a whole. */
  mergeStatistics(into: RangeId, from: RangeId): void {
    const a = this.statistics(into);
    const b = this.statistics(from);
    this.setStatistics(into, {
      liveKeys: a.liveKeys + b.liveKeys,
      liveBytes: a.liveBytes + b.liveBytes,
      isGuess: true,
    });
  }

  /** Sets counted figures. They become durable with the range's next flush. */
  setStatistics(rangeId: RangeId, statistics: RangeStatistics): void {
    const record = this.#ranges.get(rangeId);
    if (record !== undefined) record.statistics = statistics;
  }

  /** How far the flushes are behind. Writers and admission go by it. */
  get overdueBytes(): number {
    return this.#schedule.overdueBytes(this.#layers);
  }

  /** Bytes applied and not flushed yet. */
  get unflushedBytes(): number {
    let bytes = 0;
    for (const layer of this.#layers) bytes += layer.bytes;
    return bytes;
  }

  /** Throws 53100 when the disk is too full for these writes. To be asked before they are proposed. */
  ensureSpace(writes: readonly RoomTaker[]): void {
    this.reserve.ensure(writes);
  }

  /** Throws 53100 when there is no room for this many bytes more, by a fresh look at the disk. */
  async ensureSpaceFor(bytes: number): Promise<void> {
    await this.reserve.look();
    this.reserve.ensureBytes(bytes);
  }

  /** The newest version at or below the timestamp, tombstones left out. The value may be kept. */
  get(key: Uint8Array, timestamp: Timestamp): Uint8Array | undefined {
    return this.#reader.get(key, timestamp);
  }

  /**
   * Like `get`, and also says whether a version in (timestamp, uncertaintyLimit] makes the answer uncertain.
   */
  read(key: Uint8Array, timestamp: Timestamp, uncertaintyLimit: Timestamp): PointRead {
    return this.#reader.read(key, timestamp, uncertaintyLimit);
  }

  /** `get` and `read` for these keys, in this turn. */
  forKeys(keys: readonly Uint8Array[]): KeyReads {
    return this.#reader.forKeys(keys);
  }

  /** The newest version of the key, tombstones included: for conflict checks. */
  newest(key: Uint8Array): Version | undefined {
    return this.#reader.newest(key);
  }

  /**
   * When the transaction with the tag wrote to the key; undefined when none of the versions above the timestamp is
   * its own. Looks at each of them, tombstones included.
   */
  writtenBy(tag: TransactionTag, key: Uint8Array, after: Timestamp): Timestamp | undefined {
    return this.#reader.writtenBy(tag, key, after);
  }

  /** False if no key of the span has versions, not even tombstones. */
  hasVersionsIn(span: Span): boolean {
    return this.#reader.hasVersionsIn(span);
  }

  /** 0 for each write whose key surely has no version. */
  mayHaveVersions(writes: WriteRun): Uint8Array {
    return this.#reader.mayHaveVersions(writes);
  }

  /** The time of the latest version in the span; zero when there is none. Looks at all of the span's keys. */
  newestIn(span: Span): Timestamp {
    return this.#reader.newestIn(span);
  }

  /** `intents`, in a forward scan: as `collectOverRuns` takes them. */
  scan(request: ScanRequest, intents?: readonly WriteRun[]): ScanResult {
    return this.#heads.scan(request, intents);
  }

  /** Makes everything applied so far durable. Concurrent calls share one flush. */
  flush(): Promise<void> {
    this.#schedule.asked();
    this.#queuedFlush ??= this.queue.run(async () => {
      this.#queuedFlush = undefined;
      this.#schedule.began();
      await this.#flushLayers();
    });
    return this.#queuedFlush;
  }

  /** What is flushed, and perhaps a part of the flush under way. */
  get stored(): PackedReader {
    return this.#backend;
  }

  /** Repeats the task while the disk is too full for it. Rejects if the store is closed before it fits. */
  patiently(what: string, task: () => Promise<void>): Promise<void> {
    return repeatUntilItFits(this.#runtime, this.#disk, what, () => {
      if (this.#isClosing) throw new SqlError("admin_shutdown", "the store was closed");
      return task();
    });
  }

  /** The cluster's version allows packs there from now on. */
  packIn(tables: PackedTables): void {
    this.#backend.packIn(tables);
  }

  get clock(): Clock {
    return this.#runtime.clock;
  }

  /** A snapshot may bring bounds from splits that were never applied here. After the next flush, no run crosses them. */
  divideRunsAround({ start, end }: Span): void {
    const { runs } = this.#intents;
    runs.divideAt(keyString(start), this.#activeLayer());
    if (end !== undefined) runs.divideAt(keyString(end), this.#activeLayer());
  }

  /** Before a snapshot takes the place of what the span holds. Everything is flushed. */
  forgetIntents(span: Span): Promise<void> {
    return this.#intents.forget(span);
  }

  /** Replaces the range's state with the snapshot that is now in the backend. */
  async replaceRange(
    rangeId: RangeId,
    span: Span,
    { record, maxTimestamp }: { readonly record: RangeRecord; readonly maxTimestamp: Timestamp },
  ): Promise<void> {
    await this.#intents.load(span);
    assert(
      this.#layers.every((layer) => !layer.applied.has(rangeId)),
      "the range was written while its snapshot was installed",
    );
    this.#ranges.set(rangeId, record);
    this.#reader.forget();
    this.#heads.clear();
    this.#flushed.forget(maxTimestamp);
  }

  /** Flushes and closes the backend. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosing = true;
    await this.flush().catch((error: unknown) => {
      if (!isDiskFull(error)) throw error;
      this.#runtime.log.warn("the store closes on a full disk; the log has what is missing");
    });
    this.#isClosed = true;
    this.#schedule.close();
    this.#flushed.close();
    await this.#backend.close();
  }

  #advance(rangeId: RangeId, appliedIndex: number): void {
    assert(!this.#isClosed, "apply to a closed store");
    let record = this.#ranges.get(rangeId);
    if (record === undefined) {
      record = newRangeRecord();
      this.#ranges.set(rangeId, record);
    }
    assert(
      appliedIndex > record.appliedIndex,
      "entry % of range % is applied late",
      appliedIndex,
      rangeId,
    );
    record.appliedIndex = appliedIndex;
  }

  #applyBatch(layer: OverlayLayer, rangeId: RangeId, batch: WriteBatch): void {
    layer.add(rangeId, batch, 0, batch.writes.length);
    this.#heads.written(batch.writes);
  }

  #applyState(layer: OverlayLayer, rangeId: RangeId, state: readonly RangeStateWrite[]): void {
    const known = this.#ranges.get(rangeId)?.state;
    for (const { name, value } of state) {
      if (value === undefined) known?.delete(name);
      else known?.set(name, value);
    }
    layer.setState(rangeId, state);
  }

  #activeLayer(): OverlayLayer {
    const layer = this.#layers[0];
    assert(layer !== undefined, "the store has no active layer");
    return layer;
  }

  #setLayers(layers: OverlayLayer[]): void {
    this.#layers = layers;
    this.#reader.setLayers(layers);
  }

  async #flushLayers(): Promise<void> {
    if (!this.#activeLayer().isEmpty) this.#setLayers([new OverlayLayer(), ...this.#layers]);
    // Those that are frozen meanwhile wait for the next flush, so that they can share its passes.
    const frozen = this.#layers.slice(1).reverse();
    for (let oldest = frozen.shift(); oldest !== undefined; oldest = frozen.shift()) {
      await this.#flushLayer(oldest, frozen);
      await this.reserve.refill();
    }
  }

  async #flushLayer(layer: OverlayLayer, later: readonly OverlayLayer[]): Promise<void> {
    await this.#flusher.write(layer, later);
    this.#intents.runs.flushed(layer.intentRuns);
    await this.#intents.flushed(layer.intents);
    this.#setLayers(this.#layers.filter((other) => other !== layer));
    const rangeIds = [...layer.applied.keys()];
    this.#flushed.add(layer);
    for (const handler of this.#flushHandlers) handler(rangeIds);
  }
}

const none: readonly never[] = [];
const runWritesMin = 64;
/** Writes added to a layer in one go. */
const sliceWrites = 1_000;
