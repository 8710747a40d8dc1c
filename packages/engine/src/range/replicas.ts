import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import type { NodeId, RangeId, ReplicaId, Span } from "#base/ids.ts";
import { keyMin, rangeDescriptorKey, rangeIdKey } from "#base/keys.ts";
import { spansOverlap } from "#base/spans.ts";
import { configurationOf } from "#raft/configuration.ts";
import type { Runtime } from "#runtime/ports.ts";
import { whenThereIsRoom } from "#storage/room.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import type { Store } from "#storage/store.ts";
import { transactionTagBytes, type KeyWrite } from "#storage/write-batch.ts";
import type { Applied } from "./applier.ts";
import type { HlcClock } from "./hlc-clock.ts";
import { encodeNextRangeId } from "./next-range-id.ts";
import { encodeRangeDescriptor, replicaOn, type RangeDescriptor } from "./range-descriptor.ts";
import { carryOutRemoval, markRemoval, type Removal } from "./replica-removal.ts";
import type { Replica } from "./replica.ts";
import {
  descriptorWrites,
  isRemoved,
  loadReplicaState,
  snapshotPosition,
  snapshotPositionWrite,
} from "./replica-state.ts";

/** Where the log of a new range starts. Not at 0, so that a replica without data must take a snapshot. */
const firstPosition = { index: 10, term: 5 };

export interface ReplicasOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly hlc: HlcClock;
  readonly log: SharedLog;
  readonly store: Store;
  /** Creates a replica from what the store and the log have of the range. */
  readonly make: (rangeId: RangeId, replicaId: ReplicaId) => Replica;
  /** Called when the replica is closed and removed, so that nothing drives it any more. */
  readonly gone: (replica: Replica) => void;
}

/**
 * Creates and removes the node's replicas. They begin with a new cluster, a first message, a split or a
 * restart, and end with a merge, a change of members or a snapshot that replaces them.
 *
 * - Before a replica's data is deleted, a mark is written to the store, so that no late message and no crash
 *   recreates it. The range cannot return to this node until the deletion is done.
 */
export class Replicas {
  readonly #options: ReplicasOptions;
  readonly #byRange = new Map<RangeId, Replica>();
  /** Created on demand; reset when replicas are added or removed. */
  #inOrder: readonly Replica[] | undefined;
  /** Ranges whose removed replica is still being deleted. */
  readonly #removals = new Map<RangeId, Span | undefined>();
  #isClosed = false;

  constructor(options: ReplicasOptions) {
    this.#options = options;
  }

  /** Loads the replicas from the store, gives each its log, and finishes interrupted removals. */
  async open(): Promise<void> {
    const { store, log } = this.#options;
    for (const rangeId of store.rangeIds()) {
      await this.#repairLog(rangeId);
      this.#openReplica(rangeId);
    }
    for (const rangeId of store.rangeIds()) this.#resumeRemoval(rangeId);
    for (const rangeId of log.rangeIds()) await this.#dropLogOfRemoved(rangeId);
  }

  get size(): number {
    return this.#byRange.size;
  }

  get(rangeId: RangeId): Replica | undefined {
    return this.#byRange.get(rangeId);
  }

  values(): IterableIterator<Replica> {
    return this.#byRange.values();
  }

  /** In the order of their range ids. */
  get inOrder(): readonly Replica[] {
    this.#inOrder ??= [...this.#byRange.values()].sort((a, b) => a.rangeId - b.rangeId);
    return this.#inOrder;
  }

  /** Whether data of a removed replica in this span is still being deleted. */
  isBeingCleared(span: Span): boolean {
    return [...this.#removals.values()].some(
      (removed) => removed !== undefined && spansOverlap(removed, span),
    );
  }

  /** After this, no removal begins, and failures of running ones are ignored. */
  close(): void {
    this.#isClosed = true;
  }

