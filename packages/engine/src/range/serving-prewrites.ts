import type { Eventual } from "#base/and-then.ts";
import { keyString } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import { isSystemKey } from "#base/keys.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { TransactionId, TransactionMeta } from "#storage/intent.ts";
import type { CommandPlace } from "./command.ts";
import { EncodedWrites } from "./encoded-writes.ts";
import {
  checkManyWrites,
  checkWrites,
  hasIntentsAmong,
  meetNothing,
  ownIntent,
  spanOfWrites,
} from "./evaluate.ts";
import { answer } from "./intent-checks.ts";
import type { Latch } from "./latches.ts";
import type { QuietSpans } from "./quiet-spans.ts";
import type { CommitWrite, PrewriteRequest, ResolveRequest } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import { ensureRoom, logBytesOf } from "./room-for-writes.ts";
import type { ServedRange, ServingNode } from "./served-range.ts";
import { refuseWriter } from "./serving-commits.ts";
import type { ServingResolves } from "./serving-resolves.ts";
import {
  intentsPerCommand,
  writeRunCommand,
  writeTransactionCommand,
} from "./transaction-command.ts";
import { underLatch } from "./under-latch.ts";

/** Fewer among other rows are those of an ordinary transaction. It latches its keys, so that writers of the rows between them go on. */
const changedWritesMin = 500;

/** Fewer writes than would make so many runs are not worth a round of consensus that clears their span. */
const runsMin = 4;
/** Nor are those among many more intents, as after a load. */
const leftPerWriteMax = 8;

/** A prewrite with an object for each write. */
interface ListedPrewrite extends PrewriteRequest {
  readonly writes: readonly CommitWrite[];
}

/**
 * Lays the intents of transactions across ranges, and of bulk inserts.
 *
 * Most writes of a load go to a vacant span: no key in it has a version or an intent. Those of a large UPDATE or DELETE mostly go
 * where nothing has changed since they were read. Nothing can be in the way of such writes, so they stay in their bytes. Any others are checked one by one.
 */
export class ServingPrewrites {
  readonly #range: ServedRange;
  readonly #promises: QuietSpans;
  readonly #resolves: ServingResolves;

  constructor(range: ServedRange, promises: QuietSpans, resolves: ServingResolves) {
    this.#range = range;
    this.#promises = promises;
    this.#resolves = resolves;
  }

  prewrite(request: PrewriteRequest, signal: Cancellation | undefined): Promise<RangeResponse> {
    const left = this.#leftAmong(request);
    if (left.length === 0) return this.#lay(request, signal);
    // Whatever refuses these will refuse the prewrite, too, or does not concern it.
    const resolving = left.map((each) => this.#resolves.resolve(each, signal));
    return Promise.all(resolving).then(() => this.#lay(request, signal));
  }

  /**
   * What resolves the runs that finished transactions have left between many writes. In a series of batches, the index entries of each
   * would else lie between those of the last one, and both would be stored and resolved key by key.
   */
  #leftAmong({ writes }: PrewriteRequest): readonly ResolveRequest[] {
    const { node, finished } = this.#range;
    const { store } = node;
    if (store.intentCount === 0 || writes.length < runsMin * store.runWritesMin) return [];
    const span = writes instanceof EncodedWrites ? writes.run.span : spanOfWrites(writes);
    const found = new Map<string, ResolveRequest>();
    let count = 0;
    for (const run of store.intentRunsIn(span)) {
      const { id: transactionId } = run.transaction;
      const outcome = finished.outcomeOf(transactionId);
      count += run.writes.count;
      if (outcome === undefined || count > leftPerWriteMax * writes.length) return [];
      const request = {
        kind: "resolve",
        transactionId,
        outcome,
        spans: [span],
        isAwaited: true,
      } as const;
      found.set(keyString(transactionId), request);
    }
    return [...found.values()];
  }

  #lay(request: PrewriteRequest, signal: Cancellation | undefined): Promise<RangeResponse> {
    const range = this.#range;
    const { writes } = request;
    const met = writes instanceof EncodedWrites ? this.#firstIntent(request, writes) : undefined;
    if (met !== undefined) return Promise.resolve(met);
    if (writes instanceof EncodedWrites && this.#goesAsRuns(request, writes)) {
      const ends = { ...request, writes: [writes.at(0), writes.at(writes.length - 1)] };
      return underLatch(
        range,
        {
          keys: { writeSpans: [writes.run.span] },
          logBytes: writes.run.encodedBytes,
          refuse: () => refuseWriter(range, ends),
          signal,
        },
        (latch) =>
          // Others may have written there while this one waited for them.
          this.#goesAsRuns(request, writes)
            ? this.#layRuns(request.transaction, writes, latch)
            : this.#layChecked(listed(request), latch),
      );
    }
    const each = listed(request);
    return underLatch(
      range,
      {
        keys: { writeKeys: each.writes.map(({ key }) => key) },
        logBytes: logBytesOf(each.writes),
        refuse: () => refuseWriter(range, each),
        clearance: () => this.#promises.clearance(each.writes),
        signal,
      },
      (latch) => this.#layChecked(each, latch),
    );
  }

