import { assert } from "#base/assert.ts";
import { laterTimestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import type { FlushedLayers } from "./flushed-layers.ts";
import { putFlushedTimestamp } from "./flushed-timestamp.ts";
import { FlushPlan } from "./flush-plan.ts";
import { IntentEncoder } from "./intent.ts";
import { encodeIntentRun } from "./intent-runs.ts";
import type { Integrity } from "./integrity.ts";
import { JoinedRuns, type JoinOptions } from "./joined-runs.ts";
import type { OverlayLayer, OverlayVersion } from "./overlay.ts";
import { countUpToPack } from "./pack-replacement.ts";
import type { PackedStore } from "./packed-store.ts";
import { putApplied, putState, type RangeRecord } from "./range-records.ts";
import { encodeNewestInSlices, wholeValueBytesMax } from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

export interface LayerFlusherParts {
  readonly clock: Clock;
  readonly backend: PackedStore;
  readonly ranges: ReadonlyMap<RangeId, RangeRecord>;
  readonly flushed: FlushedLayers;
  readonly integrity: Integrity;
  /** Rows in one write. */
  readonly rowsMax: number;
  /** Whether the next flush, or other work on the backend, waits for this one. */
  readonly isUrgent: () => boolean;
  /** Whether the span has intents, or versions that are not flushed. */
  readonly expectsKeysIn: JoinOptions["expectsKeysIn"];
}

interface LockRow {
  readonly table: "lock" | "run";
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** How long planning a flush holds the event loop. */
const sliceMs = 3;
/**
 * Replicas flush at about the same time, and an answer needs several turns of each one's event loop. So a flush that
 * nothing waits behind works in shorter steps, and rests after each.
 */
const gentle = { sliceMs: 1, restMs: 1, rowsMax: 1_000 } as const;
/** Of a run, so much is planned in one go. */
const sliceRows = 500;
const sliceBytes = 256 * 1024;

/** Makes layers of the overlay durable, and notes in the ranges' records how far they are. One layer at a time. */
export class LayerFlusher {
  readonly #parts: LayerFlusherParts;
  #sliceStartMs = 0;

  constructor(parts: LayerFlusherParts) {
    this.#parts = parts;
  }

  /**
   * In parts, so that no write holds the event loop for long. All but the last leave the applied
   * indexes where they are: after a crash between two of them the entries are applied again.
   */
  async write(layer: OverlayLayer): Promise<void> {
    const { clock, expectsKeysIn } = this.#parts;
    let plan = this.#newPlan();
    this.#sliceStartMs = clock.monotonicMs();
    for (const cursor = layer.singles(); cursor.next();) {
      const { value: version } = cursor;
      const length = version.value?.length ?? 0;
      plan.add(version, length > wholeValueBytesMax ? await this.#encodeLong(version) : undefined);
      if (plan.isFull(this.#rowsMax)) plan = await this.#writeEarly(layer, plan);
      else if (this.#isSliceOver) await this.#yield();
    }
    const joining = { countMin: 2 * sliceRows, bytesMax: sliceBytes, expectsKeysIn };
    for (const runs = new JoinedRuns(layer.runs(), joining); runs.next();) {
      const { batch, writes } = runs.present;
      runs.pass(plan.addRun({ batch, writes: this.#firstSlice(writes) }));
      if (plan.isFull(this.#rowsMax)) plan = await this.#writeEarly(layer, plan);
      else if (this.#isSliceOver) await this.#yield();
    }
    const locks = await this.#encodeIntents(layer);
    await this.#writePart(layer, plan, locks);
  }

  /** A pack is only replaced if one slice has all its keys. */
  #firstSlice(run: WriteRun): WriteRun {
    const [most = run] = run.parts(Math.min(this.#rowsMax, sliceRows), sliceBytes);
    return most.slice(0, countUpToPack(this.#parts.backend, run, most.count)) ?? most;
  }

  /** Writes a part that is not the last one, and begins the next. */
  async #writeEarly(layer: OverlayLayer, plan: FlushPlan): Promise<FlushPlan> {
    await this.#writePart(layer, plan, undefined);
    this.#sliceStartMs = this.#parts.clock.monotonicMs();
    return this.#newPlan();
  }

  /** Asked after each row, since one may be as long as thousands of others. */
  get #isSliceOver(): boolean {
    const tookMs = this.#parts.clock.monotonicMs() - this.#sliceStartMs;
    return tookMs >= gentle.sliceMs && (tookMs >= sliceMs || !this.#parts.isUrgent());
  }

  get #rowsMax(): number {
    const { rowsMax, isUrgent } = this.#parts;
    return isUrgent() ? rowsMax : Math.min(rowsMax, gentle.rowsMax);
  }

  async #yield(): Promise<void> {
    const { clock, isUrgent } = this.#parts;
    await (isUrgent() ? clock.yield() : clock.sleep(gentle.restMs));
    this.#sliceStartMs = clock.monotonicMs();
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
      const key = Buffer.from(name, "latin1");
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

  /** The last part is given the intents, which move together with the applied index. */
  async #writePart(
    layer: OverlayLayer,
    plan: FlushPlan,
    locks: readonly LockRow[] | undefined,
  ): Promise<void> {
    const { backend, ranges, flushed } = this.#parts;
    const isLast = locks !== undefined;
    const flushedTimestamp = laterTimestamp(flushed.timestamp, layer.maxTimestamp);
    const changed = [...layer.applied].map(([rangeId, appliedIndex]) => {
      const record = ranges.get(rangeId);
      assert(record !== undefined, "a range without record is flushed");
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
        for (const { table, key, value } of locks) {
          if (value === undefined) batch.remove(table, key);
          else batch.put(table, key, value);
        }
        for (const [rangeId, writes] of layer.state) {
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
