import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { SpanList } from "#base/spans.ts";
import type { RowExtractor } from "#storage/block-columns.ts";
import type { TransactionId, TransactionMeta } from "#storage/intent.ts";
import { transactionTagBytes, type KeyWrite, type TransactionTag } from "#storage/write-batch.ts";
import type { ClosedPlace } from "./closed-place.ts";
import type { EncodedWrites } from "./encoded-writes.ts";
import type { LockOwner, LockStrength } from "./lock-owner.ts";
import type { PagedWrites } from "./paged-writes.ts";
import type { PendingCommit } from "./pending-commit.ts";

export { readTransactionMeta, transactionIdBytes, writeTransactionMeta } from "#storage/intent.ts";
export type { TransactionId, TransactionMeta } from "#storage/intent.ts";
export type {
  BlockBuilder,
  BlockColumn,
  RowBlock,
  RowExtractor,
  Splice,
} from "#storage/block-columns.ts";
export type { WrittenPart } from "#storage/written-keys.ts";

/** Length of a commit's tag. */
export const commitTagBytes = transactionTagBytes;

/**
 * Every request lies within one range, and the leaseholder evaluates it.
 *
 * A transaction whose writes and reads lie in one range is a single `commit`. Across ranges it is
 *
 *   prewrite (each range) ─→ refresh what was read ─→ end (at the anchor) ─→ resolve (each) ─→ forget
 *
 * A small one lays no intents in the anchor's range. A `commit` there that `decides` takes the place of refresh and end.
 *
 * A request that finds one of its intents in between asks the anchor with `push` and then resolves the
 * intent.
 *
 * A bulk insert lays intents long before its end. The intent on its anchor key represents the transaction: it
 * cannot commit below that intent's timestamp, nor after its expiration. `renew` extends the expiration. A
 * reader that would have to wait may push the timestamp above its own snapshot.
 */
export type RangeRequest =
  | GetRequest
  | ScanRequest
  | RefreshRequest
  | CommitRequest
  | FillRequest
  | CloseRequest
  | ChangesRequest
  | PrewriteRequest
  | RenewRequest
  | EndRequest
  | ResolveRequest
  | ForgetRequest
  | PushRequest
  | PromiseRequest
  | WithholdRequest
  | LockRequest
  | UnlockRequest;

export interface SnapshotRead {
  /** Undefined: the leaseholder reads at its clock, and nothing can be uncertain. */
  readonly timestamp: Timestamp | undefined;
  /** Versions in (timestamp, uncertaintyLimit] may be older than the reader in real time. */
  readonly uncertaintyLimit: Timestamp;
  /**
   * Transactions that this read has already found undecided. It ignores their intents above `timestamp`,
   * because they were not acknowledged before it began. It must still wait for intents at or below
   * `timestamp`.
   */
  readonly ignoring?: readonly TransactionId[];
  /**
   * Transactions that can only commit above `timestamp`, and the reader's own one. The read ignores their
   * intents.
   */
  readonly later?: readonly TransactionId[];
  /**
   * Allows a replica without the lease to answer, if its range is closed at the timestamp. Only for the
   * replica on the requesting node: the flag is not sent to others.
   */
  readonly mayFollow?: boolean;
  /** With `mayFollow`: how the leaseholder has closed the range for this reader. */
  readonly closed?: ClosedPlace | undefined;
}

export interface GetRequest extends SnapshotRead {
  readonly kind: "get";
  readonly keys: readonly Uint8Array[];
  /**
   * With `mayFollow`, for one key and without a timestamp: the replica answers with the newest version that it has, and the latest
   * time at which that is sure to be the key's. Not sent to others either.
   */
  readonly isGuess?: boolean;
  /**
   * The caller can continue where a shortened answer stopped. Without this flag, it would take values left
   * out for missing keys.
   */
  readonly mayShorten?: boolean;
}

