import { assert } from "#base/assert.ts";
import { keyOf } from "#base/bytes.ts";
import { laterTimestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import type { FlushedLayers } from "./flushed-layers.ts";
import { putFlushedTimestamp } from "./flushed-timestamp.ts";
import { FlushPlan } from "./flush-plan.ts";
import type { FlushPace } from "./flush-schedule.ts";
import { IntentEncoder } from "./intent.ts";
import { encodeIntentRun } from "./intent-runs.ts";
import type { Integrity } from "./integrity.ts";
import { JoinedRuns, type JoinOptions } from "./joined-runs.ts";
import { OverlayMerge, type OverlayLayer, type OverlayVersion } from "./overlay.ts";
import { countUpToPack } from "./pack-replacement.ts";
import type { PackedStore } from "./packed-store.ts";
import { putApplied, putState, type RangeRecord } from "./range-records.ts";
import { sharedStretches, type SharedStretch } from "./scattered-writes.ts";
import { allKeys, withoutStretch, type Stretch } from "./stretches.ts";
import { encodeNewestInSlices, wholeValueBytesMax } from "./version-codec.ts";
import type { VersionRun } from "./version-runs.ts";
import type { WriteRun } from "./write-run.ts";

export interface LayerFlusherParts {
  readonly clock: Clock;
  readonly backend: PackedStore;
  readonly ranges: ReadonlyMap<RangeId, RangeRecord>;
  readonly flushed: FlushedLayers;
  readonly integrity: Integrity;
  /** Rows in one write. */
  readonly rowsMax: number;
  readonly pace: () => FlushPace;
  /** Whether the span has intents, or versions that are not flushed. */
  readonly expectsKeysIn: JoinOptions["expectsKeysIn"];
}

interface LockRow {
  readonly table: "lock" | "run";
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/**
 * How long planning a flush holds the event loop: as long as others have just held it, within these bounds. Several clients
 * that each have a slice in every turn would else write faster than it flushes.
 */
const sliceMs = { min: 3, max: 12 } as const;
/**
 * Replicas flush at about the same time, and an answer needs several turns of each one's event loop. So a flush that
 * nothing waits behind works in shorter steps, and rests after each.
 */
const gentle = { sliceMs: 1, restMs: 1, rowsMax: 1_000 } as const;
/** Each part holds up the log's writes to the disk. A short statement seldom meets two that lie this far apart. */
const leisurely = { restMs: 3, rowsMax: 300, restMsAfterPart: 10 } as const;
/** Of a run, so much is planned in one go. */
const sliceRows = 500;
const sliceBytes = 256 * 1024;
/** A shared pass looks into each of its layers for each key. */
const sharedLayersMax = 32;

/** What a write to the backend has to note of the layers that its versions come from. */
type Origin = Pick<OverlayLayer, "applied" | "maxTimestamp">;

/** What the last part of a layer has besides versions. It moves together with the applied indexes. */
interface Ending extends Pick<OverlayLayer, "state"> {
  readonly locks: readonly LockRow[];
}

/**
 * Makes layers of the overlay durable, and notes in the ranges' records how far they are. One layer at a time, oldest first.
 *
 * Invariant: where a layer's versions are written, so are those of all older ones.
 */
export class LayerFlusher {
  readonly #parts: LayerFlusherParts;
  /** Of layers that have shared a pass with others: what they have left to write. */
  readonly #unwritten = new WeakMap<OverlayLayer, readonly Stretch[]>();
  #sliceStartMs = 0;
  #sliceMs: number = sliceMs.min;

  constructor(parts: LayerFlusherParts) {
    this.#parts = parts;
  }

  /**
   * In parts, so that no write holds the event loop for long. All but the last leave the applied
   * indexes where they are: after a crash between two of them the entries are applied again.
   * Some versions of the `later` layers, oldest first, may go along.
   */
  async write(layer: OverlayLayer, later: readonly OverlayLayer[] = []): Promise<void> {
    const { clock, backend, expectsKeysIn } = this.#parts;
    this.#sliceStartMs = clock.monotonicMs();
    for (const stretch of this.#unwrittenOf(layer)) {
      for (const shared of sharedStretches(
        backend,
        [layer, ...later].slice(0, sharedLayersMax),
        stretch,
      )) {
        if (shared !== undefined) await this.#writeShared(shared);
        else if (this.#isSliceOver) await this.#yield();
      }
    }
    let plan = this.#newPlan();
    for (const { start, end } of this.#unwrittenOf(layer)) {
      for (const cursor = layer.singles(start); cursor.next() && cursor.key < end;) {
        const { value: version } = cursor;
        plan.add(version, isLong(version) ? await this.#encodeLong(version) : undefined);
        if (plan.isFull(this.#rowsMax)) plan = await this.#writeEarly(layer, plan);
        else if (this.#isSliceOver) await this.#yield();
      }
    }
    const joining = { countMin: 2 * sliceRows, bytesMax: sliceBytes, expectsKeysIn };
    for (const runs = new JoinedRuns(this.#unwrittenRuns(layer), joining); runs.next();) {
      const { batch, writes } = runs.present;
      runs.pass(plan.addRun({ batch, writes: this.#firstSlice(writes) }));
      if (plan.isFull(this.#rowsMax)) plan = await this.#writeEarly(layer, plan);
      else if (this.#isSliceOver) await this.#yield();
    }
    const locks = await this.#encodeIntents(layer);
    await this.#writePart(layer, plan, { locks, state: layer.state });
  }

  async #writeShared(shared: SharedStretch): Promise<void> {
    const { layers, start, end } = shared;
    const origin = {
      applied: new Map(layers.flatMap(({ applied }) => [...applied])),
      maxTimestamp: layers.map(({ maxTimestamp }) => maxTimestamp).reduce(laterTimestamp),
    };
    let plan = this.#newPlan();
    const merge = new OverlayMerge(layers.toReversed(), { start, end, reverse: false });
    for (; merge.key !== undefined; merge.next()) {
      if (plan.isFull(this.#rowsMax)) plan = await this.#writeEarly(origin, plan);
      else if (this.#isSliceOver) await this.#yield();
      const version = merge.allVersions();
      plan.add(version, isLong(version) ? await this.#encodeLong(version) : undefined);
    }
    await this.#writeEarly(origin, plan);
    for (const layer of layers) {
      this.#unwritten.set(layer, withoutStretch(this.#unwrittenOf(layer), shared));
    }
  }

  #unwrittenOf(layer: OverlayLayer): readonly Stretch[] {
    return this.#unwritten.get(layer) ?? [allKeys];
  }

  *#unwrittenRuns(layer: OverlayLayer): Generator<VersionRun> {
    for (const { start, end } of this.#unwrittenOf(layer)) yield* layer.runsWithin(start, end);
  }

  /** A pack is only replaced if one slice has all its keys. */
  #firstSlice(run: WriteRun): WriteRun {
    const [most = run] = run.parts(Math.min(this.#rowsMax, sliceRows), sliceBytes);
    return most.slice(0, countUpToPack(this.#parts.backend, run, most.count)) ?? most;
  }

  /** Writes a part that is not the last one, and begins the next. */
  async #writeEarly(origin: Origin, plan: FlushPlan): Promise<FlushPlan> {
    const { clock, pace } = this.#parts;
    await this.#writePart(origin, plan, undefined);
    if (pace() === "leisurely") await clock.sleep(leisurely.restMsAfterPart);
    this.#sliceStartMs = clock.monotonicMs();
    return this.#newPlan();
  }

  /** Asked after each row, since one may be as long as thousands of others. */
  get #isSliceOver(): boolean {
    const tookMs = this.#parts.clock.monotonicMs() - this.#sliceStartMs;
    return tookMs >= gentle.sliceMs && (tookMs >= this.#sliceMs || this.#parts.pace() !== "urgent");
  }

  /** Undefined while the flush is urgent. */
  get #steps(): { readonly restMs: number; readonly rowsMax: number } | undefined {
    const pace = this.#parts.pace();
    if (pace === "urgent") return undefined;
    return pace === "gentle" ? gentle : leisurely;
  }

  get #rowsMax(): number {
    const { rowsMax } = this.#parts;
    return Math.min(rowsMax, this.#steps?.rowsMax ?? rowsMax);
  }

  async #yield(): Promise<void> {
    const { clock } = this.#parts;
    const steps = this.#steps;
    const endMs = clock.monotonicMs();
    await (steps === undefined ? clock.yield() : clock.sleep(steps.restMs));
    this.#sliceStartMs = clock.monotonicMs();
    this.#sliceMs = Math.min(sliceMs.max, Math.max(sliceMs.min, this.#sliceStartMs - endMs));
  }

  async #encodeLong({ key, value, batch }: OverlayVersion): Promise<Buffer | undefined> {
    if (value === undefined) return undefined;
    const { timestamp, tag } = batch;
    const { format } = this.#parts.integrity;
    const slices = encodeNewestInSlices(key, { timestamp, tag, value }, format);
    for (;;) {
      const slice = slices.next();
      if (slice.done === true) return slice.value;
      if (this.#isSliceOver) await this.#yield();
    }
  }

  #newPlan(): FlushPlan {
    const { backend, integrity, ranges } = this.#parts;
    return new FlushPlan(backend, integrity, (rangeId) => {
      const record = ranges.get(rangeId);
      return record !== undefined && record.durableAppliedIndex < record.partialIndex;
    });
  }

  /** Encodes the layer's intents before the write, which must store all of them at once. */
  async #encodeIntents(layer: OverlayLayer): Promise<readonly LockRow[]> {
    const { backend } = this.#parts;
    const rows: LockRow[] = [];
    for (const { name, run } of layer.intentRuns) {
      const key = keyOf(name);
      rows.push({
        table: "run",
        key,
        value: run && backend.prepare("run", key, encodeIntentRun(run)),
      });
      if (this.#isSliceOver) await this.#yield();
    }
    const encoder = new IntentEncoder();
    for (const { key, intent } of layer.intents.values()) {
      const value = intent && backend.prepare("lock", key, encoder.encode(intent));
      rows.push({ table: "lock", key, value });
      if (this.#isSliceOver) await this.#yield();
    }
    return rows;
  }

  async #writePart(origin: Origin, plan: FlushPlan, ending: Ending | undefined): Promise<void> {
    const { backend, ranges, flushed } = this.#parts;
    const isLast = ending !== undefined;
    const flushedTimestamp = laterTimestamp(flushed.timestamp, origin.maxTimestamp);
    const changed = [...origin.applied].flatMap(([rangeId, appliedIndex]) => {
      const record = ranges.get(rangeId);
      assert(record !== undefined, "a range without record is flushed");
      // With thousands of ranges, their records would outnumber the rows of each part.
      if (!isLast && record.partialIndex >= appliedIndex && !plan.changesStatisticsOf(rangeId))
        return [];
      return {
        rangeId,
        record,
        durableAppliedIndex: isLast ? appliedIndex : record.durableAppliedIndex,
        partialIndex: Math.max(record.partialIndex, appliedIndex),
        statistics: plan.statistics(rangeId, record.statistics),
      };
    });
    await backend.write((batch) => {
      plan.put(batch);
      for (const change of changed) putApplied(batch, change.rangeId, change);
      if (isLast) {
        for (const { table, key, value } of ending.locks) {
          if (value === undefined) batch.remove(table, key);
          else batch.put(table, key, value);
        }
        for (const [rangeId, writes] of ending.state) {
          for (const [name, value] of writes) putState(batch, rangeId, { name, value });
        }
      }
      putFlushedTimestamp(batch, flushedTimestamp);
    });
    flushed.raise(flushedTimestamp);
    for (const { rangeId, record, durableAppliedIndex, partialIndex } of changed) {
      record.durableAppliedIndex = durableAppliedIndex;
      // The next part may find no space. Then the whole layer is written again.
      record.partialIndex = partialIndex;
      // The ranges may have been split or merged during the write.
      record.statistics = plan.statistics(rangeId, record.statistics);
    }
  }
}

function isLong({ value }: OverlayVersion): boolean {
  return value !== undefined && value.length > wholeValueBytesMax;
}
