import { containsKey, containsSpan } from "#base/spans.ts";
import type { LeasePosition } from "./closed-timestamp-frames.ts";
import { compareBytes, keyAfter } from "#base/bytes.ts";
import { addMs, isBefore, type Timestamp } from "#base/hlc.ts";
import type { NodeId, Span } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { RaftNode } from "#raft/raft-node.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { Store } from "#storage/store.ts";
import type { WriteBatch } from "#storage/write-batch.ts";
import type { CommitWrite } from "./range-requests.ts";
import type { RangeOutage, RangeRefusal, RangeResponse } from "./range-responses.ts";
import { ClearingPace } from "./clearing-pace.ts";
import type { CommandPlace } from "./command.ts";
import { ConflictHistory } from "./conflict-history.ts";
import type { Verdict } from "./evaluate.ts";
import { FinishedTransactions } from "./finished-transactions.ts";
import { GatheredCleanUp } from "./gathered-clean-up.ts";
import { clockOffsetMsMax, type HlcClock } from "./hlc-clock.ts";
import { Latches } from "./latches.ts";
import type { Lease } from "./lease.ts";
import { LockTable } from "./lock-table.ts";
import type { Proposals } from "./proposals.ts";
import type { PagedWrites } from "./paged-writes.ts";
import { propose } from "./propose.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";
import { RecentCommits } from "./recent-commits.ts";
import type { StoreLiveness } from "./store-liveness.ts";
import { ExpiringMap } from "./expiring-map.ts";
import { labelOfWriter } from "./writer-labels.ts";

/** What the code that serves requests needs from its replica. */
export interface ServedReplica {
  readonly rangeId: number;
  readonly raft: RaftNode;
  readonly proposals: Proposals;
  readonly descriptor: RangeDescriptor | undefined;
  readonly lease: Lease | undefined;
  /** No reads are allowed below this time. */
  readonly gcThreshold: Timestamp;
  readonly leaderNode: NodeId;
  readonly isClosed: boolean;
  /** Set while the range makes no progress. */
  readonly outage: RangeOutage | undefined;
  /** Reads at or below this time need no lease. */
  readonly closedTimestamp: Timestamp;
  readonly appliedPosition: LeasePosition;
  hasApplied(position: LeasePosition): boolean;
  /**
   * The log position after which nothing is written at or below the time. Undefined if this replica does not
   * hold the lease, or has such a write under way.
   */
  placeToClose(timestamp: Timestamp): LeasePosition | undefined;
  /** Whether this replica holds the lease, and no other replica can begin to serve at or before this time. */
  holdsLeaseUntil(timestamp: Timestamp): boolean;
  /** Grows with each call, and begins with one in each term. */
  nextLeaseAppliedIndex(): number;
  /** Call it after a proposal. */
  schedule(): void;
  /** Call it when a counter has changed, which may be long after the request came. */
  noteUse(): void;
  /** Descriptors of this node's ranges that overlap the spans. */
  descriptorsWithin(spans: readonly Span[]): readonly RangeDescriptor[];
}

export interface ServingNode {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly store: Store;
  readonly memory: ServingMemory;
  readonly knobs: Pick<KnobValues, "proposalEntriesMax" | "proposalBytesMax" | "clusterVersion">;
  readonly liveness: Pick<StoreLiveness, "isLive" | "fateOf" | "fullPeers">;
}

/**
 * What a node remembers of recent transactions, over all its ranges. So a range that was split or merged
 * still finds what it knew before.
 */
export class ServingMemory {
  readonly recent = new RecentCommits();
  readonly finished = new FinishedTransactions();
  /** Sums over all ranges since the node started, including those that have left. */
  readonly figures: ServedFigures = { ...nothingServed };
  readonly locks = new LockTable();
  /**
   * Bulk inserts whose anchor is here. Readers may push those that are open. Once a commit was delayed by a
   * reader, no further reader may push it. Losing this entry is safe: it costs a wait or a retry.
   */
  readonly ahead = new ExpiringMap<"open" | "ending">(1_024);
  /** Of all ranges together: a large load is spread over several, and clearing one slows down the scan of another. */
  readonly clearing = new ClearingPace();