export interface ScanRequest extends SnapshotRead {
  readonly kind: "scan";
  readonly span: Span;
  /** 0: as many as fit in bytesMax. */
  readonly rowsMax: number;
  /** Soft; at least one row is returned. */
  readonly bytesMax: number;
  readonly reverse: boolean;
  /**
   * Allows an answer in columns, with as many rows as a block has. Only for the replica on the requesting node: it is
   * not sent to others. Not in reverse.
   */
  readonly extractor?: RowExtractor | undefined;
  /**
   * What the leaseholder may do with the rows, in place of sending them: see kv/scan-tasks.ts. Only with a timestamp, not in
   * reverse, and from cluster version 7 on.
   */
  readonly task?: Uint8Array | undefined;
}

/**
 * Asks the leaseholder to write nothing more at or below the timestamp. Answered with `closed`: a replica that has
 * applied the log up to that position can serve reads at the timestamp. It then also has every version that was
 * acknowledged before the request, however far above the timestamp.
 */
export interface CloseRequest {
  readonly kind: "close";
  readonly span: Span;
  readonly timestamp: Timestamp;
}

/**
 * Checks that the spans have not changed in (from, to]. After that, nothing is written into them at or below
 * `to`. Answered with `refreshed`, `conflict`, or `intents`: writes of others at or below `to` that may still
 * be committed.
 */
export interface RefreshRequest {
  readonly kind: "refresh";
  readonly spans: readonly Span[];
  readonly from: Timestamp;
  readonly to: Timestamp;
  /** The transaction's own intents do not count as changes. */
  readonly transactionId: TransactionId | undefined;
  /** Describes the transaction, for operators who look at conflicts. */
  readonly label: string;
  /** Transactions that can only commit above `to`. */
  readonly later?: readonly TransactionId[];
  /** Each span is one key, they are in order, and only its removal is a change. */
  readonly onlyRemovals: boolean;
}

/** Lists keys that were written in (from, to], and perhaps some that were only later. Answered with `changes` or `intents`. */
export interface ChangesRequest extends Pick<RefreshRequest, "from" | "to"> {
  readonly kind: "changes";
  readonly span: Span;
  /** As in RefreshRequest. */
  readonly later: readonly TransactionId[];
}

export interface CommitWrite extends KeyWrite {
  /** The commit fails with `keyExists` when the key has a live value. */
  readonly mustBeAbsent: boolean;
  /** The commit fails with `conflict` when the key was written after this; absent: after its readTimestamp. */
  readonly since?: Timestamp | undefined;
}

/**
 * A condition of a commit, besides the reads at its readTimestamp: nothing in the spans has changed after
 * `since`.
 */
export interface Expectation extends SpanList {
  readonly since: Timestamp;
  /** Each span is one key, and only its removal is a change. */
  readonly onlyRemovals: boolean;
}

/** A lock that was granted by this time, in Unix milliseconds. One from later has been lost in between, and taken anew. */
export interface HeldLock {
  readonly key: Uint8Array;
  readonly sinceMs: number;
}

/** A whole transaction in one range: validated, written in one log entry, answered when applied. */
export interface CommitRequest {
  readonly kind: "commit";
  /** Written with every version of this commit, so that a repeated commit recognises its own work. */
  readonly tag: TransactionTag;
  /** The coordinator's clock when it began to commit. No version of this commit is older. */
  readonly startTimestamp: Timestamp;
  /** Undefined for a transaction that read nothing. */
  readonly readTimestamp: Timestamp | undefined;
  /** Everything that was read at readTimestamp. Sorted, without overlaps. */
  readonly readSpans: readonly Span[];
  readonly expected: readonly Expectation[];
  /** In key order; a key occurs once; not empty. */
  readonly writes: readonly CommitWrite[];
  /** Not evaluated after this: the coordinator has given up by then. */
  readonly deadline: Timestamp;
  /** An earlier request of this commit may have been carried out, here or elsewhere. */
  readonly isRepeated: boolean;
  /** Application and statement, at most 200 characters. Shown to transactions that conflict with this one. */
  readonly label: string;
  /**
   * If the commit would get a later timestamp, it is answered with `tooLate` instead. That answer is not
   * remembered, so the commit may be sent again.
   */
  readonly notAfter: Timestamp | undefined;
  /**
   * Takes the place of `notAfter`, and is asked in the turn in which the commit gets its timestamp. It does not travel to other
   * nodes, so whoever relies on it sets a `notAfter` that has passed.
   */
  readonly mayCommitAt?: ((timestamp: Timestamp) => boolean) | undefined;
  /** It is `tooLate` unless these precede it. They do not travel either, so this goes with `mayCommitAt`. */
  readonly dependencies?: readonly PendingCommit[] | undefined;
  /** All writes, of which `writes` has only their samples. */
  readonly paged?: PagedWrites | undefined;
  /** From cluster version 20 on. It is `tooLate` unless the transaction still holds these locks on this node. */
  readonly held?: readonly HeldLock[] | undefined;
  /** From cluster version 21 on. A conflict only says that its node's replica was behind, so none is counted or shown. */
  readonly restsOnGuess?: true | undefined;
  /** From cluster version 11 on. The first of the writes is the anchor key, and all intents are below `startTimestamp`. */
  readonly decides?: Decision | undefined;
}

