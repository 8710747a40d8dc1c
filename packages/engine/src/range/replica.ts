import { assert } from "#base/assert.ts";
import { isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { NodeId, RangeId, ReplicaId, Span } from "#base/ids.ts";
import type { ConfigurationStep } from "#raft/configuration.ts";
import type { Message } from "#raft/message.ts";
import { RaftNode } from "#raft/raft-node.ts";
import type { DropReason } from "#raft/ready.ts";
import type { LogPosition } from "#storage/log-entry.ts";
import type { Cancellation } from "#runtime/calls.ts";
import { Applier, type Applied } from "./applier.ts";
import type { ClosedPlace } from "./closed-place.ts";
import type { RangeRequest } from "./range-requests.ts";
import type { RangeOutage, RangeResponse } from "./range-responses.ts";
import type { Conflict } from "./conflict-history.ts";
import type { LeasePosition } from "./closed-timestamp-frames.ts";
import { IdleTicks } from "./idle-ticks.ts";
import { noLease, type Lease } from "./lease.ts";
import { LeaseKeeper } from "./lease-keeper.ts";
import { LogWrites } from "./log-writes.ts";
import { LoadSampler } from "./load-sampler.ts";
import { MemberNodes } from "./member-nodes.ts";
import { decodeAbsorbed, type Freeze, type MergingCommand } from "./merge.ts";
import { OutageGuard } from "./outage-guard.ts";
import { Proposals } from "./proposals.ts";
import { QuickFollower } from "./quick-follower.ts";
import { encodeRangeDescriptor, type RangeDescriptor } from "./range-descriptor.ts";
import type { ReplicaBreakerView } from "./replica-breaker.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { ReplicaLog } from "./replica-log.ts";
import { ReplicaRepair } from "./replica-repair.ts";
import { RequestOrigins } from "./request-origins.ts";
import {
  emptyConfiguration,
  absorbedName,
  loadReplicaState,
  type ReplicaState,
} from "./replica-state.ts";
import { SplitAndMerge } from "./split-and-merge.ts";
import { nothingServed, type ServedFigures, type ServedReplica } from "./served-range.ts";
import { Serving } from "./serving.ts";
import type { StagedSnapshot } from "./snapshot-receiver.ts";

/** One change to one member. */
export type MembersStep = ConfigurationStep;

/**
 * One copy of a range.
 *
 *   requests ─→ latches ─→ evaluation ─→ raft ─→ shared log ┐ (at the same time)
 *                  ↑                       └──→ followers   ┘
 *                  └──── answer ←── apply ←── committed
 *
 * - Only the leaseholder evaluates requests, before they go to Raft. A command is a batch of versions;
 *   applying it only checks whether its lease is still in force.
 * - The node's clock has moved past every timestamp that was served or committed. So the next commit, at the
 *   clock's `now`, is later than every read here.
 * - A replica without a descriptor has no data: it votes, and waits for a snapshot.
 */
export class Replica implements ServedReplica {
  readonly rangeId: RangeId;
  readonly replicaId: ReplicaId;
  readonly proposals = new Proposals();
  /** Load of all requests since the replica was created, answered or not. */
  readonly load: LoadSampler;
  readonly origins = new RequestOrigins();
  /** When the range was created by a split on this node, by the monotonic clock. */
  bornAtMs = -Infinity;
  /** See RangeUse. */
  listedFor = 0;
  readonly #host: ReplicaHost;
  readonly #raft: RaftNode;
  readonly #lease: LeaseKeeper;
  /** Created with the first request, because most ranges sleep. */
  #serving: Serving | undefined;
  readonly #applier: Applier;
  readonly #writes: LogWrites;
  readonly #outages: OutageGuard;
  readonly #members: MemberNodes;
  readonly #idle: IdleTicks;
  readonly #quick: QuickFollower;
  #state: ReplicaState | undefined;
  #leaderSeen = 0;
  #logHolds = 0;
  #isClosed = false;
  /** Created when the data is damaged, because hardly any ever is. */
  #repair: ReplicaRepair | undefined;
  #restoredCount = 0;
  #closedTimestamp: Timestamp = zeroTimestamp;

  constructor(host: ReplicaHost, rangeId: RangeId, replicaId: ReplicaId) {
    this.#host = host;
    this.rangeId = rangeId;
    this.replicaId = replicaId;
    this.load = new LoadSampler(rangeId, host.loadPeriods);
    this.#members = new MemberNodes(replicaId, host.liveness);
    this.#quick = new QuickFollower(host.followerChoices, this.#members);
    this.#state = loadReplicaState(host.store, rangeId);
    const rangeLog = host.log.rangeLog(rangeId);
    this.#raft = new RaftNode({
      self: replicaId,
      storage: new ReplicaLog(rangeLog, () => {
        const index = this.#raft.appliedIndex;
        const term = rangeLog.term(index);
        const configuration = this.#state?.configuration;
        if (term === undefined || configuration === undefined) return undefined;
        return { index, term, configuration };
      }),
      hardState: rangeLog.hardState.term === 0 ? undefined : rangeLog.hardState,
      configuration: this.#state?.configuration ?? emptyConfiguration,
      appliedIndex: this.#state === undefined ? 0 : host.store.appliedIndex(rangeId),
      randomInteger: (bound) => host.runtime.random.integer(bound),
      support: {
        givenTo: (peer) => this.#members.supportGivenTo(peer),
        receivedFrom: (peer) => this.#members.supportReceivedFrom(peer)?.epoch ?? 0,
        isDelayed: (peer) => this.#members.isDelayed(peer),
        mayVote: () => host.liveness.mayVote(),
        // A replica that cannot apply entries could not even apply its own lease.
        mayLead: () => !this.#applier.isHeld,
        // It would hand the lease back at once, to a node that may want to be rid of it.
        mayTakeOver: () => this.#repair?.isSuspended !== true,
      },
    });
    this.#lease = new LeaseKeeper(this.#raft, this.#members, host);
    this.#idle = new IdleTicks(this.#raft, this.#members);
    this.#outages = new OutageGuard(this, host);
    this.#applier = new Applier({
      rangeId,
      store: host.store,
      clock: host.runtime.clock,
      budget: host.applyBudget,
      raft: this.#raft,
      proposals: this.proposals,
      state: () => this.#state,
      onApplied: (applied) => {
        this.#onApplied(applied);
      },
      compare: (index, timestamp) => host.compare(this, index, timestamp),
      onDrained: () => {
        host.schedule(this);
      },
    });
    this.#writes = new LogWrites({
      rangeId,
      runtime: host.runtime,
      log: host.log,
      idle: () => this.#applier.idle(),
      written: (sequence) => {
        this.#raft.storageAppended(sequence);
        host.schedule(this);
      },
      installed: (index, sequence) => {
        this.#installed(index, sequence);
      },
    });
    this.#learnNodes();
  }

  get #server(): Serving {
    this.#serving ??= new Serving(this.#host, this);
    return this.#serving;
  }

  /** The range's splits and merges. */
  get reshaping(): SplitAndMerge {
    return new SplitAndMerge(this, this.#server);
  }

  /** Undefined while the replica has no data yet. */
  get descriptor(): RangeDescriptor | undefined {
    return this.#state?.descriptor;
  }

  /** The lease in force, as far as this replica has applied the log. */
  get lease(): Lease | undefined {
    return this.#state?.lease;
  }

  get gcThreshold(): Timestamp {
    return this.#state?.gcThreshold ?? zeroTimestamp;
  }

  get raft(): RaftNode {
    return this.#raft;
  }

  /** The leader's node, as far as this replica knows; 0 if unknown. */
  get leaderNode(): NodeId {
    return this.#members.find(this.#raft.leader) ?? 0;
  }

  /**
   * The last holder of the range's lease, as far as this replica has applied the log; 0 if there was none.
   */
  get lastLeaseholder(): NodeId {
    return this.#state?.lease.nodeId ?? 0;
  }

  /** Whether this replica may serve: it holds a lease that has not ended. */
  get isLeaseholder(): boolean {
    return this.#raft.role === "leader" && this.holdsLeaseUntil(this.#host.hlc.now());
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Requests served so far. */
  get figures(): Readonly<ServedFigures> {
    return this.#serving?.figures ?? nothingServed;
  }

  /** The latest conflicts seen here, oldest first. */
  get conflicts(): readonly Conflict[] {
    return this.#serving?.conflicts ?? [];
  }

  /** A frozen range is not served, nor is one with damaged data here. */
  holdsLeaseUntil(timestamp: Timestamp): boolean {
    if (this.#repair?.isSuspended === true || this.#state?.freeze !== undefined) return false;
    return this.#lease.holds(this.#state?.lease, timestamp);
  }

  /** Takes the replica out of service and replaces its data. */
  get repair(): ReplicaRepair {
    this.#repair ??= new ReplicaRepair({
      clock: this.#host.runtime.clock,
      raft: this.#raft,
      applier: this.#applier,
      state: () => this.#state,
      isClosed: () => this.#isClosed,
      changed: () => {
        this.#host.changed(this);
        this.#host.schedule(this);
      },
      replaced: (index) => {
        this.#takeState(index);
        this.#raft.applied(index);
        this.#host.schedule(this);
      },
    });
    return this.#repair;
  }

  /** How often a snapshot replaced its data. */
  get restoredCount(): number {
    return this.#restoredCount;
  }

  /** Like `isLeaseholder`, but also true for a frozen range: this replica decides how the merge ends. */
  get holdsLeaseEvenFrozen(): boolean {
    return this.#lease.holds(this.#state?.lease, this.#host.hlc.now());
  }

  get freeze(): Freeze | undefined {
    return this.#state?.freeze;
  }

  /** Ranges that were merged into this one, oldest first. */
  get absorbed(): readonly RangeId[] {
    return decodeAbsorbed(this.#host.store.rangeState(this.rangeId, absorbedName));
  }

  nextLeaseAppliedIndex(): number {
    return this.#lease.nextIndex();
  }

  schedule(): void {
    this.#host.schedule(this);
  }

  noteUse(): void {
    this.#host.use.note(this);
  }

  descriptorsWithin(spans: readonly Span[]): readonly RangeDescriptor[] {
    return this.#host.descriptorsWithin(spans);
  }

  /** This replica may serve reads at or below this time without a lease; see ClosedTimestamps. */
  get closedTimestamp(): Timestamp {
    const isOutOfService = this.#repair?.isSuspended === true || this.#writes.isInstalling;
    if (this.#state === undefined || isOutOfService) return zeroTimestamp;
    return laterTimestamp(this.#closedTimestamp, this.#host.closedTimestampOf(this));
  }

  /** Keeps the present closed time, whatever leaseholders report about other log positions later. */
  settleClosed(): void {
    this.#closedTimestamp = this.closedTimestamp;
  }

  get appliedPosition(): LeasePosition {
    const { leaseAppliedIndex } = this.#applier;
    return { leaseSequence: this.#state?.lease.sequence ?? 0, leaseAppliedIndex };
  }

  /** See ServingReads. */
  closeFor(follower: LeasePosition, timestamp: Timestamp): ClosedPlace | undefined {
    return this.#server.closeFor(follower, timestamp);
  }

  hasApplied({ leaseSequence, leaseAppliedIndex }: LeasePosition): boolean {
    const sequence = this.#state?.lease.sequence ?? 0;
    if (sequence !== leaseSequence) return sequence > leaseSequence;
    return this.#applier.leaseAppliedIndex >= leaseAppliedIndex;
  }

  /**
   * The log position after which nothing is written at or below the time. Undefined if this replica does not
   * hold the lease, or has such a write under way.
   */
  placeToClose(timestamp: Timestamp): LeasePosition | undefined {
    if (this.#isClosed || !this.holdsLeaseUntil(this.#host.hlc.latest)) return undefined;
    const lowest = this.#serving?.lowestTimestamp;
    if (lowest !== undefined && !isBefore(timestamp, lowest)) return undefined;
    // An index may belong to a command that never reached the log.
    const isIdle = this.proposals.count === 0;
    const leaseAppliedIndex = isIdle ? this.#applier.leaseAppliedIndex : this.#lease.lastIndex;
    return { leaseSequence: this.#raft.term, leaseAppliedIndex };
  }

  /** By the present support; an earlier promise may last longer. */
  get leaseExpiration(): Timestamp {
    return this.#lease.expiration;
  }

  /** Returns an answer without a promise if nothing is in the way, as for most reads. */
  execute(request: RangeRequest, signal?: Cancellation): RangeResponse | Promise<RangeResponse> {
    this.load.note(request);
    this.origins.note(request);
    const refusal = this.#outages.refuse(request);
    if (refusal !== undefined) return refusal;
    const response = this.#server.execute(request, signal);
    return response instanceof Promise ? response.catch(this.#outages.whenStuck) : response;
  }

  /** Set while the range makes no progress, as far as this replica can tell. */
  get outage(): RangeOutage | undefined {
    return this.#outages.outage;
  }

  get breaker(): ReplicaBreakerView {
    return this.#outages.breaker;
  }

  /** Handles a Raft message from another replica of this range. */
  step(from: NodeId, message: Message): void {
    if (this.#isClosed) return;
    this.#members.learn(message.from, from);
    this.#quick.observe(message, this.#raft);
    this.#raft.step(message);
    this.#host.schedule(this);
  }

  /** Call it at every tick while Raft is awake. */
  tick(): void {
    this.#idle.tick(this.proposals.count > 0);
    this.#outages.tick();
    // Also ends waits that began after the last tick.
    if (this.outage !== undefined) this.#serving?.endWaits();
    // After a start thousands of replicas are awake, and most ticks have no effect.
    if (this.#raft.hasReady() || this.#outages.isOpen) this.#host.schedule(this);
  }

  /** Wakes a sleeping leader whose lease may end before this time. */
  renewLease(until: Timestamp): void {
    const raft = this.#raft;
    if (raft.role !== "leader" || !raft.isQuiescent) return;
    if (!isBefore(until, this.#lease.expiration)) this.wake();
  }

  /** Call it when a peer came back, or when a peer that was leading lost its support. */
  wake(): void {
    this.#idle.stayAwake();
    this.#raft.wake();
    this.#host.schedule(this);
  }

  /** Carries out Raft's output. Called once per turn in which something happened. */
  process(): void {
    const raft = this.#raft;
    while (!this.#isClosed && raft.hasReady()) {
      // Do this first, so that the lease is sent together with the entry that begins a new leader's term.
      this.#followRole();
      const { append, committed, messages } = raft.ready();
      if (append !== undefined) this.#writes.append(append);
      for (const message of messages) this.#send(message);
      if (committed.length > 0) this.#applier.apply(committed);
    }
    this.#outages.look();
  }

  /** The part of `process` that does not wait for a GroupCommit. */
  applyCommitted(): void {
    const committed = this.#isClosed ? [] : this.#raft.takeCommitted();
    if (committed.length > 0) this.#applier.apply(committed);
  }

  /**
   * Proposes a change of members: their ids, and a descriptor that lists them. Returns undefined if it was
   * proposed, otherwise the reason.
   */
  changeMembers(
    steps: readonly ConfigurationStep[],
    descriptor: RangeDescriptor,
  ): DropReason | undefined {
    const raft = this.#raft;
    const outcome = raft.proposeConfigurationChange({
      transition: steps.length > 1 ? "joint" : "automatic",
      steps,
      context: encodeRangeDescriptor(descriptor),
    });
    if (outcome.kind === "dropped") return outcome.reason;
    const { voters } = raft.configuration;
    const added = steps.filter(({ kind }) => kind === "addVoter").map(({ peer }) => peer);
    this.#lease.expectVoters([...new Set([...voters, ...added])]);
    this.#host.schedule(this);
    return undefined;
  }

  /**
   * The replica was created by a split that was just applied here. Its state is in the store, and its log
   * begins after `start`. Promises that it made while it was empty stay valid.
   */
  initialise(start: LogPosition): void {
    const state = loadReplicaState(this.#host.store, this.rangeId);
    assert(this.#state === undefined && state !== undefined, "a replica with data is initialised");
    this.#state = state;
    this.#applier.reset(state.leaseAppliedIndex, start.index);
    this.#learnNodes();
    this.#raft.initialise({ ...start, configuration: state.configuration });
  }

  /**
   * Hands over the lease. Nothing is served here until another replica has it. Returns false if that is
   * impossible now.
   */
  transferLease(to: NodeId): boolean {
    const target = this.descriptor?.replicas.find(
      (replica) => replica.nodeId === to && replica.role === "voter",
    );
    if (target === undefined || !this.#lease.transferTo(target.replicaId)) return false;
    // Nobody serves the range until the successor has the whole log.
    this.#host.hurry(to);
    if (this.descriptor !== undefined) {
      this.#host.handOverLocks(this.descriptor.span, to, this.rangeId);
    }
    this.#host.schedule(this);
    return true;
  }

  /**
   * A snapshot has been received completely, and Raft decides whether to use it. Resolves when that is done.
   */
  async restore(from: NodeId, staged: StagedSnapshot): Promise<"installed" | "refused"> {
    if (!this.#writes.stage(staged)) return "refused";
    this.step(from, staged.message);
    this.process();
    if (await this.#writes.settle()) return "installed";
    return this.#applier.isHeld ? this.repair.replace(staged) : "refused";
  }

  reportSnapshot(peer: ReplicaId, outcome: "finished" | "failed"): void {
    if (this.#isClosed) return;
    this.#raft.reportSnapshot(peer, outcome);
    this.#host.schedule(this);
  }

  /** Keeps the log from being truncated until the returned function is called. */
  holdLog(): () => void {
    this.#logHolds++;
    return () => {
      this.#logHolds--;
    };
  }

  get isLogHeld(): boolean {
    return this.#logHolds > 0;
  }

  /** False if the replica has no data, and none is being installed. */
  get holdsData(): boolean {
    return this.#state !== undefined || this.#writes.isInstalling;
  }

  /** Resolves when nothing is being applied or installed any more. Call it after `close`. */
  async whenIdle(): Promise<void> {
    await this.#writes.idle();
    await this.#repair?.idle();
    await this.#applier.idle();
  }

  close(): void {
    this.#isClosed = true;
    this.#writes.close();
    this.#applier.stop();
    this.proposals.abandon();
  }

  /** A snapshot replaced the store's data and the start of the log. */
  #installed(index: number, sequence: number): void {
    this.#takeState(index);
    this.#raft.storageAppended(sequence);
    this.#host.schedule(this);
  }

  #takeState(index: number): void {
    this.#state = loadReplicaState(this.#host.store, this.rangeId);
    assert(this.#state !== undefined, "a snapshot brought no descriptor");
    this.#restoredCount++;
    this.#applier.reset(this.#state.leaseAppliedIndex, index);
    this.proposals.skippedTo(index);
    this.#learnNodes();
    this.#forgetLocks(this.#state.descriptor.span);
    this.#host.changed(this);
  }

  #send(message: Message): void {
    const to = this.#members.find(message.to);
    if (to === undefined) return;
    const mayWait = this.#quick.mayWait(message, to, this.#raft.configuration);
    if (message.kind === "snapshot") this.#host.sendSnapshot(this, to, message);
    else this.#host.send(to, this.rangeId, message, mayWait);
  }

  #followRole(): void {
    const raft = this.#raft;
    this.#lease.followTerm();
    if (raft.leader !== this.#leaderSeen) {
      this.#leaderSeen = raft.leader;
      this.#host.changed(this);
    }
  }

  #onApplied(applied: Applied): void {
    switch (applied.kind) {
      case "writes":
        this.#host.hlc.forward(applied.timestamp);
        break;
      case "lease":
        if (applied.state.lease.nodeId === this.#host.nodeId)
          this.#host.tookLease(applied.state.descriptor, this.lease ?? noLease);
        this.#state = applied.state;
        this.#host.hlc.forward(applied.state.lease.start);
        if (!this.#host.hasLocksOf(this.rangeId, applied.state.lease.sequence)) {
          this.#forgetLocks(applied.state.descriptor.span);
        }
        if (this.proposals.count === 0) this.#idle.sleepSoon();
        this.#host.changed(this);
        break;
      case "split":
        this.#state = applied.state;
        this.#host.hlc.forward(applied.split.timestamp);
        this.#host.split(this, applied);
        break;
      case "merging":
        this.#state = applied.state;
        if (applied.command.kind === "merge") {
          this.#host.hlc.forward(applied.command.timestamp);
          this.#server.absorb(applied.command.timestamp);
          const { span } = applied.command.right;
          this.#forgetLocks(span);
          this.#host.merged(this, applied.command.right);
        } else this.#followFreeze(applied.command, applied.state.descriptor.span);
        this.#host.changed(this);
        break;
      case "threshold":
        this.#state = applied.state;
        this.#host.changed(this);
        break;
      case "members":
        this.#state = applied.state;
        this.#lease.configurationApplied();
        this.#learnNodes();
        this.#host.changed(this);
        if (
          !applied.state.descriptor.replicas.some(({ replicaId }) => replicaId === this.replicaId)
        ) {
          this.#host.removed(this);
        }
        break;
    }
  }

  /** Only the leaseholder keeps row locks. */
  #forgetLocks(span: Span): void {
    const { memory, nodeId } = this.#host;
    if (this.lastLeaseholder !== nodeId) memory.locks.forget(span);
  }

  /** The locks go ahead of the merge: the left range's leaseholder applies it first, and serves the keys at once. */
  #followFreeze(command: MergingCommand, span: Span): void {
    if (command.kind === "unfreeze") this.#forgetLocks(span);
    if (command.kind !== "freeze" || this.lastLeaseholder !== this.#host.nodeId) return;
    this.#host.handOverLocksTo(command.freeze.leftRangeId, span);
  }

  #learnNodes(): void {
    for (const { replicaId, nodeId } of this.#state?.descriptor.replicas ?? []) {
      this.#members.learn(replicaId, nodeId);
    }
  }
}
