import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type { LoadMeasure } from "@holo-fusion/admin-api/load";

export const bucketMs = 10_000;
/** An hour. */
export const bucketCount = 360;
/** Ranges with a series of their own, 5.8 KB each; those that did least of late make room for busier ones. */
export const seriesMax = 2_000;
/** So much of a series' weight is left after each bucket. */
const weightKept = 0.9;
const formatVersion = 1;
const historyMethod = "admin.rangeHistory";

export const measures: readonly LoadMeasure[] = ["reads", "writes", "bytes", "conflicts"];

/** What a replica has counted since it was opened. */
export type RangeCounts = { readonly rangeId: RangeId } & Readonly<Record<LoadMeasure, number>>;

const nothingYet: Readonly<Record<LoadMeasure, number>> = {
  reads: 0,
  writes: 0,
  bytes: 0,
  conflicts: 0,
};

/**
 * Counts of one range, by measure and bucket. Bucket n of all is [n, n + 1) · 10 s since 1970, on every
 * node alike.
 */
interface Series {
  /** measures.length rows of bucketCount; a bucket's place is its number modulo bucketCount. */
  readonly counts: Float32Array;
  /** The latest bucket with anything in it. */
  activeBucket: number;
  /** As of that bucket: the weights of all changes, the older the less. So ranges that are equally busy do not displace each other. */
  weight: number;
}

/**
 * One node's counts of the asked-for buckets, per range: one list a measure. It ends with the bucket in which
 * the node last looked at its counters: what comes after is not counted yet, which is not nothing.
 */
export interface HistoryPart {
  readonly firstBucket: number;
  /** Buckets that the node was there for; before them it knows nothing. */
  readonly knownFrom: number;
  readonly ranges: ReadonlyMap<RangeId, readonly Float32Array[]>;
}

export interface RangeHistoryOptions {
  readonly clock: Clock;
  readonly calls: Calls;
  /** This node's replicas, as their counters stand. Those that have counted nothing may be left out. */
  readonly counts: () => Iterable<RangeCounts>;
}

/**
 * What this node's replicas did in the last hour, in buckets of ten seconds, and what those of other
 * nodes did, on request. A range that has done nothing costs nothing.
 */
export class RangeHistory {
  readonly #options: RangeHistoryOptions;
  readonly #series = new Map<RangeId, Series>();
  /** Of every replica when it was last looked at. */
  #last: ReadonlyMap<RangeId, RangeCounts> = new Map();
  #startBucket = 0;
  #sampledBucket = 0;
  #stop: Cancel = () => {};

  constructor(options: RangeHistoryOptions) {
    this.#options = options;
    options.calls.handle(historyMethod, (_from, payload) =>
      Promise.resolve(encodePart(this.local(decodeRequest(payload)))),
    );
  }

