import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { EncodedWrites } from "#range/encoded-writes.ts";
import type { LockStrength } from "#range/lock-owner.ts";
import type { RowBlock, RowExtractor, WrittenPart } from "#range/range-requests.ts";
import type { TaskOutcome } from "#range/range-responses.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import type {
  GraceOptions,
  LockedKeys,
  LockOptions,
  LookOptions,
  NewestValue,
  TableLockOptions,
  LockStanding,
  CommitFence,
} from "./lock-options.ts";

export { rowCountOf } from "#range/range-responses.ts";
export type { WrittenPart } from "#range/range-requests.ts";
export type { EncodedWrites } from "#range/encoded-writes.ts";
export type { LockStrength } from "#range/lock-owner.ts";
export type {
  BlockBuilder,
  BlockColumn,
  RowBlock,
  RowExtractor,
  Splice,
} from "#range/range-requests.ts";
export type { TaskOutcome } from "#range/range-responses.ts";

/**
 * The key-value client that SQL uses: transactions over one ordered keyspace. It hides where the ranges are,
 * who holds their leases, and failures on the way.
 */
export interface KvClient {
  /** Begins a transaction. Its snapshot is taken at its first read, or now if requested. */
  begin(options?: BeginOptions): KvTransaction;
  /**
   * Returns a promise that the span will not change for a while, if there is one that this transaction may
   * use. Also returns undefined if the span is in the same range as the key, because reading both costs one
   * request.
   */
  promiseOn(span: Span, besides: Uint8Array, transaction: KvTransaction): QuietSpan | undefined;
  /** This node has come upon a change of the span. While many follow each other, it asks for no promises, which they would wait for. */
  sawChange(span: Span): void;
  /**
   * Resolves when the promises about the span have run out, so that a change which follows at once need not wait for them. It only saves
   * time, and may have no effect. From cluster version 14 on.
   */
  withholdPromises(span: Span, signal: AbortSignal): Promise<void>;
  /**
   * Undefined while this node hears a majority of the key's range, or if it cannot serve that range by itself at any time. Otherwise
   * the newest time at which its own replicas serve all ranges that have lost their majority.
   */
  newestWithoutMajority(key: Uint8Array): Timestamp | undefined;
  /** How long a large write may be on its way between nodes. Smaller writes would save none of that. */
  readonly writeTravelMs: number;
  /** This node's hybrid clock, for timestamps that clients may pass on. */
  now(): Timestamp;
  /**
   * Writes what follows from data as it was at `since`, outside of any transaction: each key unless somebody has written
   * it after that. So it is only for keys that everybody has kept up to date since then. Calls may overlap and be
   * repeated.
   */
  fill(writes: EncodedWrites, options: FillOptions): Promise<FillOutcome>;
  /**
   * The first keys of the span that were written in a stretch of time, and perhaps some that were only later. Nothing is written
   * among them at or below its end any more. From cluster version 12 on.
   */
  writtenKeys(span: Span, options: WrittenKeysOptions): Promise<WrittenPart>;
  /** From now on, this node does the tasks that come with scans of other nodes. */
  takeScanTasks(open: OpenScanTask): void;
  /** From now on, commits wait for each other only while this holds; see GroupCommit. It answers for the time since its last call. */
  groupCommitsWhile(wasMostlyWriting: () => boolean): void;
}

/**
 * What a leaseholder does with the rows of a scan, in place of sending them. It only saves work: where one of these gives
 * up, the scan's node gets the rows themselves.
 */
export interface ScanTask {
  readonly extractor: RowExtractor;
  /** Takes the next rows. `full`: the outcome is large enough for one answer. */
  add(chunk: ScanChunk): Promise<"more" | "full" | "givenUp">;
  /** The outcome; undefined: it gives up. */
  finish(): Uint8Array | undefined;
}

/** From what `ScanOptions.task` gave on another node. Undefined: this one cannot do it. */
export type OpenScanTask = (task: Uint8Array, signal: AbortSignal) => ScanTask | undefined;

/** In key order; a key occurs once. */
export interface FilledEntry extends KeyValue {
  /** The key may have no other value. */
  readonly isUnique: boolean;
}

