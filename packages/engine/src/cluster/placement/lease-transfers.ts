import type { NodeId, RangeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import { replicaOn, type RangeDescriptor } from "#range/range-descriptor.ts";
import type { Replica } from "#range/replica.ts";
import type { StoreLiveness } from "#range/store-liveness.ts";
import type { Counter, Runtime } from "#runtime/ports.ts";
import type { LeaseCause } from "#cluster/range-operations.ts";
import type { ClusterSettings } from "#cluster/settings.ts";
import { rulesFor } from "#cluster/zone-config.ts";
import { canLead, leaseTarget, type LeaseFacts } from "./balance.ts";
import { hasCaughtUp } from "./mover.ts";
import type { PlacementHistory } from "./placement-history.ts";
import type { RangeClients } from "./range-clients.ts";
import type { RangeLoads } from "./range-loads.ts";
import type { StoreTable } from "./store-table.ts";

export interface LeaseTransfersOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly replicas: NodeReplicas;
  readonly liveness: Pick<StoreLiveness, "fullPeers" | "isCongestedTo">;
  readonly knobs: Pick<KnobValues, "placementFrozen">;
  readonly stores: StoreTable;
  readonly settings: ClusterSettings;
  readonly loads: RangeLoads;
  readonly clients: RangeClients;
  readonly history: PlacementHistory;
}

/** A transfer that has not succeeded by then is taken for failed. */
const transferMs = 3_000;
const drainedAtOnce = 64;
/**
 * A node that did not take a lease is not offered it again for so long. Each attempt costs the range its leaseholder
 * for seconds, and to replace damaged data, which is one reason to decline, takes a leaseholder. Short enough for a
 * drain to try twice, because a message may have been lost.
 */
const declinedMs = 15_000;

/** A lease that another node was told to take. */
interface Offer {
  readonly to: NodeId;
  readonly term: number;
  readonly atMs: number;
}

/** Hands this node's leases to other nodes, and records in the history which came and went. */
export class LeaseTransfers {
  readonly #options: LeaseTransfersOptions;
  /** Until when the lease of a range is expected to leave. */
  readonly #leaving = new Map<RangeId, number>();
  /** Those that were not taken, as far as this node knows. */
  readonly #offers = new Map<RangeId, readonly Offer[]>();
  /** The term of the last lease in the history, by range. */
  readonly #terms = new Map<RangeId, number>();
  readonly #transferCount: Counter;