/**
 * Makes a commit the end of a transaction that has intents in other ranges: its log entry also writes the record. It is `tooLate` from
 * the expiration on, and under a lease that began after its `startTimestamp`.
 */
export interface Decision {
  readonly transactionId: TransactionId;
  readonly expiration: Timestamp;
  /** As in EndRequest. */
  readonly writtenSpans: readonly Span[];
}

/**
 * Writes what follows from other data, such as entries of an index from their rows, each key unless it has a version
 * after `since`. See ServingFills.
 *
 * - `committed`: every key is as it should be.
 * - `keyExists`: nothing was written. A key that must be absent has another value.
 * - `tooLate`, `intents`, `blocked`: as for a commit.
 */
export interface FillRequest {
  readonly kind: "fill";
  readonly tag: TransactionTag;
  /** The time of the data that the writes follow from. */
  readonly since: Timestamp;
  /** In key order; a key occurs once; not empty. None is in the catalog. A few come as a list from another node. */
  readonly writes: EncodedWrites | readonly CommitWrite[];
  /** Nothing is written after this time. */
  readonly notAfter: Timestamp;
  /** As in CommitRequest. */
  readonly label: string;
}

/**
 * The first step of a commit across ranges. It checks the writes as `commit` does, and leaves an intent on
 * each key. Later readers and writers meet the intents; nothing is decided yet.
 *
 * - `prewritten`: every key has its intent. The transaction must commit at or above the timestamp.
 * - `finished`: the transaction is over, or too old to commit. Nothing was written; abort it.
 * - `keyExists`, `conflict`: it cannot commit. Resolve the intents that earlier requests may have left.
 * - `intents`: intents of others are in the way.
 *
 * A repeated request is safe: keys that already have the intent keep it. A bulk insert sends several
 * requests, each with its own expiration. If a key already has an intent with another expiration, the same
 * key was inserted twice, and the answer is `keyExists`.
 */
export interface PrewriteRequest {
  readonly kind: "prewrite";
  readonly transaction: TransactionMeta;
  /** Undefined for a transaction that read nothing. */
  readonly readTimestamp: Timestamp | undefined;
  readonly writes: PrewriteWrites;
  /** Not evaluated after this: the coordinator has given up by then. */
  readonly deadline: Timestamp;
  readonly isRepeated: boolean;
}

/** In key order; a key occurs once; not empty. Encoded ones remove no key. */
export type PrewriteWrites = readonly CommitWrite[] | EncodedWrites;

/**
 * Sets the anchor's expiration to the one in `transaction`: a later one for a bulk insert, or one that has passed to end a transaction
 * early. Answers `prewritten` when that is replicated, `finished` if the transaction is over.
 */
export interface RenewRequest {
  readonly kind: "renew";
  readonly transaction: TransactionMeta;
}

/**
 * Decides the transaction: writes the record that turns all its intents into versions at `commitTimestamp`.
 * Sent to the range of the anchor key after all checks have passed.
 *
 * - `ended`: committed for ever, by this or an earlier request.
 * - `expired`: not committed, and it never will be.
 * - `prewritten`: not yet. Readers have pushed the transaction, so it must commit at or above this timestamp,
 *   and may ask again. From now on it cannot be pushed.
 */
