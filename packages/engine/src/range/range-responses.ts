import type { Timestamp } from "#base/hlc.ts";
import type { NodeId, Span } from "#base/ids.ts";
import type { RowBlock } from "#storage/block-columns.ts";
import type { TransactionId, TransactionMeta } from "#storage/intent.ts";
import type { WrittenPart } from "#storage/written-keys.ts";
import type { ClosedPlace } from "./closed-place.ts";
import type { LeasePosition } from "./closed-timestamp-frames.ts";
import type { LockOwner } from "./lock-owner.ts";
import type { PendingCommit } from "./pending-commit.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";
import type { TransactionOutcome, TransactionState } from "./range-requests.ts";

/** An answer that shows the range at one time. */
export interface SnapshotAnswer {
  readonly timestamp: Timestamp;
  /**
   * The leaseholder chose the timestamp, and no acknowledged write in its range is above it. False
   * while the range has intents that are not gathered, because their transactions may have committed above its clock.
   */
  readonly isCertain: boolean;
  /** Lets the replica on the asking node answer further reads at the timestamp. */
  readonly closed?: ClosedPlace;
}

export interface FoundRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface GetResponse extends SnapshotAnswer {
  readonly kind: "values";
  /** In the order of the keys. A shortened answer has only the first ones, but at least one. */
  readonly values: readonly (Uint8Array | undefined)[];
}

export interface ScanResponse extends SnapshotAnswer {
  readonly kind: "rows";
  readonly rows: readonly FoundRow[];
  /** The rows in columns; `rows` is empty then. */
  readonly block?: RowBlock;
  /** The rows behind those of `block`; see `RowExtractor.followingMax`. */
  readonly following?: readonly RowBlock[] | undefined;
  /** What the request's task has made of the rows; `rows` is empty then. */
  readonly outcome?: TaskOutcome;
  readonly rest: Span | undefined;
}

export interface TaskOutcome {
  /** Of the rows that were read for it. */
  readonly rowCount: number;
  readonly bytes: Uint8Array;
}

export interface ClosedResponse {
  readonly kind: "closed";
  /** Undefined: a write at or below the timestamp is still under way. */
  readonly position: LeasePosition | undefined;
  /** What became of transactions that still have intents in the range, as far as the leaseholder knows. */
  readonly finished: readonly FinishedTransaction[];
}

export interface FinishedTransaction {
  readonly id: TransactionId;
  readonly outcome: TransactionOutcome;
}

export function rowCountOf(
  answer: Pick<ScanResponse, "rows" | "block" | "following" | "outcome">,
): number {
  const count = answer.block?.rowCount ?? answer.outcome?.rowCount ?? answer.rows.length;
  return answer.following?.reduce((sum, { rowCount }) => sum + rowCount, count) ?? count;
}

export interface FoundIntent {
  readonly key: Uint8Array;
  readonly transaction: TransactionMeta;
  readonly timestamp: Timestamp;
}

export interface IntentsResponse {
  readonly kind: "intents";
  /** In key order, not empty; at most intentsMax, and there may be more. */
  readonly intents: readonly FoundIntent[];
}

/** See LockRequest. */
export interface LockedResponse extends SnapshotAnswer {
  readonly kind: "locked";
  /** As in GetResponse; undefined for skipped keys. */
  readonly values: readonly (Uint8Array | undefined)[];
  /** When the values were read. No newer ones appear until the lock is released or lost. */
  readonly timestamp: Timestamp;
  /** Timestamp of the latest write to any of the keys, including deletions; zero if there was none. */
  readonly writtenAt: Timestamp;
  /**
   * Positions of keys that others have locked or are about to write. Only when the request asked to skip
   * them.
   */
  readonly skipped: readonly number[];
  /** The commit whose value this is, if the request `takesPending`. */
  readonly pending?: PendingCommit | undefined;
}

/** Another transaction has locked keys of this request. Nothing was written. */
export interface BlockedResponse {
  readonly kind: "blocked";
  /** Not empty; there may be more. */
  readonly keys: readonly Uint8Array[];
  /** Those that block the first key, as `LockTable.blockersOf` names them. May be empty if they have just ended. */
  readonly blockers: readonly LockOwner[];
}

/** Most intents that one answer names. */
export const intentsMax = 64;

/** Apart from answers, a response is the reason why nothing was done, except `unknown`. */
export type RangeResponse =
  | GetResponse
  | ScanResponse
  | { readonly kind: "refreshed" }
  | ({ readonly kind: "changes" } & WrittenPart)
  | ClosedResponse
  | { readonly kind: "committed"; readonly timestamp: Timestamp }
  | { readonly kind: "keyExists"; readonly key: Uint8Array }
  /** Another transaction wrote the key after the snapshot. `other` is its label, "" if unknown. */
  | {
      readonly kind: "conflict";
      readonly key: Uint8Array;
      readonly timestamp: Timestamp;
      readonly other: string;
    }
  /**
   * Undecided writes of others are in the way: push their transactions, resolve the intents, and try again.
   */
  | IntentsResponse
  | LockedResponse
  | BlockedResponse
  | { readonly kind: "unlocked" }
  /** The commit would get this timestamp or a later one, which is above its `notAfter`. */
  | { readonly kind: "tooLate"; readonly timestamp: Timestamp }
  /** The snapshot is too old: versions below the threshold may have been removed. */
  | { readonly kind: "tooOld"; readonly threshold: Timestamp }
  | { readonly kind: "prewritten"; readonly timestamp: Timestamp }
  | { readonly kind: "finished" }
  | { readonly kind: "ended" }
  | { readonly kind: "expired" }
  | { readonly kind: "resolved"; readonly rest: readonly Span[] }
  | { readonly kind: "forgotten" }
  | { readonly kind: "withheld" }
  | { readonly kind: "pushed"; readonly state: TransactionState }
  | { readonly kind: "promised"; readonly changedAt: Timestamp; readonly until: Timestamp }
  /** There is a version that may be older than the reader in real time: read again at this timestamp. */
  | { readonly kind: "uncertain"; readonly timestamp: Timestamp }
  | RangeRefusal
  /** The command was proposed, and this replica cannot find out what became of it. */
  | { readonly kind: "unknown" };

/** The request does not lie within this range. Lists all ranges of this node that overlap it. */
export interface RangeMismatch {
  readonly kind: "rangeMismatch";
  readonly descriptors: readonly RangeDescriptor[];
}

/** Nothing was done. Another node, or a later attempt, may succeed. */
export type RangeRefusal =
  | {
      readonly kind: "notLeaseholder";
      /** 0 if not known. */
      readonly leaseholder: NodeId;
      readonly descriptor: RangeDescriptor | undefined;
    }
  | RangeMismatch
  /** This node has no replica of the range. */
  | { readonly kind: "noReplica" }
  | { readonly kind: "busy"; readonly reason: "proposals" | "deadline" | "closing" | "clock" }
  | RangeOutage;

/** According to this replica, the range has made no progress for a long time. */
export interface RangeOutage {
  readonly kind: "unavailable";
  /** By the replica's wall clock. */
  readonly sinceMs: number;
  /** Nodes with a replica of the range that do not answer. */
  readonly silentNodes: readonly NodeId[];
}
