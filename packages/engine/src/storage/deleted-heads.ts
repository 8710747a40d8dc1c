import { keyString } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { Changes } from "./changes.ts";
import { keyOf } from "./pack-directory.ts";
import { RowCollector } from "./row-collector.ts";
import { collectRows } from "./runs-over.ts";
import type { ScanRequest, ScanResult, StoreReader } from "./store-reader.ts";
import { overlapping, type Stretch } from "./stretches.ts";
import type { KeyWrite } from "./write-batch.ts";
import { nameAfter, type WriteRun } from "./write-run.ts";

/** Readers from `timestamp` on find no row before `end`. */
interface Mark {
  readonly end: string;
  readonly timestamp: Timestamp;
}

interface Head extends Stretch {
  /** Ascending in both; the last one is at the head's end. A reader with an older snapshot goes by an earlier one. */
  readonly marks: readonly Mark[];
}

/** To pass over fewer costs as little as to remember them. */
const passedMin = 32;
const marksMax = 8;
/** With more heads than this, all are forgotten. Those that matter are found again. */
const headsMax = 256;

/**
 * Where the rows begin behind a scan's first key. Workers of a queue all scan from one key, and the jobs that they have done
 * lie there as tombstones. DeletedRuns knows only the flushed ones, and a busy queue adds thousands between two flushes.
 *
 * Invariant: in layers and backend together, no key of a head has a value at or after the time of its mark. So every value
 * that is applied there shortens the head.
 */
export class DeletedHeads {
  readonly #reader: StoreReader;
  readonly #changes: Changes;
  /** By their starts. No two overlap. */
  readonly #heads = new OrderedMap<Head>();

  constructor(reader: StoreReader, changes: Changes) {
    this.#reader = reader;
    this.#changes = changes;
  }

  /** A forward scan, which leaves out the head that is known, and notes what it passes behind that. */
  scan(request: ScanRequest): ScanResult {
    const { span, timestamp } = request;
    const start = this.#heads.size === 0 ? undefined : keyString(span.start);
    const head = start === undefined ? undefined : this.#heads.get(start);
    const mark = head?.marks.findLast((each) => !isBefore(timestamp, each.timestamp));
    if (mark !== undefined && span.end !== undefined && mark.end >= keyString(span.end)) {
      return { rows: [], rest: undefined, uncertain: undefined };
    }
    const from = mark === undefined ? span.start : keyOf(mark.end);
    const collector = new RowCollector(request);
    const part =
      mark === undefined ? request : { ...request, span: { start: from, end: span.end } };
    const result = collector.finish(collectRows(this.#reader, part, collector));
    const end = result.rows[0]?.key ?? result.rest?.start ?? span.end;
    if (collector.headCount < passedMin || result.uncertain !== undefined || end === undefined)
      return result;
    const newer = this.#changes.findNewerLately({ start: from, end }, timestamp);
    if (newer !== undefined && newer.change === undefined) {
      this.#extend(keyString(span.start), head, { end: keyString(end), timestamp });
    }
    return result;
  }

  /** Call it when the writes become visible. */
  written(writes: readonly KeyWrite[]): void {
    if (this.#heads.size === 0) return;
    for (const { key, value } of writes) {
      if (value === undefined) continue;
      const name = keyString(key);
      const before = this.#heads.before(nameAfter(name));
      if (before.previous() && name < before.value.end) this.#shorten(before.value, name);
    }
  }

  writtenRun({ first, last }: WriteRun): void {
    if (this.#heads.size === 0) return;
    for (const head of overlapping(this.#heads, { start: first, end: nameAfter(last) })) {
      this.#shorten(head, first);
    }
  }

  clear(): void {
    this.#heads.clear();
  }

  #extend(start: string, known: Head | undefined, mark: Mark): void {
    const last = known?.marks.at(-1);
    if (last !== undefined && (mark.end <= last.end || isBefore(mark.timestamp, last.timestamp)))
      return;
    if (this.#heads.size >= headsMax) this.#heads.clear();
    const head = { start, end: mark.end, marks: [...(known?.marks ?? []), mark].slice(-marksMax) };
    for (const other of overlapping(this.#heads, head)) this.#heads.delete(other.start);
    this.#heads.set(start, head);
  }

  #shorten({ start, marks }: Head, end: string): void {
    const reaching = marks.find((mark) => mark.end >= end);
    if (end <= start || reaching === undefined) {
      this.#heads.delete(start);
      return;
    }
    const kept = [...marks.filter((mark) => mark.end < end), { ...reaching, end }];
    this.#heads.set(start, { start, end, marks: kept });
  }
}
