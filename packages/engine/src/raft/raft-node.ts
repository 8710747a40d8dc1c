import { assert } from "#base/assert.ts";
import { isJoint, type Configuration, type ConfigurationChange } from "./configuration.ts";
import {
  answerPreVote,
  campaign,
  isBoundToLeader,
  learnCommit,
  onPreVote,
  onRelinquish,
  onVote,
  onVoteAnswer,
  tickElection,
} from "./election.ts";
import { accept, onAppend, onHeartbeat, onSnapshot } from "./following.ts";
import { appendChange, applyChange, leaveJointWhenDue, refuseChange } from "./membership.ts";
import {
  entryBytes,
  nobody,
  type Entry,
  type HardState,
  type Message,
  type PeerId,
  type SnapshotMetadata,
} from "./message.ts";
import type { RaftOptions } from "./options.ts";
import type { Progress } from "./progress.ts";
import type {
  DropReason,
  PeerStatus,
  ProposeOutcome,
  RaftStatus,
  Ready,
  Role,
  StorageAppend,
} from "./ready.ts";
import {
  appendAsLeader,
  announceCommit,
  isSupportedBy,
  onAppendResponse,
  onHeartbeatResponse,
  onOwnLogDurable,
  sendDueAppends,
  sendHeartbeat,
  tickLeader,
  transferLeadership,
} from "./replication.ts";
import { RaftState } from "./state.ts";

/**
 * One member of a Raft group as a pure state machine. The methods below are its inputs, and `ready()` returns
 * its output. It has no I/O and no clock; the same inputs always give the same outputs.
 *
 * The caller gives it input. While `hasReady()` is true, the caller takes `ready()`, sends its messages,
 * starts its append (then calls `storageAppended`), and applies its committed entries (then calls `applied`).
 * Input may arrive at any time between these calls.
 *
 * Ongaro, "Consensus: Bridging Theory and Practice", 2014: pre-vote 9.6, check-quorum 6.2, leadership
 * transfer 3.10, joint consensus 4.3, snapshots 5. The structure follows etcd's raft package.
 */
export class RaftNode {
  readonly #state: RaftState;
  /** Messages that wait for the append of their sequence. */
  readonly #held: { readonly sequence: number; readonly messages: Message[] }[] = [];
  #lastSequence = 0;
  #durableSequence = 0;
  #writtenTerm: number;
  #writtenVote: PeerId;

  constructor(options: RaftOptions) {
    this.#state = new RaftState(options);
    this.#writtenTerm = this.#state.term;
    this.#writtenVote = this.#state.vote;
  }

  /** Handles a message from a peer. Messages may be reordered, lost or repeated. */
  step(message: Message): void {
    const state = this.#state;
    assert(message.to === state.self, "message for % came to %", message.to, state.self);
    if (state.isQuiescent && endsQuiescence(state, message)) this.#stopQuiescence();

    if (message.kind === "relinquish") onRelinquish(state, message);
    if (message.kind === "preVoteResponse") learnCommit(state, message);
    if ((message.kind === "preVote" || message.kind === "vote") && message.term >= state.term) {
      if (isBoundToLeader(state, message)) {
        // A quick no lets the candidate try again soon, rather than after another timeout.
        if (message.kind === "preVote") answerPreVote(state, message.from, undefined);
        return;
      }
    }
    if (message.term > state.term && movesTerm(message)) {
      state.becomeFollower(message.term, nobody);
    }
    if (message.term < state.term) this.#answerOldTerm(message);
    else this.#dispatch(message);
  }

  /** Call it once per unit of time. A quiescent node needs no ticks. */
  tick(): void {
    const state = this.#state;
    if (state.isQuiescent) return;
    if (state.isLeader) tickLeader(state);
    else tickElection(state);
  }

