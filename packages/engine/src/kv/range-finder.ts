import { compareBytes } from "#base/bytes.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import type { NodeId, RangeId, Span } from "#base/ids.ts";
import { firstSplitKey, rangeDescriptorSpanAbove, rangeDescriptorSpanFrom } from "#base/keys.ts";
import type { RangeDirectory } from "#cluster/range-directory.ts";
import { answersQuery, type RangeLocation, type RangeQuery } from "#cluster/range-locations.ts";
import type { RangeRefusal, RangeResponse } from "#range/range-responses.ts";
import {
  decodeRangeDescriptor,
  type RangeDescriptor,
  type ReplicaDescriptor,
} from "#range/range-descriptor.ts";
import type { Counter, Runtime } from "#runtime/ports.ts";
import type { CallProblem, RangeCalls } from "./range-calls.ts";

/** Records read by each look-up, so that a scan over many ranges needs few of them. */
const recordsPerLookUp = 64;
const recordBytesMax = 64 * 1024;
const recordTimeoutMs = 1_000;
/** A look-up in the records gives up after so many replicas and ranges. */
const recordAttemptsMax = 6;

/** Descriptors that proved wrong, up to which generation. */
export class StaleDescriptors {
  #generations: Map<RangeId, number> | undefined;

  add({ rangeId, generation }: RangeDescriptor): void {
    this.#generations ??= new Map();
    this.#generations.set(rangeId, Math.max(generation, this.#generations.get(rangeId) ?? 0));
  }

  covers({ rangeId, generation }: RangeDescriptor): boolean {
    return generation <= (this.#generations?.get(rangeId) ?? -1);
  }

  clear(): void {
    this.#generations = undefined;
  }
}

const noDoubts = new StaleDescriptors();

/**
 * Nodes that were asked in vain for a range. If all possible leaseholders were asked and one of them has no
 * replica of it, the range is probably elsewhere, and its descriptor becomes doubtful. A node that does not
 * answer, or knows no leaseholder, proves nothing by itself. But it must not keep the range from being found
 * either.
 */
export class FailedLookups {
  #rangeId: RangeId = 0;
  #generation = 0;
  readonly #nodes = new Set<NodeId>();
  #isMissing = false;

  /** Returns true when all were asked. */
  add({ descriptor }: RangeLocation, node: NodeId, refusal: Refusal): boolean {
    const { rangeId, generation } = descriptor;
    if (rangeId !== this.#rangeId || generation !== this.#generation) {
      this.#rangeId = rangeId;
      this.#generation = generation;
      this.#nodes.clear();
      this.#isMissing = false;
    }
    switch (refusal.kind) {
      case "noReplica":
        this.#isMissing = true;
        break;
      case "notReached":
      case "noAnswer":
      case "unavailable":
        break;
      case "notLeaseholder":
        // A replica left behind when the range moved says this for as long as it exists.
        if (refusal.leaseholder !== 0) return false;
        break;
      default:
        return false;
    }
    this.#nodes.add(node);
    return this.#isMissing && this.hasAskedAll(descriptor);
  }

  /** For the descriptor of the last `add`. */
  hasAskedAll(descriptor: RangeDescriptor): boolean {
    return serving(descriptor).every(({ nodeId }) => this.#nodes.has(nodeId));
  }
}

/** The replicas that may hold the lease. Only these are asked. */
export function serving({ replicas }: RangeDescriptor): readonly ReplicaDescriptor[] {
  return replicas.filter(({ role }) => role !== "learner");
}

/** Why a replica did not carry out a request. */
export type Refusal = RangeRefusal | CallProblem | { readonly kind: "unknown" };

export function isRefusal(response: RangeResponse | CallProblem): response is Refusal {
  switch (response.kind) {
    case "notLeaseholder":
    case "rangeMismatch":
    case "noReplica":
    case "busy":
    case "unavailable":
    case "unknown":
    case "notReached":
    case "noAnswer":
      return true;
    default:
      return false;
  }
}

export interface RangeFinderOptions {
  readonly runtime: Runtime;
  readonly directory: RangeDirectory;
  readonly calls: RangeCalls;
  readonly self: NodeId;
}

/**
 * Finds ranges: in the directory, otherwise in the replicated meta records, otherwise by asking other nodes.
 *
 *   directory ─→ record of the range, in the range that holds it ─→ record of that range … ─→ peers
 *
 * - The records of ranges that contain records are all in range 1, at the start of the keyspace. So the way
 *   up ends after two steps; range 1 is found by asking.
 * - Records lag behind the ranges. The finder tries what they say, and refusals correct it.
 */
export class RangeFinder {
  readonly #options: RangeFinderOptions;
  readonly #lookUps: Counter;
  readonly #reroutes: Counter;
  /** Running look-ups by the first record they need. Others that need the same record wait for it. */
  readonly #underWay = new Map<string, Promise<RangeLocation | undefined>>();
  /** Ranges that peers are being asked for, see seekElsewhere. */
  readonly #sought = new Set<RangeId>();

