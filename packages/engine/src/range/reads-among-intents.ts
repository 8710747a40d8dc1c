import { compareTimestamps, isBefore, laterTimestamp, type Timestamp } from "#base/hlc.ts";
import { keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import { isAmong, type Intent, type TransactionId } from "#storage/intent.ts";
import type { Store } from "#storage/store.ts";
import type { WriteRun } from "#storage/write-run.ts";
import type { GetRequest, ScanRequest, SnapshotRead } from "./range-requests.ts";
import { intentsMax, type FoundRow, type RangeResponse } from "./range-responses.ts";
import { answerBytesMax, evaluateGet, evaluateScan } from "./evaluate.ts";
import { answer, type KnownOutcomes } from "./intent-checks.ts";
import { coveredSpan, overlay } from "./row-overlay.ts";

/**
 * Intents that are looked at with the versions between them. The first may all lie behind what a scan gets to, so they
 * are few; where one slice follows the other they are as many as the answer has room for.
 */
const firstSlice = 32;
const sliceDefault = 512;
const sliceMax = 4_096;
/** A scan ends after it has looked at so many; a small slice counts as one of the default size. */
const lookedMax = 18_000;
/** Deleted rows that are passed in one step, which counts as one slice. */
const skippedMax = 8_192;

/**
 * Reads where the store has intents.
 *
 * - Where this node knows what became of their transaction, they count as what they will be: versions at the
 *   commit timestamp, or nothing. Nobody waits until they are, which takes long behind a large load.
 * - Others are answered with, as far as the reader must not overlook them: it asks their anchors, and tells.
 */
export class ReadsAmongIntents {
  readonly #store: Store;
  readonly #outcomes: KnownOutcomes;

  constructor(store: Store, outcomes: KnownOutcomes) {
    this.#store = store;
    this.#outcomes = outcomes;
  }

  get(request: GetRequest, timestamp: Timestamp): RangeResponse {
    const sight = this.#sightAt(request, timestamp);
    const undecided: Intent[] = [];
    const committed = new Map<number, Intent>();
    let uncertain: Timestamp | undefined;
    let bytes = 0;
    for (const [at, key] of request.keys.entries()) {
      const intent = this.#store.intentAt(key);
      if (intent === undefined) continue;
      const seen = sight(intent);
      if (seen === "version") committed.set(at, intent);
      else if (seen === "undecided") undecided.push(intent);
      else if (typeof seen === "object") uncertain ??= seen;
      if (undecided.length >= intentsMax) break;
      // The answer ends here at the latest.
      if (seen === "version") bytes += intent.value?.length ?? 0;
      if (request.mayShorten === true && bytes >= answerBytesMax) break;
    }
    const inTheWay = answer(undecided);
    if (inTheWay !== undefined) return inTheWay;
    if (uncertain !== undefined) return { kind: "uncertain", timestamp: uncertain };
    return evaluateGet(this.#store, request, timestamp, committed);
  }

  /** `onTransaction` hears of each that has intents there, and whether they count as versions. */
  scan(
    request: ScanRequest,
    timestamp: Timestamp,
    onTransaction?: (id: TransactionId, isVersion: boolean) => void,
  ): RangeResponse {
    const { span } = request;
    const rowsMax = request.rowsMax === 0 ? Infinity : request.rowsMax;
    const bytesMax = Math.min(request.bytesMax, answerBytesMax);
    const sight = this.#sightAt(request, timestamp, onTransaction);
    const isLong = !request.reverse && rowsMax >= firstSlice && onTransaction === undefined;
    const ofRuns = isLong ? this.#scanRuns(request, timestamp, sight) : undefined;
    if (ofRuns !== undefined) return ofRuns;
    const isCertain = request.timestamp === undefined;
    const passedOver = [...(request.later ?? [])];
    const rows: FoundRow[] = [];
    let bytes = 0;
    let rest: Span | undefined = span;
    let looked = 0;
    /** More rows are read than are wanted, after slices in which intents have hidden them all. */
    let spare = 0;
    let maySkip = true;
    const onSpent = (): void => void (looked = lookedMax);
    while (rest !== undefined && looked < lookedMax) {
      if (rows.length >= rowsMax || bytes >= bytesMax) break;
      if (spare > 0 && maySkip) {
        const deleted = this.#deletedAhead({ ...request, span: rest }, timestamp, sight);
        maySkip = deleted !== undefined;
        if (deleted !== undefined) {
          rest = restOf(rest, deleted, undefined, request.reverse);
          looked += sliceMax;
          continue;
        }
      }
      const left = {
        span: rest,
        rowsMax: rowsMax === Infinity ? 0 : rowsMax - rows.length,
        bytesMax: bytesMax - bytes,
      };
      const room = looked === 0 ? firstSlice : roomFor(rows.length, bytes, bytesMax);
      const size = Math.min(room, rowsMax - rows.length + 1 + spare);
      looked += Math.max(size, sliceDefault);
      const part = { ...request, ...left };
      const slice = this.#slice(part, { timestamp, sight, passedOver, size, spare, onSpent });
      if (slice.kind === "intents" && rows.length > 0) break;
      if (slice.kind !== "rows") return slice;
      for (const row of slice.rows) {
        rows.push(row);
        bytes += row.key.length + row.value.length;
      }
      ({ rest } = slice);
      spare = slice.rows.length === 0 ? Math.min(sliceDefault, 2 * spare + 1) : 0;
    }
    return { kind: "rows", rows, rest, timestamp, isCertain };
  }

  /**
   * The short way behind a large commit, whose intents lie in runs. Undefined unless the first intents of the span are such runs of
   * committed transactions.
   */
  #scanRuns(request: ScanRequest, timestamp: Timestamp, sight: Sight): RangeResponse | undefined {
    const store = this.#store;
    const { span } = request;
    const rowsMax = request.rowsMax === 0 ? Infinity : request.rowsMax;
    const bytesMax = Math.min(request.bytesMax, answerBytesMax);
    const runs: WriteRun[] = [];
    let { end } = span;
    let [rows, bytes, looked] = [0, 0, 0];
    for (const run of store.intentRunsIn(span)) {
      const { writes } = run;
      if (rows >= rowsMax || bytes >= bytesMax || looked >= lookedMax || sight(run) !== "version") {
        end = writes.keyAt(0);
        break;
      }
      runs.push(writes);
      looked += writes.count;
      rows += writes.countValues();
      bytes += writes.encodedBytes;
    }
    const part = { start: span.start, end };
    if (runs.length === 0 || store.singleIntentsIn(part, 1).length > 0) return undefined;
    const found = evaluateScan(store, { ...request, span: part }, timestamp, runs);
    if (found.kind !== "rows" || end === span.end) return found;
    return { ...found, rest: restOf(span, part, found.rest, false) };
  }

  /** A part of the span that the scan comes to first, and whose rows a large committed DELETE has all removed. */
  #deletedAhead(request: ScanRequest, timestamp: Timestamp, sight: Sight): Span | undefined {
    const store = this.#store;
    const { span, reverse } = request;
    const runs: WriteRun[] = [];
    let count = 0;
    for (const run of store.intentRunsIn(span, reverse)) {
      count += run.writes.count;
      if (count > skippedMax || sight(run) !== "version" || run.writes.countValues() > 0) break;
      runs.push(run.writes);
    }
    const furthest = runs.at(-1)?.span;
    if (furthest === undefined) return undefined;
    const part = reverse ? { ...span, start: furthest.start } : { ...span, end: furthest.end };
    if (store.singleIntentsIn(part, 1).length > 0) return undefined;
    // Only a forward scan takes runs as they are.
    const forward = { ...request, span: part, reverse: false, rowsMax: 1 };
    const found = evaluateScan(store, forward, timestamp, reverse ? runs.reverse() : runs);
    const isEmpty = found.kind === "rows" && found.rows.length === 0 && found.rest === undefined;
    return isEmpty ? part : undefined;
  }

  /** Says of intents whether they count as versions for this reader. */
  versionsFor(request: SnapshotRead, timestamp: Timestamp): (laid: Laid) => boolean {
    const sight = this.#sightAt(request, timestamp);
    return (laid) => sight(laid) === "version";
  }

  /** The span up to the last of a few intents, or all of it when it has no more. */
  #slice(
    request: ScanRequest,
    { timestamp, sight, passedOver, size, spare, onSpent }: Slice,
  ): RangeResponse {
    const { span, reverse, rowsMax } = request;
    const { intents: met, last } = this.#store.intentSlice(span, size, passedOver, reverse);
    const part = last === undefined ? span : upTo(last.key, span, reverse);
    const wanted = { ...request, span: part, rowsMax: rowsMax === 0 ? 0 : rowsMax + spare };
    const found = evaluateScan(this.#store, wanted, timestamp);
    if (found.kind !== "rows") return found;
    if (found.rows.length === 0 && found.rest !== undefined) onSpent();
    const covered = coveredSpan(part, found.rest, reverse);
    const undecided: Intent[] = [];
    const committed: Intent[] = [];
    for (const intent of met) {
      if (found.rest !== undefined && !containsKey(covered, intent.key)) break;
      const seen = sight(intent);
      if (seen === "version") committed.push(intent);
      else if (seen === "undecided") undecided.push(intent);
      else if (typeof seen === "object") return { kind: "uncertain", timestamp: seen };
      // There may be a million more of them.
      else if (seen === "never" && intent === last) passedOver.push(intent.transaction.id);
    }
    const inTheWay = answer(undecided.slice(0, intentsMax));
    if (inTheWay !== undefined) return inTheWay;
    const laid = reverse ? committed.reverse() : committed;
    const { rows, rest } = overlay(part, found, laid, { reverse, rowsMax });
    return { ...found, rows, rest: restOf(span, part, rest, reverse) };
  }

  #sightAt(
    request: SnapshotRead,
    timestamp: Timestamp,
    onTransaction?: (id: TransactionId, isVersion: boolean) => void,
  ): Sight {
    const limit = laterTimestamp(timestamp, request.uncertaintyLimit);
    const { ignoring = [], later = [] } = request;
    const look = ({ timestamp: laidAt, transaction: { id } }: Laid): Seen => {
      if (isAmong(later, id)) return "never";
      const outcome = this.#outcomes.outcomeOf(id);
      if (outcome === undefined) {
        if (isBefore(limit, laidAt)) return "no";
        return isBefore(timestamp, laidAt) && isAmong(ignoring, id) ? "no" : "undecided";
      }
      if (outcome.kind === "aborted" || isBefore(limit, outcome.timestamp)) return "never";
      // One that was laid when all was over goes away.
      if (isBefore(outcome.timestamp, laidAt)) return "no";
      if (compareTimestamps(outcome.timestamp, timestamp) <= 0) return "version";
      return isAmong(ignoring, id) ? "never" : outcome.timestamp;
    };
    let last: Laid | undefined;
    let lastSeen: Seen = "no";
    return (intent) => {
      // Neighbours mostly have all of this in common.
      if (intent.transaction !== last?.transaction || intent.timestamp !== last.timestamp) {
        lastSeen = look(intent);
        onTransaction?.(intent.transaction.id, lastSeen === "version");
        last = intent;
      }
      return lastSeen;
    };
  }
}