/** Without a value, the key is removed. */
export interface Overwrite {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

export interface WrittenKeysOptions {
  /** What was written at this time is left out. */
  readonly from: Timestamp;
  readonly to: Timestamp;
  readonly signal: AbortSignal;
}

export interface FillOptions {
  readonly since: Timestamp;
  /** Nothing is written at a time when the span has changed after `at`. */
  readonly unchanged: { readonly span: Span; readonly at: Timestamp };
  /** As in BeginOptions. */
  readonly label: string;
  readonly signal: AbortSignal;
}

export type FillOutcome =
  /** Every key is as it should be. */
  | { readonly kind: "filled" }
  /** The key of a unique entry has another value. Some of the other entries may have been written. */
  | { readonly kind: "keyExists"; readonly key: Uint8Array }
  /** The span has changed. Some entries may have been written before that. */
  | { readonly kind: "changed" };

/**
 * What other transactions may change in this one's view.
 *
 * - `serializable`: nothing. Everything read is validated at the commit.
 * - `repeatableRead`: all statements see one snapshot. Only written or locked keys are checked.
 * - `readCommitted`: each statement sees what was committed when it began. Written or locked keys have their
 *   newest value, and keep it until the end.
 */
export type Isolation = "serializable" | "repeatableRead" | "readCommitted";

/**
 * Records the time that a session's current statement spends in each stage. Calls that are answered without
 * waiting are not recorded.
 */
export interface StatementTrace {
  /** Identifies the statement on all nodes and in their logs. */
  readonly execution: string;
  /** Records a finished stage that began at `startMs`, by the monotonic clock. */
  add(stage: TransactionStage, startMs: number, rows?: number): void;
}

export type TransactionStage = "read" | "scan" | "lock wait" | "commit";

/** How long work behaves towards the other clients of its node. With `rests`, it takes about a third of the time. */
export type GiveWay = "no" | "smallSteps" | "rests";

export interface BeginOptions {
  /** Trace of the session that the transaction belongs to. */
  readonly trace?: StatementTrace;
  /** Where writes wait that are too many for memory; see `KvTransaction.makeRoom`. */
  readonly spill?: SpillSpace | undefined;
  /** What they may take in memory. It is read when it is needed. */
  readonly writeMemoryBytesMax?: number;
  /** Asked for each part of a very large commit. Absent: no. */
  giveWay?(): GiveWay;
  /** Waits for the rest after a large commit, which is no work of this node. It does not reject. */
  waitAside?(rest: Promise<void>): Promise<void>;
  /** Absent: serializable. */
  readonly isolation?: Isolation;
  /** The session on this node, shown with its locks; absent if there is none. */
  readonly processId?: number;
  /**
   * Describes the transaction to others that conflict with it. Evaluated at the commit. At most 200
   * characters, without data.
   */
  readonly label?: string | (() => string);
  /** Refuses put and remove with 25006. */
  readonly readOnly?: boolean;
  /**
   * Reads at this snapshot in the past. Such a transaction can only read. It has no conflicts and no
   * uncertain versions, because everything that it sees was decided long ago.
   */
  readonly asOf?: Timestamp | undefined;
  /**
   * The first attempt, if this transaction is a retry. The transaction takes its age from there, so that it
   * wins against younger ones in the end. It must see only what was acknowledged before that time.
   */
  readonly firstAttempt?: AttemptStart | undefined;
  /**
   * Ends every wait of the transaction; the caller gets its reason, a SqlError. Read again for each request,
   * so a getter may return another signal with which the transaction continues.
   */
  readonly signal?: AbortSignal;
  /**
   * Reads inside this span are not validated at the commit. For the catalog: a transaction reads all of it
   * and then watches only the descriptors that it used.
   */
  readonly untracked?: Span;
  /**
   * Asked when a change inside `untracked` keeps the snapshot from moving to this time. It moves if the answer has
   * spans: those that the transaction would misread there. To read or watch them is 40001 until `forgetOutdated`, and so is to
   * have done so.
   */
  outdatedAt?(timestamp: Timestamp): Promise<readonly Span[] | undefined>;
  /**
   * Describes a key at the beginning of a sentence, for the DETAIL of conflicts. Without it, the key's bytes
   * are shown.
   */
  describeKey?(key: Uint8Array): string;
}

export type AttemptStart = Pick<KvTransaction, "startTimestamp" | "statementTimestamp">;

/** The span did not change after `changedAt`, and will not change up to `until`. */
export interface QuietSpan {
  readonly span: Span;
  readonly changedAt: Timestamp;
  readonly until: Timestamp;
}

export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface ReadOptions {
  /**
   * The commit does not mind when what was read has changed since: for who looks for some rows that can be locked,
   * whichever these are. The locked ones are checked all the same.
   */
  readonly isUnchecked?: boolean;
  /** Of keys: nothing rests on this read, not even a move of the snapshot. The caller locks them next, or reads them again. */
  readonly isTentative?: boolean;
  /**
   * No version above the snapshot is uncertain here: whoever writes these keys also writes one that the transaction has read, and
   * that read would have met it. Or the caller only estimates, and would rather miss the latest commits than get 40001.
   */
  readonly isCertain?: boolean;
  /** Of keys: where values are long, the answer ends after a few megabytes of them. It has those of the first keys, one at least. */
  readonly mayShorten?: boolean;
  /** Of keys: it matters only whether they exist, so values may come without their bytes. */
  readonly onlyExistence?: boolean;
  /** Of keys: once the answer has some megabytes, further long values come as `someValue`, without their bytes. */
  readonly mayWithhold?: boolean;
}

export interface ScanOptions extends ReadOptions {
  /** At most this many rows; 0 or absent: as many as one chunk holds. */
  readonly rowsMax?: number;
  /** Soft bound on the bytes of one answer; at least one row is returned. Default 1 MiB. */
  readonly bytesMax?: number;
  readonly reverse?: boolean;
  /** The scan ends after one request, even if that has met only deleted rows. */
  readonly mayBeEmpty?: boolean;
  /**
   * It goes on with a scan that will read much more. If the range is led elsewhere, a replica on this node may answer,
   * once it has caught up.
   */
  readonly isLong?: boolean;
  /** All that a long scan will read, if it asks for that in parts. */
  readonly whole?: Span;
  /** The caller would rather have columns than rows. Where they cannot be had, it gets rows all the same. */
  readonly extractor?: RowExtractor;
  /**
   * The caller would rather have the outcome of a task, where another node leads the range. It is called only then, and may
   * say that there is none. The caller may get rows all the same.
   */
  readonly task?: ((isFar: SpanPart["isFar"]) => Uint8Array | undefined) | undefined;
}

/** Of a search in an index, which mostly ends with its first chunk. */
export type ShortScanOptions = Pick<ScanOptions, "rowsMax" | "reverse" | "isUnchecked">;

/** The part of a span that lies in one range, as far as this node knows. */
export interface SpanPart {
  readonly span: Span;
  /** This node has no replica of it, so each chunk takes a request to another. */
  readonly isFar: boolean;
  /** Another node holds its lease. */
  readonly isLedElsewhere: boolean;
}

export interface ScanChunk {
  readonly rows: readonly KeyValue[];
  /** The rows in columns; `rows` is empty then. */
  readonly block?: RowBlock;
  /** The rows behind those of `block`; see `RowExtractor.followingMax`. */
  readonly following?: readonly RowBlock[] | undefined;
  /** What the scan's task has made of the rows; `rows` is empty then. */
  readonly outcome?: TaskOutcome;
  /** The rest of the span, for the next scan; undefined when the scan is complete. */
  readonly rest: Span | undefined;
}

/**
 * One transaction; see Isolation for what it is protected from.
 *
 *   begin ── reads at readTimestamp, overlaid with own writes ── commit | rollback
 *
 * - Writes stay in this object until the commit. No other transaction can see them or wait for them.
 * - Reads see the snapshot at readTimestamp and this transaction's own writes.
 * - Under `serializable`, the spans of all reads are remembered and validated at the commit, unless nothing
 *   was written. At the other levels, the commit checks written and locked keys.
 * - After commit, rollback or an error from commit, the transaction is finished and cannot be used.
 *
 * Errors: 40001 if another transaction interfered (DETAIL names the key); 40003 if the outcome of the commit
 * is unknown. `commit` returns existing keys as a value, which SQL reports as 23505.
 */
export interface KvTransaction {
  /** Random 16 bytes, hex; names the transaction in details and logs. */
  readonly id: string;
  /** When the transaction began, by this node's clock. */
  readonly startTimestamp: Timestamp;
  /**
   * When the transaction began or, under `readCommitted`, its current statement. Uses the wall clock if that
   * is ahead.
   */
  readonly statementTimestamp: Timestamp;
  /** Undefined until the first read. */
  readonly readTimestamp: Timestamp | undefined;
  readonly isFinished: boolean;
  /** Keys written so far. A very large transaction may count one several times. */
  readonly writeCount: number;
  /** Bytes of the keys and values that wait in memory. */
  readonly writeBytes: number;
  /** About how many keys it has locked. */
  readonly lockCount: number;
  readonly scannedRowCount: number;
  /** The reads that other nodes have answered, and the bytes of their values. */
  readonly remoteReads: { readonly count: number; readonly bytes: number };

