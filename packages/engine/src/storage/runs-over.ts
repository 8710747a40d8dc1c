import { keyOf, keyString } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { BulkCollector } from "./block-collector.ts";
import type { OverlayLayer } from "./overlay.ts";
import type { NamedSpan } from "./pack-edits.ts";
import type { PackReader } from "./pack.ts";
import { scanKeysMax, type RowCollector } from "./row-collector.ts";
import type { ScanRequest, ScanResult, ScanSnapshot, StoreReader } from "./store-reader.ts";
import { isNewestIntact } from "./version-codec.ts";
import { copyAsRun, type KeyWrite } from "./write-batch.ts";
import { nameAfter, type WriteRun } from "./write-run.ts";

/**
 * A forward scan of the span, or of its keys below the one that it returns. `intents` count as the newest versions of their keys: they
 * lie in the span, in key order. As long as the newest layers have little but runs there, these are laid over the rest in the same way, which takes a
 * tenth of the time. `rowsMax`: about so many keys will be enough.
 */
export function collectOverRuns(
  reader: StoreReader,
  { span, timestamp, uncertaintyLimit }: Omit<ScanSnapshot, "reverse">,
  { intents, rowsMax }: { readonly intents: readonly WriteRun[]; readonly rowsMax: number },
  target: BulkCollector,
): Uint8Array | undefined {
  const { layers } = reader;
  const start = keyString(span.start);
  const bound = span.end === undefined ? undefined : keyString(span.end);
  let end = bound;
  const levels = [intents];
  let left = layers;
  for (const layer of layers) {
    const found = runsOf(layer, { start, end }, timestamp, rowsMax);
    const singles = found && singlesAsRuns(left, { start, end: found.end }, timestamp);
    if (found === undefined || singles === undefined) break;
    levels.push(singles, found.runs);
    ({ end } = found);
    left = left.slice(1);
  }
  const overs: RunsOver[] = [];
  let collector = target;
  for (const runs of fewestLevels(levels.map((level) => runsBefore(level, end)))) {
    const over: RunsOver = new RunsOver(collector, runs);
    overs.unshift(over);
    collector = over;
  }
  const early = end === undefined || end === bound ? undefined : keyOf(end);
  const part = { span: { start: span.start, end: early ?? span.end }, timestamp, uncertaintyLimit };
  reader.collect(part, collector, left);
  for (const over of overs) over.finish();
  return early;
}

/**
 * Each key below passes all levels. Neighbours whose keys lie apart hide nothing of each other, and become one: so do all batches of
 * a load or a removal that goes by key order.
 */
function fewestLevels(levels: readonly (readonly WriteRun[])[]): readonly (readonly WriteRun[])[] {
  const fewest: (readonly WriteRun[])[] = [];
  for (const runs of levels.filter((level) => level.length > 0)) {
    const above = fewest.pop() ?? [];
    if (liesBefore(runs, above)) fewest.push([...runs, ...above]);
    else if (liesBefore(above, runs)) fewest.push([...above, ...runs]);
    else fewest.push(above, runs);
  }
  return fewest;
}

function liesBefore(runs: readonly WriteRun[], others: readonly WriteRun[]): boolean {
  const [last, first] = [runs.at(-1)?.last, others[0]?.first];
  return last === undefined || first === undefined || last < first;
}

/** As `collectOverRuns`, for rows. Without intents it may be any scan: most meet no runs, and a few rows are found as quickly one by one. */
export function collectRows(
  reader: StoreReader,
  request: ScanRequest,
  collector: RowCollector,
  intents: readonly WriteRun[] | undefined,
): Uint8Array | undefined {
  const rowsMax = rowsOf(request);
  if (intents !== undefined)
    return collectOverRuns(reader, request, { intents, rowsMax }, collector);
  if (
    rowsMax >= manyRowsMin &&
    request.reverse !== true &&
    reader.layers.some(({ runBytes }) => runBytes > 0)
  ) {
    return collectOverRuns(reader, request, { intents: [], rowsMax }, collector);
  }
  reader.collect(request, collector);
  return undefined;
}

const manyRowsMin = 128;

function rowsOf({ rowsMax = Infinity }: ScanRequest): number {
  return Math.min(rowsMax, scanKeysMax);
}

/** The runs that a layer has from `start` on, as far as one scan can get, and where that is. Undefined if the reader may not see some. */
function runsOf(
  layer: OverlayLayer,
  { start, end: bound }: NamedSpan,
  timestamp: Timestamp,
  rowsMax: number,
): { readonly runs: readonly WriteRun[]; readonly end: string | undefined } | undefined {
  const runs: WriteRun[] = [];
  let room = rowsMax;
  let end = bound;
  for (const { batch, writes: all } of layer.runsWithin(start, bound)) {
    if (isBefore(timestamp, batch.timestamp)) return undefined;
    const writes = all.slice(0, Math.min(room, all.count)) ?? all;
    runs.push(writes);
    room -= writes.count;
    if (room > 0) continue;
    end = nameAfter(writes.last);
    break;
  }
  return { runs, end };
}

const copiedSingles = { countMax: 256, bytesMax: 65_536 } as const;

/**
 * A copy of what the first layer has outside its runs. Without it, one row that was written by itself, as the anchor of a load is, would
 * have all runs around and below it read key by key. Undefined if that is too much to copy or not all for the reader to see, or if there are no
 * such runs: a block is only kept if its changed keys come one by one.
 */