  start(): void {
    this.#startBucket = this.#bucket();
    this.sample();
    this.#stop = this.#options.clock.every(bucketMs, () => {
      this.sample();
    });
  }

  close(): void {
    this.#stop();
  }

  /** Puts what was counted since the last time into the bucket of now. */
  sample(): void {
    const bucket = this.#bucket();
    const now = new Map<RangeId, RangeCounts>();
    const withoutSeries: RangeCounts[] = [];
    for (const counts of this.#options.counts()) {
      now.set(counts.rangeId, counts);
      const change = changeOf(this.#last.get(counts.rangeId) ?? nothingYet, counts);
      if (weightOf(change) === 0) continue;
      const series = this.#series.get(counts.rangeId);
      if (series === undefined) withoutSeries.push(change);
      else add(series, change, bucket);
    }
    this.#begin(withoutSeries, bucket);
    this.#last = now;
    this.#sampledBucket = bucket;
  }

  local(request: HistoryRequest): HistoryPart {
    const { fromBucket, rangeId } = request;
    const buckets = Math.max(0, Math.min(request.buckets, this.#sampledBucket + 1 - fromBucket));
    const ranges = new Map<RangeId, readonly Float32Array[]>();
    for (const [id, series] of this.#series) {
      if (rangeId !== undefined && id !== rangeId) continue;
      if (series.activeBucket < fromBucket) continue;
      ranges.set(id, cut(series, fromBucket, buckets));
    }
    return { firstBucket: fromBucket, knownFrom: this.#startBucket, ranges };
  }

  /** Of another node. Rejects when it does not answer in time. */
  async of(node: NodeId, request: HistoryRequest, timeoutMs: number): Promise<HistoryPart> {
    const { calls } = this.#options;
    return decodePart(await calls.call(node, historyMethod, encodeRequest(request), { timeoutMs }));
  }

  #bucket(): number {
    return Math.floor(this.#options.clock.wallMs() / bucketMs);
  }

  /** Gives series to the busiest of these ranges, as far as there is room. */
  #begin(changes: readonly RangeCounts[], bucket: number): void {
    let heaviestFirst: (readonly [RangeId, number])[] | undefined;
    for (const change of changes.toSorted((a, b) => weightOf(b) - weightOf(a))) {
      if (this.#series.size >= seriesMax) {
        heaviestFirst ??= Array.from(
          this.#series,
          ([id, each]) => [id, weightAt(each, bucket)] as const,
        ).sort(([, a], [, b]) => b - a);
        const [rangeId = 0, weight = Infinity] = heaviestFirst.pop() ?? [];
        if (weight >= weightOf(change)) return;
        this.#series.delete(rangeId);
      }
      const counts = new Float32Array(measures.length * bucketCount);
      const series = { counts, activeBucket: bucket, weight: 0 };
      add(series, change, bucket);
      this.#series.set(change.rangeId, series);
    }
  }
}

function changeOf(before: typeof nothingYet, now: RangeCounts): RangeCounts {
  // A counter that went back belongs to a replica that was made anew.
  const of = (measure: LoadMeasure) =>
    now[measure] - (now[measure] >= before[measure] ? before[measure] : 0);
  return {
    rangeId: now.rangeId,
    reads: of("reads"),
    writes: of("writes"),
    bytes: of("bytes"),
    conflicts: of("conflicts"),
  };
}

function weightOf({ reads, writes, bytes, conflicts }: RangeCounts): number {
  return reads + writes + conflicts + Math.sign(bytes);
}

function weightAt({ weight, activeBucket }: Series, bucket: number): number {
  return weight * weightKept ** Math.max(0, bucket - activeBucket);
}

function add(series: Series, change: RangeCounts, bucket: number): void {
  series.weight = weightAt(series, bucket) + weightOf(change);
  advance(series, bucket);
  for (const [at, measure] of measures.entries()) {
    const place = at * bucketCount + (bucket % bucketCount);
    series.counts[place] = (series.counts[place] ?? 0) + change[measure];
  }
}

/** Empties the places of buckets that were passed over. */
function advance(series: Series, bucket: number): void {
  const passed = Math.min(bucketCount, bucket - series.activeBucket);
  for (let back = 0; back < passed; back++) {
    const place = (bucket - back) % bucketCount;
    for (let row = 0; row < measures.length; row++) series.counts[row * bucketCount + place] = 0;
  }
  series.activeBucket = Math.max(series.activeBucket, bucket);
}

/** One list a measure, a value a bucket; 0 where the range did nothing. */
function cut(
  { counts, activeBucket }: Series,
  fromBucket: number,
  buckets: number,
): readonly Float32Array[] {
  return measures.map((_measure, row) => {
    const values = new Float32Array(buckets);
    for (let at = 0; at < buckets; at++) {
      const bucket = fromBucket + at;
      if (bucket > activeBucket || bucket <= activeBucket - bucketCount) continue;
      values[at] = counts[row * bucketCount + (bucket % bucketCount)] ?? 0;
    }
    return values;
  });
}

export interface HistoryRequest {
  readonly fromBucket: number;
  readonly buckets: number;
  /** Undefined: all. */
  readonly rangeId: RangeId | undefined;
}

function encodeRequest({ fromBucket, buckets, rangeId }: HistoryRequest): Uint8Array {
  return new ByteWriter()
    .u8(formatVersion)
    .varint(fromBucket)
    .varint(buckets)
    .varint(rangeId ?? 0)
    .finish();
}

function decodeRequest(bytes: Uint8Array): HistoryRequest {
  const reader = new ByteReader(bytes);
  expectFormat(reader);
  const fromBucket = reader.varint();
  const buckets = Math.min(reader.varint(), bucketCount);
  const rangeId = reader.varint();
  return { fromBucket, buckets, rangeId: rangeId === 0 ? undefined : rangeId };
}

/**
 * Counts are mostly zero and whole, so they are written as runs: zeroes to skip, then one count. As JSON the hour of
 * 2,000 ranges would be 6 MB.
 */
function encodePart({ firstBucket, knownFrom, ranges }: HistoryPart): Uint8Array {
  const writer = new ByteWriter(1_024).u8(formatVersion).varint(firstBucket).varint(knownFrom);
  writer.varint(ranges.size);
  for (const [rangeId, rows] of ranges) {
    writer.varint(rangeId).varint(rows[0]?.length ?? 0);
    for (const values of rows) {
      const filled = values.reduce((count, value) => (value === 0 ? count : count + 1), 0);
      writer.varint(filled);
      let zeroes = 0;
      for (const value of values) {
        if (value === 0) {
          zeroes += 1;
        } else {
          writer.varint(zeroes).varint(Math.round(value));
          zeroes = 0;
        }
      }
    }
  }
  return writer.finish();
}

function decodePart(bytes: Uint8Array): HistoryPart {
  const reader = new ByteReader(bytes);
  expectFormat(reader);
  const firstBucket = reader.varint();
  const knownFrom = reader.varint();
  const ranges = new Map<RangeId, readonly Float32Array[]>();
  for (let count = reader.varint(); count > 0; count--) {
    const rangeId = reader.varint();
    const length = reader.varint();
    if (length > bucketCount) throw new MalformedBytes(`${length} buckets`);
    ranges.set(
      rangeId,
      measures.map(() => readRow(reader, length)),
    );
  }
  reader.expectEnd();
  return { firstBucket, knownFrom, ranges };
}

function readRow(reader: ByteReader, length: number): Float32Array {
  const values = new Float32Array(length);
  let at = 0;
  for (let filled = reader.varint(); filled > 0; filled--) {
    at += reader.varint();
    values[at] = reader.varint();
    at += 1;
  }
  return values;
}

function expectFormat(reader: ByteReader): void {
  const format = reader.u8();
  if (format !== formatVersion) throw new MalformedBytes(`range history format ${format}`);
}