  get(key: Uint8Array): Promise<Uint8Array | undefined>;
  /** Values in the order of the keys. One request per range. */
  getMany(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): Promise<readonly (Uint8Array | undefined)[]>;
  /**
   * Like getMany, but only if this node can answer without waiting: it holds the lease, and no commit is in
   * the way. Otherwise returns undefined and has no effect; use getMany then.
   */
  getManyNow(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): readonly (Uint8Array | undefined)[] | undefined;
  /**
   * In place of a first read that would go to another node: what the replica here has for the key, which may be out of date. The snapshot
   * is then in the past, though not before `notBefore`. Undefined, without any effect, if there is no guess to be had.
   *
   * The commit gets 40001 unless the guess was right and something is written. Until then, nothing that follows from it may be shown,
   * not even an error.
   */
  guess(key: Uint8Array, notBefore: Timestamp): readonly [Uint8Array | undefined] | undefined;
  /** False again once it has committed. */
  readonly hasGuessed: boolean;
  scan(span: Span, options?: ScanOptions): Promise<ScanChunk>;
  /** Is to `scan` what getManyNow is to getMany. Its chunk may be without rows although there is a rest. */
  scanNow(span: Span, options: ShortScanOptions): ScanChunk | undefined;
  /**
   * Announces scans of all these spans. If they are in several ranges, the transaction chooses a snapshot
   * that need not move because of concurrent writes. Once rows have been returned, it could not move any
   * more.
   */
  expectScans(spans: readonly Span[]): Promise<void> | undefined;
  /**
   * Announces reads anywhere, before the first ones. For a round trip, the snapshot then need not move because clocks differ, unless
   * several nodes are silent. Undefined: there is nothing to wait for.
   */
  endUncertainty(): Promise<void> | undefined;
  /** What is read in these spans from now on is of one snapshot, but no commit checks it. The next call forgets it. */
  copyFrom(spans: readonly Span[] | undefined): void;
  /** The span in parts that can be scanned at the same time, in the order of their keys. It reads nothing. */
  divide(span: Span): Promise<readonly SpanPart[]>;

