import { InvariantViolation } from "#base/assert.ts";
import { keyAfter } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import { clip, containsSpan, isEmptySpan } from "#base/spans.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type {
  GetRequest,
  ScanRequest,
  SnapshotRead,
  TransactionId,
} from "#range/range-requests.ts";
import { rowCountOf, type LockedResponse, type SnapshotAnswer } from "#range/range-responses.ts";
import type { HlcClock } from "#range/hlc-clock.ts";
import { coveredSpan } from "#range/row-overlay.ts";
import type {
  BeginOptions,
  ReadOptions,
  ScanChunk,
  ScanOptions,
  ShortScanOptions,
  SpanPart,
  QuietSpan,
} from "./api.ts";
import { ClosedRanges } from "./closed-ranges.ts";
import { isConflict } from "./commit-errors.ts";
import type { CommitBasis, TransactionNode } from "./commit-plan.ts";
import { DistinctKeys } from "./distinct-keys.ts";
import { getFromRanges, getFromRangesNow, locationOfAll } from "./get-from-ranges.ts";
import { IgnoredTransactions } from "./ignored-transactions.ts";
import { firstOf, isMoved, partsInOrder } from "./over-ranges.ts";
import { columnsBeforeOwnWrites, rowsAmongOwnWrites, withOwnWrites } from "./own-writes.ts";
import { firstChunkWithRows, joinRest, withOwnRest } from "./scan-rest.ts";
import type { Moved, RangeAnswer, Router } from "./router.ts";
import type { RowGuess } from "./row-guesses.ts";
import type { SearchTime } from "./search-time.ts";
import { SnapshotChoice } from "./snapshot-choice.ts";
import { SnapshotTime } from "./snapshot-time.ts";
import type { WriteStack } from "./spill/write-stack.ts";
import { TransactionReads } from "./transaction-reads.ts";
import { WatchedSpans } from "./watched-spans.ts";

const scanBytesDefault = 256 * 1024;
/** A read that meets one uncertain value after another gives up in the end. */
const uncertaintyRestartsMax = 10;
/** A scan that has come to the end of so many ranges in a row counts as long, however few rows it wants. */
const passedRangesMax = 2;

interface ReadPlace {
  readonly location: RangeLocation;
  readonly key: Uint8Array;
  readonly options: ReadOptions | undefined;
}

const keepLayout = layoutKeeper();

/**
 * Reads for a transaction, or for its present statement, at one snapshot.
 *
 *   SnapshotTime          when it reads, and which later versions are uncertain
 *   SnapshotChoice        how it comes to that time, and moves on from it
 *   TransactionReads      what it has read, and so relies on
 *   IgnoredTransactions   whose intents it need not wait for
 *
 * - If a read meets an uncertain version, or a row was locked in a version above the snapshot, the snapshot
 *   moves up. This requires that everything read so far is unchanged there.
 * - Concurrent reads share the snapshot. While one moves it, the answers of the others wait, and are read
 *   again if it has changed.
 */
export class TransactionSnapshot {
  readonly choice: SnapshotChoice;
  readonly #node: TransactionNode;
  readonly #hlc: HlcClock;
  readonly #router: Router;
  readonly #options: BeginOptions;
  readonly #buffer: WriteStack;
  readonly #ownIntents: () => TransactionId | undefined;
  readonly #time: SnapshotTime;
  readonly #reads: TransactionReads;
  readonly #ignored = new IgnoredTransactions();
  readonly #closed: ClosedRanges;
  /** For the rest of a scan, how many ranges in a row have ended in their first chunk. */
  #passedRanges: WeakMap<Span, number> | undefined;
  /** Its first read, if that was a guess which no commit has proved right. */
  guessed: RowGuess | undefined;
  scannedRowCount = 0;
  readonly remoteReads = { count: 0, bytes: 0 };

