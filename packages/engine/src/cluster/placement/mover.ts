import type { KnobValues } from "#base/knobs.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { RangeDescriptor, ReplicaDescriptor } from "#range/range-descriptor.ts";
import { waitingEntriesMax } from "#range/quick-follower.ts";
import type { Replica } from "#range/replica.ts";
import type { Counter, Runtime } from "#runtime/ports.ts";
import type { MoveCause, MovePhase, MoveStatus } from "#cluster/range-operations.ts";
import type { MoveGoal } from "./allocator.ts";
import { canLead } from "./balance.ts";
import { nextMoveStep, type MoveStep } from "./move-step.ts";
import type { PlacementHistory } from "./placement-history.ts";
import type { StoreTable } from "./store-table.ts";

/** The goal of a move and when it began. One leaseholder passes it to the next. */
export interface MoveOrder {
  readonly rangeId: RangeId;
  readonly cause: MoveCause;
  readonly goal: MoveGoal;
  /** 0 when any voter may hold the lease afterwards. */
  readonly leaseholder: NodeId;
  /** Voters before the move. */
  readonly from: readonly NodeId[];
  readonly startedAtMs: number;
}

export interface MoverOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly stores: StoreTable;
  readonly history: PlacementHistory;
  readonly knobs: Pick<KnobValues, "rebalanceMoveTimeoutMs">;
  /** Hands the lease to one of them, and the order with it; false when it cannot be now. */
  readonly handOver: (replica: Replica, candidates: readonly NodeId[], order: MoveOrder) => boolean;
  /** The move is over; `isDone` when it came to what it was to come to. */
  readonly ended: (rangeId: RangeId, isDone: boolean) => void;
}

interface Move {
  order: MoveOrder;
  phase: MovePhase;
  detail: string;
  failureCount: number;
  progressAtMs: number;
  progressAtMonotonicMs: number;
  /** Log positions of the new replicas at the last check. */
  matched: number;
  generation: number;
  retryAtMonotonicMs: number;
  /** Set when the move is being undone: why. */
  abortedBecause: string | undefined;
  isHandedOver: boolean;
}

const retryMsMin = 100;
const retryMsMax = 5_000;
/** These take three seconds, in which a node that was only late is heard again. */
const handOverFailuresMax = 4;

/**
 * Carries out moves of replicas, for the ranges whose leases this node holds. It computes each step from the
 * range's present state, so a lost step is simply repeated.
 */
export class Mover {
  readonly #options: MoverOptions;
  readonly #moves = new Map<RangeId, Move>();
  readonly #started: Counter;
  readonly #finished: Counter;
  readonly #aborted: Counter;

  constructor(options: MoverOptions) {
    this.#options = options;
    const { metrics } = options.runtime;
    const count = (name: string, help: string) => metrics.counter(name, help, ["cause"]);
    this.#started = count("range_moves_started", "moves of replicas that began");
    this.#finished = count("range_moves_finished", "moves of replicas that came to their end");
    this.#aborted = count("range_moves_aborted", "moves of replicas that were given up");
  }

  get count(): number {
    return this.#moves.size;
  }