  /** Behind a large commit, its intents are on all keys. To check each of those before they are resolved would be in vain. */
  #firstIntent(request: PrewriteRequest, { run }: EncodedWrites): RangeResponse | undefined {
    const range = this.#range;
    const { store } = range.node;
    if (run.count < changedWritesMin || store.intentCount === 0) return undefined;
    const [intent] = store.intentsIn(run.span, 1, [request.transaction.id]);
    if (intent === undefined || run.indexOf(keyString(intent.key)) === -1) return undefined;
    if (range.finished.outcomeOf(intent.transaction.id) === undefined) return undefined;
    const writes = [{ key: intent.key, value: undefined, mustBeAbsent: false }];
    return refuseWriter(range, { ...request, writes }) ?? answer([intent]);
  }

  /** Promises are about keys of the system, so those take the other way. */
  #goesAsRuns({ readTimestamp }: PrewriteRequest, writes: EncodedWrites): boolean {
    const { store, knobs } = this.#range.node;
    const { run } = writes;
    if (run.count < store.runWritesMin || knobs.clusterVersion < 4) return false;
    if (isSystemKey(run.keyAt(0))) return false;
    // The versions of a request that comes again are changes since its snapshot, too.
    const since = run.count < changedWritesMin ? undefined : readTimestamp;
    return meetNothing(store, { writes, since });
  }

  #layRuns(
    transaction: TransactionMeta,
    writes: EncodedWrites,
    latch: Latch,
  ): Eventual<RangeResponse> {
    const range = this.#range;
    const { hlc, knobs } = range.node;
    if (range.finished.outcomeOf(transaction.id) !== undefined) return { kind: "finished" };
    ensureRoom(range, [writes.firstValue() ?? writes.at(0)]);
    const timestamp = hlc.now();
    const refusal =
      this.#refuseAt(timestamp, transaction) ??
      (range.locks.mayBlock(transaction.id)
        ? range.blocked(transaction.id, writes.list())
        : undefined);
    if (refusal !== undefined) return refusal;
    latch.evaluatedAt(timestamp);
    return this.#propose(
      writes.run.parts(knobs.proposalEntriesMax, knobs.proposalBytesMax),
      (part, place) => writeRunCommand({ ...place, run: { transaction, timestamp, writes: part } }),
      { term: range.replica.raft.term, timestamp },
    );
  }

  async #layChecked(request: ListedPrewrite, latch: Latch): Promise<RangeResponse> {
    const range = this.#range;
    const { store, runtime, hlc, knobs } = range.node;
    const { transaction, writes } = request;
    if (range.finished.outcomeOf(transaction.id) !== undefined) return { kind: "finished" };
    ensureRoom(range, writes);
    const isLarge = writes.length > intentsPerCommand;
    const { term } = range.replica.raft;
    const verdict = isLarge
      ? await checkManyWrites(store, request, runtime.clock)
      : checkWrites(store, request, writes, range.cleanUp.makeWay);
    if (verdict !== undefined) return range.refuse(verdict, transaction);
    const timestamp = hlc.now();
    const refusal = this.#refuseAt(timestamp, transaction);
    if (refusal !== undefined) return refusal;
    const { missing, laidAt } = this.#withoutLaid(writes, transaction.id);
    if (missing.length === 0) return { kind: "prewritten", timestamp: laidAt ?? timestamp };
    const blocked = range.blocked(transaction.id, missing);
    if (blocked !== undefined) return blocked;
    // Readers at or above the timestamp wait for the latch from here on.
    latch.evaluatedAt(timestamp);
    this.#promises.written(missing, timestamp);
    range.cleanUp.goAlong();
    const encode = (part: readonly CommitWrite[], place: CommandPlace): Uint8Array => {
      const isRun = part.length >= store.runWritesMin && knobs.clusterVersion >= 4;
      const kind = isRun ? "prewriteRun" : "prewrite";
      return writeTransactionCommand({ kind, ...place, transaction, timestamp, writes: part });
    };
    return this.#propose(partsOf(missing, knobs), encode, { term, timestamp });
  }

  #refuseAt(timestamp: Timestamp, { expiration }: TransactionMeta): RangeResponse | undefined {
    return isBefore(timestamp, expiration) ? this.#range.refusal(timestamp) : { kind: "finished" };
  }

  /** One command for each part. `term`: in which the writes were checked. */
  async #propose<Part>(
    parts: Iterable<Part>,
    encode: (part: Part, place: CommandPlace) => Uint8Array,
    { term, timestamp }: { readonly term: number; readonly timestamp: Timestamp },
  ): Promise<RangeResponse> {
    const range = this.#range;
    const { runtime, hlc } = range.node;
    const underWay: ReturnType<ServedRange["propose"]>[] = [];
    for (const part of parts) {
      if (underWay.length > 0) await runtime.clock.yield();
      // The checks are only valid under the lease of that time. Another leaseholder may have written since.
      if (range.replica.raft.term !== term || range.refusal(hlc.now()) !== undefined) {
        underWay.push(Promise.resolve(range.notLeaseholder()));
        break;
      }
      underWay.push(range.propose((place) => encode(part, place)));
    }
    const failures = await Promise.all(underWay);
    return failures.find((each) => each !== undefined) ?? { kind: "prewritten", timestamp };
  }

  /** A repeated request finds the intents of the first one, or some of them. They are older than now. */
  #withoutLaid(
    writes: readonly CommitWrite[],
    id: TransactionId,
  ): { readonly missing: readonly CommitWrite[]; readonly laidAt: Timestamp | undefined } {
    const { store } = this.#range.node;
    if (!hasIntentsAmong(store, writes)) return { missing: writes, laidAt: undefined };
    let laidAt: Timestamp | undefined;
    const missing = writes.filter(({ key }) => {
      const own = ownIntent(store, key, id);
      if (own === undefined) return true;
      if (laidAt === undefined || isBefore(laidAt, own.timestamp)) laidAt = own.timestamp;
      return false;
    });
    return { missing, laidAt };
  }
}

function listed(request: PrewriteRequest): ListedPrewrite {
  const { writes } = request;
  return { ...request, writes: writes instanceof EncodedWrites ? writes.list() : writes };
}

/** Divides the writes into parts of about the size of one log entry. */
function* partsOf(
  writes: readonly CommitWrite[],
  { proposalEntriesMax, proposalBytesMax }: ServingNode["knobs"],
): IterableIterator<readonly CommitWrite[]> {
  let from = 0;
  let bytes = 0;
  for (const [at, { key, value }] of writes.entries()) {
    bytes += key.length + (value?.length ?? 0);
    if (at + 1 - from < proposalEntriesMax && bytes < proposalBytesMax) continue;
    yield writes.slice(from, at + 1);
    from = at + 1;
    bytes = 0;
  }
  if (from < writes.length) yield writes.slice(from);
}
