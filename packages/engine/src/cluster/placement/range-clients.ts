import type { NodeId, RangeId } from "#base/ids.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Replica } from "#range/replica.ts";
import type { Clock } from "#runtime/ports.ts";

/** A little less than a second, so that every second pulse of the placement takes one. */
const sampleMs = 900;
/** A lease stays with the clients that send this many requests, and goes to them only for many more. */
const usedPerSecondMin = 10;
const busyPerSecondMin = 100;
/** One burst moves no lease. */
const busySamplesMin = 2;
/** Clients that make a pause keep their leases for so long. */
const keptMs = 60_000;

interface RangeClient {
  readonly node: NodeId;
  readonly seenAtMs: number;
  /** In so many samples in a row it has kept the range busy. */
  readonly busySamples: number;
}

/** For the ranges that this node leads, the node whose clients send nearly all of their requests. */
export class RangeClients {
  readonly #clock: Clock;
  readonly #stores: NodeReplicas;
  readonly #used: () => readonly Replica[];
  readonly #clients = new Map<RangeId, RangeClient>();
  #sampledAtMs = 0;

  constructor(options: { readonly clock: Clock; readonly stores: NodeReplicas }) {
    this.#clock = options.clock;
    this.#stores = options.stores;
    this.#used = options.stores.use.watch();
  }

  /** Undefined if there is none, or the range has hardly been used of late. */
  of(rangeId: RangeId): NodeId | undefined {
    return this.#clients.get(rangeId)?.node;
  }

  /** Until it has figures of its own, a new range has the clients of the one that it was part of. */
  inherit(rangeId: RangeId, newRangeId: RangeId): void {
    const client = this.#clients.get(rangeId);
    if (client !== undefined) this.#clients.set(newRangeId, { ...client, busySamples: 0 });
  }

  /** Ranges that the clients of another node alone keep busy now, with that node. */
  *elsewhere(): IterableIterator<readonly [RangeId, NodeId]> {
    for (const [rangeId, { node, seenAtMs, busySamples }] of this.#clients) {
      const isBusy = seenAtMs === this.#sampledAtMs && busySamples >= busySamplesMin;
      if (isBusy && node !== this.#stores.nodeId) yield [rangeId, node];
    }
  }

  /** Does its work once in `sampleMs`, however often it is called. */
  sample(): void {
    const nowMs = this.#clock.monotonicMs();
    const lastMs = this.#sampledAtMs;
    if (nowMs - lastMs < sampleMs) return;
    this.#sampledAtMs = nowMs;
    const due = new Set(this.#used());
    for (const [rangeId, { seenAtMs }] of this.#clients) {
      const replica = this.#stores.replica(rangeId);
      if (nowMs - seenAtMs > keptMs) this.#clients.delete(rangeId);
      else if (replica !== undefined) due.add(replica);
    }
    for (const replica of due) {
      if (replica.isClosed) continue;
      const { rangeId, raft, origins } = replica;
      const { count, main } = origins.take(this.#stores.nodeId);
      const perSecond = (count * 1_000) / (nowMs - lastMs);
      if (perSecond < usedPerSecondMin && !this.#clients.has(rangeId)) continue;
      // A new range has no leader for a moment.
      const mayLead = raft.role === "leader" || replica.leaderNode === 0;
      if (mayLead && perSecond < usedPerSecondMin) continue;
      const before = this.#clients.get(rangeId);
      this.#clients.delete(rangeId);
      if (raft.role !== "leader" || main === undefined) continue;
      const busyBefore =
        before?.node === main && before.seenAtMs === lastMs ? before.busySamples : 0;
      const busySamples = perSecond >= busyPerSecondMin ? busyBefore + 1 : 0;
      this.#clients.set(rangeId, { node: main, seenAtMs: nowMs, busySamples });
    }
  }
}
