import type { NodeId, RangeId, Span } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Message } from "#raft/message.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import type { Store } from "#storage/store.ts";
import type { ApplyBudget } from "./apply-budget.ts";
import type { Applied } from "./applier.ts";
import type { HlcClock } from "./hlc-clock.ts";
import type { Lease } from "./lease.ts";
import type { LoadPeriods } from "./load-sampler.ts";
import type { FollowerChoices } from "./quick-follower.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";
import type { RangeUse } from "./range-use.ts";
import type { Replica } from "./replica.ts";
import type { ServingMemory } from "./served-range.ts";
import type { StoreLiveness } from "./store-liveness.ts";

/** What a replica needs from its node. */
export interface ReplicaHost {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly hlc: HlcClock;
  readonly log: SharedLog;
  readonly store: Store;
  readonly liveness: StoreLiveness;
  readonly memory: ServingMemory;
  readonly use: RangeUse<Replica>;
  readonly loadPeriods: LoadPeriods;
  readonly applyBudget: ApplyBudget;
  readonly followerChoices: FollowerChoices;
  readonly knobs: Pick<
    KnobValues,
    "breakersEnabled" | "proposalEntriesMax" | "proposalBytesMax" | "clusterVersion"
  >;
  /** `mayWait`: for a few milliseconds, to share a frame with later messages. */
  send(to: NodeId, rangeId: RangeId, message: Message, mayWait: boolean): void;
  /** Ends that wait. */
  hurry(to: NodeId): void;
  sendSnapshot(replica: Replica, to: NodeId, message: Message & { kind: "snapshot" }): void;
  /** Calls the replica's `process` before the turn is over. */
  schedule(replica: Replica): void;
  /**
   * Computes a digest of the replica's data at the index that it has just applied. Resolves when it may apply
   * more.
   */
  compare(replica: Replica, index: number, timestamp: Timestamp): Promise<void>;
  /** The closed time of the range, according to what its leaseholders have told this node. */
  closedTimestampOf(replica: Replica): Timestamp;
  /** Called when the lease, the descriptor or the leader has changed. */
  changed(replica: Replica): void;
  /** Called when the range no longer has this replica. */
  removed(replica: Replica): void;
  /** The replica's range was split: creates the replica of the right half. */
  split(left: Replica, applied: Applied & { readonly kind: "split" }): void;
  /** The replica's range has taken over the right one: removes that one's replica here. */
  merged(left: Replica, right: RangeDescriptor): void;
  /** Sends the span's row locks to the node that will serve it. */
  handOverLocks(span: Span, to: NodeId, rangeId: RangeId): void;
  /** The same for the leaseholder of the range that is to take the span in. */
  handOverLocksTo(heirId: RangeId, span: Span): void;
  /** Whether the locks have arrived here from the holder of that lease, or of a later one. */
  hasLocksOf(rangeId: RangeId, leaseSequence: number): boolean;
  /** A replica here has got the lease of its range. */
  tookLease(descriptor: RangeDescriptor, before: Lease): void;
  /** Descriptors of this node's replicas that overlap the spans. */
  descriptorsWithin(spans: readonly Span[]): readonly RangeDescriptor[];
}
