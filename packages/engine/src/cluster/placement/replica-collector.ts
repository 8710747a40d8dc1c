import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId, ReplicaId } from "#base/ids.ts";
import { keyMin } from "#base/keys.ts";
import { findHeir } from "#range/merge.ts";
import { hasLeft, type RangeDescriptor } from "#range/range-descriptor.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Cancel, Counter, Runtime } from "#runtime/ports.ts";
import { RangeLocations } from "#cluster/range-locations.ts";
import { readList, writeList } from "./placement-codec.ts";

export interface ReplicaCollectorOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly stores: NodeReplicas;
  readonly calls: Calls;
  /** Other nodes, those that are live first. */
  readonly peers: () => readonly NodeId[];
}

interface ReplicaName {
  readonly rangeId: RangeId;
  readonly replicaId: ReplicaId;
  /** Of the replica's descriptor. 0, without a key, if it has none. */
  readonly generation: number;
  readonly start: Uint8Array;
}

const methods = {
  gone: "placement.replicaGone",
  which: "placement.whichAreGone",
  known: "placement.whichAreKnown",
} as const;
const callTimeoutMs = 2_000;
/** How often replicas that hear of no leader are asked about. */
const periodMs = 2_000;
/** Every replica is asked about once in so many periods: one that sleeps may have missed its end. */
const periodsPerSweep = 30;
const namesPerCall = 2_000;

/**
 * Removes replicas on this node that no longer belong to their ranges. Either the node was away when they
 * were removed, or it was not told, because a range sends nothing to former members.
 *
 * - The proof is a descriptor that has already given out the replica's id and no longer lists it, because ids
 *   are never reused. Another proof is a descriptor of another range that contains this one's first key and
 *   has a higher generation, because only a merge takes that key from a range. Nothing less is enough: a
 *   replica that merely knows no leader may be one of the last with the data.
 * - A replica without data, of a range that no answering node knows, is dropped without proof. It is
 *   recreated if needed.
 * - The leaseholder that removes a member tells it. In all other cases, this node finds out by asking.
 */
export class ReplicaCollector {
  readonly #options: ReplicaCollectorOptions;
  readonly #told = new Map<RangeId, RangeDescriptor>();
  readonly #removed: Counter;
  readonly #stops: Cancel[] = [];
  #suspects = new Map<RangeId, ReplicaId>();
  #empty = new Map<RangeId, ReplicaId>();
  #periods = 0;
  #isAsking = false;

  constructor(options: ReplicaCollectorOptions) {
    this.#options = options;
    const { calls, runtime } = options;
    this.#removed = runtime.metrics.counter(
      "replicas_collected",
      "replicas removed from this node after their ranges had gone on without them",
    );
    calls.handle(methods.gone, (_from, payload) => {
      for (const name of readNames(payload)) this.#collect(name);
      return Promise.resolve(new Uint8Array(0));
    });
    calls.handle(methods.which, (_from, payload) =>
      Promise.resolve(writeNames(this.#whichAreGone(readNames(payload)))),
    );
    calls.handle(methods.known, (_from, payload) => {
      const { stores } = options;
      const isKnown = ({ rangeId }: ReplicaName) =>
        stores.replica(rangeId)?.descriptor !== undefined;
      return Promise.resolve(writeNames(readNames(payload).filter(isKnown)));
    });
  }

  start(): void {
    const { runtime, stores } = this.#options;
    this.#stops.push(
      runtime.clock.every(periodMs, () => {
        void this.#sweep();
      }),
      stores.onChange((replica) => {
        this.#tellMembersThatLeft(replica);
      }),
    );
  }

  close(): void {
    for (const stop of this.#stops) stop();
  }

  /** According to what this node has applied. */
  #whichAreGone(names: readonly ReplicaName[]): readonly ReplicaName[] {
    const { stores } = this.#options;
    let ranges: RangeLocations | undefined;
    return names.filter(({ rangeId, replicaId, generation, start }) => {
      const descriptor = stores.replica(rangeId)?.descriptor;
      if (descriptor !== undefined) return hasLeft(descriptor, replicaId);
      if (generation === 0) return false;
      ranges ??= this.#rangesHere();
      const holder = ranges.find({ kind: "holding", key: start })?.descriptor;
      return holder !== undefined && holder.generation > generation;
    });
  }

