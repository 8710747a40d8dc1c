import type { NodeId, RangeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { LivenessTable } from "#cluster/liveness-table.ts";
import type { Members } from "#cluster/members.ts";
import type { MoveCause, StuckRange } from "#cluster/range-operations.ts";
import type { ClusterSettings } from "#cluster/settings.ts";
import { rulesFor } from "#cluster/zone-config.ts";
import { decide } from "./allocator.ts";
import { balanceStep, canLead, leaseTarget, mayBeUneven, type LeaseFacts } from "./balance.ts";
import { LeaseTransfers } from "./lease-transfers.ts";
import { RangeClients } from "./range-clients.ts";
import { RangeLoads } from "./range-loads.ts";
import { MovePauses } from "./move-pauses.ts";
import { Mover, type MoveOrder } from "./mover.ts";
import { PlacementHistory } from "./placement-history.ts";
import { StoreTable } from "./store-table.ts";

export interface PlacementOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly stores: NodeReplicas;
  readonly members: Members;
  readonly liveness: LivenessTable;
  readonly settings: ClusterSettings;
  readonly knobs: Pick<
    KnobValues,
    | "deadNodeMs"
    | "placementFrozen"
    | "rebalanceEnabled"
    | "rebalanceIntervalMs"
    | "rebalanceMovesMax"
    | "rebalanceMoveTimeoutMs"
  >;
  /** Tells the next leaseholder about an unfinished move. The message may be lost. */
  readonly passOn: (to: NodeId, order: MoveOrder) => Promise<void>;
}

interface KeptOrder {
  readonly order: MoveOrder;
  /** This node passed on the move, and continues it if no other node takes the lease. */
  readonly isPassedOn: boolean;
  readonly untilMs: number;
}

/** A change often comes with others. */
const soonMs = 20;
const pulseMs = 500;
/** While moves are under way or leases are to leave. */
const busyPulseMs = 100;
/** Each range is looked at once in this time though nothing happened to it, or more seldom when there are thousands. */
const scanMs = 60_000;
const scannedPerPulseMax = 16;
/** Looks in one turn of the event loop. */
const looksPerTurn = 100;
/** A node receives one snapshot at a time; a few more should be waiting. */
const movesToOneNodeMax = 3;
/** A passed-on move is forgotten if no leaseholder takes it over within this time. */
const orderMs = 10_000;
/** For balance, one lease moves per second, plus one for every 25 that another node has fewer. */
const leasesPerGap = 25;

/**
 * Takes care of the replicas and leases of ranges whose leases this node holds.
 *
 *   range changed, nodes changed, a minute has passed → queue → decide → move | stuck
 *   each second → one step toward even leases and load
 *   draining → every lease moves away
 *
 * - A range is checked when it or the nodes have changed. A scan every minute or every few minutes finds what
 *   no event reported. An idle cluster does almost nothing here.
 * - At most `rebalanceMovesMax` moves run at the same time, repairs first.
 * - While the cluster is frozen, nothing starts automatically, but operators' commands are carried out.
 */
export class Placement {
  readonly mover: Mover;
  readonly history = new PlacementHistory();
  readonly loads: RangeLoads;
  readonly stores: StoreTable;
  readonly leases: LeaseTransfers;
  readonly clients: RangeClients;
  readonly #options: PlacementOptions;
  readonly #queue = new Set<RangeId>();
  readonly #repairs = new Set<RangeId>();
  readonly #improvements = new Set<RangeId>();
  readonly #stuck = new Map<RangeId, StuckRange>();
  readonly #pauses: MovePauses;
  readonly #orders = new Map<RangeId, KeptOrder>();
  readonly #underReplicated = new Set<RangeId>();
  readonly #stops: Cancel[] = [];
  #signature = "";
  #isDue = false;
  #isClosed = false;
  #scanAt = 0;
  #scanIds: readonly RangeId[] = [];
  #stopBusy: Cancel | undefined;
  #balancedAtMs = 0;
  /** Since when each look has found a step for the sake of load. */
  #overloadedSinceMs: number | undefined;

