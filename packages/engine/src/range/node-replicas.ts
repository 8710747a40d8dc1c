import type { NodeId, RangeId, ReplicaId, Span } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import { spansOverlap } from "#base/spans.ts";
import type { Message } from "#raft/message.ts";
import { Calls, type Cancellation } from "#runtime/calls.ts";
import type { Cancel, Network, Runtime } from "#runtime/ports.ts";
import { findMiddleKey } from "#storage/range-count.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import type { Store } from "#storage/store.ts";
import type { KeyWrite } from "#storage/write-batch.ts";
import { AbandonedTransactions } from "./abandoned-transactions.ts";
import { AppendGate } from "./append-gate.ts";
import type { Applied } from "./applier.ts";
import { GroupCommit } from "./group-commit.ts";
import type { RangeRequest } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import type { ClearingPace } from "./clearing-pace.ts";
import type { FinishedTransactions } from "./finished-transactions.ts";
import { ClosedTimestamps } from "./closed-timestamps.ts";
import { ApplyBudget } from "./apply-budget.ts";
import { DataCare } from "./data-care.ts";
import { GarbageSweeper } from "./garbage-sweeper.ts";
import type { HlcClock } from "./hlc-clock.ts";
import { LeaseCount } from "./lease-count.ts";
import { loadPeriodMs, LoadPeriods } from "./load-sampler.ts";
import { LockHandover } from "./lock-handover.ts";
import { leaveLeases } from "./leave-leases.ts";
import { lockRecords } from "./lock-records.ts";
import { LogTruncation, type LogLimits } from "./log-truncation.ts";
import { FollowerChoices } from "./quick-follower.ts";
import { Quiescence } from "./quiescence.ts";
import { RaftTransport } from "./raft-transport.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";
import { observeRanges } from "./range-metrics.ts";
import { RangeUse } from "./range-use.ts";
import { StatisticsRecount } from "./statistics-recount.ts";
import { isRemoved } from "./replica-state.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { Replica } from "./replica.ts";
import { ReplicaIndex } from "./replica-index.ts";
import type { ComparisonKnobs } from "./replica-comparison.ts";
import { ReplicaTurns } from "./replica-turns.ts";
import { Replicas } from "./replicas.ts";
import { ServingMemory } from "./served-range.ts";
import type { SnapshotMessage } from "./snapshot-frames.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";
import { onChannel, SnapshotSender } from "./snapshot-sender.ts";
import { StartElections } from "./start-elections.ts";
import type { StoreLiveness } from "./store-liveness.ts";

/** Above the longest deadline of a commit, see ServingMemory. */
const recentCommitsTurnMs = 15_000;

const abandonedLookMs = 10_000;

/** Average pause between campaigns of a replica that has just started. */
const startCampaignMs = 250;
const startCampaignsMax = 8;
/** How long the members of a new right half may take to apply the split. */
const splitGraceMs = 2_000;
/** Most descriptors in the answer to a request outside its range. */
const descriptorsTold = 16;

export interface NodeReplicasOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly hlc: HlcClock;
  readonly log: SharedLog;
  readonly store: Store;
  readonly network: Network;
  readonly liveness: StoreLiveness;
  readonly logLimits?: LogLimits;
  readonly knobs: ReplicaHost["knobs"] &
    ComparisonKnobs &
    Pick<KnobValues, "snapshotBytesPerSecond">;
}

/**
 * All replicas of this node, over one shared log and one store.
 *
 * A sleeping replica costs one comparison per tick.
 */
export class NodeReplicas {
  readonly #options: NodeReplicasOptions;
  readonly #replicas: Replicas;
  readonly #transport: RaftTransport;
  readonly #bulk: Calls;
  readonly #sender: SnapshotSender;
  readonly #receiver: SnapshotReceiver;
  /** Protects the data that this node holds. */
  readonly care: DataCare;
  readonly gate: AppendGate;
  readonly #host: ReplicaHost;
  readonly #sweeper: GarbageSweeper;
  readonly #closed: ClosedTimestamps;
  readonly #memory = new ServingMemory();
  readonly #handover: LockHandover;
  /** Reports transactions whose coordinators are gone. */
  readonly abandoned: AbandonedTransactions;
  readonly #changeHandlers = new Set<(replica: Replica) => void>();
  readonly #stops: Cancel[] = [];
  readonly groupCommit: GroupCommit;
  readonly #turns: ReplicaTurns;
  readonly #index = new ReplicaIndex();
  readonly use = new RangeUse<Replica>();
  /** Whoever judges the loads of the replicas ends these. */
  readonly loadPeriods = new LoadPeriods(loadPeriodMs);
  readonly #quiescence: Quiescence;
  readonly #elections: StartElections;
  readonly #recount: StatisticsRecount;
  readonly #leaseCount: LeaseCount;
  readonly #truncation: LogTruncation;
  #isClosed = false;

