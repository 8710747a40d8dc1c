import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import {
  readRangeDescriptor,
  writeRangeDescriptor,
  type RangeDescriptor,
} from "#range/range-descriptor.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import {
  answersQuery,
  RangeLocations,
  type RangeLocation,
  type RangeQuery,
  type RangeSpread,
} from "./range-locations.ts";

export interface RangeDirectoryOptions {
  readonly stores: NodeReplicas;
  readonly calls: Calls;
  /** Nodes that may be asked, the likeliest to answer first. */
  readonly peers: () => readonly NodeId[];
  /** Locations kept. Default 100,000; tests use few. */
  readonly locationsMax?: number;
}

const locateMethod = "directory.locate";
const locateTimeoutMs = 1_000;
const formatVersion = 2;
const locationsMaxDefault = 100_000;

/**
 * Caches which range holds a key and which node serves it. This node's own replicas, the meta records and the
 * answers of ranges correct it. Entries may be out of date; a node that is asked in vain says where to go
 * instead.
 */
export class RangeDirectory {
  readonly #options: RangeDirectoryOptions;
  readonly #known: RangeLocations;

  constructor(options: RangeDirectoryOptions) {
    this.#options = options;
    const { stores, calls, locationsMax } = options;
    this.#known = new RangeLocations(locationsMax ?? locationsMaxDefault);
    stores.onChange(({ descriptor, leaderNode }) => {
      if (descriptor !== undefined) this.learn(descriptor, leaderNode);
    });
    for (const { descriptor, leaderNode } of stores.replicas) {
      if (descriptor !== undefined) this.learn(descriptor, leaderNode);
    }
    calls.handle(locateMethod, (_from, payload) =>
      Promise.resolve(encodeLocation(this.#whatIsHere(decodeQuery(payload)))),
    );
  }

  /** All known locations, in key order. */
  get locations(): readonly RangeLocation[] {
    return [...this.#known.all()];
  }

  get spread(): RangeSpread {
    return this.#known.spread;
  }

  find(key: Uint8Array): RangeLocation | undefined {
    return this.#known.holding(key);
  }

  /** Its descriptor may not tell: a replica that is removed seldom gets that last entry. */
  hasReplicaHere(rangeId: RangeId): boolean {
    return this.#options.stores.replica(rangeId)?.descriptor !== undefined;
  }

  /** The range of the last keys before this one; of the last keys of all when it is undefined. */
  findBefore(end: Uint8Array | undefined): RangeLocation | undefined {
    return this.#known.find({ kind: "before", end });
  }

  query(query: RangeQuery): RangeLocation | undefined {
    return this.#known.find(query);
  }

  /**
   * Asks this node's own replicas, then the peers one after the other. Learns the answer, and returns it even
   * if a newer entry overlaps it. Returns undefined if no node gives an acceptable one.
   */
  async ask(
    query: RangeQuery,
    isAcceptable: (descriptor: RangeDescriptor) => boolean,
    signal?: AbortSignal,
  ): Promise<RangeLocation | undefined> {
    const { calls, peers } = this.#options;
    const own = this.#whatIsHere(query);
    if (own !== undefined && isAcceptable(own.descriptor)) return own;
    for (const peer of peers()) {
      let location: RangeLocation | undefined;
      try {
        const answer = await calls.call(peer, locateMethod, encodeQuery(query), {
          timeoutMs: locateTimeoutMs,
          signal,
        });
        location = decodeLocation(answer);
      } catch (error) {
        if (signal?.aborted === true) throw error;
        // Another peer may know.
      }
      if (location === undefined || !answersQuery(location.descriptor, query)) continue;
      if (!isAcceptable(location.descriptor)) continue;
      this.learn(location.descriptor, location.leaseholder);
      return this.#known.find(query) ?? location;
    }
    return undefined;
  }

  /** From the cache, or from one of this node's replicas whose location was dropped from it. */
  #whatIsHere(query: RangeQuery): RangeLocation | undefined {
    const known = this.#known.find(query);
    if (known !== undefined) return known;
    for (const { descriptor, leaderNode } of this.#options.stores.unsorted()) {
      if (descriptor === undefined || !answersQuery(descriptor, query)) continue;
      this.learn(descriptor, leaderNode);
      return { descriptor, leaseholder: leaderNode };
    }
    return undefined;
  }

  /** Leaseholder 0 leaves what is known of it. Of two accounts of a key the later one is kept. */
  learn(descriptor: RangeDescriptor, leaseholder: NodeId): void {
    this.#known.learn(descriptor, leaseholder);
  }

  /** 0: the one that was thought to be it is not. */
  learnLeaseholder(rangeId: RangeId, leaseholder: NodeId): void {
    this.#known.learnLeaseholder(rangeId, leaseholder);
  }

  /** The range is not what it was thought to be; the next look-up asks. */
  forget(rangeId: RangeId): void {
    this.#known.forget(rangeId);
  }
}

function encodeQuery(query: RangeQuery): Uint8Array {
  const key = query.kind === "holding" ? query.key : query.end;
  const writer = new ByteWriter()
    .u8(formatVersion)
    .boolean(query.kind === "holding")
    .boolean(key !== undefined);
  return key === undefined ? writer.finish() : writer.bytes(key).finish();
}

function decodeQuery(bytes: Uint8Array): RangeQuery {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format !== formatVersion) throw new MalformedBytes(`query format ${format}`);
  const isHolding = reader.boolean();
  const key = reader.boolean() ? reader.bytes() : undefined;
  if (!isHolding) return { kind: "before", end: key };
  if (key === undefined) throw new MalformedBytes("query without key");
  return { kind: "holding", key };
}

function encodeLocation(location: RangeLocation | undefined): Uint8Array {
  const writer = new ByteWriter().u8(formatVersion).boolean(location !== undefined);
  if (location !== undefined) {
    writer.varint(location.leaseholder);
    writeRangeDescriptor(writer, location.descriptor);
  }
  return writer.finish();
}

/** A copy: the location outlives the frame that it came in. */
function decodeLocation(bytes: Uint8Array): RangeLocation | undefined {
  const reader = new ByteReader(Uint8Array.from(bytes));
  const format = reader.u8();
  if (format !== formatVersion) throw new MalformedBytes(`location format ${format}`);
  if (!reader.boolean()) return undefined;
  const leaseholder = reader.varint();
  return { leaseholder, descriptor: readRangeDescriptor(reader) };
}
