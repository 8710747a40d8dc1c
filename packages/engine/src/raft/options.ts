import type { Configuration } from "./configuration.ts";
import type { LogStorage } from "./log-storage.ts";
import type { HardState, PeerId } from "./message.ts";

/**
 * What this node knows about the support between stores. Raft asks whenever it needs the present state.
 *
 * An epoch numbers an unbroken stretch of support of one store for another. It is positive, and grows each
 * time support lapsed and was granted again. A leader counts a follower toward its lease only if the follower
 * has answered it in the leader's term and in the current epoch. So a follower that helped another replica in
 * between is not counted by mistake.
 */
export interface StoreSupport {
  /** The epoch in which this store supports the peer's store at this instant; 0 when it does not. */
  givenTo(peer: PeerId): number;
  /** The epoch in which the peer's store supports this store, as far as we know; 0 when it does not. */
  receivedFrom(peer: PeerId): number;
  /** True while messages to the peer or from it queue behind others. Its silence then says nothing about it. */
  isDelayed?(peer: PeerId): boolean;
  /** False after a restart, while the store cannot know whom it supported before. */
  mayVote(): boolean;
  /** False while this replica could lead but not serve. It still votes for others. */
  mayLead?(): boolean;
  /** False while others should lead: this replica does not take over when the leader asks it to. */
  mayTakeOver?(): boolean;
}

export interface RaftOptions {
  readonly self: PeerId;
  readonly storage: LogStorage;
  /** As read from the disk; undefined for a replica that never wrote one. */
  readonly hardState: HardState | undefined;
  /** The configuration as of `appliedIndex`. */
  readonly configuration: Configuration;
  /** The last index that the state machine has durably applied; never below storage.firstIndex - 1. */
  readonly appliedIndex: number;
  /** A uniform integer in [0, bound): spreads the election timeouts. */
  readonly randomInteger: (bound: number) => number;
  readonly limits?: Partial<RaftLimits>;
  /** Without it, a voter refuses candidates while it has recently heard from a leader. */
  readonly support?: StoreSupport | undefined;
}

export interface RaftLimits {
  /** A follower campaigns after this many ticks of silence, plus up to as many again. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Bound of the entries in one append message; one entry always fits. */
  readonly messageBytesMax: number;
  /** Bounds of what is on the way to one follower and not answered. */
  readonly inFlightMessagesMax: number;
  readonly inFlightBytesMax: number;
  /** Proposals are dropped while this much is proposed and not committed. */
  readonly uncommittedBytesMax: number;
  /** Bound of the committed entries in one Ready; one entry always fits. */
  readonly committedBytesMax: number;
}

export const defaultLimits: RaftLimits = {
  electionTicks: 10,
  heartbeatTicks: 2,
  messageBytesMax: 256 * 1024,
  inFlightMessagesMax: 256,
  inFlightBytesMax: 16 * 1024 * 1024,
  uncommittedBytesMax: 64 * 1024 * 1024,
  committedBytesMax: 4 * 1024 * 1024,
};
