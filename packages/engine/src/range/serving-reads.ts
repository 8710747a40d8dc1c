import type { Eventual } from "#base/and-then.ts";
import { isSqlError } from "#base/errors.ts";
import { addMs, isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { findInSpans, holdsAll, type SpanList } from "#base/spans.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { ClosedPlace } from "./closed-place.ts";
import type { LeasePosition } from "./closed-timestamp-frames.ts";
import type {
  CloseRequest,
  GetRequest,
  RefreshRequest,
  ScanRequest,
  TransactionId,
} from "./range-requests.ts";
import type { FinishedTransaction, RangeResponse } from "./range-responses.ts";
import { evaluateGet, evaluateScan, findRemoval } from "./evaluate.ts";
import { clockOffsetMsMax } from "./hlc-clock.ts";
import { changeByIntents, type KnownOutcomes } from "./intent-checks.ts";
import type { Latch } from "./latches.ts";
import { ReadsAmongIntents } from "./reads-among-intents.ts";
import { RecentWrites } from "./recent-writes.ts";
import { ServingBlocks } from "./serving-blocks.ts";
import { spanOfKeys, type ServedRange } from "./served-range.ts";
import { hasKey, spanMeetsKeys } from "./sorted-keys.ts";
import { suspectSpans } from "./suspect-spans.ts";

/** Large loads leave intents of one transaction each. */
const toldMax = 8;

interface Readers {
  readonly amongIntents: ReadsAmongIntents;
  readonly blocks: ServingBlocks;
}

/** The time that the leaseholder has chosen for a read of the present, which then had to wait. */
interface ChosenTime {
  readonly timestamp: Timestamp;
  /** As in SnapshotAnswer, when it was chosen. */
  readonly isCertain: boolean;
}

/**
 * Reads, and the check that what was read has not changed.
 *
 * - A read that names no timestamp is for the present: the lease must hold by the wall clock.
 * - A read or refresh takes the timestamp it is for into the node's clock. Every later write here is at
 *   the clock's `now`, so above it: what was served stays what was there.
 * - It waits for evaluated writes at or below its timestamp, and answers with the intents that may be
 *   committed there.
 * - A read of the present keeps its time while it waits. Where commits overlap, a later time would always find another one.
 */
export class ServingReads {
  readonly #range: ServedRange;
  readonly #asLeaseholder: Readers;
  readonly #asFollower: Readers;
  #recentWrites: RecentWrites | undefined;

  constructor(range: ServedRange) {
    this.#range = range;
    const readersBy = (outcomes: KnownOutcomes): Readers => {
      const amongIntents = new ReadsAmongIntents(range.node.store, outcomes);
      return { amongIntents, blocks: new ServingBlocks(range.node.store, amongIntents) };
    };
    this.#asLeaseholder = readersBy(range.finished);
    // A committed transaction is called aborted once its record is gone. No leaseholder has an intent of it then, but a
    // follower that lags may.
    this.#asFollower = readersBy({
      outcomeOf(id) {
        const outcome = range.finished.outcomeOf(id);
        return outcome?.kind === "committed" ? outcome : undefined;
      },
    });
  }

  /** Answers at once when nothing is in the way, which is the rule. */
  read(
    request: GetRequest | ScanRequest,
    signal: Cancellation | undefined,
    chosen?: ChosenTime,
  ): RangeResponse | Promise<RangeResponse> {
    const range = this.#range;
    const { hlc } = range.node;
    if (request.mayFollow === true) {
      if (request.kind === "get" && request.isGuess === true)
        return this.#guess(request) ?? range.notLeaseholder();
      const followed = this.#follow(request);
      if (followed !== undefined) return followed;
    }
    if (request.timestamp !== undefined && !hlc.receive(request.timestamp)) {
      return { kind: "busy", reason: "clock" };
    }
    const now = hlc.now();
    const timestamp = request.timestamp ?? chosen?.timestamp ?? now;
    const refusal =
      request.timestamp === undefined
        ? range.refusalAtPresent()
        : range.refusal(laterTimestamp(addMs(timestamp, clockOffsetMsMax), now));
    if (refusal !== undefined) return refusal;
    if (!this.#isInside(request)) {
      return range.mismatch(request.kind === "get" ? spanOfKeys(request.keys) : [request.span]);
    }
    const tooOld = range.tooOld(timestamp);
    if (tooOld !== undefined) return tooOld;
    const { latches } = range;
    if (latches.count > 0) {
      const writer =
        request.kind === "get"
          ? latches.findWriterOfKeys(request.keys, timestamp)
          : latches.findWriterInSpan(request.span, timestamp);
      if (writer !== undefined) {
        return this.#readAfter(writer, request, signal, chosen ?? this.#choose(request, now));
      }
    }
    range.count("reads");
    const answer = this.#evaluate(request, timestamp, this.#asLeaseholder);
    const isRead = answer.kind === "values" || answer.kind === "rows";
    return isRead && chosen?.isCertain === false ? { ...answer, isCertain: false } : answer;
  }

  /** Undefined where an intent of an acknowledged commit may become a version above the time during the wait. */
  #choose(request: GetRequest | ScanRequest, timestamp: Timestamp): ChosenTime | undefined {
    const { hasIntents, node } = this.#range;
    if (request.timestamp !== undefined) return undefined;
    const spans = request.kind === "get" ? spanOfKeys(request.keys) : [request.span];
    if (hasIntents && spans.some((span) => node.store.mayHaveIntents(span))) return undefined;
    return { timestamp, isCertain: !hasIntents };
  }

  async close(
    { span, timestamp }: CloseRequest,
    signal: Cancellation | undefined,
  ): Promise<RangeResponse> {
    const range = this.#range;
    const { hlc } = range.node;
    if (!hlc.receive(timestamp)) return { kind: "busy", reason: "clock" };
    for (;;) {
      const refusal = range.refusal(laterTimestamp(addMs(timestamp, clockOffsetMsMax), hlc.now()));
      if (refusal !== undefined) return refusal;
      if (!range.holdsSpan(span)) return range.mismatch([span]);
      const tooOld = range.tooOld(timestamp);
      if (tooOld !== undefined) return tooOld;
      // The position speaks of the whole range.
      const whole = range.replica.descriptor?.span ?? span;
      const writer = range.latches.findWriterInSpan(whole, timestamp);
      if (writer === undefined) {
        const position = range.replica.placeToClose(timestamp);
        range.replica.raft.announceCommit();
        range.replica.schedule();
        return { kind: "closed", position, finished: this.#finishedIn(whole) };
      }
      await writer.released();
      if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
    }
  }

  /** Like `close`, for a time that was just served here. It waits for no write, and names those that the follower lacks instead. */
  closeFor(follower: LeasePosition, timestamp: Timestamp): ClosedPlace | undefined {
    const range = this.#range;
    if (range.refusalAtPresent() !== undefined) return undefined;
    this.#recentWrites ??= new RecentWrites(range.latches, range.replica);
    const open = this.#recentWrites.after(follower);
    return open && { timestamp, position: open.position, openKeys: open.openKeys };
  }

  /** A few transactions with intents in the span whose outcome is known here. */
  #finishedIn(span: Span): readonly FinishedTransaction[] {
    const { node, finished } = this.#range;
    const seen: TransactionId[] = [];
    const known: FinishedTransaction[] = [];
    while (node.store.intentCount > 0 && seen.length < toldMax) {
      const [intent] = node.store.intentsIn(span, 1, seen);
      if (intent === undefined) break;
      const { id } = intent.transaction;
      seen.push(id);
      const outcome = finished.outcomeOf(id);
      if (outcome !== undefined) known.push({ id, outcome });
    }
    return known;
  }

  /** Answers at once when no write is under way there, and memory knows what has changed. */
  refresh(request: RefreshRequest, signal: Cancellation | undefined): Eventual<RangeResponse> {
    const range = this.#range;
    const { hlc, store } = range.node;
    const { from, to, transactionId, label, later = [], onlyRemovals } = request;
    if (!hlc.receive(to)) return { kind: "busy", reason: "clock" };
    const refusal = this.#refusalOfRefresh(request);
    if (refusal !== undefined) return refusal;
    const writer = findInSpans(spanListOf(request), (span) =>
      range.latches.findWriterInSpan(span, to),
    );
    if (writer !== undefined) {
      return writer
        .released()
        .then(() =>
          signal?.aborted === true
            ? { kind: "busy", reason: "deadline" }
            : this.refresh(request, signal),
        );
    }
    const tooOld = range.tooOld(from);
    if (tooOld !== undefined) return tooOld;
    const reader = { id: transactionId, label };
    const passedOver = transactionId === undefined ? later : [transactionId, ...later];
    const spans = suspectSpans(store, spanListOf(request), from, passedOver);
    const seen = onlyRemovals
      ? undefined
      : spans.map((span) => store.changes.findNewerLately(span, from));
    const change = onlyRemovals
      ? findRemoval(store, spans, from, to)
      : seen?.find((each) => each?.change !== undefined)?.change;
    if (change !== undefined) return range.conflict(change, "read", reader);
    if (store.intentCount > 0) {
      const unchanged = { spans, after: from, upTo: to, passedOver, onlyRemovals };
      const ahead = changeByIntents(store, unchanged, range.finished);
      if (ahead?.kind === "change") return range.conflict(ahead, "read", reader);
      if (ahead !== undefined) return ahead;
    }
    const unseen = spans.filter((_, at) => seen !== undefined && seen[at] === undefined);
    return unseen.length === 0 ? { kind: "refreshed" } : this.#refreshSlowly(request, unseen);
  }

  /** Nothing comes to be at or below `to` any more: there is time to look at what was flushed long ago. */
  async #refreshSlowly(request: RefreshRequest, spans: readonly Span[]): Promise<RangeResponse> {
    const range = this.#range;
    const { term } = range.replica.raft;
    const reader = { id: request.transactionId, label: request.label };
    for (const span of spans) {
      const earlier = await range.node.store.changes.findNewerSlowly(span, request.from);
      if (earlier !== undefined) return range.conflict(earlier, "read", reader);
    }
    // It held all the time if it holds now: the spans, and the lease in the same term.
    const refusal = this.#refusalOfRefresh(request);
    if (refusal !== undefined) return refusal;
    return range.replica.raft.term === term ? { kind: "refreshed" } : range.notLeaseholder();
  }

  #refusalOfRefresh(request: RefreshRequest): RangeResponse | undefined {
    const { spans, to } = request;
    const range = this.#range;
    const refusal = range.refusal(laterTimestamp(range.node.hlc.now(), to));
    if (refusal !== undefined) return refusal;
    const isHeld = holdsAll(spanListOf(request), (span) => range.holdsSpan(span));
    return isHeld ? undefined : range.mismatch(spans);
  }

  /** An answer from what is closed, whoever holds the lease; undefined when that is not enough. */
  #follow(request: GetRequest | ScanRequest): RangeResponse | undefined {
    const range = this.#range;
    const { timestamp, uncertaintyLimit } = request;
    if (timestamp === undefined || range.replica.isClosed) return undefined;
    const { closedTimestamp } = range.replica;
    const isClosed = !isBefore(closedTimestamp, laterTimestamp(timestamp, uncertaintyLimit));
    if (!isClosed && !this.#isCaughtUp(request)) return undefined;
    if (!this.#isInside(request)) return undefined;
    const tooOld = range.tooOld(timestamp);
    if (tooOld !== undefined) return tooOld;
    const answer = unlessDamaged(() => this.#evaluate(request, timestamp, this.#asFollower));
    // The leaseholder may know more of the intents.
    if (answer === undefined || answer.kind === "intents") return undefined;
    range.count("reads");
    range.count("followerReads");
    return answer;
  }

  /**
   * A key's versions are applied in the order of their timestamps, and all up to the closed time are here, unless they are still
   * intents. So the newest one here is the key's at the later of its own time and that.
   */
  #guess({ keys: [key] }: GetRequest): RangeResponse | undefined {
    const range = this.#range;
    const { store } = range.node;
    const { closedTimestamp, isClosed } = range.replica;
    if (key === undefined || isClosed || !isBefore(zeroTimestamp, closedTimestamp))
      return undefined;
    if (!range.holdsKey(key) || store.intentAt(key) !== undefined) return undefined;
    return unlessDamaged(() => {
      const version = store.newest(key);
      const timestamp = laterTimestamp(closedTimestamp, version?.timestamp ?? zeroTimestamp);
      return { kind: "values", values: [version?.value], timestamp, isCertain: false };
    });
  }

  /**
   * Whether this replica has all that the leaseholder had of these keys when it closed the range for this request. Not if the reader has
   * a later snapshot since.
   */
  #isCaughtUp(request: GetRequest | ScanRequest): boolean {
    const { replica } = this.#range;
    if (request.closed === undefined) return false;
    const { timestamp, position, openKeys } = request.closed;
    if (openKeys !== undefined && readsAny(request, openKeys)) return false;
    if (request.timestamp === undefined || isBefore(timestamp, request.timestamp)) return false;
    // One that is out of service, or is being replaced, has no closed time at all.
    const isInService = isBefore(zeroTimestamp, replica.closedTimestamp);
    return isInService && replica.hasApplied(position);
  }

  #isInside(request: GetRequest | ScanRequest): boolean {
    return request.kind === "get"
      ? request.keys.every((key) => this.#range.holdsKey(key))
      : this.#range.holdsSpan(request.span);
  }

  #evaluate(
    request: GetRequest | ScanRequest,
    timestamp: Timestamp,
    { amongIntents, blocks }: Readers,
  ): RangeResponse {
    const { store, memory, runtime } = this.#range.node;
    if (store.intentCount === 0) {
      return request.kind === "get"
        ? evaluateGet(store, request, timestamp)
        : (blocks.scan(request, timestamp) ?? evaluateScan(store, request, timestamp));
    }
    const answer =
      request.kind === "get"
        ? amongIntents.get(request, timestamp)
        : (blocks.scan(request, timestamp) ?? amongIntents.scan(request, timestamp));
    if (answer.kind !== "values" && answer.kind !== "rows") return answer;
    if (answer.kind === "rows") {
      memory.clearing.scanned(answer, runtime.clock.monotonicMs());
    }
    return answer.isCertain && this.#range.hasIntents ? { ...answer, isCertain: false } : answer;
  }

  async #readAfter(
    writer: Latch,
    request: GetRequest | ScanRequest,
    signal: Cancellation | undefined,
    chosen: ChosenTime | undefined,
  ): Promise<RangeResponse> {
    await writer.released();
    if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
    return this.read(request, signal, chosen);
  }
}

/** Undefined if a row is damaged here, which the store has reported. Other replicas have it as it was. */
function unlessDamaged(read: () => RangeResponse): RangeResponse | undefined {
  try {
    return read();
  } catch (error) {
    if (isSqlError(error) && error.condition === "data_corrupted") return undefined;
    throw error;
  }
}

function readsAny(request: GetRequest | ScanRequest, keys: readonly Uint8Array[]): boolean {
  if (keys.length === 0) return false;
  if (request.kind === "scan") return spanMeetsKeys(request.span, keys);
  return request.keys.some((key) => hasKey(keys, key));
}

function spanListOf({ spans, onlyRemovals }: RefreshRequest): SpanList {
  return { spans, areApart: onlyRemovals };
}