  constructor(options: RangeFinderOptions) {
    this.#options = options;
    const { metrics } = options.runtime;
    this.#lookUps = metrics.counter(
      "range_lookups",
      "ranges that were looked for beyond what this node knew, by where",
      ["source"],
    );
    this.#reroutes = metrics.counter(
      "range_reroutes",
      "requests that had to be sent again, by what the first replica said",
      ["reason"],
    );
  }

  /** Tries all sources once. Returns undefined if none of them knows the range at present. */
  async locate(
    query: RangeQuery,
    doubts: StaleDescriptors = noDoubts,
    signal?: AbortSignal,
  ): Promise<RangeLocation | undefined> {
    const { directory } = this.#options;
    const isAcceptable = (descriptor: RangeDescriptor) => !doubts.covers(descriptor);
    const known = directory.query(query);
    if (known !== undefined && isAcceptable(known.descriptor)) return known;
    const recorded = await this.#lookUpOnce(query);
    signal?.throwIfAborted();
    if (recorded !== undefined && isAcceptable(recorded.descriptor)) return recorded;
    this.#lookUps.add(1, { source: "peers" });
    return directory.ask(query, isAcceptable, signal);
  }

  /**
   * All replicas that this node knows of have got nothing done for long, or cannot be reached. The range may have moved
   * away from them while this node could not hear of it. So the peers are asked, for the requests that come next.
   */
  seekElsewhere({ descriptor }: RangeLocation): void {
    const { directory } = this.#options;
    const { rangeId, generation, span } = descriptor;
    if (this.#sought.has(rangeId)) return;
    this.#sought.add(rangeId);
    const isNewer = (found: RangeDescriptor) => found.generation > generation;
    void directory.ask({ kind: "holding", key: span.start }, isNewer).finally(() => {
      this.#sought.delete(rangeId);
    });
  }

  #lookUpOnce(query: RangeQuery): Promise<RangeLocation | undefined> {
    const span = recordsFor(query);
    const name = Buffer.from(span.start).toString("latin1");
    let lookUp = this.#underWay.get(name);
    if (lookUp === undefined) {
      lookUp = this.#lookUp(query, span).finally(() => this.#underWay.delete(name));
      this.#underWay.set(name, lookUp);
    }
    return lookUp;
  }

