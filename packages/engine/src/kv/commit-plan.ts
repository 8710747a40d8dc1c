import { keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { ClearingPace } from "#range/clearing-pace.ts";
import type { FinishedTransactions } from "#range/finished-transactions.ts";
import type { HlcClock } from "#range/hlc-clock.ts";
import type { Span } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { CommitWrite, Expectation, HeldLock, TransactionId } from "#range/range-requests.ts";
import type { LockStrength } from "#range/lock-owner.ts";
import type { LockTable } from "#range/lock-table.ts";
import type { PagedWrites } from "#range/paged-writes.ts";
import type { Coordinator } from "#range/transaction-id.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { StatementTrace } from "./api.ts";
import type { ClockPoll } from "./clock-poll.ts";
import type { FurtherReads } from "./further-reads.ts";
import type { IntentResolver } from "./intent-resolver.ts";
import type { CommitFence } from "./lock-options.ts";
import type { LockWaits } from "./lock-waits.ts";
import type { Router } from "./router.ts";
import type { RowGuesses } from "./row-guesses.ts";
import type { OwnPast } from "./own-past.ts";
import type { QuietSpans } from "./quiet-spans.ts";
import type { Targets } from "./targets.ts";
import type { WritePace } from "./write-pace.ts";

/** What transactions need of their node. */
export interface TransactionNode {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly router: Router;
  readonly resolver: IntentResolver;
  readonly promises: QuietSpans;
  readonly past: OwnPast;
  readonly furtherReads: FurtherReads;
  readonly guesses: RowGuesses;
  /** Counters of scans: chunks that were used, and rows that were dropped and read again. */
  readonly scans: { chunks: number; duplicateRows: number };
  /** Learns of scans, to which clearing intents gives way. */
  readonly clearing: ClearingPace;
  /** What became of transactions, for the replicas on this node. */
  readonly finished: Pick<FinishedTransactions, "finished">;
  /** The row locks of the ranges that this node serves. */
  readonly locks: Pick<LockTable, "has" | "waitsAt">;
  readonly targets: Targets;
  readonly pace: WritePace;
  readonly clockPoll: ClockPoll;
  readonly knobs: Pick<
    KnobValues,
    | "writePipelineDepth"
    | "writeBatchEntriesMax"
    | "writeBatchBytesMax"
    | "proposalEntriesMax"
    | "proposalBytesMax"
    | "bulkIngestEnabled"
    | "bulkBatchEntriesMax"
    | "bulkBatchBytesMax"
    | "bulkPipelineDepth"
    | "clusterVersion"
  >;
  readonly lockWaits: LockWaits;
  /** This node in its present life. */
  readonly coordinator: Coordinator;
  /** Called when a transaction was refused for its size. */
  readonly tooLarge: () => void;
}

/**
 * Spans in other ranges that are known not to change until a given time. A commit above `until` validates
 * them like other reads; an earlier one need not.
 */
export interface CommitGuard {
  readonly until: Timestamp;
  readonly spans: readonly Span[];
}

/** What must be unchanged for a commit to succeed. */
export type CommitBasis = Pick<
  CommitPlan,
  "readTimestamp" | "readSpans" | "expected" | "guard" | "checkedAhead"
>;

/** Everything that a commit needs to know about its transaction. */
export interface CommitPlan {
  readonly id: TransactionId;
  /** When the commit began. No version of it is older. */
  readonly startTimestamp: Timestamp;
  /** Start of the first attempt. It gives the transaction its age. */
  readonly firstTimestamp: Timestamp;
  /** Undefined if the transaction read nothing, or if its reads are not validated. */
  readonly readTimestamp: Timestamp | undefined;
  /** Sorted, without overlaps. */
  readonly readSpans: readonly Span[];
  readonly expected: readonly Expectation[];
  /** Further expectations, which hold if nothing has changed in the spans `around` them. Only a commit that has written ahead takes these. */
  readonly checkedAhead?: {
    readonly around: Expectation;
    readonly expected: readonly Expectation[];
  };
  /** In key order. Empty only if everything was written ahead. */
  readonly writes: readonly CommitWrite[];
  /** As in CommitRequest. Only a commit in one range takes these. */
  readonly paged?: PagedWrites;
  readonly label: string;
  readonly guard: CommitGuard | undefined;
  /** Locks that must still stand; see ExplicitLocks. Undefined: none. */
  readonly held: readonly HeldLock[] | undefined;
  /** 40001 unless these of them do. */
  readonly requireHeld: (held: readonly HeldLock[]) => Promise<void> | undefined;
  /** As in CommitRequest. */
  readonly restsOnGuess?: true | undefined;
  /** No way commits at a timestamp beyond it. */
  readonly fence: CommitFence | undefined;
  /** The same checks, with a promise that has just begun, where one can be had. */
  readonly renewBasis: () => Promise<CommitBasis>;
  readonly signal: AbortSignal | undefined;
  readonly trace: StatementTrace | undefined;
  /**
   * Called when others have locked keys of this commit: waits until the transaction has locked them itself.
   */
  readonly lock: (keys: readonly Uint8Array[], strength: LockStrength) => Promise<void>;
}

/** Another transaction has changed, or is about to change, something that this one relies on. */
export interface Conflict {
  readonly kind: "conflict";
  readonly key: Uint8Array;
  /** Time of the other write; undefined while it is undecided. */
  readonly timestamp: Timestamp | undefined;
  /** The other transaction's label; "" if unknown. */
  readonly other: string;
}

/**
 * Locks the keys that the transaction could not write, with the strength that the writes need, or waits for
 * their table.
 */
export async function lockBlocked(
  { writes, lock }: CommitPlan,
  keys: readonly Uint8Array[],
): Promise<void> {
  const wanted = new Set(keys.map(keyString));
  const blocked = writes.filter(({ key }) => wanted.has(keyString(key)));
  const removes = blocked.some(({ value }) => value === undefined);
  const strength = removes ? "update" : "noKeyUpdate";
  await lock(keys, blocked.length === 0 ? "keyShare" : strength);
}

/** The outcome of a commit. All other problems are thrown. */
export type CommitResult =
  | { readonly kind: "committed"; readonly timestamp: Timestamp }
  | { readonly kind: "keyExists"; readonly key: Uint8Array }
  | Conflict
  /** It took so long that it was considered abandoned. */
  | { readonly kind: "expired" };