  /** The entry is in the log when this returns; it may still be lost to another leader. */
  propose(command: Uint8Array): ProposeOutcome {
    const reason = this.#refuseProposal(command.length);
    if (reason !== undefined) return { kind: "dropped", reason };
    this.#stopQuiescence();
    const index = appendAsLeader(this.#state, "command", command);
    return { kind: "accepted", index, term: this.#state.term };
  }

  proposeConfigurationChange(change: ConfigurationChange): ProposeOutcome {
    const state = this.#state;
    const reason = this.#refuseProposal(change.context.length) ?? refuseChange(state, change);
    if (reason !== undefined) return { kind: "dropped", reason };
    this.#stopQuiescence();
    return { kind: "accepted", index: appendChange(state, change), term: state.term };
  }

  /**
   * Call it while applying a committed `configuration` entry, before `applied` for its index, with the result
   * of decodeConfigurationChange. Returns the configuration to store with the applied index. Before you
   * remove a leader, let it transfer its leadership: its lease does not end with its removal.
   */
  applyConfigurationChange(change: ConfigurationChange): Configuration {
    return applyChange(this.#state, change);
  }

  /**
   * Gives a replica that holds nothing the start of its log: what is before it came to this store in
   * another way than by a snapshot, as when a range is split. Whatever it has promised and voted stands.
   * The caller makes the position and `hardState` durable before anything else of this log.
   */
  initialise(start: SnapshotMetadata): void {
    const state = this.#state;
    if (state.term < start.term) state.becomeFollower(start.term, nobody);
    state.log.initialise(start.index);
    state.configuration = start.configuration;
    // The leader may have assumed that this replica has no data. It now continues with entries.
    if (state.leader !== nobody) accept(state, state.leader, start.index);
  }

  /** The state that must be durable for this replica to keep its promises. */
  get hardState(): HardState {
    const { term, vote, log } = this.#state;
    return { term, vote, commit: log.commitIndex };
  }

  /** Starts an election without waiting for the timeout. Honours the promise it has given. */
  campaign(): void {
    this.#stopQuiescence();
    campaign(this.#state, "preVote");
  }

  /** A leader that is handing over takes no proposals. */
  get isTransferring(): boolean {
    const state = this.#state;
    return state.transferee !== nobody || state.hasTimeoutNowLeft;
  }

  /** A change of the members is on its way to the leader: others than now may decide the next election. */
  get isChangingMembers(): boolean {
    const { pendingConfigurationIndex, configuration, log } = this.#state;
    return pendingConfigurationIndex > log.appliedIndex || isJoint(configuration);
  }

  /**
   * Whether the peer takes entries as they come. One that does not may need long until it holds the whole log, or
   * never get there.
   */
  isFollowing(peer: PeerId): boolean {
    return this.#state.progress.get(peer)?.state === "replicate";
  }

  /** Hands leadership to a voter. False when this replica does not lead or the peer cannot. */
  transferLeadership(to: PeerId): boolean {
    const isUnderWay = transferLeadership(this.#state, to);
    if (isUnderWay) this.#stopQuiescence();
    return isUnderWay;
  }

  /** A message to the peer was lost for sure. */
  reportUnreachable(peer: PeerId): void {
    const progress = this.#state.progress.get(peer);
    if (progress?.state === "replicate" && peer !== this.#state.self) progress.becomeProbe();
  }

  /** How sending the snapshot of a `snapshot` message went. */
  reportSnapshot(peer: PeerId, outcome: "finished" | "failed"): void {
    const progress = this.#state.progress.get(peer);
    if (progress?.state !== "snapshot") return;
    // The follower is asked again from the start of the log. A split may have given it that much meanwhile.
    if (outcome === "failed") progress.pendingSnapshot = this.#state.log.firstIndex - 1;
    progress.becomeProbe();
    // The follower's own answer, or its answer to a heartbeat, says when to continue.
    progress.isProbeOut = true;
  }

  hasReady(): boolean {
    const state = this.#state;
    return (
      state.outbox.length > 0 ||
      state.isSendDue ||
      state.held.length > 0 ||
      state.log.hasUnwritten ||
      state.log.hasCommittedToHandOut ||
      this.#hasNewHardState
    );
  }

  ready(): Ready {
    const state = this.#state;
    const append = this.#takeAppend();
    const committed = this.takeCommitted();
    if (state.isLeader && state.isSendDue) sendDueAppends(state);
    state.isSendDue = false;
    const messages = state.outbox;
    state.outbox = [];
    return { append, committed, messages };
  }

  /** The `committed` of the next Ready, ahead of its other parts. These entries are durable here, so they depend on none of those. */
  takeCommitted(): Ready["committed"] {
    const state = this.#state;
    const committed = state.log.takeCommitted(state.limits.committedBytesMax);
    if (state.isLeader) this.#releaseUncommitted(committed);
    return committed;
  }

  /** Of a leader's entries that are not handed out to be applied yet. */
  get uncommittedBytes(): number {
    return this.#state.uncommittedBytes;
  }

  /** How many proposals the next Ready has; 0 if it also has other messages or a new term. */
  get newProposalCount(): number {
    const { isLeader, outbox, held, log } = this.#state;
    const isAll = isLeader && outbox.length === 0 && held.length === 0 && !this.#hasNewHardState;
    return isAll ? log.unwrittenCount : 0;
  }

  /** The append of this sequence, and all before it, are durable. */
  storageAppended(sequence: number): void {
    assert(sequence <= this.#lastSequence, "append % was never handed out", sequence);
    this.#durableSequence = Math.max(this.#durableSequence, sequence);
    const state = this.#state;
    state.log.written(sequence);
    if (state.isLeader) onOwnLogDurable(state);
    while (this.#held[0] !== undefined && this.#held[0].sequence <= sequence) {
      const { messages } = this.#held[0];
      // An array that was shifted empty keeps its room.
      if (this.#held.length === 1) this.#held.length = 0;
      else this.#held.shift();
      this.#release(messages);
    }
  }

  /**
   * The state before the log's first entry is still being written. Holds back all promises until the returned
   * function is called.
   */
  holdVotesAndAcks(): () => void {
    const sequence = ++this.#lastSequence;
    return () => {
      this.storageAppended(sequence);
    };
  }

  /** Every committed entry up to the index has been applied. */
  applied(index: number): void {
    const state = this.#state;
    state.log.applied(index);
    leaveJointWhenDue(state);
    // A change of the configuration that had not been applied may have prevented the campaign.
    if (state.campaignAskedIn === state.term && state.role === "follower") {
      campaign(state, "transfer");
    }
  }

  /**
   * Asks a leader to let the group sleep: no ticks and no heartbeats. `isLive` says which peers are up.
   * Others may lag behind, and the group must be woken when they return. Returns false if there is still
   * work.
   */
  quiesce(isLive: (peer: PeerId) => boolean): boolean {
    const state = this.#state;
    const { log } = state;
    if (state.isQuiescent) return true;
    const isIdle =
      state.isLeader &&
      state.transferee === nobody &&
      !isJoint(state.configuration) &&
      log.lastIndex === log.commitIndex &&
      log.lastIndex === log.appliedIndex &&
      !this.hasReady();
    if (!isIdle) return false;
    const others = [...state.progress.values()].filter((progress) => progress.peer !== state.self);
    const awake = others.filter((progress) => isLive(progress.peer));
    if (!awake.every((progress) => isSettled(state, progress))) return false;
    for (const progress of awake) sendHeartbeat(state, progress, true);
    state.isQuiescent = true;
    return true;
  }

  /** Ends the sleep here, and on a leader everywhere. */
  wake(): void {
    this.#stopQuiescence();
  }

  /** Somebody waits for followers to apply what is committed. Otherwise they hear of it with the next entry or tick. */
  announceCommit(): void {
    if (this.#state.isLeader) announceCommit(this.#state);
  }

  get self(): PeerId {
    return this.#state.self;
  }

  get role(): Role {
    return this.#state.role;
  }

  get term(): number {
    return this.#state.term;
  }

  /** The leader of this term, or `nobody` if it is unknown. */
  get leader(): PeerId {
    return this.#state.leader;
  }

  get lastIndex(): number {
    return this.#state.log.lastIndex;
  }

  get commitIndex(): number {
    return this.#state.log.commitIndex;
  }

  get appliedIndex(): number {
    return this.#state.log.appliedIndex;
  }

  get isQuiescent(): boolean {
    return this.#state.isQuiescent;
  }

  get configuration(): Configuration {
    return this.#state.configuration;
  }

  /** Whether the peer counts toward this leader's lease; see StoreSupport. */
  isSupportedBy(peer: PeerId): boolean {
    return isSupportedBy(this.#state, peer);
  }

  /** The progress of each follower. The leader truncates its log accordingly. */
  *peers(): Iterable<PeerStatus> {
    const { progress, configuration } = this.#state;
    for (const follower of progress.values()) {
      const { peer, match, next, state, isActive, inFlightCount } = follower;
      yield {
        peer,
        isLearner: configuration.learners.includes(peer),
        match,
        next,
        state,
        isActive,
        isSupporting: this.isSupportedBy(peer),
        inFlightMessages: inFlightCount,
      };
    }
  }

  status(): RaftStatus {
    const { self, role, term, vote, leader, configuration, isQuiescent, transferee, log } =
      this.#state;
    return {
      self,
      role,
      term,
      vote,
      leader,
      firstIndex: log.firstIndex,
      lastIndex: log.lastIndex,
      commitIndex: log.commitIndex,
      appliedIndex: log.appliedIndex,
      configuration,
      isQuiescent,
      transferee,
      peers: [...this.peers()],
    };
  }

  #dispatch(message: Message): void {
    const state = this.#state;
    switch (message.kind) {
      case "append":
      case "heartbeat":
      case "snapshot":
        assert(!state.isLeader, "% leads term %, and so do we", message.from, message.term);
        if (message.kind === "append") onAppend(state, message);
        else if (message.kind === "heartbeat") onHeartbeat(state, message);
        else onSnapshot(state, message);
        break;
      case "appendResponse":
        if (state.isLeader) onAppendResponse(state, message);
        break;
      case "heartbeatResponse":
        if (state.isLeader) onHeartbeatResponse(state, message);
        break;
      case "preVote":
        onPreVote(state, message);
        break;
      case "vote":
        onVote(state, message);
        break;
      case "preVoteResponse":
        // A granted pre-vote is for the term after ours, unless it is late.
        if (!message.granted || message.term === state.term + 1) onVoteAnswer(state, message);
        break;
      case "voteResponse":
        onVoteAnswer(state, message);
        break;
      case "timeoutNow":
        state.campaignAskedIn = state.term;
        campaign(state, "transfer");
        break;
      case "relinquish":
        break;
    }
  }

  /** Nothing of an old term changes us; but its leader and its candidates should learn of ours. */
  #answerOldTerm(message: Message): void {
    const state = this.#state;
    switch (message.kind) {
      case "append":
      case "heartbeat":
      case "snapshot":
        state.sendWhenDurable({
          kind: "heartbeatResponse",
          from: state.self,
          to: message.from,
          term: state.term,
          supportEpoch: 0,
        });
        break;
      case "preVote":
        answerPreVote(state, message.from, undefined);
        break;
      default:
        break;
    }
  }

  #refuseProposal(commandBytes: number): DropReason | undefined {
    const state = this.#state;
    if (!state.isLeader) return "notLeader";
    if (!state.isVoter) return "removed";
    if (this.isTransferring) return "transferring";
    const wouldBe = state.uncommittedBytes + commandBytes;
    if (state.uncommittedBytes > 0 && wouldBe > state.limits.uncommittedBytesMax) {
      return "tooMuchUncommitted";
    }
    return undefined;
  }

  get #hasNewHardState(): boolean {
    const { term, vote } = this.#state;
    return term !== this.#writtenTerm || vote !== this.#writtenVote;
  }

  /**
   * A new commit index alone is not worth a write, because a restart finds it again. But it is written with
   * every change of the configuration. A replica that holds such an entry must know after a restart that the
   * previous change is committed. If it were two changes behind, it could win an election among members that
   * no longer exist.
   */
  #takeAppend(): StorageAppend | undefined {
    const state = this.#state;
    const { log, term, vote } = state;
    if (!this.#hasNewHardState && !log.hasUnwritten) {
      this.#holdOrRelease();
      return undefined;
    }
    const sequence = ++this.#lastSequence;
    const { snapshot, entries } = log.takeUnwritten(sequence);
    const needsHardState =
      this.#hasNewHardState || entries.some((entry) => entry.kind === "configuration");
    this.#writtenTerm = term;
    this.#writtenVote = vote;
    this.#holdOrRelease();
    return {
      sequence,
      hardState: needsHardState ? { term, vote, commit: log.commitIndex } : undefined,
      snapshot,
      entries,
    };
  }

  /** Held messages wait for the last append that was handed out, if that is not durable yet. */
  #holdOrRelease(): void {
    const state = this.#state;
    if (state.held.length === 0) return;
    const messages = state.held;
    state.held = [];
    if (this.#durableSequence === this.#lastSequence) this.#release(messages);
    else this.#held.push({ sequence: this.#lastSequence, messages });
  }

  #release(messages: readonly Message[]): void {
    const state = this.#state;
    for (const message of messages) {
      if (message.to !== state.self) state.send(message);
      else if (message.term === state.term) this.#dispatch(message);
    }
  }

  #releaseUncommitted(committed: readonly Entry[]): void {
    const state = this.#state;
    if (state.uncommittedBytes === 0) return;
    let bytes = 0;
    for (const entry of committed) bytes += entryBytes(entry);
    // Entries of earlier terms were never counted.
    state.uncommittedBytes = Math.max(0, state.uncommittedBytes - bytes);
  }

  #stopQuiescence(): void {
    const state = this.#state;
    if (!state.isQuiescent) return;
    state.isQuiescent = false;
    state.electionElapsed = 0;
    // The next tick of a leader sends heartbeats, which wake the others.
    state.heartbeatElapsed = state.limits.heartbeatTicks;
  }
}

/**
 * Pre-votes and their grants refer to a term that nobody has entered yet. A peer that releases us from a
 * promise says nothing about terms: it may have been removed, and only returns the term that it was asked
 * with.
 */
function movesTerm(message: Message): boolean {
  if (message.kind === "preVote" || message.kind === "relinquish") return false;
  return message.kind !== "preVoteResponse" || !message.granted;
}

/** A member that has yet to promise its store's support could never become a voter or the leader. */
function isSettled(state: RaftState, { peer, match, supportEpoch }: Progress): boolean {
  return match === state.log.lastIndex && supportEpoch >= (state.support?.receivedFrom(peer) ?? 0);
}

/**
 * Late answers to a leader, and its own request to sleep, let the group sleep on. Where a round trip takes longer than a tick,
 * the answers to the last heartbeat are always late.
 */
function endsQuiescence(state: RaftState, message: Message): boolean {
  if (message.term > state.term) return true;
  if (message.kind === "heartbeat") return !message.quiesce;
  if (message.kind === "heartbeatResponse") {
    const progress = state.progress.get(message.from);
    if (progress === undefined || message.term < state.term) return true;
    return message.supportEpoch !== progress.supportEpoch || !isSettled(state, progress);
  }
  return message.kind !== "appendResponse" || message.rejected;
}