export interface EndRequest {
  readonly kind: "end";
  readonly transaction: TransactionMeta;
  readonly commitTimestamp: Timestamp;
  /** Where its intents are, so that a leaseholder can clean up if the coordinator cannot. */
  readonly writtenSpans: readonly Span[];
  /** Not evaluated after this: the coordinator has given up by then. */
  readonly deadline: Timestamp;
}

export type TransactionOutcome =
  | { readonly kind: "committed"; readonly timestamp: Timestamp }
  | { readonly kind: "aborted" };

export type TransactionState =
  | TransactionOutcome
  | { readonly kind: "pending" }
  /** Undecided, but it can only commit above the asking reader's snapshot. */
  | { readonly kind: "later" };

/**
 * Turns the transaction's intents in the spans into versions, or drops them. Answers `resolved` when that is
 * replicated, with the remaining spans if there were very many. Keys without such intents do not change.
 *
 * Without spans, the request only tells the range the outcome, so that reads need not wait for the clean-up;
 * the answer is `finished`. Nodes of an earlier version answer `resolved`, and their reads do wait.
 */
export interface ResolveRequest {
  readonly kind: "resolve";
  readonly transactionId: TransactionId;
  readonly outcome: TransactionOutcome;
  readonly spans: readonly Span[];
  /** A statement waits for this, so it does not give way to scans. From cluster version 7 on. */
  readonly isAwaited?: boolean;
}

/** Removes the record after all intents are resolved. Answers `forgotten`, even if there was no record. */
export interface ForgetRequest {
  readonly kind: "forget";
  readonly transactionId: TransactionId;
  readonly anchorKey: Uint8Array;
}

/**
 * Asks what became of a transaction whose intent is in the way. Sent to the range of its anchor key.
 *
 * - `committed`: resolve its intents at the timestamp.
 * - `aborted`: it can never commit; remove its intents.
 * - `pending`: it was not decided within `waitMs`.
 * - `later`: it is a bulk insert, still undecided, and will not commit at or below `above`.
 */
export interface PushRequest {
  readonly kind: "push";
  readonly transaction: TransactionMeta;
  /** How long the request may wait at the anchor for a decision. 0: not at all. */
  readonly waitMs: number;
  /** The snapshot of a reader that wants to ignore the transaction instead of waiting longer. */
  readonly above?: Timestamp | undefined;
}

/**
 * Asks for a promise that nothing in the span will be written at or below `until`. What was read from the
 * span after its last change then need not be read again until that time. Only for spans of the catalog's
 * keyspace.
 *
 * Answers `promised` with the granted `until`, at most promiseMsMax ahead, and `changedAt`, the latest
 * version in the span. Answers `intents` if there are some in the span, and `tooLate` if a writer waits to change it.
 */
export interface PromiseRequest {
  readonly kind: "promise";
  readonly span: Span;
  readonly until: Timestamp;
}

/** Asks that no promise is given for the span until its next change, for some seconds at most. Answers `withheld` when all have run out. */
export interface WithholdRequest {
  readonly kind: "withhold";
  readonly span: Span;
}

/**
 * Keeps others from writing or locking the keys until the transaction ends, and reads their present values.
 *
 * - `locked`: it has all keys, except skipped ones. Some may have been locked before.
 * - `blocked`: another transaction still held one of the keys after `waitMs`. Keys before that one are
 *   locked, and the request keeps its place in the queue for lockPlaceMs.
 * - `intents`: the keys are locked, but can be read only after these intents are resolved.
 *
 * The leaseholder keeps locks in memory and may lose them; see LockTable.
 */
