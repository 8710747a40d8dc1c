import { compareBytes } from "#base/bytes.ts";
import type { RangeId } from "#base/ids.ts";
import { containsKey, spansOverlap } from "#base/spans.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import { checkReplicas } from "./kv-checker.ts";
import type { KeyName, ReplicaRecord, VersionHistory, VersionRecord } from "./kv-history.ts";
import type { SimCluster } from "./sim-cluster.ts";
import { decodeKey, encodeKey, readStoreHistory, workloadSpan } from "./sim-store-history.ts";

const settleMsMax = 60_000;

/**
 * What must be true of the ranges of a cluster that is whole again: they tile the keyspace, nobody holds a
 * replica that its range does not name, each node knows how many leases it holds, all replicas of a range come
 * to the same entries, and what they hold then is the same.
 */
export class SimRangesCheck {
  readonly #cluster: SimCluster;
  readonly #problem: (text: string) => void;

  constructor(cluster: SimCluster, problem: (text: string) => void) {
    this.#cluster = cluster;
    this.#problem = problem;
  }

  /** By those who serve them: each leaseholder knows its own range best. In key order. */
  descriptors(): readonly RangeDescriptor[] {
    const latest = new Map<RangeId, RangeDescriptor>();
    for (const { running } of this.#cluster.upNodes) {
      for (const { rangeId, descriptor, isLeaseholder } of running.stores.replicas) {
        if (descriptor !== undefined && isLeaseholder) latest.set(rangeId, descriptor);
      }
    }
    return [...latest.values()].sort((a, b) => compareBytes(a.span.start, b.span.start));
  }

  /** Undefined when the ranges that are served tile the keyspace; else what is wrong. */
  findGap(): string | undefined {
    const descriptors = this.descriptors();
    if (descriptors.length === 0) return "nobody serves anything";
    if (descriptors[0]?.span.start.length !== 0) return "nobody serves the start of the keyspace";
    for (const [at, { rangeId, span }] of descriptors.entries()) {
      const next = descriptors[at + 1];
      if (next === undefined) {
        if (span.end !== undefined) return `nobody serves what is behind range ${rangeId}`;
      } else if (span.end === undefined || compareBytes(span.end, next.span.start) !== 0) {
        return `range ${rangeId} ends at ${show(span.end)}, range ${next.rangeId} begins at ${show(next.span.start)}`;
      }
    }
    return undefined;
  }

  /** A name of the workload in each range that can hold one. */
  workloadKeys(): readonly { readonly rangeId: RangeId; readonly key: string }[] {
    return this.descriptors().flatMap(({ rangeId, span }) => {
      if (!spansOverlap(span, workloadSpan)) return [];
      const isInside = compareBytes(span.start, workloadSpan.start) > 0;
      const key = isInside ? decodeKey(span.start) : "a";
      return compareBytes(encodeKey(key), span.end ?? encodeKey("~")) < 0 ? [{ rangeId, key }] : [];
    });
  }

  /** All versions of all ranges, once everybody has come to the same state. */
  async run(): Promise<VersionHistory> {
    const { time } = this.#cluster;
    await time.runUntil(() => this.#findUnsettled() === undefined, settleMsMax);
    const unsettled = this.#findUnsettled();
    if (unsettled !== undefined) this.#problem(`the ranges do not settle: ${unsettled}`);
    const truth = new Map<KeyName, readonly VersionRecord[]>();
    for (const descriptor of this.descriptors()) {
      for (const [key, versions] of await this.#historyOf(descriptor)) truth.set(key, versions);
    }
    return truth;
  }

  #findUnsettled(): string | undefined {
    const gap = this.findGap();
    if (gap !== undefined) return gap;
    const byId = new Map(this.descriptors().map((descriptor) => [descriptor.rangeId, descriptor]));
    for (const { nodeId, running } of this.#cluster.upNodes) {
      for (const { rangeId, replicaId } of running.stores.replicas) {
        const isNamed = byId
          .get(rangeId)
          ?.replicas.some((named) => named.nodeId === nodeId && named.replicaId === replicaId);
        if (isNamed !== true) {
          return `node ${nodeId} holds replica ${replicaId} of range ${rangeId}, which does not name it`;
        }
      }
      for (const { rangeId, descriptor } of running.stores.replicas) {
        // Intents of the system come before those of the workload.
        const intents =
          descriptor === undefined ? [] : running.store.intentsIn(descriptor.span, Infinity);
        const intent = intents.find(({ key }) => containsKey(workloadSpan, key));
        if (intent !== undefined) {
          return `node ${nodeId} holds an intent on ${decodeKey(intent.key)} in range ${rangeId}`;
        }
      }
    }
    for (const { nodeId, running } of this.#cluster.upNodes) {
      const { replicas, leaseCount } = running.stores;
      const held = replicas.filter(({ isLeaseholder }) => isLeaseholder).length;
      if (leaseCount !== held)
        return `node ${nodeId} counts ${leaseCount} leases, and holds ${held}`;
    }
    // A replica that is missing is named first: some range is always a moment behind.
    let behind: string | undefined;
    for (const { rangeId, generation, replicas } of byId.values()) {
      const indexes = replicas.map(({ nodeId }) => {
        const replica = this.#cluster.node(nodeId).life?.stores.replica(rangeId);
        return replica?.descriptor?.generation === generation ? replica.raft.appliedIndex : 0;
      });
      const state = `replicas of range ${rangeId} have applied ${indexes.join(", ")}`;
      if (indexes.includes(0)) return state;
      if (new Set(indexes).size !== 1) behind ??= state;
    }
    return behind;
  }

  async #historyOf({ rangeId, span, replicas }: RangeDescriptor): Promise<VersionHistory> {
    const { time } = this.#cluster;
    const records: ReplicaRecord[] = [];
    for (const { nodeId } of replicas) {
      const { life } = this.#cluster.node(nodeId);
      if (life?.stores.replica(rangeId)?.descriptor === undefined) continue;
      const read = readStoreHistory(life.store, rangeId, span);
      const { appliedIndex, history } = await time.run(read);
      records.push({ node: nodeId, appliedIndex, history });
    }
    for (const { rule, detail } of checkReplicas(records)) {
      this.#problem(`${rule} of range ${rangeId}: ${detail}`);
    }
    // The others hold a part of what this one holds, which checkReplicas finds out where they are level.
    const [truth] = records.toSorted((a, b) => b.appliedIndex - a.appliedIndex);
    if (truth === undefined) this.#problem(`nobody holds range ${rangeId}`);
    return truth?.history ?? new Map();
  }
}

function show(key: Uint8Array | undefined): string {
  return key === undefined ? "the end" : Buffer.from(key).toString("hex");
}