function singlesAsRuns(
  layers: readonly OverlayLayer[],
  { start, end }: NamedSpan,
  timestamp: Timestamp,
): readonly WriteRun[] | undefined {
  const cursor = layers[0]?.singles(start);
  const writes: KeyWrite[] = [];
  let bytes = 0;
  while (cursor?.next() === true && (end === undefined || cursor.key < end)) {
    if (writes.length === 0 && !layers.some((layer) => layer.hasRunsIn(start, end)))
      return undefined;
    const { key, value, batch } = cursor.value;
    bytes += key.length + (value?.length ?? 0);
    if (isBefore(timestamp, batch.timestamp) || bytes > copiedSingles.bytesMax) return undefined;
    if (writes.push({ key, value }) > copiedSingles.countMax) return undefined;
  }
  if (writes.length === 0) return [];
  const run = copyAsRun(writes);
  return run && [run];
}

/** What the runs have before the key. */
function runsBefore(runs: readonly WriteRun[], end: string | undefined): readonly WriteRun[] {
  if (end === undefined) return runs;
  return runs.flatMap((run) => (run.last < end ? run : (run.slice(0, run.from(end)) ?? [])));
}

/**
 * Lays runs over what a forward scan finds: a write takes the place of the row with its key. Keys are compared where they
 * lie, so no object is made of a write. Several of these may stand before one collector, the newest runs next to it.
 */
class RunsOver implements BulkCollector {
  readonly #collector: BulkCollector;
  readonly #runs: readonly WriteRun[];
  #runIndex = 0;
  /** The next write that has not been given away; undefined after the last run. */
  #run: WriteRun | undefined;
  #at = 0;

  /** The runs are in key order, and within the span of the scan. */
  constructor(collector: BulkCollector, runs: readonly WriteRun[]) {
    this.#collector = collector;
    this.#runs = runs;
    [this.#run] = runs;
  }

  get isDone(): boolean {
    return this.#collector.isDone;
  }

  get uncertain(): ScanResult["uncertain"] {
    return this.#collector.uncertain;
  }

  set uncertain(uncertain: ScanResult["uncertain"]) {
    this.#collector.uncertain = uncertain;
  }

  take(key: Uint8Array, value: Uint8Array | undefined): void {
    if (this.#makeWay(key, 0, key.length)) this.#collector.take(key, value);
  }

  copy(key: Buffer, row: Buffer): boolean {
    // The scan goes by the timestamp and the flags of a hidden row, too.
    if (!this.#makeWay(key, 0, key.length)) return isNewestIntact(key, row);
    return this.#collector.copy(key, row);
  }

  copyPacked(pack: PackReader, from: number, to: number): number {
    const collector = this.#collector;
    const last = pack.keyAt(to - 1);
    if (this.#liesBehind(last, 0, last.length)) return collector.copyPacked(pack, from, to);
    let at = from;
    while (at < to && !collector.isDone) {
      // After an UPDATE or a DELETE of many rows, the runs have just the keys of the packs.
      const run = this.#run;
      const hidden = run === undefined ? 0 : pack.countSameKeys(at, to, run, this.#at);
      if (run !== undefined && hidden > 0) {
        this.#give(run, this.#at + hidden);
        at += hidden;
        continue;
      }
      const key = pack.keyAt(at);
      if (this.#makeWay(key, 0, key.length) && collector.copyPacked(pack, at, at + 1) === at) break;
      at++;
    }
    return at;
  }

  takeRun(writes: WriteRun, from: number, to: number): void {
    const collector = this.#collector;
    const { source } = writes;
    if (this.#liesBehind(source, writes.keyStart(to - 1), writes.keyLength(to - 1))) {
      collector.takeRun(writes, from, to);
      return;
    }
    for (let at = from; at < to && !collector.isDone;) {
      const run = this.#run;
      const isSame =
        run?.compareKey(this.#at, source, writes.keyStart(at), writes.keyLength(at)) === 0;
      if (run !== undefined && isSame) {
        const hidden = writes.countSameKeys(at, to, run, this.#at);
        this.#give(run, this.#at + hidden);
        at += hidden;
        continue;
      }
      const isShown = this.#makeWay(source, writes.keyStart(at), writes.keyLength(at));
      if (isShown) collector.takeRun(writes, at, at + 1);
      at++;
    }
  }

  stopAt(key: Uint8Array): void {
    this.#collector.stopAt(key);
  }

  passOver(high: number, low: number): void {
    this.#collector.passOver(high, low);
  }

  /** Call it when the scan is over: gives away the writes behind its last row. */
  finish(): void {
    for (let run = this.#run; run !== undefined && !this.isDone; run = this.#run) {
      this.#give(run, run.count);
    }
  }

  /** Whether all writes that are left come after the key. */
  #liesBehind(bytes: Uint8Array, start: number, length: number): boolean {
    return this.#run === undefined || this.#run.compareKey(this.#at, bytes, start, length) > 0;
  }

  /** Gives away the writes up to the key. False if one of them has that key, or if the collector is done. */
  #makeWay(bytes: Uint8Array, start: number, length: number): boolean {
    for (let run = this.#run; run !== undefined; run = this.#run) {
      let to = this.#at;
      let order = -1;
      while (order < 0 && to < run.count) {
        order = run.compareKey(to, bytes, start, length);
        if (order <= 0) to++;
      }
      if (to > this.#at) this.#give(run, to);
      if (order === 0 || this.#collector.isDone) return false;
      if (order > 0) break;
    }
    return true;
  }

  #give(run: WriteRun, to: number): void {
    this.#collector.takeRun(run, this.#at, to);
    this.#at = to;
    if (to < run.count) return;
    this.#run = this.#runs[++this.#runIndex];
    this.#at = 0;
  }
}