  constructor(options: PlacementOptions) {
    this.#options = options;
    const { runtime, nodeId, stores, knobs } = options;
    this.loads = new RangeLoads({ clock: runtime.clock, stores });
    this.clients = new RangeClients({ clock: runtime.clock, stores });
    this.stores = new StoreTable(options);
    this.leases = new LeaseTransfers({
      runtime,
      nodeId,
      knobs: options.knobs,
      liveness: options.liveness,
      replicas: stores,
      stores: this.stores,
      settings: options.settings,
      loads: this.loads,
      clients: this.clients,
      history: this.history,
    });
    this.#pauses = new MovePauses(runtime.random);
    this.mover = new Mover({
      runtime,
      nodeId,
      stores: this.stores,
      history: this.history,
      knobs,
      handOver: (replica, candidates, order) => this.#handOver(replica, candidates, order),
      ended: (rangeId, isDone) => {
        this.#moveEnded(rangeId, isDone);
      },
    });
    const { metrics } = runtime;
    metrics.observeGauge("range_moves", "moves of replicas under way here", () => this.mover.count);
    metrics.observeGauge(
      "ranges_stuck",
      "ranges led here that want a change which is not possible now",
      () => this.#stuck.size,
    );
    metrics.observeGauge(
      "ranges_under_replicated",
      "ranges led here with fewer live voters than they should have",
      () => this.#underReplicated.size,
    );
  }