  countOf(isCounted: (cause: MoveCause) => boolean): number {
    let count = 0;
    for (const { order } of this.#moves.values()) if (isCounted(order.cause)) count++;
    return count;
  }

  /** Moves that bring a replica to the node. */
  countTo(nodeId: NodeId): number {
    let count = 0;
    for (const { order } of this.#moves.values()) {
      if (order.goal.voters.includes(nodeId) && !order.from.includes(nodeId)) count++;
    }
    return count;
  }

  get rangeIds(): readonly RangeId[] {
    return [...this.#moves.keys()];
  }

  has(rangeId: RangeId): boolean {
    return this.#moves.has(rangeId);
  }

  start(order: MoveOrder): MoveStatus {
    const move = this.goOn(order);
    for (const nodeId of order.goal.voters) {
      if (!order.from.includes(nodeId)) this.#options.stores.expect(nodeId, { replicas: 1 });
    }
    this.#started.add(1, { cause: order.cause });
    this.#tell(move, "moveStarted", "");
    return this.#status(move);
  }

  /** Continues a move that another leaseholder has begun. */
  goOn(order: MoveOrder): Move {
    const { runtime } = this.#options;
    const move: Move = {
      order,
      phase: "learner",
      detail: "",
      failureCount: 0,
      progressAtMs: runtime.clock.wallMs(),
      progressAtMonotonicMs: runtime.clock.monotonicMs(),
      matched: 0,
      generation: 0,
      retryAtMonotonicMs: 0,
      abortedBecause: undefined,
      isHandedOver: false,
    };
    this.#moves.set(order.rangeId, move);
    return move;
  }

  statuses(): readonly MoveStatus[] {
    return [...this.#moves.values()].map((move) => this.#status(move));
  }

  /** Undoes the parts of a move that have not changed the voters yet. Returns false if there is none. */
  cancel(rangeId: RangeId): boolean {
    const move = this.#moves.get(rangeId);
    if (move === undefined || move.phase === "joint") return false;
    this.#undo(move, "an operator cancelled it");
    return true;
  }

  /** Nothing more can be done here: the lease is elsewhere. */
  drop(rangeId: RangeId): void {
    const move = this.#moves.get(rangeId);
    if (move === undefined) return;
    if (!move.isHandedOver) this.#end(move, "the lease went to another node");
    else this.#moves.delete(rangeId);
  }

  /** Does everything that is possible now. Called when the range has changed, and periodically. */
  advance(replica: Replica): void {
    const move = this.#moves.get(replica.rangeId);
    const { descriptor } = replica;
    if (move === undefined || descriptor === undefined) return;
    const nowMs = this.#options.runtime.clock.monotonicMs();
    this.#noteProgress(move, replica, descriptor);
    this.#giveUpWhenHopeless(move, descriptor, nowMs);
    // An undone move has no goal any more, and needs no lease elsewhere.
    const { goal, leaseholder } =
      move.abortedBecause === undefined
        ? move.order
        : { goal: presentVoters(descriptor), leaseholder: 0 };
    const step = nextMoveStep(
      {
        descriptor,
        leaseholder: this.#options.nodeId,
        leaseholderWanted: leaseholder === 0 ? undefined : leaseholder,
        isCaughtUp: (learner) => hasCaughtUp(replica, learner),
      },
      goal,
    );
    if (step.kind === "done") {
      this.#end(move, move.abortedBecause);
      return;
    }
    move.phase = step.phase;
    if (step.kind === "wait") move.detail = step.detail;
    else if (nowMs >= move.retryAtMonotonicMs) this.#take(move, replica, step, nowMs);
  }

  #take(
    move: Move,
    replica: Replica,
    step: MoveStep & { kind: "change" | "transferLease" },
    nowMs: number,
  ): void {
    let failure: string | undefined;
    if (step.kind === "change") {
      const { steps, descriptor } = step.change;
      const refusal = replica.changeMembers(steps, descriptor);
      // There is one change at a time, and the previous one is still under way.
      if (refusal !== "configurationBusy") failure = refusal;
    } else if (this.#options.handOver(replica, step.candidates, move.order)) {
      move.isHandedOver = true;
      // The new leader needs a moment.
      move.retryAtMonotonicMs = nowMs + retryMsMax;
    } else {
      failure = "no voter that stays can take the lease now";
      // A move that waits for one would keep the range from being repaired, if one of them has died.
      const isHopeless = !step.candidates.some((nodeId) => this.#canLead(nodeId));
      if (isHopeless && move.failureCount >= handOverFailuresMax) this.#undo(move, failure);
    }
    if (failure === undefined) {
      move.detail = "";
      return;
    }
    move.detail = failure;
    move.failureCount++;
    move.retryAtMonotonicMs =
      nowMs + Math.min(retryMsMax, retryMsMin * 2 ** Math.min(move.failureCount, 10));
  }

  #noteProgress(move: Move, replica: Replica, descriptor: RangeDescriptor): void {
    let matched = 0;
    for (const { isLearner, match } of replica.raft.peers()) if (isLearner) matched += match;
    if (descriptor.generation === move.generation && matched === move.matched) return;
    const { clock } = this.#options.runtime;
    if (descriptor.generation !== move.generation) move.retryAtMonotonicMs = 0;
    move.generation = descriptor.generation;
    move.matched = matched;
    move.progressAtMs = clock.wallMs();
    move.progressAtMonotonicMs = clock.monotonicMs();
  }

  #giveUpWhenHopeless(move: Move, descriptor: RangeDescriptor, nowMs: number): void {
    if (move.abortedBecause !== undefined) return;
    if (nowMs - move.progressAtMonotonicMs > this.#options.knobs.rebalanceMoveTimeoutMs) {
      this.#undo(
        move,
        `nothing moved for ${this.#options.knobs.rebalanceMoveTimeoutMs} ms: ${move.detail}`,
      );
      return;
    }
    for (const nodeId of [...move.order.goal.voters, ...move.order.goal.learners]) {
      if (
        descriptor.replicas.some((replica) => replica.nodeId === nodeId && replica.role === "voter")
      )
        continue;
      const store = this.#options.stores.find(nodeId);
      if (store?.life === "live" && store.membership === "active") continue;
      this.#undo(move, `node ${nodeId} is not there any more`);
      return;
    }
    // Check this only when the lease should move. A move that waits for it would keep the range from being
    // repaired.
    const { leaseholder } = move.order;
    if (move.phase !== "lease" || leaseholder === 0) return;
    if (!this.#canLead(leaseholder)) this.#undo(move, `node ${leaseholder} can hold no lease now`);
  }

  #canLead(nodeId: NodeId): boolean {
    const store = this.#options.stores.find(nodeId);
    return store !== undefined && canLead(store);
  }