  constructor(options: LeaseTransfersOptions) {
    this.#options = options;
    this.#transferCount = options.runtime.metrics.counter(
      "lease_transfers",
      "leases that this node handed to another one",
      ["cause"],
    );
  }

  /** Leases of this node, and those of them that some other node could take over. */
  count(): { readonly held: number; readonly movable: number } {
    const { replicas, stores } = this.#options;
    let held = 0;
    let movable = 0;
    for (const replica of replicas.replicas) {
      const { descriptor } = replica;
      if (descriptor === undefined || !replica.isLeaseholder) continue;
      held++;
      if (leaseTarget(this.factsOf(replica, descriptor), stores.all) !== undefined) movable++;
    }
    return { held, movable };
  }

  /** Returns false, without any effect, if that is impossible now. */
  transfer(replica: Replica, to: NodeId, cause: LeaseCause): boolean {
    const { runtime, nodeId, stores, history } = this.#options;
    const { rangeId, raft } = replica;
    const { term } = raft;
    if (!replica.transferLease(to)) return false;
    this.expectTransfer(rangeId);
    const others = (this.#offers.get(rangeId) ?? []).filter((offer) => offer.to !== to);
    this.#offers.set(rangeId, [...others, { to, term, atMs: runtime.clock.monotonicMs() }]);
    stores.expect(to, { leases: 1 });
    this.#transferCount.add(1, { cause });
    history.add({
      rangeId,
      atMs: runtime.clock.wallMs(),
      kind: "leaseTransferred",
      cause,
      from: [nodeId],
      to: [to],
      detail: "",
    });
    return true;
  }

  /** From now on the range's lease counts as leaving. */
  expectTransfer(rangeId: RangeId): void {
    this.#leaving.set(rangeId, this.#options.runtime.clock.monotonicMs() + transferMs);
  }

  isLeaving(rangeId: RangeId): boolean {
    return this.#leaving.has(rangeId);
  }

  /** What decides where the range's lease may go. */
  factsOf(replica: Replica, descriptor: RangeDescriptor): LeaseFacts {
    const { nodeId, loads, clients, settings } = this.#options;
    return {
      descriptor,
      requestsPerSecond: loads.requestsPerSecond(replica.rangeId),
      client: clients.of(replica.rangeId),
      rules: rulesFor(settings, descriptor.span),
      caughtUp: descriptor.replicas
        .filter(
          (peer) => peer.nodeId !== nodeId && peer.role === "voter" && hasCaughtUp(replica, peer),
        )
        .map((peer) => peer.nodeId),
    };
  }

  /** As `factsOf`, without the nodes that declined the lease of late. For all transfers but an operator's own. */
  prospectsOf(replica: Replica, descriptor: RangeDescriptor): LeaseFacts {
    const facts = this.factsOf(replica, descriptor);
    const offers = this.#offers.get(replica.rangeId);
    if (offers === undefined) return facts;
    const hasDeclined = (node: NodeId) => offers.some(({ to }) => to === node);
    return { ...facts, caughtUp: facts.caughtUp.filter((node) => !hasDeclined(node)) };
  }

  /**
   * As `prospectsOf`, for a lease that may as well stay: on a node without room, its range would take no more rows, and one that stops would take it along.
   * In a congestion, nobody would serve the range while the order to take it queues.
   */
  fitProspectsOf(replica: Replica, descriptor: RangeDescriptor): LeaseFacts {
    const facts = this.prospectsOf(replica, descriptor);
    const { liveness, stores } = this.#options;
    const { unready } = stores;
    const isFit = (node: NodeId) =>
      !liveness.fullPeers.has(node) && !unready.has(node) && !liveness.isCongestedTo(node);
    if (facts.caughtUp.every(isFit)) return facts;
    return { ...facts, caughtUp: facts.caughtUp.filter(isFit) };
  }

  /** Call it when the replica has changed, whether or not it leads: another node may have taken the lease. */
  noteTaken({ rangeId, lease }: Replica): void {
    const offers = this.#offers.get(rangeId);
    if (offers === undefined || lease === undefined) return;
    const isTaken = ({ to, term }: Offer) => to === lease.nodeId && term < lease.sequence;
    this.#keepOffers(rangeId, (offer) => !isTaken(offer));
  }

  #keepOffers(rangeId: RangeId, isKept: (offer: Offer) => boolean): void {
    const kept = (this.#offers.get(rangeId) ?? []).filter(isKept);
    if (kept.length > 0) this.#offers.set(rangeId, kept);
    else this.#offers.delete(rangeId);
  }

  /** Every lease goes that can, while this node sheds them. */
  drain(): void {
    const { nodeId, replicas, stores } = this.#options;
    if (!this.isShedding) return;
    const isDraining = this.#isDraining;
    let left = drainedAtOnce - this.#leaving.size;
    for (const replica of replicas.replicas) {
      if (left <= 0) return;
      const { descriptor, rangeId } = replica;
      if (descriptor === undefined || this.isLeaving(rangeId)) continue;
      if (replica.raft.role !== "leader" || !replica.isLeaseholder) continue;
      if (replicaOn(descriptor, nodeId)?.role !== "voter") continue;
      const to =
        leaseTarget(this.fitProspectsOf(replica, descriptor), stores.all) ??
        (isDraining ? leaseTarget(this.prospectsOf(replica, descriptor), stores.all) : undefined);
      if (to !== undefined && this.transfer(replica, to, isDraining ? "drain" : "diskFull")) left--;
    }
  }

  /** This node is not to hold any lease. Without any room, the entries of other nodes' ranges soon stop its log, and its own ranges with that. */
  get isShedding(): boolean {
    if (this.#isDraining) return true;
    const { nodeId, replicas, knobs, stores, liveness } = this.#options;
    if (!replicas.isOutOfRoom || knobs.placementFrozen) return false;
    return stores.all.some(
      (store) => store.nodeId !== nodeId && canLead(store) && !liveness.fullPeers.has(store.nodeId),
    );
  }

  get #isDraining(): boolean {
    const own = this.#options.stores.find(this.#options.nodeId);
    return own !== undefined && (own.isDraining || own.membership !== "active");
  }

  /** Records that this node holds the range's lease, once in each term. */
  noteHeld({ rangeId, raft }: Replica): void {
    if (this.#terms.get(rangeId) === raft.term) return;
    this.#terms.set(rangeId, raft.term);
    const { runtime, nodeId, history } = this.#options;
    history.add({
      rangeId,
      atMs: runtime.clock.wallMs(),
      kind: "leaseAcquired",
      cause: "election",
      from: [],
      to: [nodeId],
      detail: `term ${raft.term}`,
    });
  }

  dropOld(): void {
    const nowMs = this.#options.runtime.clock.monotonicMs();
    for (const [rangeId, untilMs] of this.#leaving) {
      if (untilMs < nowMs) this.#leaving.delete(rangeId);
    }
    for (const rangeId of this.#offers.keys()) {
      this.#keepOffers(rangeId, ({ atMs }) => atMs + declinedMs > nowMs);
    }
  }

  /** This node does not lead the range any more. */
  forget(rangeId: RangeId): void {
    this.#leaving.delete(rangeId);
    this.#terms.delete(rangeId);
  }
}