  /** Call it periodically, at an interval above the longest deadline of a commit. */
  turn(): void {
    this.recent.turn();
    this.finished.turn();
    this.ahead.turn();
    this.locks.turn();
  }
}

type ProposalFailure = RangeRefusal | { readonly kind: "unknown" };

/** Counters since the replica was created. */
export interface ServedFigures {
  reads: number;
  /** Reads that were served without the lease. */
  followerReads: number;
  writes: number;
  /** Keys written or deleted by the commits. */
  rowsWritten: number;
  /** Commits and prewrites that were refused because others had changed what they read or write. */
  conflicts: number;
}

export const nothingServed: Readonly<ServedFigures> = {
  reads: 0,
  followerReads: 0,
  writes: 0,
  rowsWritten: 0,
  conflicts: 0,
};

/**
 * Shared by the classes that serve requests: the replica, the latches, and the memory of recent transactions.
 *
 * What happens to a request when the lease moves:
 *
 * - A read is answered in the same turn in which it is checked, so the lease cannot move in between.
 * - A request that has waited (for a latch, a promise, or the decision of a transaction) calls `refusal`
 *   again before it continues.
 * - A proposed command takes effect under the lease that it names, or not at all. The proposer learns which,
 *   or that nobody can tell (`unknown`). There is no await between evaluation and proposal; where there is
 *   one, the term is compared.
 * - A new leaseholder has applied all commands of earlier ones, and its clock is ahead of everything that
 *   they served. So it cannot contradict their answers that needed no command (reads, refreshes, pushes).
 */
export class ServedRange {
  readonly node: ServingNode;
  readonly replica: ServedReplica;
  readonly figures: Readonly<ServedFigures>;
  readonly #figures: ServedFigures = { ...nothingServed };
  readonly latches = new Latches();
  readonly cleanUp: GatheredCleanUp = new GatheredCleanUp(this);
  readonly recent: RecentCommits;
  readonly finished: FinishedTransactions;
  readonly locks: LockTable;
  readonly conflicts: ConflictHistory;

  constructor(node: ServingNode, replica: ServedReplica) {
    this.node = node;
    this.replica = replica;
    this.recent = node.memory.recent;
    this.finished = node.memory.finished;
    this.locks = node.memory.locks;
    this.conflicts = new ConflictHistory(node.runtime.clock);
    this.figures = this.#figures;
  }

  count(figure: keyof ServedFigures, amount = 1): void {
    this.#figures[figure] += amount;
    this.node.memory.figures[figure] += amount;
    this.replica.noteUse();
  }

  /** Returns undefined if this replica may serve up to the timestamp now. */
  refusal(upTo: Timestamp): RangeRefusal | undefined {
    if (this.replica.isClosed) return { kind: "busy", reason: "closing" };
    return this.replica.holdsLeaseUntil(upTo) ? undefined : this.notLeaseholder();
  }

  /**
   * Returns undefined if this replica has the present data: no other replica can have served yet, by any
   * clock of the cluster.
   */
  refusalAtPresent(): RangeRefusal | undefined {
    return this.refusal(addMs(this.node.hlc.present, clockOffsetMsMax));
  }

  /** Says where to go instead, if this replica knows, or that the range makes no progress. */
  notLeaseholder(): RangeRefusal {
    const { raft, leaderNode, descriptor, outage } = this.replica;
    if (outage !== undefined) return outage;
    const leaseholder = raft.role === "leader" ? 0 : leaderNode;
    return { kind: "notLeaseholder", leaseholder, descriptor };
  }

  /** Lists all descriptors of this node that overlap the request. */
  mismatch(spans: readonly Span[]): RangeRefusal {
    return { kind: "rangeMismatch", descriptors: this.replica.descriptorsWithin(spans) };
  }

  /** Returns an error if versions that a reader of the past needs may have been removed. */
  tooOld(timestamp: Timestamp): RangeResponse | undefined {
    const { gcThreshold } = this.replica;
    if (!isBefore(timestamp, gcThreshold)) return undefined;
    return { kind: "tooOld", threshold: gcThreshold };
  }

  holdsKey(key: Uint8Array): boolean {
    const span = this.replica.descriptor?.span;
    return span !== undefined && containsKey(span, key);
  }

