import type { NodeId, RangeId } from "#base/ids.ts";

/**
 * How an operator's act ended. A refusal is decided before anything has changed; both texts are plain
 * sentences: why, and what would make it possible.
 */
export type OperationOutcome<Value> =
  | { readonly kind: "done"; readonly value: Value }
  | { readonly kind: "refused"; readonly reason: string; readonly remedy: string };

/** Why the replicas of a range move. */
export type MoveCause =
  | "operator"
  /** Fewer voters than the range should have. */
  | "underReplicated"
  /** More than it should have. */
  | "overReplicated"
  | "deadNode"
  | "decommissioning"
  /** A zone's constraints forbid the present place of a replica. */
  | "constraint"
  /** Two replicas would fail together and need not. */
  | "locality"
  | "diskFull"
  /** A node holds more replicas than others. */
  | "replicaCount"
  /** A node serves more requests than others. */
  | "load";

/**
 * The phase of a move of replicas:
 *
 *   learner → snapshot → joint → lease → finalise
 *
 * - `learner`: the new replicas are added to the descriptor, without votes.
 * - `snapshot`: they receive the data and catch up with the log.
 * - `joint`: one joint change makes them voters and removes the others.
 * - `lease`: the leaseholder will leave, so the lease moves to a voter that stays.
 * - `finalise`: learners that are no longer needed are removed.
 */
export type MovePhase = "learner" | "snapshot" | "joint" | "lease" | "finalise";

export interface MoveStatus {
  readonly rangeId: RangeId;
  /** The node that carries out the move: the range's leaseholder. */
  readonly nodeId: NodeId;
  readonly cause: MoveCause;
  /** Nodes of the voters before and after, sorted. */
  readonly from: readonly NodeId[];
  readonly to: readonly NodeId[];
  /** 0 when any voter may hold the lease afterwards. */
  readonly leaseholder: NodeId;
  readonly phase: MovePhase;
  /** What the move waits for, or why its last step failed, in one sentence. */
  readonly detail: string;
  /** Steps that were refused or came to nothing so far. */
  readonly failureCount: number;
  /** By the carrying node's wall clock. */
  readonly startedAtMs: number;
  readonly progressAtMs: number;
}

/** A change of a range's replicas or lease that is over, as its leaseholder remembers it. */
export interface PlacementEvent {
  readonly rangeId: RangeId;
  /** By the wall clock of the node that tells of it. */
  readonly atMs: number;
  readonly kind:
    | "moveStarted"
    | "moveFinished"
    | "moveAborted"
    | "leaseTransferred"
    | "leaseAcquired";
  readonly cause: MoveCause | LeaseCause;
  /** Nodes of the voters, or the one leaseholder, before and after. */
  readonly from: readonly NodeId[];
  readonly to: readonly NodeId[];
  readonly detail: string;
}

/** Why a lease goes to another node; `election`: as the one that took it saw it. */
export type LeaseCause =
  | "operator"
  | "drain"
  | "leaseCount"
  | "load"
  | "move"
  | "election"
  | "diskFull";

/** A range that should change and cannot, and why; looked at again on every change of the cluster. */
export interface StuckRange {
  readonly rangeId: RangeId;
  readonly cause: MoveCause;
  /** For example `no target because node 4 is 97 % full`. */
  readonly reason: string;
  readonly sinceMs: number;
}

export interface RelocateOptions {
  /** Every voter that the range is to have; an odd number of different nodes. */
  readonly voters: readonly NodeId[];
  /** One of them. */
  readonly leaseholder?: NodeId;
  /** Refused when the range has moved on since the caller looked. */
  readonly expectedGeneration?: number;
}

/**
 * Operators' commands about replicas and leases. Any node accepts them and passes them to the range's
 * leaseholder.
 */
export interface ReplicaOperations {
  /** Done when the other node serves. */
  transferLease(
    rangeId: RangeId,
    to: NodeId,
    options?: { readonly expectedGeneration?: number },
  ): Promise<OperationOutcome<void>>;
  /** Resolves when the move has begun; `moves` shows its progress. */
  relocate(rangeId: RangeId, options: RelocateOptions): Promise<OperationOutcome<MoveStatus>>;
  /** The moves under way on all nodes that answer, by range. */
  moves(): Promise<readonly MoveStatus[]>;
  /** Puts the range back as it was before the move, as far as it has not become a change of voters. */
  cancelMove(rangeId: RangeId): Promise<OperationOutcome<void>>;
  /** Ranges that want a change that is not possible now, on all nodes that answer. */
  stuckRanges(): Promise<readonly StuckRange[]>;
  /** Recent changes to a range's replicas and lease, newest first, from all nodes that answer. */
  placementHistory(rangeId: RangeId): Promise<readonly PlacementEvent[]>;
}