  start(): void {
    const { runtime, stores, members, liveness, settings } = this.#options;
    this.#stops.push(
      runtime.clock.every(pulseMs, () => {
        this.#pulse();
      }),
      stores.onChange((replica) => {
        this.#changed(replica);
      }),
      members.onChange(() => {
        this.nodesChanged();
      }),
      liveness.onChange(() => {
        this.nodesChanged();
      }),
      settings.onChange(() => {
        this.lookAtAll();
      }),
    );
    this.lookAtAll();
  }

  close(): void {
    this.#isClosed = true;
    this.#keepBusy();
    for (const stop of this.#stops) stop();
  }

  /** Ranges led here that want a change which is not possible now. */
  get stuck(): readonly StuckRange[] {
    return [...this.#stuck.values()];
  }

  /** Stores a passed-on move, in case this node becomes the range's leaseholder. */
  takeOrder(order: MoveOrder, isPassedOn = false): void {
    this.#orders.set(order.rangeId, { order, isPassedOn, untilMs: this.#nowMs + orderMs });
  }

  /** Something about the range makes a look at it worthwhile. */
  look(rangeId: RangeId): void {
    this.#queue.add(rangeId);
    this.#soon();
  }

  get #nowMs(): number {
    return this.#options.runtime.clock.monotonicMs();
  }

  #changed(replica: Replica): void {
    const { rangeId, leaderNode, raft } = replica;
    this.leases.noteTaken(replica);
    if (raft.role === "leader") {
      this.look(rangeId);
      return;
    }
    // The move is the next leaseholder's now, which may have finished it when the lease comes back.
    if (leaderNode !== 0 && this.#orders.get(rangeId)?.isPassedOn === true) {
      this.#orders.delete(rangeId);
    }
    this.#forget(rangeId);
  }

  /** Looks at all ranges when what is known of the nodes has changed in a way that matters. */
  nodesChanged(): void {
    this.stores.forget();
    const { signature } = this.stores;
    if (signature === this.#signature) return;
    this.#signature = signature;
    this.lookAtAll();
  }

  /** Something that concerns every range has changed. */
  lookAtAll(): void {
    for (const { rangeId, raft } of this.#options.stores.replicas) {
      if (raft.role === "leader") this.#queue.add(rangeId);
    }
    this.#pauses.forgetFailures();
    this.#soon();
  }

  #soon(): void {
    if (this.#isDue || this.#isClosed || this.#queue.size === 0) return;
    this.#isDue = true;
    this.#options.runtime.clock.after(soonMs, () => {
      this.#isDue = false;
      this.#turn();
    });
  }

  #turn(): void {
    let left = looksPerTurn;
    for (const rangeId of this.#queue) {
      if (this.#isClosed || left-- === 0) break;
      this.#queue.delete(rangeId);
      this.#lookAt(rangeId);
    }
    this.#soon();
  }

  /** While replicas or leases are on their way, they are looked at more often. */
  #keepBusy(): void {
    const isBusy = !this.#isClosed && (this.mover.count > 0 || this.leases.isShedding);
    if (!isBusy) {
      this.#stopBusy?.();
      this.#stopBusy = undefined;
      return;
    }
    this.#stopBusy ??= this.#options.runtime.clock.every(busyPulseMs, () => {
      for (const rangeId of this.mover.rangeIds) this.#lookAt(rangeId);
      this.leases.drain();
      this.#keepBusy();
    });
  }

  #pulse(): void {
    if (this.#isClosed) return;
    this.nodesChanged();
    this.#keepBusy();
    this.loads.sample();
    this.clients.sample();
    this.#scan();
    this.#startWaiting();
    this.#balance();
    this.leases.dropOld();
    this.#pauses.dropOld(this.#nowMs);
    for (const [rangeId, { untilMs }] of this.#orders) {
      if (untilMs < this.#nowMs) this.#orders.delete(rangeId);
    }
  }

  /** A share of all ranges, so that each has its turn. */
  #scan(): void {
    if (this.#scanAt >= this.#scanIds.length) {
      this.#scanIds = this.#options.stores.replicas.map(({ rangeId }) => rangeId);
      this.#scanAt = 0;
    }
    const share = Math.min(
      scannedPerPulseMax,
      Math.ceil((this.#scanIds.length * pulseMs) / scanMs),
    );
    for (const rangeId of this.#scanIds.slice(this.#scanAt, this.#scanAt + share)) {
      this.#queue.add(rangeId);
    }
    this.#scanAt += share;
    // Here and now: one timer less for each pulse.
    if (!this.#isDue) this.#turn();
  }

  #lookAt(rangeId: RangeId): void {
    const replica = this.#options.stores.replica(rangeId);
    const descriptor = replica?.descriptor;
    if (replica === undefined || descriptor === undefined || replica.raft.role !== "leader") {
      this.#forget(rangeId);
      return;
    }
    // The replica leads but has no lease yet. The next pulse checks again.
    if (!replica.isLeaseholder) {
      this.#improvements.add(rangeId);
      return;
    }
    this.leases.noteHeld(replica);
    this.#takeUpOrder(rangeId);
    if (this.mover.has(rangeId)) this.mover.advance(replica);
    else this.#decide(replica, descriptor);
  }

  #decide(replica: Replica, descriptor: RangeDescriptor): void {
    const { runtime, nodeId, settings, knobs } = this.#options;
    const { rangeId } = replica;
    const rules = rulesFor(settings, descriptor.span);
    this.#countVoters(descriptor, rules.replicationFactor);
    this.#repairs.delete(rangeId);
    this.#improvements.delete(rangeId);
    if (this.leases.isLeaving(rangeId)) {
      this.#improvements.add(rangeId);
      return;
    }
    const decision = decide({ descriptor, leaseholder: nodeId, rules }, this.stores.all, (bound) =>
      runtime.random.integer(bound),
    );
    if (decision.kind === "none" || decision.kind === "wait") {
      this.#stuck.delete(rangeId);
      return;
    }
    if (decision.kind === "stuck") {
      this.#setStuck(rangeId, decision.cause, decision.reason);
      return;
    }
    if (knobs.placementFrozen) {
      if (isRepair(decision.cause))
        this.#setStuck(rangeId, decision.cause, "the cluster is frozen");
      return;
    }
    const isImprovement = !isRepair(decision.cause);
    if (isImprovement && !knobs.rebalanceEnabled) return;
    const present = votersOf(descriptor);
    const newcomers = decision.goal.voters.filter((voter) => !present.includes(voter));
    const mustWait =
      this.#pauses.mustWait(rangeId, isImprovement, this.#nowMs) ||
      this.mover.count >= this.#options.knobs.rebalanceMovesMax ||
      newcomers.some((newcomer) => this.mover.countTo(newcomer) >= movesToOneNodeMax) ||
      (isImprovement && !this.#mayImprove(decision.goal.voters, descriptor));
    if (mustWait) {
      (isImprovement ? this.#improvements : this.#repairs).add(rangeId);
      return;
    }
    this.#stuck.delete(rangeId);
    this.#start(replica, {
      rangeId,
      cause: decision.cause,
      goal: decision.goal,
      leaseholder: 0,
      from: votersOf(descriptor),
      startedAtMs: runtime.clock.wallMs(),
    });
  }

  #start(replica: Replica, order: MoveOrder): void {
    this.mover.start(order);
    this.#keepBusy();
    this.mover.advance(replica);
  }

  /**
   * Several leaseholders see the same gap and close it together: near the end of it only one move at a
   * time, so that they do not overshoot.
   */
  #mayImprove(goal: readonly NodeId[], descriptor: RangeDescriptor): boolean {
    const before = votersOf(descriptor);
    const countOf = (nodes: readonly NodeId[], others: readonly NodeId[]) =>
      nodes
        .filter((nodeId) => !others.includes(nodeId))
        .reduce((sum, nodeId) => sum + (this.stores.find(nodeId)?.replicaCount ?? 0), 0);
    const gap = countOf(before, goal) - countOf(goal, before);
    const movesMax = Math.max(1, Math.floor(gap / 8));
    return this.mover.countOf((cause) => !isRepair(cause)) < movesMax;
  }

  #startWaiting(): void {
    for (const waiting of [this.#repairs, this.#improvements]) {
      let left = 4 * this.#options.knobs.rebalanceMovesMax;
      for (const rangeId of waiting) {
        if (left-- === 0 || this.mover.count >= this.#options.knobs.rebalanceMovesMax) break;
        waiting.delete(rangeId);
        this.#lookAt(rangeId);
      }
    }
  }

  #moveEnded(rangeId: RangeId, isDone: boolean): void {
    if (isDone) this.#pauses.moved(rangeId, this.#nowMs);
    else this.#pauses.failed(rangeId, this.#nowMs);
    this.look(rangeId);
    for (const waiting of [this.#repairs, this.#improvements]) {
      const [next] = waiting;
      if (next !== undefined) this.look(next);
    }
  }

  #takeUpOrder(rangeId: RangeId): void {
    const order = this.#orders.get(rangeId)?.order;
    if (order === undefined) return;
    this.#orders.delete(rangeId);
    if (!this.mover.has(rangeId)) this.mover.goOn(order);
  }

  #handOver(replica: Replica, candidates: readonly NodeId[], order: MoveOrder): boolean {
    const { descriptor } = replica;
    if (descriptor === undefined || this.leases.isLeaving(replica.rangeId)) return false;
    const to = leaseTarget(
      this.leases.prospectsOf(replica, descriptor),
      this.stores.all,
      candidates,
    );
    if (to === undefined) return false;
    this.leases.expectTransfer(replica.rangeId);
    // If the other node does not take the lease, this one continues.
    this.takeOrder(order, true);
    // Whether the order arrives or not, the lease goes: without it, the next one decides for itself.
    void this.#options
      .passOn(to, order)
      .catch(() => {})
      .then(() => {
        if (!this.#isClosed && replica.isLeaseholder) this.leases.transfer(replica, to, "move");
      });
    return true;
  }

  #balance(): void {
    const { nodeId, stores, knobs, runtime } = this.#options;
    if (knobs.placementFrozen || !knobs.rebalanceEnabled || this.leases.isShedding) return;
    this.#followClients();
    // A random pause, because other nodes see the same figures and would act at the same moment.
    const pauseMs = knobs.rebalanceIntervalMs * (0.75 + runtime.random.float() / 2);
    if (this.#nowMs < this.#balancedAtMs + pauseMs) return;
    this.#balancedAtMs = this.#nowMs;
    const overloadedSinceMs = this.#overloadedSinceMs ?? this.#nowMs;
    this.#overloadedSinceMs = undefined;
    if (!mayBeUneven(nodeId, this.stores.all)) return;
    const leases: LeaseFacts[] = [];
    for (const replica of stores.replicas) {
      const { descriptor, rangeId } = replica;
      if (descriptor === undefined || !replica.isLeaseholder) continue;
      if (this.mover.has(rangeId) || this.leases.isLeaving(rangeId)) continue;
      if (!this.loads.knows(replica)) continue;
      leases.push(this.leases.fitProspectsOf(replica, descriptor));
    }
    for (let left = this.#leasesAtOnce(); left > 0; left--) {
      const step = balanceStep(nodeId, leases, this.stores.all);
      const replica = step === undefined ? undefined : stores.replica(step.rangeId);
      if (step === undefined || replica === undefined) return;
      if (step.kind === "replica" || step.cause === "load") {
        this.#overloadedSinceMs = overloadedSinceMs;
        if (this.#nowMs < overloadedSinceMs + RangeLoads.lastingMs) return;
      }
      if (step.kind === "replica") {
        this.#moveForLoad(replica, step.goal.voters, step.leaseholder);
        return;
      }
      leases.splice(
        leases.findIndex(({ descriptor }) => descriptor.rangeId === step.rangeId),
        1,
      );
      if (!this.leases.transfer(replica, step.to, step.cause)) return;
      this.stores.expect(nodeId, { leases: -1 });
      if (step.cause !== "load") continue;
      // The figures tell of it only after the next sample.
      this.#balancedAtMs = this.#nowMs + RangeLoads.sampleMs * 2;
      return;
    }
  }

  /** A lease is served best by the node whose clients use the range, if they are all on one. */
  #followClients(): void {
    const { stores } = this.#options;
    for (const [rangeId, client] of this.clients.elsewhere()) {
      const replica = stores.replica(rangeId);
      const to = this.stores.find(client);
      if (replica?.descriptor === undefined || !replica.isLeaseholder) continue;
      if (to === undefined || !canLead(to)) continue;
      if (this.mover.has(rangeId) || this.leases.isLeaving(rangeId)) continue;
      if (!this.leases.fitProspectsOf(replica, replica.descriptor).caughtUp.includes(client))
        continue;
      this.leases.transfer(replica, client, "load");
    }
  }

  #moveForLoad(replica: Replica, voters: readonly NodeId[], leaseholder: NodeId): void {
    const { descriptor, rangeId } = replica;
    if (descriptor === undefined || this.mover.count >= this.#options.knobs.rebalanceMovesMax)
      return;
    this.#balancedAtMs = this.#nowMs + RangeLoads.sampleMs * 2;
    this.#start(replica, {
      rangeId,
      cause: "load",
      goal: { voters, learners: [] },
      leaseholder,
      from: votersOf(descriptor),
      startedAtMs: this.#options.runtime.clock.wallMs(),
    });
  }

  #leasesAtOnce(): number {
    const { all } = this.stores;
    const own = all.find(({ nodeId }) => nodeId === this.#options.nodeId)?.leaseCount ?? 0;
    const least = Math.min(own, ...all.filter(canLead).map(({ leaseCount }) => leaseCount));
    return 1 + Math.floor((own - least) / leasesPerGap);
  }

  #setStuck(rangeId: RangeId, cause: MoveCause, reason: string): void {
    const known = this.#stuck.get(rangeId);
    if (known?.reason === reason) return;
    const sinceMs = known?.sinceMs ?? this.#options.runtime.clock.wallMs();
    this.#stuck.set(rangeId, { rangeId, cause, reason, sinceMs });
  }

  #countVoters(descriptor: RangeDescriptor, wanted: number): void {
    const live = descriptor.replicas.filter(
      ({ role, nodeId }) => role === "voter" && this.stores.find(nodeId)?.life === "live",
    );
    if (live.length < wanted) this.#underReplicated.add(descriptor.rangeId);
    else this.#underReplicated.delete(descriptor.rangeId);
  }

  #forget(rangeId: RangeId): void {
    this.mover.drop(rangeId);
    this.leases.forget(rangeId);
    this.#stuck.delete(rangeId);
    this.#repairs.delete(rangeId);
    this.#improvements.delete(rangeId);
    this.#underReplicated.delete(rangeId);
  }
}

function isRepair(cause: MoveCause): boolean {
  return cause !== "replicaCount" && cause !== "load" && cause !== "locality";
}

function votersOf(descriptor: RangeDescriptor): readonly NodeId[] {
  return descriptor.replicas
    .filter(({ role }) => role === "voter")
    .map(({ nodeId }) => nodeId)
    .sort((a, b) => a - b);
}