  /** Indexed by key, because another node may ask about thousands of ranges that are not here. */
  #rangesHere(): RangeLocations {
    const { stores } = this.#options;
    const ranges = new RangeLocations(stores.replicaCount);
    for (const { descriptor } of stores.unsorted()) {
      if (descriptor !== undefined) ranges.learn(descriptor, 0);
    }
    return ranges;
  }

  #collect({ rangeId, replicaId }: Pick<ReplicaName, "rangeId" | "replicaId">): void {
    const { stores, runtime } = this.#options;
    if (this.#isNeededByLeft(rangeId) || !stores.removeReplica(rangeId, replicaId)) return;
    this.#removed.add();
    runtime.log.info("replica removed: its range went on without it", {
      range: rangeId,
      replicaId,
    });
  }

  #isNeededByLeft(rangeId: RangeId): boolean {
    const { stores } = this.#options;
    const freeze = stores.replica(rangeId)?.freeze;
    return freeze !== undefined && findHeir(freeze, stores.unsorted()) !== undefined;
  }

  #tellMembersThatLeft(replica: Replica): void {
    const { descriptor, rangeId, raft } = replica;
    if (descriptor === undefined || raft.role !== "leader") {
      this.#told.delete(rangeId);
      return;
    }
    const before = this.#told.get(rangeId);
    this.#told.set(rangeId, descriptor);
    for (const { nodeId, replicaId } of before?.replicas ?? []) {
      if (nodeId === this.#options.nodeId || !hasLeft(descriptor, replicaId)) continue;
      this.#options.calls
        .call(
          nodeId,
          methods.gone,
          writeNames([{ rangeId, replicaId, generation: 0, start: keyMin }]),
          {
            timeoutMs: callTimeoutMs,
          },
        )
        .catch(() => {
          // The node asks by itself when it is back.
        });
    }
  }

  async #sweep(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    try {
      this.#periods++;
      const isFull = this.#periods % periodsPerSweep === 0;
      const suspects = new Map<RangeId, ReplicaId>();
      const asked: ReplicaName[] = [];
      const { stores } = this.#options;
      for (const replica of isFull ? stores.unsorted() : stores.index.ledBy(0)) {
        const { rangeId, replicaId, leaderNode, raft, descriptor } = replica;
        if (raft.role === "leader") continue;
        const isLost = leaderNode === 0 && !stores.isStarting(replica);
        if (isLost) suspects.set(rangeId, replicaId);
        // Twice in a row: elections take less.
        if (isFull || (isLost && this.#suspects.get(rangeId) === replicaId)) {
          const generation = descriptor?.generation ?? 0;
          asked.push({ rangeId, replicaId, generation, start: descriptor?.span.start ?? keyMin });
        }
      }
      this.#suspects = suspects;
      await this.#letGoOfEmpty();
      for (let at = 0; at < asked.length; at += namesPerCall) {
        await this.#askAbout(asked.slice(at, at + namesPerCall));
      }
    } finally {
      this.#isAsking = false;
    }
  }

  async #letGoOfEmpty(): Promise<void> {
    const { stores, calls, peers } = this.#options;
    const before = this.#empty;
    this.#empty = new Map();
    const names: ReplicaName[] = [];
    for (const { rangeId, replicaId } of stores.index.empty) {
      this.#empty.set(rangeId, replicaId);
      if (before.get(rangeId) !== replicaId) continue;
      names.push({ rangeId, replicaId, generation: 0, start: keyMin });
    }
    if (names.length === 0) return;
    const answers = await Promise.all(
      peers().map((peer) =>
        calls
          .call(peer, methods.known, writeNames(names), { timeoutMs: callTimeoutMs })
          .then(readNames)
          .catch(() => undefined),
      ),
    );
    const heard = answers.filter((answer) => answer !== undefined);
    if (heard.length === 0) return;
    const known = new Set(heard.flat().map(({ rangeId }) => rangeId));
    for (const { rangeId, replicaId } of names) {
      if (!known.has(rangeId)) stores.forgetEmptyReplica(rangeId, replicaId);
    }
  }

  async #askAbout(names: readonly ReplicaName[]): Promise<void> {
    const { calls, peers } = this.#options;
    const payload = writeNames(names);
    await Promise.all(
      peers().map(async (peer) => {
        try {
          const answer = await calls.call(peer, methods.which, payload, {
            timeoutMs: callTimeoutMs,
          });
          for (const name of readNames(answer)) this.#collect(name);
        } catch {
          // Another peer may know.
        }
      }),
    );
  }
}

function writeNames(names: readonly ReplicaName[]): Uint8Array {
  const writer = new ByteWriter();
  writeList(writer, names, (each, { rangeId, replicaId, generation, start }) => {
    each.varint(rangeId).varint(replicaId).varint(generation).bytes(start);
  });
  return writer.finish();
}

function readNames(payload: Uint8Array): readonly ReplicaName[] {
  return readList(new ByteReader(payload), (reader) => ({
    rangeId: reader.varint(),
    replicaId: reader.varint(),
    generation: reader.varint(),
    start: reader.bytes(),
  }));
}