  put(key: Uint8Array, value: Uint8Array): void;
  remove(key: Uint8Array): void;
  /**
   * Writes a key that must not exist when the transaction commits. This saves a read: `commit` reports a
   * violation as `keyExists`. The transaction must not have written the key before.
   */
  insert(key: Uint8Array, value: Uint8Array): void;
  /**
   * Whether the transaction itself has written a value (true) or deleted the key (false); undefined if
   * neither.
   */
  ownWrite(key: Uint8Array): boolean | undefined;
  /** Whether it has written any key of the span. */
  hasWritten(span: Span): boolean;

  /**
   * Moves its writes to a temporary file if they take more than `writeMemoryBytesMax`, and says whether it has. Nothing may be
   * written meanwhile. It reads them and rolls them back as before. 53100 or 53400 once it has files and there is no room for more.
   */
  makeRoom(): Promise<boolean> | undefined;
  /** Undefined if it may keep nothing in files. */
  openSpool(): WriteSpool | undefined;

  /**
   * Makes the commit fail with 40001 if anything in the span has changed since the snapshot. For data that
   * comes from a cache instead of a read, such as a table descriptor. `isUndoable`: `rollbackTo` an earlier savepoint ends it, unless the
   * transaction is serializable.
   */
  watch(span: Span, options?: { readonly isUndoable: boolean }): void;