  #undo(move: Move, reason: string): void {
    move.abortedBecause = reason;
    move.retryAtMonotonicMs = 0;
    const { clock } = this.#options.runtime;
    move.progressAtMonotonicMs = clock.monotonicMs();
  }

  #end(move: Move, failure: string | undefined): void {
    const { rangeId, cause, goal, from } = move.order;
    const { stores, ended } = this.#options;
    this.#moves.delete(rangeId);
    if (failure === undefined) {
      for (const nodeId of from) {
        if (!goal.voters.includes(nodeId)) stores.expect(nodeId, { replicas: -1 });
      }
      this.#finished.add(1, { cause });
    } else {
      this.#aborted.add(1, { cause });
    }
    this.#tell(move, failure === undefined ? "moveFinished" : "moveAborted", failure ?? "");
    ended(rangeId, failure === undefined);
  }

  #tell(move: Move, kind: "moveStarted" | "moveFinished" | "moveAborted", detail: string): void {
    const { runtime, history } = this.#options;
    const { rangeId, cause, from, goal } = move.order;
    const to = goal.voters;
    history.add({ rangeId, atMs: runtime.clock.wallMs(), kind, cause, from, to, detail });
    runtime.log.info("move of replicas", { range: rangeId, kind, cause, from, to, detail });
  }

  #status(move: Move): MoveStatus {
    const { rangeId, cause, from, goal, leaseholder, startedAtMs } = move.order;
    const { abortedBecause, phase, failureCount, progressAtMs } = move;
    return {
      rangeId,
      nodeId: this.#options.nodeId,
      cause,
      from,
      to: goal.voters,
      leaseholder,
      phase,
      detail: abortedBecause === undefined ? move.detail : `is undone: ${abortedBecause}`,
      failureCount,
      startedAtMs,
      progressAtMs,
    };
  }
}

/** The present voters, without learners. */
function presentVoters(descriptor: RangeDescriptor): MoveGoal {
  const voters = descriptor.replicas.filter(({ role }) => role === "voter");
  return { voters: voters.map(({ nodeId }) => nodeId), learners: [] };
}

/**
 * The new replica has nearly the whole log, and gets the rest during the change itself. It must also support
 * the leader, because a voter that does not could cost the leader its lease.
 */
const entriesBehindMax = 64 + waitingEntriesMax;

export function hasCaughtUp({ raft }: Replica, { replicaId }: ReplicaDescriptor): boolean {
  for (const { peer, match, state, isSupporting } of raft.peers()) {
    if (peer !== replicaId) continue;
    return isSupporting && state === "replicate" && match + entriesBehindMax >= raft.commitIndex;
  }
  return false;
}
