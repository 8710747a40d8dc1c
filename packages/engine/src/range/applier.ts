import { assert } from "#base/assert.ts";
import { laterTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import { equalConfigurations } from "#raft/configuration.ts";
import { decodeConfigurationChange } from "#raft/message-codec.ts";
import type { Entry } from "#raft/message.ts";
import type { RaftNode } from "#raft/raft-node.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Apply, RangeStateWrite, Store } from "#storage/store.ts";
import type { WriteBatch } from "#storage/write-batch.ts";
import type { ApplyBudget } from "./apply-budget.ts";
import {
  decodeCommand,
  decodeLargeCommand,
  type Command,
  type CommandPlace,
  type LeaseCommand,
  type SplitCommand,
  type ThresholdCommand,
  type WriteCommand,
} from "./command.ts";
import type { Proposals } from "./proposals.ts";
import { decodeRangeDescriptor } from "./range-descriptor.ts";
import {
  descriptorWrites,
  leaseAppliedIndexWrites,
  leaseWrites,
  thresholdWrite,
  withRoles,
  type ReplicaState,
} from "./replica-state.ts";
import type { MergingCommand } from "./merge.ts";
import { effectOfMerging } from "./merge-effect.ts";
import { divideRecords, type Split } from "./split.ts";
import { effectOf, type RunCommand, type TransactionCommand } from "./transaction-command.ts";

/** What an entry changed, once it is in the store. */
export type Applied =
  | { readonly kind: "writes"; readonly timestamp: Timestamp }
  | { readonly kind: "lease"; readonly state: ReplicaState }
  | { readonly kind: "threshold"; readonly state: ReplicaState }
  | { readonly kind: "members"; readonly state: ReplicaState }
  /** A merge: remove the right range's replica in this same turn. */
  | {
      readonly kind: "merging";
      readonly state: ReplicaState;
      readonly command: MergingCommand;
    }
  /** A split. `rightState` is the new range's own state; write it to the store in this same turn. */
  | {
      readonly kind: "split";
      readonly state: ReplicaState;
      readonly split: Split;
      readonly rightState: readonly RangeStateWrite[];
    };

export interface ApplierOptions {
  readonly rangeId: RangeId;
  readonly store: Store;
  readonly clock: Pick<Clock, "yield" | "monotonicMs">;
  /** Each replica applies one entry in a turn, whatever is left of it. */
  readonly budget: ApplyBudget;
  readonly raft: RaftNode;
  readonly proposals: Proposals;
  readonly state: () => ReplicaState | undefined;
  readonly onApplied: (applied: Applied) => void;
  /**
   * Captures the range's data at this index, to compare replicas. Applying waits for the promise and
   * continues even if it fails.
   */
  readonly compare: (index: number, timestamp: Timestamp) => Promise<void>;
  /** Called when the queue becomes empty after work that took several turns. */
  readonly onDrained: () => void;
}

/** Batches larger than this go to the store in slices. */
const writesPerSlice = 1_000;

/**
 * Up to this length, a proposer decodes its own command, too. The store keeps the writes for many seconds, and those of the proposal
 * would keep alive the pooled buffers that they lie in.
 */
const decodedAnewBytesMax = 2_048;

/**
 * Applies committed entries in order. The effect of an entry depends only on the entry and on what was
 * applied before, so every replica reaches the same state.
 */
export class Applier {
  readonly #options: ApplierOptions;
  #queue: Entry[] = [];
  #isBusy = false;
  #isHeld = false;
  #isStopped = false;
  #leaseAppliedIndex: number;
  #idle: (() => void)[] = [];

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#leaseAppliedIndex = options.state()?.leaseAppliedIndex ?? 0;
  }

  /** Index of the last command that took effect under the present lease. */
  get leaseAppliedIndex(): number {
    return this.#leaseAppliedIndex;
  }

  apply(entries: readonly Entry[]): void {
    this.#queue.push(...entries);
    if (!this.#isBusy) this.#drain();
  }

  /** Pauses: committed entries wait from now on. Resolves when nothing is being applied. */
  hold(): Promise<void> {
    this.#isHeld = true;
    return this.idle();
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Continues with the entries that waited. */
  goOn(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    if (!this.#isBusy) this.#drain();
    this.#options.onDrained();
  }

  /** Whether every entry up to the index was applied or is waiting here. */
  hasCome(index: number): boolean {
    return (this.#queue.at(-1)?.index ?? this.#options.raft.appliedIndex) >= index;
  }

  /** Resolves when the queue is empty or paused. */
  idle(): Promise<void> {
    if (!this.#isBusy) return Promise.resolve();
    return new Promise((resolve) => {
      this.#idle.push(resolve);
    });
  }

  /** Applies nothing more, because the replica was closed or removed from its range. */
  stop(): void {
    this.#isStopped = true;
    this.#queue = [];
  }

  /** A snapshot at this index replaced the state. */
  reset(leaseAppliedIndex: number, index: number): void {
    this.#leaseAppliedIndex = leaseAppliedIndex;
    this.#queue = this.#queue.filter((entry) => entry.index > index);
  }

  #drain(): void {
    const queue = this.#isHeld ? [] : this.#queue;
    if (!this.#isHeld) this.#queue = [];
    const { budget, raft } = this.#options;
    if (queue.length > 1) budget.begin();
    let count = 0;
    for (const entry of queue) {
      if (this.#isStopped) return;
      count++;
      let slices = this.#applyEntry(entry);
      if (slices === undefined) {
        if (queue.length === 1 || budget.spend() || count === queue.length || this.#isStopped)
          continue;
        raft.applied(entry.index);
        slices = budget.nextTurn();
      }
      this.#queue = queue.slice(count);
      this.#isBusy = true;
      void slices.then(() => {
        this.#isBusy = false;
        this.#drain();
        this.#options.onDrained();
      });
      return;
    }
    const last = queue.at(-1);
    if (last !== undefined) raft.applied(last.index);
    const idle = this.#idle;
    this.#idle = [];
    for (const resolve of idle) resolve();
  }

  /** Returns a promise if the entry is large and takes several turns. */
  #applyEntry(entry: Entry): Promise<void> | undefined {
    if (entry.kind === "configuration") {
      this.#applyMembers(entry);
      return undefined;
    }
    if (entry.command.length === 0) {
      this.#toStore({ rangeId: this.#options.rangeId, appliedIndex: entry.index });
      this.#options.proposals.applied(entry, false);
      return undefined;
    }
    const isShort = entry.command.length <= decodedAnewBytesMax;
    const batch = isShort ? undefined : this.#options.proposals.batchOf(entry);
    const { store, clock, raft } = this.#options;
    const decoding = decodeLargeCommand(entry.command, batch, store, clock);
    if (decoding === undefined) {
      return this.#applyCommand(entry, decodeCommand(entry.command, batch, store.runWritesMin));
    }
    return decoding.then((command) => {
      if (this.#isStopped) return undefined;
      const slices = this.#applyCommand(entry, command);
      if (slices === undefined) raft.applied(entry.index);
      return slices;
    });
  }

  #applyCommand(entry: Entry, command: Command): Promise<void> | undefined {
    if (command.kind === "lease") {
      this.#applyLease(entry, command);
      return undefined;
    }
    // A frozen range must not change, so that all its replicas become identical.
    const isFrozen = this.#state.freeze !== undefined && command.kind !== "unfreeze";
    if (isFrozen || !this.#takesEffect(command)) {
      this.#reject(entry);
      return undefined;
    }
    if (command.kind === "write") return this.#applyWrites(entry, command);
    this.#leaseAppliedIndex = command.leaseAppliedIndex;
    switch (command.kind) {
      case "writeRun":
        this.#toStore({
          rangeId: this.#options.rangeId,
          appliedIndex: entry.index,
          runBatches: [command.batch],
          state: leaseAppliedIndexWrites(command.leaseAppliedIndex),
        });
        this.#wrote(entry, command.batch);
        return undefined;
      case "split":
        this.#applySplit(entry, command);
        return undefined;
      case "threshold":
        this.#applyThreshold(entry, command);
        return undefined;
      case "compare":
        this.#toStore({
          rangeId: this.#options.rangeId,
          appliedIndex: entry.index,
          state: leaseAppliedIndexWrites(command.leaseAppliedIndex),
        });
        this.#options.proposals.applied(entry, true);
        return this.#options.compare(entry.index, command.timestamp).then(() => {
          this.#options.raft.applied(entry.index);
        });
      case "freeze":
      case "unfreeze":
      case "merge":
      case "bump":
        this.#applyMerging(entry, command);
        return undefined;
      default:
        this.#applyToTransaction(entry, command);
        return undefined;
    }
  }

  #reject(entry: Entry): void {
    this.#toStore({ rangeId: this.#options.rangeId, appliedIndex: entry.index });
    this.#options.proposals.applied(entry, false);
  }

  /** Rejects a command that came in its turn; it still uses up its lease index. */
  #rejectPlaced(entry: Entry, leaseAppliedIndex: number): void {
    this.#toStore({
      rangeId: this.#options.rangeId,
      appliedIndex: entry.index,
      state: leaseAppliedIndexWrites(leaseAppliedIndex),
    });
    this.#options.proposals.applied(entry, false);
  }

  #takesEffect({ leaseSequence, leaseAppliedIndex }: CommandPlace): boolean {
    return (
      leaseSequence === this.#state.lease.sequence && leaseAppliedIndex > this.#leaseAppliedIndex
    );
  }

  #applyWrites(entry: Entry, command: WriteCommand): Promise<void> | undefined {
    const { rangeId } = this.#options;
    const apply: Apply = {
      rangeId,
      appliedIndex: entry.index,
      batch: command.batch,
      state: leaseAppliedIndexWrites(command.leaseAppliedIndex),
    };
    if (command.batch.writes.length <= writesPerSlice) {
      this.#leaseAppliedIndex = command.leaseAppliedIndex;
      this.#toStore(apply);
      this.#wrote(entry, command.batch);
      return undefined;
    }
    return this.#options.store.applySliced(apply).then(() => {
      // Follower reads go by this index, so it must not be ahead of the store.
      this.#leaseAppliedIndex = command.leaseAppliedIndex;
      this.#options.raft.applied(entry.index);
      this.#wrote(entry, command.batch);
    });
  }

  #applyToTransaction(entry: Entry, command: TransactionCommand | RunCommand): void {
    const { rangeId, store } = this.#options;
    const { records, timestamp, ...changes } = effectOf(command, store);
    this.#toStore({
      rangeId,
      appliedIndex: entry.index,
      ...changes,
      state: [...records, ...leaseAppliedIndexWrites(command.leaseAppliedIndex)],
    });
    if (timestamp !== undefined) this.#options.onApplied({ kind: "writes", timestamp });
    this.#options.proposals.applied(entry, true);
  }

  #applyThreshold(entry: Entry, command: ThresholdCommand): void {
    const before = this.#state;
    const gcThreshold = laterTimestamp(before.gcThreshold, command.threshold);
    this.#toStore({
      rangeId: this.#options.rangeId,
      appliedIndex: entry.index,
      state: [thresholdWrite(gcThreshold), ...leaseAppliedIndexWrites(command.leaseAppliedIndex)],
    });
    this.#options.onApplied({ kind: "threshold", state: { ...before, gcThreshold } });
    this.#options.proposals.applied(entry, true);
  }

  #wrote(entry: Entry, batch: Pick<WriteBatch, "timestamp">): void {
    this.#options.onApplied({ kind: "writes", timestamp: batch.timestamp });
    this.#options.proposals.applied(entry, true);
  }

  /** Both ranges' records reach the store in one turn, so one flush makes both durable. */
  #applySplit(entry: Entry, command: SplitCommand): void {
    const { rangeId, store } = this.#options;
    const before = this.#state;
    const { split, leaseAppliedIndex } = command;
    const isOfThisRange = split.left.generation === before.descriptor.generation + 1;
    if (!isOfThisRange) {
      this.#rejectPlaced(entry, leaseAppliedIndex);
      return;
    }
    const { configuration } = before;
    const records = divideRecords(store.rangeRecords(rangeId), split);
    this.#toStore({
      rangeId,
      appliedIndex: entry.index,
      splitKey: split.right.span.start,
      state: [
        ...descriptorWrites(split.left, configuration),
        ...leaseAppliedIndexWrites(leaseAppliedIndex),
        ...records.leaveLeft,
      ],
    });
    this.#options.onApplied({
      kind: "split",
      state: { ...before, descriptor: split.left },
      split,
      rightState: [...descriptorWrites(split.right, configuration), ...records.comeRight],
    });
    this.#options.proposals.applied(entry, true);
  }

  #applyMerging(entry: Entry, command: MergingCommand): void {
    const { rangeId, store } = this.#options;
    const effect = effectOfMerging(command, { rangeId, store, state: this.#state });
    if (effect === undefined) {
      this.#rejectPlaced(entry, command.leaseAppliedIndex);
      return;
    }
    this.#toStore({
      rangeId,
      appliedIndex: entry.index,
      state: [...effect.writes, ...leaseAppliedIndexWrites(command.leaseAppliedIndex)],
    });
    this.#options.onApplied({ kind: "merging", state: effect.state, command });
    this.#options.proposals.applied(entry, true);
  }

  #applyLease(entry: Entry, { lease }: LeaseCommand): void {
    const { rangeId } = this.#options;
    const before = this.#state;
    if (lease.sequence <= before.lease.sequence) {
      this.#toStore({ rangeId, appliedIndex: entry.index });
      return;
    }
    this.#leaseAppliedIndex = 0;
    this.#toStore({ rangeId, appliedIndex: entry.index, state: leaseWrites(lease) });
    this.#options.onApplied({ kind: "lease", state: { ...before, lease } });
  }

  #applyMembers(entry: Entry): void {
    const { rangeId, raft } = this.#options;
    const before = this.#state;
    if (before.freeze !== undefined) {
      this.#toStore({ rangeId, appliedIndex: entry.index });
      return;
    }
    const change = decodeConfigurationChange(entry.command);
    const configuration = raft.applyConfigurationChange(change);
    if (equalConfigurations(configuration, before.configuration)) {
      this.#toStore({ rangeId, appliedIndex: entry.index });
      return;
    }
    // A change without a descriptor leaves a joint configuration. Take only the members from the proposer's
    // descriptor: the span may have changed since the proposal.
    const named =
      change.context.length > 0
        ? decodeRangeDescriptor(Uint8Array.from(change.context))
        : before.descriptor;
    const descriptor = {
      ...before.descriptor,
      generation: before.descriptor.generation + 1,
      nextReplicaId: Math.max(before.descriptor.nextReplicaId, named.nextReplicaId),
      replicas: named.replicas,
    };
    const state = { ...before, configuration, descriptor: withRoles(descriptor, configuration) };
    this.#toStore({
      rangeId,
      appliedIndex: entry.index,
      state: descriptorWrites(state.descriptor, configuration),
    });
    this.#options.onApplied({ kind: "members", state });
  }

  #toStore(apply: Apply): void {
    this.#options.store.apply(apply);
  }

  get #state(): ReplicaState {
    const state = this.#options.state();
    assert(state !== undefined, "an entry is applied to a replica without state");
    return state;
  }
}