  private constructor(options: NodeReplicasOptions) {
    this.#options = options;
    const { runtime, hlc, network, log, store } = options;
    this.#replicas = new Replicas({
      ...options,
      make: (rangeId, replicaId) => {
        const replica = new Replica(this.#host, rangeId, replicaId);
        this.#quiescence.add(replica);
        this.#index.note(replica);
        this.#sweeper.lookAt(replica);
        return replica;
      },
      gone: (replica) => {
        this.#sweeper.forget(replica.rangeId);
        this.#turns.forget(replica);
        this.#quiescence.forget(replica);
        this.#elections.forget(replica);
        this.#leaseCount.forget(replica);
        this.#index.forget(replica);
      },
    });
    this.#leaseCount = new LeaseCount({ ...options, index: this.#index });
    this.#truncation = new LogTruncation({ ...options, replicas: this.#replicas });
    this.#quiescence = new Quiescence({
      ...options,
      clock: runtime.clock,
      index: this.#index,
      dozed: (replica) => {
        this.#truncation.truncate(replica.rangeId);
      },
    });
    this.#recount = new StatisticsRecount({
      runtime,
      store,
      spanOf: (rangeId) => this.#replicas.get(rangeId)?.descriptor?.span,
    });
    this.gate = new AppendGate(runtime.clock, store);
    this.#transport = new RaftTransport({
      runtime,
      hlc,
      network,
      deliver: (from, rangeId, message) => {
        if (this.gate.admits(message)) this.#deliver(from, rangeId, message);
      },
    });
    this.groupCommit = new GroupCommit(runtime.clock, this.#memory.figures);
    this.#turns = new ReplicaTurns({
      clock: runtime.clock,
      group: this.groupCommit,
      process: (replica) => {
        replica.process();
        this.#index.note(replica);
        const isAsleep = replica.raft.isQuiescent || this.#elections.isAsleep(replica);
        if (!isAsleep && !replica.isClosed) this.#quiescence.add(replica);
      },
      flush: () => {
        this.#transport.flush();
      },
    });
    this.#bulk = new Calls(runtime, onChannel(network, "bulk"));
    this.#sender = new SnapshotSender({
      runtime,
      log,
      store,
      calls: this.#bulk,
      knobs: options.knobs,
    });
    this.#receiver = new SnapshotReceiver({
      runtime,
      store,
      calls: this.#bulk,
      replicaFor: (rangeId, message) => this.#replicas.receiverOf(rangeId, message.to),
      replicas: () => this.replicas,
      dissolve: (replica) => this.#replicas.dissolve(replica),
      isBeingCleared: (span) => this.#replicas.isBeingCleared(span),
    });
    this.care = new DataCare({
      ...options,
      calls: this.#bulk,
      sender: this.#sender,
      replica: (rangeId) => this.#replicas.get(rangeId),
      replicas: () => this.#replicas.values(),
      led: () => this.#index.ledBy(options.nodeId),
    });
    this.abandoned = new AbandonedTransactions({
      hlc,
      store,
      led: () => this.#index.ledBy(options.nodeId),
    });
    this.#closed = new ClosedTimestamps({
      runtime,
      hlc,
      network,
      nodeId: options.nodeId,
      replica: (rangeId) => this.#replicas.get(rangeId),
      liveness: options.liveness,
    });
    this.#handover = new LockHandover({
      runtime,
      network,
      locks: this.#memory.locks,
      replica: (rangeId) => this.#replicas.get(rangeId),
    });
    this.#sweeper = new GarbageSweeper(runtime, store);
    this.#elections = new StartElections({
      clock: runtime.clock,
      nodeId: options.nodeId,
      liveness: options.liveness,
      campaign: (replica) => {
        replica.raft.campaign();
        this.#schedule(replica);
        this.#campaignSoon(replica, startCampaignsMax);
      },
    });
    this.#host = {
      ...options,
      memory: this.#memory,
      use: this.use,
      loadPeriods: this.loadPeriods,
      applyBudget: new ApplyBudget(runtime.clock),
      followerChoices: new FollowerChoices(runtime.clock),
      send: (to, rangeId, message, mayWait) => {
        this.#transport.send(to, rangeId, message, mayWait);
      },
      hurry: (to) => {
        this.#transport.hurry(to);
      },
      sendSnapshot: (replica, to, message) => {
        this.#sendSnapshot(replica, to, message);
      },
      schedule: (replica) => {
        this.#schedule(replica);
      },
      compare: (replica, index, timestamp) => this.care.comparison.take(replica, index, timestamp),
      closedTimestampOf: (replica) => this.#closed.of(replica),
      changed: (replica) => {
        this.#closed.touch(replica);
        this.#index.note(replica);
        this.#elections.changed(replica);
        this.#leaseCount.touch(replica);
        this.#sweeper.lookAt(replica);
        for (const handler of this.#changeHandlers) handler(replica);
      },
      removed: (replica) => {
        this.#replicas.remove(replica);
      },
      split: (left, applied) => {
        this.#split(left, applied);
      },
      merged: (left, right) => {
        this.#replicas.merge(left, right);
        // A count that is still running covers only the smaller span.
        this.#recount.add([left.rangeId]);
        this.#sweeper.forget(left.rangeId);
      },
      handOverLocks: (span, to, rangeId) => {
        if (to !== options.nodeId) this.#handover.give(span, to, rangeId);
      },
      handOverLocksTo: (heirId, span) => {
        const to = this.replica(heirId)?.lastLeaseholder ?? 0;
        if (to !== 0 && to !== options.nodeId) this.#handover.give(span, to, heirId);
      },
      hasLocksOf: (rangeId, leaseSequence) => this.#handover.hasLocksOf(rangeId, leaseSequence),
      tookLease: (descriptor, before) => this.#handover.tookLease(descriptor, before),
      descriptorsWithin: (spans) => this.#descriptorsWithin(spans),
    };
  }

  /** Loads the replicas from the store and gives each its log. They do nothing before `start`. */
  static async open(options: NodeReplicasOptions): Promise<NodeReplicas> {
    const replicas = new NodeReplicas(options);
    observeRanges(options.runtime.metrics, {
      clock: options.runtime.clock,
      replicas: replicas.#replicas,
      leaseCount: () => replicas.leaseCount,
      figures: replicas.#memory.figures,
      hlc: options.hlc,
      store: options.store,
    });
    replicas.#sweeper.register();
    await replicas.#replicas.open();
    return replicas;
  }

  /** Starts ticking, receiving and serving. */
  start(): void {
    const { runtime, liveness, store } = this.#options;
    this.#transport.start();
    this.#handover.start();
    this.care.comparison.start();
    store.onFlushed((rangeIds) => this.#truncation.afterFlush(rangeIds));
    this.#stops.push(
      this.#closed.start(),
      this.#quiescence.start(),
      runtime.clock.every(recentCommitsTurnMs, () => {
        this.#memory.turn();
      }),
      runtime.clock.every(abandonedLookMs, () => {
        this.abandoned.look();
      }),
      liveness.onSupportWithdrawn((node) => {
        for (const replica of this.#index.ledBy(node)) replica.wake();
      }),
      liveness.onChange(() => {
        this.#quiescence.livesChanged();
      }),
    );
    // The node stopped before it had counted the halves of a split.
    const guessed = [...this.#replicas.values()].filter(
      ({ rangeId }) => store.statistics(rangeId).isGuess === true,
    );
    this.#recount.add(guessed.map(({ rangeId }) => rangeId));
    const inTurn: Replica[] = [];
    for (const replica of this.#replicas.values()) {
      if (isAlone(replica)) replica.raft.campaign();
      else inTurn.push(replica);
      // Apply committed entries at once, even for replicas that stay asleep.
      this.#schedule(replica);
    }
    this.#quiescence.clear();
    this.#elections.start(inTurn);
    this.#stops.push(() => {
      this.#elections.close();
    });
  }

  /**
   * After a start of all nodes there is no leader and no need to wait for one, so campaign early. If there is
   * a leader, its followers refuse the pre-vote and nothing is disturbed.
   */
  #campaignSoon(replica: Replica, attemptsLeft: number): void {
    const { runtime } = this.#options;
    runtime.clock.after(startCampaignMs * (0.5 + runtime.random.float()), () => {
      if (this.#isClosed || replica.leaderNode !== 0 || attemptsLeft === 0) return;
      // The votes of distant members may still be on their way.
      if (replica.raft.role !== "candidate") replica.raft.campaign();
      this.#schedule(replica);
      this.#campaignSoon(replica, attemptsLeft - 1);
    });
  }

  /**
   * Creates the ranges of a new cluster, split at the keys, with this node as their only replica. Range 1
   * holds the start of the keyspace, and thus the meta records for all ranges.
   */
  bootstrap(
    splitKeys: readonly Uint8Array[] = [],
    records: readonly KeyWrite[] = [],
  ): Promise<void> {
    return this.#replicas.bootstrap(splitKeys, records);
  }

  get nodeId(): NodeId {
    return this.#options.nodeId;
  }

  get finished(): FinishedTransactions {
    return this.#memory.finished;
  }

  get locks(): ServingMemory["locks"] {
    return this.#memory.locks;
  }

  get clearing(): ClearingPace {
    return this.#memory.clearing;
  }

  /** In the order of their range ids. */
  get replicas(): readonly Replica[] {
    return this.#replicas.inOrder;
  }

  /** Like `replicas`, in no particular order. For periodic tasks that visit all replicas. */
  unsorted(): IterableIterator<Replica> {
    return this.#replicas.values();
  }

  /** Subsets of the replicas, for tasks that run often. */
  get index(): Pick<ReplicaIndex, "empty" | "leaders" | "ledBy"> {
    return this.#index;
  }

  /**
   * Row locks that are held or waited for in the ranges that this node serves: at most `locksMax`, with the
   * total number.
   */
  rowLocks(locksMax: number): ReturnType<typeof lockRecords> {
    const served: RangeDescriptor[] = [];
    for (const { isLeaseholder, descriptor } of this.#replicas.values()) {
      if (isLeaseholder && descriptor !== undefined) served.push(descriptor);
    }
    return lockRecords(this.#memory.locks, served, locksMax, this.#options.runtime.clock);
  }

  replica(rangeId: RangeId): Replica | undefined {
    return this.#replicas.get(rangeId);
  }

  /** True if the range has not been served since the start. A request starts it. */
  isStarting(replica: Replica): boolean {
    return this.#elections.isStarting(replica);
  }

  get replicaCount(): number {
    return this.#replicas.size;
  }

  get leaseCount(): number {
    return this.#leaseCount.read();
  }

  /** Live keys and bytes of a range in this store, up to one flush old. */
  statistics(rangeId: RangeId): { readonly liveKeys: number; readonly liveBytes: number } {
    return this.#options.store.statistics(rangeId);
  }

  /**
   * Evaluates the request on this node's replica; returns an answer without a promise if nothing is in the
   * way. An aborted signal cancels what still waits, but not what was proposed. Rejects with 53100 if the
   * disk is full.
   */
  execute(
    rangeId: RangeId,
    request: RangeRequest,
    signal?: Cancellation,
  ): RangeResponse | Promise<RangeResponse> {
    const replica = this.#replicas.get(rangeId);
    if (replica === undefined) return { kind: "noReplica" };
    if (this.#elections.isAsleep(replica)) this.#elections.wake(replica);
    this.use.note(replica);
    try {
      const response = replica.execute(request, signal);
      if (!(response instanceof Promise)) return response;
      return response.catch((error: unknown) => this.care.mending.answer(replica, error));
    } catch (error) {
      return this.care.mending.answer(replica, error);
    }
  }

  /** Called when the lease, the descriptor or the leader of a replica has changed. */
  onChange(handler: (replica: Replica) => void): Cancel {
    this.#changeHandlers.add(handler);
    return () => {
      this.#changeHandlers.delete(handler);
    };
  }

  /** Before a stop: hands leases to other replicas, but none on the nodes `except`. See `leaveLeases` for the time. */
  transferLeases(timeoutMs: number, except?: ReadonlySet<NodeId>): Promise<void> {
    const { nodeId, liveness, runtime } = this.#options;
    const stays = (node: NodeId) => liveness.isLive(node) && except?.has(node) !== true;
    return leaveLeases({ nodeId, stays, clock: runtime.clock }, () => this.replicas, timeoutMs);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#turns.close();
    this.#replicas.close();
    this.#recount.close();
    for (const stop of this.#stops) stop();
    this.care.close();
    this.#sender.close();
    await this.#receiver.close();
    await this.#sweeper.close();
    this.#bulk.close();
    for (const replica of this.#replicas.values()) replica.close();
  }

  /**
   * Removes a replica that, as the caller knows for certain, no longer belongs to its range. Returns false if
   * there is no such replica.
   */
  removeReplica(rangeId: RangeId, replicaId: ReplicaId): boolean {
    return this.#replicas.removeIfHere(rangeId, replicaId);
  }

  /**
   * Drops a replica without data that nobody seems to need. Its votes stay on disk, and the next message
   * recreates it.
   */
  forgetEmptyReplica(rangeId: RangeId, replicaId: ReplicaId): void {
    this.#replicas.forgetEmpty(rangeId, replicaId);
  }

  #schedule(replica: Replica): void {
    this.#closed.touch(replica);
    this.#turns.schedule(replica);
  }

  #deliver(from: NodeId, rangeId: RangeId, message: Message): void {
    if (this.#isClosed) return;
    const replica = this.#replicas.receiverOf(rangeId, message.to);
    if (replica?.replicaId !== message.to) {
      this.#answerForRemoved(from, rangeId, message);
      return;
    }
    this.#elections.rouse(replica);
    replica.step(from, message);
  }

  /** A removed replica is no leader any more; tells that to a sender that still waits for it. */
  #answerForRemoved(from: NodeId, rangeId: RangeId, message: Message): void {
    const { to, term } = message;
    if (message.kind === "relinquish" || !isRemoved(this.#options.store, rangeId, to)) return;
    this.#transport.send(from, rangeId, { kind: "relinquish", from: to, to: message.from, term });
    this.#transport.flush();
  }

  /**
   * A follower that seems to lack the data of a new right half has probably not applied the split yet. It
   * will then have the data without a snapshot.
   */
  #sendSnapshot(replica: Replica, to: NodeId, message: SnapshotMessage): void {
    const { clock } = this.#options.runtime;
    if (clock.monotonicMs() - replica.bornAtMs >= splitGraceMs) {
      void this.#sender.send(replica, to, message);
      return;
    }
    clock.after(splitGraceMs / 4, () => {
      replica.reportSnapshot(message.to, "failed");
    });
  }

  #split(left: Replica, applied: Applied & { readonly kind: "split" }): void {
    const right = this.#replicas.split(left, applied);
    this.#host.changed(left);
    this.#recount.add(right ? [left.rangeId, right.rangeId] : [left.rangeId]);
    if (right === undefined) return;
    // The right half is served only once a follower has applied the split, too.
    left.raft.announceCommit();
    this.#schedule(left);
    // The node that served the range until now should serve both halves.
    if (left.raft.role === "leader") right.raft.campaign();
    else this.#campaignSoon(right, startCampaignsMax);
    this.#schedule(right);
    this.#host.changed(right);
  }

  /** Makes everything applied so far durable. */
  flush(): Promise<void> {
    return this.#options.store.flush();
  }

  /** Called with the ranges whose `statistics` a flush has changed. */
  onFlushed(handler: (rangeIds: readonly RangeId[]) => void): void {
    this.#options.store.onFlushed(handler);
  }

  /** See Store. */
  get overdueBytes(): number {
    return this.#options.store.overdueBytes;
  }

  /** The disk is so full that not even rows can be deleted. */
  get isOutOfRoom(): boolean {
    return this.#options.store.reserve.isUsedUp;
  }

  /**
   * The key at which half of the span's stored bytes are on either side; undefined if it holds too little.
   */
  findMiddleKey(
    span: Span,
  ): Promise<{ readonly key: Uint8Array; readonly leftFraction: number } | undefined> {
    return findMiddleKey(this.#options.store, span);
  }

  /** False while the figures of `statistics` are estimates, because the range was split or merged. */
  isCounted(rangeId: RangeId): boolean {
    return !this.#recount.isDue(rangeId);
  }

  #descriptorsWithin(spans: readonly Span[]): readonly RangeDescriptor[] {
    const found: RangeDescriptor[] = [];
    for (const { descriptor } of this.#replicas.values()) {
      if (descriptor === undefined || found.length === descriptorsTold) continue;
      if (spans.some((span) => spansOverlap(span, descriptor.span))) found.push(descriptor);
    }
    return found;
  }
}

function isAlone(replica: Replica): boolean {
  const { voters, votersOutgoing } = replica.raft.configuration;
  return votersOutgoing.length === 0 && voters.length === 1 && voters[0] === replica.replicaId;
}
