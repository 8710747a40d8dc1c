import { keyAfter, keyOf, keyString } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { Changes } from "./changes.ts";
import { RowCollector } from "./row-collector.ts";
import { collectRows } from "./runs-over.ts";
import type { ScanRequest, ScanResult, StoreReader } from "./store-reader.ts";
import { overlapping, type Stretch } from "./stretches.ts";
import type { KeyWrite } from "./write-batch.ts";
import { nameAfter, type WriteRun } from "./write-run.ts";

/** Readers from `timestamp` on find no row between the head's origin and this bound. */
interface Mark {
  readonly bound: string;
  readonly timestamp: Timestamp;
}

interface Head extends Stretch {
  /** Where its scans begin: its start, or for those that go backwards its end. */
  readonly origin: string;
  /** Each is later and reaches further than the one before, and the last one as far as the head. A reader with an older snapshot goes by an earlier one. */
  readonly marks: readonly Mark[];
}

/** To pass over fewer costs as little as to remember them. */
const passedMin = 32;
const marksMax = 8;
/** With more heads than this, all are forgotten. Those that matter are found again. */
const headsMax = 256;

/**
 * Where the rows begin behind a scan's first key, in its direction. Workers of a queue all scan from one key, and the jobs that they have done
 * lie there as tombstones. So do the rows of a large DELETE for `min` and `max`. DeletedRuns knows only the flushed ones.
 *
 * Invariant: in layers and backend together, no key of a head has a value at or after the time of its mark. So every value
 * that is applied there shortens the head.
 */
export class DeletedHeads {
  readonly #reader: StoreReader;
  readonly #changes: Changes;
  readonly #forwards = new Heads(false);
  readonly #backwards = new Heads(true);

  constructor(reader: StoreReader, changes: Changes) {
    this.#reader = reader;
    this.#changes = changes;
  }