  /**
   * Makes the commit fail with 40001 if one of these keys, which were read with `isUnchecked`, has been removed since
   * the snapshot. The same as a `keyShare` lock with `onlyExistence`, for who need not make others wait.
   */
  keep(keys: readonly Uint8Array[]): void;

  /**
   * Writes inside the span take the place of whatever others have written there since the snapshot, without a check. For
   * keys that follow from others that are checked, as the entries of an index follow from their rows.
   */
  overrule(span: Span): void;

  /**
   * The commit need not make the writes inside these spans, which no other transaction will ever read. Reads still see them. Call it
   * at most once, when no savepoint is returned to any more.
   */
  leaveOut(spans: readonly Span[]): void;

  /**
   * Uses the promise instead of reading its span. The snapshot must lie within the promise; beyond its end,
   * the span is validated.
   */
  relyOn(promise: QuietSpan): void;

  /**
   * Locks keys, whether or not they exist, until the transaction ends. They may already be locked by it.
   *
   * Errors: 55P03 according to `conflict` and `timeoutMs`; 40P01 in a deadlock, with the cycle in its DETAIL;
   * 40001 if a key was written after the snapshot and the snapshot cannot move.
   */
  lock(keys: readonly Uint8Array[], options: LockOptions): Promise<LockedKeys>;
  /**
   * Like `lock`, but only if this node holds the lease or has lately got the same lock, nobody is in the way, and the snapshot can
   * stay. Otherwise returns undefined, perhaps with the key locked; use `lock` then.
   */
  lockNow(key: Uint8Array, options: Omit<LockOptions, "timeoutMs">): LockedKeys | undefined;
  /** Waits for the commits from which locks have taken values, see `takesPending`. 40001 if one of them is lost. */
  settle(): Promise<void> | undefined;
  /** Whether some transaction has locked the key, as far as this node knows without asking. */
  isContended(key: Uint8Array): boolean;
  /**
   * The places of keys that a lock with these options would skip, among up to 1,000. It may leave out any of them, as it does all
   * before cluster version 17. Where it can, it locks the first `count` of the others; call `lock` for those all the same, which mostly takes no request.
   */
  findHeld(keys: readonly Uint8Array[], options: LookOptions): Promise<ReadonlySet<number>>;

  /**
   * Whether the advisory lock that it has got still stands. A new leaseholder grants it again for `reclaimMs`. It searches for one until
   * the signal ends it, and may run beside other calls. Below cluster version 20 it always says `held`.
   */
  confirmLock(key: Uint8Array, strength: LockStrength, signal: AbortSignal): Promise<LockStanding>;

  /**
   * Locks one key and reads its newest value, whatever the snapshot, which stays. A first write of the key after this conflicts
   * only with later ones. Errors as for `lock`; who has written ahead waits only shortly, and then gets 40001.
   */
  lockNewest(key: Uint8Array, timeoutMs: number): Promise<NewestValue>;

  /**
   * Makes others wait that want to write or lock keys of the table, until this transaction ends. It begins with
   * `letWritersFinish`; the locks that others have after that do not matter. From then on, the transaction sees everything written to the table, unless it `mayStay`. Errors
   * as for `lock`. Several transactions may have `tableShare` of a table at once.
   * `noKeyUpdate` only makes those wait that want to lock the table, too.
   *
   * Returns false if earlier reads are out of date, see `isStale`.
   */
  lockTable(tableId: number, options: TableLockOptions): Promise<boolean>;

  /**
   * Gives the transactions that have locked rows of these tables a short time to end, and keeps new writers out until this one has
   * ended. It only spares the former an error: it may overlook some, and does nothing for a table that another transaction has
   * locked, or below cluster version 19. The snapshot stays.
   */
  letWritersFinish(tableIds: readonly number[], options: GraceOptions): Promise<void>;