  /**
   * Creates the ranges of a new cluster, split at the keys, with this node as their only replica. Range 1
   * holds the start of the keyspace, and thus the meta records for all ranges.
   */
  async bootstrap(
    splitKeys: readonly Uint8Array[],
    otherRecords: readonly KeyWrite[] = [],
  ): Promise<void> {
    const { log, store, nodeId, hlc } = this.#options;
    assert(this.#byRange.size === 0, "a store with ranges is not new");
    const descriptors = [keyMin, ...splitKeys].map((start, at): RangeDescriptor => ({
      rangeId: at + 1,
      span: { start, end: splitKeys[at] },
      generation: 1,
      replicas: [{ nodeId, replicaId: 1, role: "voter" }],
      nextReplicaId: 2,
    }));
    const records = descriptors.map((descriptor) => ({
      key: rangeDescriptorKey(descriptor.span.end),
      value: encodeRangeDescriptor(descriptor),
    }));
    const counter = { key: rangeIdKey, value: encodeNextRangeId(descriptors.length + 1) };
    const writes = [...records, counter, ...otherRecords];
    writes.sort((a, b) => compareBytes(a.key, b.key));
    const batch = { timestamp: hlc.now(), tag: new Uint8Array(transactionTagBytes), writes };
    for (const descriptor of descriptors) {
      const { rangeId } = descriptor;
      store.apply({
        rangeId,
        appliedIndex: firstPosition.index,
        batch: rangeId === 1 ? batch : undefined,
        state: [
          ...descriptorWrites(descriptor, configurationOf({ voters: [1] })),
          snapshotPositionWrite(firstPosition),
        ],
      });
    }
    await store.flush();
    // If the node crashes here, #repairLog repairs the log at the next start.
    const hardState = { term: firstPosition.term, vote: 0, commit: firstPosition.index };
    await Promise.all(
      descriptors.map(({ rangeId }) => log.reset(rangeId, firstPosition, hardState)),
    );
    for (const { rangeId } of descriptors) this.#openReplica(rangeId);
  }

  /** A member without data is created by the first message to it. */
  receiverOf(rangeId: RangeId, replicaId: ReplicaId): Replica | undefined {
    const known = this.#byRange.get(rangeId);
    if (known !== undefined) {
      return known.replicaId === replicaId ? known : this.#replace(known, replicaId);
    }
    const { store, log } = this.#options;
    // If the node returns to a range while its old replica is being deleted, it waits for the next message.
    if (this.#removals.has(rangeId)) return undefined;
    if (isRemoved(store, rangeId, replicaId)) return undefined;
    // A log without state: a crash undid a split after the right half had begun to work. The left half will
    // apply the split again.
    if (log.rangeLog(rangeId).firstIndex > 1) return undefined;
    return this.#create(rangeId, replicaId);
  }

  /** The node was removed from the range and added again, but the old replica has not noticed. */
  #replace(known: Replica, replicaId: ReplicaId): Replica | undefined {
    if (known.replicaId > replicaId) return undefined;
    if (known.holdsData) {
      this.remove(known);
      return undefined;
    }
    this.#forget(known);
    return this.#create(known.rangeId, replicaId);
  }

  /**
   * Creates the right half of a split. Its state reaches the store in the same turn as the left half's, so
   * one flush makes both durable. Its log may begin before that flush. After a crash, the left half must then
   * apply the split again before the right half does anything. For that, its commit index is in the log
   * before the right half's first record (see receiverOf).
   *
   * Returns undefined if the right half was removed from this node and added again before the left half
   * applied the split here.
   */
  split(
    left: Replica,
    { split, rightState }: Applied & { readonly kind: "split" },
  ): Replica | undefined {
    const { log, store, nodeId, runtime } = this.#options;
    const { right } = split;
    const { rangeId } = right;
    const self = replicaOn(right, nodeId);
    assert(self !== undefined, "a range was split where it has no replica");
    const known = this.#byRange.get(rangeId);
    const isObsolete =
      this.#removals.has(rangeId) ||
      isRemoved(store, rangeId, self.replicaId) ||
      (known !== undefined && known.replicaId > self.replicaId);
    if (isObsolete) {
      // The left half still counts the keys of both, and has to be counted anew even after a crash.
      store.setStatistics(left.rangeId, { ...store.statistics(left.rangeId), isGuess: true });
      return undefined;
    }
    store.apply({
      rangeId,
      appliedIndex: firstPosition.index,
      state: [...rightState, snapshotPositionWrite(firstPosition)],
    });
    store.divideStatistics(left.rangeId, rangeId);
    void log.append({
      rangeId: left.rangeId,
      entries: [],
      hardState: left.raft.hardState,
      sync: false,
    });
    const replica = this.#bringUp(rangeId, self.replicaId, known);
    replica.bornAtMs = runtime.clock.monotonicMs();
    return replica;
  }

  /**
   * Removes the right range's replica after a merge. Its records are deleted in the same turn in which the
   * left range takes over, so one flush makes both durable. Its log stays until then.
   */
  merge(left: Replica, { rangeId }: RangeDescriptor): void {
    const { store, runtime } = this.#options;
    const replica = this.#byRange.get(rangeId);
    assert(replica !== undefined, "a range was merged where it has no replica");
    this.#forget(replica);
    store.mergeStatistics(left.rangeId, rangeId);
    const removal = { rangeId, replicaId: replica.replicaId, span: undefined };
    markRemoval(store, removal);
    this.#carryOut(removal);
    runtime.log.info("range merged", { range: left.rangeId, right: rangeId });
  }

  /**
   * Removes a replica that, as the caller knows for certain, no longer belongs to its range. Returns false if
   * there is no such replica.
   */
  removeIfHere(rangeId: RangeId, replicaId: ReplicaId): boolean {
    const replica = this.#byRange.get(rangeId);
    if (replica?.replicaId !== replicaId || this.#isClosed) return false;
    this.remove(replica);
    return true;
  }

  /**
   * Drops a replica without data that nobody seems to need. Its votes stay on disk, and the next message
   * recreates it.
   */
  forgetEmpty(rangeId: RangeId, replicaId: ReplicaId): void {
    const replica = this.#byRange.get(rangeId);
    if (replica?.replicaId !== replicaId || replica.holdsData) return;
    this.#forget(replica);
  }

  /**
   * Writes the mark that keeps late messages from recreating the replica, and deletes its data in the
   * background.
   */
  remove(replica: Replica): void {
    const { rangeId, replicaId, descriptor } = replica;
    const { store } = this.#options;
    this.#forget(replica);
    this.#removals.set(rangeId, descriptor && this.#ownSpan(descriptor.span));
    void replica.whenIdle().then(() => {
      if (this.#isClosed) return;
      // A snapshot that was being installed may have brought data, or another span.
      const stored = loadReplicaState(store, rangeId)?.descriptor;
      const removal = { rangeId, replicaId, span: stored && this.#ownSpan(stored.span) };
      markRemoval(store, removal);
      this.#carryOut(removal);
    });
  }

  /** Removes a replica because a snapshot of the range that it was merged into replaces it. */
  async dissolve(replica: Replica): Promise<void> {
    const { rangeId, replicaId } = replica;
    this.#forget(replica);
    this.#removals.set(rangeId, undefined);
    await replica.whenIdle();
    const removal = { rangeId, replicaId, span: undefined };
    markRemoval(this.#options.store, removal);
    this.#carryOut(removal);
  }

  #openReplica(rangeId: RangeId): void {
    const { store, nodeId } = this.#options;
    const descriptor = loadReplicaState(store, rangeId)?.descriptor;
    const self = descriptor === undefined ? undefined : replicaOn(descriptor, nodeId);
    if (self !== undefined && !isRemoved(store, rangeId, self.replicaId)) {
      this.#create(rangeId, self.replicaId);
    }
  }

  /** After a crash between the end of a replica and the end of its removal. */
  #resumeRemoval(rangeId: RangeId): void {
    if (this.#byRange.has(rangeId)) return;
    const { store, nodeId } = this.#options;
    const descriptor = loadReplicaState(store, rangeId)?.descriptor;
    if (descriptor === undefined) return;
    const removal = {
      rangeId,
      // If the descriptor no longer lists this node, the replica removed itself with the last entry that it
      // applied.
      replicaId: replicaOn(descriptor, nodeId)?.replicaId ?? descriptor.nextReplicaId - 1,
      span: this.#ownSpan(descriptor.span),
    };
    markRemoval(store, removal);
    this.#carryOut(removal);
  }

  /** After a crash between the last flush of a removal and that of the log. */
  async #dropLogOfRemoved(rangeId: RangeId): Promise<void> {
    const { log, store } = this.#options;
    if (this.#byRange.has(rangeId) || this.#removals.has(rangeId)) return;
    const isGone = isRemoved(store, rangeId, 0) && loadReplicaState(store, rangeId) === undefined;
    if (isGone) await log.removeRange(rangeId);
  }

  /** After a crash between the installation of a snapshot and the new start of the log. */
  async #repairLog(rangeId: RangeId): Promise<void> {
    const { log, store } = this.#options;
    const position = snapshotPosition(store, rangeId);
    if (position === undefined) return;
    const rangeLog = log.rangeLog(rangeId);
    if (position.index < rangeLog.firstIndex - 1) return;
    if (rangeLog.term(position.index) === position.term) return;
    const { term, vote, commit } = rangeLog.hardState;
    await log.reset(rangeId, position, {
      term: Math.max(term, position.term),
      vote: term >= position.term ? vote : 0,
      commit: Math.max(commit, position.index),
    });
  }

  /** Begins the log of the new range, unless that happened before a crash. */
  #bringUp(rangeId: RangeId, replicaId: ReplicaId, known: Replica | undefined): Replica {
    const { log, runtime } = this.#options;
    const rangeLog = log.rangeLog(rangeId);
    if (rangeLog.firstIndex > firstPosition.index) {
      assert(known === undefined, "a range that is not split off yet has a replica and a log");
      return this.#create(rangeId, replicaId);
    }
    assert(rangeLog.lastIndex === 0, "the log of a new range holds entries");
    const { term, vote, commit } = known?.raft.hardState ?? rangeLog.hardState;
    const reset = log.reset(rangeId, firstPosition, {
      term: Math.max(term, firstPosition.term),
      vote: term >= firstPosition.term ? vote : 0,
      commit: Math.max(commit, firstPosition.index),
    });
    known?.initialise(firstPosition);
    const replica = known ?? this.#create(rangeId, replicaId);
    // Having this position is a promise too: a leader that knows of it sends no snapshot.
    const release = replica.raft.holdVotesAndAcks();
    reset.then(
      () => {
        if (replica.isClosed) return;
        release();
        replica.schedule();
      },
      (error: unknown) => runtime.fatal("the log of a new range could not be written", error),
    );
    return replica;
  }

  #create(rangeId: RangeId, replicaId: ReplicaId): Replica {
    const replica = this.#options.make(rangeId, replicaId);
    this.#byRange.set(rangeId, replica);
    this.#inOrder = undefined;
    return replica;
  }

  #forget(replica: Replica): void {
    replica.close();
    this.#byRange.delete(replica.rangeId);
    this.#inOrder = undefined;
    this.#options.gone(replica);
  }

  #carryOut(removal: Removal): void {
    const { rangeId } = removal;
    this.#removals.set(rangeId, removal.span);
    const giveUpIfClosed = (error: unknown): void => {
      if (this.#isClosed) throw error;
    };
    const attempt = () => carryOutRemoval(this.#options, removal);
    whenThereIsRoom(this.#options.runtime.clock, attempt, giveUpIfClosed)
      .catch((error: unknown) => {
        if (!this.#isClosed) this.#options.runtime.fatal("a replica could not be removed", error);
      })
      .finally(() => {
        this.#removals.delete(rangeId);
      });
  }

  /** Returns undefined if another range has part of the span by now. */
  #ownSpan(span: Span): Span | undefined {
    for (const { descriptor } of this.#byRange.values()) {
      if (descriptor !== undefined && spansOverlap(descriptor.span, span)) return undefined;
    }
    return span;
  }
}