  /** Leaves out the head that is known, and notes what it passes behind that. `intents`, in a forward scan: as `collectOverRuns` takes them. */
  scan(request: ScanRequest, intents?: readonly WriteRun[]): ScanResult {
    const { span, timestamp, reverse = false } = request;
    const heads = reverse ? this.#backwards : this.#forwards;
    const [origin, far] = reverse ? [span.end, span.start] : [span.start, span.end];
    const { head, mark } = (origin && heads.follow(origin, timestamp)) ?? {};
    // A head says nothing of intents, and they may hide its end. So from the first one on, it is neither used nor extended.
    const firstIntent = intents?.[0]?.first;
    const upToIntents = (name: string): string =>
      firstIntent !== undefined && firstIntent < name ? firstIntent : name;
    const known = mark && upToIntents(mark.bound);
    if (known !== undefined && far !== undefined && heads.reaches(known, keyString(far))) {
      return { rows: [], rest: undefined, uncertain: undefined };
    }
    const left = known === undefined ? span : beyond(keyOf(known), span, reverse);
    const collector = new RowCollector(request);
    const part = known === undefined ? request : { ...request, span: left };
    const result = collector.finish(collectRows(this.#reader, part, collector, intents));
    if (collector.headCount < passedMin || result.uncertain !== undefined) return result;
    const reached = boundOfHead(result, reverse) ?? far;
    if (origin === undefined || reached === undefined) return result;
    const bound = keyOf(upToIntents(keyString(reached)));
    const newer = this.#changes.findNewerLately(beyond(bound, left, !reverse), timestamp);
    if (newer !== undefined && newer.change === undefined) {
      heads.extend(head?.origin ?? keyString(origin), head, { bound: keyString(bound), timestamp });
    }
    return result;
  }

  /** Call it when the writes become visible. */
  written(writes: readonly KeyWrite[]): void {
    this.#forwards.written(writes);
    this.#backwards.written(writes);
  }

  writtenRun(run: WriteRun): void {
    this.#forwards.writtenBetween(run);
    this.#backwards.writtenBetween(run);
  }

  clear(): void {
    this.#forwards.clear();
    this.#backwards.clear();
  }
}

/** What a scan in this direction has left of the span when it has come to the bound. */
function beyond(bound: Uint8Array, { start, end }: Span, reverse: boolean): Span {
  return reverse ? { start, end: bound } : { start: bound, end };
}

/** How far the scan has found nothing; undefined: to its end. */
function boundOfHead(
  { rows: [first], rest }: ScanResult,
  reverse: boolean,
): Uint8Array | undefined {
  if (first === undefined) return reverse ? rest?.end : rest?.start;
  return reverse ? keyAfter(first.key) : first.key;
}

/** The heads of one direction. */
class Heads {
  readonly #isReverse: boolean;
  /** By their starts. No two overlap. */
  readonly #heads = new OrderedMap<Head>();

  constructor(isReverse: boolean) {
    this.#isReverse = isReverse;
  }

  /**
   * The head that begins there, and how far it takes a reader at this time. A long scan comes in several requests, so another head may
   * begin where one ends; then it is the last of these.
   */
  follow(
    origin: Uint8Array,
    timestamp: Timestamp,
  ): { readonly head: Head; readonly mark: Mark | undefined } | undefined {
    let found: ReturnType<Heads["follow"]>;
    for (let head = this.#heads.size === 0 ? undefined : this.#at(keyString(origin)); head;) {
      const mark = head.marks.findLast((each) => !isBefore(timestamp, each.timestamp));
      if (mark === undefined) return found ?? { head, mark };
      found = { head, mark };
      head = this.#at(mark.bound);
    }
    return found;
  }

  #at(origin: string): Head | undefined {
    if (!this.#isReverse) return this.#heads.get(origin);
    const before = this.#heads.before(origin);
    return before.previous() && before.value.origin === origin ? before.value : undefined;
  }

  /** Whether a scan that has come to one bound has also come to the other. */
  reaches(bound: string, other: string): boolean {
    return this.#isReverse ? bound <= other : bound >= other;
  }

  extend(origin: string, known: Head | undefined, mark: Mark): void {
    const last = known?.marks.at(-1);
    const isOlder = last !== undefined && isBefore(mark.timestamp, last.timestamp);
    if (isOlder || this.reaches(last?.bound ?? origin, mark.bound)) return;
    if (this.#heads.size >= headsMax) this.#heads.clear();
    const head = this.#headOf(origin, known?.marks.slice(1 - marksMax) ?? [], mark);
    for (const other of overlapping(this.#heads, head)) this.#heads.delete(other.start);
    this.#heads.set(head.start, head);
  }

  written(writes: readonly KeyWrite[]): void {
    if (this.#heads.size === 0) return;
    for (const { key, value } of writes) {
      if (value === undefined) continue;
      const name = keyString(key);
      const after = nameAfter(name);
      const before = this.#heads.before(after);
      if (before.previous() && name < before.value.end)
        this.#shorten(before.value, this.#isReverse ? after : name);
    }
  }

  writtenBetween({ first, last }: WriteRun): void {
    if (this.#heads.size === 0) return;
    const end = nameAfter(last);
    for (const head of overlapping(this.#heads, { start: first, end })) {
      this.#shorten(head, this.#isReverse ? end : first);
    }
  }

  clear(): void {
    this.#heads.clear();
  }

  #shorten({ start, origin, marks }: Head, bound: string): void {
    this.#heads.delete(start);
    const reaching = marks.find((mark) => this.reaches(mark.bound, bound));
    if (reaching === undefined || this.reaches(origin, bound)) return;
    const nearer = marks.filter((mark) => !this.reaches(mark.bound, bound));
    const head = this.#headOf(origin, nearer, { ...reaching, bound });
    this.#heads.set(head.start, head);
  }

  #headOf(origin: string, nearer: readonly Mark[], last: Mark): Head {
    const [start, end] = this.#isReverse ? [last.bound, origin] : [origin, last.bound];
    return { start, end, origin, marks: [...nearer, last] };
  }
}