  /** Reads the records from this range on, and learns all of them. */
  async #lookUp(query: RangeQuery, span: Span): Promise<RangeLocation | undefined> {
    // Range 1 is found by asking.
    if (query.kind === "holding" && compareBytes(query.key, firstSplitKey) < 0) return undefined;
    const { directory } = this.#options;
    this.#lookUps.add(1, { source: "records" });
    const descriptors = await this.#readRecords(span);
    for (const descriptor of descriptors) directory.learn(descriptor, 0);
    const known = directory.query(query);
    if (known !== undefined) return known;
    // The directory ignores it if a newer descriptor overlaps it. Its replicas know where to continue.
    const descriptor = descriptors.find((found) => answersQuery(found, query));
    return descriptor === undefined ? undefined : { descriptor, leaseholder: 0 };
  }

  async #readRecords(span: Span): Promise<readonly RangeDescriptor[]> {
    const { directory } = this.#options;
    let rest = span;
    let hasMovedOn = false;
    const tried = new Set<NodeId>();
    for (let attempt = 0; attempt < recordAttemptsMax; attempt++) {
      const query = { kind: "holding", key: rest.start } as const;
      // A range may contain its own record. Looking up the next range in the records could then mean waiting
      // for this very look-up.
      const location = hasMovedOn
        ? (directory.query(query) ?? (await directory.ask(query, () => true)))
        : await this.locate(query);
      if (location === undefined) return [];
      const within = clip(rest, location.descriptor.span);
      const target = this.target(location, tried);
      tried.add(target);
      const response = await this.#scan(location, target, within);
      if (response.kind !== "rows") {
        if (isRefusal(response)) this.learn(location, target, response);
        else return [];
        continue;
      }
      directory.learnLeaseholder(location.descriptor.rangeId, target);
      if (response.rows.length > 0) {
        // Copy the rows, because they may be views of a frame and descriptors are kept.
        return response.rows.map(({ value }) => decodeRangeDescriptor(Uint8Array.from(value)));
      }
      const next = response.rest?.start ?? location.descriptor.span.end;
      if (next === undefined || isAtEnd(next, rest)) return [];
      rest = { start: next, end: rest.end };
      hasMovedOn = true;
      tried.clear();
    }
    return [];
  }

  #scan(
    { descriptor }: RangeLocation,
    node: NodeId,
    span: Span,
  ): RangeResponse | Promise<RangeResponse | CallProblem> {
    return this.#options.calls.execute(
      { node, rangeId: descriptor.rangeId },
      {
        kind: "scan",
        span,
        timestamp: undefined,
        uncertaintyLimit: zeroTimestamp,
        rowsMax: recordsPerLookUp,
        bytesMax: recordBytesMax,
        reverse: false,
      },
      { timeoutMs: recordTimeoutMs },
    );
  }

  /** Returns true if every node was asked once. */
  hasTriedAll({ descriptor }: RangeLocation, tried: ReadonlySet<NodeId>): boolean {
    return serving(descriptor).every(({ nodeId }) => tried.has(nodeId));
  }

  /** The leaseholder if it is known, otherwise the next replica, beginning with this node's own. */
  target({ leaseholder, descriptor }: RangeLocation, tried: ReadonlySet<NodeId>): NodeId {
    const { self } = this.#options;
    if (leaseholder !== 0 && !tried.has(leaseholder)) return leaseholder;
    const voters = serving(descriptor);
    const untried = voters.filter(({ nodeId }) => !tried.has(nodeId));
    const next = untried.find(({ nodeId }) => nodeId === self) ?? untried[0] ?? voters[0];
    return next?.nodeId ?? self;
  }

  /** Learns from a refusal. Returns true if it names the next node to ask. */
  learn({ descriptor }: RangeLocation, target: NodeId, refusal: Refusal): boolean {
    const { directory } = this.#options;
    const { rangeId } = descriptor;
    this.#reroutes.add(1, { reason: refusal.kind });
    switch (refusal.kind) {
      case "notLeaseholder": {
        const leaseholder = refusal.leaseholder === target ? 0 : refusal.leaseholder;
        if (refusal.descriptor !== undefined) directory.learn(refusal.descriptor, leaseholder);
        directory.learnLeaseholder(rangeId, leaseholder);
        return leaseholder !== 0;
      }
      case "rangeMismatch":
        directory.forget(rangeId);
        // A node that refuses for this reason serves the range, and probably both halves if it was split.
        for (const found of refusal.descriptors) directory.learn(found, target);
        return refusal.descriptors.some((found) => found.generation > descriptor.generation);
      case "noReplica":
      case "unavailable":
      case "notReached":
      case "noAnswer":
        directory.learnLeaseholder(rangeId, 0);
        return descriptor.replicas.length > 1;
      default:
        return false;
    }
  }
}

/** The span of the meta records, beginning with that of the range in question. */
function recordsFor(query: RangeQuery): Span {
  return query.kind === "holding"
    ? rangeDescriptorSpanAbove(query.key)
    : rangeDescriptorSpanFrom(query.end);
}

/** The beginning of the span, up to the end of the other one. */
function clip(span: Span, within: Span): Span {
  const { end } = within;
  if (end === undefined || (span.end !== undefined && compareBytes(span.end, end) <= 0))
    return span;
  return { start: span.start, end };
}

function isAtEnd(key: Uint8Array, span: Span): boolean {
  return span.end !== undefined && compareBytes(key, span.end) >= 0;
}