  constructor(
    node: TransactionNode,
    options: BeginOptions,
    {
      searchTime,
      buffer,
      startTimestamp,
      ownIntents,
      label,
    }: {
      readonly searchTime: SearchTime;
      readonly buffer: WriteStack;
      readonly startTimestamp: Timestamp;
      /** The transaction's id once it has written ahead. */
      readonly ownIntents: () => TransactionId | undefined;
      /** What the transaction does, for those who look for conflicts. */
      readonly label: () => string;
    },
  ) {
    this.#node = node;
    this.#hlc = node.hlc;
    this.#router = node.router;
    this.#options = options;
    this.#buffer = buffer;
    this.#ownIntents = ownIntents;
    this.#closed = new ClosedRanges(node, options, searchTime);
    this.#reads = new TransactionReads(new WatchedSpans(node.promises, options.untracked), options);
    const { present } = node.hlc;
    this.#time = new SnapshotTime({
      beganAt: startTimestamp,
      present,
      owesFrom: options.firstAttempt?.statementTimestamp ?? present,
      asOf: options.asOf,
    });
    this.choice = new SnapshotChoice({
      node,
      options,
      searchTime,
      ownIntents,
      label,
      time: this.#time,
      reads: this.#reads,
      ignored: this.#ignored,
    });
    keepLayout(this);
  }

  /** Undefined until the first read. */
  get timestamp(): Timestamp | undefined {
    return this.#time.timestamp;
  }

  /** When the transaction began, or its present statement, by the wall clock. */
  get presentAtBegin(): Timestamp {
    return this.#time.presentAtBegin;
  }

  watch(span: Span, isUndoable = false): void {
    this.#reads.watch(span, this.#time.timestamp ?? this.#time.beganAt, isUndoable);
  }

  savepoint(): number {
    return this.#reads.savepoint();
  }

  rollbackTo(savepoint: number): void {
    this.#reads.rollbackTo(savepoint);
  }

  relyOn(promise: QuietSpan): void {
    this.#reads.watched.relyOn(promise);
  }

  /** The next statement has a snapshot of its own. */
  renew(): void {
    this.#reads.startStatement(this.#time.timestamp);
    this.#ignored.clear();
    this.#time.restart({ beganAt: this.#hlc.now(), present: this.#hlc.present });
  }

  discardReads(): void {
    this.#reads.forget();
  }

  uncheckReads(): void {
    this.#reads.uncheck();
  }

  copyFrom(spans: readonly Span[] | undefined): void {
    this.#reads.copyFrom(spans);
  }

  forgetOutdated(): void {
    this.#reads.forgetOutdated();
  }

  isPast(timestamp: Timestamp): boolean {
    return this.#time.isPast(timestamp);
  }

  /**
   * Makes visible what was locked: moves the snapshot there if it was written after that. False when what
   * the statement has read does not allow it; a transaction of a single snapshot fails then, unless it `mayStay`.
   */
  async see(
    location: RangeLocation,
    answer: Pick<LockedResponse, keyof SnapshotAnswer | "writtenAt">,
    mayStay = false,
  ): Promise<boolean> {
    try {
      if (this.choice.outlivesPromise(answer.timestamp))
        await this.choice.prolongPromise(answer.timestamp);
      const { timestamp } = this.#time;
      if (timestamp === undefined) {
        this.choice.adopt(location, answer);
        this.#closed.answered(location, answer);
      } else if (isBefore(timestamp, answer.writtenAt)) {
        await this.choice.movePast(answer.writtenAt, answer.timestamp);
      }
      return true;
    } catch (error) {
      const isStale = isConflict(error);
      if (isStale && this.#options.isolation === "readCommitted") return false;
      if (isStale && mayStay && this.#time.timestamp !== undefined) return true;
      throw error;
    }
  }

  /** Like `see`, where the snapshot need not move. False otherwise. */
  seeNow(
    location: RangeLocation,
    answer: Pick<LockedResponse, keyof SnapshotAnswer | "writtenAt">,
  ): boolean {
    const { timestamp } = this.#time;
    if (this.choice.moving !== undefined) return false;
    if (timestamp !== undefined) {
      return !isBefore(timestamp, answer.writtenAt) && !this.isPast(answer.timestamp);
    }
    if (this.choice.outlivesPromise(answer.timestamp)) return false;
    this.choice.adopt(location, answer);
    return true;
  }

  /** The values, if this node can read them at once. */
  getNow(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): readonly (Uint8Array | undefined)[] | undefined {
    if (this.choice.moving !== undefined) return undefined;
    const location = locationOfAll(keys, this.#router);
    const values =
      location === undefined
        ? this.timestamp && getFromRangesNow(keys, this.#router, this.#getNowIn.bind(this))
        : this.#getNowIn(location, keys);
    if (values !== undefined) this.#reads.addKeys(keys, options);
    return values;
  }

  #getNowIn(location: RangeLocation, keys: readonly Uint8Array[]) {
    const { timestamp } = this.#time;
    const answer = this.#closed.readNow(location, {
      kind: "get",
      keys,
      timestamp,
      uncertaintyLimit: this.#time.uncertaintyLimit(location.descriptor),
      mayShorten: true,
    });
    if (answer?.kind !== "values" || answer.values.length < keys.length) return undefined;
    if (this.choice.outlivesPromise(answer.timestamp)) return undefined;
    this.choice.adopt(location, answer);
    return answer.values;
  }

  /** See KvTransaction. Later reads find all that is above the snapshot uncertain, so only this one may be out of date. */
  guess(key: Uint8Array, notBefore: Timestamp): readonly [Uint8Array | undefined] | undefined {
    const isFirst = this.timestamp === undefined && this.guessed === undefined;
    if (!isFirst || this.choice.moving !== undefined || this.#reads.watched.hasPromise)
      return undefined;
    const guess = (this.guessed = this.#node.guesses.make(key, notBefore));
    if (guess === undefined) return undefined;
    this.#time.choose(guess.timestamp, undefined);
    this.#reads.addKeys([key]);
    // The other levels check only what is written.
    if ((this.#options.isolation ?? "serializable") !== "serializable")
      this.watch({ start: key, end: keyAfter(key) });
    return [guess.value];
  }

  endGuess(isCommitted: boolean): void {
    if (this.guessed !== undefined) this.#node.guesses.ended(this.guessed, isCommitted);
    if (isCommitted) this.guessed = undefined;
  }

  /** If this is the first read, it may start again at another snapshot, because nobody has seen this one. */
  async get(
    wanted: readonly Uint8Array[],
    options?: ReadOptions,
  ): Promise<readonly (Uint8Array | undefined)[]> {
    const distinct = new DistinctKeys(wanted);
    const isFirst = this.#time.timestamp === undefined && this.#reads.isEmpty;
    for (let restarts = 0; ; restarts++) {
      try {
        return distinct.spread(await this.#getAtSnapshot(distinct.keys, options));
      } catch (error) {
        const mayRestart = isFirst && restarts < uncertaintyRestartsMax;
        if (!mayRestart || !isConflict(error)) throw error;
        this.#time.forget();
        this.#reads.forget();
        this.#ignored.clear();
      }
    }
  }

  #getAtSnapshot(
    keys: readonly Uint8Array[],
    options: ReadOptions | undefined,
  ): Promise<readonly (Uint8Array | undefined)[]> {
    return getFromRanges(keys, options ?? {}, {
      router: this.#router,
      clock: this.#node.runtime.clock,
      signal: this.#options.signal,
      hasSnapshot: () => this.#time.timestamp !== undefined,
      read: (location, wanted) =>
        this.#read(
          { location, key: firstOf(wanted), options },
          (snapshot) => ({ kind: "get", keys: wanted, mayShorten: wanted.length > 1, ...snapshot }),
          (found) => {
            if (found.kind !== "values") return;
            this.#reads.addKeys(wanted.slice(0, found.values.length), options);
          },
        ),
    });
  }

  divide(span: Span): Promise<readonly SpanPart[]> {
    return partsInOrder(this.#router, span, this.#options.signal);
  }

  scan(span: Span, options: ScanOptions = {}): Promise<ScanChunk> {
    if (options.mayBeEmpty === true && !isEmptySpan(span)) return this.#scanChunk(span, options, 0);
    const pacing = { clock: this.#node.runtime.clock, options: this.#options };
    return firstChunkWithRows(span, pacing, (left, count) => this.#scanChunk(left, options, count));
  }

  /** The first chunk, if the span lies in one range, the transaction has not written there, and this node can read it at once. */
  scanNow(span: Span, options: ShortScanOptions): ScanChunk | undefined {
    const location = this.#router.find(span.start);
    if (location === undefined || this.choice.moving !== undefined || isEmptySpan(span))
      return undefined;
    if (!containsSpan(location.descriptor.span, span)) return undefined;
    if (this.#buffer.hasWithin(span)) return undefined;
    const { rowsMax = 0, reverse = false } = options;
    const startMs = this.#node.runtime.clock.monotonicMs();
    const found = this.#closed.readNow(location, {
      kind: "scan",
      span,
      rowsMax,
      bytesMax: scanBytesDefault,
      reverse,
      extractor: undefined,
      task: undefined,
      ...this.#snapshotFor(location),
    });
    if (found?.kind !== "rows" || this.choice.outlivesPromise(found.timestamp)) return undefined;
    this.#options.trace?.add("scan", startMs, found.rows.length);
    this.choice.adopt(location, found);
    this.#countChunk(found);
    const { rows, rest } = withOwnRest(found, span, reverse);
    this.#reads.addSpan(coveredSpan(span, rest, reverse), options);
    return { rows, rest: rest && joinRest(span, span, rest, reverse) };
  }

  #countChunk(chunk: ScanChunk): void {
    const { scans, clearing, runtime } = this.#node;
    scans.chunks++;
    this.scannedRowCount += rowCountOf(chunk);
    clearing.scanned(chunk, runtime.clock.monotonicMs());
  }

  /** The first chunk of the span, from the range where it begins, or ends when in reverse. */
  async #scanChunk(span: Span, options: ScanOptions, emptyChunks: number): Promise<ScanChunk> {
    const { reverse = false, rowsMax = 0, whole = span } = options;
    const location = await this.#locateEnd(span, reverse);
    const inRange = clip(span, location.descriptor.span);
    // Columns and tasks show nothing of what the transaction itself has written.
    const isUnwritten = !this.#buffer.hasWithin(inRange);
    const head = isUnwritten ? undefined : columnsBeforeOwnWrites(inRange, this.#buffer, options);
    const part = head?.span ?? inRange;
    const extractor = isUnwritten ? options.extractor : head?.extractor;
    const task = isUnwritten ? this.#taskFor(location, options) : undefined;
    let chunk: ScanChunk = { rows: [], rest: part };
    const passed = this.#passedRanges?.get(span) ?? 0;
    if ((options.isLong === true || passed >= passedRangesMax) && task === undefined)
      await this.#closed.closeForScan(location, this.timestamp, { span: whole, reverse });
    const answer = await this.#read(
      { location, key: part.start, options },
      (snapshot) => ({
        kind: "scan",
        span: part,
        rowsMax:
          isUnwritten || head !== undefined ? rowsMax : rowsAmongOwnWrites(rowsMax, emptyChunks),
        bytesMax: options.bytesMax ?? scanBytesDefault,
        reverse,
        extractor,
        task,
        ...snapshot,
      }),
      (found) => {
        if (found.kind !== "rows") return;
        this.#countChunk(found);
        chunk = withOwnWrites(found, part, this.#buffer, { reverse, rowsMax });
        chunk = withOwnRest(chunk, part, reverse);
        this.#reads.addSpan(coveredSpan(part, chunk.rest, reverse), options);
      },
    );
    if (isMoved(answer)) return { rows: [], rest: span };
    if (answer.kind !== "rows") throw unexpected(answer);
    const rest = joinRest(span, part, chunk.rest, reverse);
    if (rest !== undefined && chunk.rest === undefined && part === inRange)
      (this.#passedRanges ??= new WeakMap()).set(rest, passed + 1);
    return rest === chunk.rest ? chunk : { ...chunk, rest };
  }

  #taskFor(location: RangeLocation, { task }: ScanOptions): Uint8Array | undefined {
    const { coordinator, knobs } = this.#node;
    if (task === undefined || location.leaseholder === coordinator.nodeId) return undefined;
    if (this.#time.timestamp === undefined || knobs.clusterVersion < 7) return undefined;
    return task(this.#router.isFar(location));
  }

  async #locateEnd(span: Span, reverse: boolean): Promise<RangeLocation> {
    const { signal } = this.#options;
    if (!reverse) return this.#router.locate(span.start, signal);
    return this.#router.locateBefore(span.end, signal);
  }

  /**
   * Reads at the snapshot, and moves it if a version is uncertain. `accept` gets the answer in the same turn,
   * before the snapshot can move again.
   */
  async #read(
    { location, key, options }: ReadPlace,
    request: (snapshot: SnapshotRead) => GetRequest | ScanRequest,
    accept: (answer: RangeAnswer) => void,
  ): Promise<RangeAnswer | Moved> {
    const { signal, trace } = this.#options;
    const { clock } = this.#node.runtime;
    let startMs = trace === undefined ? 0 : clock.monotonicMs();
    /** Where all of it was read before, versions above the snapshot were written later and are not uncertain. */
    let isCertain = options?.isCertain === true;
    for (let restarts = 0; restarts <= uncertaintyRestartsMax;) {
      const room = this.#router.makeRoom();
      if (room !== undefined) await room;
      const { timestamp } = this.#time;
      const snapshot = this.#snapshotFor(location);
      const wanted = request(
        isCertain && timestamp !== undefined
          ? { ...snapshot, uncertaintyLimit: timestamp }
          : snapshot,
      );
      const now = this.#closed.readNow(location, wanted);
      const answer = now ?? (await this.#closed.ask(location, key, wanted));
      if (now === undefined && !this.#router.isHere(location)) {
        this.remoteReads.count++;
        this.remoteReads.bytes += valueBytesOf(answer);
      }
      const isRead = answer.kind === "values" || answer.kind === "rows";
      if (isRead && this.choice.outlivesPromise(answer.timestamp))
        await this.choice.prolongPromise(answer.timestamp);
      if (this.choice.moving !== undefined) await this.choice.moving;
      // Another read, of another range, has chosen or moved the snapshot meanwhile.
      if (this.#time.timestamp !== timestamp) {
        if (answer.kind === "rows") this.#node.scans.duplicateRows += rowCountOf(answer);
        continue;
      }
      switch (answer.kind) {
        case "uncertain":
          restarts++;
          if (this.#reads.holds(spansOf(wanted))) isCertain = true;
          else await this.choice.movePast(answer.timestamp);
          break;
        case "intents": {
          trace?.add(wanted.kind === "scan" ? "scan" : "read", startMs);
          startMs = clock.monotonicMs();
          // Without a snapshot yet, this becomes the snapshot if a transaction agrees to commit above it.
          const above = timestamp ?? this.#hlc.now();
          if (this.choice.outlivesPromise(above)) await this.choice.prolongPromise(above);
          await this.#node.resolver.resolveIntents(
            answer.intents,
            { kind: "reader", timestamp },
            {
              signal,
              within: wanted.kind === "scan" ? wanted.span : undefined,
              goesByOutcome: true,
              onIgnored: ({ id }) => {
                if (this.#time.timestamp === timestamp) this.#ignored.addPending(id);
              },
              pushAbove: {
                above,
                onPushed: ({ id }) => {
                  this.#ignoreLater(id, above, location);
                },
              },
            },
          );
          trace?.add("lock wait", startMs);
          startMs = clock.monotonicMs();
          break;
        }
        case "values":
        case "rows":
          if (answer.kind === "rows") trace?.add("scan", startMs, rowCountOf(answer));
          else trace?.add("read", startMs, answer.values.length);
          this.choice.adopt(location, answer);
          this.#closed.answered(location, answer);
          accept(answer);
          return answer;
        default:
          return answer;
      }
    }
    throw this.choice.conflict({ key, timestamp: this.#time.beganAt, other: "" });
  }

  /** Another read may have chosen or moved the snapshot beyond what was agreed. */
  #ignoreLater(id: TransactionId, above: Timestamp, location: RangeLocation): void {
    this.choice.adopt(location, { timestamp: above, isCertain: false });
    const { timestamp } = this.#time;
    if (timestamp !== undefined) this.#ignored.addLater(id, above, timestamp);
  }

  #snapshotFor({ descriptor }: RangeLocation): SnapshotRead {
    const { timestamp } = this.#time;
    const uncertaintyLimit = this.#time.uncertaintyLimit(descriptor);
    const ignored = this.#ignored.forRead(timestamp, this.#ownIntents());
    // A replica here may answer reads of the past, if its range is closed at that time.
    if (this.#options.asOf !== undefined) {
      return { timestamp, uncertaintyLimit, mayFollow: true, ...ignored };
    }
    return { timestamp, uncertaintyLimit, ...ignored };
  }

  trackKeys(keys: readonly Uint8Array[]): void {
    this.#reads.addKeys(keys);
  }

  /** See WatchedSpans. */
  renewPromise(): Promise<void> {
    return this.#reads.watched.renewPromise();
  }

  /** The reads that a serializable commit must validate. */
  readsToCheck(firstWritten: Uint8Array): CommitBasis {
    return this.#reads.forCommit(firstWritten, this.#time.timestamp);
  }

  /** What every other commit must validate: only what the transaction watches. */
  watchedToCheck(firstWritten: Uint8Array): Pick<CommitBasis, "expected" | "guard"> {
    return this.#reads.watchedForCommit(firstWritten, this.#time.timestamp);
  }
}

function spansOf(request: GetRequest | ScanRequest): readonly Span[] {
  if (request.kind === "scan") return [request.span];
  return request.keys.map((key) => ({ start: key, end: keyAfter(key) }));
}

function valueBytesOf(answer: RangeAnswer | Moved): number {
  let bytes = 0;
  if (answer.kind === "rows") for (const { value } of answer.rows) bytes += value.length;
  if (answer.kind === "values") for (const value of answer.values) bytes += value?.length ?? 0;
  return bytes;
}

function unexpected(answer: RangeAnswer): InvariantViolation {
  return new InvariantViolation(`a range answered ${answer.kind}`);
}
