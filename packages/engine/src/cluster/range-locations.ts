import { compareBytes, keyString } from "#base/bytes.ts";
import { FlatSpans, type SpanEntry } from "#base/flat-spans.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import { containsKey, spansOverlap } from "#base/spans.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";

/** Where a range is, as far as this node knows. */
export interface RangeLocation {
  readonly descriptor: RangeDescriptor;
  /** 0 when not known. */
  readonly leaseholder: NodeId;
}

/** A range is looked for by a key that it holds, or by the end of keys of which it holds the last. */
export type RangeQuery =
  | { readonly kind: "holding"; readonly key: Uint8Array }
  /** Undefined: the end of the keyspace. */
  | { readonly kind: "before"; readonly end: Uint8Array | undefined };

export function answersQuery({ span }: RangeDescriptor, query: RangeQuery): boolean {
  if (query.kind === "holding") return containsKey(span, query.key);
  const { end } = query;
  if (end === undefined) return span.end === undefined;
  return (
    compareBytes(span.start, end) < 0 &&
    (span.end === undefined || compareBytes(end, span.end) <= 0)
  );
}

/** What the known ranges come to. */
export interface RangeSpread {
  readonly rangeCount: number;
  /** Each key is in one of them. */
  readonly isWhole: boolean;
  /** Of any range, after a change that is under way. */
  readonly votersMin: number;
  /** That have a replica. */
  readonly nodeIds: ReadonlySet<NodeId>;
}

const recentMax = 3;

interface KnownRange {
  descriptor: RangeDescriptor;
  leaseholder: NodeId;
  readonly startText: string;
}

/**
 * Known locations of ranges, by key and by range id.
 *
 * - They do not overlap. Of two descriptors for one key the higher generation is kept, so a late
 *   account of how things were before a split or a merge does no harm.
 * - At most `locationsMax`; those that were learnt longest ago go first.
 * - Each call takes O(log n), and one more for each range that is displaced.
 */
export class RangeLocations {
  readonly #locationsMax: number;
  readonly #byStart = new OrderedMap<KnownRange>();
  /** In the order in which they were learnt. */
  readonly #byId = new Map<RangeId, KnownRange>();
  readonly #flat = new FlatSpans({ count: () => this.size, inOrder: () => this.#spans() });
  /** Those found last: each statement asks for the catalog's range and its own several times. */
  #recent: RangeLocation[] = [];
  #nextPlace = 0;
  #spread: RangeSpread | undefined;

  constructor(locationsMax: number) {
    this.#locationsMax = locationsMax;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** It goes through all locations, once after each change. */
  get spread(): RangeSpread {
    if (this.#spread !== undefined) return this.#spread;
    const nodeIds = new Set<NodeId>();
    let votersMin = Infinity;
    let next: Uint8Array | undefined = new Uint8Array(0);
    let hasGap = false;
    for (const { descriptor } of this.all()) {
      const { span, replicas } = descriptor;
      hasGap ||= next === undefined || compareBytes(next, span.start) !== 0;
      next = span.end;
      votersMin = Math.min(votersMin, replicas.filter(({ role }) => role === "voter").length);
      for (const { nodeId } of replicas) nodeIds.add(nodeId);
    }
    const isWhole = !hasGap && next === undefined;
    return (this.#spread = { rangeCount: this.size, isWhole, votersMin, nodeIds });
  }

  /** In key order. */
  *all(): IterableIterator<RangeLocation> {
    for (const [, location] of this.#byStart.entries()) yield location;
  }

  /** The range that holds the key. */
  holding(key: Uint8Array): RangeLocation | undefined {
    return this.#flat.find(key) ?? this.#holdingInTree(key);
  }

  #holdingInTree(key: Uint8Array): RangeLocation | undefined {
    const recent = this.#recent;
    for (let at = 0; at < recent.length; at++) {
      const known = recent[at];
      if (known === undefined || !containsKey(known.descriptor.span, key)) continue;
      // The catalog's range stays, however many others come and go.
      if (at === this.#nextPlace % recentMax) this.#nextPlace++;
      return known;
    }
    const found = this.find({ kind: "holding", key });
    if (found === undefined) return undefined;
    recent[this.#nextPlace++ % recentMax] = found;
    return found;
  }

  find(query: RangeQuery): RangeLocation | undefined {
    const cursor = this.#byStart.before(startBound(query));
    if (!cursor.previous()) return undefined;
    return answersQuery(cursor.value.descriptor, query) ? cursor.value : undefined;
  }

  of(rangeId: RangeId): RangeLocation | undefined {
    return this.#byId.get(rangeId);
  }

  /** Leaseholder 0 leaves what is known of it. */
  learn(descriptor: RangeDescriptor, leaseholder: NodeId): void {
    const { rangeId, generation, span } = descriptor;
    const known = this.#byId.get(rangeId);
    if (known !== undefined && generation <= known.descriptor.generation) {
      if (leaseholder !== 0) known.leaseholder = leaseholder;
      if (generation < known.descriptor.generation || descriptor === known.descriptor) return;
      known.descriptor = descriptor;
      this.#spread = undefined;
      return;
    }
    const displaced = this.#overlapping(descriptor);
    if (displaced.some((other) => other.descriptor.generation > generation)) return;
    for (const other of displaced) this.#remove(other);
    if (known !== undefined) this.#remove(known);
    const location: KnownRange = {
      descriptor,
      leaseholder: leaseholder === 0 ? (known?.leaseholder ?? 0) : leaseholder,
      startText: keyString(span.start),
    };
    this.#byStart.set(location.startText, location);
    this.#byId.set(rangeId, location);
    this.#flat.added();
    this.#spread = undefined;
    if (this.#byId.size > this.#locationsMax) this.#evict();
  }

  /** 0: the one that was thought to be it is not. */
  learnLeaseholder(rangeId: RangeId, leaseholder: NodeId): void {
    const known = this.#byId.get(rangeId);
    if (known !== undefined) known.leaseholder = leaseholder;
  }

  forget(rangeId: RangeId): void {
    const known = this.#byId.get(rangeId);
    if (known !== undefined) this.#remove(known);
  }

  #overlapping({ rangeId, span }: RangeDescriptor): readonly KnownRange[] {
    const found: KnownRange[] = [];
    const before = this.#byStart.before(keyString(span.start));
    if (before.previous() && spansOverlap(before.value.descriptor.span, span)) {
      found.push(before.value);
    }
    for (const cursor = this.#byStart.from(keyString(span.start)); cursor.next();) {
      if (!spansOverlap(cursor.value.descriptor.span, span)) break;
      found.push(cursor.value);
    }
    return found.filter((other) => other.descriptor.rangeId !== rangeId);
  }

  *#spans(): Iterable<SpanEntry<RangeLocation>> {
    for (const [start, value] of this.#byStart.entries()) {
      const { end } = value.descriptor.span;
      yield { start, end: end && keyString(end), value };
    }
  }

  #remove(location: KnownRange): void {
    this.#flat.removed();
    this.#recent = [];
    this.#spread = undefined;
    this.#nextPlace = 0;
    this.#byId.delete(location.descriptor.rangeId);
    this.#byStart.delete(location.startText);
  }

  #evict(): void {
    for (const oldest of this.#byId.values()) {
      this.#remove(oldest);
      return;
    }
  }
}

/**
 * An upper bound for the start of the range that answers the query. No other range starts between the two.
 */
function startBound(query: RangeQuery): string | undefined {
  if (query.kind === "holding") return `${keyString(query.key)}\0`;
  return query.end === undefined ? undefined : keyString(query.end);
}
