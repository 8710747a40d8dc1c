import { ownVersions } from "#base/cluster-version.ts";
import { assert } from "#base/assert.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { BeginOptions, KvTransaction } from "#kv/api.ts";
import type { RangeRequest } from "#range/range-requests.ts";
import type { RangeResponse } from "#range/range-responses.ts";
import { transactionRecordPrefix } from "#range/transaction-record.ts";
import { key } from "./range-transactions.ts";
import { SimCluster } from "./sim-cluster.ts";

/** Values by the names of their keys; undefined for none. */
export type Rows = Record<string, string | undefined>;

/** A request that has arrived at a node, and is not carried out before `release`. */
export interface HeldRequest {
  readonly request: RangeRequest;
  readonly release: () => Promise<RangeResponse>;
}

/** Three simulated nodes with the ranges 1 and 2, which meet at the key p. At first node 1 serves both, and all nodes know it. */
export class TwoServedRanges {
  readonly cluster: SimCluster;

  private constructor(cluster: SimCluster) {
    this.cluster = cluster;
  }

  /** The keys a and x have the value 0. */
  static async start(seed: number, clusterVersion = ownVersions.max): Promise<TwoServedRanges> {
    const cluster = new SimCluster(seed, {
      knobs: { rebalanceEnabled: false },
      servedBy: () => ({ ...ownVersions, max: clusterVersion }),
    });
    await cluster.bootstrap(3);
    const ranges = new TwoServedRanges(cluster);
    await ranges.split("p");
    await cluster.time.runFor(1_000);
    for (const rangeId of [1, 2]) await ranges.serveFrom(rangeId, 1);
    await cluster.time.run(ranges.writing(1, { a: "0", x: "0" }).commit());
    for (const nodeId of [1, 2, 3]) await ranges.read("ax", nodeId);
    await cluster.time.runFor(1_000);
    return ranges;
  }

  async split(name: string): Promise<void> {
    const { splits } = this.cluster.node(1).running.cluster;
    const outcome = await this.cluster.time.run(splits.splitAt(key(name)));
    assert(outcome.kind === "done", "the range was not split");
  }

  async serveFrom(rangeId: RangeId, nodeId: NodeId): Promise<void> {
    const { cluster } = this;
    const holder = cluster.leaseholder(rangeId) ?? nodeId;
    const replica = cluster.node(holder).running.stores.replica(rangeId);
    // A new leader refuses until it has heard from the successor, which may be the slower follower.
    let isOffered = holder === nodeId;
    const offer = () => (isOffered ||= replica?.transferLease(nodeId) === true);
    assert(offer() || (await cluster.time.runUntil(offer, 10)), "the transfer was refused");
    const isServed = () => cluster.leaseholder(rangeId) === nodeId;
    assert(await cluster.time.runUntil(isServed, 5_000), "the lease has not moved");
  }

  /** A transaction with these writes, ready to commit. */
  writing(nodeId: NodeId, rows: Rows, options?: BeginOptions): KvTransaction {
    return write(this.cluster.kv(nodeId).begin(options), rows);
  }

  /** Each letter names a key. */
  async read(names: string, nodeId: NodeId = 3): Promise<Rows> {
    const reading = this.cluster
      .kv(nodeId)
      .begin()
      .getMany([...names].map(key));
    const values = await this.cluster.time.run(reading);
    const texts = values.map((value) => value && Buffer.from(value).toString());
    return Object.fromEntries([...names].map((name, at) => [name, texts[at]]));
  }

  /** The length of a range's log on node 1. */
  entries(rangeId: RangeId): number {
    return this.cluster.node(1).running.stores.replica(rangeId)?.raft.lastIndex ?? 0;
  }

  /** Resolves to whether the nodes that are up come to have no intents and no records of transactions. */
  becomesClean(withinMs = 1_000): Promise<boolean> {
    const isClean = () =>
      this.cluster.upNodes.every(({ running: { store } }) => {
        const records = store
          .rangeIds()
          .flatMap((id) => store.rangeStateNames(id, transactionRecordPrefix));
        return store.intentCount === 0 && records.length === 0;
      });
    return this.cluster.time.runUntil(isClean, withinMs);
  }

  /** Begins the work, and lets time pass until the first commit that decides a transaction arrives at node 1. */
  async holdDecision(begin: () => void): Promise<HeldRequest> {
    const { stores } = this.cluster.node(1).running;
    const execute = stores.execute.bind(stores);
    let held: HeldRequest | undefined;
    stores.execute = (rangeId, request, signal) => {
      if (request.kind !== "commit" || request.decides === undefined)
        return execute(rangeId, request, signal);
      stores.execute = execute;
      return new Promise((resolve) => {
        // Without the signal: a node need not have noticed that the caller is gone.
        const release = () => {
          const answer = Promise.resolve(execute(rangeId, request));
          resolve(answer);
          return answer;
        };
        held = { request, release };
      });
    };
    begin();
    await this.cluster.time.runUntil(() => held !== undefined, 1_000);
    assert(held !== undefined, "no commit has come to decide a transaction");
    return held;
  }
}

export function write(transaction: KvTransaction, rows: Rows): KvTransaction {
  for (const [name, value] of Object.entries(rows)) {
    if (value === undefined) transaction.remove(key(name));
    else transaction.put(key(name), Buffer.from(value));
  }
  return transaction;
}