export interface LockRequest {
  readonly kind: "lock";
  readonly owner: LockOwner;
  /** In key order, unless there is a `pick`; at most lockKeysMax. */
  readonly keys: readonly Uint8Array[];
  readonly strength: LockStrength;
  /** How many savepoints the transaction has set so far. */
  readonly savepoints: number;
  /**
   * `fail` answers `blocked` at once, for intents as well as for locks. So does `skip` for a locked table, with the key of that lock.
   * `look` locks and reads nothing: its answer only has the keys that others hold, as skipped ones.
   *
   * `grace` is for tables, since cluster version 19: see table-grace.ts. It reads nothing. The answer is `blocked`, with the
   * writers to wait for, and with the key at which it has stopped, if there is one.
   *
   * `reclaim` asks whether the owner still has these locks, since cluster version 20. It reads nothing, and skips the first key if any is lost. While
   * the leaseholder waits for reclaims it grants a lost advisory lock again, and its answer is not certain. Other requests for those are then `blocked` by nobody.
   */
  readonly conflict: "wait" | "fail" | "skip" | "look" | "grace" | "reclaim";
  /** Only with `reclaim`, for rows: the `sinceMs` of each key, as in HeldLock. */
  readonly sinceMs?: readonly number[] | undefined;
  /** Only with `grace`. */
  readonly grace?: LockGrace | undefined;
  /** Only with `look`, and since cluster version 18. */
  readonly pick?: LockPick | undefined;
  readonly waitMs: number;
  /**
   * Transactions that were in the way and are over according to their own nodes. Their locks are released.
   */
  readonly ended: readonly TransactionId[];
  /** As in GetRequest. All keys are locked; the caller asks again for the values that were left out. */
  readonly mayShorten?: boolean;
  /**
   * For one key: the lock and the value may be had from a commit that is still pending, if the key has a value with and without it.
   * This does not travel to other nodes.
   */
  readonly takesPending?: boolean | undefined;
  /** The owner has locked the table, so keys that nobody else has locked need no lock of their own. This does not travel either. */
  readonly isUnderTableLock?: boolean | undefined;
  /** The owner has read the keys at this time, so values that are no newer may be left out. Nor does this travel. */
  readonly knownAt?: Timestamp | undefined;
}

/**
 * Makes a look lock the first free keys, in the order of the request. Between a look and a lock, workers that are nearer to the
 * leaseholder would take them each time.
 */
export interface LockPick {
  /** The look ends when it has locked so many. With 0 it locks none, and goes through all keys. */
  readonly count: number;
  /**
   * Keys that were written after this time, or are being written, are skipped too. The answer has this time as `writtenAt` if a request
   * with `wait` would find nothing in the way of the locked keys, nor anything newer. Otherwise it has zero, as always from earlier releases.
   */
  readonly unchangedSince: Timestamp | undefined;
}

export interface LockGrace {
  /** Writers that other ranges have named, and those that they wait for. They may go on here, too. */
  readonly admitted: readonly TransactionId[];
  /** The owner is about to commit a change of the tables that fails their writers, and those who check foreign keys to them. */
  readonly failsAll: boolean;
}

/** How long a request keeps its place in the queue after it was told to ask again. */
export const lockPlaceMs = 1_000;

/** A table lock waits for each open writer of the table until that has been one for so long. New writers wait meanwhile. */
export const tableGraceMs = 2_000;

/** A leaseholder that may lack advisory locks leaves their holders so long to reclaim them. */
export const reclaimMs = 2_500;

export const lockKeysMax = 1_000;

/**
 * Releases the transaction's locks in this range, because it is over or rolled back to a savepoint. Answered
 * with `unlocked`.
 */
export interface UnlockRequest {
  readonly kind: "unlock";
  readonly transactionId: TransactionId;
  /** Where the transaction asked for locks. Only used to find the ranges. */
  readonly spans: readonly Span[];
  /**
   * Releases only locks taken after this many savepoints; 0 for all. A lock that was strengthened since then
   * keeps its new strength.
   */
  readonly savepoints: number;
}

/** How far ahead of the clock a promise may reach, at most. */
export const promiseMsMax = 400;

/** Such a scan comes from another node, and is meant for the leaseholder, which has the columns of its rows at hand. */
export function hasTask(request: RangeRequest): boolean {
  return request.kind === "scan" && request.task !== undefined;
}