  holdsSpan(inner: Span): boolean {
    const span = this.replica.descriptor?.span;
    return span !== undefined && containsSpan(span, inner);
  }

  /** False if the range certainly has no intents that could be committed above this node's clock. */
  get hasIntents(): boolean {
    const { store } = this.node;
    const span = this.replica.descriptor?.span;
    if (span === undefined || store.intentCount === 0) return false;
    return this.cleanUp.hasIntentsBesides(span) ?? store.mayHaveIntents(span);
  }

  /** Returns an answer if others have locked keys of a writer; undefined if it may write. */
  blocked(
    id: Uint8Array,
    writes: readonly CommitWrite[],
    paged?: PagedWrites,
  ): RangeResponse | undefined {
    if (this.locks.count === 0) return undefined;
    const keys = this.locks.blockedWrites(id, writes, paged);
    return keys.length === 0 ? undefined : { kind: "blocked", keys, blockers: [] };
  }

  /** Releases the locks of a finished transaction, or those taken after so many savepoints. */
  unlock(id: Uint8Array, within?: Span, savepoints = 0): void {
    if (this.locks.count === 0) return;
    if (savepoints === 0) this.locks.noteChanges(id, this.node.hlc);
    this.locks.release(id, this.node.runtime.clock.wallMs(), within, savepoints);
  }

  /** Counts and records a conflict. The answer names the winner. */
  conflict(
    { key, timestamp }: { readonly key: Uint8Array; readonly timestamp: Timestamp },
    kind: "read" | "write",
    loser: { readonly id: Uint8Array | undefined; readonly label: string },
  ): RangeResponse {
    this.count("conflicts");
    const tag = this.node.store.newest(key)?.tag;
    const label = tag === undefined ? "" : this.recent.labelOf(tag);
    this.conflicts.add({ kind, key, loser, winner: { id: tag, label } });
    const other = labelOfWriter(label, key);
    return { kind: "conflict", key, timestamp, other };
  }

  /** The answer to a writer that may not write. */
  refuse(
    verdict: Verdict,
    loser: { readonly id: Uint8Array; readonly label: string },
  ): RangeResponse {
    const { conflicts } = this;
    switch (verdict.kind) {
      case "conflict":
        return this.conflict(verdict, verdict.after, loser);
      case "keyExists": {
        // No log entry would reveal that another leaseholder has deleted the key since.
        const refusal = this.refusalAtPresent();
        if (refusal !== undefined) return refusal;
        const id = this.node.store.newest(verdict.key)?.tag;
        const label = id === undefined ? "" : this.recent.labelOf(id);
        conflicts.add({ kind: "exists", key: verdict.key, loser, winner: { id, label } });
        return verdict;
      }
      case "intents": {
        const [first] = verdict.intents;
        if (first !== undefined) {
          conflicts.add({ kind: "intent", key: first.key, loser, winner: first.transaction });
        }
        return verdict;
      }
      case "finished":
        return verdict;
    }
  }

  /**
   * Proposes a command and waits until it is applied. Returns undefined then, otherwise the reason why it was
   * not applied.
   */
  propose(
    encode: (place: CommandPlace) => Uint8Array,
    batch?: WriteBatch,
  ): Promise<ProposalFailure | undefined> {
    return propose(this.replica, encode, batch).then((outcome) => this.#failureOf(outcome));
  }

  #failureOf(outcome: Awaited<ReturnType<typeof propose>>): ProposalFailure | undefined {
    switch (outcome) {
      case "applied":
        return undefined;
      case "notLeader":
      case "rejected":
        return this.notLeaseholder();
      case "full":
        return { kind: "busy", reason: "proposals" };
      case "unknown":
        return { kind: "unknown" };
    }
  }
}

/** The span from the first key to the last, to report where they lie; empty if there are no keys. */
export function spanOfKeys(keys: readonly Uint8Array[]): readonly Span[] {
  const sorted = keys.toSorted(compareBytes);
  const [first] = sorted;
  const last = sorted.at(-1);
  return first === undefined || last === undefined ? [] : [{ start: first, end: keyAfter(last) }];
}