  /**
   * Moves the snapshot to the present, so that it shows what this node has written outside of the transaction. 40001 if
   * something that was read has changed by now.
   */
  catchUp(): Promise<void>;

  /** Later writes belong to another statement, as conflicts report it. */
  nameNextWriter(): void;

  /**
   * Under `readCommitted`, later reads see everything committed by now; otherwise this has no effect. Data
   * from watched spans must be read again, and watched or covered by a promise again. If a statement's reads
   * fail with 40001, it may be undone and run again after this call, like a stale one.
   */
  beginStatement(): void;

  /** The same at any level, for a transaction that has written nothing and shown nobody what it has read. Its locks stay. */
  forgetReads(): void;
  /** Nobody has seen what was read so far, so nothing has to check it. The snapshot stays. Without effect once there are writes. */
  discardReads(): void;
  /**
   * Only the caller's later transactions rely on what is written in these spans. If this one writes nowhere else, it takes its place in
   * the serial order at its snapshot, as one that only reads, and its commit checks no reads. Call it last before the commit.
   */
  keepPrivate(spans: readonly Span[]): void;

  /** The caller reads the untracked keys again before it relies on them; see `BeginOptions.outdatedAt`. */
  forgetOutdated(): void;

  /**
   * Sends these writes, which remove nothing, to their ranges as intents; or those that the transaction has inside the span, and
   * frees their memory. A group costs least where no other keys lie between its own. Calls may overlap, in any order. From then on:
   *
   * - The transaction no longer sees these writes.
   * - It must not write their keys again: `insert`, `put` and `remove` all lead to `keyExists`.
   * - `rollbackTo` only works for savepoints taken later.
   * - It must not wait for locks, because others may be waiting for it.
   *
   * Errors as for `commit`, also about earlier calls. After an error or `keyExists`, the transaction can only
   * be rolled back.
   */
  writeAhead(what: Span | readonly EncodedWrites[]): Promise<WrittenAhead>;

  /**
   * Marks this point. `rollbackTo` drops all later writes, and releases locks that were taken or strengthened
   * later. Others may get them a moment afterwards.
   */
  savepoint(): KvSavepoint;
  /** False if it has stopped after dropping `writesMax` writes. It must then be called again before anything else. */
  rollbackTo(savepoint: KvSavepoint, writesMax?: number): boolean;
  /** Gives up all later savepoints, or all, and with them the values that only those could bring back. */
  releaseAfter(savepoint: KvSavepoint | undefined): void;

  /** Resolves when the writes are durable on a quorum and visible. Errors include those of the fence. */
  commit(fence?: CommitFence): Promise<CommitOutcome>;
  rollback(): void;
}

/** Lets others have their turn in long work, and throws to end it. Undefined: there is nothing to wait for. */
export type Pace = () => Promise<void> | undefined;

/**
 * Takes the writes to tables of a large statement, which its transaction is not to see before the statement ends. It copies their
 * bytes, and keeps no object for any. It ends with the transaction.
 */
export interface WriteSpool extends Pick<KvTransaction, "put" | "remove" | "insert"> {
  /** It has as many writes in memory as it should, however small they are. */
  readonly isFull: boolean;
  /** The last write of the key. */
  find(key: Uint8Array): { readonly value: Uint8Array | undefined } | undefined;
  /** Moves all that it has in memory to a file. False: there is no room, and they stay. Errors as for `makeRoom`. */
  spill(pace: Pace): Promise<boolean>;
  /** Makes them the transaction's latest writes. */
  publish(pace: Pace): Promise<void>;
  /** Drops them, unless they are published. */
  discard(): void;
}

export type WrittenAhead =
  | { readonly kind: "laid" }
  /** A key given to `insert` has a live value, or was written ahead before. */
  | { readonly kind: "keyExists"; readonly key: Uint8Array };

/** A point in a transaction. Only that transaction can interpret it. */
export interface KvSavepoint {
  readonly writes: number;
  readonly locks: number;
  readonly watches: number;
}

export type CommitOutcome =
  | { readonly kind: "committed"; readonly timestamp: Timestamp }
  /** Nothing was written: a key given to `insert` has a live value. */
  | { readonly kind: "keyExists"; readonly key: Uint8Array };