/**
 * What a reader makes of an intent: the newest version that it may see, nothing (`never`: of none of its transaction),
 * a version that may be older than the reader, or that it has to ask.
 */
type Seen = "version" | "no" | "never" | "undecided" | Timestamp;
type Sight = (intent: Laid) => Seen;
/** An intent, or a run of them. */
interface Laid {
  readonly timestamp: Timestamp;
  readonly transaction: { readonly id: TransactionId };
}

interface Slice {
  readonly timestamp: Timestamp;
  readonly sight: Sight;
  /** Grows by transactions none of whose intents counts. */
  readonly passedOver: TransactionId[];
  /** Intents looked at. */
  readonly size: number;
  /** Rows that are read beyond those that are wanted. */
  readonly spare: number;
  /** The store has passed as many keys without a row as one request may. */
  readonly onSpent: () => void;
}

/** How many more intents to look at, by the size of the rows so far. */
function roomFor(rows: number, bytes: number, bytesMax: number): number {
  if (rows === 0) return sliceDefault;
  const fitting = Math.ceil(((bytesMax - bytes) * rows) / Math.max(bytes, 1));
  return Math.max(firstSlice, Math.min(fitting, sliceMax));
}

/** The span as far as this key, which it holds. */
function upTo(key: Uint8Array, { start, end }: Span, reverse: boolean): Span {
  return reverse ? { start: key, end } : { start, end: keyAfter(key) };
}

/** What is left of the span behind the part that was scanned, of which this is left. */
function restOf(
  span: Span,
  part: Span,
  rest: Span | undefined,
  reverse: boolean,
): Span | undefined {
  if (part === span) return rest;
  return reverse
    ? { start: span.start, end: rest === undefined ? part.start : rest.end }
    : { start: rest === undefined ? (part.end ?? part.start) : rest.start, end: span.end };
}
